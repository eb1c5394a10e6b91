"""The pytest plugin that estimates the failure matrix, and adds the run's measurements and waivers to it."""

from __future__ import annotations

import dataclasses
from collections.abc import Sequence

import msgspec
import pytest

from evenkeel.audit.advice import FindingClassifier
from evenkeel.audit.fixture_names import control_fixture
from evenkeel.audit.part import Narrowing, without_platform
from evenkeel.audit.plugin import get_session
from evenkeel.audit.violations import MatrixAudit
from evenkeel.base.inputs import limits
from evenkeel.base.profile import Profile
from evenkeel.base.result.matrix import MATRIX_CONTROL, Matrix, WhatIf
from evenkeel.base.result.measurement import with_measurements
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.impact import coverage, fix_estimates, matrix, what_if
from evenkeel.report.stash import COVERAGE_KEY, MATRIX_KEY

OBJECTS_PER_CPU_LIMIT = 100_000
"""The default limit of CPU time applies to each this many objects, because the simulation grows with them."""
WHAT_IF_CHANGES = pytest.StashKey[Sequence[what_if.Change]]()
ESTIMATES = pytest.StashKey[Matrix]()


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
    """Complete the matrix before the reports are written: add measurements, waivers and whether it was evaluated."""
    config = session.config
    audit = get_session(config)
    if audit.input.loaded_snapshot is None:
        return
    evaluated = any(outcome.control.id == MATRIX_CONTROL for outcome in audit.outcomes)
    final_matrix = _matrix_audit(config, audit.input.loaded_snapshot).with_waivers()
    config.stash[MATRIX_KEY] = msgspec.structs.replace(final_matrix, evaluated=evaluated)
    if audit.input.environment is None or audit.input.environment.tries_patches:
        config.stash[MATRIX_KEY] = _with_fix_estimates(config, audit.input.loaded_snapshot)


def _with_fix_estimates(config: pytest.Config, snapshot: Snapshot) -> Matrix:
    """Return the final matrix with estimates of what its patches would achieve, or unchanged if estimating fails."""
    audit = get_session(config)
    waived = {
        (outcome.control.id, finding.object)
        for outcome in audit.outcomes
        for finding in (*outcome.findings, *outcome.outside_part)
        if finding.waiver
    }
    try:
        with limits.cpu_time_limit(limits.MAX_CONTROL_CPU_S, "trying the patches took more than"):
            return fix_estimates.with_fix_estimates(config.stash[MATRIX_KEY], snapshot, audit.input.profile, waived)
    except Exception:
        return config.stash[MATRIX_KEY]


@control_fixture("function")
def matrix_audit(snapshot: Snapshot, pytestconfig: pytest.Config) -> MatrixAudit:
    """The failure matrix with the measurements, findings and waivers of the run so far."""
    return _matrix_audit(pytestconfig, snapshot)


def _matrix_audit(config: pytest.Config, snapshot: Snapshot) -> MatrixAudit:
    _estimate_once(config)
    audit = get_session(config)
    recorder = config.pluginmanager.get_plugin("evenkeel-recorder")
    if recorder is not None:
        recorder.assemble()
    experiments = recorder.run.experiments if recorder is not None else []
    measured = with_measurements(config.stash[ESTIMATES], experiments)
    return MatrixAudit(measured, snapshot, audit.input.waivers, audit.outcomes, experiments)


def _estimate_once(config: pytest.Config) -> None:
    """Estimate the failure matrix and store it in `config.stash`, unless that was done already.

    This also sets up the session's classifier of findings, narrows the matrix to `--owner` and `--namespace` (the
    `part`), and records how much of the manifests could be evaluated. An error in the estimate becomes the matrix's
    `reason` and never ends the run.
    """
    audit = get_session(config)
    if audit.input.loaded_snapshot is None or ESTIMATES in config.stash:
        return
    scale = max(1, len(audit.input.loaded_snapshot) // OBJECTS_PER_CPU_LIMIT)
    limit = dataclasses.replace(limits.MAX_CONTROL_CPU_S, default=scale * limits.MAX_CONTROL_CPU_S.default)
    try:
        with limits.cpu_time_limit(limit, "the estimate took more than"):
            failure_matrix = matrix.estimate_matrix(audit.input.loaded_snapshot, audit.input.profile)
            if changes := config.stash[WHAT_IF_CHANGES]:
                arguments = list(config.getoption("evenkeel_if"))
                failure_matrix = msgspec.structs.replace(
                    failure_matrix,
                    what_if=_estimate_what_if(audit.input.loaded_snapshot, audit.input.profile, changes, arguments),
                )
    except limits.LimitError as error:
        failure_matrix = Matrix(reason=str(error))
    except Exception as error:
        failure_matrix = Matrix(reason=f"the estimate failed: {type(error).__name__}: {error}")
    if not audit.covers_platform:
        failure_matrix = without_platform(failure_matrix)
    best_effort = {name for name in audit.input.profile.tiers if not audit.input.profile.tier(name).has_objective}
    audit.classifier = FindingClassifier(failure_matrix, confined=bool(audit.input.namespace), best_effort=best_effort)
    narrowing = None
    if audit.part is not None:
        label = audit.input.profile.owner_label
        narrowing = audit.narrowing = Narrowing(audit.part, audit.input.loaded_snapshot, label, failure_matrix.rows)
        failure_matrix = narrowing.matrix(failure_matrix)
    if audit.input.environment is not None:
        problems = audit.input.problems()
        selects = narrowing.has_object if narrowing is not None else None
        measured = coverage.measure_coverage(
            audit.input.loaded_snapshot, audit.input.profile, failure_matrix, problems, selects
        )
        if narrowing is not None:
            measured = msgspec.structs.replace(measured, gaps=list(filter(narrowing.has_gap, measured.gaps)))
        config.stash[COVERAGE_KEY] = msgspec.structs.replace(
            measured,
            gaps=audit.input.marked_gaps(measured.gaps),
            in_baseline=audit.input.waivers.debt.covers_unevaluated,
        )
        failure_matrix = coverage.with_gap_rows(failure_matrix, measured.gaps)
    config.stash[ESTIMATES] = failure_matrix
    # This is what run.json has if the run is killed.
    config.stash[MATRIX_KEY] = msgspec.structs.replace(failure_matrix, evaluated=False)


def _estimate_what_if(
    snapshot: Snapshot, profile: Profile, changes: Sequence[what_if.Change], arguments: list[str]
) -> WhatIf:
    try:
        changed_matrix = matrix.estimate_matrix(what_if.apply_changes(snapshot, changes), profile)
    except what_if.WhatIfError as error:
        return WhatIf(changes=arguments, reason=str(error))
    return WhatIf(changes=arguments, rows=changed_matrix.rows, reason=changed_matrix.reason)
