"""Helpers that check a data system's durability while a test disrupts it."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Protocol

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.checks import acknowledged_writes
from evenkeel.chaos.clients.data.workload import DataWorkload
from evenkeel.chaos.history.fault_times import FaultTimes, WallClock
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.writes import DataWrites
from tests.chaos.clients.data.servers import TIMEOUT_S, Link

RATE = 400.0  # so that a test is short


class Summary:
    """The verdict on some writes, and their counts. By default, they need not span a fault."""

    def __init__(self, data: DataWrites, injected: float = NEVER, healed: float = -NEVER) -> None:
        check = acknowledged_writes.of_data(data, FaultTimes(injected=injected, rollback_finished=healed), WallClock(0))
        self.verdict, self.message = check.verdict, check.message
        found = acknowledged_writes.violations(data.by_writer(), data.stored or (), data.refused)
        self.anomaly_counts = {violation: len(numbers) for violation, numbers in found.items()}
        self.acknowledged = sum(write.ok for writer in data.writers for write in writer)
        self.in_doubt = sum(map(len, data.writers)) - self.acknowledged - len(data.refused)
        self.registers = {operation.register for operation in data.operations if operation.kind != "read"}


def wait_for_writes(workload: DataWorkload, count: int) -> None:
    """Wait until `count` writes that began after this call have been acknowledged."""
    now = time.monotonic()
    for _ in attempts(TIMEOUT_S, 0.1):
        if sum(write.ok and write.start >= now for writer in workload.writes().writers for write in writer) >= count:
            return
    raise AssertionError(f"no {count} writes were acknowledged within {TIMEOUT_S:g} s")


def check(
    url: str, disrupt: Callable[[DataWorkload], object], rate: float = RATE, within_s: float = TIMEOUT_S
) -> Summary:
    """Write to `url`, call `disrupt` after the first acknowledgements, and read the writes back within `within_s`."""
    workload = DataWorkload(url, rate)
    workload.start()
    try:
        wait_for_writes(workload, 20)
        disrupt(workload)
        workload.finish(within_s)
    finally:
        workload.stop()
    return Summary(workload.writes())


class ReplicatedSystem(Protocol):
    """A primary and a replica that replicates through `link`."""

    link: Link

    @property
    def url(self) -> str: ...

    def fail_over(self) -> None: ...


def check_lagging_replica(system: ReplicatedSystem) -> Summary:
    """Cut off the replica, let the primary accept 50 more writes, fail over, and return the summary."""

    def disrupt(workload: DataWorkload) -> None:
        system.link.cut()
        wait_for_writes(workload, 50)
        system.fail_over()
        wait_for_writes(workload, 20)

    return check(system.url, disrupt)
