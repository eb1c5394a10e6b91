"""Drives the autoscaler of the user's own service.

Locust's users are increased until the autoscaler scales up, and are reduced again once the new pods serve requests.

The `service` is the Deployment under load. Its `usage` is the CPU usage of a pod as a multiple of the autoscaler's
target, so 1.0 is exactly on target. `context.values` has the measurements that the evaluation reads later.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from contextlib import suppress
from statistics import fmean

from evenkeel.base.profile.fields import MAX_LOCUST_USERS
from evenkeel.base.timing import clock
from evenkeel.base.timing.durations import duration_s
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.checks import starvation
from evenkeel.chaos.load import own_service, safeguards, scale_down_window, scaling_confirmation
from evenkeel.chaos.load.context import LoadContext, NotApplicableError
from evenkeel.chaos.load.load_block import LoadTestError
from evenkeel.chaos.load.recording import CPU_WAIT, ServiceRecording
from evenkeel.chaos.load.sampler import SampledDeployment, WorkloadSample
from evenkeel.chaos.load.scaling_objectives import total_s
from evenkeel.chaos.load.seconds import TrafficStats, sum_stats
from evenkeel.chaos.load.traffic import MAX_DURATION_S, LoadTraffic, RunningTraffic
from evenkeel.kube.clusters.pressure import CpuUsage
from evenkeel.kube.objects.metrics import PodMetrics
from evenkeel.kube.objects.pod import PodSpec
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import RestError, resource_path
from evenkeel.kube.snapshot.usage import WHOLE_POD
from evenkeel.kube.snapshot.views.usage import millicores
from evenkeel.kube.unstructured import parse_time
from evenkeel.model.simulation.builders.scaling import cpu_targets

# CPU usage, as multiples of the autoscaler's CPU target.
TOLERATED_USAGE = 1.1  # up to this usage, an autoscaler does nothing
CLEAR_USAGE = 1.25  # from this usage on, the autoscaler must act
WANTED_USAGE = 1.4  # the usage that the peak load aims for
REMAINING_USAGE = 0.2  # some load remains after the peak, to show whether stopping pods cut off requests

# The factors by which the number of users may grow in one step.
MIN_GROWTH = 1.1
MAX_GROWTH = 10.0
MAX_GENERATOR_CORES = 0.7  # Locust is one process, and shares its machine with the nodes
STEPS = 3  # the test allows time for this many scaling steps in each direction
POLL_S = 2.0
CPU_WINDOW_S = 20.0
WARMUP_S = 6
START_TIMEOUT_S = 60.0
SERVING_S = 15.0  # all pods must have been Ready for this long before the peak ends
# The time to stay at the minimum replicas, in which the removed pods end, Prometheus notices that, and the autoscaler
# decides again.
SETTLED_S = 20.0
FAILED_BELOW_TARGET = "failed-below-target"  # the figure for requests that failed before the peak load


class Surge:
    """One rise and fall of the load on a Deployment that `context` samples. Locust runs until the context stops.

    Raises:
        NotApplicableError: The Deployment's autoscaler can't be driven by requests.
    """

    def __init__(self, context: LoadContext, service: SampledDeployment, latency_target_s: float) -> None:
        self._context = context
        self._service = service
        self._latency_target_s = latency_target_s
        scaler = context.rest.get(service.scaler_path, HorizontalPodAutoscaler)
        self._deployment = context.rest.get(service.deployment_path, Deployment)
        self._targets = dict(cpu_targets(scaler, self._deployment.spec.template.spec))
        self._minimum = scaler.min_replicas
        self._samples = context.samplers[service.deployment].samples
        if reason := unsupported_reason(scaler, self._deployment.spec.template.spec):
            raise NotApplicableError(reason)

    def run(self) -> float:
        """Drive the autoscaler up and down, and return the monotonic time at which the peak began.

        Raises:
            NotApplicableError: No request is known to reach the Deployment.
            LoadTestError: The service is not idle, does not respond, or stays below its target.
        """
        context = self._context
        locust, peak_start = self._reach_target()
        context.report(f"watching {self._service} scale up under {locust.level}")
        context.values["hold_s"] = self._hold(locust, peak_start) - peak_start
        locust.set_users(self._remaining_users(locust))
        context.report(f"watching {self._service} scale down under {locust.level}")
        context.values[scale_down_window.SKIPPED] = self._wait_for_minimum()
        # Usage times Ready pods is the number of pods that the remaining load needs. If that exceeds the minimum, the
        # autoscaler is right not to scale down, and the test can't judge it.
        if self._has_scaled() and (self._usage() or 0.0) * self._latest().ready > self._minimum:
            raise LoadTestError(
                f"{self._service} stays above its minimum with only {locust.level}; "
                "choose a cheaper request, give the user a wait_time, or raise the CPU requests"
            )
        return peak_start

    def _reach_target(self) -> tuple[RunningTraffic, float]:
        """Try each kind of traffic until one raises the CPU usage above the autoscaler's target.

        Return the running Locust and the monotonic time at which the peak began. Requests that fail before the peak are
        counted in `FAILED_BELOW_TARGET`.

        Raises:
            NotApplicableError: There is no traffic to send, or the user's locustfile does not seem to reach the pods.
            LoadTestError: No traffic has reached the target.
        """
        context = self._context
        candidates = list(own_service.candidates(context, self._deployment))
        if not candidates:
            raise NotApplicableError(own_service.NO_TRAFFIC)
        self._wait_until_idle()
        shortfalls = []
        for traffic in candidates:
            locust = self._start(traffic)
            working_since = clock.now()
            if traffic is candidates[0]:
                context.on_baseline()
            peak_start = self._add_users(locust)
            below_target_until = (peak_start or math.inf) - 1
            failed = sum(second.failed for second in locust.seconds() if working_since <= second.t < below_target_until)
            context.values[FAILED_BELOW_TARGET] = context.values.get(FAILED_BELOW_TARGET, 0) + failed
            if peak_start is not None:
                context.mark("load", f"{locust.level} instead of 1", at=peak_start)
                return locust, peak_start
            shortfalls.append(shortfall(locust.level, locust.users, self._usage() or 0.0))
            locust.stop()
        failures = context.values[FAILED_BELOW_TARGET]
        # If only the locustfile was tried and nothing failed, it may simply never call this Deployment.
        is_unrelated = candidates[0].locustfile is not None and not failures
        raise (NotApplicableError if is_unrelated else LoadTestError)(
            f"{' and '.join(shortfalls)}, and {failures:g} requests failed; "
            "raise `traffic.max_users`, put a costlier request under `probes`, or lower the CPU request for this test"
        )

    def _wait_until_idle(self) -> None:
        self._context.report(f"waiting until {self._service} is idle")
        # A timeout is ignored. If the metrics are missing, the test goes on and shows that the autoscaler does not
        # react.
        self._wait(lambda: (usage := self._usage()) is not None and usage < TOLERATED_USAGE, 2 * self._decision_s)
        if self._has_scaled():  # because its pods were starting, or because another autoscaler was tested
            self._wait_for_minimum()
        scaling_confirmation.wait_for_removed_pods(self._context, self._service)
        if not self._wait(lambda: self._latest().ready >= (self._latest().desired_replicas or 1), START_TIMEOUT_S):
            raise LoadTestError(f"not all pods of {self._service} are Ready without load; repair that first")

    def _start(self, traffic: LoadTraffic) -> RunningTraffic:
        """Start `traffic` with one user, and wait until its requests succeed. Raises `LoadTestError` otherwise."""
        locust = self._context.start_traffic(self._service.deployment, traffic)

        def works() -> bool:
            return len(locust.seconds()) >= WARMUP_S and (recent := _recent(locust)).ok > 0 and not recent.failed

        if not self._wait(works, START_TIMEOUT_S):
            locust.stop()
            problem = locust.failure or ", ".join(sum_stats(locust.seconds()).errors) or "none has ended"
            raise LoadTestError(f"requests to {self._service} fail without load ({problem}); check the {traffic.user}")
        return locust

    def _add_users(self, locust: RunningTraffic) -> float | None:
        """Add users in steps until the load is so high that the autoscaler must act."""
        if self._has_scaled():
            raise LoadTestError(f"{self._service} is above its minimum without load; raise its CPU requests")
        most = safeguards.max_users(self._context, locust.traffic)
        users: int | None = min(most, self._first_users(locust))
        while users is not None:
            locust.set_users(users)
            self._context.report(f"loading {self._service} with {locust.level}")
            raised_at = clock.now()
            usage = self._wait_for_decision()
            generator_cores = fmean(second.cpu for second in locust.seconds()[-WARMUP_S:])
            # Without metrics, there is no way to choose a next step, so this load counts as the peak.
            if self._has_scaled() or usage is None or usage >= CLEAR_USAGE:
                return raised_at
            # Something other than the CPU is at its limit, and others may depend on that.
            if _recent(locust).failed and not self._context.cluster.disposable:
                break
            users = next_users(users, usage, generator_cores, most)
        return None

    def _first_users(self, locust: RunningTraffic) -> int:
        """Return the number of users for the first step. A locustfile starts with its configured number.

        For probes, the number is estimated from their latency. A request rarely uses more CPU time than it lasts, so
        this estimate does not overload the service.
        """
        if locust.traffic.locustfile is not None:
            return locust.traffic.locustfile.users
        # The targets are in millicores for each pod. Each user sends one request a second, so the rate is also the
        # number of users.
        wanted_cores = WANTED_USAGE * self._minimum * min(self._targets.values()) / 1000
        rate = wanted_cores / (_recent(locust).quantile(0.5) or math.inf)
        return max(2, min(round(rate), MAX_LOCUST_USERS // 4))

    def _remaining_users(self, locust: RunningTraffic) -> int:
        # This is the usage that the peak load would cause on the minimum number of pods. The users are reduced in
        # proportion, so that about `REMAINING_USAGE` of it is left.
        usage_at_minimum = (self._usage() or 0.0) * self._latest().ready / self._minimum
        return max(1, math.floor(locust.users * REMAINING_USAGE / max(usage_at_minimum, WANTED_USAGE)))

    def _wait_for_decision(self) -> float | None:
        """Wait until the autoscaler acts, or until the metrics of the new load show that it won't.

        Return the CPU usage as a multiple of the target, or None without metrics. The usage is the mean of all
        readings, because a single reading may be off by a third, and too much load would saturate the machine.
        """
        since = clock.unix_time() + POLL_S  # when the new users run
        readings = []
        for _ in attempts(self._decision_s, POLL_S):
            self._context.report()
            if (usage := self._usage(since)) is not None:
                readings.append(usage)
            if self._has_scaled() or (readings and fmean(readings) < TOLERATED_USAGE):
                break
        return fmean(readings) if readings else self._usage()

    def _hold(self, locust: RunningTraffic, peak_start: float) -> float:
        """Keep the peak load until the new pods serve with a normal latency, or until the time for that has run out.

        Return the monotonic time at which the peak ends.
        """
        deadline = peak_start + total_s(self._context.scaling.until_ready(STEPS)) + SERVING_S
        cpu_counters = self._context.cluster.cpu_usage()
        for _ in attempts(deadline - clock.now(), POLL_S):
            self._context.report()
            if cpu_counters is not None and clock.now() > cpu_counters.sampled_at + CPU_WINDOW_S:
                cpu_counters = self._record_cpu_wait(cpu_counters)
            end = clock.now() - 1  # Locust has not yet reported the last second
            recent = [sample for sample in self._samples if sample.at >= end - SERVING_S and not sample.read_error]
            if recent and all(sample.ready == sample.desired_replicas != self._minimum for sample in recent):
                track = ServiceRecording(name="", seconds=locust.seconds())
                if track.latency_recovery_time(peak_start, end, self._latency_target_s) is not None:
                    return end
        return clock.now()

    def _record_cpu_wait(self, earlier: CpuUsage) -> CpuUsage | None:
        """Record how much processes have waited for a CPU since `earlier`, if that is the highest share so far.

        Return the new reading of the CPU counters.
        """
        values, reading = self._context.values, self._context.cluster.cpu_usage()
        wait = starvation.cpu_wait_since([earlier, reading], earlier.sampled_at)
        values[CPU_WAIT] = max(wait, values.get(CPU_WAIT, 0.0))
        return reading

    def _wait_for_minimum(self) -> float:
        """Wait until the service has scaled down to its minimum, or until the time for that has run out.

        Return the seconds that were saved by shortening the scale-down window.
        """
        scaling, since = self._context.scaling, clock.now()
        with scale_down_window.shortened(self._context, self._service) as skipped_s:
            within_s = total_s(scaling.until_decision(scaling.down, STEPS)) - skipped_s + SETTLED_S
            self._wait(lambda: has_settled(self._samples, since, self._minimum), min(within_s, MAX_DURATION_S))
        return skipped_s

    def _usage(self, since: float = 0.0) -> float | None:
        """Return the CPU usage of the Ready pods as a multiple of the autoscaler's target.

        Return None if there are no metrics, or if the metrics of any pod cover time before the Unix time `since`.
        """
        ready = {pod.name for pod in self._latest().pods if pod.ready and not pod.terminating}
        pods = []
        with suppress(RestError):
            path = resource_path("metrics.k8s.io/v1beta1/pods", self._service.namespace)
            pods = [pod for pod in self._context.rest.items(path, _TimedPodMetrics) if pod.name in ready]
        if not pods or any(pod.measured_since < since for pod in pods):
            return None
        # The autoscaler may have a target for each container, and follows the highest ratio. A target is 0 if the CPU
        # request is missing.
        targets = ((container, target) for container, target in self._targets.items() if target)
        return max((fmean(pod.cpu_of(name) for pod in pods) / target for name, target in targets), default=None)

    def _wait(self, condition: Callable[[], bool], within_s: float) -> bool:
        for _ in attempts(within_s, POLL_S):
            self._context.report()
            if condition():
                return True
        return False

    @property
    def _decision_s(self) -> float:
        return total_s(self._context.scaling.until_decision(self._context.scaling.up))

    def _latest(self) -> WorkloadSample:
        return next((sample for sample in reversed(self._samples) if not sample.read_error), WorkloadSample(at=0.0))

    def _has_scaled(self) -> bool:
        return (self._latest().desired_replicas or 0) > self._minimum


class _TimedPodMetrics(PodMetrics):
    timestamp: str = ""

    @property
    def measured_since(self) -> float:
        """The Unix time at which the window of these metrics began, or 0 if it is unknown."""
        end = parse_time(self.timestamp)
        return end.timestamp() - (duration_s(self.window) or 0.0) if end else 0.0

    def cpu_of(self, name: str) -> float:
        """Return the millicores of a container, or of the `WHOLE_POD`."""
        containers = (container for container in self.containers or () if name in (WHOLE_POD, container.name))
        return sum(millicores(container.usage.cpu) for container in containers)


def shortfall(level: str, users: int, usage: float) -> str:
    """Describe a load that stayed below the CPU target, and how many users would exceed it, if Locust can run them."""
    enough = math.ceil(users * WANTED_USAGE / usage) if usage else math.inf
    advice = f" (about {enough} users would do)" if enough <= MAX_LOCUST_USERS else ""
    return f"{level} used only {usage:.0%} of the CPU target{advice}"


def next_users(users: int, usage: float, generator_cores: float, most: int = MAX_LOCUST_USERS) -> int | None:
    """Return the number of users for the next step, or None if Locust or the limit `most` allows too few.

    `usage` is the CPU usage that `users` have caused, as a multiple of the target. `generator_cores` is the CPU that
    Locust used for them.
    """
    growth = 1 / max(1 / MAX_GROWTH, usage / WANTED_USAGE, generator_cores / MAX_GENERATOR_CORES)
    more = min(most, math.ceil(users * growth))
    return more if more >= users * MIN_GROWTH else None


def has_settled(samples: Sequence[WorkloadSample], peak_end: float, minimum: int) -> bool:
    since = samples[-1].at - SETTLED_S
    recent = [sample for sample in samples if sample.at >= since]
    return since >= peak_end and all(sample.desired_replicas == sample.total == minimum for sample in recent)


def _recent(locust: RunningTraffic) -> TrafficStats:
    return sum_stats(locust.seconds()[-WARMUP_S:])


def unsupported_reason(scaler: HorizontalPodAutoscaler, pod: PodSpec) -> str:
    if any(not str(metric.get("type")).endswith("Resource") for metric in scaler.spec.metrics or ()):
        return "it needs a metrics adapter"
    if not dict(cpu_targets(scaler, pod)):
        return "it has no CPU target"
    return "its minReplicas and maxReplicas are equal" if scaler.min_replicas == scaler.max_replicas else ""
