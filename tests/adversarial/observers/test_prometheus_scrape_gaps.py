"""Stale samples that show every replica Ready must not be read as "Ready throughout the fault"."""

from __future__ import annotations

import pytest

from tests.adversarial.observers.prometheus import HEALTHY, INJECTED, REPLICAS, PrometheusHarness


@pytest.mark.parametrize("end", [INJECTED - 1, HEALTHY - 3])
def test_prometheus_without_samples_after_the_recovery_is_rejected(harness: PrometheusHarness, end: float) -> None:
    harness.prometheus.scraped = lambda metric, at: at <= end
    harness.assert_rejected("it has scraped nothing since")


def test_prometheus_with_a_gap_around_the_fault_is_rejected(harness: PrometheusHarness) -> None:
    harness.prometheus.scraped = lambda metric, at: not INJECTED - 3 < at < HEALTHY + 2
    harness.assert_rejected("it scraped nothing from -3.0 s to +12.0 s")


def test_stopped_exporter_makes_its_statement_unknown(harness: PrometheusHarness) -> None:
    harness.prometheus.scraped = lambda metric, at: metric != REPLICAS or at <= INJECTED
    corroboration, _ = harness.corroborate()
    [readiness] = [statement for statement in corroboration.observations if statement.name == "readiness"]
    assert readiness.verdict == "unknown"
    assert "not exported any more since" in readiness.message


def test_prometheus_without_gaps_corroborates_the_result(harness: PrometheusHarness) -> None:
    corroboration, check = harness.corroborate()
    assert check.verdict == "pass", check.message
    assert {statement.name: statement.verdict for statement in corroboration.observations}["readiness"] == "pass"
