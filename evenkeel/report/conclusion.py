"""Says in one sentence how a run has ended, and what has kept it from passing."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.base.result.model import ENVIRONMENT_LAYER, TESTS_LAYER, Run, State, Verdict
from evenkeel.base.result.plan import PlanResult
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.base.result.services import missing
from evenkeel.base.result.verdict import EXIT_FAILED
from evenkeel.base.wording import join_truncated, printable
from evenkeel.report import conformance_wording, results, services
from evenkeel.report.results import TestResult
from evenkeel.report.wording import count, count_gaps, counts, experiment_noun, with_part


def headline(run: Run) -> str:
    """Summarize the run in one sentence."""
    if run.conformance is not None and run.state is State.FINISHED:
        return printable(conformance_wording.headline(run.conformance))
    if _has_several_kinds(run) and run.state is State.FINISHED:
        return with_part(run, _describe_tests(run))
    if run.plan is not None and run.state is State.FINISHED:
        return with_part(run, _describe_plan(run, run.plan))
    return with_part(run, _describe_verdict(run))


def _has_several_kinds(run: Run) -> bool:
    """Return whether neither the controls nor the plan describe the run alone, as in a night."""
    has_controls = any(control.layer not in (TESTS_LAYER, ENVIRONMENT_LAYER) for control in run.controls)
    has_own_tests = bool(run.passed_tests or run.skipped_tests or any(fault.test for fault in run.experiments))
    if run.plan is None:
        return bool(run.cluster.night) or (has_own_tests and not has_controls)
    return has_controls or has_own_tests or bool(run.loads) or any(c.layer == TESTS_LAYER for c in run.controls)


def _describe_tests(run: Run) -> str:
    """Count the tests, and name those that decide the verdict."""
    tests = results.of_run(run)
    ordered = sorted(tests, key=lambda test: test.kind is results.TestKind.CONTROL)
    if failed := [test.name for test in ordered if test.verdict is Verdict.FAIL]:
        return printable(f"{results.tally(tests)}. Failed: {join_truncated(failed, 3)}.")
    unknown = [test.name for test in ordered if test.verdict is Verdict.UNKNOWN]
    doubts = [
        *(each.reason for each in run.controls if each.layer == ENVIRONMENT_LAYER and each.verdict is Verdict.UNKNOWN),
        services.exit_reason(run.services),
        f"no result for {join_truncated(unknown, 3)}" if unknown else "",
        f"{count(len(run.plan.unconfirmed), 'weakness')} not confirmed" if run.plan and run.plan.unconfirmed else "",
        "something was left broken" if run.plan and run.plan.left_broken else "",
        count(len(run.problems), "error") if run.problems else "",
    ]
    doubt = "; ".join(filter(None, doubts)) or ("not everything could be evaluated" if run.summary.exit_code else "")
    opening = "Inconclusive: " if run.summary.exit_code else "Tolerated: "
    return printable(f"{results.tally(tests)}. {opening}{doubt}." if doubt else f"{results.tally(tests)}.")


def _describe_plan(run: Run, plan: PlanResult) -> str:
    """Return the headline of a run of `evenkeel prove`, with the numbers of weaknesses and tests.

    If there is no weakness to fix, the headline starts with whatever keeps the run from being a full pass. Such a run
    gets the ordinary headline instead if it has failed for another reason.
    """
    with_result = [test.test for test in plan.tested if test.verdict is not Verdict.UNKNOWN]
    tests = f"{count(len(with_result), 'test')} of {count(len({test.service for test in with_result}), 'service')}"
    accepted = sum(weakness.is_excused for weakness in plan.weaknesses)
    to_fix = sum(not weakness.accepted_by for weakness in plan.weaknesses)
    if not to_fix and run.summary.verdict is Verdict.FAIL:
        return _describe_verdict(run)
    without_result = len(plan.untested) + len(plan.tested) - len(with_result)
    doubts = [
        services.exit_reason(run.services),
        f"{count(len(plan.unconfirmed), 'suspected weakness')} not confirmed" if plan.unconfirmed else "",
        f"{count(without_result, 'test')} without a result" if without_result else "",
        f"{count(run.summary.controls.unknown, 'control')} unknown" if run.summary.controls.unknown else "",
    ]
    doubt = ", ".join(filter(None, doubts))
    accepted_sentence = f" {count(accepted, 'known weakness')} accepted." if accepted else ""
    if to_fix:
        return f"{count(to_fix, 'weakness')} found in {tests}{f'; {doubt}' if doubt else ''}.{accepted_sentence}"
    if not with_result and not accepted and not plan.unconfirmed:
        return "Nothing was measured, so nothing is known about weaknesses."
    verb = "confirmed" if plan.unconfirmed else "found"
    found = f"No {'new ' if accepted else ''}weakness {verb} in {tests}.{accepted_sentence}"
    if run.summary.verdict is Verdict.UNKNOWN:
        return f"Inconclusive: {doubt or 'not everything could be evaluated'}. {found}"
    return f"Partly tested: {doubt}. {found}" if doubt else found


def _describe_verdict(run: Run) -> str:
    """Explain the run's verdict in one sentence.

    The sentence reports the first case that applies: the run has not finished, something has failed, something was not
    evaluated or tested, or nothing is wrong. A failed pytest test is recorded as a control, but is counted separately
    here.
    """
    controls = run.summary.controls
    experiments = run.summary.experiments
    failed_tests = [c.id for c in run.controls if c.layer == TESTS_LAYER and c.verdict is Verdict.FAIL]
    noun = experiment_noun(run)
    failed = counts({"control": controls.fail - len(failed_tests), noun: experiments.fail, "test": len(failed_tests)})
    failed += f" ({printable(join_truncated(failed_tests, 3))})" if failed_tests else ""
    unknown = counts({"control": controls.unknown, noun: experiments.unknown})
    if run.state is not State.FINISHED:
        ended = "was interrupted" if run.state is State.INTERRUPTED else "has not ended, or was killed"
        not_reached = sum(control.reason_code is ReasonCode.NOT_REACHED for control in run.controls)
        so_far = [f"{failed} failed so far"] if failed else []
        so_far += (
            [f"{count(not_reached, 'control')} {'was' if not_reached == 1 else 'were'} not evaluated"]
            if not_reached
            else []
        )
        return "; ".join([f"The run {ended}", *so_far]) + "."
    if failed:
        return f"{failed} failed" + (f", {unknown} could not be evaluated." if unknown else ".")
    if run.coverage is not None and not run.coverage.workloads:
        absent = "is in scope" if run.coverage.out_of_scope else "was seen"
        return f"No workload {absent}, so nothing is known about failures."
    if run.coverage is not None and run.coverage.gaps:
        unread = f"{count_gaps(run.coverage.gaps)} could not be rendered or read"
        return f"{unread}, which fails a strict run." if run.strict else f"Nothing failed, but {unread}."
    if controls.unknown and run.strict:
        return f"{unknown} could not be evaluated, which fails a strict run."
    if untested := services.exit_reason(run.services):
        return f"Inconclusive: {untested}" + (f", and {unknown} could not be evaluated." if unknown else ".")
    if unknown:
        return f"Nothing failed, but {unknown} could not be evaluated."
    if run.coverage is not None and run.coverage.unknown_workloads:
        return f"Nothing failed, but {count(run.coverage.unknown_workloads, 'workload')} could not be evaluated."
    if not controls.total and not experiments.total:
        return "There was nothing to evaluate."
    if run.problems:
        return f"Nothing failed, but {count(len(run.problems), 'problem')} prevented something from being read."
    passed = counts({"control": controls.passed, noun: experiments.passed})
    return f"{passed} passed, nothing failed." if passed else "Nothing failed, but no control applied."


def other_obstacles(run: Run, tests: Sequence[TestResult]) -> list[str]:
    """Return why the run has not passed, if it is inconclusive or unfinished, or if it failed although no test did."""
    code, has_failure = run.summary.exit_code, any(test.verdict is Verdict.FAIL for test in tests)
    is_shown = code == EXIT_FAILED and (has_failure or run.strict)
    if run.state is State.FINISHED and (not code or is_shown):
        return []
    unknown = [f"{test.name}: {test.message}".partition("\n")[0] for test in tests if test.verdict is Verdict.UNKNOWN]
    left_broken = run.plan.left_broken if run.plan else []
    return [headline(run), *services.untested_lines(missing(run.services)), *left_broken, *unknown]
