"""Probes the chosen services and follows the cluster, from a healthy start until the disruption has settled."""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from msgspec.structs import replace

from evenkeel.base.timing.waiting import wait_until
from evenkeel.base.wording import join_truncated
from evenkeel.chaos import result
from evenkeel.chaos.clients.prober import sample
from evenkeel.chaos.clients.prober.config import Config
from evenkeel.chaos.clients.prober.outage import (
    RESOLUTION_S,
    SUCCESS_THRESHOLD,
    Interval,
    merge_intervals,
)
from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.clients.prober.series import Series
from evenkeel.chaos.clients.probes import network_policy
from evenkeel.chaos.clients.probes.probe_pods import ProbePods
from evenkeel.chaos.clients.probes.user_probes import ProbeError
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.runner import UsageError
from evenkeel.chaos.history.cluster_history import History, NodeState
from evenkeel.chaos.history.follower import FORBIDDEN, NODES_PATH, Follower, ReadGap
from evenkeel.chaos.prove.estimation import estimate
from evenkeel.chaos.prove.scope import Scope
from evenkeel.chaos.prove.watch import results, subjects
from evenkeel.chaos.prove.watch.attribution import Disruption, find_disruptions
from evenkeel.chaos.result import UNKNOWN, Check, Result
from evenkeel.kube.rest import Rest, RestError

MAX_DURATION_S = 30 * 86400.0
BASELINE_S = 10.0
MAX_LISTED_GAPS = 20
GAP_CHECK = "not-observed"


class Observer:
    """One observation. Without `probe_pods`, it sends the API server only GET requests."""

    def __init__(self, settings: Settings, scope: Scope, *, probe_pods: bool = False) -> None:
        """Estimate the failure matrix, and prepare the probes.

        Raises:
            ClusterError: The cluster can't be read.
            UsageError: No chosen service can be observed.
            ValueError: The policy or a probe is invalid.
        """
        rest = Rest.for_cluster(settings.open_cluster())
        self._sees_nodes = _may_list_nodes(rest)
        if self._sees_nodes:  # the namespace only chooses the services
            settings = replace(settings, namespace="")
        self._cluster = settings.open_cluster()
        if probe_pods and (not self._sees_nodes or self._cluster.confined_to):
            raise UsageError(
                "--probe-pods must read the whole cluster, to keep its pods off the nodes that are being drained; "
                "ask for what `evenkeel cluster role` prints, or use probes that have a `url`"
            )
        self.estimates = estimate(settings, scope)
        self._profile = settings.load_profile()
        self.subjects = subjects.find_subjects(
            self.estimates, settings, self._profile, rest, probe_pods=probe_pods, all_chosen=bool(scope.name)
        )
        services = self.estimates.application.services
        self.unprobed = sorted(services.keys() - {each.row.name for each in self.subjects})
        # Without a scope, the probes choose the services. A workload without a Service gets no requests from anyone.
        self._missed = [name for name in self.unprobed if scope.name and services[name].row.probed_as]
        selectors = subjects.selectors(self.estimates, self.subjects)
        self._follower = Follower(rest, History(selectors), nodes=self._sees_nodes)
        self._prober: Prober | None = None
        self._pods: ProbePods | None = None
        self._since = self._unix_offset_s = self._suspended_s = 0.0
        self.disruptions: Sequence[Disruption] = ()

    def start(self, directory: Path) -> None:
        """Begin to observe, and return when every probe succeeds. The samples are written to `directory`.

        Raises:
            UsageError: A probe fails already, or the probe pods can't be started.
            ClusterError: The nodes or pods can't be read.
            ProberError: The prober did not start.
        """
        self._follower.start()
        targets = [subject.target for subject in self.subjects]
        if any(target.api for target in targets):
            raise UsageError("a URL of the API server's service proxy can't be observed; use the service's own URL")
        if from_pods := [subject.target for subject in self.subjects if subject.inside]:
            self._pods = ProbePods(self._cluster, from_pods, directory / results.POD_SAMPLES_FILE, self._nodes)
            try:
                self._pods.start()
            except ProbeError as error:
                raise UsageError(str(error)) from error
        if outside := [subject.target for subject in self.subjects if not subject.inside]:
            samples = str(directory / results.SAMPLES_FILE)
            self._prober = Prober(Config(targets=outside, samples=samples, max_duration_s=MAX_DURATION_S))
            self._prober.start()
        slowest_s = max(SUCCESS_THRESHOLD * target.interval_s + target.timeout_s for target in targets)
        if not wait_until(lambda: not self._failing(), BASELINE_S + slowest_s):
            advice = "check the URL and the service"
            if self._pods is not None:
                advice = f"check the probe and the service. {network_policy.advice(self._cluster)}"
            raise UsageError(
                f"nothing was started, because requests fail already: {'; '.join(self._failing())}; {advice}"
            )
        self._since = time.monotonic()
        self._unix_offset_s = time.time() - self._since
        self._suspended_s = sample.suspended_s()

    def _failing(self) -> list[str]:
        recordings = [] if self._prober is None else [self._prober.recording()]
        recordings += [] if self._pods is None else self._pods.recordings()
        return list(dict.fromkeys(phrase for recording in recordings for phrase in _failing(recording)))

    def _nodes(self) -> dict[str, NodeState]:
        with self._follower.lock:
            return dict(self._follower.history.nodes)

    def take_news(self) -> list[tuple[str, str]]:
        """Return the timestamp and a phrase for each change of a node or pod since the previous call or the start."""
        with self._follower.lock:
            news = list(self._follower.history.news)
            self._follower.history.news.clear()
        return [(self._timestamp(at), text) for at, text in news if at > self._since]

    def is_settled(self, since: float) -> bool:
        """Return whether no followed pod is starting or terminating, and none has changed lately or `since` then."""
        return self._follower.is_settled(since)

    def stop(self) -> list[ReadGap]:
        """Stop, remove the probe pods, and return when the cluster could not be read. It may be called again."""
        gaps = self._follower.stop()
        if self._prober is not None and self._prober.alive:
            self._prober.stop()
        if self._pods is not None:
            self._pods.remove()
        return gaps

    def conclude(self, checks: Sequence[Check] = ()) -> list[Result]:
        """Stop, and return the experiments. The last one gets `checks`, and says what was not observed."""
        period = Interval(self._since, time.monotonic())
        was_current = self._follower.is_current
        self._follower.stop()
        if self._pods is not None:
            self._pods.finish(period.end)
        gaps = self.stop()
        history = self._follower.history
        self.disruptions = find_disruptions(history.episodes, history.losses, self.estimates.application.detection_s)
        series = [Series(each.target, period.start, self._periods_of(each.row.name)) for each in self.subjects]
        from_pods = [one for one, subject in zip(series, self.subjects, strict=True) if subject.inside]
        breaks = [
            *_read(self._prober, [one for one in series if one not in from_pods], "the prober"),
            *_read(self._pods, from_pods, "the supervision of the probe pods"),
        ]
        if (suspended_s := sample.suspended_s() - self._suspended_s) > RESOLUTION_S:
            breaks.append(f"this machine was suspended for {suspended_s:.1f} s, and later times are early by as much")
        for one in series:
            one.finish(period.end)
        for one in from_pods:
            one.holes = [replace(hole, reason="no probe pod observed it") for hole in one.holes]
        observation = results.Observation(
            period=period,
            subjects=self.subjects,
            series={one.target.name: one for one in series},
            disruptions=self.disruptions,
            rows={row.name: row for row in self.estimates.matrix.rows},
            profile=self._profile,
            timestamp=self._timestamp,
            checks=[*checks, *self._gap_checks([*breaks, *self._uncovered(from_pods)], gaps, was_current=was_current)],
            unprobed=self.unprobed,
            continuous=not breaks,
        )
        return results.experiments(observation)

    def _uncovered(self, from_pods: Sequence[Series]) -> Iterator[str]:
        """Yield a sentence if probe pods left gaps. They are lost during disruptions, so even a short one counts."""
        if holes := merge_intervals(hole for one in from_pods for hole in one.holes):
            names = join_truncated(sorted({one.target.service for one in from_pods if one.holes}))
            longest = max(holes, key=lambda hole: hole.length)
            yield (
                f"no probe pod observed {names} for {sum(hole.length for hole in holes):.1f} s in all, "
                f"at the longest for {longest.length:.1f} s from {self._timestamp(longest.start)}"
            )

    def _periods_of(self, service: str) -> list[Interval]:
        concerning = (each for each in self.disruptions if any(loss.service == service for loss in each.losses))
        return [results.period_of(disruption) for disruption in concerning]

    def _timestamp(self, monotonic_s: float) -> str:
        return result.timestamp(monotonic_s + self._unix_offset_s)

    def _gap_checks(self, breaks: Sequence[str], gaps: Sequence[ReadGap], *, was_current: bool) -> Iterator[Check]:
        """Yield what was not observed. It decides the verdict if it may hide an outage, and not only its cause."""
        history = self._follower.history
        hidden_outages = list(breaks)
        if self._missed:
            hidden_outages.append(
                f"no request was sent to {join_truncated(self._missed)}; "
                "to observe only the services that have probes, name no namespace"
            )
        if not was_current:
            hidden_outages.append("the cluster could not be read at the end, so a disruption may have been going on")
        elif unsettled := history.unsettled():
            hidden_outages.append(f"pods of {join_truncated(unsettled)} were still starting or terminating at the end")
        longest = sorted(gaps, key=lambda gap: -gap.length)[:MAX_LISTED_GAPS]
        remarks = [f"{gap.reason} for {gap.length:.0f} s from {self._timestamp(gap.start)}" for gap in longest]
        if len(gaps) > len(longest):
            remarks.append(f"the cluster could not be read in {len(gaps) - len(longest)} shorter periods")
        if not self._sees_nodes:
            remarks.append("this account may not list nodes, so a drain shows only as evictions")
        for name, ports in {each.row.name: each.other_ports for each in self.subjects if each.other_ports}.items():
            remarks.append(
                f"{name} got no request at port {join_truncated([str(port) for port in ports])}; add `probes` for it"
            )
        if history.is_full:
            remarks.append("there were so many changes that the earliest were forgotten")
        yield from (Check(name=GAP_CHECK, verdict=UNKNOWN, message=message) for message in hidden_outages)
        for message in remarks:
            yield Check(name=GAP_CHECK, verdict=UNKNOWN, message=message, affects_verdict=False)


def _may_list_nodes(rest: Rest) -> bool:
    try:
        rest.request("GET", NODES_PATH, {"limit": 1})
    except RestError as error:
        if error.status != FORBIDDEN:
            raise
        return False
    return True


def _read(source: Prober | ProbePods | None, series: Sequence[Series], name: str) -> Iterator[str]:
    """Add the samples of `source` to the series of its targets, and yield the reasons why some may be missing."""
    if source is None:
        return
    if source.ended_early:
        yield f"{name} ended early: {source.ended_early}"
    by_name = {each.target.name: each for each in series}
    try:
        for each in sample.stream(source.path):
            by_name[each.name].add(each)
    except (sample.SamplesError, OSError) as error:
        yield str(error)


def _failing(recording: sample.Recording) -> Iterator[str]:
    """Yield a phrase for each target whose latest probes have not all succeeded."""
    for name, samples in recording.samples.items():
        latest = [each for each in samples if each.outcome is not sample.Outcome.SKIPPED][-SUCCESS_THRESHOLD:]
        if failed := next((each for each in latest if not each.ok), None):
            yield f"{name}: {failed.error}"
        elif len(latest) < SUCCESS_THRESHOLD:
            yield f"{name}: no response yet"
