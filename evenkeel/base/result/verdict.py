"""The verdict and the exit code of a run, as one pure function of its record.

The record already has the policy applied to its facts: cells have their limit, and findings their waiver.
"""

from __future__ import annotations

from evenkeel.base.result.matrix import MATRIX_CONTROL
from evenkeel.base.result.model import EnvironmentResult, Run, State, Summary, Verdict, VerdictCounts

# The exit codes are the same as pytest's.
EXIT_FAILED = 1
EXIT_INTERRUPTED = 2
EXIT_INTERNAL_ERROR = 3
EXIT_BAD_INPUT = 4
EXIT_NOTHING_EVALUATED = 5


def decide(run: Run, status: int | None = None) -> Summary:
    """Return the summary of a run.

    `status` is the exit code of whatever executed the run, such as pytest, or None if that has not ended. The results
    can only make it worse.
    """
    controls = VerdictCounts.from_verdicts(control.verdict for control in run.controls)
    experiments = VerdictCounts.from_verdicts(experiment.verdict for experiment in run.experiments)
    verdict = _verdict(run, controls, experiments)
    exit_code = status
    if status in (0, EXIT_FAILED):
        exit_code = _exit_code(run, failed=status == EXIT_FAILED or verdict is Verdict.FAIL)
    if verdict is Verdict.PASS and exit_code == EXIT_NOTHING_EVALUATED:
        verdict = Verdict.NOT_APPLICABLE
    return Summary(controls=controls, experiments=experiments, verdict=verdict, exit_code=exit_code)


def summarize(run: Run, status: int | None = None) -> None:
    """Set the run's `summary` by `decide`, and its `environments`. Call this after changing its results."""
    run.summary = decide(run, status)
    if run.coverage is not None:
        environment = EnvironmentResult(
            name=run.cluster.environment,
            gates=run.cluster.gates,
            cluster=run.cluster,
            verdicts={each.id: each.verdict for each in run.controls if each.verdict is not Verdict.NOT_APPLICABLE},
            coverage=run.coverage,
            problems=run.problems,
            summary=run.summary,
        )
        run.environments = [environment]


def _verdict(run: Run, controls: VerdictCounts, experiments: VerdictCounts) -> Verdict:
    """Return the worst verdict. A run passes only if it finished, read all input and evaluated something."""
    if controls.fail or experiments.fail:
        return Verdict.FAIL
    covered = (run.coverage is None or run.coverage.complete) and (run.plan is None or run.plan.complete)
    if run.state is not State.FINISHED or run.problems or not covered or controls.unknown or experiments.unknown:
        return Verdict.UNKNOWN
    if controls.passed or experiments.passed or controls.advice:
        return Verdict.PASS
    if controls.waived or experiments.waived:
        return Verdict.WAIVED
    return Verdict.NOT_APPLICABLE


def _exit_code(run: Run, *, failed: bool) -> int:
    if run.problems and run.plan is None:  # those of a plan are warnings about the cluster, not invalid input
        return EXIT_BAD_INPUT
    if failed or (run.strict and _has_unknowns(run)):
        return EXIT_FAILED
    if run.state is State.INTERRUPTED:
        return EXIT_INTERRUPTED
    return EXIT_NOTHING_EVALUATED if _evaluated_nothing(run) else 0


def _has_unknowns(run: Run) -> bool:
    has_gaps = run.coverage is not None and bool(run.coverage.gaps or run.coverage.unknown_workloads)
    return has_gaps or any(control.verdict is Verdict.UNKNOWN for control in run.controls)


def _evaluated_nothing(run: Run) -> bool:
    # In a cluster, the selected controls may be about something other than services, such as etcd.
    is_about_services = run.coverage is not None or any(control.id == MATRIX_CONTROL for control in run.controls)
    if is_about_services and run.matrix is not None and not run.matrix.has_evaluated_service:
        return True
    return bool(run.controls) and all(control.verdict is Verdict.NOT_APPLICABLE for control in run.controls)
