"""`--data`: a real Redis is written to while a pod of a simulated cluster is killed."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import msgspec
import pytest

from evenkeel.chaos import runner
from evenkeel.chaos.procedure import ending
from evenkeel.chaos.result import Check, Result
from evenkeel.chaos.settings import Settings
from tests.chaos.fake_api import PODS, FakeApi
from tests.data import servers
from tests.data.servers import Server

client = pytest.importorskip("redis", reason="redis is not installed: the extra `redis`")
KILLED = f"DELETE {PODS}/web-0"


@pytest.fixture
def cache() -> Iterator[Server]:
    with servers.folder() as home:
        started = servers.redis(home, "--requirepass", "secret-word")
        yield started
        started.kill()


@pytest.fixture
def writing(settings: Settings, cache: Server) -> Settings:
    return msgspec.structs.replace(settings, data=f"redis://:secret-word@127.0.0.1:{cache.port}")


def about_data(result: Result) -> Check:
    return next(check for check in result.checks if check.name == ending.DATA)


def test_a_system_that_keeps_its_writes_passes_and_its_history_is_kept(writing: Settings) -> None:
    result = runner.run("pod-kill", writing)
    check = about_data(result)
    assert check.verdict == "pass", check.message
    assert "every acknowledged write is there, once and in order" in check.message
    assert "secret-word" not in msgspec.json.encode(result).decode() + repr(writing)
    history = next(Path(writing.run_directory).glob("*.data.gz"))
    assert history.name in check.message


def test_a_system_that_loses_its_writes_fails_the_experiment(api: FakeApi, writing: Settings, cache: Server) -> None:
    with client.Redis(port=cache.port, password="secret-word") as asked:
        api.meanwhile[KILLED] = lambda: asked.flushall()
        result = runner.run("pod-kill", writing)
    assert result.verdict == "fail"
    assert "acknowledged but lost" in result.reason


def test_nothing_is_broken_when_the_system_takes_no_writes(api: FakeApi, settings: Settings) -> None:
    nobody = msgspec.structs.replace(settings, data=f"redis://127.0.0.1:{servers.free_port()}")
    result = runner.run("pod-kill", nobody)
    assert result.verdict == "unknown"
    assert "does not take a write: ConnectionError" in result.reason
    assert KILLED not in api.changed
