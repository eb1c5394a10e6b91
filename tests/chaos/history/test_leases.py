"""Leases are polled, and a watch fills in the versions between two polls when the holder has changed."""

from __future__ import annotations

import json
import threading
from collections.abc import Iterator, Sequence
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qs, urlsplit

import pytest

from evenkeel.chaos.checks import single_leader
from evenkeel.chaos.history.leases import Election, ElectionPoller
from evenkeel.chaos.history.poll_history import PollHistory
from evenkeel.chaos.result import Check
from evenkeel.kube.client import Client
from evenkeel.kube.rest import Rest, RestError

pytestmark = pytest.mark.integration


WatchEvents = list[dict[str, Any]]


def lease(version: int, holder: str, renewed: float, transitions: int = 1) -> dict[str, Any]:
    time = f"2026-01-01T00:00:{renewed:09.6f}Z"
    spec = {"holderIdentity": holder, "leaseDurationSeconds": 3 if holder else 1, "leaseTransitions": transitions}
    return {
        "metadata": {"name": "kube-scheduler", "resourceVersion": str(version)},
        "spec": spec | {"acquireTime": time, "renewTime": time},
    }


def modified_events(*leases: dict[str, Any]) -> WatchEvents:
    return [{"type": "MODIFIED", "object": manifest} for manifest in leases]


class LeaseServer:
    """A server that responds to a list with `current`, and to a watch with `events` in chunks that split lines."""

    def __init__(self) -> None:
        self.current = lease(1, "a", 1.0)
        self.events: WatchEvents = []
        self.watched: list[dict[str, list[str]]] = []
        outer = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                query = parse_qs(urlsplit(self.path).query)
                if "watch" in query:
                    outer.watched.append(query)
                    chunks = outer.chunks()
                else:
                    chunks = [json.dumps({"items": [outer.current]}).encode()]
                self.send_response(200)
                self.end_headers()
                for chunk in chunks:
                    self.wfile.write(chunk)
                    self.wfile.flush()

            def log_message(self, *_: object) -> None:
                pass

        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.server.serve_forever, args=[0.01], daemon=True).start()

    def chunks(self) -> list[bytes]:
        text = "".join(json.dumps(event) + "\n" for event in self.events).encode()
        return [text[i : i + 37] for i in range(0, len(text), 37)]


@pytest.fixture
def server() -> Iterator[LeaseServer]:
    server = LeaseServer()
    yield server
    server.server.shutdown()
    server.server.server_close()


@pytest.fixture
def elections(server: LeaseServer) -> ElectionPoller:
    host = f"http://127.0.0.1:{server.server.server_port}"
    return ElectionPoller(Rest(Client({"server": host}, {})))


def evaluate(polls: Sequence[Election], *, asked_to_end: bool = False) -> Check:
    times = {"injected": polls[0].at, "until": polls[-1].at}
    return single_leader.evaluate(polls, PollHistory(kind="leases"), **times, asked_to_end=asked_to_end)


def poll_states(server: LeaseServer, elections: ElectionPoller, *states: dict[str, Any]) -> list[Election]:
    """Poll the initial Lease often enough for a verdict, then each of `states` once, and return all results."""
    polls = [election for _ in range(10) for election in elections.poll()]
    for state in states:
        server.current = state
        polls += elections.poll()
    return polls


def test_lease_released_between_two_polls_is_seen(server: LeaseServer, elections: ElectionPoller) -> None:
    released = lease(3, "", 1.5)
    taken = lease(4, "b", 1.6, transitions=2)
    server.events = modified_events(lease(2, "a", 1.3), released, taken)
    polls = poll_states(server, elections, taken)
    assert [(e.holder, e.intermediate) for e in polls[-4:]] == [("a", False), ("a", True), ("", True), ("b", False)]
    assert server.watched[0]["resourceVersion"] == ["1"]
    check = evaluate(polls)
    assert check.verdict == "pass", check.message
    assert check.message.startswith("1 change(s) of leader")


def test_lease_acquired_before_its_expiry_fails(server: LeaseServer, elections: ElectionPoller) -> None:
    taken = lease(3, "b", 1.6, transitions=2)
    server.events = modified_events(lease(2, "a", 1.3), taken)
    check = evaluate(poll_states(server, elections, taken))
    assert check.verdict == "fail"
    assert "b took over 0.30 s after a had renewed its Lease for 3 s" in check.message


def test_no_watch_is_sent_while_the_holder_is_unchanged(server: LeaseServer, elections: ElectionPoller) -> None:
    poll_states(server, elections, lease(2, "a", 1.3), lease(3, "a", 1.6))
    assert server.watched == []


@pytest.mark.parametrize(
    "events",
    [
        [],
        modified_events(lease(2, "a", 1.3)),
        [{"type": "ERROR", "object": {"kind": "Status", "code": 410, "message": "too old resource version"}}],
    ],
    ids=["nothing", "not-all", "too-old"],
)
def test_takeover_is_unknown_when_the_watch_history_is_incomplete(
    server: LeaseServer, elections: ElectionPoller, events: WatchEvents
) -> None:
    server.events = events
    polls = poll_states(server, elections, lease(4, "b", 1.6, transitions=2))
    assert not polls[-1].complete
    check = evaluate(polls)
    assert check.verdict == "unknown"
    assert "had released it" in check.message
    assert evaluate(polls, asked_to_end=True).verdict == "pass"


def test_stale_response_of_a_partitioned_api_server_is_rejected(server: LeaseServer, elections: ElectionPoller) -> None:
    taken = lease(9, "b", 5.0, transitions=2)
    server.events = modified_events(taken)
    polls = poll_states(server, elections, taken)
    server.current = lease(1, "a", 1.0)
    with pytest.raises(RestError, match="older resourceVersion than in the previous response"):
        elections.poll()
    server.current = lease(10, "b", 5.3, transitions=2)
    polls += elections.poll()
    assert len(server.watched) == 1
    assert evaluate(polls).verdict == "pass"


def test_failed_watch_is_retried_at_the_next_poll(
    server: LeaseServer, elections: ElectionPoller, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Otherwise one failed watch would leave the history of the takeover incomplete."""
    poll_states(server, elections)
    taken = lease(4, "b", 1.6, transitions=2)
    server.current = taken
    server.events = modified_events(lease(2, "a", 1.3), lease(3, "", 1.5), taken)

    def no_answer(*_: object, **__: object) -> None:
        raise RestError("no answer")

    with monkeypatch.context() as silent:
        silent.setattr(Rest, "watch", no_answer)
        with pytest.raises(RestError, match="no answer"):
            elections.poll()
    assert [(e.holder, e.complete) for e in elections.poll()] == [("a", True), ("", True), ("b", True)]
