"""Evaluates the policy's `objectives`: PromQL expressions that must stay within limits during a disruption."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence

import msgspec

from evenkeel.base import progress
from evenkeel.base.profile import Profile, on_kind
from evenkeel.base.profile.fields import Objective
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.monitoring import prometheus_for
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.history.metrics import Reading
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, Verdict
from evenkeel.chaos.safety import promql
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.prometheus.client import Prometheus, PrometheusError
from evenkeel.prometheus.series import Series

CHECK_NAME = "objective"
POLL_S = 1.0
MAX_STEPS = 1000
BASELINE_TIMEOUT_S = 120.0  # a rate needs two scrapes of the traffic, and still shows the previous fault for a while
EMPTY_TIMEOUT_S = 12.0  # two scrapes on kind
EMPTY = "its result is empty or NaN"
MAX_SAMPLE_AGE_S = 75.0  # enough for a scrape interval of a minute


class ObjectiveError(ValueError):
    """An objective can't be evaluated, or is missed without any disruption."""

    def __init__(self, objective: Objective, problem: object) -> None:
        super().__init__(f"objective {objective.name!r}: {problem}")


class ObjectiveResult(msgspec.Struct, frozen=True):
    """`worst` is the value nearest to the objective's limit, or furthest beyond it."""

    objective: Objective
    verdict: Verdict
    description: str
    worst: float | None = None

    @property
    def message(self) -> str:
        objective = self.objective
        bound = "at most" if objective.min is None else "at least"
        return f"{objective.name} ({bound} {objective.limit:g}): {self.description}"


class Objectives:
    def __init__(self, objectives: Sequence[Objective], prometheus: Prometheus) -> None:
        self._objectives = objectives
        self._prometheus = prometheus

    def check(self) -> None:
        """Send each query once. Raises `ObjectiveError` if it is invalid, or none of its metrics exists."""
        for objective in self._objectives:
            check_query(objective)
            try:
                if not self._prometheus.instant(objective.query):
                    self._require_series(objective)
            except (ValueError, PrometheusError) as error:
                raise ObjectiveError(objective, error) from error

    def _require_series(self, objective: Objective) -> None:
        if not self._has_series(objective):
            address = self._prometheus.address
            raise ValueError(f"no series at {address} matches {objective.query}; check its metrics and labels")

    def _has_series(self, objective: Objective) -> bool:
        return any(map(self._sample_times, promql.current_selectors(objective.query)))

    def wait_for_baseline(self) -> None:
        """Wait until every objective is met. Raises `ObjectiveError` after `BASELINE_TIMEOUT_S`."""
        for attempt in attempts(BASELINE_TIMEOUT_S, POLL_S):
            unmet = [(objective, problem) for objective in self._objectives if (problem := self._problem(objective))]
            if not unmet:
                return
            if attempt == 1:
                progress.report(f"waiting until the objective {unmet[0][0].name!r} is met: {unmet[0][1]}")
        raise ObjectiveError(unmet[0][0], f"{unmet[0][1]} without a disruption, so nothing was changed")

    def _problem(self, objective: Objective) -> str:
        try:
            values = [sample.value for sample in self._prometheus.instant(objective.query)]
        except PrometheusError as error:
            raise ObjectiveError(objective, error) from error
        if not values or any(map(math.isnan, values)):
            return EMPTY
        worst = _worst(objective, values)
        return "" if objective.is_met_by(worst) else f"it is {worst:.4g}, beyond its limit of {objective.limit:g}"

    def read(self, start: float, end: float) -> dict[str, Reading]:
        """Return the result of each query from `start` until the first scrape after `end`."""
        deadline = clock.now() + MAX_SAMPLE_AGE_S
        readings = {}
        for objective in self._objectives:
            try:
                offset = clock.unix_time() - clock.now() + self._prometheus.clock().ahead_s
                readings[objective.query] = self._read(objective, start + offset, end + offset, deadline)
            except PrometheusError as error:
                readings[objective.query] = Reading(problem=str(error))
        return readings

    def _read(self, objective: Objective, start: float, end: float, deadline: float) -> Reading:
        """`start` and `end` are Unix times on Prometheus' clock, and `deadline` is on the monotonic clock."""
        selectors = promql.current_selectors(objective.query)
        for _ in attempts(deadline - clock.now(), POLL_S):
            sample_times = {selector: times for selector in selectors if (times := self._sample_times(selector))}
            if all(min(times) >= end for times in sample_times.values()):
                break
        last_sample = max([end, *(max(times) for times in sample_times.values())])
        step_s = max(1, math.ceil((last_sample - start) / MAX_STEPS))
        steps = range(math.floor(start), math.ceil(last_sample) + step_s, step_s)
        clock.sleep(step_s)  # the last step must not lie in the future
        labelled = self._prometheus.evaluate_range(objective.query, steps)
        result = [msgspec.structs.replace(series, labels={}) for series in labelled]  # a label may hold a secret
        # Prometheus repeats the last sample for five minutes, so a value does not show that anything was scraped. Check
        # the age of the samples too, and mark the reading as incomplete if the scrapes stopped at some point.
        for selector, times in sample_times.items():
            ages = self._prometheus.evaluate_range(f"time() - max(timestamp({selector}))", steps)
            if max(times) < end or any(age > MAX_SAMPLE_AGE_S for series in ages for age in series.values):
                return Reading(result, len(steps), f"{selector} was not scraped throughout the disruption")
        return Reading(result, len(steps))

    def _sample_times(self, selector: str) -> list[float]:
        """Return when the stalest and the freshest series of `selector` were last scraped; empty without series."""
        queries = (f"{aggregation}(timestamp({selector}))" for aggregation in ("min", "max"))
        return [sample.value for query in queries for sample in self._prometheus.instant(query)]


class ObjectivesOnKind(Objectives):
    """Objectives that were written for a real cluster, evaluated on kind, which may lack their metrics.

    An objective that can't be judged gets the verdict unknown. The fault is still injected and measured, but the
    command does not pass.
    """

    def __init__(self, objectives: Sequence[Objective], prometheus: Prometheus) -> None:
        super().__init__(objectives, prometheus)
        self._missed_before: dict[str, str] = {}  # by query

    def _require_series(self, objective: Objective) -> None:
        """Accept a query without series, because on kind its series may only appear with the first request."""

    def wait_for_baseline(self) -> None:
        """Wait up to `BASELINE_TIMEOUT_S` until every objective that has a value is met.

        An objective without a value is awaited only for `EMPTY_TIMEOUT_S`. An objective that is still missed at the end
        is remembered, so that the fault is not blamed for it.
        """
        started = clock.now()
        for _ in attempts(BASELINE_TIMEOUT_S, POLL_S):
            unmet = {objective.query: text for objective in self._objectives if (text := self._problem(objective))}
            self._missed_before = {query: text for query, text in unmet.items() if text != EMPTY}
            awaited = unmet if clock.now() - started < EMPTY_TIMEOUT_S else self._missed_before
            if not awaited:
                return
            progress.report("waiting until the objectives are met")

    def _read(self, objective: Objective, start: float, end: float, deadline: float) -> Reading:
        """Return the reading, marked so that an unknown result does not affect the verdict of the fault.

        The reading has a `problem`, and so can't pass, if the objective was missed before the fault or has no series.
        """
        if problem := self._missed_before.get(objective.query):
            reading = Reading(problem=f"without a disruption, {problem}")
        else:
            reading = super()._read(objective, start, end, deadline)
        if not self._has_series(objective):  # `or vector(0)` has a value even if no series matches
            problem = "no series on kind matches its query; check its labels, and that its metrics are scraped"
            reading = Reading(reading.series, reading.step_count, problem)
        return msgspec.structs.replace(reading, is_required=False)


def check_query(objective: Objective) -> None:
    """Raise `ObjectiveError` unless the query is PromQL that computes a value. This needs no Prometheus."""
    try:
        if promql.is_comparison(objective.query):
            raise ValueError("a comparison returns nothing if it is false; give the value, with `max` or `min`")
    except ValueError as error:
        raise ObjectiveError(objective, error) from error


def configured(settings: Settings, profile: Profile, cluster: Cluster) -> Objectives | None:
    """Return the policy's objectives, if any, without a request. Raises `ObjectiveError` if no Prometheus
    can be used.
    """
    if not profile.objectives:
        return None
    try:
        prometheus = prometheus_for(settings, profile, cluster)
    except PrometheusError as error:
        raise ObjectiveError(profile.objectives[0], error) from error
    if prometheus is None:
        raise ObjectiveError(profile.objectives[0], "no Prometheus is configured; name one with --prometheus-url")
    is_on_kind = on_kind.applies(settings.cluster, settings.environment)
    return (ObjectivesOnKind if is_on_kind else Objectives)(profile.objectives, prometheus)


def checks(objectives: Sequence[Objective], readings: Mapping[str, Reading]) -> list[Check]:
    """Return the check of each objective. An unknown one affects the verdict only if its reading `is_required`."""
    return [
        Check(
            name=CHECK_NAME,
            subject=outcome.objective.name,
            verdict=outcome.verdict,
            message=outcome.message,
            affects_verdict=outcome.verdict != UNKNOWN or readings.get(outcome.objective.query, Reading()).is_required,
        )
        for outcome in (evaluate(objective, readings) for objective in objectives)
    ]


def evaluate(objective: Objective, readings: Mapping[str, Reading]) -> ObjectiveResult:
    reading = readings.get(objective.query, Reading(problem="the experiment ended without evaluating it"))
    outcome = evaluate_series(objective, reading.series, reading.step_count)
    return (
        ObjectiveResult(objective, UNKNOWN, reading.problem) if reading.problem and outcome.verdict != FAIL else outcome
    )


def evaluate_series(objective: Objective, result: Sequence[Series], step_count: int) -> ObjectiveResult:
    """Compare the result of a range query of `step_count` steps with the limit. Any missing value prevents a pass."""
    values = [value for series in result for value in series.values if not math.isnan(value)]
    if not values:
        return ObjectiveResult(objective, UNKNOWN, "the result was empty or NaN")
    worst = _worst(objective, values)
    if not objective.is_met_by(worst):
        return ObjectiveResult(objective, FAIL, f"it reached {worst:.4g}", worst)
    missing = max(step_count - sum(not math.isnan(value) for value in series.values) for series in result)
    if missing > 0:
        return ObjectiveResult(
            objective, UNKNOWN, f"a series was absent or NaN at {missing} of {step_count} evaluations"
        )
    return ObjectiveResult(objective, PASS, f"{worst:.4g} at worst", worst)


def _worst(objective: Objective, values: Sequence[float]) -> float:
    return max(values) if objective.min is None else min(values)
