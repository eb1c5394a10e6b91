"""Requests are retried where that is safe. A DELETE then removes only the intended object."""

from __future__ import annotations

import json
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from evenkeel.kube.client import Client
from evenkeel.kube.rest import ConnectionClosedError, Rest, RestError

pytestmark = pytest.mark.usefixtures("manual_clock")

POD_PATH = "/api/v1/namespaces/shop/pods/db-0"


class FakeApiServer:
    """A fake API server with one pod.

    It closes the connection of the first `connections_to_close` requests without a response. If `processed` is true, it
    carries out those requests first.
    """

    def __init__(self) -> None:
        self.uid: str | None = "first"
        self.successor: str | None = None
        self.connections_to_close = 0
        self.processed = True
        self.request_count = 0
        self.statuses: list[int] = []  # of the next requests other than a DELETE
        self.source_ports: set[int] = set()
        api = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_DELETE(self) -> None:
                precondition_uid = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["preconditions"][
                    "uid"
                ]
                api.request_count += 1
                should_close = api.request_count <= api.connections_to_close
                status = api.delete(precondition_uid) if api.processed or not should_close else 0
                if should_close:
                    self.close_connection = True
                    return
                self.respond(status)

            def do_GET(self) -> None:
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                api.request_count += 1
                api.source_ports.add(self.client_address[1])
                if api.request_count <= api.connections_to_close:
                    self.close_connection = True
                    return
                self.respond(api.statuses.pop(0))

            def do_POST(self) -> None:
                self.do_GET()

            def respond(self, status: int) -> None:
                self.send_response(status)
                self.send_header("Content-Length", "0")
                self.end_headers()

            def log_message(self, *_: object) -> None:
                pass

        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.server.serve_forever, args=[0.01], daemon=True).start()

    def delete(self, precondition_uid: str) -> int:
        if self.uid is None:
            return 404
        if self.uid != precondition_uid:
            return 409
        self.uid = self.successor
        return 200


@pytest.fixture
def api() -> Iterator[FakeApiServer]:
    api = FakeApiServer()
    yield api
    api.server.shutdown()
    api.server.server_close()


@pytest.fixture
def rest(api: FakeApiServer) -> Rest:
    return Rest(Client({"server": f"http://127.0.0.1:{api.server.server_port}"}, {}))


@pytest.mark.parametrize("processed", [True, False], ids=["processed", "not processed"])
@pytest.mark.parametrize("successor", [None, "second"], ids=["nothing follows", "a successor of the same name"])
def test_an_object_is_deleted_once_when_the_first_connection_closes(
    processed: bool, successor: str | None, api: FakeApiServer, rest: Rest
) -> None:
    api.connections_to_close = 1
    api.processed = processed
    api.successor = successor
    rest.delete_by_uid(POD_PATH, "first", grace_s=0, missing_ok=False)
    assert (api.uid, api.request_count) == (successor, 2)


def test_a_second_closed_connection_raises_an_error(api: FakeApiServer, rest: Rest) -> None:
    api.connections_to_close = 2
    api.processed = False
    with pytest.raises(ConnectionClosedError, match="no response"):
        rest.delete_by_uid(POD_PATH, "first")
    assert api.uid == "first"


def test_a_replacement_with_another_uid_is_not_deleted(api: FakeApiServer, rest: Rest) -> None:
    api.uid = "second"
    with pytest.raises(RestError, match="409"):
        rest.delete_by_uid(POD_PATH, "first")
    assert (api.uid, api.request_count) == ("second", 1)


def test_only_a_read_is_retried_while_the_server_is_busy(api: FakeApiServer, rest: Rest) -> None:
    api.statuses = [429, 429, 200, 429, 201]
    rest.request("GET", POD_PATH)
    with pytest.raises(RestError, match="429"):
        rest.request("POST", f"{POD_PATH}/eviction")


def test_a_post_that_only_reads_is_retried_when_its_connection_closes(api: FakeApiServer, rest: Rest) -> None:
    api.connections_to_close, api.statuses = 2, [201]
    rest.request("POST", "/reviews", body={}, is_read=True)
    assert api.request_count == 3


@pytest.mark.parametrize(("keep_alive", "connections"), [(True, 1), (False, 3)])
def test_without_keep_alive_each_request_has_a_new_connection(
    keep_alive: bool, connections: int, api: FakeApiServer, rest: Rest
) -> None:
    api.statuses = [200] * 3
    for _ in range(3):
        Rest(rest.client, keep_alive=keep_alive).request("GET", POD_PATH)
    assert len(api.source_ports) == connections
