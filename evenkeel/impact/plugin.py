"""The pytest plugin that estimates the failure matrix from the snapshot that the controls evaluate."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec
import pytest

from evenkeel.audit.advice import FindingClassifier
from evenkeel.audit.plugin import get_session
from evenkeel.impact import matrix, what_if
from evenkeel.inputs import limits
from evenkeel.profile import Profile
from evenkeel.result.matrix import Matrix, WhatIf
from evenkeel.snapshot.snapshot import Snapshot

WHAT_IF_CHANGES = pytest.StashKey[Sequence[what_if.Change]]()


def pytest_addoption(parser: pytest.Parser) -> None:
    """Register the --if option."""
    parser.getgroup("evenkeel").addoption(
        "--if",
        dest="evenkeel_if",
        metavar="CHANGE",
        action="append",
        default=[],
        help="show what a change would do to the failure matrix: 'shop/web replicas=3', or a file of patches; may be "
        "repeated",
    )


def pytest_configure(config: pytest.Config) -> None:
    """Parse the changes given with --if.

    Raises:
        pytest.UsageError: A change is invalid.
    """
    try:
        config.stash[WHAT_IF_CHANGES] = [
            change for text in config.getoption("evenkeel_if") for change in what_if.parse_changes(text)
        ]
    except what_if.WhatIfError as error:
        raise pytest.UsageError(f"--if {error}") from error


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_call(item: pytest.Item) -> None:
    """Estimate the matrix before the first control runs, because the matrix decides which findings count."""
    _estimate_once(item.config)


@pytest.hookimpl(tryfirst=True)
def pytest_sessionfinish(session: pytest.Session) -> None:
    """Estimate the matrix before the reports are written, in case no control ran."""
    _estimate_once(session.config)


def _estimate_once(config: pytest.Config) -> None:
    """Estimate the matrix unless that was done already. An error becomes the matrix's `reason` and never ends the
    run.
    """
    audit = get_session(config)
    if audit.loaded_snapshot is None or getattr(config, "evenkeel_matrix", None) is not None:
        return
    try:
        with limits.cpu_time_limit(limits.MAX_CONTROL_CPU_S, "the estimate took more than"):
            failure_matrix = matrix.estimate_matrix(audit.loaded_snapshot, audit.profile)
            if changes := config.stash[WHAT_IF_CHANGES]:
                arguments = list(config.getoption("evenkeel_if"))
                failure_matrix = msgspec.structs.replace(
                    failure_matrix, what_if=_estimate_what_if(audit.loaded_snapshot, audit.profile, changes, arguments)
                )
    except limits.LimitError as error:
        failure_matrix = Matrix(reason=str(error))
    except Exception as error:
        failure_matrix = Matrix(reason=f"the estimate failed: {type(error).__name__}: {error}")
    config.evenkeel_matrix = failure_matrix  # type: ignore[attr-defined]
    audit.classifier = FindingClassifier(failure_matrix, confined=bool(audit.namespace))


def _estimate_what_if(
    snapshot: Snapshot, profile: Profile, changes: Sequence[what_if.Change], arguments: list[str]
) -> WhatIf:
    try:
        changed_matrix = matrix.estimate_matrix(what_if.apply_changes(snapshot, changes), profile)
    except what_if.WhatIfError as error:
        return WhatIf(changes=arguments, reason=str(error))
    return WhatIf(changes=arguments, rows=changed_matrix.rows, reason=changed_matrix.reason)
