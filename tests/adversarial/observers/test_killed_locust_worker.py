"""If one of two Locust workers dies, the other's statistics must not be taken for the whole traffic."""

from __future__ import annotations

from pathlib import Path

import psutil
import pytest

from evenkeel.chaos.load.traffic import LocustProcess
from tests.adversarial.observers.load import record_traffic

pytestmark = pytest.mark.integration(waits=True)


def test_killed_worker_leaves_a_traffic_gap(tmp_path: Path) -> None:
    def kill_worker(locust: LocustProcess) -> None:
        [worker, *_] = (int(file.stem) for file in locust.record.glob("*.jsonl"))
        psutil.Process(worker).kill()

    recording = record_traffic(tmp_path, kill_worker, hold_s=9, processes=2)
    assert "only 1 of 2 processes of locust recorded anything" in recording.traffic_gap()
