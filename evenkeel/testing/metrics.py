"""Sends a test's PromQL queries."""

from __future__ import annotations

import pytest

from evenkeel.chaos.context.monitoring import prometheus_for
from evenkeel.chaos.context.settings import Settings
from evenkeel.prometheus.client import InstantSample, Prometheus, PrometheusError


class Metrics:
    """The run's Prometheus, which is looked up for the first query."""

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._prometheus: Prometheus | None = None

    def query(self, promql: str) -> list[InstantSample]:
        """Evaluate an expression now. The test fails without a complete response."""
        __tracebackhide__ = True
        settings = self._settings
        problem = "no Prometheus is configured; name one with --prometheus-url, or in the policy"
        try:
            if self._prometheus is None:
                self._prometheus = prometheus_for(settings, settings.load_profile(), settings.open_cluster())
            if self._prometheus is not None:
                return self._prometheus.instant(promql)
        except PrometheusError as error:
            problem = str(error)
        pytest.fail(f"can't evaluate {promql}: {problem}")
