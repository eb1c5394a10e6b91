"""Both probers send what curl sends and accept what curl accepts, and speak gRPC to gRPC's own server."""

from __future__ import annotations

import asyncio
import socket
import subprocess
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest

from evenkeel.chaos.clients.prober import inside
from evenkeel.chaos.clients.prober.schedule import ProbeScheduler
from evenkeel.chaos.clients.prober.transport import MAX_RESPONSE, parse_address
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import ProbeOutcome, Sample
from evenkeel.kube.tls import Tls
from tests.adversarial.secrets.authority import Authority
from tests.chaos.clients.prober.servers import Request, grpc_server, http_server, response
from tests.chaos.fake_kubelet import ARCHITECTURE
from tests.programs import program

pytestmark = pytest.mark.integration(waits=True)


Send = Callable[..., ProbeOutcome]
OK = b"HTTP/1.1 200 OK\r\n"
CHUNKED = OK + b"Transfer-Encoding: chunked\r\n\r\n"
RESPONSES = {
    "early hints": ([b"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n", *response()], ProbeOutcome.OK),
    "two 1xx": ([b"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 102 X\r\n\r\n" + response()[0]], ProbeOutcome.OK),
    "1xx before an error": ([b"HTTP/1.1 103 Early Hints\r\n\r\n", *response(500)], ProbeOutcome.STATUS),
    "only 1xx": ([b"HTTP/1.1 103 Early Hints\r\n\r\n"], ProbeOutcome.CLOSED),
    "text across chunks": ([CHUNKED, b"2;x=y\r\nhe\r\n3\r", b"\nllo\r\n0\r\nA: b\r\n\r\n"], ProbeOutcome.OK),
    "last chunk missing": ([CHUNKED + b"5\r\nhello\r\n"], ProbeOutcome.CLOSED),
    "bad chunk": ([CHUNKED + b"zz\r\nhello\r\n0\r\n\r\n"], ProbeOutcome.PROTOCOL),
    "short body": ([OK + b"Content-Length: 9\r\n\r\nhello"], ProbeOutcome.CLOSED),
    "negative length": ([OK + b"Content-Length: -5\r\n\r\nhello"], ProbeOutcome.PROTOCOL),
    "text after the body": ([OK + b"Content-Length: 2\r\n\r\nnohello"], ProbeOutcome.CONTENT),
    "text in a header": ([OK + b"X: hello\r\nContent-Length: 0\r\n\r\n"], ProbeOutcome.CONTENT),
    "HTTP/1.0": ([b"HTTP/1.0 200 OK\r\n\r\nhel", b"lo"], ProbeOutcome.OK),
    "bare line feeds": ([b"HTTP/1.1 200\ncontent-length:5\n\nhello"], ProbeOutcome.OK),
    "large header": ([OK + b"Set-Cookie: " + b"x" * 20_000 + b"\r\n\r\nhello"], ProbeOutcome.OK),
    "large body": (response(body=b"\0" * 500_000 + b"hello"), ProbeOutcome.OK),
    "byte by byte": ([bytes([byte]) for byte in response()[0]], ProbeOutcome.OK),
    "redirect": (response(302), ProbeOutcome.STATUS),
}


def target(url: str, **fields: Any) -> Probe:
    """Return a target that is probed only once during a test, with a timeout that tolerates a busy machine."""
    return Probe(name="t", url=url, **{"interval_s": 60, "timeout_s": 10} | fields)


def from_outside(url: str, **fields: Any) -> ProbeOutcome:
    async def first() -> Sample:
        samples: asyncio.Queue[Sample] = asyncio.Queue()
        task = asyncio.create_task(ProbeScheduler(target(url, **fields), samples.put_nowait).run(time.monotonic()))
        sample = await samples.get()
        task.cancel()
        return sample

    return asyncio.run(first()).outcome


@pytest.fixture(params=["outside", "inside"])
def send(request: pytest.FixtureRequest, tmp_path: Path) -> Send:
    def from_inside(url: str, **fields: Any) -> ProbeOutcome:
        probed = target(url, **fields)
        requests = tmp_path / "requests"
        requests.write_bytes(inside.request_entry(probed))
        command = [inside.binary(ARCHITECTURE), *inside.arguments("key", 30, [probed], "", str(requests))]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
            assert process.stdout is not None
            sample = next(
                sample
                for text in process.stdout
                for line in inside.parse_log(text, "key", [probed])
                for sample in line.samples
            )
            process.kill()
        return sample.outcome

    return from_inside if request.param == "inside" else from_outside


def curl(*arguments: str) -> bool:
    """Return whether curl got a complete 200 whose body ends in hello."""
    installed = program(["curl"], "curl", "usr/bin/curl")
    command = [installed.path, "-q", "-sg", "--noproxy", "*", "-m", "20", "-w", " %{http_code}", *arguments]
    process = subprocess.run(command, capture_output=True, env=installed.environment)
    return process.returncode == 0 and process.stdout.endswith(b"hello 200")


@pytest.mark.parametrize("case", RESPONSES)
def test_response_is_accepted_exactly_when_curl_accepts_it(send: Send, case: str) -> None:
    pieces, expected = RESPONSES[case]
    with http_server(lambda _: pieces) as (port, _):
        assert send(f"http://127.0.0.1:{port}/", expect="hello") is expected
        assert curl(f"http://127.0.0.1:{port}/") == (expected is ProbeOutcome.OK)


@pytest.mark.parametrize("body", ["", '{"query": "{seq}", "name": "Zoë"}', "x" * 60_000], ids=len)
def test_request_matches_the_one_that_curl_sends(send: Send, body: str) -> None:
    headers = {"host": "shop.example", "Content-Type": "application/json", "accept": "text/plain"}
    with http_server() as (port, requests):
        url = f"http://ann:p%40ss@127.0.0.1:{port}/a%20b?x=1&y=$(HOME)"
        assert send(url, method="PUT", headers=headers, body=body, substitute_seq=False) is ProbeOutcome.OK
        assert curl(url, "-XPUT", "-HExpect:", "--data-raw", body, *(f"-H{k}: {v}" for k, v in headers.items()))
    probe_request, curl_request = requests
    del curl_request.headers["user-agent"]
    assert (probe_request.line, probe_request.body) == (curl_request.line, curl_request.body)
    assert curl_request.headers.items() <= probe_request.headers.items()


def test_an_ipv6_host_is_in_brackets(send: Send) -> None:
    assert parse_address("http://[::1]/").authority == "[::1]"
    with ExitStack() as stack:
        try:
            port, requests = stack.enter_context(http_server(host="::1"))
        except OSError:
            pytest.skip("this machine has no IPv6 loopback address")
        assert send(f"http://[::1]:{port}/") is ProbeOutcome.OK
    assert requests[0].headers["host"] == f"[::1]:{port}"


def test_the_response_to_head_has_no_body(send: Send) -> None:
    with http_server(lambda _: [OK + b"Content-Length: 5\r\n\r\n"]) as (port, _):
        assert send(f"http://127.0.0.1:{port}/", method="HEAD") is ProbeOutcome.OK


def test_only_the_expected_status_succeeds(send: Send) -> None:
    with http_server(lambda _: response(404)) as (port, _):
        assert send(f"http://127.0.0.1:{port}/", good_status=(404, 404)) is ProbeOutcome.OK
        assert send(f"http://127.0.0.1:{port}/", good_status=(405, 500)) is ProbeOutcome.STATUS


def test_a_huge_response_is_not_read_to_its_end(send: Send) -> None:
    with http_server(lambda _: response(body=bytes(MAX_RESPONSE))) as (port, _):
        assert send(f"http://127.0.0.1:{port}/") is ProbeOutcome.TOO_LARGE


@pytest.mark.timed
def test_each_target_has_its_own_timeout(send: Send) -> None:
    def slowly(_: Request) -> list[bytes]:
        time.sleep(1.2)
        return response()

    with http_server(slowly) as (port, _), socket.create_server(("127.0.0.1", 0)) as silent:
        assert send(f"http://127.0.0.1:{port}/") is ProbeOutcome.OK
        assert send(f"http://127.0.0.1:{silent.getsockname()[1]}/", timeout_s=0.1) is ProbeOutcome.TIMEOUT


def test_a_tcp_connect_does_not_wait_for_a_silent_server(send: Send) -> None:
    with socket.socket() as silent:
        silent.bind(("127.0.0.1", 0))
        url = f"tcp://127.0.0.1:{silent.getsockname()[1]}"
        assert send(url) is ProbeOutcome.REFUSED
        silent.listen()
        assert send(url) is ProbeOutcome.OK


def test_tcp_probe_requires_the_expected_text(send: Send) -> None:
    with http_server(lambda _: [b"+PO", b"NG"]) as (port, _):
        assert send(f"tcp://127.0.0.1:{port}", body="PING\n\n", expect="+PONG") is ProbeOutcome.OK
        assert send(f"tcp://127.0.0.1:{port}", body="PING\n\n", expect="+OK") is ProbeOutcome.CONTENT


@pytest.mark.parametrize(
    ("service", "expected"),
    [
        ("", ProbeOutcome.OK),
        ("shop.Up", ProbeOutcome.OK),
        ("shop.Leaving", ProbeOutcome.OK),
        ("shop.Down", ProbeOutcome.NOT_SERVING),
        ("shop.Unknown", ProbeOutcome.NOT_SERVING),
    ],
)
def test_grpc_health_check_succeeds_only_when_serving(send: Send, service: str, expected: ProbeOutcome) -> None:
    with grpc_server() as port:
        assert send(f"grpc://127.0.0.1:{port}/{service}", headers={"X-Tenant": "a"}) is expected


def test_grpc_probe_of_an_http_server_is_a_protocol_error(send: Send) -> None:
    with http_server() as (port, _):
        assert send(f"grpc://127.0.0.1:{port}") is ProbeOutcome.PROTOCOL


def test_grpc_with_tls_verifies_the_server() -> None:
    authority = Authority()
    with grpc_server(authority.pair("server")) as port:
        assert (
            from_outside(f"grpcs://127.0.0.1:{port}", tls=Tls(ca_data=authority.certificate.decode()))
            is ProbeOutcome.OK
        )
        assert from_outside(f"grpcs://127.0.0.1:{port}") is ProbeOutcome.TLS
