"""Tests of the in-cluster prober binary, run as shipped against local sockets."""

from __future__ import annotations

import os
import signal
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import closing
from itertools import pairwise
from pathlib import Path
from statistics import mode

import pytest
from msgspec.structs import replace

from evenkeel.base.ports import free_port
from evenkeel.chaos.clients.outages import compute_outage, find_stalls
from evenkeel.chaos.clients.prober import inside
from evenkeel.chaos.clients.prober.inside import build
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import ProbeOutcome, Sample
from tests.chaos.fake_kubelet import ARCHITECTURE, FakeDns

pytestmark = pytest.mark.integration(waits=True)


KEY = "0123"
OK_RESPONSE = b"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello"


class Server:
    """A server on 127.0.0.1 that sends `response` on each connection, or never responds if it is None."""

    def __init__(self, response: bytes | None) -> None:
        self.response = response
        self._socket = socket.create_server(("127.0.0.1", 0), backlog=64)
        self.port = self._socket.getsockname()[1]
        self.source_ports: list[int] = []
        self._held: list[socket.socket] = []
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self) -> None:
        while True:
            try:
                client, (_, source_port) = self._socket.accept()
            except OSError:
                return
            self.source_ports.append(source_port)
            if self.response is None:
                self._held.append(client)
                continue
            client.recv(4096)
            client.sendall(self.response)
            client.close()

    def close(self) -> None:
        self._socket.close()
        for client in self._held:
            client.close()


@pytest.fixture
def serve() -> Iterator[Callable[[bytes | None], int]]:
    """Yield a function that starts a server and returns its port."""
    servers: list[Server] = []

    def start(response: bytes | None) -> int:
        servers.append(Server(response))
        return servers[-1].port

    yield start
    for server in servers:
        server.close()


@pytest.fixture
def names(tmp_path: Path) -> Iterator[FakeDns]:
    with FakeDns({"web.shop.svc": "127.0.0.1", "kubernetes.default.svc": "10.96.0.1"}) as running:
        yield running


def http(port: int, host: str = "127.0.0.1", text: str = "") -> Probe:
    return Probe(name="web", url=f"http://{host}:{port}/", expect=text)


def run(
    probe: Probe, resolver: Path, while_running: Callable[[int], None] = lambda pid: None, duration_s: int = 1
) -> tuple[str, list[Sample]]:
    """Probe one target, and return the log and the samples."""
    requests = resolver.with_name("requests")
    requests.write_bytes(inside.request_entry(replace(probe, interval_s=inside.INTERVAL_S)))
    process = subprocess.Popen(
        [
            inside.binary(ARCHITECTURE),
            *inside.arguments(KEY, duration_s, [probe], str(resolver), str(requests)),
        ],
        stdout=subprocess.PIPE,
        text=True,
    )
    try:
        while_running(process.pid)
        text, _ = process.communicate(timeout=60)
    finally:
        process.kill()
    return text, [sample for line in inside.parse_log(text, KEY, [probe]) for sample in line.samples]


def outcomes(samples: list[Sample]) -> set[ProbeOutcome]:
    """Return the conclusive outcomes. On a busy machine the prober can skip probes."""
    return {sample.outcome for sample in samples if sample.outcome.conclusive}


def test_healthy_service_gives_ordered_ok_samples(
    serve: Callable[[bytes | None], int], names: FakeDns, tmp_path: Path
) -> None:
    _, samples = run(http(serve(OK_RESPONSE)), names.resolver(tmp_path))
    assert outcomes(samples) == {ProbeOutcome.OK}
    assert [s.seq for s in samples] == list(range(len(samples)))
    assert all(s.scheduled <= s.start <= s.end for s in samples)


def test_source_ports_are_used_in_turn_so_that_none_meets_a_stale_conntrack_entry(
    names: FakeDns, tmp_path: Path
) -> None:
    with closing(Server(OK_RESPONSE)) as server:
        run(http(server.port), names.resolver(tmp_path), duration_s=2)
    # Another program may hold a port, and then the kernel chooses. It always chooses an even step.
    assert mode(later - port for port, later in pairwise(server.source_ports)) == 1


@pytest.mark.parametrize(
    ("response", "expected"),
    [
        (OK_RESPONSE.replace(b"200", b"503"), ProbeOutcome.STATUS),
        (b"SSH-2.0-OpenSSH_9.7\r\n", ProbeOutcome.PROTOCOL),
        (b"", ProbeOutcome.CLOSED),
        (OK_RESPONSE[:-2], ProbeOutcome.CLOSED),
        (None, ProbeOutcome.TIMEOUT),
        (OK_RESPONSE.replace(b"hello", b"sorry"), ProbeOutcome.CONTENT),
    ],
    ids=["error", "no HTTP", "nothing", "truncated body", "silence", "other text"],
)
def test_each_bad_response_has_its_own_outcome(
    serve: Callable[[bytes | None], int], names: FakeDns, tmp_path: Path, response: bytes | None, expected: ProbeOutcome
) -> None:
    _, samples = run(http(serve(response), text="hello"), names.resolver(tmp_path), duration_s=2)
    assert outcomes(samples) == {expected}


def test_closed_port_is_refused(names: FakeDns, tmp_path: Path) -> None:
    _, samples = run(http(free_port()), names.resolver(tmp_path))
    assert outcomes(samples) == {ProbeOutcome.REFUSED}


def test_stale_or_missing_dns_record_is_a_failure(names: FakeDns, tmp_path: Path) -> None:
    dns_target = Probe(name="dns", url="dns://kubernetes.default.svc", expect="10.96.0.1")
    assert outcomes(run(dns_target, names.resolver(tmp_path))[1]) == {ProbeOutcome.OK}
    names.records["kubernetes.default.svc"] = "10.96.0.99"
    assert outcomes(run(dns_target, names.resolver(tmp_path))[1]) == {ProbeOutcome.CONTENT}
    del names.records["kubernetes.default.svc"]
    assert outcomes(run(dns_target, names.resolver(tmp_path))[1]) == {ProbeOutcome.NAME}


@pytest.mark.parametrize("misbehaviour", ["silent", "mismatches_question"])
def test_missing_or_mismatched_dns_response_is_a_timeout(names: FakeDns, tmp_path: Path, misbehaviour: str) -> None:
    setattr(names, misbehaviour, True)
    dns_target = Probe(name="dns", url="dns://kubernetes.default.svc", expect="10.96.0.1")
    assert outcomes(run(dns_target, names.resolver(tmp_path), duration_s=2)[1]) == {ProbeOutcome.TIMEOUT}


def test_dns_name_that_resolves_to_a_dead_pod_is_refused(
    serve: Callable[[bytes | None], int], names: FakeDns, tmp_path: Path
) -> None:
    probe = http(serve(OK_RESPONSE), host="web.shop.svc")
    assert outcomes(run(probe, names.resolver(tmp_path))[1]) == {ProbeOutcome.OK}
    names.records["web.shop.svc"] = "127.0.0.99"  # nothing listens there
    assert outcomes(run(probe, names.resolver(tmp_path))[1]) == {ProbeOutcome.REFUSED}


def test_prober_handles_sigterm_which_the_first_process_of_a_container_would_ignore(
    names: FakeDns, tmp_path: Path
) -> None:
    probe, requests = replace(http(free_port()), interval_s=inside.INTERVAL_S), tmp_path / "requests"
    requests.write_bytes(inside.request_entry(probe))
    arguments = inside.arguments(KEY, 30, [probe], str(names.resolver(tmp_path)), str(requests))
    with subprocess.Popen([inside.binary(ARCHITECTURE), *arguments], stdout=subprocess.PIPE) as process:
        process.stdout.readline()
        process.terminate()
        assert process.wait() == 128 + signal.SIGTERM


def test_paused_prober_leaves_a_gap_and_no_outage(
    serve: Callable[[bytes | None], int], names: FakeDns, tmp_path: Path
) -> None:
    def pause(pid: int) -> None:
        time.sleep(0.7)
        os.kill(pid, signal.SIGSTOP)
        time.sleep(1.5)
        os.kill(pid, signal.SIGCONT)

    _, samples = run(http(serve(OK_RESPONSE)), names.resolver(tmp_path), pause, duration_s=4)
    outage = compute_outage(samples, inside.INTERVAL_S, prober_stalls=find_stalls([samples]))
    assert not outage.windows
    assert max(hole.length for hole in outage.holes) > 1
    assert outage.at_most > 1


def test_c_constants_match_the_python_constants() -> None:
    source = build.SOURCE.read_text()
    assert f"MIN_INTERVAL_US = {round(inside.INTERVAL_S * 1e6)}," in source
    assert f"MAX_EXPECTED = {inside.MAX_EXPECTED_BYTES}," in source
    assert f"MAX_TARGETS = {inside.MAX_PROBES}," in source


def test_log_with_another_key_is_rejected() -> None:
    text = f"{inside.FORMAT} 9999\n0 100000 0,0,0,200,50000,50100,50200,0\n"
    with pytest.raises(inside.LogError, match="don't carry the key"):
        inside.parse_log(text, KEY, [http(80)])


def test_startup_error_of_the_binary_is_reported() -> None:
    with pytest.raises(inside.LogError, match="did not start: exec /evenkeel/prober: exec format error"):
        inside.parse_log("exec /evenkeel/prober: exec format error\n", KEY, [http(80)])


def test_truncated_log_lines_are_skipped() -> None:
    complete_line = "7 800000 0,6,0,200,650000,650100,650200,0"
    text = f"{complete_line}\n8 900000 0,7,0,2\n9 1000000 0,8,0,200,850000,850100,850200,0\n10 1100000 0,9,0,200,95"
    assert [line.number for line in inside.parse_log(text, KEY, [http(80)])] == [7, 9]


def test_a_line_about_an_unknown_target_is_skipped() -> None:
    assert inside.parse_log("7 800000 1,6,0,200,650000,650100,650200,0\n", KEY, [http(80)]) == []
