"""The client waits for an overloaded or unresponsive API server once, not on every request."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler
from pathlib import Path

import pytest
import yaml
from urllib3.exceptions import HTTPError

from evenkeel.kube import raw
from evenkeel.kube.client import Client
from tests.adversarial.input import hostile_server as server
from tests.cli.scheduled.test_adverse_conditions import busy

RequestPaths = list[str]


@contextmanager
def recording_client(
    folder: Path, answer: Callable[[BaseHTTPRequestHandler], None]
) -> Iterator[tuple[Client, RequestPaths]]:
    """A client, and the paths that it has asked for."""
    requests: RequestPaths = []

    def one(handler: BaseHTTPRequestHandler) -> None:
        requests.append(handler.path)
        answer(handler)

    with server.serving(folder, {"/well": lambda handler: server.send_json(handler, {}), "": one}) as kubeconfig:
        yield Client(yaml.safe_load(kubeconfig.read_text())["clusters"][0]["cluster"], {}), requests


def test_throttled_request_is_retried_only_until_the_first_timeout(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(raw, "BUSY_TIMEOUT_S", 1.5)
    with recording_client(tmp_path, busy) as (client, requests):
        assert [raw.get(client, f"/{number}").status for number in range(3)] == [429, 429, 429]
        assert requests == ["/0", "/0", "/1", "/2"]
        assert raw.get(client, "/well").status == 200
        raw.get(client, "/3")
        assert requests[4:] == ["/3", "/3"], "after a good answer there is patience again"


def test_unresponsive_server_gets_a_short_timeout(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(raw, "UNRESPONSIVE_AFTER_S", 0.5)
    monkeypatch.setattr(raw, "SHORT_TIMEOUT_S", (5.0, 0.1))
    with recording_client(tmp_path, lambda handler: time.sleep(2)) as (client, requests):
        for number in range(3):
            with pytest.raises(HTTPError):
                raw.get(client, f"/{number}", timeout_s=(5.0, 0.4))
        assert requests == ["/0", "/0", "/1", "/2"]
        assert raw.get(client, "/well", timeout_s=(5.0, 5.0)).status == 200
        assert not client.unresponsive
