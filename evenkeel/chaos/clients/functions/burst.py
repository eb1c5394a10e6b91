"""Calls a function concurrently, as several users would.

A client that waits for each response before its next call can't exhaust a connection or thread pool, but a burst can.
"""

from __future__ import annotations

import threading
from collections.abc import Callable
from contextlib import closing

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import map_in_threads
from evenkeel.chaos.clients.functions.caller import Attempt, Caller

CALLS = 40  # limited, because each call may add work to the application's queue
RATE = 8.0  # calls started each second
AT_ONCE = 16


class Burst:
    """Calls `function` up to `CALLS` times in the background, with at most `AT_ONCE` calls in flight.

    `judge` receives each call that ended within `timeout_s`, and returns why it failed, or an empty string.
    """

    def __init__(self, function: Callable[[], object], timeout_s: float, judge: Callable[[Attempt], str]) -> None:
        self._function = function
        self._timeout_s = timeout_s
        self._judge = judge
        self._errors: list[str] = []
        self._stopped = threading.Event()
        self._started = clock.now()
        self._thread = threading.Thread(target=map_in_threads, args=(self._call, range(CALLS), AT_ONCE), daemon=True)
        self._thread.start()

    def stop(self) -> None:
        self._stopped.set()

    def errors(self) -> list[str]:
        self._thread.join()
        return self._errors

    def _call(self, number: int) -> None:
        if clock.wait(self._stopped, self._started + number / RATE - clock.now()):
            return
        with closing(Caller()) as caller:
            attempt = caller.start(self._function)
            has_ended = attempt.ends_by(clock.now() + self._timeout_s)
        error = self._judge(attempt) if has_ended else "no response in time"
        if error:
            self._errors.append(error)
