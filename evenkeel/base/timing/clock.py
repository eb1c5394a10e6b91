"""The clock from which blocks, clients and `prove` get their time. A test replaces `current`."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from threading import Event, local

# On macOS, which has no CLOCK_BOOTTIME, CLOCK_MONOTONIC_RAW is the clock of `time.monotonic` plus the time asleep.
_CLOCK: int = getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC_RAW)

INTERRUPTION_POLL_S = 0.2


class _Interruptions(local):
    def __init__(self) -> None:
        self.checks: list[Callable[[], None]] = []


_interruptions = _Interruptions()


class Clock:
    """Real time."""

    def now(self) -> float:
        return time.monotonic()

    def unix_time(self) -> float:
        return time.time()

    def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    def wait(self, event: Event, seconds: float) -> bool:
        # Some builds of Python, such as conda-forge's, time out by the wall clock, and so too early if it jumps.
        deadline = time.monotonic() + seconds
        while not event.wait(seconds):
            if (seconds := deadline - time.monotonic()) <= 0:
                return False
        return True


current = Clock()


def now() -> float:
    """Return the monotonic time in seconds, which all processes of this machine share."""
    return current.now()


def unix_time() -> float:
    """Return the time of the wall clock, which can jump."""
    return current.unix_time()


def sleep(seconds: float) -> None:
    """Pause this thread. Within `interruptible`, this raises what the checks raise."""
    if not _interruptions.checks:
        return current.sleep(seconds)
    end = now() + seconds
    check_interruptions()
    while (left_s := end - now()) > 0:
        current.sleep(min(left_s, INTERRUPTION_POLL_S))
        check_interruptions()
    return None


@contextmanager
def interruptible(check: Callable[[], None]) -> Iterator[None]:
    """Call `check` whenever this thread sleeps, so that it can raise as a signal handler does in the main thread."""
    checks = _interruptions.checks
    checks.insert(0, check)
    try:
        yield
    finally:
        checks.remove(check)


def check_interruptions() -> None:
    for check in tuple(_interruptions.checks):
        check()


def wait(event: Event, seconds: float) -> bool:
    """Return whether `event` is set within `seconds`."""
    return current.wait(event, seconds)


def since_boot_s() -> float:
    """Return the seconds since the machine started, including suspensions, which `time.monotonic` leaves out.

    Neither clock can be set, and both are the same for all processes.

    Source: the manual pages of clock_gettime on Linux and macOS.
    """
    return time.clock_gettime(_CLOCK)
