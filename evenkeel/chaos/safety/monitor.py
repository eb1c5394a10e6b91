"""Evaluates stop conditions while a fault is in place, and interrupts the experiment when one triggers.

The experiment may be blocked in a drain, in a request to a dead node or in a pause of Chaos Toolkit, so it is
interrupted by a signal, as by Ctrl-C. A change in flight is completed first: otherwise it could arrive after its
rollback.
"""

from __future__ import annotations

import signal
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager

import msgspec

STOP_SIGNAL = signal.SIGURG  # ignored by default, so a late one is harmless; Chaos Toolkit uses SIGUSR1 and SIGUSR2
POLL_S = 0.5
SIGNAL_RESEND_INTERVAL_S = 0.05


class Condition(msgspec.Struct, frozen=True):
    """One stop condition.

    `evaluate` returns what was observed if the condition is met, and an empty string if it is not. It raises an
    exception if it cannot tell.
    """

    name: str
    evaluate: Callable[[], str]


class Trigger(msgspec.Struct, frozen=True):
    """A condition that was met, or that could not be evaluated, at a reading of the monotonic clock."""

    message: str
    met: bool
    at: float


class Stopped(KeyboardInterrupt):
    """A stop condition has triggered. This is not an `Exception`, so that no retry loop swallows it."""


def evaluate(condition: Condition) -> Trigger | None:
    """Evaluate `condition` once, and return None if the fault may go on."""
    try:
        observed = condition.evaluate()
    except Exception as error:
        return Trigger(f"{condition.name} could not be evaluated: {error}", met=False, at=time.monotonic())
    return Trigger(f"{condition.name}: {observed}", met=True, at=time.monotonic()) if observed else None


class Monitor:
    """Watches the stop conditions of one experiment. `trigger` is the first one that triggered."""

    def __init__(self) -> None:
        self.trigger: Trigger | None = None
        self._changes: list[None] = []  # one entry for each change in flight; a signal handler cannot take a lock
        self._armed = False

    def run(self, conditions: Sequence[Condition], work: Callable[[], None]) -> None:
        """Call `work`, and end it early if a condition triggers.

        Outside the main thread, which alone receives signals, `work` ends at its next call of `check`.
        """
        interruptible = bool(conditions) and threading.current_thread() is threading.main_thread()
        previous = signal.signal(STOP_SIGNAL, self._interrupt) if interruptible else None
        try:
            try:
                self._armed = True
                for condition in conditions:  # one thread each, so that a slow query delays no other condition
                    threading.Thread(target=self._watch, args=(condition, interruptible), daemon=True).start()
                work()
            finally:
                self._armed = False
        except Stopped:
            pass
        finally:
            if interruptible:
                signal.signal(STOP_SIGNAL, previous or signal.SIG_DFL)

    def check(self) -> None:
        """Raise `Stopped` if a condition has triggered."""
        if self.trigger is not None:
            raise Stopped(self.trigger.message)

    @contextmanager
    def change(self) -> Iterator[None]:
        """Protect one change of the cluster from interruption. No change starts after a condition has triggered."""
        self._changes.append(None)
        try:
            self.check()
            yield
        finally:
            self._changes.pop()

    def _watch(self, condition: Condition, interruptible: bool) -> None:
        trigger = None
        while self._armed and (trigger := evaluate(condition)) is None:
            time.sleep(POLL_S)
        if self._armed and self.trigger is None:
            self.trigger = trigger
        while self._armed and interruptible:
            signal.pthread_kill(threading.main_thread().ident or 0, STOP_SIGNAL)
            time.sleep(SIGNAL_RESEND_INTERVAL_S)

    def _interrupt(self, *_: object) -> None:
        if self._armed and self.trigger is not None and not self._changes:
            self._armed = False  # only once: clean-up on the way out must not be interrupted
            self.check()
