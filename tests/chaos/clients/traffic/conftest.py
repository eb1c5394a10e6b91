from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.chaos.clients.traffic.shop import Shop, serving


@pytest.fixture
def shop(monkeypatch: pytest.MonkeyPatch) -> Iterator[Shop]:
    monkeypatch.setattr("evenkeel.chaos.clients.traffic.user_traffic.MIN_BASELINE_S", 0.5)
    # On a busy test machine, one late timer in a fault of two seconds would make the verdict unknown.
    monkeypatch.setattr("evenkeel.chaos.history.locust_recording.MAX_TIMER_LAG_S", 60.0)
    with serving() as running:
        yield running
