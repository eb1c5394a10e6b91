"""The series that were read from Prometheus after a fault."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

import msgspec

from evenkeel.chaos.context.application import Application
from evenkeel.chaos.result import PrometheusObservation, Verdict
from evenkeel.prometheus.alerts import Activation
from evenkeel.prometheus.series import Series

RECENT_SCRAPES = 3  # a sample from one of this many latest scrapes counts as current


class QueryPeriod(msgspec.Struct, frozen=True, kw_only=True):
    """The times of one experiment run, as Unix seconds on the clock of Prometheus."""

    injected: float
    healthy: float | None  # None if the cluster did not become healthy
    now: float
    start: float  # some scrapes before the injection
    probed_until: float  # the application has hardly any requests but those of the prober
    up_series: Sequence[Series] = ()  # the `up` series of this cluster's targets, except for `Metrics.scraped`
    clock_error_s: float

    @property
    def recovered(self) -> float:
        """The time after which a sample can show a recovery."""
        return self.healthy or self.injected

    def recent_since(self, interval_s: float) -> float:
        return self.now - RECENT_SCRAPES * interval_s - self.clock_error_s

    def since(self, at: float) -> float:
        return round(at - self.injected, 3)

    def resolution(self, interval_s: float) -> float:
        """Return the uncertainty of a time in seconds: two scrape intervals plus the clock error."""
        return round(2 * interval_s + self.clock_error_s, 2)

    def format_time(self, at: float, interval_s: float) -> str:
        return f"{self.since(at):+.1f} s ± {self.resolution(interval_s):.1f}"

    def statement(
        self,
        name: str,
        query: str,
        verdict: Verdict,
        message: str,
        interval_s: float | None = None,
        lost: float | None = None,
        back: float | None = None,
    ) -> PrometheusObservation:
        """Return a statement based on samples `interval_s` apart. `lost` and `back` are an outage's start and end."""
        return PrometheusObservation(
            name=name,
            query=query,
            verdict=verdict,
            message=message,
            resolution_s=None if interval_s is None else self.resolution(interval_s),
            first_failure_s=None if lost is None else self.since(lost),
            recovered_s=None if back is None else self.since(back),
        )


class ReadyPods(msgspec.Struct, frozen=True, kw_only=True):
    """What Prometheus has on the Ready pods of one workload. Without `series`, it has nothing."""

    app: Application
    replicas: int  # the desired number after the fault, according to the API
    query: str
    series: Sequence[Series]
    counts_probes: bool  # the series count successful readiness probes, instead of pods


class ScrapedPod(msgspec.Struct, frozen=True, kw_only=True):
    name: str
    ready: bool  # according to the API
    is_new: bool  # it did not exist before the fault
    up: Sequence[Series]


class ScrapedWorkload(msgspec.Struct, frozen=True, kw_only=True):
    """The `up` series of a workload whose pods Prometheus scrapes."""

    app: Application
    replicas: int  # the number of pods that must be up again
    pods: Sequence[ScrapedPod]  # those that exist after the fault
    former: Sequence[Series] = ()  # of the pods that are gone
    is_caller: bool = False  # the fault has not hit it, but a workload that it calls


class AlertHistory(msgspec.Struct, frozen=True, kw_only=True):
    """The alerts that were active around a fault. Times are Unix seconds on the clock of Prometheus."""

    injected: float
    due: float  # by then, the rules have been evaluated on the last scrape of the fault's effects
    until: float
    activations: Sequence[Activation]
    rules: Sequence[str] | None  # the names of the alerting rules; None if the server does not list them


class ErrorCounts(msgspec.Struct, frozen=True, kw_only=True):
    interval_s: float  # between two scrapes
    failed: Sequence[Series]
    has_labels: bool = True  # any series has the labels by which failures are selected
    total: float  # the requests since the injection
    window_s: float
    recent_total: float  # the requests in the last `window_s`


class HitNodes(msgspec.Struct, frozen=True, kw_only=True):
    """The nodes within the blast radius of a fault that is not limited to pods, by their names and addresses."""

    names: Sequence[str] = ()  # if empty, the fault may reach the whole cluster
    removed: Sequence[str] = ()  # all nodes that have left the cluster since; none of their targets has to return
    has_control_plane: bool = True


class Metrics(msgspec.Struct, frozen=True, tag=True, kw_only=True):
    """The series that show a recovery."""

    source: str  # the server's address
    period: QueryPeriod
    only_pods: bool  # the fault has hit nothing else
    workloads: Sequence[ReadyPods]
    errors: Mapping[str, ErrorCounts | None]  # by the query of the ratio; None: it is not exported
    etcd_leaders: Sequence[Series]
    hit_nodes: HitNodes = HitNodes()
    scraped: Sequence[ScrapedWorkload] = ()
    alerts: AlertHistory | None = None


class NoMetrics(msgspec.Struct, frozen=True, tag=True, kw_only=True):
    source: str
    reason: str
    responded: bool
    named_by_user: bool
    alerts: AlertHistory | None = None


class Reading(msgspec.Struct, frozen=True):
    """The result of an objective's range query, which has `step_count` steps.

    If `problem` is not empty, the data is incomplete. The objective can then fail, but it can't pass.
    """

    series: Sequence[Series] = ()
    step_count: int = 0
    problem: str = ""
    is_required: bool = True  # whether an unknown result of this objective affects the verdict of the fault
