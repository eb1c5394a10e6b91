"""Fixtures for whole experiments on the simulated cluster, with a real prober process that tests can signal."""

from __future__ import annotations

import os
import signal
import threading
from collections.abc import Callable, Iterator
from pathlib import Path

import msgspec
import pytest

from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.clients.probes import probes
from evenkeel.chaos.context.settings import Settings
from tests.chaos.clients.prober.local_server import LocalServer
from tests.chaos.conftest import api as api
from tests.chaos.conftest import quick as quick
from tests.chaos.conftest import settings as settings
from tests.chaos.conftest import state as state
from tests.chaos.fake_api import PODS, FakeApi

OnInjection = Callable[[Callable[[], None]], None]


_probers: list[Prober] = []


class _TrackedProber(Prober):
    def start(self) -> None:
        _probers[:] = [self]
        super().start()


@pytest.fixture(autouse=True)
def track_prober(monkeypatch: pytest.MonkeyPatch) -> None:
    """Record the experiment's prober for `current_prober`."""
    monkeypatch.setattr(probes, "Prober", _TrackedProber)


def current_prober() -> Prober:
    """Return the prober of the running experiment."""
    [prober] = _probers
    return prober


def signal_prober(*signums: signal.Signals, first_s: float = 0.0, apart_s: float = 0.0) -> None:
    """Send signals to the running experiment's prober without blocking.

    The first is sent after `first_s` seconds and the others `apart_s` seconds apart.
    """
    prober = current_prober()
    for index, signum in enumerate(signums):
        delay_s = first_s + index * apart_s
        if delay_s:
            threading.Timer(delay_s, _send, args=(prober, signum)).start()
        else:
            _send(prober, signum)


def _send(prober: Prober, signum: signal.Signals) -> None:
    """Signal the prober only while it is alive, because its PID may be reused afterwards."""
    if prober.alive and prober.pid is not None:
        os.kill(prober.pid, signum)


@pytest.fixture
def on_injection(api: FakeApi) -> OnInjection:
    """Return a function that registers a callback to run while the pod's DELETE request is served."""

    def register(callback: Callable[[], None]) -> None:
        api.before_request[f"DELETE {PODS}/web-0"] = callback

    return register


@pytest.fixture
def application() -> Iterator[LocalServer]:
    """Yield an application server whose responses the test controls."""
    with LocalServer() as running:
        yield running


@pytest.fixture
def app_settings(settings: Settings, application: LocalServer) -> Settings:
    """Return settings that probe the `application` fixture."""
    return msgspec.structs.replace(settings, app_url=application.url)


@pytest.fixture
def lenient_settings(settings: Settings, tmp_path: Path) -> Settings:
    """Return settings with recovery objectives of 20 s, so that a busy machine does not cause a failure."""
    policy = tmp_path / "patient.yaml"
    policy.write_text("extends: lab\nbudgets: {F-01: {'*': 20, app: 20, replacement-ready: 20}}\n")
    return msgspec.structs.replace(settings, policy=str(policy))


@pytest.fixture
def half_second_settings(settings: Settings, tmp_path: Path) -> Settings:
    """Return settings with a limit of 0.5 s. With 0 s, one probe that is in flight at a signal would decide."""
    policy = tmp_path / "half-second.yaml"
    policy.write_text("extends: lab\nbudgets: {F-01: {app: 0.5}}\n")
    return msgspec.structs.replace(settings, policy=str(policy))
