"""Helpers that check a data system's durability while a test disrupts it."""

from __future__ import annotations

import time
from collections.abc import Callable
from pathlib import Path
from typing import Protocol

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.checks.data_writes import WriteSummary
from evenkeel.chaos.clients.data import history, readback
from evenkeel.chaos.clients.data.history import Outcome, WriteRecord
from evenkeel.chaos.clients.data.writer import Writer
from tests.chaos.data.histories import evaluate
from tests.chaos.data.servers import TIMEOUT_S, Link

RATE = 400.0  # so that a test is short


def count_acknowledged(path: Path, since_us: int = 0) -> int:
    """Return the number of acknowledged writes in the history that began at or after `since_us`."""
    _, records = history.read(path)
    writes = (record for record in records if isinstance(record, WriteRecord) and record.began_us >= since_us)
    return sum(record.outcome is Outcome.ACKNOWLEDGED for record in writes)


def wait_for_writes(path: Path, count: int) -> None:
    """Wait until `count` writes that began after this call have been acknowledged.

    Start times are compared because the history file is written with a delay.
    """
    header, _ = history.read(path)
    now = header.elapsed_us(time.monotonic())
    for _ in attempts(TIMEOUT_S, 0.1):
        if count_acknowledged(path, now) >= count:
            return
    raise AssertionError(f"no {count} writes were acknowledged within {TIMEOUT_S:g} s")


def check(url: str, folder: Path, disrupt: Callable[[Path], None], rate: float = RATE) -> tuple[WriteSummary, Path]:
    """Write to `url`, read the writes back, and return the summary and the history's path.

    `disrupt` is called with the history's path after the first writes were acknowledged.
    """
    writer = Writer(url, folder, rate)
    writer.start()
    try:
        wait_for_writes(writer.path, 20)
        disrupt(writer.path)
        assert writer.stop() == ""
    finally:
        writer.stop()
    readback.read_back(writer.path, url, TIMEOUT_S)
    return evaluate(writer.path), writer.path


class ReplicatedSystem(Protocol):
    """A primary and a replica that replicates through `link`."""

    link: Link

    @property
    def url(self) -> str: ...

    def fail_over(self) -> None: ...


def check_lagging_replica(system: ReplicatedSystem, folder: Path) -> WriteSummary:
    """Cut off the replica, let the primary accept 50 more writes, fail over, and return the summary."""

    def disrupt(history: Path) -> None:
        system.link.cut()
        wait_for_writes(history, 50)
        system.fail_over()
        wait_for_writes(history, 20)

    summary, _ = check(system.url, folder, disrupt)
    return summary
