"""Checks whether Locust itself was the bottleneck, in which case the load test's verdict is unknown.

A simulated user waits for each response before the next request, so a slow service receives fewer requests than
planned; that is not the generator's fault. The achievable rate follows from how long the users waited: in 30 recordings
on the lab they reached 95 to 104 % of it. A generator far below it was not sending.
"""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.load.seconds import BUCKET_BASE_S, BUCKET_GROWTH, TrafficStats, sum_stats
from evenkeel.result.loads import Generator

# One Python process uses one core at most; locust itself warns at 90 %. On a shared machine a process can be
# starved at a much lower use, which shows as late timers.
MAX_CPU_CORES = 0.9
MAX_TIMER_LAG_S = 0.25
MAX_LIMITED_SHARE = 0.1  # of the seconds in which the generator may be limited
MIN_SENT_SHARE = 0.5  # of the achievable request rate
MAX_PENDING_S = 15  # the longest timeout; users may spend this long waiting at the end of a recording


def summarize(seconds: Sequence[TrafficStats]) -> Generator:
    """Return the generator's CPU use, timer lag and request rates, ignoring Locust's start in the first second."""
    counted = seconds[1:]
    if not counted:
        return Generator()
    total = sum_stats(counted)
    return Generator(
        seconds=len(counted),
        limited=sum(s.cpu >= MAX_CPU_CORES or s.lag >= MAX_TIMER_LAG_S for s in counted),
        cpu=round(total.cpu, 3),
        lag_s=round(total.lag, 3),
        asked=round(total.asked / len(counted), 1),
        achieved=round(total.requests / len(counted), 1),
    )


def bottleneck(seconds: Sequence[TrafficStats]) -> str:
    """Return why the generator makes a recording inconclusive, or an empty string if it kept up."""
    usage = summarize(seconds)
    if not usage.seconds:
        return "locust recorded nothing"
    achievable = _achievable_rate(seconds[1:])
    if usage.achieved < MIN_SENT_SHARE * achievable:
        return (
            f"the load generator made {usage.achieved:.1f} requests a second where its users could have made "
            f"{achievable:.1f} (asked for: {usage.asked:.1f}): see its log"
        )
    if usage.limited <= MAX_LIMITED_SHARE * usage.seconds:
        return ""
    return (
        f"the load generator was the bottleneck in {usage.limited} of {usage.seconds} s (up to {usage.cpu:.2f} cores, "
        f"timers up to {usage.lag_s:.2f} s late): lower the request rate, or run it on a dedicated machine"
    )


def _achievable_rate(seconds: Sequence[TrafficStats]) -> float:
    """Return the requests per second that the users could have sent.

    Each user sends at its own pace, or as soon as the response arrives if that takes longer.
    """
    total = sum_stats(seconds)
    if not total.requests or not total.users or not total.asked:
        return 0.0
    pace = total.users / total.asked
    histogram = [*total.latency.items(), *total.slow.items()]
    mean = sum(max(pace, BUCKET_BASE_S * BUCKET_GROWTH**bucket) * count for bucket, count in histogram) / sum(
        count for _, count in histogram
    )
    last = max(number for number, second in enumerate(seconds) if second.requests)
    waiting = min(len(seconds) - 1 - last, MAX_PENDING_S)
    return sum(s.users for s in seconds[: len(seconds) - waiting]) / mean / len(seconds)
