"""Judges a load test by a policy. This reads no clock, cluster or Prometheus, so it can be repeated later.

history + policy → figures → allowance for a starved machine → record → `verdict.decide`
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.base.result.loads import Load, LoadEvent, LoadMetric
from evenkeel.chaos.checks import call_results, locust_requests, starvation, verdict
from evenkeel.chaos.clients.traffic import objectives
from evenkeel.chaos.history.history import History, unapplied
from evenkeel.chaos.history.record import ExperimentRecord
from evenkeel.chaos.load import catalogue
from evenkeel.chaos.load.evaluation import Evaluation, explain
from evenkeel.chaos.load.recording import CPU_WAIT, LoadRecording
from evenkeel.chaos.load.series import to_series
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, RequestResult, Verdict, outage_text
from evenkeel.model.impact.outage_limit import OutageLimit, ServiceClass, allowed_outage

DESCRIPTION = ("name", "title", "variant", "target", "driver", "reason_code", "started", "finished", "history")


def judge(history: History, policy: Profile) -> Load:
    """Return the result of a load test."""
    scenario = catalogue.all_scenarios()[history.experiment.name]
    recording: LoadRecording = history.section
    control, record = scenario.controls[0], history.record
    origin = recording.time_origin
    series = [to_series(track, origin) for track in recording.tracks]
    evaluation = Evaluation(control, policy.budgets)
    figures = []
    if not (record.problems or record.not_applicable):
        scenario.evaluate(recording, evaluation)
        series[0].latency_target_s = evaluation.latency_target_s
        figures = [*evaluation.figures, *_user_figures(history, policy, control)]
        # If other processes took the machine's CPU, a missed time limit may be unknown instead of failed.
        if contention := starvation.contention(history.cluster.cpu_usage):
            figures = [_unless_starved(figure, contention) for figure in figures]
        record = record_of(figures, recording.inconclusive_reason or _overload(recording, figures))
    # Another policy can't pass if the run has waived a figure, or did not send the requests that this policy asks for.
    is_other_policy = policy is not history.policy
    if is_other_policy and any(figure.verdict is Verdict.WAIVED for figure in figures):
        waived = "the run's own policy accepted failed requests; run the load test again with this one"
        record = replace(record, problems=(*record.problems, waived))
    decision = verdict.decide(replace(record, problems=(*record.problems, *unapplied(history.client_keys, policy))))
    marks = sorted([*recording.marks, *evaluation.marks], key=lambda mark: mark.at)
    return Load(
        **{name: getattr(history.experiment, name) for name in DESCRIPTION},
        controls=list(scenario.controls),
        verdict=decision.verdict,
        reason=f"all {len(record.checks)} within their limits" if decision.verdict == PASS else decision.reason,
        metrics=figures,
        series=series,
        autoscaler=[
            replace(sample.autoscaler, t_s=round(sample.at - origin, 2))
            for track in recording.tracks
            for sample in track.workload_samples
            if sample.autoscaler is not None
        ],
        time_origin=history.clock.format_timestamp(origin) if series else None,
        events=[LoadEvent(t_s=round(mark.at - origin, 2), kind=mark.kind, what=mark.what) for mark in marks],
    )


def _overload(recording: LoadRecording, figures: Sequence[LoadMetric]) -> str:
    """Return why failed figures are inconclusive if the nodes' machine was out of CPU, or else an empty string.

    On such a machine, additional pods could not have served more requests.
    """
    wait = recording.values.get(CPU_WAIT, 0.0)
    if wait <= starvation.MAX_CPU_WAIT or not any(figure.verdict == FAIL for figure in figures):
        return ""
    return (
        f"the load was too much for this machine: processes waited for a CPU {wait:.0%} of the time; "
        "use more cores, or lower the pods' CPU requests for this test"
    )


def record_of(figures: Sequence[LoadMetric], inconclusive_reason: str = "") -> ExperimentRecord:
    """Return the record of a completed scenario, with a check for each figure that has a limit.

    With an `inconclusive_reason`, a failure may be the load generator's own, so it becomes unknown.
    """
    checks = tuple(
        Check(
            name=figure.name,
            subject=figure.control,
            verdict=UNKNOWN if inconclusive_reason and figure.verdict == FAIL else figure.verdict,
            message=explain(figure),
        )
        for figure in figures
        if figure.budget is not None
    )
    problems = (inconclusive_reason,) if inconclusive_reason else ()
    return ExperimentRecord(
        injected=True, proven=True, healthy=True, needs_limit=not checks, problems=problems, checks=checks
    )


def request_limit(policy: Profile, control: str) -> OutageLimit:
    return allowed_outage(policy, control, ServiceClass(), override_s=policy.traffic.max_outage_s)


def _unless_starved(figure: LoadMetric, contention: starvation.Contention) -> LoadMetric:
    missed_time_limit = figure.verdict == FAIL and figure.unit == "s" and not figure.at_least
    if missed_time_limit and figure.value is not None and contention.explains_delay(figure.value, figure.budget or 0.0):
        return replace(figure, verdict=UNKNOWN, why=f"the machine was starved: {contention}")
    return figure


def _user_figures(history: History, policy: Profile, control: str) -> Iterator[LoadMetric]:
    if history.locust is not None:
        times = history.times
        period = call_results.Period(
            start=times.started, end=times.ended, format_timestamp=history.clock.format_timestamp
        )
        limit_s = request_limit(policy, control).seconds
        request_results, check = locust_requests.evaluate(history.locust, period, limit_s, policy.traffic.observe_only)
        for request in request_results:
            yield from _request_figures(request, control)
        yield _locust_figure(check, control)
    for objective in policy.objectives:
        yield _objective_figure(objectives.evaluate(objective, history.objectives), control)


def _request_figures(request: RequestResult, control: str) -> Iterator[LoadMetric]:
    yield LoadMetric(
        control=control,
        name=f"outage of {request.name}",
        what=f"{request.name}: longest outage {outage_text(request)}, {request.failed} of {request.requests} failed",
        value=request.affected_s,
        budget=request.budget_s,
        why=request.reason,
        verdict=request.verdict,
    )
    latency = request.latency.during
    if latency.p99_s is not None:
        yield LoadMetric(
            control=control,
            name=f"p99 of {request.name}",
            what=f"{request.name}: p50 {latency.p50_s:.3f} s, p99 {latency.p99_s:.3f} s, max {latency.max_s:.3f} s",
            value=latency.p99_s,
            verdict=PASS,
        )


def _locust_figure(check: Check, control: str) -> LoadMetric:
    """Return a figure that says whether the user's Locust kept working.

    If it did not, the figure gets a limit, because only figures with a limit count for the verdict.
    """
    worked = check.verdict == PASS
    return LoadMetric(
        control=control,
        name=check.name,
        what=check.message,
        value=0 if worked else None,
        budget=None if worked else 0,
        unit="problems",
        verdict=PASS if worked else UNKNOWN,
    )


def _objective_figure(outcome: objectives.ObjectiveResult, control: str) -> LoadMetric:
    objective = outcome.objective
    return LoadMetric(
        control=control,
        name=f"objective {objective.name}",
        what=f"{objective.name}: {outcome.description}",
        value=outcome.worst,
        budget=objective.limit,
        unit="",
        at_least=objective.min is not None,
        verdict=outcome.verdict,
    )
