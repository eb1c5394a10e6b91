"""Evaluates stop conditions while a fault is in place, and interrupts the experiment when one triggers.

The experiment may be blocked in a drain, in a request to a dead node or in a pause of Chaos Toolkit, so it is
interrupted by a signal, as by Ctrl-C. A change in flight is completed first: otherwise it could arrive after its
rollback.
"""

from __future__ import annotations

import signal
import threading
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager

import msgspec

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.safety import workers

STOP_SIGNAL = signal.SIGURG  # ignored by default, so a late one is harmless; Chaos Toolkit uses SIGUSR1 and SIGUSR2
POLL_S = 0.5
SIGNAL_RESEND_INTERVAL_S = 0.05
GRACE_PERIOD_S = 1.0  # for the interrupted code to reach its rollback
CHANGE_TIMEOUT_S = 30.0


class StopCondition(msgspec.Struct, frozen=True):
    """`evaluate` returns what it saw if the condition is met, or else an empty string. It raises if it can't tell."""

    name: str
    evaluate: Callable[[], str]


class Trigger(msgspec.Struct, frozen=True):
    """A condition that was met, or that could not be evaluated."""

    message: str
    met: bool
    at: float
    condition: str = ""  # the name of the condition, if it was met


class Stopped(KeyboardInterrupt):
    """A stop condition has triggered. This is not an `Exception`, so that no retry loop swallows it."""


def evaluate(condition: StopCondition) -> Trigger | None:
    """Evaluate `condition` once, and return None if the fault may go on."""
    try:
        observed = condition.evaluate()
    except Exception as error:
        return Trigger(f"{condition.name} could not be evaluated: {error}", met=False, at=clock.now())
    if not observed:
        return None
    return Trigger(f"{condition.name}: {observed}", met=True, at=clock.now(), condition=condition.name)


class Monitor:
    """Watches the stop conditions of a fault and of those nested in it. `trigger` is the first that triggered."""

    def __init__(self) -> None:
        self.trigger: Trigger | None = None
        # The lengths of these lists count the open `watching`, `uninterrupted` and `change` statements. Appending to a
        # list needs no lock, which a signal handler could not take.
        self._watches: list[None] = []
        self._protected: list[None] = []
        self._changes: list[None] = []
        self._may_interrupt = self._needs_signal = False
        self._cancelled = False
        self._worker = workers.current()

    @contextmanager
    def interrupting(self) -> Iterator[None]:
        """Within the block, raise `Stopped` in the calling thread as soon as a condition triggers.

        The main thread gets a signal, and a worker is interrupted when it sleeps. Any other thread must call `check`.
        """
        self._needs_signal = threading.current_thread() is threading.main_thread()
        with ExitStack() as stack:
            if self._needs_signal:
                previous = signal.signal(STOP_SIGNAL, self._interrupt)
                stack.callback(signal.signal, STOP_SIGNAL, previous or signal.SIG_DFL)
            elif self._worker:
                stack.enter_context(clock.interruptible(self._interrupt))
            self._may_interrupt = True
            try:
                yield
            finally:
                self._may_interrupt = False

    @contextmanager
    def watching(self, conditions: Sequence[StopCondition], roll_back: Callable[[], None]) -> Iterator[None]:
        """Evaluate `conditions` repeatedly in the background until the block ends.

        If a condition triggers and the block is still running `GRACE_PERIOD_S` later, another thread calls `roll_back`.
        """
        ended = threading.Event()
        self._watches.append(None)
        try:
            for condition in conditions:  # one thread each, so that a slow query delays no other condition
                threading.Thread(target=self._watch, args=(condition, ended, roll_back), daemon=True).start()
            yield
        finally:
            self._watches.pop()
            ended.set()

    def cancel(self) -> None:
        """Make `check` raise although no condition has triggered, and let other threads complete their changes."""
        self._cancelled = True
        wait_until(lambda: not self._changes, CHANGE_TIMEOUT_S)

    def stop(self, message: str) -> None:
        """Raise `Stopped` for a condition that the experiment itself has seen to be met."""
        self._note(Trigger(message, met=True, at=clock.now()))
        self.check()

    def _note(self, trigger: Trigger) -> None:
        self.trigger = self.trigger or trigger
        if self._worker:
            self._worker.on_stop()

    def check(self) -> None:
        if self.trigger is not None or self._cancelled:
            raise Stopped(self.trigger.message if self.trigger else "cancelled")

    @contextmanager
    def uninterrupted(self) -> Iterator[None]:
        """Delay the interruption by a stop condition."""
        self._protected.append(None)
        try:
            yield
        finally:
            self._protected.pop()

    @contextmanager
    def change(self) -> Iterator[None]:
        """Protect one change of the cluster from interruption. No change starts after a condition has triggered."""
        with self.uninterrupted():
            self._changes.append(None)
            try:
                self.check()
                yield
            finally:
                self._changes.pop()

    def _watch(self, condition: StopCondition, ended: threading.Event, roll_back: Callable[[], None]) -> None:
        """After a trigger, signal the main thread repeatedly, because it ignores the signal within `uninterrupted`."""
        while (trigger := evaluate(condition)) is None:
            if clock.wait(ended, POLL_S):
                return
        if ended.is_set() or self.trigger is not None:
            return
        self._note(trigger)
        left = threading.Event()

        def roll_back_if_late() -> None:
            if not clock.wait(left, GRACE_PERIOD_S):
                roll_back()

        threading.Thread(target=roll_back_if_late, daemon=True).start()
        while self._watches:
            if self._may_interrupt and self._needs_signal:
                signal.pthread_kill(threading.main_thread().ident or 0, STOP_SIGNAL)
            clock.sleep(SIGNAL_RESEND_INTERVAL_S)
        left.set()

    def _interrupt(self, *_: object) -> None:
        if self._may_interrupt and self._watches and self.trigger is not None and not self._protected:
            self._may_interrupt = False  # only once: clean-up on the way out must not be interrupted
            self.check()
