"""Clocks that replace `clock.current`. tests/conftest.py has their fixtures."""

from __future__ import annotations

from threading import Event

from evenkeel.base.timing.clock import Clock


class ManualClock(Clock):
    """A clock for one thread. It advances only when that thread pauses, or when the test sets `time`."""

    def __init__(self):
        self.time = 0.0
        self.unix_offset_s = 0.0

    def now(self):
        return self.time

    def unix_time(self):
        return self.time + self.unix_offset_s

    def sleep(self, seconds):
        self.time += seconds

    def wait(self, event: Event, seconds):
        if not event.is_set():
            self.sleep(max(0, seconds))
        return event.is_set()
