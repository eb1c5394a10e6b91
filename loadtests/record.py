"""Records exact per-second statistics: with `--record DIRECTORY`, each Locust process appends a line every second.

locust's own history is averaged over ten seconds, which is too coarse to time a reaction to the load. A line is a
JSON object about the requests that ended in one second of the monotonic clock:

    t           the second (CLOCK_MONOTONIC, whole)         wall      Unix time of the line
    users       simulated users                             asked     their planned requests per second
    ok, failed  requests that ended                         names     {name: [ok, failed]}
    latency     {bucket: count} of successes; a request of s seconds is in bucket round(log(s / 1 ms) / log(1.05))
    slow        the same for failed requests                 statuses  {HTTP status, 0 for none: count}
    errors      {error message: count}
    cpu         cores that this process used                lag       longest timer delay in seconds; above
                                                            0.1 s this process, not its target, was the bottleneck
"""

from __future__ import annotations

import json
import math
import os
import re
import time
from collections import Counter
from pathlib import Path
from typing import Any

import gevent
from locust import events
from locust.runners import MasterRunner

from loadtests.option import option

BUCKET_BASE_S = 0.001
BUCKET_GROWTH = 1.05
HEARTBEAT_S = 0.05
MAX_ERRORS = 20
_SECRET = re.compile(r"(?<=://)[^/@\s]*@|\?[^\s:'\")>]*")
"""Matches the user, password and query of a URL."""

option("--record", "", "directory for the per-second statistics of each process")


def bucket(seconds: float) -> int:
    """Return the latency bucket of a duration. Buckets are 5 % wide, so percentiles are accurate to ±2.5 %."""
    return round(math.log(max(seconds, 1e-6) / BUCKET_BASE_S) / math.log(BUCKET_GROWTH))


def _empty_counters() -> dict[str, Any]:
    """Return the empty counters of one second."""
    return {"names": {}, **{name: Counter() for name in ("latency", "slow", "statuses", "errors")}}


class Recorder:
    """A Locust listener that counts finished requests, and writes one line of statistics per second."""

    def __init__(self, environment: Any, file: Path) -> None:
        self._environment = environment
        self._file = file.open("a", buffering=1, encoding="utf-8")
        self._cpu = time.process_time()
        self._lag = 0.0
        self._counters = _empty_counters()
        self._second = math.floor(time.monotonic())
        environment.events.request.add_listener(self._on_request)
        environment.events.quit.add_listener(lambda **_: self._write())  # the incomplete last second
        gevent.spawn(self._heartbeat)

    def _on_request(
        self, name: str, response_time: float, exception: Any = None, response: Any = None, **_: Any
    ) -> None:
        counters = self._counters
        counters["latency" if exception is None else "slow"][bucket(response_time / 1000)] += 1
        counters["names"].setdefault(name, [0, 0])[exception is not None] += 1
        counters["statuses"][int(getattr(response, "status_code", 0) or 0)] += 1
        if exception is not None:
            text = _SECRET.sub("", f"{type(exception).__name__}: {exception}")[:200]
            counters["errors"][
                text if text in counters["errors"] or len(counters["errors"]) < MAX_ERRORS else "others"
            ] += 1

    def _heartbeat(self) -> None:
        due = time.monotonic()
        while True:
            due += HEARTBEAT_S
            gevent.sleep(max(0.0, due - time.monotonic()))
            now = time.monotonic()
            self._lag = max(self._lag, now - due)
            due = max(due, now - HEARTBEAT_S)  # a long stall counts as one delay
            if math.floor(now) != self._second:
                self._write()

    def _write(self) -> None:
        second = self._second
        self._second = math.floor(time.monotonic())
        users = self._environment.runner.user_count if self._environment.runner else 0
        cpu = time.process_time()
        line = {
            "t": second,
            "wall": round(time.time(), 3),
            "users": users,
            "asked": users * self._environment.parsed_options.per_user,
            "ok": sum(self._counters["latency"].values()),
            "failed": sum(self._counters["slow"].values()),
            **self._counters,
            "cpu": round(cpu - self._cpu, 4),
            "lag": round(self._lag, 4),
        }
        self._cpu = cpu
        self._lag = 0.0
        self._counters = _empty_counters()
        self._file.write(json.dumps(line, separators=(",", ":")) + "\n")


@events.init.add_listener
def _start_recorder(environment: Any, **_: Any) -> None:
    directory = environment.parsed_options.record
    if directory and not isinstance(environment.runner, MasterRunner):  # Locust's master process runs no users
        Path(directory).mkdir(parents=True, exist_ok=True)
        Recorder(environment, Path(directory) / f"{os.getpid()}.jsonl")
