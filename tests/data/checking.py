"""A check of a system in which something happens meanwhile."""

from __future__ import annotations

import time
from collections.abc import Callable
from pathlib import Path
from typing import Protocol

from evenkeel.data import history, judging, reading
from evenkeel.data.history import Outcome, Wrote
from evenkeel.data.judging import Account
from evenkeel.data.writer import Writer
from evenkeel.timing.waiting import attempts
from tests.data.servers import PATIENCE_S, Line

RATE = 400.0  # so that a test is short


def acknowledged(path: Path, since_us: int = 0) -> int:
    """Writes that began since then, as the growing history has them."""
    _, records = history.read(path)
    writes = (each for each in records if isinstance(each, Wrote) and each.began_us >= since_us)
    return sum(each.outcome is Outcome.ACKNOWLEDGED for each in writes)


def more(path: Path, count: int) -> None:
    """Returns when so many writes were acknowledged that began after this call. What is in the history by now tells
    less: it is written a moment later."""
    header, _ = history.read(path)
    now = header.since(time.monotonic())
    for _ in attempts(PATIENCE_S, 0.1):
        if acknowledged(path, now) >= count:
            return
    raise AssertionError(f"no {count} writes were acknowledged within {PATIENCE_S:g} s")


def check(url: str, folder: Path, meanwhile: Callable[[Path], None], rate: float = RATE) -> tuple[Account, Path]:
    """`meanwhile` gets the path of the history, and is called when some writes were acknowledged."""
    writer = Writer(url, folder, rate)
    writer.start()
    try:
        more(writer.path, 20)
        meanwhile(writer.path)
        assert writer.stop() == ""
    finally:
        writer.stop()
    reading.read_back(writer.path, url, PATIENCE_S)
    return judging.judge(writer.path), writer.path


class Pair(Protocol):
    """A primary and its copy, which follows it over the line."""

    line: Line

    @property
    def url(self) -> str: ...

    def fail_over(self) -> None: ...


def check_a_late_copy(system: Pair, folder: Path) -> Account:
    """The copy is cut off, the primary takes 50 more writes and dies, and the copy takes its place."""

    def meanwhile(history: Path) -> None:
        system.line.cut()
        more(history, 50)
        system.fail_over()
        more(history, 20)

    account, _ = check(system.url, folder, meanwhile)
    return account
