"""Checks whether the data in Prometheus can be used for this experiment.

Prometheus must have scraped throughout, and its clock must run steadily. Otherwise it is ignored.
"""

from __future__ import annotations

from itertools import pairwise

from evenkeel.chaos.history.metrics import RECENT_SCRAPES, QueryPeriod
from evenkeel.prometheus.series import ClockOffset, scrape_interval

MAX_CLOCK_STEP_S = 0.5  # how much the clock offset may change between two comparisons
MIN_CLOCK_COMPARISON_GAP_S = 1.0  # long enough to notice a cached response, whose clock stands still
MAX_SCRAPE_GAP_S = 10.0  # how long a busy Prometheus may miss all targets at once


def clock_problem(first: ClockOffset, last: ClockOffset, clock_step_s: float) -> str:
    """Return why the clocks are unreliable, or an empty string.

    `first` and `last` are clock comparisons at least `MIN_CLOCK_COMPARISON_GAP_S` apart. `clock_step_s` is the
    seconds by which this machine's clock was adjusted during the experiment.
    """
    if abs(clock_step_s) > MAX_CLOCK_STEP_S:
        return f"this machine's clock was changed by {clock_step_s:+.1f} s during the experiment"
    drift_s = last.ahead_s - first.ahead_s
    if abs(drift_s) > MAX_CLOCK_STEP_S + first.error_s + last.error_s:
        return f"its clock moved by {drift_s:+.1f} s against this machine's: the responses may come from a cache"
    return ""


def sample_problem(period: QueryPeriod) -> str:
    interval_s = scrape_interval(period.up_series)
    times = sorted({at for series in period.up_series for at in series.times})
    if interval_s is None:
        return "it has no samples from the time of the experiment"
    if times[0] > period.injected:
        return "it has no samples from before the fault"
    if times[-1] <= max(period.recovered, period.recent_since(interval_s)):
        return f"it has scraped nothing since {period.since(times[-1]):+.1f} s"
    gap_start, gap_end = max(pairwise(times), key=lambda pair: pair[1] - pair[0])
    if gap_end - gap_start > max(RECENT_SCRAPES * interval_s, MAX_SCRAPE_GAP_S):
        gap = f"from {period.since(gap_start):+.1f} s to {period.since(gap_end):+.1f} s"
        return f"it scraped nothing {gap}, or its clock moved"
    return ""
