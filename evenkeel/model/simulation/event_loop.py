"""Simulated time: a queue of timed actions, and processes that wait for conditions."""

from __future__ import annotations

from collections.abc import Callable, Generator
from heapq import heappop, heappush
from itertools import count

Condition = Callable[[], object]
Process = Generator[Condition, bool]
"""A sequence of steps that yields each condition it waits for. An operation receives False if that will never hold."""


class EventLoop:
    """`now` is the seconds since the disruption. `revision` increases whenever something has changed."""

    def __init__(self) -> None:
        self.now = 0.0
        self.revision = 0
        self.operations: dict[Process, None] = {}
        self._events: list[tuple[float, int, Callable[[], object]]] = []
        self._sequence = count()
        self._waiting: dict[Process, Condition] = {}

    def notify(self) -> None:
        """Record that something has changed, so that conditions are evaluated again."""
        self.revision += 1

    def after(self, delay_s: float, action: Callable[[], object]) -> None:
        """Call `action` in `delay_s` seconds."""
        heappush(self._events, (self.now + delay_s, next(self._sequence), action))

    def sleep(self, delay_s: float) -> Condition:
        """Return a condition that holds in `delay_s` seconds."""
        end_s = self.now + delay_s
        self.after(delay_s, self.notify)
        return lambda: self.now >= end_s

    def next_change(self) -> Condition:
        """Return a condition that holds once anything has changed."""
        revision = self.revision
        return lambda: self.revision != revision

    def start(self, process: Process, *, operation: bool = False) -> None:
        """Run a process up to its first condition. An `operation`, such as a drain, is followed until it ends."""
        if operation:
            self.operations[process] = None
        self.resume(process, None)

    def advance(self) -> bool:
        """Move to the time of the next actions and call them. Return False if there are none."""
        if not self._events:
            return False
        self.now = self._events[0][0]
        while self._events and self._events[0][0] <= self.now:
            heappop(self._events)[2]()
        return True

    def resume_ready_processes(self) -> None:
        """Resume the processes whose conditions hold."""
        for process, condition in list(self._waiting.items()):
            if condition():
                self.resume(process, True)

    def resume(self, process: Process, outcome: bool | None) -> None:
        """Run a process up to the next condition that it yields, or forget it if it ends.

        `outcome` is the result of its last `yield`: True if that condition holds, False if it never will, and None at
        the start.
        """
        try:
            condition = self._waiting[process] = next(process) if outcome is None else process.send(outcome)
        except StopIteration:
            self._waiting.pop(process, None)
            self.operations.pop(process, None)
            return
        if condition():  # otherwise it would wait for the next change, however late that comes
            self.notify()
