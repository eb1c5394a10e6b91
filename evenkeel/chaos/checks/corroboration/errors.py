"""Check in Prometheus that the share of failed requests is below its threshold again."""

from __future__ import annotations

from functools import partial

from evenkeel.base.profile import ErrorRatio
from evenkeel.chaos.history.metrics import ErrorCounts, Metrics, QueryPeriod
from evenkeel.chaos.result import FAIL, NOT_APPLICABLE, PASS, UNKNOWN, PrometheusObservation
from evenkeel.prometheus.series import counter_increases


def name(rule: ErrorRatio) -> str:
    return f"errors of the {rule.name}"


def query(rule: ErrorRatio) -> str:
    return f"{rule.failed} / {rule.all}"


def statement(metrics: Metrics, rule: ErrorRatio) -> PrometheusObservation:
    make_statement = partial(metrics.period.statement, name(rule), query(rule))
    if query(rule) not in metrics.errors:
        return make_statement(UNKNOWN, "it was not queried during the run")
    if (counts := metrics.errors[query(rule)]) is None:
        return make_statement(NOT_APPLICABLE, f"{rule.all} is not exported")
    if not counts.has_labels:
        return make_statement(UNKNOWN, f"no series has the labels of {rule.failed}: was a metric or label renamed?")
    return evaluate(metrics.period, rule, counts)


def last_request(period: QueryPeriod, rule: ErrorRatio) -> float:
    """A rule with a `target` counts the prober's requests, which end when the prober stops."""
    return period.probed_until if rule.target else period.now


def evaluate(period: QueryPeriod, rule: ErrorRatio, counts: ErrorCounts) -> PrometheusObservation:
    """Return a statement on whether the share of failed requests is at most `rule.max_ratio` again.

    Only the last `counts.window_s` seconds of requests decide the verdict, which is unknown if there were none.
    """
    interval_s, window, total, recent_total = counts.interval_s, counts.window_s, counts.total, counts.recent_total
    increases = sorted(
        (step for series in counts.failed for step in counter_increases(series, period.injected)),
        key=lambda step: step.at,
    )
    first, last = (increases[0].at, increases[-1].at) if increases else (None, None)
    all_failures = sum(step.amount for step in increases)
    end = last_request(period, rule)
    if period.healthy is not None and end - period.healthy < window:
        # The window begins before the cluster was healthy. Count only the failures that certainly came after that.
        recent = [step for step in increases if (step.previous_sample_at or step.at) >= period.healthy]
    else:
        recent = [step for step in increases if step.at > end - window]
    recent_failures = sum(step.amount for step in recent)
    of_total = f" of {total:.0f}" if all_failures <= total else ""
    message = f"{all_failures:.0f}{of_total} requests failed"
    if first is not None and last is not None:
        message += f", seen from {period.format_time(first, interval_s)} to {period.format_time(last, interval_s)}"
    verdict = UNKNOWN
    if recent_total < 1:
        message += f"; no request in the last {window:.0f} s"
    elif recent_failures > recent_total:
        # The total is too low, because `increase()` misses requests with a new status, and whole scrapes may be
        # missing. There were at most as many requests as the failures and the total together, so divide by that.
        verdict = FAIL if recent_failures / (recent_failures + recent_total) > rule.max_ratio else PASS
        message += (
            f"; afterwards {recent_failures:.0f} in {window:.0f} s, more than the requests that Prometheus knows of"
        )
    else:
        verdict = FAIL if recent_failures / recent_total > rule.max_ratio else PASS
        share = f"{recent_failures / recent_total:.2%} of {recent_total:.0f} in {window:.0f} s"
        message += f"; afterwards {share}, threshold {rule.max_ratio:.2%}"
    recovered_at = last if verdict == PASS else None
    return period.statement(name(rule), query(rule), verdict, message, interval_s, first, recovered_at)
