"""The period of an experiment for which Prometheus is queried."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from evenkeel.chaos.result import PrometheusObservation, Verdict
from evenkeel.kube.prometheus.client import Prometheus
from evenkeel.kube.prometheus.series import Series

RECENT_SCRAPES = 3  # a sample from one of this many latest scrapes counts as current
QUERY_BEFORE_BASELINE_S = 10.0  # queried before the baseline, so that every counter has an initial value


class QueryPeriod(msgspec.Struct, frozen=True, kw_only=True):
    """The times of one experiment run, as Unix seconds on the clock of Prometheus."""

    prometheus: Prometheus
    injected: float
    healthy: float | None  # None if the cluster did not become healthy
    now: float
    baseline_start: float
    probed_until: float  # the application has hardly any requests but those of the prober
    up_series: Sequence[Series] = ()  # the `up` series of every scrape target
    clock_error_s: float
    namespace: str
    app: str

    def samples(self, selector: str) -> list[Series]:
        """Return the raw samples from shortly before the baseline until now. Raises `PrometheusError` on failure."""
        return self.prometheus.samples(selector, self.now, self.now - self.baseline_start + QUERY_BEFORE_BASELINE_S)

    def recent_since(self, interval_s: float) -> float:
        """Return the time after which a sample counts as current. This allows for late scrapes on a busy machine."""
        return self.now - RECENT_SCRAPES * interval_s - self.clock_error_s

    def since(self, at: float) -> float:
        """Return the seconds from the injection to `at`."""
        return round(at - self.injected, 3)

    def resolution(self, interval_s: float) -> float:
        """Return the uncertainty of a time in seconds: two scrape intervals plus the clock error."""
        return round(2 * interval_s + self.clock_error_s, 2)

    def format_time(self, at: float, interval_s: float) -> str:
        """Format a time relative to the injection, such as "+3.2 s ± 2.0"."""
        return f"{self.since(at):+.1f} s ± {self.resolution(interval_s):.1f}"

    def statement(
        self,
        name: str,
        query: str,
        verdict: Verdict,
        message: str,
        interval_s: float | None = None,
        lost: float | None = None,
        back: float | None = None,
    ) -> PrometheusObservation:
        """Return a statement based on samples `interval_s` apart. `lost` and `back` are an outage's start and end."""
        return PrometheusObservation(
            name=name,
            query=query,
            verdict=verdict,
            message=message,
            resolution_s=None if interval_s is None else self.resolution(interval_s),
            first_failure_s=None if lost is None else self.since(lost),
            recovered_s=None if back is None else self.since(back),
        )
