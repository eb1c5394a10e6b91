"""`chaos.client` calls the author's function, whatever that does."""

from __future__ import annotations

import asyncio
import ctypes
import itertools
import signal
import subprocess
import sys
import threading
from collections.abc import Callable
from contextlib import closing, suppress
from functools import partial
from http.client import HTTPConnection

import pytest
from msgspec.structs import replace

from evenkeel.base.timing import clock
from evenkeel.chaos.context.settings import Settings
from evenkeel.testing import Chaos, eventually
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(simulated=True)

Failed = pytest.fail.Exception
SERVER = """
import http.server
server = http.server.HTTPServer(("127.0.0.1", 0), http.server.BaseHTTPRequestHandler)
print(server.server_port, flush=True)
server.serve_forever()
"""


def only_third(action: Callable[[], object]) -> Callable[[], object]:
    numbers = itertools.count(1)
    return lambda: action() if next(numbers) == 3 else None


async def on_the_loop(action: Callable[[], object]) -> object:
    return action()


def refuse() -> None:
    raise ConnectionError("postgres://app:hunter2@db/shop")


@pytest.mark.parametrize("is_async", [False, True])
@pytest.mark.parametrize(
    ("action", "failed"), [(refuse, 1), (pytest.fail, 1), (sys.exit, 1), (bool, 1), (int, 0), (list, 0)]
)
def test_an_exception_or_false_is_a_failure(
    chaos: Chaos, action: Callable[[], object], failed: int, is_async: bool
) -> None:
    call = only_third(action)
    with chaos.client(partial(on_the_loop, call) if is_async else call, rate=100) as calls:
        eventually(lambda: calls.succeeded > 3, within_s=30)
    assert calls.failed == failed
    assert "hunter2" not in f"{calls} {calls.errors}"


@pytest.mark.parametrize("kind", ["plain", "async", "blocks the loop"])
def test_a_call_that_never_returns_fails_and_the_calls_go_on(chaos: Chaos, never: threading.Event, kind: str) -> None:
    call = only_third(partial(asyncio.sleep, 999) if kind == "async" else never.wait)
    with chaos.client(call if kind == "plain" else lambda: on_the_loop(call), rate=50, timeout_s=0.5) as calls:
        eventually(lambda: calls.failed, within_s=30)
        eventually(calls.succeeding, within_s=30)
    assert calls.max_outage_s >= 0.5


def test_hanging_calls_use_a_bounded_number_of_threads(
    chaos: Chaos, never: threading.Event, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("evenkeel.chaos.clients.functions.caller.MAX_THREADS", 3)
    broken, hanging = threading.Event(), []

    def call() -> None:
        if broken.is_set():
            hanging.append(threading.get_ident())
            never.wait()

    with chaos.client(call, rate=50, timeout_s=0.2) as calls:
        broken.set()
        eventually(lambda: calls.failed > 10, within_s=30)
    assert len(hanging) == 3


def test_slow_calls_stay_in_one_thread_and_end_with_the_block(chaos: Chaos) -> None:
    threads = []

    def call() -> None:
        clock.sleep(0.05)
        threads.append(threading.current_thread())

    with chaos.client(call, rate=100) as calls:
        eventually(lambda: len(threads) > 4, within_s=30)
    eventually(lambda: not threads[0].is_alive(), within_s=30)
    assert (len(set(threads)), calls.succeeded, calls.success_rate) == (1, len(threads) - 1, 1)


@pytest.mark.integration(waits=True)
def test_an_async_client_runs_while_the_loop_of_an_async_test_stands_still(chaos: Chaos) -> None:
    async def test() -> bool:
        with chaos.client(lambda: asyncio.sleep(0.01)) as calls:
            return calls.succeeding()

    assert asyncio.run(test())


@pytest.mark.parametrize(
    ("call", "error"), [(refuse, "ConnectionError"), (lambda: (yield), "generator"), (lambda: map(str, [1]), "map")]
)
def test_a_client_that_does_not_work_fails_before_its_block(
    chaos: Chaos, call: Callable[[], object], error: str
) -> None:
    with pytest.raises(Failed, match=error), chaos.client(call, timeout_s=1):
        raise AssertionError


def test_the_warm_up_is_no_measurement(chaos: Chaos) -> None:
    with chaos.client(list, rate=0.001) as calls:
        pass
    with pytest.raises(Failed, match="no call"):
        assert calls.failed == 0


def test_an_earlier_success_does_not_make_a_client_succeeding(chaos: Chaos) -> None:
    broken = threading.Event()
    with chaos.client(lambda: not broken.is_set(), rate=2) as calls:
        broken.set()
        assert not calls.succeeding()
        broken.clear()
    assert calls.max_outage_s > 0  # one more call has seen the end
    with pytest.raises(Failed):
        calls.succeeding()


def test_a_client_of_which_every_third_call_fails_is_never_succeeding(chaos: Chaos) -> None:
    outcomes = itertools.cycle([True, True, False])
    with chaos.client(lambda: next(outcomes)) as calls:
        assert not any(calls.succeeding() for _ in range(6))


def test_an_interruption_does_not_wait_for_a_call(chaos: Chaos, never: threading.Event) -> None:
    hangs = threading.Event()
    call = only_third(lambda: (hangs.set(), never.wait()))
    with suppress(KeyboardInterrupt), chaos.client(call, timeout_s=999) as calls:
        hangs.wait(30)
        raise KeyboardInterrupt
    with pytest.raises(Failed, match="in flight"):
        assert calls.failed == 0


@pytest.mark.integration(waits=True)
def test_a_client_that_could_not_run_does_not_claim_that_nothing_failed(request: pytest.FixtureRequest) -> None:
    with Chaos(Settings(), request).client(list) as calls:
        ctypes.PyDLL(None).usleep(1_300_000)  # holds the interpreter's lock
        assert calls.succeeding()
    assert calls.max_outage_s >= 1.3
    with pytest.raises(Failed, match="did not run"):
        assert calls.failed == 0


@pytest.mark.timed
@pytest.mark.parametrize("timeout_s", [0.6, 5])
@pytest.mark.integration(waits=True)
def test_the_outage_is_as_long_as_a_real_server_was_stopped(chaos: Chaos, timeout_s: float) -> None:
    def get() -> None:
        with closing(HTTPConnection("127.0.0.1", port)) as connection:
            connection.request("GET", "/")
            connection.getresponse().read()

    with subprocess.Popen([sys.executable, "-c", SERVER], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as server:
        try:
            assert server.stdout
            port = int(server.stdout.readline())
            with chaos.client(get, rate=20, timeout_s=timeout_s) as calls:
                server.send_signal(signal.SIGSTOP)
                stopped = clock.now()
                clock.sleep(2)
                stopped_s = clock.now() - stopped
                server.send_signal(signal.SIGCONT)
                eventually(calls.succeeding, within_s=30)
        finally:
            server.kill()
    assert stopped_s - 0.05 <= calls.max_outage_s < stopped_s + 0.5
    assert bool(calls.failed) == (timeout_s < 2)


@pytest.mark.usefixtures("chaos")
def test_clients_around_and_within_a_fault(api: FakeApi, settings: Settings, request: pytest.FixtureRequest) -> None:
    chaos = Chaos(settings, request)
    with chaos.client(lambda: not api.cordoned()) as around, chaos.fault("node-drain") as drain:
        with pytest.raises(Failed, match="too late"), chaos.client(list):
            pass
        drain.wait_for_recovery()
        with chaos.client(refuse) as within:
            assert not around.succeeding()
        with pytest.raises(Failed, match="TypeError"), chaos.client(partial(len), timeout_s=1):
            pass
    assert around.during(drain).succeeded == within.succeeded == 0
    assert around.during(drain).failed == around.failed > 0
    assert around.during(drain).max_outage_s > drain.times.rollback_started - drain.times.proven


def test_an_outage_that_only_a_client_sees_stops_the_fault(
    api: FakeApi, settings: Settings, request: pytest.FixtureRequest
) -> None:
    chaos = Chaos(replace(settings, stop_after_outage=2), request)
    client = chaos.client(lambda: not api.cordoned(), name="search")
    with pytest.raises(Failed, match="search has been out"), client, chaos.fault("node-drain"):
        clock.sleep(30)
    assert api.cordoned() == []


@pytest.mark.usefixtures("chaos")
def test_a_client_that_ends_before_the_recovery_has_no_figures(
    settings: Settings, request: pytest.FixtureRequest
) -> None:
    chaos = Chaos(settings, request)
    with chaos.fault("pod-kill", start=False) as kill, chaos.client(list) as calls:
        kill.start()
    with pytest.raises(Failed, match="too early"):
        assert calls.failed == 0
