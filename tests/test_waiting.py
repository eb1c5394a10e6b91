"""Waiting ends, and nothing that came in time is missed."""

from __future__ import annotations

import signal
import threading
import time

import pytest

from evenkeel.chaos import interrupt
from evenkeel.timing.waiting import attempts, side_by_side


class Time:
    """A clock that only sleeping moves."""

    now = 0.0

    def sleep(self, seconds: float) -> None:
        self.now += seconds


def test_without_any_patience_there_is_one_attempt_and_one_after_the_pause() -> None:
    time = Time()
    assert list(attempts(0, 1, lambda: time.now, time.sleep)) == [1, 2]


def test_the_last_attempt_is_made_when_the_time_is_over() -> None:
    time = Time()
    looked = [time.now for _ in attempts(2.5, 1, lambda: time.now, time.sleep)]
    assert looked == [0, 1, 2, 3]


def test_nothing_is_slept_for_once_the_loop_was_left() -> None:
    time = Time()
    for _ in attempts(10, 1, lambda: time.now, time.sleep):
        break
    assert time.now == 0


def test_a_signal_that_is_delivered_to_a_worker_thread_interrupts_the_wait() -> None:
    released = threading.Event()

    def block(_: int) -> None:
        time.sleep(0.3)  # until the main thread waits
        signal.pthread_kill(threading.get_ident(), signal.SIGTERM)
        released.wait(30)

    started = time.monotonic()
    with pytest.raises(interrupt.Interrupted), interrupt.ending_in_order():
        side_by_side(block, [1], threads=1)
    released.set()
    assert time.monotonic() - started < 20
