"""The summary page of an evidence bundle: one static HTML file for readers who do not know Kubernetes."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from evenkeel.base.result.model import Experiment, RequestResult, Run, State, Verdict
from evenkeel.base.wording import join_truncated
from evenkeel.report import changes, page, points
from evenkeel.report.evidence.retests import Failure, failures
from evenkeel.report.wording import count, one_line

_APPLICATION_KINDS = ("app", "traffic")


class TestedFault(NamedTuple):
    """The experiments of one fault in all runs, and the worst outages in them."""

    experiments: list[Experiment]
    application: RequestResult | None  # None: no application was probed
    other: RequestResult | None  # of the cluster or another system; None: it was not out, or has no limit


def render(runs: Sequence[Run], hashes: Mapping[str, str], *, by: str, now: str) -> str:
    """Return the page. The output is deterministic."""
    ordered = sorted(runs, key=lambda run: run.started)
    tested = _group_by_fault(ordered)
    all_failures = failures(ordered)
    return page.render_page(
        "evidence.html.j2",
        ("colours.css", "evidence.css"),
        runs=ordered,
        last=ordered[-1],
        summary=summary(tested, all_failures, ordered),
        tested=tested,
        subject_of=changes.subject_of,
        probes=_probes(tested),
        open=[failure for failure in all_failures if not failure.retest],
        fixed=[failure for failure in all_failures if failure.retest],
        unknown=_unknown_results(ordered[-1]),
        accepted=points.waivers(ordered[-1]),
        unfinished=[run.id for run in ordered if run.state is not State.FINISHED or run.problems],
        operators=_join_unique(run.origin.operator for run in ordered),
        approvals=_join_unique(run.origin.approved_by for run in ordered),
        hashes=hashes,
        by=by,
        now=now,
    )


def _join_unique(names: Iterable[str]) -> str:
    return ", ".join(dict.fromkeys(filter(None, names)))


def summary(tested: Sequence[TestedFault], all_failures: Sequence[Failure], runs: Sequence[Run]) -> list[str]:
    """Summarize the results in a few sentences."""
    cluster = one_line(runs[-1].cluster.name) or "the system"
    sentences = []
    if tested:
        verdicts = [experiment.verdict for fault in tested for experiment in fault.experiments]
        sentences.append(f"Parts of {cluster} were broken on purpose {count(len(verdicts), 'time')}.")
        sentences.append(f"{verdicts.count(Verdict.PASS)} of those tests passed.")
        probes = _probes(tested)
        if not probes:
            sentences.append("No service was probed, so nothing is known about what its users noticed.")
        elif reachable := [name for name, (_, functional) in probes.items() if not functional]:
            names = one_line(join_truncated(reachable, 3))
            sentences.append(f"For {names}, that shows only that it could be reached, not that it worked.")
    else:
        sentences.append(f"Nothing was broken on purpose: the set-up of {cluster} was checked, its behaviour was not.")
    if unfinished := sum(run.state is not State.FINISHED for run in runs):
        sentences.append(f"{count(unfinished, 'run')} did not finish, so some tests were not made.")
    if not all_failures:
        sentences.append("No test failed.")
        return sentences
    fixed = sum(bool(failure.retest) for failure in all_failures)
    sentences.append(
        f"{count(len(all_failures), 'test')} failed; {fixed or 'none'} of them passed when repeated later."
    )
    if still_open := len(all_failures) - fixed:
        sentences.append(f"{count(still_open, 'failure')} {'is' if still_open == 1 else 'are'} still open.")
    return sentences


def _group_by_fault(runs: Iterable[Run]) -> list[TestedFault]:
    """Group the experiments by fault, in the order of first execution."""
    by_fault: dict[str, list[Experiment]] = defaultdict(list)
    for run in runs:
        for experiment in run.experiments:
            by_fault[changes.identity(experiment)].append(experiment)
    return [_tested_fault(experiments) for experiments in by_fault.values()]


def _tested_fault(experiments: list[Experiment]) -> TestedFault:
    """Return the experiments with their worst application target, and the worst other outage that has a limit."""
    request_results = [request for experiment in experiments for request in experiment.targets if request.requests]
    others = [
        request
        for request in request_results
        if request.kind not in _APPLICATION_KINDS and request.budget_s is not None and request.affected_s
    ]
    applications = [request for request in request_results if request.kind in _APPLICATION_KINDS]
    return TestedFault(experiments, _worst_target(applications), _worst_target(others))


def _worst_target(request_results: Iterable[RequestResult]) -> RequestResult | None:
    return max(request_results, key=lambda request: (request.verdict is Verdict.FAIL, request.affected_s), default=None)


def _probes(tested: Iterable[TestedFault]) -> dict[str, tuple[list[str], bool]]:
    """Return, for each application, the probes that it was sent and whether they were functional.

    A probe is functional if it is a real request, and not just a check that the application can be reached. The flag is
    true only if every experiment that probed the application had at least one such probe.
    """
    sent: dict[str, dict[str, None]] = defaultdict(dict)
    functional: dict[str, bool] = {}
    for experiment in (experiment for fault in tested for experiment in fault.experiments):
        by_application: dict[str, list[RequestResult]] = defaultdict(list)
        for request in experiment.targets:
            if request.kind in _APPLICATION_KINDS and request.requests:
                by_application[request.application or experiment.application or request.name].append(request)
        for name, request_results in by_application.items():
            sent[name] |= dict.fromkeys(request.probe or "not recorded" for request in request_results)
            functional[name] = functional.get(name, True) and any(request.functional for request in request_results)
    return {name: (list(probes), functional[name]) for name, probes in sent.items()}


def _unknown_results(run: Run) -> list[tuple[str, str, str]]:
    """Return (name, title, reason) for each control and fault that the run could not evaluate."""
    controls = [(c.id, c.title, c.reason) for c in run.controls if c.verdict is Verdict.UNKNOWN]
    faults = [(changes.identity(e), e.title, e.reason) for e in run.experiments if e.verdict is Verdict.UNKNOWN]
    return controls + faults
