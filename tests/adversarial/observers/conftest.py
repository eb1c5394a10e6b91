"""Fixtures for the tests of observers."""

from __future__ import annotations

import pytest

from tests.adversarial.observers.prometheus import PrometheusHarness


@pytest.fixture
def harness(monkeypatch: pytest.MonkeyPatch, manual_clock) -> PrometheusHarness:
    return PrometheusHarness(monkeypatch, manual_clock)
