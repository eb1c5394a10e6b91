"""`--data`: a real Redis is written to while a pod of a simulated cluster is killed."""

from __future__ import annotations

import gzip
from collections.abc import Iterator
from pathlib import Path

import msgspec
import pytest
from msgspec.structs import replace

from evenkeel.base.ports import free_port
from evenkeel.chaos.checks import acknowledged_writes
from evenkeel.chaos.checks.judge import judge
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.history import history_file
from evenkeel.chaos.result import Check, Result
from tests.chaos.clients.data import servers
from tests.chaos.clients.data.histories import read, write
from tests.chaos.clients.data.servers import Server
from tests.chaos.fake_api import PODS, FakeApi

pytestmark = pytest.mark.integration(waits=True)


client = pytest.importorskip("redis", reason="redis is not installed: the extra `redis`")
KILLED = f"DELETE {PODS}/web-0"


@pytest.fixture
def redis_server() -> Iterator[Server]:
    with servers.folder() as home:
        started = servers.redis(home, "--requirepass", "secret-word")
        yield started
        started.kill()


@pytest.fixture
def data_settings(settings: Settings, redis_server: Server) -> Settings:
    return replace(settings, data_url=f"redis://:secret-word@127.0.0.1:{redis_server.port}")


def data_check(result: Result) -> Check:
    return next(check for check in result.checks if check.name == acknowledged_writes.DATA_CHECK_NAME)


def test_data_store_that_keeps_its_writes_passes_and_its_saved_writes_are_judged_again(data_settings: Settings) -> None:
    result = runner.run("pod-kill", data_settings)
    check = data_check(result)
    assert check.verdict == "pass", check.message
    assert "every acknowledged write is there, once and in order" in check.message
    assert "secret-word" not in msgspec.json.encode(result).decode() + repr(data_settings)
    path = Path(data_settings.run_directory, str(result.history))
    assert b"secret-word" not in gzip.decompress(path.read_bytes())

    history = history_file.load(path)
    assert data_check(judge(history, history.policy).result()) == check
    data, api_writes = history.data_writes, history.api_writes
    assert data is not None
    assert api_writes is not None
    for changed in (
        replace(history, data_writes=replace(data, stored=(data.stored or [])[1:])),
        replace(history, data_writes=replace(data, operations=[write(1, 0, 1), read(None, 2, 3)])),
        replace(history, api_writes=replace(api_writes, stored=api_writes.stored[1:])),
    ):
        history_file.save(changed, path)
        assert judge(history_file.load(path), history.policy).result().verdict == "fail"


def test_data_store_that_loses_writes_fails_the_experiment(
    api: FakeApi, data_settings: Settings, redis_server: Server
) -> None:
    with client.Redis(port=redis_server.port, password="secret-word") as connection:
        api.before_request[KILLED] = lambda: connection.flushall()
        result = runner.run("pod-kill", data_settings)
    assert result.verdict == "fail"
    assert "acknowledged but lost" in result.reason


def test_fault_is_not_injected_when_the_data_store_accepts_no_writes(api: FakeApi, settings: Settings) -> None:
    unreachable = replace(settings, data_url=f"redis://127.0.0.1:{free_port()}")
    result = runner.run("pod-kill", unreachable)
    assert result.verdict == "unknown"
    assert "does not accept writes: ConnectionError" in result.reason
    assert KILLED not in api.changed
