"""Polling always ends, and its last attempt is made after the timeout, so that no timely result is missed."""

from __future__ import annotations

import signal
import threading
import time

import pytest

from evenkeel.base.timing.waiting import attempts, map_in_threads
from evenkeel.chaos.safety import interrupt


def test_a_zero_timeout_makes_one_attempt_before_and_one_after_the_interval(manual_clock):
    assert list(attempts(0, 1)) == [1, 2]


def test_the_last_attempt_is_made_after_the_timeout(manual_clock):
    attempt_times = [manual_clock.time for _ in attempts(2.5, 1)]
    assert attempt_times == [0, 1, 2, 3]


def test_leaving_the_loop_does_not_sleep(manual_clock):
    for _ in attempts(10, 1):
        break
    assert manual_clock.time == 0


@pytest.mark.rerun_if_cpu_starved(reason="compares the time until the wait is interrupted with 20 s")
def test_a_signal_that_is_delivered_to_a_worker_thread_interrupts_the_wait() -> None:
    released = threading.Event()

    def block(_: int) -> None:
        time.sleep(0.3)  # until the main thread waits
        signal.pthread_kill(threading.get_ident(), signal.SIGTERM)
        released.wait(30)

    started = time.monotonic()
    with pytest.raises(interrupt.Interrupted), interrupt.graceful_shutdown():
        map_in_threads(block, [1], threads=1)
    released.set()
    assert time.monotonic() - started < 20
