"""Calls a function at a steady rate, and records the calls."""

from __future__ import annotations

import math
import re
import threading
from collections.abc import Callable
from contextlib import closing
from functools import partial

from evenkeel.base.confidentiality import free_text
from evenkeel.base.timing import clock
from evenkeel.chaos.clients.addresses.process import measured
from evenkeel.chaos.clients.backoff import Backoff
from evenkeel.chaos.clients.functions.caller import Attempt, Caller, UnusableResultError, is_unfinished
from evenkeel.chaos.history.calls import RESOLUTION_S, Call, CallHistory
from evenkeel.chaos.history.poll_history import NEVER

TICK_S = 0.05
GOOD_STATUSES = range(200, 205)
BAD_STATUSES = range(400, 600)
_TOO_MANY_REQUESTS = re.compile(r"\bstatus 429\b")


class Schedule:
    """Calls `function` in the background, one call at a time and at most `rate` times a second.

    The function's argument is the index of the call in the history. Calls that were missed while another call hung are
    skipped, because catching up would cause a burst after an outage.

    `judge` receives each call that ended within `timeout_s`, and returns why it failed, or an empty string. The default
    is `error_of`. With a `backoff`, a call that gets status 429 is no failure, and the next ones are left out.
    """

    def __init__(
        self,
        name: str,
        function: Callable[[int], object],
        rate: float,
        timeout_s: float,
        judge: Callable[[Attempt], str] | None = None,
        backoff: Backoff | None = None,
    ) -> None:
        if not (0 < rate < math.inf and 0 < timeout_s < math.inf):
            raise ValueError(f"client {name} has rate={rate} and timeout_s={timeout_s}: give finite numbers above 0")
        self.name = name
        self.interval_s = 1 / rate
        self.timeout_s = timeout_s
        self.last_exception: BaseException | None = None
        self.messages: dict[float, str] = {}  # of exceptions, by the start of the call; free text, so never saved
        self.throttled: list[float] = []  # when a call was refused with status 429, or left out after that
        self.is_paused = False  # the calls that are due meanwhile are left out
        self._backoff = backoff
        self._function = function
        self._judge = judge or error_of
        self._caller = Caller()
        self._thread = threading.Thread(target=self._run, name="evenkeel-schedule", daemon=True)
        self._finishing = threading.Event()
        self._lock = threading.Lock()
        self._calls: list[Call] = []
        self._in_flight: tuple[float, ...] = ()
        self._stalls: list[tuple[float, float]] = []
        self._problem = ""
        self._returns_statuses: bool | None = None  # None until a call has succeeded
        self._last_tick = self._end = NEVER

    def start(self) -> None:
        self._last_tick = clock.now()
        self._thread.start()

    def finish(self) -> None:
        """Wait for the call in flight. If the last call failed, make one more, to see whether the outage is over."""
        self._finishing.set()
        while self._thread.is_alive():
            self._thread.join(TICK_S)

    def stop(self) -> None:
        """End the history now, and make no further call."""
        with self._lock:
            self._end = min(self._end, clock.now())
        self._finishing.set()

    def history(self, start: float) -> CallHistory:
        """Return the calls so far, without those that a slow or broken relay to a Service may have affected."""
        return measured(self.all_calls(start))

    def all_calls(self, start: float) -> CallHistory:
        with self._lock:
            end = min(self._end, clock.now())
            stalls = [*self._stalls, *self._stall_until(end)]
            return CallHistory(self._calls[:], start, end, self._in_flight, stalls, self._problem)

    def _run(self) -> None:
        """The thread wakes at least every `TICK_S` seconds, so that `_tick` can notice when it was stalled."""
        try:
            with closing(self._caller):
                due = clock.now()
                while not clock.wait(self._finishing, min(TICK_S, due - self._tick())):
                    if (now := clock.now()) >= due:
                        # Keep to the schedule, but after a late call wait at least half an interval.
                        due = max(due + self.interval_s, now + self.interval_s / 2)
                        self._call()
                if self._calls and self._calls[-1].error:
                    self._call()
        except Exception as error:
            self._problem = f"the client has stopped: {free_text.describe(error)}"

    def _call(self) -> None:
        with self._lock:
            if self._end < NEVER or self.is_paused:
                return
            start = clock.now()
            if self._backoff is not None and self._backoff.is_paused(start):
                self.throttled.append(start)
                return
            if self._caller.is_exhausted:
                self._calls.append(Call(self.name, start, 0.0, "not made: too many earlier calls have never returned"))
                return
            self._in_flight = (start,)
            attempt = self._caller.start(partial(self._function, len(self._calls)))
        deadline = start + self.timeout_s
        while (now := self._tick()) < deadline and not attempt.ends_by(min(deadline, now + TICK_S)):
            if self._end < NEVER:
                return
        if attempt.ends_by(deadline):
            self.last_exception = attempt.error
            kind = error = self._judge(attempt) or self._bad_status(attempt.value)
            if error and (exception := attempt.exception()) is not None:
                self.messages[start] = free_text.with_message(exception)
                kind = free_text.kind_of(exception)
            if self._backoff is not None and _TOO_MANY_REQUESTS.search(kind):
                self._backoff.refused(attempt.ended)
                self.throttled.append(start)
                self._in_flight = ()
                return
            call = Call(self.name, start, attempt.ended - start, error)
        else:
            self._caller.close()
            call = Call(self.name, start, self.timeout_s, f"no response within {self.timeout_s:g} s")
        with self._lock:
            self._calls.append(call)
            self._in_flight = ()

    def _bad_status(self, value: object) -> str:
        """Return an error if the function has returned an HTTP error status, or else an empty string.

        A returned number might also be a count or an ID. It is taken as a status only if there were earlier successes,
        and all of them returned one of `GOOD_STATUSES`.
        """
        number = value if isinstance(value, int) else 0
        if self._returns_statuses and number in BAD_STATUSES:
            return f"status {number}"
        self._returns_statuses = self._returns_statuses is not False and number in GOOD_STATUSES
        return ""

    def _tick(self) -> float:
        with self._lock:
            now = clock.now()
            self._stalls += self._stall_until(now)
            self._last_tick = now
        return now

    def _stall_until(self, now: float) -> list[tuple[float, float]]:
        return [(self._last_tick, now)] if now - self._last_tick > max(RESOLUTION_S, self.interval_s) else []


def error_of(attempt: Attempt) -> str:
    """Return why a call has failed, or an empty string. Raises `TypeError` if the function has not done its work."""
    if attempt.error is not None:
        return free_text.describe(attempt.error)
    value = attempt.value
    if is_unfinished(value):
        raise UnusableResultError(
            f"it returns a {type(value).__name__}, which has no outcome yet; finish it within the function"
        )
    return "returned False" if value is False else attempt.returned_failure()
