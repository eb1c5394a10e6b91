"""Checks whether Locust offered the intended load. If it did not, the load test's verdict is unknown.

Requests are sent on schedule, however slow the service is, and each ends as a success or a failure (loadtests/pace.py).
So a recording with fewer requests than intended tested a smaller load than it claims.
"""

from __future__ import annotations

import math
from collections.abc import Sequence

from evenkeel.base.cpus import usable_cpus
from evenkeel.base.result.loads import Generator
from evenkeel.chaos.history.locust_recording import MAX_SATURATED_TIME_FRACTION, is_saturated
from evenkeel.chaos.load.seconds import TrafficStats, sum_stats

# The share of this machine's CPUs that Locust may use. Beside a local cluster, Locust at normal priority sent its
# requests late once it needed about 10 %.
GENERATOR_CPU_SHARE = 0.06
USUAL_REQUESTS_PER_CORE = 400.0  # requests a second, each on a new connection, as measured beside the lab
MAX_UNMEASURED_FRACTION = 0.03  # the share of the seconds in which the relay may have hidden requests
MAX_UNSENT_S = 1.0
"""How many seconds' worth of peak load may be missing.

Some is always missing, because the plan counts a whole second of requests for a user that started within that second.
"""


def affordable_rate(machine_cores: float, baseline: Sequence[TrafficStats] = ()) -> float:
    """The CPU cost of a request is taken from `baseline`, or without one from `USUAL_REQUESTS_PER_CORE`."""
    cpu_s = sum(second.cpu for second in baseline)
    requests_per_core = sum(second.requests for second in baseline) / cpu_s if cpu_s else USUAL_REQUESTS_PER_CORE
    return GENERATOR_CPU_SHARE * machine_cores * requests_per_core


def fitted_rates(*rates: float) -> list[int]:
    """Return simultaneous request rates, reduced in proportion if this machine can't send all of them on time."""
    share = min(1.0, affordable_rate(usable_cpus()) / sum(rates))
    return [math.ceil(rate * share) for rate in rates]


def summarize(seconds: Sequence[TrafficStats]) -> Generator:
    counted = seconds[1:]
    if not counted:
        return Generator()
    total = sum_stats(counted)
    return Generator(
        seconds=len(counted),
        saturated_s=sum(is_saturated(second.cpu, second.timer_lag_s) for second in counted),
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
    intended = sum(second.planned_requests for second in seconds[1:])
    sent = sum(second.requests + second.unmeasured for second in seconds)
    if intended - sent > MAX_UNSENT_S * max(second.planned_requests for second in seconds):
        return f"the load generator sent only {sent} of {intended:.0f} intended requests: run the test again"
    return ""
