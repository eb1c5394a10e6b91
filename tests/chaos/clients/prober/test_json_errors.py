"""Every client takes a JSON response with a top-level `error` or `errors` for a failure, by one table of cases."""

from __future__ import annotations

import json
import threading
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import batched

import pytest
from msgspec.structs import replace

from evenkeel.base.profile import fields
from evenkeel.base.result.services import Evidence
from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.clients.probes import served
from evenkeel.chaos.clients.traffic.locustfile import SCRIPT, Locust, Shape
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import JSON_ERROR_ADVICE, ProbeOutcome, conclusive
from tests.chaos.clients.prober.test_inside import Server
from tests.chaos.clients.prober.test_response_kinds import probe, response, target

__all__ = ["probe", "target"]

pytestmark = pytest.mark.integration(waits=True)

SECRET = "Almond66"
ROWS = b'{"id": 1, "error": "a \\"quoted\\" }"},' * 5000
ERRORS = {
    "sign-in": b'{"ok": false, "error": "please sign in, %s"}' % SECRET.encode(),
    "graphql": b'{"data":{"orders":null},"errors":[{"message":"no"}]}',
    "json-rpc": b'{"jsonrpc":"2.0","error":{"code":-32603},"id":1}',
    "true": b'{"error":true}',
    "number": b'{"error":-0.05}',
    "blank": b'{"error":" "}',
    "quote": rb'{"error":"\""}',
    "list-of-null": b'{"errors":[ null ]}',
    "spaces": b'\xef\xbb\xbf \r\n{\n\t"error"\n :\r\n "no"\n}',
    "late": b'{"rows":[' + ROWS + b'{}],"errors":[1]}',
    "after-empty": b'{"error":null,"errors":[ ],"error":0,"error":"","errors":{},"errors":["no"]}',
    "after-value": b'{"level":"error","error":"no"}',
    "after-brackets": b'{"a":"{[","error":"no"}',
    "after-backslash": rb'{"a":"\\","b":"\\\"","error":"no"}',
    "escaped-key": rb'{"\u0065\u0072\u0072\u006F\u0072\u0073":"no"}',
    "escaped-letter": rb'{"err\u006fr":"no"}',
    "deep": b'{"a":' + b"[" * 20000 + b"]" * 20000 + b',"error":"no"}',
    "not-strict": b'{"a":NaN,"b":"\xff","error":"no"}',
    "stream": b'{"result":1}\n{"error":"no"}\n',
}
SUCCESSES = {
    "nothing": b"",
    "null": b'{"error":null,"a":1}',
    "false": b'{"error":false,"a":true}',
    "zero": b'{"error":0,"errors":-0.0e1}',
    "empty-text": b'{"error":"","a":"b"}',
    "empty-list": b'{"errors":[ \n],"a":[1]}',
    "empty-object": b'{"errors":{ },"a":{"error":1}}',
    "nested": b'{"data":{"error":"no"},"b":[{"errors":[1]}]}',
    "large": b'{"rows":[' + ROWS + b'{}],"errors":[]}',
    "nested-after-brackets": b'{"a":{"b":"}]","error":"no"}}',
    "in-a-text": rb'{"log":"{\"error\":\"no\"}","a":"\",\"error\":1"}',
    "end-of-a-key": rb'{"\"error":1}',
    "value": b'{"level":"error","levels":["error","errors"]}',
    "other-keys": b'{"error_count":1,"Error":1,"terror":1,"erro":1,"errorss":1,"":1}',
    "escaped-backslash": rb'{"\\u0065rror":1}',
    "longer-escaped-key": rb'{"\u0065\u0072\u0072\u006f\u0072\u0073\u0073\u0073":1}',
    "array": b'[{"error":"no"}]',
    "text": b'see {"error":"no"}',
}
BODIES = ERRORS | SUCCESSES
IS_FAILURE = {name: {name in ERRORS} for name in BODIES}


def chunked(body: bytes) -> bytes:
    """Return a response that splits a short body at every byte."""
    chunks = (b"%x\r\n%s\r\n" % (len(part), bytes(part)) for part in batched(body, len(body) // 300 + 1, strict=False))
    return b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n" + b"".join(chunks) + b"0\r\n\r\n"


def until_closed(body: bytes) -> bytes:
    return b"HTTP/1.0 200 OK\r\n\r\n" + body


@pytest.mark.parametrize("framed", [response, chunked, until_closed])
def test_a_prober_fails_exactly_the_responses_with_an_error(probe, target, framed):
    targets = [replace(target(name, framed(body)), interval_s=0.5) for name, body in BODIES.items()]
    samples = probe(targets, 3)
    assert {name: {sample.outcome for sample in conclusive(samples[name])} for name in BODIES} == {
        name: {ProbeOutcome.JSON_ERROR if name in ERRORS else ProbeOutcome.OK} for name in BODIES
    }
    assert SECRET not in repr(samples)


def test_an_expected_text_a_status_and_another_protocol_decide_instead(probe, target):
    body = ERRORS["sign-in"]
    with closing(Server(body)) as server:
        expected = [
            (target("expected", response(body), expect="sign in"), ProbeOutcome.OK),
            (target("other text", response(body), expect="orders"), ProbeOutcome.CONTENT),
            (target("status", response(body, status=500)), ProbeOutcome.STATUS),
            (Probe(name="tcp", url=f"tcp://127.0.0.1:{server.port}", body="?", interval_s=0.1), ProbeOutcome.OK),
        ]
        samples = probe([sent for sent, _ in expected], 1)
    for sent, outcome in expected:
        assert {sample.outcome for sample in conclusive(samples[sent.name])} == {outcome}, sent.name


def test_a_service_that_only_reports_errors_is_not_tested_and_gets_advice(probe, target):
    example = {"from_profile": True, "service": "shop/web", "example": {"path": "/orders"}}
    sent = target("orders", response(ERRORS["sign-in"]), by_user=True, **example)
    result = served.judge("web", [served.Sent(sent.public, probe([sent], 1)["orders"])])
    assert result.evidence is Evidence.REACHABLE
    assert JSON_ERROR_ADVICE in result.detail
    assert result.suggested_policy["probes"]["shop/web"] == [{"path": "/orders", "bearer_token": {"env": "YOUR_TOKEN"}}]


@contextmanager
def serving(names: list[str]) -> Iterator[str]:
    """Yield the URL of a server that sends the bodies in turn. Their names are appended to `names`."""
    lock = threading.Lock()

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            with lock:
                names.append(name := list(BODIES)[len(names) % len(BODIES)])
            with suppress(OSError):
                self.wfile.write(chunked(BODIES[name]).replace(b"OK\r\n", b"OK\r\nConnection: close\r\n", 1))

        do_POST = do_GET  # noqa: N815  # as the base class names it

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def failures_of(user: str, *arguments: str) -> dict[str, set[bool]]:
    """Return for each body whether a shipped user, which sends one request at a time, has recorded a failure."""
    names: list[str] = []
    with serving(names) as url:
        traffic = fields.Traffic(locustfile=str(SCRIPT.parent / user), host=url, users=1)
        locust = Locust(traffic, "", shape=Shape("", list(arguments)))

        def sent():
            return [request for request in locust.recording().requests if request.name.startswith(("GET", "POST"))]

        try:
            wait_until(lambda: len(sent()) >= len(BODIES) or locust.exit_reason, 120)
        finally:
            locust.stop()
    assert SECRET not in repr(locust.recording())
    return {name: {bool(request.error)} for name, request in zip(names[: len(BODIES)], sent(), strict=False)}


IN_TURN = "--max-pending=1", "--per-user=50"


def requests_option(text: str) -> str:
    request = {"method": "GET", "path": "/", "headers": {}, "body": "", "statuses": [200, 299], "text": text}
    return f"--requests={json.dumps([request])}"


@pytest.mark.parametrize(
    "command",
    [
        ("users/plain.py", *IN_TURN),
        ("users/cpu.py", *IN_TURN),
        ("users/session.py", *IN_TURN, "--tries=1"),
        ("users/orders.py", *IN_TURN, "--patience=0.04"),
        ("users/probes.py", *IN_TURN, requests_option("")),
        ("surge.py",),
    ],
    ids=lambda command: command[0],
)
def test_a_locust_user_fails_exactly_the_responses_with_an_error(command):
    assert failures_of(*command) == IS_FAILURE


def test_an_expected_text_decides_for_locust_too():
    failures = failures_of("users/probes.py", *IN_TURN, requests_option("sign in"))
    assert failures == {name: {name != "sign-in"} for name in BODIES}
