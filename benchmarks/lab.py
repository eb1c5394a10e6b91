"""Measure the cold start, warm start and shutdown of the lab. It needs root, and no lab may be running.

    .venv/bin/python benchmarks/lab.py --rounds 3

The limits for six nodes on 2 cores, with binaries and images cached, are 45 s cold, 20 s warm and 5 s down. Absolute
times depend on the host, so compare the ratio of warm to cold within one run.
"""

from __future__ import annotations

import argparse
import os
import platform
import shutil
import statistics
import sys
import time
from collections.abc import Callable

from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.lab import start, state, stop
from evenkeel.lab.artifacts import prepare
from evenkeel.lab.lab import Lab
from evenkeel.lab.layout import Topology

LIMITS_S = {"cold": 45.0, "warm": 20.0, "down": 5.0}


def timed(work: Callable[[], object]) -> float:
    """Call `work`, and return its wall time in seconds."""
    started_at = time.perf_counter()
    work()
    return time.perf_counter() - started_at


def main() -> int:
    """Print a table. Return 1 if a median exceeds its limit."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3)
    rounds = parser.parse_args().rounds
    try:
        Lab.open()
    except ClusterError:
        pass
    else:
        print("a lab is up; take it down first: evenkeel lab down", file=sys.stderr)
        return 4

    home = state.home()
    artifacts = prepare(lambda text: print(text, file=sys.stderr))

    def up(cold: bool) -> None:
        start.up(home, Topology(), artifacts, lambda _: None, cold=cold)

    seconds: dict[str, list[float]] = {"cold": [], "warm": [], "down": []}
    for _ in range(rounds):
        shutil.rmtree(home.checkpoints, ignore_errors=True)
        seconds["cold"].append(timed(lambda: up(True)))
        seconds["down"].append(timed(lambda: stop.down(home)))
        seconds["warm"].append(timed(lambda: up(False)))
        stop.down(home)

    load = os.getloadavg()[0]
    print(f"{platform.machine()}, {os.cpu_count()} cores, Linux {platform.release()}, load {load:.1f}, {rounds} rounds")
    for name, values in seconds.items():
        median = statistics.median(values)
        print(f"{name:<5} median {median:5.1f} s  ({min(values):.1f} to {max(values):.1f})  limit {LIMITS_S[name]:g} s")
    print(f"warm to cold: {statistics.median(seconds['warm']) / statistics.median(seconds['cold']):.2f}")
    return int(any(statistics.median(v) > LIMITS_S[n] for n, v in seconds.items()))


if __name__ == "__main__":
    sys.exit(main())
