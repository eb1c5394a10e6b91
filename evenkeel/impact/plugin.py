"""The pytest plugin that estimates what losses would cost, from the snapshot that the controls judge."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec
import pytest

from evenkeel.audit.advice import Weights
from evenkeel.audit.plugin import session_of
from evenkeel.impact import matrix, supposed
from evenkeel.inputs import limits
from evenkeel.profile import Profile
from evenkeel.result.matrix import Matrix, Supposed
from evenkeel.snapshot.snapshot import Snapshot

CHANGES = pytest.StashKey[Sequence[supposed.Change]]()


def pytest_addoption(parser: pytest.Parser) -> None:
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
    try:
        config.stash[CHANGES] = [change for text in config.getoption("evenkeel_if") for change in supposed.parse(text)]
    except supposed.SupposeError as error:
        raise pytest.UsageError(f"--if {error}") from error


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_call(item: pytest.Item) -> None:
    """Before the first control is judged: the matrix says which findings count."""
    _estimate(item.config)


@pytest.hookimpl(tryfirst=True)
def pytest_sessionfinish(session: pytest.Session) -> None:
    """Before the recorder writes its reports, for runs without a control."""
    _estimate(session.config)


def _estimate(config: pytest.Config) -> None:
    """Once. Trouble here costs the matrix, never the run."""
    judged = session_of(config)
    if judged.read is None or getattr(config, "evenkeel_matrix", None) is not None:
        return
    try:
        with limits.interrupting(limits.CONTROL_S, "the estimate took more than"):
            found = matrix.of(judged.read, judged.profile)
            if changes := config.stash[CHANGES]:
                said = list(config.getoption("evenkeel_if"))
                found = msgspec.structs.replace(found, supposed=_supposed(judged.read, judged.profile, changes, said))
    except limits.LimitError as error:
        found = Matrix(reason=str(error))
    except Exception as error:
        found = Matrix(reason=f"the estimate failed: {type(error).__name__}: {error}")
    config.evenkeel_matrix = found  # type: ignore[attr-defined]
    judged.weights = Weights(found, confined=bool(judged.namespace))


def _supposed(snapshot: Snapshot, profile: Profile, changes: Sequence[supposed.Change], said: list[str]) -> Supposed:
    try:
        found = matrix.of(supposed.after(snapshot, changes), profile)
    except supposed.SupposeError as error:
        return Supposed(changes=said, reason=str(error))
    return Supposed(changes=said, rows=found.rows, reason=found.reason)
