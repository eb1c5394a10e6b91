"""The pause after status 429 grows while a rate limit keeps refusing."""

from __future__ import annotations

from evenkeel.chaos.clients.backoff import CALM_S, Backoff


def test_the_pause_doubles_up_to_its_maximum_and_starts_anew_after_a_calm_time():
    backoff, now, pauses = Backoff(), 0, []
    for calm_s in (*[0] * 7, CALM_S + 1):
        now += calm_s
        backoff.refused(now)
        backoff.refused(now + 0.1)
        pauses.append(next(seconds for seconds in range(99) if not backoff.is_paused(now + seconds)))
        now += pauses[-1]
    assert pauses == [1, 2, 4, 8, 16, 32, 32, 1]
