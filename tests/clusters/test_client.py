"""Reading an API with the credentials of a kubeconfig."""

from __future__ import annotations

from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from typing import Any

import pytest
import yaml
from urllib3.exceptions import SSLError

from evenkeel.clusters.cluster import ClusterError
from evenkeel.clusters.kubeconfig import KubeconfigCluster
from evenkeel.kube.client import Client, connect
from evenkeel.kube.rest import Rest, RestError


@pytest.fixture
def api() -> Iterator[tuple[str, list[dict[str, str]]]]:
    """The address of a server that answers everything, and the headers of what it was asked."""
    asked: list[dict[str, str]] = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            asked.append({name.lower(): value for name, value in self.headers.items()})
            self.send_response(200)
            self.send_header("Content-Length", "2")
            self.end_headers()
            self.wfile.write(b"{}")

        def log_message(self, *_: Any) -> None:
            pass

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    Thread(target=server.serve_forever, daemon=True).start()
    yield f"http://127.0.0.1:{server.server_port}", asked
    server.shutdown()
    server.server_close()


def opened(directory: Path, server: dict[str, Any], user: dict[str, Any]) -> Client:
    content = {
        "current-context": "here",
        "contexts": [{"name": "here", "context": {"cluster": "c", "user": "u"}}],
        "clusters": [{"name": "c", "cluster": server}],
        "users": [{"name": "u", "user": user}],
    }
    file = directory / "kubeconfig"
    file.write_text(yaml.safe_dump(content))
    return connect(KubeconfigCluster.open(file, None))


def test_a_token_is_sent(api: tuple[str, list[dict[str, str]]], tmp_path: Path) -> None:
    address, asked = api
    found = opened(tmp_path, {"server": address}, {"token": "t0ken"})
    assert found.ask("GET", "/version", {"Accept": "application/json"}, (1, 1)).body == b"{}"
    assert (asked[0]["authorization"], asked[0]["accept"]) == ("Bearer t0ken", "application/json")


def test_a_token_file_is_found_beside_the_kubeconfig(api: tuple[str, list[dict[str, str]]], tmp_path: Path) -> None:
    address, asked = api
    (tmp_path / "token").write_text("from-file\n")
    opened(tmp_path, {"server": address}, {"tokenFile": "token"}).ask("GET", "/", {}, (1, 1))
    assert asked[0]["authorization"] == "Bearer from-file"


def test_a_token_file_that_is_replaced_is_read_again(
    api: tuple[str, list[dict[str, str]]], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """As the kubelet replaces that of a pod, long before it expires; for a moment there may be none."""
    monkeypatch.setattr("evenkeel.kube.connection.login.REREAD_S", 0.0)
    monkeypatch.setattr("evenkeel.kube.connection.credentials.RETRY_S", (0.0,))
    address, asked = api
    (tmp_path / "token").write_text("first")
    client = opened(tmp_path, {"server": address}, {"tokenFile": "token"})
    (tmp_path / "token").unlink()
    client.ask("GET", "/", {}, (1, 1))
    (tmp_path / "token").write_text("second")
    client.ask("GET", "/", {}, (1, 1))
    assert [one["authorization"] for one in asked] == ["Bearer first", "Bearer second"]


def test_no_credentials_are_none(api: tuple[str, list[dict[str, str]]], tmp_path: Path) -> None:
    address, asked = api
    opened(tmp_path, {"server": address}, {}).ask("GET", "/", {}, (1, 1))
    assert "authorization" not in asked[0]


def test_a_certificate_that_is_none_is_refused_by_the_name_of_the_kubeconfig(tmp_path: Path) -> None:
    with pytest.raises(ClusterError, match=str(tmp_path / "kubeconfig")):
        opened(tmp_path, {"server": "https://127.0.0.1:1", "certificate-authority-data": "bm9uc2Vuc2U="}, {})


def test_reading_is_tried_again_when_a_balancer_ends_a_connection_that_just_begins(
    api: tuple[str, list[dict[str, str]]], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """As it does for a moment when an API server has failed."""
    client, ended = opened(tmp_path, {"server": api[0]}, {}), [SSLError("EOF occurred in violation of protocol")]
    send = client.send

    def sent(*arguments: Any) -> Any:
        if ended:
            raise ended.pop()
        return send(*arguments)

    monkeypatch.setattr(client, "send", sent)
    assert Rest(client).request("GET", "/version") == b"{}"
    ended.append(SSLError("EOF occurred in violation of protocol"))
    with pytest.raises(RestError, match="DELETE /version: no answer"):
        Rest(client).request("DELETE", "/version")
