"""Samples are selected by time, so Prometheus is rejected if its clock or the local one jumps or stands still."""

from __future__ import annotations

import pytest

from tests.adversarial.observers.prometheus import QUERIED, PrometheusHarness


@pytest.mark.parametrize("seconds", [-120.0, 5.0])
def test_local_clock_change_rejects_prometheus(harness: PrometheusHarness, seconds: float) -> None:
    harness.time.unix_offset_s += seconds
    harness.assert_rejected(f"this machine's clock was changed by {seconds:+.1f} s")


def test_prometheus_clock_change_rejects_prometheus(harness: PrometheusHarness) -> None:
    harness.prometheus.ahead = lambda: 0.0 if harness.time.now() == QUERIED else 30.0
    harness.assert_rejected("its clock moved by +30.0 s")


def test_cached_responses_with_a_frozen_clock_are_rejected(harness: PrometheusHarness) -> None:
    harness.prometheus.ahead = lambda: QUERIED - harness.time.now()  # always the same time
    harness.assert_rejected("the responses may come from a cache")
