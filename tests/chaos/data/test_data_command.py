"""Tests of the output and exit codes of `evenkeel prove --watch`, with a real Redis."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator
from pathlib import Path

import pytest
from typer.testing import CliRunner, Result

from evenkeel.chaos.clients.data import catalogue
from evenkeel.chaos.clients.data.catalogue import find
from evenkeel.chaos.clients.data.system import DataError, display_url
from evenkeel.cli.main import build_app
from tests.chaos.data import servers
from tests.chaos.data.histories import acknowledged, history, stored

pytestmark = pytest.mark.integration


PASSED, FAILED, BAD_INPUT, UNKNOWN = 0, 1, 4, 5


def evenkeel(*arguments: str | Path) -> Result:
    return CliRunner().invoke(build_app([str(arguments[0])]), list(map(str, arguments)))


@pytest.fixture
def url() -> Iterator[str]:
    pytest.importorskip("redis", reason="redis is not installed: the extra `redis`")
    with servers.folder() as home:
        started = servers.redis(home)
        yield f"redis://127.0.0.1:{started.port}"
        started.kill()


def test_check_without_a_fault_passes_and_judge_reproduces_the_result(url: str, tmp_path: Path) -> None:
    checked = evenkeel("prove", "--data", url, "--watch", "1s", "--run-dir", tmp_path, "-o", "json")
    assert checked.exit_code == PASSED, checked.output
    report = json.loads(checked.stdout)
    assert report["verdict"] == "pass"
    again = evenkeel("report", "writes", report["history"], "-o", "json")
    assert json.loads(again.stdout) == report


def test_lost_write_is_reported_and_exits_with_1(tmp_path: Path) -> None:
    result = evenkeel("report", "writes", history(tmp_path, acknowledged(9), stored(range(8))))
    assert result.exit_code == FAILED
    assert "1 acknowledged but lost, from" in result.output


def test_unknown_verdict_exits_with_5(tmp_path: Path) -> None:
    assert evenkeel("report", "writes", history(tmp_path, acknowledged(9))).exit_code == UNKNOWN


@pytest.mark.parametrize(
    ("url", "message"),
    [
        ("mongodb://db", "'mongodb://db' is not the URL of a supported data store"),
        ("redis://127.0.0.1:1", "redis://127.0.0.1:1 does not accept writes: ConnectionError"),
        ("redis+sentinel://127.0.0.1", "name the service that the sentinels monitor"),
    ],
)
def test_unusable_url_gives_a_one_line_error(url: str, message: str, tmp_path: Path) -> None:
    pytest.importorskip("redis", reason="redis is not installed: the extra `redis`")
    checked = evenkeel("prove", "--watch=30s", "--data", url, "--run-dir", tmp_path)
    assert checked.exit_code == BAD_INPUT
    assert message in checked.output
    assert len(checked.output.splitlines()) == 1


def test_a_missing_client_library_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    def raise_import_error(*_: object) -> None:
        raise ImportError("No module named 'redis'")

    monkeypatch.setattr(catalogue.systems_by_scheme()["redis"], "__init__", raise_import_error)
    with pytest.raises(DataError, match=r"pip install '\.\[redis\]'"):
        find("redis://cache")


@pytest.mark.parametrize(
    ("url", "shown"),
    [
        ("postgres://shop:s3cret@a:5432,b:5433/shop?sslmode=require", "postgres://a:5432,b:5433/shop"),
        ("redis://:s3cret@cache/0?password=s3cret", "redis://cache/0"),
        ("redis://:s3/cret@cache/0", "(hidden)"),
        ("amqp://u:s3@cret@mq/", "amqp://mq/"),
        ("s3cret@db", "(hidden)"),
    ],
)
def test_no_credential_is_shown(url: str, shown: str) -> None:
    assert display_url(url) == shown


def test_url_can_be_given_in_the_environment(url: str, tmp_path: Path) -> None:
    environment = {**os.environ, "EVENKEEL_DATA": url}
    arguments = ["prove", "--watch", "1s", "--run-dir", str(tmp_path)]
    assert CliRunner().invoke(build_app(["prove"]), arguments, env=environment).exit_code == PASSED
