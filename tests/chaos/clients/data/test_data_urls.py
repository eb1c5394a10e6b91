"""Tests of the URL of `--data`."""

from __future__ import annotations

from pathlib import Path

import pytest
from typer.testing import CliRunner, Result

from evenkeel.chaos.clients.data import catalogue
from evenkeel.chaos.clients.data.catalogue import find
from evenkeel.chaos.clients.data.system import DataError, display_url
from evenkeel.chaos.clients.data.workload import DataWorkload
from evenkeel.cli.main import build_app

pytestmark = pytest.mark.integration


BAD_INPUT = 4


def evenkeel(*arguments: str | Path) -> Result:
    return CliRunner().invoke(build_app([str(arguments[0])]), list(map(str, arguments)))


@pytest.mark.parametrize(
    ("url", "message"),
    [
        ("mongodb://db", "'mongodb://db' is not the URL of a supported data store"),
        ("redis://127.0.0.1:1", "redis://127.0.0.1:1 does not accept writes: ConnectionError"),
        ("redis+sentinel://127.0.0.1", "name the service that the sentinels monitor"),
    ],
)
def test_unusable_url_gives_a_one_line_error(url: str, message: str) -> None:
    pytest.importorskip("redis", reason="redis is not installed: the extra `redis`")
    with pytest.raises(DataError, match=message) as raised:
        DataWorkload(url, 1).start()
    assert len(str(raised.value).splitlines()) == 1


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


def test_url_can_be_given_in_the_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("EVENKEEL_DATA", "mongodb://db")
    result = evenkeel("prove", "--fault=pod-kill", "--dry-run", "--context=absent")
    assert result.exit_code == BAD_INPUT
    assert "mongodb://db" in result.output
