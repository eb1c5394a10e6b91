from __future__ import annotations

import threading
from collections.abc import Iterator

import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.testing import Chaos


@pytest.fixture
def chaos(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Chaos:
    """Return a `Chaos` without a cluster, whose clients wait less and tolerate a busy test machine."""
    monkeypatch.setattr("evenkeel.testing.clients.MIN_WARM_UP_S", 1.0)
    monkeypatch.setattr("evenkeel.chaos.clients.functions.read_back.RETRY_S", 0.0)
    monkeypatch.setattr("evenkeel.chaos.clients.functions.schedule.RESOLUTION_S", 60.0)
    return Chaos(Settings(profile="kind"), request)


@pytest.fixture
def never() -> Iterator[threading.Event]:
    """Return an event that is set only after the test."""
    event = threading.Event()
    yield event
    event.set()
