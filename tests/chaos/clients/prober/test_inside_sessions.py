"""The in-cluster prober keeps connections and cookies as real clients do. Python's http.server is its peer."""

from __future__ import annotations

import contextlib
import select
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest

from evenkeel.chaos.clients.prober import inside
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import ProbeOutcome
from tests.chaos.fake_kubelet import ARCHITECTURE

pytestmark = pytest.mark.integration(waits=True)

POOL_SIZE = 4
JAR_BYTES = 16384

Step = Callable[[socket.socket], object]
"""What the server does with a request."""


def message(*headers: str, status: int = 200, body: str = "hello", version: str = "1.1") -> bytes:
    lines = [f"HTTP/{version} {status} Status", *headers, f"Content-Length: {len(body)}", "", body]
    return "\r\n".join(lines).encode("latin-1")


def raw(data: bytes) -> Step:
    return lambda connection: connection.sendall(data)


def reply(*headers: str, **fields: Any) -> Step:
    return raw(message(*headers, **fields))


def sets(*cookies: str, **fields: Any) -> Step:
    return reply(*(f"Set-Cookie: {cookie}" for cookie in cookies), **fields)


def wait(seconds: float) -> Step:
    return lambda connection: time.sleep(seconds)


def chain(*steps: Step) -> Step:
    return lambda connection: [step(connection) for step in steps]


def cut(connection: socket.socket) -> None:
    connection.shutdown(socket.SHUT_RDWR)


OK = reply()
SIGN_IN = sets("id=secret")
REJECT = reply(status=401)
ERROR = reply(status=503)
OTHER_TEXT = reply(body="sorry")


@dataclass
class Seen:
    """What the server saw of each request, and what the prober logged about it."""

    connections: list[int] = field(default_factory=list)  # numbered in the order of their first requests
    cookies: list[str | None] = field(default_factory=list)
    bodies: list[bytes] = field(default_factory=list)
    outcomes: list[ProbeOutcome] = field(default_factory=list)
    drops: list[int] = field(default_factory=list)  # the requests before which a dropped connection was noticed
    log: str = ""


Play = Callable[..., Seen]


def scripted_server(steps: Sequence[Step], seen: Seen) -> ThreadingHTTPServer:
    """Return a server that takes one step for each request. Only a step closes a connection."""
    lock = threading.Lock()

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        number: int | None = None

        def handle(self) -> None:
            with contextlib.suppress(OSError):  # the prober is killed at the end
                super().handle()

        def do_GET(self) -> None:
            self.close_connection = False
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            with lock:
                index = len(seen.connections)
                if index >= len(steps):
                    return
                if self.number is None:
                    self.number = len(set(seen.connections))
                seen.connections.append(self.number)
                cookies = self.headers.get_all("Cookie")
                seen.cookies.append("\n".join(cookies) if cookies else None)
                seen.bodies.append(body)
            steps[index](self.connection)

        def do_POST(self) -> None:
            self.do_GET()

    return ThreadingHTTPServer(("127.0.0.1", 0), Handler)


@pytest.fixture
def play(tmp_path: Path) -> Play:
    """Return a function that probes a server once for each of its steps."""

    def attempt(steps: Sequence[Step], fields: dict[str, Any]) -> Seen | None:
        seen = Seen()
        server = scripted_server(steps, seen)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}/"
        probe = Probe(name="web", url=url, expect="hello", interval_s=inside.INTERVAL_S, **fields)
        requests = tmp_path / "requests"
        requests.write_bytes(inside.request_entry(probe))
        command = [inside.binary(ARCHITECTURE), *inside.arguments("key", 30, [probe], "", str(requests))]
        with server, subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
            assert process.stdout is not None
            try:
                for text in process.stdout:
                    seen.log += text
                    lines = inside.parse_log(seen.log, "key", [probe])
                    samples = {s.seq: s for line in lines for s in line.samples if s.seq < len(steps)}
                    if len(samples) == len(steps):
                        break
                else:
                    pytest.fail(f"the prober ended early with status {process.wait()}")
            finally:
                process.kill()
                server.shutdown()
        ordered = [samples[seq] for seq in range(len(steps))]
        seen.outcomes = [sample.outcome for sample in ordered]
        seen.drops = [sample.seq for sample in ordered if sample.follows_drop]
        # These tests need each response before the next request, unless a step waits for longer than two intervals.
        stalled = any(inside.INTERVAL_S <= s.end - s.scheduled < 2 * inside.INTERVAL_S for s in ordered)
        return seen if not stalled and all(outcome.conclusive for outcome in seen.outcomes) else None

    def undisturbed(steps: Sequence[Step], **fields: Any) -> Seen:
        for _ in range(5):
            if seen := attempt(steps, fields):
                return seen
        pytest.fail("the machine is too busy to probe on schedule")

    return undisturbed


def test_plain_target_keeps_neither_connections_nor_cookies(play: Play) -> None:
    seen = play([SIGN_IN] * 6)
    assert seen.connections == [0, 1, 2, 3, 4, 5]
    assert seen.cookies == [None] * 6


def test_four_connections_are_used_in_turn_whatever_their_responses_say(play: Play) -> None:
    chunked = raw(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n0\r\n\r\n")
    seen = play([chunked, ERROR, OTHER_TEXT, reply("Connection: Keep-Alive", version="1.0"), *[OK] * 5], reuse=True)
    assert seen.connections == [0, 1, 2, 3, 0, 1, 2, 3, 0]
    assert seen.outcomes == [ProbeOutcome.OK, ProbeOutcome.STATUS, ProbeOutcome.CONTENT, *[ProbeOutcome.OK] * 6]


@pytest.mark.parametrize(
    "step",
    [
        pytest.param(reply(version="1.0"), id="HTTP 1.0"),
        pytest.param(reply("connection: keep-alive, Close"), id="says close"),
        pytest.param(chain(raw(b"HTTP/1.1 200 OK\r\n\r\nhello"), cut), id="delimited by the close"),
        pytest.param(raw(message() + b"surplus"), id="surplus bytes"),
        pytest.param(chain(OK, wait(0.05), cut), id="closed while idle"),
        pytest.param(chain(OK, wait(0.05), reply(status=408)), id="written to while idle"),
    ],
)
def test_connection_that_cannot_take_another_request_is_replaced_without_a_failure(play: Play, step: Step) -> None:
    seen = play([step, *[OK] * 8], reuse=True)
    assert seen.connections == [0, 1, 2, 3, 4, 1, 2, 3, 4]
    assert (set(seen.outcomes), seen.drops) == ({ProbeOutcome.OK}, [])


@pytest.mark.parametrize(
    ("step", "drops"), [(OK, [POOL_SIZE + 1]), (reply("Connection: close"), [])], ids=["silently", "with notice"]
)
def test_the_end_of_an_idle_connection_in_regular_use_is_dated_but_is_no_failure(
    play: Play, step: Step, drops: list[int]
) -> None:
    seen = play([*[OK] * POOL_SIZE, chain(step, cut), *[OK] * POOL_SIZE], reuse=True)
    assert (set(seen.outcomes), seen.drops) == ({ProbeOutcome.OK}, drops)


def idle_timeout(seconds: float) -> Step:
    return lambda connection: select.select([connection], [], [], seconds)[0] or cut(connection)


def test_a_short_idle_timeout_does_not_leave_the_pool_without_kept_connections(play: Play) -> None:
    seen = play([chain(OK, idle_timeout(2.5 * inside.INTERVAL_S))] * 14, reuse=True)
    assert len(set(seen.connections[-5:])) == 1
    assert (set(seen.outcomes), seen.drops) == ({ProbeOutcome.OK}, [])


def test_no_connection_is_reused_so_late_that_its_request_races_with_the_idle_timeout(play: Play) -> None:
    seen = play([chain(OK, idle_timeout(1.2 * inside.INTERVAL_S))] * 10, reuse=True)
    assert seen.connections == list(range(10))


@pytest.mark.parametrize("sent", [b"", message()[:-2]], ids=["before the response", "in the body"])
def test_kept_connection_that_is_cut_during_a_request_is_a_failure_and_no_retry(play: Play, sent: bytes) -> None:
    seen = play([*[OK] * POOL_SIZE, chain(raw(sent), cut), *[OK] * POOL_SIZE], reuse=True)
    assert seen.connections == [0, 1, 2, 3, 0, 1, 2, 3, 4]
    assert seen.outcomes == [*[ProbeOutcome.OK] * POOL_SIZE, ProbeOutcome.CLOSED, *[ProbeOutcome.OK] * POOL_SIZE]


def test_kept_connection_that_times_out_is_a_failure_and_is_not_used_again(play: Play) -> None:
    seen = play([*[OK] * POOL_SIZE, wait(0), *[OK] * POOL_SIZE], reuse=True, timeout_s=0.3)
    assert seen.connections[::POOL_SIZE] == [0, 0, 4]
    assert seen.outcomes[::POOL_SIZE] == [ProbeOutcome.OK, ProbeOutcome.TIMEOUT, ProbeOutcome.OK]


def test_busy_slot_is_bypassed_and_keeps_its_connection(play: Play) -> None:
    seen = play([*[OK] * POOL_SIZE, chain(wait(0.6), OK), *[OK] * 2 * POOL_SIZE], reuse=True)
    assert seen.connections[::POOL_SIZE] == [0, 0, 4, 0]
    assert set(seen.outcomes) == {ProbeOutcome.OK}


@pytest.mark.parametrize("reuse", [False, True])
def test_cookies_are_stored_replaced_and_deleted(play: Play, reuse: bool) -> None:
    steps = [
        sets("ab=1; Path=/other; Secure; Expires=Thu, 01 Jan 1970 00:00:00 GMT", "a=0", " a = x=y ; Max-Age=01"),
        sets("ab=2; Max-Age=soon", "c=3"),
        sets("a=gone; HttpOnly; max-age=0"),
        sets("ab=; Path=/"),
        sets("c="),
        OK,
    ]
    seen = play(steps, cookies=True, reuse=reuse, method="POST", body="one\r\n\r\nCookie: two")
    assert seen.cookies == [None, "ab=1; a=x=y", "a=x=y; ab=2; c=3", "ab=2; c=3", "c=3", None]
    assert set(seen.bodies) == {b"one\r\n\r\nCookie: two"}


def test_cookie_of_4096_bytes_is_returned_whole_and_can_be_deleted(play: Play) -> None:
    cookie = "a=" + "v" * 4095
    assert play([sets(cookie), sets(f"{cookie}; Max-Age=0"), OK], cookies=True).cookies == [None, cookie, None]


def test_cookies_are_not_logged(play: Play) -> None:
    seen = play([SIGN_IN, sets("id=secret", status=401), OK], cookies=True)
    assert seen.cookies[-1] == "id=secret"
    assert "secret" not in seen.log


def test_cookie_header_of_the_user_disables_the_jar(play: Play) -> None:
    assert play([SIGN_IN, OK], cookies=True, headers={"cOOkie": "mine=1"}).cookies == ["mine=1"] * 2


def test_cookies_of_unaccepted_or_incomplete_responses_are_ignored(play: Play) -> None:
    incomplete = chain(raw(message("Set-Cookie: id=3")[:-2]), cut)
    seen = play([SIGN_IN, sets("id=", status=401), sets("id=2", body="sorry"), incomplete, OK], cookies=True)
    assert seen.cookies[1:] == ["id=secret"] * 4


@pytest.mark.parametrize(
    "steps",
    [
        pytest.param([REJECT, reply(status=302), REJECT], id="3 below 500"),
        pytest.param([REJECT, cut, wait(0), REJECT, OK, REJECT, REJECT, REJECT], id="a success resets the count"),
        pytest.param([REJECT, cut, wait(0), REJECT, cut, REJECT], id="no response neither counts nor resets"),
        pytest.param([REJECT, REJECT, ERROR, REJECT, REJECT, OTHER_TEXT, *[REJECT] * 3], id="only consecutive ones"),
        pytest.param([ERROR, OK, cut, *[ERROR, REJECT, OTHER_TEXT] * 9, cut, *[ERROR] * 3], id="30 of any kind"),
    ],
)
def test_user_signs_in_again_exactly_after_a_series_of_unaccepted_responses(play: Play, steps: list[Step]) -> None:
    seen = play([SIGN_IN, *steps, sets("id=new"), OK], cookies=True, timeout_s=0.25)
    assert seen.cookies == [None, *["id=secret"] * len(steps), None, "id=new"]


def test_full_jar_drops_new_cookies_and_still_replaces_old_ones(play: Play) -> None:
    large = [f"c{i}={'v' * 4000}" for i in range(40)]
    seen = play([SIGN_IN, sets(*large[:30]), sets(*large[30:]), sets("id=new", "c0="), OK], cookies=True)
    assert seen.cookies[2:] == [*["; ".join(["id=secret", *large[:4]])] * 2, "; ".join([*large[1:4], "id=new"])]
    assert set(seen.outcomes) == {ProbeOutcome.OK}


def test_flood_of_small_cookies_stays_within_the_jar(play: Play) -> None:
    floods = [sets(*(f"c{i}-{j}={'v' * 20}" for j in range(2000))) for i in range(6)]
    seen = play([*floods, OK], cookies=True)
    assert JAR_BYTES - 100 < len(seen.cookies[-1] or "") <= JAR_BYTES
    assert set(seen.outcomes) == {ProbeOutcome.OK}


def test_oversized_and_malformed_cookies_are_ignored(play: Play) -> None:
    oversized = ["id=" + "v" * 4095, "id=" + "v" * 100_000, "n" * 9000 + "=1", "id=" + " " * 8170 + "v" * 100]
    malformed = ["", ";", "=", "=1", "id", ";id=1", "id=\x01", "\x7f=1", "\0=1", ";" * 5000]
    seen = play([SIGN_IN, sets(*oversized, *malformed, "b=\xff;;=;max-age;max-age="), OK], cookies=True, reuse=True)
    assert seen.cookies[-1] == "id=secret; b=\xff"
    assert set(seen.outcomes) == {ProbeOutcome.OK}


@pytest.mark.parametrize("url", ["tcp://db:5432", "grpc://api:9000", "dns://web.shop.svc"])
def test_only_http_targets_have_a_pool_or_a_jar(url: str) -> None:
    with_flags = Probe(name="t", url=url, reuse=True, cookies=True)
    assert inside.request_entry(with_flags) == inside.request_entry(Probe(name="t", url=url))
