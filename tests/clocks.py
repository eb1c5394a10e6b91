"""Clocks that replace `clock.current`. tests/conftest.py has their fixtures."""

from __future__ import annotations

import math
import os
import threading
import time
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass
from pathlib import Path
from threading import Event

from evenkeel.base.timing import clock
from evenkeel.base.timing.clock import Clock

TICK_S = 1e-6  # each reading of the simulated clock takes this long, so that two events never have the same time
RECHECK_S = 0.002  # in real time; a thread that blocks on anything but the clock does not announce it
THREADS = Path("/proc/self/task")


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


@dataclass
class _Alarm:
    time: float
    event: Event
    is_pending: bool = True


class SimulatedClock(Clock):
    """A clock for many threads. It stands still while any of them works, and then jumps to the next wake-up.

    Work thus takes no time, however busy the machine is. While a child process runs, the clock is no faster than
    real time. A real wait, such as `time.sleep` or `Event.wait`, counts as idle, and lets the clock race ahead.
    """

    def __init__(self):
        self.children = []
        self._jumped = time.monotonic()  # in real time
        self._time = time.monotonic()
        self._unix_offset_s = time.time() - self._time
        self._lock = threading.RLock()  # a signal handler may read the clock
        self._alarms = []
        self._in_transit = 0
        self._has_new_sleeper = Event()
        self._is_closed = False
        self._thread = threading.Thread(target=self._run, name="simulated-clock", daemon=True)

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_):
        """Wake the threads that are left."""
        self._is_closed = True
        self._has_new_sleeper.set()
        self._thread.join()
        self._ring(math.inf)

    def now(self):
        with self._lock:
            self._time += TICK_S
            return self._time

    def unix_time(self):
        return self.now() + self._unix_offset_s

    def sleep(self, seconds):
        if seconds < 0:
            raise ValueError("sleep length must be non-negative")
        self.wait(Event(), seconds)

    def wait(self, event, seconds):
        if seconds <= 0 or event.is_set():
            return event.is_set()
        with self._lock:
            if self._is_closed:
                return event.is_set()
            self._alarms.append(alarm := _Alarm(self._time + seconds, event))
        try:
            self._has_new_sleeper.set()
            with event._cond:  # which both `Event.set` and the alarm notify
                event._cond.wait_for(lambda: event.is_set() or not alarm.is_pending)
        finally:
            alarm.is_pending = False
        return event.is_set()

    def add_child(self, process):
        """Keep the pace of real time until the exit code of this `Popen` is known."""
        self._jumped = time.monotonic()
        self.children.append(process)

    @contextmanager
    def in_transit(self, requests=1):
        """Stand still during a request or a program. The kernel may delay a packet with both of its ends asleep."""
        with self._lock:
            self._in_transit += requests
        try:
            yield
        finally:
            with self._lock:
                self._in_transit -= requests

    def _run(self):
        while not self._is_closed:
            self._has_new_sleeper.wait(RECHECK_S)
            self._has_new_sleeper.clear()
            if self._in_transit > 0 or not _other_threads_are_idle():
                continue
            previous, self._jumped = self._jumped, time.monotonic()
            has_child = any(child.returncode is None for child in self.children)
            with self._lock:
                until = min(self._next_alarm(), self._time + self._jumped - previous if has_child else math.inf)
                if until < math.inf:
                    self._time = max(self._time, until)
            self._ring(self._time)

    def _next_alarm(self):
        self._alarms = [alarm for alarm in self._alarms if alarm.is_pending]
        return min((alarm.time for alarm in self._alarms), default=math.inf)

    def _ring(self, until):
        with self._lock:
            due = [alarm for alarm in self._alarms if alarm.is_pending and alarm.time <= until]
        for alarm in due:
            with alarm.event._cond:
                alarm.is_pending = False
                alarm.event._cond.notify_all()


def _other_threads_are_idle():
    """Return whether all other threads of this process are asleep, and none has run while they were inspected.

    A thread that waits for the GIL is asleep too, but the inspection releases the GIL, which wakes it.
    """
    own = str(threading.get_native_id())
    listed = os.listdir(THREADS)  # noqa: PTH208
    others = [thread for thread in listed if thread != own]
    try:
        before = _cpu_times(others)
        return os.listdir(THREADS) == listed and all(map(_is_asleep, others)) and _cpu_times(others) == before  # noqa: PTH208
    except OSError:  # a thread has ended
        return False


def _cpu_times(threads):
    return [time.clock_gettime_ns(~int(thread) << 3 | 6) for thread in threads]  # Linux's MAKE_THREAD_CPUCLOCK


def _is_asleep(thread):
    file = os.open(f"/proc/self/task/{thread}/stat", os.O_RDONLY)
    try:
        return os.read(file, 64).rpartition(b") ")[2].startswith(b"S")
    finally:
        os.close(file)


def is_simulated():
    return isinstance(clock.current, SimulatedClock)


def handling_request():
    """Return a context for a server's work on a request, which is then no longer in transit, and may sleep."""
    return clock.current.in_transit(-1) if is_simulated() else nullcontext()


def later(seconds, function, *arguments, **keywords):
    """Call `function` in a thread after `seconds` on the current clock."""
    timer = clock.current

    def call():
        timer.sleep(seconds)
        function(*arguments, **keywords)

    threading.Thread(target=call, daemon=True).start()
