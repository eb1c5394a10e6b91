"""The calls of a journey can overlap, and it shows to which ports it connects."""

from __future__ import annotations

import asyncio
import socket
import threading
from collections.abc import Callable

import pytest

from evenkeel.base.timing import clock
from evenkeel.chaos.clients.functions import burst
from evenkeel.chaos.clients.functions.journeys import Journey
from evenkeel.testing import eventually

pytestmark = pytest.mark.integration(simulated=True)


def test_a_burst_is_bounded_and_the_work_of_its_calls_is_checked(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(burst, "RATE", 1000)
    entered, released = threading.Semaphore(0), threading.Event()

    def order() -> Callable[[], bool]:
        entered.release()
        released.wait()
        return lambda: False

    journey = Journey(order, rate=0.001, timeout_s=60)
    journey.start()
    try:
        calls = journey.burst()
        assert all(entered.acquire(timeout=30) for _ in range(1 + burst.AT_ONCE))
        clock.sleep(0.3)
        assert not entered.acquire(blocking=False)
        released.set()
        assert calls.errors() == []
        eventually(lambda: bool(journey.history(0).calls), within_s=30)
    finally:
        released.set()
        journey.stop()
    assert (len(journey.history(0).calls), journey.settle(clock.now(), 0).lost) == (1, 1 + burst.CALLS)


def test_a_stopped_burst_begins_no_further_call() -> None:
    made: list[None] = []
    calls = burst.Burst(lambda: made.append(None), 5, lambda _: "")
    calls.stop()
    assert (calls.errors(), len(made) < burst.CALLS) == ([], True)


def test_each_journey_records_only_the_ports_of_its_own_connections() -> None:
    with socket.create_server(("127.0.0.1", 0)) as first, socket.create_server(("127.0.0.1", 0)) as second:

        def plain() -> None:
            socket.create_connection(first.getsockname()).close()

        async def awaited() -> None:
            _, writer = await asyncio.open_connection(*second.getsockname())
            writer.close()

        journeys = [Journey(plain), Journey(awaited)]
        for journey in journeys:
            journey.start()
        try:
            eventually(lambda: all(journey.history(0).calls for journey in journeys), within_s=30)
        finally:
            for journey in journeys:
                journey.stop()
        assert [journey.ports for journey in journeys] == [{first.getsockname()[1]}, {second.getsockname()[1]}]
