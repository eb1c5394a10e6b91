"""Helpers that run Locust against a local server, or build its per-second statistics."""

from __future__ import annotations

import math
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, cast

from evenkeel.chaos.load import seconds
from evenkeel.chaos.load.context import LoadContext
from evenkeel.chaos.load.recording import ServiceRecording
from evenkeel.chaos.load.seconds import TrafficStats
from evenkeel.chaos.load.traffic import LocustProcess, Traffic
from tests.chaos.prober.local_server import LocalServer


def record_traffic(
    folder: Path, disrupt: Callable[[LocustProcess], None], hold_s: float, processes: int = 1
) -> ServiceRecording:
    """Run Locust, call `disrupt` after two seconds of traffic, and return the recording."""
    with LocalServer() as server:
        traffic = Traffic(host=server.url.rstrip("/"), hold=hold_s, processes=processes, peak=40)
        locust = LocustProcess(traffic, folder / "record")
        locust.wait_started()
        time.sleep(2)
        disrupt(locust)
        locust.wait()
    unused = cast("Any", None)
    context = LoadContext(unused, unused, unused, unused, unused, "", "", folder, traffic={"subject": locust})
    return context.stop().subject


def traffic_second(t: int, *, sent: int = 50, took_s: float = 0.02) -> TrafficStats:
    """Return one second of statistics for ten users with a target rate of 50 requests per second."""
    bucket = round(math.log(took_s / seconds.BUCKET_BASE_S, seconds.BUCKET_GROWTH))
    return TrafficStats(t=t, users=10, planned_requests=50, ok=sent, latency={bucket: sent} if sent else {}, cpu=0.2)
