"""Turns an observation (`--during`) into entries of `experiments[]` in run.json.

Each disruption, such as a drain or a rollout, gets one entry with the outages that it caused. A last entry covers the
rest of the time.
"""

from __future__ import annotations

import dataclasses
import heapq
from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from msgspec import Struct, field
from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.base.result.matrix import Row, Scenario
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.checks.attribution import Causes, DisruptionKind, ObservedDisruption
from evenkeel.chaos.checks.outage_limit import with_new_limits
from evenkeel.chaos.checks.probe_results import evaluate_outage
from evenkeel.chaos.checks.series import OutageSeries
from evenkeel.chaos.checks.verdict import decide
from evenkeel.chaos.clients.outages import Interval, Window, overlap
from evenkeel.chaos.clients.traffic import objectives
from evenkeel.chaos.history.cluster_history import SETTLE_S
from evenkeel.chaos.history.history import History, unapplied
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.record import ExperimentRecord
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, Corroboration, Proof, RequestResult, Result
from evenkeel.model.impact.columns import SCENARIOS
from evenkeel.model.impact.outage_limit import NO_LIMIT, OutageLimit, ServiceClass, ServiceNames, allowed_outage

MAX_EXPERIMENTS = 200  # the worst are kept
SAMPLES_FILE = "observation.samples.jsonl"
POD_SAMPLES_FILE = "probe-pods.samples.jsonl"
REMAINDER = "observation"
"""The name of the last experiment. It holds the outages without a known cause, and the checks of the whole run."""

Group = tuple[ObservedDisruption, ...]


@dataclass(frozen=True)
class ObservedRequest:
    """One request to one service. `needs` are the services that it depends on, directly or indirectly."""

    row: Row
    probe: Probe
    needs: frozenset[str] = frozenset()
    inside: bool = False  # True if probe pods send the request, and False if this machine does
    other_ports: tuple[int, ...] = ()  # the ports of the Service that the health check does not cover
    names: ServiceNames | None = None
    is_replicated: bool = False


class DuringSection(Struct, frozen=True, kw_only=True, tag_field="of", tag="during"):
    """The section of `--during`. It has outages instead of calls, so that its size is bounded."""

    requests: Sequence[ObservedRequest] = field(name="subjects")
    series: Mapping[str, OutageSeries]  # by the name of the request
    disruptions: Sequence[ObservedDisruption]
    rows: Mapping[str, Row]
    continuous: bool = True  # False if the samples may have a gap that they don't show


def with_policy(history: History, policy: Profile) -> History:
    """Return a copy with the limits of another policy."""
    requests = [
        dataclasses.replace(request, row=with_new_limits(request.row, request.names, history.policy, policy))
        for request in history.section.requests
    ]
    doubts = [Check(name="policy", verdict=UNKNOWN, message=text) for text in unapplied(history.client_keys, policy)]
    record = replace(history.record, checks=(*history.record.checks, *doubts))
    return replace(history, policy=policy, record=record, section=replace(history.section, requests=requests))


def period_of(disruption: ObservedDisruption) -> Interval:
    return Interval(disruption.start - disruption.lead_s - 1.0, disruption.end + SETTLE_S)


def results(history: History) -> list[Result]:
    """Return one result for each disruption that concerns an observed service, sorted by start time.

    Disruptions that caused an outage together share one result. The last result is `REMAINDER`.
    """
    observation: DuringSection = history.section
    # The outages of each request, grouped by the disruptions that caused them. The empty group means "no known cause".
    groups: dict[Group, dict[str, list[Window]]] = defaultdict(dict)
    for request in observation.requests:
        name = request.probe.name
        causes = Causes(observation.disruptions, request.row.name, request.needs)
        groups[()][name] = []
        # A disruption that took a pod of this service gets a result even if it caused no outage.
        for disruption in observation.disruptions:
            if any(loss.service == request.row.name for loss in disruption.losses):
                groups[disruption,][name] = []
        for window in observation.series[name].windows:
            groups[causes.of(window)].setdefault(name, []).append(window)
    remainder = _remainder(history, groups.pop(()))
    judged = (_disruption(history, group, windows) for group, windows in groups.items())
    worst = heapq.nlargest(MAX_EXPERIMENTS, (result for result in judged if result.targets), key=_severity)
    if len(worst) == MAX_EXPERIMENTS:
        message = f"only the worst {MAX_EXPERIMENTS} of {len(groups)} disruptions are listed"
        remainder.checks.append(Check(name="listed", verdict=UNKNOWN, message=message, affects_verdict=False))
    ordered = [*sorted(worst, key=lambda result: result.injected or ""), remainder]
    return [replace(result, history=history.experiment.history) for result in ordered]


def _severity(result: Result) -> tuple[bool, bool, float]:
    return result.verdict is FAIL, result.verdict is UNKNOWN, max(request.affected_s for request in result.targets)


def _disruption(history: History, group: Group, windows: Mapping[str, Sequence[Window]]) -> Result:
    """Judge one disruption, or a `group` that caused outages together. `windows` has those outages by probe name.

    The result's `hit` lists only the services for which the disruption counts as a complete test of its scenario.
    """
    observation: DuringSection = history.section
    first = group[0]
    if len(group) == 1:
        scenarios = first.kind.scenarios
    elif all(Scenario.UPGRADE in disruption.kind.scenarios for disruption in group):
        # The limit for the drain of one node does not apply to the drains of several nodes at once.
        scenarios = [Scenario.UPGRADE]
    else:
        scenarios = []
    # The result covers the disruptions and their outages, but nothing from before the observation began.
    observed = Interval(history.times.started, history.times.ended)
    spans = [*map(period_of, group), *(window for outages in windows.values() for window in outages)]
    period = Interval(max(observed.start, min(span.start for span in spans)), max(span.end for span in spans))
    start = max(observed.start, min(disruption.start for disruption in group))
    # A single drain or rollout that was observed completely counts as a test of the services that it hit.
    is_single_test = len(group) == 1 and scenarios[0] in (Scenario.DRAIN, Scenario.ROLLOUT)
    tested = set()
    if is_single_test and observation.continuous and period.end <= observed.end:
        tested = {service for service in {loss.service for loss in first.losses} if first.tested(service)}
    request_results = []
    for request in observation.requests:
        own_outages = windows.get(request.probe.name)
        if own_outages is None:
            continue
        other_outages = _other_windows(observation.series[request.probe.name], own_outages)
        # Outages with another cause overlap this period. This disruption may have contributed to them, so it does not
        # count as a test of the service.
        if overlap(other_outages, period.start, period.end):
            tested.discard(request.row.name)
            if not own_outages:
                continue
        is_hit = any(loss.service == request.row.name for loss in first.losses)
        limit = observed_limit(history.policy, request.row, scenarios, is_replicated=is_hit and request.is_replicated)
        request_results.append(_request_result(history, request, own_outages, period, start, limit))
    tested_rows = [observation.rows[name] for name in sorted(tested) if name in observation.rows]
    tested_workloads = tested_rows[0].workloads if tested_rows else ()  # a rollout names the first of them
    pods = list(dict.fromkeys(loss.pod for disruption in group for loss in disruption.losses))
    title = join_truncated([str(disruption) for disruption in group], 4, " and ")
    result = Result(
        name=first.kind.value if len(group) == 1 else "several-at-once",
        fault=SCENARIOS[scenarios[0]].fault if is_single_test else "",
        title=title[0].upper() + title[1:],
        target=join_truncated([disruption.victim for disruption in group], 4),
        variant="observed",
        observed=scenarios,
        application=tested_workloads[0] if first.kind is DisruptionKind.ROLLOUT and tested_workloads else "",
        verdict=UNKNOWN,
        hit=[name for row in tested_rows for name in (*row.workloads, f"Service {row.name}")],
        proof=Proof(
            what="pods that went out of service", before="", after=join_truncated(pods, 8) or "none", proven=True
        ),
        started=history.clock.format_timestamp(period.start),
        injected=history.clock.format_timestamp(start),
        finished=history.clock.format_timestamp(min(period.end, observed.end)),
        targets=request_results,
    )
    return _judged(result)


def _remainder(history: History, windows: Mapping[str, Sequence[Window]]) -> Result:
    period = Interval(history.times.started, history.times.ended)
    request_results = []
    for request in history.section.requests:
        limit = observed_limit(history.policy, request.row, ())
        unexplained = windows[request.probe.name]
        request_result = _request_result(history, request, unexplained, period, period.start, limit, whole=True)
        samples = POD_SAMPLES_FILE if request.inside else SAMPLES_FILE
        request_results.append(
            replace(request_result, samples=samples, timeline=request_result.timeline if unexplained else [])
        )
    result = Result(
        name=REMAINDER,
        title="The observation, apart from its disruptions",
        observed=[],
        verdict=UNKNOWN,
        started=history.clock.format_timestamp(period.start),
        injected=history.clock.format_timestamp(period.start),
        finished=history.clock.format_timestamp(period.end),
        targets=request_results,
        unprobed=list(history.experiment.unprobed),
        checks=[*history.record.checks, *objectives.checks(history.policy.objectives, history.objectives)],
        corroboration=Corroboration(
            reason="Evenkeel injected no fault; Prometheus judges only the policy's objectives"
        ),
    )
    return _judged(result)


def _other_windows(series: OutageSeries, own: Sequence[Window]) -> list[Window]:
    starts = {window.start for window in own}
    return [window for window in series.windows if window.start not in starts]


def _request_result(
    history: History,
    request: ObservedRequest,
    windows: Sequence[Window],
    period: Interval,
    zero: float,
    limit: OutageLimit,
    *,
    whole: bool = False,
) -> RequestResult:
    """Judge the outages `windows` of one observed request during `period` against `limit`.

    The result's timeline counts from the time `zero`. `whole` says that the period is the entire observation.
    """
    series: OutageSeries = history.section.series[request.probe.name]
    buckets = series.timeline(period, zero, _other_windows(series, windows))
    requests = series.requests if whole else sum(bucket.ok + bucket.failed for bucket in buckets)
    request_result = evaluate_outage(
        request.probe,
        series.outage(windows, period, requests),
        limit,
        history.clock.format_timestamp,
        stops=limit.seconds is None,
        cut_short=bool(windows) and series.still_failing and windows[-1] is series.windows[-1],
    )
    request_result = replace(request_result, timeline=buckets)
    lacks_timeline = not whole and min(period.end, history.times.ended) > series.timeline_until
    if not lacks_timeline and not series.dropped:
        return request_result
    request_result = replace(request_result, cut_short=request_result.cut_short or (lacks_timeline and bool(windows)))
    reason = "there were too many outages and disruptions to keep them all"
    return request_result if request_result.verdict is FAIL else replace(request_result, verdict=UNKNOWN, reason=reason)


def observed_limit(
    profile: Profile, row: Row, scenarios: Sequence[Scenario], *, is_replicated: bool = False
) -> OutageLimit:
    """Return the outage limit of the first of `scenarios` that has one for this service.

    Without a scenario, the outage has no known cause, and the service must survive it whatever its tier is.

    The limit comes from the scenario's cell in the failure matrix. A cell has no limit if its estimate depends on
    something that a manifest can't change. That does not excuse a real outage, so the policy's limit applies then.
    """
    service = ServiceClass(row.tier, row.probed_as)
    if not scenarios:
        return allowed_outage(profile, "", service, must_survive=True)
    if (by_policy := allowed_outage(profile, scenarios[0], service, is_replicated=is_replicated)).is_lossless:
        return by_policy
    of_cells = {cell.scenario: OutageLimit(cell.allowed_s) for cell in row.cells if cell.allowed_s is not None}
    limits = (of_cells.get(scenario) or allowed_outage(profile, scenario, service) for scenario in scenarios)
    return next((limit for limit in limits if limit != NO_LIMIT), NO_LIMIT)


def _judged(result: Result) -> Result:
    # For an injected fault, a request without a limit is only informational. Here the user has chosen the service, so
    # an unknown verdict on it still counts.
    unlimited = [request for request in result.targets if request.budget_s is None and request.requests]
    record = ExperimentRecord(
        injected=True,
        proven=True,
        healthy=True,  # the checks say what had not settled
        needs_limit=False,
        problems=tuple(f"{request.name}: {request.reason}" for request in unlimited if request.verdict is UNKNOWN),
        request_results=tuple(result.targets),
        checks=tuple(result.checks),
    )
    verdict, reason = decide(record)
    return replace(result, verdict=verdict, reason="" if verdict is PASS else reason)
