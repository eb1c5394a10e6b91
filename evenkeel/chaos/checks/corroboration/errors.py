"""Check in Prometheus that the share of failed requests is below its threshold again."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from promql_parser import VectorSelector

from evenkeel.audit.lifecycle.watched_metrics import InvalidExpression, metric_name, parse_expression
from evenkeel.base.profile import ErrorRatio
from evenkeel.chaos.checks.corroboration.query_period import QueryPeriod
from evenkeel.chaos.result import FAIL, NOT_APPLICABLE, PASS, UNKNOWN, PrometheusObservation
from evenkeel.kube.prometheus.client import PrometheusError
from evenkeel.kube.prometheus.series import Series, counter_increases
from evenkeel.kube.snapshot.snapshot import Unreadable

MIN_SCRAPES = 4  # a ratio is computed over at least this many scrapes


def name(rule: ErrorRatio) -> str:
    """Return the name of the statement about `rule`."""
    return f"errors of the {rule.name}"


def statement(period: QueryPeriod, rule: ErrorRatio) -> PrometheusObservation:
    """Query the error ratio that `rule` defines, and evaluate it.

    Failures are counted from raw samples, because `increase()` misses the first occurrence of a status code, which is
    the usual case. The total has many series, so the server sums it.

    Raises:
        PrometheusError: A query failed, or the rule's selector is invalid.
    """
    make_statement = partial(period.statement, name(rule), f"{rule.failed} / {rule.all}")
    span = max(round(period.now - period.baseline_start), 10)
    scrapes = period.prometheus.value(f"max(count_over_time({rule.all}[{span}s]))", period.now)
    since = round(period.now - period.injected) or 1
    total = period.prometheus.value(f"sum(increase({rule.all}[{since}s]))", period.now)
    if not scrapes or total is None:
        return make_statement(NOT_APPLICABLE, f"{rule.all} is not exported")
    interval_s = span / scrapes
    failed = period.samples(rule.failed)
    if not failed and not _could_match(period, rule, interval_s):
        return make_statement(UNKNOWN, f"no series has the labels of {rule.failed}: was a metric or label renamed?")
    window = max(MIN_SCRAPES * interval_s, 5.0)
    recent_total = period.prometheus.value(f"sum(increase({rule.all}[{round(window)}s]))", _end(period, rule))
    return evaluate(period, rule, interval_s, window, failed, total, recent_total or 0.0)


def _end(period: QueryPeriod, rule: ErrorRatio) -> float:
    """Return the time until which there were requests."""
    return period.probed_until if rule.target else period.now


def _could_match(period: QueryPeriod, rule: ErrorRatio, interval_s: float) -> bool:
    """Return whether any series has the labels of the failure selector. Their values may not have occurred yet.

    Raises:
        PrometheusError: The query failed, or the selector is invalid.
    """
    try:
        expression = parse_expression(rule.failed)
    except (InvalidExpression, Unreadable) as error:
        raise PrometheusError(
            f"{rule.failed} is not a valid selector: {error}; correct it in the policy's corroboration.errors"
        ) from error
    if not isinstance(expression, VectorSelector):
        return True
    names = dict.fromkeys(
        matcher.name for matcher in expression.matchers.matchers if matcher.value and matcher.name != "__name__"
    )
    labels = ",".join(f'{label}!=""' for label in names)
    span = max(round(MIN_SCRAPES * interval_s), 1)
    return bool(
        period.prometheus.value(f"count(count_over_time({metric_name(expression)}{{{labels}}}[{span}s]))", period.now)
    )


def evaluate(
    period: QueryPeriod,
    rule: ErrorRatio,
    interval_s: float,
    window: float,
    failed: Sequence[Series],
    total: float,
    recent_total: float,
) -> PrometheusObservation:
    """Evaluate an error ratio from the `failed` counters, which were scraped every `interval_s` seconds.

    `total` is the number of requests since the injection, and `recent_total` that of the last `window` seconds.
    """
    increases = sorted(
        (step for series in failed for step in counter_increases(series, period.injected)), key=lambda step: step.at
    )
    first, last = (increases[0].at, increases[-1].at) if increases else (None, None)
    count = sum(step.amount for step in increases)
    end = _end(period, rule)
    if period.healthy is not None and end - period.healthy < window:
        # Failures from before the cluster was healthy do not show that it still fails.
        recent = [step for step in increases if (step.previous_sample_at or step.at) >= period.healthy]
    else:
        recent = [step for step in increases if step.at > end - window]
    failures = sum(step.amount for step in recent)
    of_total = f" of {total:.0f}" if count <= total else ""
    message = f"{count:.0f}{of_total} requests failed"
    if first is not None and last is not None:
        message += f", seen from {period.format_time(first, interval_s)} to {period.format_time(last, interval_s)}"
    verdict = UNKNOWN
    if recent_total < 1:
        message += f"; no request in the last {window:.0f} s"
    elif failures > recent_total:
        # `increase()` misses requests with a new status, and whole scrapes may be missing. There were at most as many
        # requests as both together.
        verdict = FAIL if failures / (failures + recent_total) > rule.max_ratio else PASS
        message += f"; afterwards {failures:.0f} in {window:.0f} s, more than the requests that Prometheus knows of"
    else:
        verdict = FAIL if failures / recent_total > rule.max_ratio else PASS
        share = f"{failures / recent_total:.2%} of {recent_total:.0f} in {window:.0f} s"
        message += f"; afterwards {share}, threshold {rule.max_ratio:.2%}"
    recovered_at = last if verdict == PASS else None
    return period.statement(
        name(rule), f"{rule.failed} / {rule.all}", verdict, message, interval_s, first, recovered_at
    )
