"""Makes calls that overlap, as those of several users do. A client that waits for each call can't exhaust a pool."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from contextlib import closing

from evenkeel.base.timing.waiting import map_in_threads
from evenkeel.chaos.clients.functions.caller import Attempt, Caller

CALLS = 40  # each may leave work for the application's queue
RATE = 8.0
AT_ONCE = 16


class Burst:
    """Calls `function` up to `CALLS` times in the background. `judge` returns why a call that ended in time failed."""

    def __init__(self, function: Callable[[], object], timeout_s: float, judge: Callable[[Attempt], str]) -> None:
        self._function = function
        self._timeout_s = timeout_s
        self._judge = judge
        self._errors: list[str] = []
        self._stopped = threading.Event()
        self._started = time.monotonic()
        self._thread = threading.Thread(target=map_in_threads, args=(self._call, range(CALLS), AT_ONCE), daemon=True)
        self._thread.start()

    def stop(self) -> None:
        """Begin no further call."""
        self._stopped.set()

    def errors(self) -> list[str]:
        """Wait for the last call, and return the errors of those that have failed."""
        self._thread.join()
        return self._errors

    def _call(self, number: int) -> None:
        if self._stopped.wait(self._started + number / RATE - time.monotonic()):
            return
        with closing(Caller()) as caller:
            attempt = caller.start(self._function)
            has_ended = attempt.ends_by(time.monotonic() + self._timeout_s)
        if error := self._judge(attempt) if has_ended else "no response in time":
            self._errors.append(error)
