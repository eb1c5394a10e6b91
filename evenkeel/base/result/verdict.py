"""Merges verdicts, computes the verdict of a run, and maps verdicts to the exit codes of all commands.

A run's verdict depends only on the recorded `Run`. The policy is not needed here, because it has already been applied:
each cell carries its limit, and each finding carries its waiver.
"""

from __future__ import annotations

from collections.abc import Iterable

from evenkeel.base.result.conformance import Result
from evenkeel.base.result.matrix import MATRIX_CONTROL
from evenkeel.base.result.model import (
    TESTS_LAYER,
    EnvironmentResult,
    Experiment,
    Run,
    State,
    Summary,
    Verdict,
    VerdictCounts,
)
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.base.result.services import Evidence, ServiceResult, best_by_name, missing

# The exit codes are the same as pytest's.
EXIT_FAILED = 1
EXIT_INTERRUPTED = 2
EXIT_INTERNAL_ERROR = 3
EXIT_BAD_INPUT = 4
EXIT_NOTHING_EVALUATED = 5
_WORST_FIRST = (EXIT_INTERRUPTED, EXIT_INTERNAL_ERROR, EXIT_BAD_INPUT, EXIT_FAILED, EXIT_NOTHING_EVALUATED)

VERDICTS = (Verdict.FAIL, Verdict.UNKNOWN, Verdict.WAIVED, Verdict.ADVICE, Verdict.PASS, Verdict.NOT_APPLICABLE)
"""All verdicts, the worst first."""


def merge(verdicts: Iterable[Verdict]) -> Verdict:
    """Return the verdict of a whole, which is the worst of its parts. Without parts it is `not-applicable`."""
    return Verdict(min(verdicts, key=VERDICTS.index, default=Verdict.NOT_APPLICABLE))


def exit_code_for(
    verdicts: Iterable[Verdict],
    *,
    if_unknown: int = EXIT_NOTHING_EVALUATED,
    evaluated: bool = True,
    interrupted: bool = False,
    bad_input: bool = False,
) -> int:
    """Return the exit code of a command for the merged verdict of its results.

    `if_unknown` is the code for `unknown`; an audit that tolerates it passes 0. The other arguments add their own
    codes, and the worst of all is returned.
    """
    by_verdict = {
        Verdict.FAIL: EXIT_FAILED,
        Verdict.UNKNOWN: if_unknown,
        Verdict.NOT_APPLICABLE: EXIT_NOTHING_EVALUATED,
    }
    applies = {EXIT_INTERRUPTED: interrupted, EXIT_BAD_INPUT: bad_input, EXIT_NOTHING_EVALUATED: not evaluated}
    return worst_exit_code([by_verdict.get(merge(verdicts), 0), *(code for code, is_met in applies.items() if is_met)])


def worst_exit_code(codes: Iterable[int]) -> int:
    """Return the worst exit code. An interruption, a crash or bad input outranks a failure."""
    present = {code if code in _WORST_FIRST else EXIT_INTERNAL_ERROR for code in codes if code}
    return min(present, key=_WORST_FIRST.index, default=0)


def exit_code_of_parts(codes: Iterable[int]) -> int:
    """Return the worst exit code of merged runs. "Nothing evaluated" counts only if it is true of all of them."""
    evaluated = [code for code in codes if code != EXIT_NOTHING_EVALUATED]
    return worst_exit_code(evaluated) if evaluated else EXIT_NOTHING_EVALUATED


def decide(run: Run, status: int | None = None) -> Summary:
    """Return the summary of a run.

    `status` is the exit code of whatever executed the run, such as pytest, or None if that has not ended. The results
    can only make it worse.
    """
    controls = VerdictCounts.from_verdicts(control.verdict for control in run.controls)
    experiments = VerdictCounts.from_verdicts(experiment.verdict for experiment in run.experiments)
    verdict = _verdict(run)
    exit_code = status
    if status in (0, EXIT_FAILED):
        exit_code = _exit_code(run, [verdict, Verdict.FAIL if status else Verdict.PASS])
    if verdict is Verdict.PASS and exit_code == EXIT_NOTHING_EVALUATED:
        verdict = Verdict.NOT_APPLICABLE
    return Summary(controls=controls, experiments=experiments, verdict=verdict, exit_code=exit_code)


def summarize(run: Run, status: int | None = None) -> None:
    """Recompute the run's `summary`, `services` and `environments` in place. Call this after changing its results."""
    run.summary = decide(run, status)
    run.services = _services(run)
    if run.coverage is not None:
        environment = EnvironmentResult(
            name=run.cluster.environment,
            gates=run.cluster.gates,
            cluster=run.cluster,
            verdicts={
                control.id: control.verdict for control in run.controls if control.verdict is not Verdict.NOT_APPLICABLE
            },
            coverage=run.coverage,
            problems=run.problems,
            summary=run.summary,
        )
        run.environments = [environment]


def _verdict(run: Run) -> Verdict:
    """Return the worst verdict. A run passes only if it finished, read all input and evaluated something."""
    verdicts = {control.verdict for control in run.controls} | {fault.verdict for fault in deciding_faults(run)}
    verdicts |= {Verdict.PASS} if run.passed_tests else set()
    if run.plan is not None:
        verdicts |= {tested.verdict for tested in run.plan.tested}
    covered = (run.coverage is None or run.coverage.complete) and not _has_plan_gap(run)
    if run.state is not State.FINISHED or run.problems or not covered or missing(_services(run)) or _is_incomplete(run):
        verdicts.add(Verdict.UNKNOWN)
    if verdicts & {Verdict.PASS, Verdict.ADVICE}:  # neither advice nor a waiver keeps such a run from passing
        verdicts = verdicts - {Verdict.WAIVED, Verdict.ADVICE} | {Verdict.PASS}
    return merge(verdicts)


def _exit_code(run: Run, verdicts: Iterable[Verdict]) -> int:
    is_unrendered = run.coverage is not None and bool(run.coverage.inconclusive_gaps)
    return exit_code_for(
        verdicts,
        if_unknown=EXIT_FAILED if run.strict and _has_unknowns(run) else 0,
        evaluated=not (
            is_unrendered
            or _evaluated_nothing(run)
            or _has_inconclusive_faults(run)
            or _is_incomplete(run)
            or _has_plan_gap(run)
        ),
        interrupted=run.state is State.INTERRUPTED,
        # In a run of `prove`, which has a plan, problems are warnings about the cluster and not bad input.
        bad_input=bool(run.problems) and run.plan is None,
    )


def _is_incomplete(run: Run) -> bool:
    return run.conformance is not None and run.conformance.result is not Result.CONFORMANT


def _has_plan_gap(run: Run) -> bool:
    """Return whether the plan has left out or left open something that it should have tested, or has tested nothing."""
    if (plan := run.plan) is None:
        return False
    has_doubt = any(tested.verdict is Verdict.UNKNOWN for tested in plan.tested)
    is_idle = not plan.tested and bool(plan.untested or not (run.controls or run.passed_tests))
    return not plan.complete or has_doubt or is_idle or bool(plan.gaps or run.problems)


def deciding_faults(run: Run) -> list[Experiment]:
    """Return the faults that count for the run. A user's test has pytest's verdict, unless its fault itself failed."""
    own = {*run.passed_tests, *run.skipped_tests}
    own |= {control.id for control in run.controls if control.layer == TESTS_LAYER}
    return [fault for fault in run.experiments if fault.test not in own or fault.verdict is Verdict.FAIL]


def _services(run: Run) -> list[ServiceResult]:
    faults = [(fault, fault.test in run.passed_tests or fault.test in run.skipped_tests) for fault in run.experiments]
    parts = [
        [service for service in fault.services if not is_own or service.evidence is Evidence.TESTED]
        for fault, is_own in faults
    ] + ([run.plan.services] if run.plan else [])
    return best_by_name(service for part in parts for service in part)


def _has_inconclusive_faults(run: Run) -> bool:
    """Return whether a fault or a load test has the verdict `unknown`, or a service that must be tested was not.

    Those that need access beyond the run's namespace are left out, because they were never expected to have a verdict.
    """
    verdicts = [fault.verdict for fault in deciding_faults(run) if fault.reason_code is not ReasonCode.NEEDS_CLUSTER]
    verdicts += [load.verdict for load in run.loads if load.reason_code is not ReasonCode.NEEDS_CLUSTER]
    return Verdict.UNKNOWN in verdicts or bool(missing(_services(run)))


def _has_unknowns(run: Run) -> bool:
    has_gaps = run.coverage is not None and bool(run.coverage.gaps or run.coverage.unknown_workloads)
    return has_gaps or any(control.verdict is Verdict.UNKNOWN for control in run.controls)


def _evaluated_nothing(run: Run) -> bool:
    # In a cluster, the selected controls may be about something other than services, such as etcd.
    is_about_services = run.coverage is not None or any(control.id == MATRIX_CONTROL for control in run.controls)
    if is_about_services and run.matrix is not None and not run.matrix.has_evaluated_service:
        return True
    has_other_tests = run.passed_tests or (run.plan is not None and run.plan.tested)
    verdicts = {control.verdict for control in run.controls}
    return verdicts == {Verdict.NOT_APPLICABLE} and not has_other_tests
