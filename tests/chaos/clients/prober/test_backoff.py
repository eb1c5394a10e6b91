"""The pause after status 429 grows while a rate limit keeps refusing."""

from __future__ import annotations

from contextlib import closing
from urllib.request import urlopen

import pytest

from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.clients.backoff import CALM_S, Backoff
from evenkeel.chaos.clients.functions.journeys import Journey
from tests.chaos.clients.prober.test_inside import Server


def test_the_pause_doubles_up_to_its_maximum_and_starts_anew_after_a_calm_time():
    backoff, now, pauses = Backoff(), 0, []
    for calm_s in (*[0] * 7, CALM_S + 1):
        now += calm_s
        backoff.refused(now)
        backoff.refused(now + 0.1)
        pauses.append(next(seconds for seconds in range(99) if not backoff.is_paused(now + seconds)))
        now += pauses[-1]
    assert pauses == [1, 2, 4, 8, 16, 32, 32, 1]


@pytest.mark.integration(waits=True)
def test_a_journey_pauses_after_429_and_has_no_failure():
    made = []

    def buy():
        made.append(None)
        urlopen(f"http://127.0.0.1:{server.port}/", timeout=5).close()

    with closing(Server(b"HTTP/1.1 429 X\r\nContent-Length: 0\r\n\r\n")) as server:
        journey = Journey(buy, rate=20, backoff=Backoff())
        journey.start()
        wait_until(lambda: len(journey.schedule.throttled) >= 10, 20)
        journey.stop()
    assert len(made) < 5 < len(journey.schedule.throttled)
    assert journey.history(0).calls == []
