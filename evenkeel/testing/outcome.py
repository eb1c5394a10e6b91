"""The objects through which a test reads what Evenkeel's own probes and checks have measured during a fault.

A `collector` gathers the findings of the running control, and is None in an ordinary test.
"""

from __future__ import annotations

import math
from dataclasses import dataclass, field

import pytest

from evenkeel.audit.expect import Expect
from evenkeel.base.result.measurement import TRAFFIC_KIND
from evenkeel.base.result.model import RECOVERY_CHECK, Experiment, RequestResult, Verdict
from evenkeel.chaos.result import explain
from evenkeel.testing.figure import Figure, Named, Reading, is_accepted, not_measured
lazy from evenkeel.chaos.checks.evaluation import check_subject, outage_subject


@dataclass(frozen=True)
class RequestStats:
    """The statistics of one named request of the locustfile during a fault. Durations are in seconds."""

    name: str
    requests: int
    """The number of requests from the injection to the end of the rollback, or to the last failure if that is later."""
    failed: int
    max_outage_s: float
    """An upper bound of the request's longest outage. It includes periods in which no such request was sent."""
    p50_s: float
    """The median latency of the successful requests between the injection and the end of the rollback."""
    p99_s: float


@dataclass(frozen=True)
class Probes:
    """The results of Evenkeel's probes of one kind, combined over all places and connections that sent them."""

    _experiment: Experiment = field(repr=False)
    _collector: Expect | None = field(repr=False)
    _request_results: list[RequestResult] = field(repr=False)

    def __str__(self) -> str:
        return f"{self._experiment.name}: {'; '.join(map(explain, self._request_results))}"

    @property
    def outage(self) -> Figure:
        """An upper bound of the longest outage, in seconds.

        An outage of any length is within the objective if the fault is meant to cause it, or if the application's tier
        does not have to survive the fault.
        """
        readings = []
        for request in self._request_results:
            verdict = Verdict.PASS if request.budget_s is None else request.verdict
            # If requests still failed when the measurement ended (`cut_short`), the outage has no upper bound.
            seconds = math.inf if request.cut_short else _max_outage_s(request)
            readings.append(Reading(outage_subject(self._experiment, request), verdict, explain(request), seconds))
        return Figure(readings, self._collector)

    @property
    def failed(self) -> int:
        """The number of failed requests. Failures are not counted if their outage has no limit or is waived."""
        __tracebackhide__ = True
        result = self._experiment
        failed = sum(
            request.failed
            for request in self._request_results
            if request.budget_s is not None and not is_accepted(self._collector, outage_subject(result, request))
        )
        # A lack of CPU on the test machine, or a change by somebody else, may have caused the failures.
        if failed and (disturbance := result.starvation or result.interference):
            not_measured(self._collector, str(self), disturbance)
        return failed

    def _figure(self, suffix: str) -> Figure:
        return _of_checks(
            self._experiment, self._collector, [f"{request.name}-{suffix}" for request in self._request_results]
        )

    def _passed(self, suffix: str) -> bool:
        return self._figure(suffix).within_objective

    time_to_return = Named(_figure, "return")
    """For a fault that stops these requests, the time from its rollback until they succeed again."""
    all_refused = Named(_passed, "refused")
    rarely_failed = Named(_passed, "failed-percent")
    stayed_fast = Named(_passed, "p99")
    avoided_failing_pod = Named(_passed, "taken-out")


@dataclass(frozen=True)
class Outcome:
    """The measurements of a finished fault. `experiment` is the fault's entry of `experiments[]` in run.json.

    Every objective and check counts for the verdict, whether or not the test asserts on it. Reading something that was
    not measured has the same effect as for a `Figure`.

    Most attributes below are shortcuts for `probes(name)`, `duration(name)` or `passed(name)`. The name in parentheses
    is the name of the probe or check in the report.
    """

    experiment: Experiment = field(repr=False)
    _collector: Expect | None = field(default=None, repr=False)

    def probes(self, kind: str) -> Probes:
        """Return the probes of one kind, such as `dns`, or `traffic` for the requests of a locustfile."""
        __tracebackhide__ = True
        result = self.experiment
        _require_verdict(result, self._collector)
        if kind == "app" and result.unprobed:
            reason = f"was not probed during {result.name}: give it a Service, or pass --app-url"
            not_measured(self._collector, ", ".join(result.unprobed), reason)
        request_results = [request for request in result.targets if request.kind == kind]
        if kind == "app" and not request_results:  # a data store is probed in its own protocol
            request_results = [request for request in result.targets if request.application]
        if not request_results:
            not_measured(self._collector, f"Experiment {result.name}, probe {kind}")
        return Probes(result, self._collector, request_results)

    def duration(self, check: str) -> Figure:
        """Return the time in seconds that a step of the recovery took. `check` is the step's name in the report.

        A step without a time limit is within its objective if it happened at all.
        """
        return _of_checks(self.experiment, self._collector, [check])

    def passed(self, check: str) -> bool:
        """Return whether all checks of this name passed."""
        return _of_checks(self.experiment, self._collector, [check]).within_objective

    @property
    def seen_by_prometheus(self) -> bool:
        """Whether a Prometheus had the metrics that `recovered_in_prometheus` needs.

        If it did not, reading this property in a control adds a note to the report.
        """
        is_seen = any(check.name == RECOVERY_CHECK and check.affects_verdict for check in self.experiment.checks)
        if not is_seen and self._collector is not None:
            self._collector.note("no Prometheus confirmed the recovery")
        return is_seen

    app = Named(probes, "app")
    api_reads = Named(probes, "api-read")
    api_writes = Named(probes, "api-write")
    pod_creations = Named(probes, "pod-create")

    time_to_replace_pods = Named(duration, "replacement-ready")
    time_to_restart = Named(duration, "restart")
    time_to_new_leader = Named(duration, "takeover")
    time_to_rejoin = Named(duration, "members-return")
    time_to_remove_surplus_pod = Named(duration, "surplus-gone")

    recovered_in_prometheus = Named(passed, "prometheus-recovery")
    kept_acknowledged_writes = Named(passed, "acknowledged-writes")
    never_had_two_leaders = Named(passed, "single-leader")
    kept_its_leader = Named(passed, "leader-stays")
    updated_all_pods = Named(passed, "good-revision")
    kept_surge_and_unavailable_limits = Named(passed, "rollout-bounds")
    stopped_bad_revision = Named(passed, "bad-revision-stops")
    sent_no_traffic_to_bad_revision = Named(passed, "bad-revision-unserved")
    other_pods_stayed_ready = Named(passed, "others-untouched")
    left_neighbours_unharmed = Named(passed, "neighbours-unharmed")
    endpoints_followed_readiness = Named(passed, "endpoints")
    reached_only_ready_pods = Named(passed, "only-ready-reached")
    kept_its_replicas = Named(passed, "size-kept")
    left_cluster_unchanged = Named(passed, "unnoticed")
    lost_one_node_at_a_time = Named(passed, "one-at-a-time")
    refused_without_hanging = Named(passed, "clean-refusal")
    replaced_etcd_member = Named(passed, "member-replaced")
    replaced_control_plane_node = Named(passed, "control-plane-replaced")
    restored_etcd = Named(passed, "restored")
    cleared_etcd_alarms = Named(passed, "alarms-off")
    renewed_certificates = Named(passed, "renewed")
    audit_found_etcd_alarm = Named(passed, "seen-by-SYS-11")
    audit_found_expiring_certificate = Named(passed, "seen-by-SYS-17")
    audit_found_risky_webhook = Named(passed, "foreseen-by-SYS-23")

    def request(self, name: str) -> RequestStats:
        """Return the statistics of a request by its method and name, such as "POST /checkout".

        The test fails if no such request succeeded during the fault.
        """
        __tracebackhide__ = True
        request_results = {request.name: request for request in self.experiment.targets if request.kind == TRAFFIC_KIND}
        if name not in request_results:
            pytest.fail(f"no request {name!r} was sent; the locustfile sent: {', '.join(request_results) or 'nothing'}")
        request = request_results[name]
        latency = request.latency.during
        if latency.p50_s is None or latency.p99_s is None:
            pytest.fail(f"no {name} succeeded during the fault, so its latency is unknown")
        return RequestStats(
            name, request.requests, request.failed, _max_outage_s(request), latency.p50_s, latency.p99_s
        )


def _max_outage_s(request: RequestResult) -> float:
    return round(max(request.affected_s, request.longest_outage_s + request.error_bar_s), 3)


def _require_verdict(result: Experiment, collector: Expect | None) -> None:
    if result.verdict == Verdict.UNKNOWN:
        not_measured(collector, f"Experiment {result.name}", result.reason)


def _of_checks(result: Experiment, collector: Expect | None, names: list[str]) -> Figure:
    _require_verdict(result, collector)
    readings = [
        Reading(check_subject(result, check.name), check.verdict, check.message, check.seconds)
        for check in result.checks
        if check.name in names and check.affects_verdict
    ]
    if not readings:
        not_measured(collector, check_subject(result, names[0]))
    return Figure(readings, collector)
