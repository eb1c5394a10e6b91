"""Checks whether Locust offered the intended load. If it did not, the load test's verdict is unknown.

Requests are sent on schedule, however slow the service is, and each ends as a success or a failure (loadtests/pace.py).
So a recording with fewer requests than intended tested a smaller load than it claims.
"""

from __future__ import annotations

import math
from collections.abc import Sequence

from evenkeel.base.cpus import usable_cpus
from evenkeel.base.result.loads import Generator
from evenkeel.chaos.clients.traffic.recording import MAX_SATURATED_TIME_FRACTION, is_saturated
from evenkeel.chaos.load.seconds import TrafficStats, sum_stats

# Of this machine's CPUs. Beside a local cluster, Locust at normal priority sent late from about 10 % on.
GENERATOR_CPU_SHARE = 0.06
USUAL_REQUESTS_PER_CORE = 400.0  # a second, each on a new connection, as measured beside the lab
MAX_UNMEASURED_FRACTION = 0.03  # of the seconds
MAX_UNSENT_S = 1.0
"""The seconds of peak load that may be missing, because a second counts in full for users that started within it."""


def affordable_rate(machine_cores: float, baseline: Sequence[TrafficStats] = ()) -> float:
    """Return the requests a second that a machine can send on time, by their cost in `baseline` or else the usual."""
    cpu_s = sum(second.cpu for second in baseline)
    requests_per_core = sum(second.requests for second in baseline) / cpu_s if cpu_s else USUAL_REQUESTS_PER_CORE
    return GENERATOR_CPU_SHARE * machine_cores * requests_per_core


def fitted_rates(*rates: float) -> list[int]:
    """Return simultaneous request rates, reduced in proportion if this machine can't send all of them on time."""
    share = min(1.0, affordable_rate(usable_cpus()) / sum(rates))
    return [math.ceil(rate * share) for rate in rates]


def summarize(seconds: Sequence[TrafficStats]) -> Generator:
    """Return the generator's CPU use, timer lag and request rates, ignoring Locust's start in the first second."""
    counted = seconds[1:]
    if not counted:
        return Generator()
    total = sum_stats(counted)
    return Generator(
        seconds=len(counted),
        saturated_s=sum(is_saturated(s.cpu, s.timer_lag_s) for s in counted),
        cpu=round(total.cpu, 3),
        lag_s=round(total.timer_lag_s, 3),
        intended_rps=round(total.planned_requests / len(counted), 1),
        achieved_rps=round(total.requests / len(counted), 1),
    )


def bottleneck(seconds: Sequence[TrafficStats]) -> str:
    """Return why the generator makes a recording inconclusive, or an empty string if it kept up."""
    usage = summarize(seconds)
    if not usage.seconds:
        return "locust recorded nothing"
    if usage.saturated_s > MAX_SATURATED_TIME_FRACTION * usage.seconds:
        return (
            f"the load generator was the bottleneck in {usage.saturated_s} of {usage.seconds} s "
            f"(up to {usage.cpu:.2f} cores, "
            f"timers up to {usage.lag_s:.2f} s late): lower the request rate, or run it on a dedicated machine"
        )
    if (unmeasured_s := sum(second.unmeasured > 0 for second in seconds)) > MAX_UNMEASURED_FRACTION * usage.seconds:
        return f"the relay to the Service was slow or interrupted for {unmeasured_s} s: run the test again"
    intended = sum(s.planned_requests for s in seconds[1:])
    sent = sum(s.requests + s.unmeasured for s in seconds)
    if intended - sent > MAX_UNSENT_S * max(s.planned_requests for s in seconds):
        return f"the load generator sent only {sent} of {intended:.0f} intended requests: run the test again"
    return ""
