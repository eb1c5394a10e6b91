"""Tells a slow cluster from a starved one, where the nodes share the runner's machine.

A time limit that was missed while other work took the CPUs says nothing about the cluster. Such a result becomes
`unknown`, never a pass. Failures that a lack of CPU does not explain stay failures.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise
from statistics import median

import msgspec
from msgspec.structs import replace

from evenkeel.chaos.history.fault_times import WallClock
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, RequestResult, Result, outage_text, parse_timestamp
from evenkeel.kube.clusters.pressure import ENGINE_OVERHEAD, CpuUsage

SHARED_MACHINE_CHECK = "shared-machine"
# The share of the CPUs that other work must use beyond the usual overhead. It is low, because two busy processes beside
# a busy lab get as little as 12% together.
MIN_OTHER_CPU_FRACTION = 0.05
MAX_CPU_WAIT = 0.9  # a machine is overloaded above this; three rollouts at once on two cores reach 0.8
MIN_CPU_WAIT_FRACTION = 0.3
MIN_CPU_READING_INTERVAL_S = 2.0  # the kernel's counters are too coarse for less
SPORADIC_TIMEOUT_FRACTION = 0.25  # of the requests, which can time out for as long as the machine is starved
CONGESTED_LATENCY_S = 0.25  # a quarter of a probe's default timeout
MIN_CONGESTED_BUCKETS = 5  # the first and last responses of any outage may be slow
MIN_SLOWDOWN = 2.0
RECOVERY_DELAY_ALLOWANCE_S = 2.0  # a probe's timeout and a failed health check, which any delay can add to a recovery


class Contention(msgspec.Struct, frozen=True):
    """The competition for a machine's CPUs during one interval. All values are between 0 and 1."""

    other_work_cpu_fraction: float  # of the CPU capacity, used by neither the cluster nor Evenkeel
    cpu_wait_fraction: float  # of the time, in which a runnable process had no CPU
    overhead_share: float = ENGINE_OVERHEAD  # the part of `other_work_cpu_fraction` that an idle machine may show too

    @property
    def starved(self) -> bool:
        """Whether other work took CPU time that was needed. A cluster that overloads itself is not starved."""
        return (
            self.other_work_cpu_fraction >= self.overhead_share + MIN_OTHER_CPU_FRACTION
            and self.cpu_wait_fraction >= MIN_CPU_WAIT_FRACTION
        )

    def explains_delay(self, seconds: float, limit_s: float) -> bool:
        """Return whether the contention can explain a duration of `seconds` where an idle machine needs `limit_s`.

        If other work leaves a quarter of the CPUs, everything may take four times as long. The factor is kept between
        `MIN_SLOWDOWN` and 20.
        """
        slowdown = max(MIN_SLOWDOWN, 1 / max(0.05, 1 - self.other_work_cpu_fraction))
        return self.starved and seconds <= (limit_s + RECOVERY_DELAY_ALLOWANCE_S) * slowdown

    def __str__(self) -> str:
        return (
            f"other work used {self.other_work_cpu_fraction:.0%} of the CPUs that all nodes share, "
            f"and processes waited for a CPU {self.cpu_wait_fraction:.0%} of the time"
        )


def contention(readings: Sequence[CpuUsage | None]) -> Contention | None:
    intervals = [_between(before, after) for before, after in pairwise(filter(None, readings))]
    return max(
        filter(None, intervals), key=lambda interval: (interval.starved, interval.other_work_cpu_fraction), default=None
    )


def cpu_wait_since(readings: Sequence[CpuUsage | None], moment: float) -> float:
    """Return the highest `cpu_wait_fraction` from the last reading before a monotonic time to any later one.

    A calm period after an overload therefore does not hide it. The result is 0 if nothing was measured.
    """
    earlier = [reading for reading in readings if reading and reading.sampled_at <= moment]
    later = [reading for reading in readings if reading and reading.sampled_at > moment]
    intervals = (_between(start, end) for start in earlier[-1:] for end in later)
    return max((interval.cpu_wait_fraction for interval in intervals if interval), default=0.0)


def cpu_wait_of_fault(
    readings: Sequence[CpuUsage | None], injected: float, request_results: Sequence[RequestResult], clock: WallClock
) -> float:
    """Return the higher of two values of `cpu_wait_since`: from the injection, and from the first too long outage.

    A node that boots at the end of a calm fault can overload the machine. The average since the injection would hide
    that overload, although it explains an outage that begins at that time.
    """
    starts = []
    for request in (request for request in request_results if request.verdict == FAIL):
        too_long = [window for window in request.outage_windows if window.duration_s > (request.budget_s or 0.0)]
        starts.append(parse_timestamp(too_long[0].start) - clock.offset_s if too_long else injected)
    return max(cpu_wait_since(readings, moment) for moment in (injected, min(starts, default=injected)))


def _between(before: CpuUsage, after: CpuUsage) -> Contention | None:
    elapsed_s = after.sampled_at - before.sampled_at
    if elapsed_s < MIN_CPU_READING_INTERVAL_S or after.waited_s < before.waited_s:
        return None
    own_s = 0.0
    for name, used_s in after.own_usage_s.items():
        earlier_s = before.own_usage_s.get(name, 0.0)
        own_s += used_s - earlier_s if used_s >= earlier_s else used_s  # a restarted node counts from zero
    other_s = max(0.0, after.busy_s - before.busy_s - own_s)
    return Contention(
        other_work_cpu_fraction=min(1.0, other_s / (elapsed_s * after.cpu_count)),
        cpu_wait_fraction=min(1.0, (after.waited_s - before.waited_s) / elapsed_s),
        overhead_share=after.overhead_share,
    )


def account_for(result: Result, measured: Contention) -> None:
    verdict = UNKNOWN if measured.starved else PASS
    result.checks.append(
        Check(name=SHARED_MACHINE_CHECK, verdict=verdict, message=str(measured), affects_verdict=False)
    )
    if measured.starved:
        result.starvation = f"the machine was starved: {measured}"
        result.targets = [_request_result(request, measured) for request in result.targets]
        result.checks = [_check(check, measured) for check in result.checks]


def _request_result(request: RequestResult, measured: Contention) -> RequestResult:
    if request.verdict != FAIL or request.budget_s is None:
        return request
    congested = _is_congested(request)
    # An outage that was not seen to end stays a failure, unless slow successes point to a lack of CPU.
    if request.cut_short and not congested:
        return request
    # Starvation can cause scattered timeouts for any length of time, so then only the longest continuous outage needs
    # an explanation. Otherwise the whole partial outage does (`affected_s`).
    sporadic = congested or request.partial_share < SPORADIC_TIMEOUT_FRACTION
    if not measured.explains_delay(request.longest_outage_s if sporadic else request.affected_s, request.budget_s):
        return request
    reason = f"out for {outage_text(request)}, limit {request.budget_s:g} s"
    return replace(request, verdict=UNKNOWN, reason=reason)


def _is_congested(request: RequestResult) -> bool:
    """Return whether the requests that succeeded between the failed ones were slow too.

    A lack of CPU delays every request, and some beyond their timeout. A dead backend leaves the others fast.
    """
    latencies = [bucket.max_latency_s for bucket in request.timeline if bucket.failed and bucket.max_latency_s]
    if len(latencies) < MIN_CONGESTED_BUCKETS:
        return False
    return median(latencies) >= max(CONGESTED_LATENCY_S, MIN_SLOWDOWN * (request.latency.before.p50_s or 0))


def _check(check: Check, measured: Contention) -> Check:
    if check.verdict != FAIL or check.seconds is None or check.budget_s is None:
        return check
    return replace(check, verdict=UNKNOWN) if measured.explains_delay(check.seconds, check.budget_s) else check
