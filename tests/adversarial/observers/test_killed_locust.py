"""A load test is inconclusive if Locust is killed partway through, even if no request had failed."""

from __future__ import annotations

import os
import signal
from pathlib import Path

import pytest

from evenkeel.chaos.load.traffic import RunningTraffic
from tests.adversarial.observers.load import record_traffic

pytestmark = pytest.mark.integration(waits=True)


@pytest.mark.parametrize(("signum", "message"), [(signal.SIGKILL, "SIGKILL"), (signal.SIGTERM, "recorded nothing in")])
def test_killed_locust_leaves_a_traffic_gap(tmp_path: Path, signum: signal.Signals, message: str) -> None:
    recording = record_traffic(tmp_path, lambda locust: os.killpg(locust.pid, signum), hold_s=60)
    assert recording.stats_between().failed == 0
    assert message in recording.traffic_gap()


def test_regular_stop_leaves_no_traffic_gap(tmp_path: Path) -> None:
    """Load scenarios without a fixed duration stop Locust this way."""
    assert record_traffic(tmp_path, RunningTraffic.stop, hold_s=60).traffic_gap() == ""
