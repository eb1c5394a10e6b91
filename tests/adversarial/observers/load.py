"""Helpers that run Locust against a local server, or build its per-second statistics."""

from __future__ import annotations

import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, cast

from evenkeel.chaos.load import seconds
from evenkeel.chaos.load.context import LoadContext
from evenkeel.chaos.load.recording import ServiceRecording
from evenkeel.chaos.load.seconds import TrafficStats
from evenkeel.chaos.load.traffic import LoadTraffic, RunningTraffic
from tests.chaos.clients.prober.local_server import LocalServer


def record_traffic(folder: Path, disrupt: Callable[[RunningTraffic], None], hold_s: float) -> ServiceRecording:
    """Run Locust, call `disrupt` after two seconds of traffic, and return the recording."""
    with LocalServer() as server:
        traffic = LoadTraffic(host=server.url.rstrip("/"), hold=hold_s, peak=40)
        locust = RunningTraffic(traffic)
        locust.wait_started()
        time.sleep(2)
        disrupt(locust)
        locust.wait()
    unused = cast("Any", None)
    context = LoadContext(unused, unused, unused, unused, unused, "", "", folder, traffic={"subject": locust})
    return context.stop().service


def traffic_second(t: int, *, sent: int = 50, took_s: float = 0.02) -> TrafficStats:
    """Return one second of statistics for ten users with a target rate of 50 requests per second."""
    bucket = seconds.latency_bucket(took_s)
    return TrafficStats(t=t, users=10, planned_requests=50, ok=sent, latency={bucket: sent} if sent else {}, cpu=0.2)
