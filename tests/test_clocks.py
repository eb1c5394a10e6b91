"""The simulated clock skips idle time, and only idle time."""

from __future__ import annotations

import hashlib
import subprocess
import sys
import threading
import time
from urllib.request import urlopen

import pytest

from evenkeel.base.timing import clock
from tests.chaos.fake_api import FakeApi
from tests.clocks import later

pytestmark = [
    pytest.mark.integration(simulated=True),
    pytest.mark.skipif(sys.platform != "linux", reason="the simulated clock needs /proc"),
]


@pytest.fixture
def ticking():
    """Keep a wake-up pending, so that the clock jumps whenever it may."""
    stop = threading.Event()

    def tick():
        while not clock.wait(stop, 1000):
            pass

    thread = threading.Thread(target=tick)
    thread.start()
    yield
    stop.set()
    thread.join()


def test_threads_wake_in_the_order_of_their_times_after_hours():
    start, woken = clock.now(), []
    for hours in (3, 1, 2):
        later(hours * 3600, lambda: woken.append(round((clock.now() - start) / 3600, 3)))
    clock.sleep(4 * 3600)
    assert woken == [1, 2, 3]


def test_a_wait_ends_with_its_event_or_its_timeout():
    start, event = clock.now(), threading.Event()
    later(90, event.set)
    assert (clock.wait(event, 60), clock.wait(event, 60)) == (False, True)
    assert clock.now() - start == pytest.approx(90, abs=0.01)


@pytest.mark.parametrize(
    "work",
    [
        lambda: sum(number for number in range(500_000)),
        lambda: hashlib.pbkdf2_hmac("sha256", b"", b"", 100_000),
        lambda: subprocess.run(["sleep", "0.05"], check=True),
    ],
    ids=["with the GIL", "without the GIL", "in a program"],
)
def test_work_takes_no_time(ticking, work):
    start = clock.now()
    threads = [threading.Thread(target=work) for _ in range(3)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert clock.now() - start < 1


def test_a_request_takes_only_the_time_that_its_server_sleeps(ticking):
    with FakeApi() as api:
        api.before_request["GET /version"] = lambda: clock.sleep(5)
        start = clock.now()
        for _ in range(200):
            urlopen(f"{api.url}/version").close()
        assert clock.now() - start == pytest.approx(5, abs=0.1)


def test_the_clock_is_no_faster_than_a_child_process(ticking):
    started = time.monotonic()
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE):
        clock.sleep(0.3)
        assert time.monotonic() - started > 0.2
