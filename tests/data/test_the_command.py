"""`evenkeel data`: what it says and its exit codes, with a real Redis."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator
from pathlib import Path

import pytest
from typer.testing import CliRunner, Result

from evenkeel.cli.main import app_of
from evenkeel.data import catalogue
from evenkeel.data.catalogue import find
from evenkeel.data.system import DataError, address
from tests.data import servers
from tests.data.histories import acknowledged, found, history

PASSED, FAILED, BAD_INPUT, NOT_JUDGED = 0, 1, 4, 5


def evenkeel(*arguments: str | Path) -> Result:
    return CliRunner().invoke(app_of(["data"]), ["data", *map(str, arguments)])


@pytest.fixture
def url() -> Iterator[str]:
    pytest.importorskip("redis", reason="redis is not installed: the extra `redis`")
    with servers.folder() as home:
        started = servers.redis(home)
        yield f"redis://127.0.0.1:{started.port}"
        started.kill()


def test_a_check_without_a_fault_passes_and_its_verdict_can_be_made_again(url: str, tmp_path: Path) -> None:
    checked = evenkeel("check", url, "--for", "1s", "--run-dir", tmp_path, "-o", "json")
    assert checked.exit_code == PASSED, checked.output
    said = json.loads(checked.stdout)
    assert said["verdict"] == "pass"
    again = evenkeel("judge", said["history"], "-o", "json")
    assert json.loads(again.stdout) == said


def test_what_is_lost_is_said_and_fails(tmp_path: Path) -> None:
    said = evenkeel("judge", history(tmp_path, acknowledged(9), found(range(8))))
    assert said.exit_code == FAILED
    assert "1 acknowledged but lost, from" in said.output


def test_what_is_not_known_has_a_code_of_its_own(tmp_path: Path) -> None:
    assert evenkeel("judge", history(tmp_path, acknowledged(9))).exit_code == NOT_JUDGED


@pytest.mark.parametrize(
    ("url", "said"),
    [
        ("mongodb://db", "'mongodb://db' is not the URL of a system that can be checked"),
        ("redis://127.0.0.1:1", "redis://127.0.0.1:1 does not take a write: ConnectionError"),
        ("redis+sentinel://127.0.0.1", "name what the sentinels watch"),
    ],
)
def test_a_url_that_leads_nowhere_is_one_line(url: str, said: str, tmp_path: Path) -> None:
    pytest.importorskip("redis", reason="redis is not installed: the extra `redis`")
    checked = evenkeel("check", url, "--run-dir", tmp_path)
    assert checked.exit_code == BAD_INPUT
    assert said in checked.output
    assert len(checked.output.splitlines()) == 1


def test_a_missing_client_library_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    def without(*_: object) -> None:
        raise ImportError("No module named 'redis'")

    monkeypatch.setattr(catalogue.every()["redis"], "__init__", without)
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
    assert address(url) == shown


def test_a_url_from_the_environment_stays_off_the_command_line(url: str, tmp_path: Path) -> None:
    environment = {**os.environ, "EVENKEEL_DATA": url}
    arguments = ["data", "check", "--for", "1s", "--run-dir", str(tmp_path)]
    assert CliRunner().invoke(app_of(["data"]), arguments, env=environment).exit_code == PASSED
