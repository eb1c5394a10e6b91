"""The clients for `--during`, which measure what somebody else does to the cluster, for minutes or for days."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial

from msgspec.structs import replace

from evenkeel.artifacts.tools import ArtifactError
from evenkeel.base.profile import Profile
from evenkeel.base.result.matrix import Matrix
from evenkeel.base.timing import clock
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.checks.attribution import ObservedDisruption, find_disruptions
from evenkeel.chaos.checks.series import OutageSeries
from evenkeel.chaos.clients.client import running
from evenkeel.chaos.clients.outages import (
    MAX_IGNORED_GAP_S,
    SUCCESS_THRESHOLD,
    Interval,
    merge_intervals,
)
from evenkeel.chaos.clients.prober.inside import architectures
from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.clients.probes import placements, probe_pod
from evenkeel.chaos.clients.probes.merged_samples import OPTIONS, MergedSamples
from evenkeel.chaos.clients.probes.placements import Placement
from evenkeel.chaos.clients.probes.probe_pod import MAX_LAG_S
from evenkeel.chaos.clients.probes.probes import Probes
from evenkeel.chaos.clients.probes.user_probes import ProbeError
from evenkeel.chaos.clients.traffic import objectives
from evenkeel.chaos.clients.traffic.objectives import Objectives
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.conclusion.disruptions import (
    POD_SAMPLES_FILE,
    REMAINDER,
    SAMPLES_FILE,
    DuringSection,
    ObservedRequest,
    period_of,
)
from evenkeel.chaos.experiment.measuring import own_traffic
from evenkeel.chaos.experiment.measuring.baseline import Baseline
from evenkeel.chaos.history import sample
from evenkeel.chaos.history.cluster_history import ClusterHistory, NodeState
from evenkeel.chaos.history.fault_times import FaultTimes, WallClock
from evenkeel.chaos.history.follower import Follower, ReadGap
from evenkeel.chaos.history.history import History, client_keys, judging_keys
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.record import ExperimentRecord
from evenkeel.chaos.result import UNKNOWN, Check, Result
from evenkeel.chaos.safety import lever, preflight, records, run_namespace, safety_session
from evenkeel.chaos.safety.blast_radius import belongs_to_job
from evenkeel.chaos.safety.guard import GuardError
from evenkeel.chaos.safety.journal import JournalError
from evenkeel.chaos.safety.lease import LeaseBusyError
from evenkeel.chaos.safety.state import StateError
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.objects.pod import LabelSelector, Pod
from evenkeel.kube.rest import Rest
from evenkeel.kube.selectors import matches

MAX_DURATION_S = 30 * 86400.0
BASELINE_TIMEOUT_S = 15.0
MAX_LISTED_GAPS = 20
GAP_CHECK = "not-observed"


@dataclass(frozen=True, kw_only=True)
class ObservationPlan:
    """What is observed, and the estimates and the policy with which it is compared."""

    cluster: Cluster
    profile: Profile
    matrix: Matrix
    requests: Sequence[ObservedRequest]
    selectors: Mapping[str, LabelSelector]  # of the observed Services and their dependencies, by NAMESPACE/NAME
    sees_nodes: bool
    detection_s: float  # how long the cluster takes to notice a failed node
    unprobed: Sequence[str]  # the services that get no request
    missed: Sequence[str]  # the unprobed services that the user has asked to observe
    applications: Sequence[Application] = ()  # the observed workloads, whose mesh the probe pods join


class DuringClients:
    """The probes and the cluster watch of one observation. Only probe pods make it change anything in the cluster."""

    def __init__(self, settings: Settings, plan: ObservationPlan) -> None:
        self._settings = settings
        self.plan = plan
        self.disruptions: Sequence[ObservedDisruption] = ()
        members = {name: partial(_is_replica, selector) for name, selector in plan.selectors.items()}
        self._follower = Follower(Rest.for_cluster(plan.cluster), ClusterHistory(members), nodes=plan.sees_nodes)
        self._merged: MergedSamples | None = None
        self._objectives: Objectives | None = None
        self._stack = ExitStack()
        self._clock = WallClock()
        self._since = self._suspended_s = 0.0

    def start(self) -> None:
        """Start watching the cluster and sending probes, and return when every probe succeeds.

        Raises `NoBaselineError`, `ObjectiveError`, `ProbeError`, `ClusterError` or `ProberError`.
        """
        plan, directory = self.plan, self._settings.samples_directory()
        self._objectives = objectives.configured(self._settings, plan.profile, plan.cluster)
        if self._objectives is not None:
            self._objectives.check()
        self._stack.callback(self._follower.stop)
        self._follower.start()
        context = ExperimentContext(plan.cluster, Rest.for_cluster(plan.cluster), plan.applications)
        inside = [request.probe for request in plan.requests if request.inside]
        outside = [request.probe for request in plan.requests if not request.inside]
        candidates = pod_placements(context, inside, self._nodes()) if inside else []
        self._stack.callback(safety_session.end, plan.cluster)
        probes = self._probes = Probes(
            context,
            inside,
            outside,
            candidates,
            OPTIONS,
            samples=directory / SAMPLES_FILE,
            max_duration_s=MAX_DURATION_S,
        )
        try:
            self._stack.enter_context(running(probes))
        except (GuardError, JournalError, StateError, LeaseBusyError, ArtifactError) as error:
            raise ProbeError(f"--probe-pods: {error}") from error
        if inside:
            self._merged = MergedSamples(probes, directory / POD_SAMPLES_FILE, self._nodes)
            self._stack.callback(self._merged.stop)
            self._merged.start()
        # The baseline must be long enough for a few successes in a row, even of the least frequent request.
        length_s = SUCCESS_THRESHOLD * max(probe.interval_s for probe in (*inside, *outside))
        slowest_s = length_s + max(probe.timeout_s for probe in (*inside, *outside))
        baseline = Baseline(probes.prober, self._merged.pods if self._merged else list, MAX_LAG_S + slowest_s)
        baseline.wait(length_s, BASELINE_TIMEOUT_S + slowest_s)
        self._since = clock.now()
        self._suspended_s = sample.suspended_s()

    def stop(self) -> None:
        """Stop the probes and the watch, and remove the probe pods. What can't be removed is left to the watchdog."""
        self._stack.close()

    def _nodes(self) -> dict[str, NodeState]:
        with self._follower.lock:
            return dict(self._follower.history.nodes)

    def take_news(self) -> list[tuple[str, str]]:
        with self._follower.lock:
            news = list(self._follower.history.news)
            self._follower.history.news.clear()
        return [(self._clock.format_timestamp(at), text) for at, text in news if at > self._since]

    def is_settled(self, since: float) -> bool:
        """Return whether no watched pod is starting or terminating, and all have been quiet for a while."""
        return self._follower.is_settled(since)

    def finish(self, checks: Sequence[Check] = ()) -> History:
        """Stop the clients, and return the history with the caller's `checks` and those on what was not observed."""
        period = Interval(self._since, clock.now())
        was_current = self._follower.is_current
        cluster_read_gaps = self._follower.stop()
        if self._merged is not None:
            self._merged.finish(period.end)
        self.stop()
        readings = own_traffic.read_objectives(self._objectives, period.start, period.end)
        history = self._follower.history
        self.disruptions = find_disruptions(history.episodes, history.losses, self.plan.detection_s)
        requests = [dataclasses.replace(request, probe=request.probe.public) for request in self.plan.requests]
        series = [OutageSeries(request.probe, period.start, self._periods_of(request.row.name)) for request in requests]
        from_pods = [outages for outages, request in zip(series, self.plan.requests, strict=True) if request.inside]
        # `_read` fills the series with their samples, and yields the reasons why some samples may be missing.
        interruptions = [
            *_read(
                self._probes.prober,
                [outages for outages in series if outages not in from_pods],
                "the prober",
            ),
            *_read(self._merged, from_pods, "the supervision of the probe pods"),
        ]
        if (suspended_s := sample.suspended_s() - self._suspended_s) > MAX_IGNORED_GAP_S:
            interruptions.append(
                f"this machine was suspended for {suspended_s:.1f} s, and later times are early by as much"
            )
        for outages in series:
            outages.finish(period.end)
        for outages in from_pods:
            outages.holes = [replace(hole, reason="no probe pod observed it") for hole in outages.holes]
        gaps = self._gap_checks(
            [*interruptions, *self._uncovered(from_pods)], cluster_read_gaps, was_current=was_current
        )
        started = self._clock.format_timestamp(period.start)
        return History(
            experiment=Result(name=REMAINDER, verdict=UNKNOWN, started=started, unprobed=list(self.plan.unprobed)),
            record=ExperimentRecord(checks=(*checks, *gaps)),
            policy=judging_keys(self.plan.profile),
            client_keys=client_keys(self.plan.profile),
            clock=self._clock,
            times=FaultTimes(started=period.start, ended=period.end),
            objectives=readings,
            section=DuringSection(
                requests=requests,
                series={outages.probe.name: outages for outages in series},
                disruptions=self.disruptions,
                rows={row.name: row for row in self.plan.matrix.rows},
                continuous=not interruptions,
            ),
        )

    def _uncovered(self, from_pods: Sequence[OutageSeries]) -> Iterator[str]:
        """Yield one sentence about the periods that no probe pod observed, if there were any.

        Even a short gap counts, because probe pods tend to be lost exactly during disruptions.
        """
        if holes := merge_intervals(hole for outages in from_pods for hole in outages.holes):
            names = join_truncated(sorted({outages.probe.service for outages in from_pods if outages.holes}))
            longest = max(holes, key=lambda hole: hole.length)
            yield (
                f"no probe pod observed {names} for {sum(hole.length for hole in holes):.1f} s in all, "
                f"at the longest for {longest.length:.1f} s from {self._clock.format_timestamp(longest.start)}"
            )

    def _periods_of(self, service: str) -> list[Interval]:
        return [
            period_of(disruption)
            for disruption in self.disruptions
            if any(loss.service == service for loss in disruption.losses)
        ]

    def _gap_checks(self, breaks: Sequence[str], gaps: Sequence[ReadGap], *, was_current: bool) -> Iterator[Check]:
        """Yield an unknown check for each thing that was not observed.

        A gap affects the verdict if it may hide an outage. A gap that may hide only the cause of an outage is
        informational. `breaks` describe interruptions of the probes, and `gaps` are the periods in which the cluster
        could not be read. `was_current` says whether it could be read at the end.
        """
        history = self._follower.history
        hidden_outages = list(breaks)
        if self.plan.missed:
            hidden_outages.append(
                f"no request was sent to {join_truncated(self.plan.missed)}; "
                "to observe only the services that have probes, name no namespace"
            )
        if not was_current:
            hidden_outages.append("the cluster could not be read at the end, so a disruption may have been going on")
        elif unsettled := history.unsettled():
            hidden_outages.append(f"pods of {join_truncated(unsettled)} were still starting or terminating at the end")
        longest = sorted(gaps, key=lambda gap: -gap.length)[:MAX_LISTED_GAPS]
        remarks = [
            f"{gap.reason} for {gap.length:.0f} s from {self._clock.format_timestamp(gap.start)}" for gap in longest
        ]
        if len(gaps) > len(longest):
            remarks.append(f"the cluster could not be read in {len(gaps) - len(longest)} shorter periods")
        if not self.plan.sees_nodes:
            remarks.append("this account may not list nodes, so a drain shows only as evictions")
        unprobed_ports = {
            request.row.name: request.other_ports for request in self.plan.requests if request.other_ports
        }
        for name, ports in unprobed_ports.items():
            remarks.append(
                f"{name} got no request at port {join_truncated([str(port) for port in ports])}; add `probes` for it"
            )
        if history.is_full:
            remarks.append("there were so many changes that the earliest were forgotten")
        yield from (Check(name=GAP_CHECK, verdict=UNKNOWN, message=message) for message in hidden_outages)
        for message in remarks:
            yield Check(name=GAP_CHECK, verdict=UNKNOWN, message=message, affects_verdict=False)


def pod_placements(
    context: ExperimentContext, probes: Sequence[Probe], nodes: Mapping[str, NodeState]
) -> list[Placement]:
    """Return where the first probe pods may run. Raises `ProbeError` if a permission or a node is missing."""
    needed = [*run_namespace.PERMISSIONS, *probe_pod.PERMISSIONS, *run_namespace.permissions(context.rest)]
    needed += [*records.permissions(run_namespace.NAMESPACE), lever.PERMISSION]
    needed += probe_pod.SECRET_PERMISSIONS if any(probe.from_profile for probe in probes) else ()
    if refusals := preflight.require_permissions(context.rest, needed):
        missing = ", ".join(refusal.observed for refusal in refusals)
        raise ProbeError(f"--probe-pods: this account {missing}; grant that, or use probes that have a `url`")
    candidates = placements.candidates(context, {name for name, node in nodes.items() if not node.in_service})
    if not candidates:
        raise ProbeError(
            f"--probe-pods needs a Linux node with {' or '.join(architectures())} that is Ready and not cordoned"
        )
    return placements.spread(candidates, OPTIONS.pods)


def _read(source: Prober | MergedSamples | None, series: Sequence[OutageSeries], name: str) -> Iterator[str]:
    if source is None:
        return
    if source.ended_early:
        yield f"{name} ended early: {source.ended_early}"
    by_name = {outages.probe.name: outages for outages in series}
    try:
        for recorded in sample.stream(source.path):
            by_name[recorded.name].add(recorded)
    except (sample.SamplesError, OSError) as error:
        yield str(error)


def _is_replica(selector: LabelSelector, pod: Pod) -> bool:
    return matches(selector, pod.labels) and not belongs_to_job(pod)
