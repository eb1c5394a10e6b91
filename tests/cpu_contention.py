"""Measures how much CPU contention there was during a test."""

from __future__ import annotations

import time

import psutil

from evenkeel.kube.clusters.pressure import waited_s

MAX_WAITING_SHARE = 0.3
"""Above this share of time spent waiting for a CPU, a measured duration says more about the machine than the code."""
MIN_IDLE_SHARE = 0.1
"""Below this share of idle CPU time, the lab needed more CPU than the machine had."""

SHORTEST_S = 1.0
"""The kernel's counters are too coarse for shorter periods."""


class Meter:
    """CPU counters since the last call of `start`."""

    def start(self) -> None:
        self._began = time.monotonic()
        self._lost = _lost_s()
        self._idle = _idle_s()

    def waiting_share(self) -> float:
        """Return the share of time in which processes waited for a CPU, or the hypervisor stole it."""
        return (_lost_s() - self._lost) / self._seconds()

    def idle_share(self) -> float:
        """Return the share of time in which the CPUs were idle; 1 if the period was too short to measure."""
        if self._seconds() < SHORTEST_S:
            return 1.0
        return (_idle_s() - self._idle) / self._seconds()

    def _seconds(self) -> float:
        return max(time.monotonic() - self._began, 0.001)


def _lost_s() -> float:
    stolen = getattr(psutil.cpu_times(), "steal", 0.0) / (psutil.cpu_count() or 1)
    return (waited_s() or 0.0) + stolen


def _idle_s() -> float:
    """Seconds since boot, of an average processor."""
    idle: float = psutil.cpu_times().idle
    return idle / (psutil.cpu_count() or 1)
