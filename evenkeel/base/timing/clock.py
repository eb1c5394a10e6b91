"""A clock that keeps running while the machine is suspended."""

from __future__ import annotations

import time

# On macOS, which has no CLOCK_BOOTTIME, CLOCK_MONOTONIC_RAW is the clock of `time.monotonic` plus the time asleep.
_CLOCK: int = getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC_RAW)


def since_boot_s() -> float:
    """Return the seconds since the machine started, including suspensions, which `time.monotonic` leaves out.

    Neither clock can be set, and both are the same for all processes.

    Source: the manual pages of clock_gettime on Linux and macOS.
    """
    return time.clock_gettime(_CLOCK)
