"""The program that probes from inside a cluster: run as it is shipped, against real sockets of this machine."""

from __future__ import annotations

import hashlib
import os
import signal
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from msgspec.structs import replace

from evenkeel.prober import inside
from evenkeel.prober.config import Target
from evenkeel.prober.outage import outage, stalls
from evenkeel.prober.sample import Outcome, Sample
from tests.chaos.inside import ARCHITECTURE, Names

KEY = "0123"
GOOD = b"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello"


class Server:
    """Takes connections on 127.0.0.1, and answers each as it is told: None says nothing at all."""

    def __init__(self, answer: bytes | None) -> None:
        self.answer = answer
        self._socket = socket.create_server(("127.0.0.1", 0), backlog=64)
        self.port = self._socket.getsockname()[1]
        self._held: list[socket.socket] = []
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self) -> None:
        while True:
            try:
                client, _ = self._socket.accept()
            except OSError:
                return
            if self.answer is None:
                self._held.append(client)
                continue
            client.recv(4096)
            client.sendall(self.answer)
            client.close()

    def close(self) -> None:
        self._socket.close()
        for client in self._held:
            client.close()


@pytest.fixture
def serve() -> Iterator[Callable[[bytes | None], int]]:
    """Starts a server; returns its port."""
    servers: list[Server] = []

    def start(answer: bytes | None) -> int:
        servers.append(Server(answer))
        return servers[-1].port

    yield start
    for server in servers:
        server.close()


@pytest.fixture
def names(tmp_path: Path) -> Iterator[Names]:
    with Names({"web.shop.svc": "127.0.0.1", "kubernetes.default.svc": "10.96.0.1"}) as running:
        yield running


def http(port: int, host: str = "127.0.0.1", text: str = "") -> Target:
    return Target(name="web", url=f"http://{host}:{port}/", expect=text)


def run(
    target: Target, resolver: Path, meanwhile: Callable[[int], None] = lambda pid: None, lasts_s: int = 1
) -> tuple[str, list[Sample]]:
    """Probe one target; returns the log and the samples."""
    requests = resolver.with_name("requests")
    requests.write_bytes(inside.entry(replace(target, interval_s=inside.INTERVAL_S)))
    process = subprocess.Popen(
        [
            inside.HERE / f"prober.{ARCHITECTURE}",
            *inside.arguments(KEY, lasts_s, [target], str(resolver), str(requests)),
        ],
        stdout=subprocess.PIPE,
        text=True,
    )
    try:
        meanwhile(process.pid)
        text, _ = process.communicate(timeout=60)
    finally:
        process.kill()
    return text, [sample for line in inside.read(text, KEY) for sample in line.samples]


def outcomes(samples: list[Sample]) -> set[Outcome]:
    """What was seen of the target; a busy machine may hold the prober up."""
    return {sample.outcome for sample in samples if sample.outcome.judged}


def test_a_service_that_answers_is_well(serve: Callable[[bytes | None], int], names: Names, tmp_path: Path) -> None:
    _, samples = run(http(serve(GOOD)), names.resolver(tmp_path))
    assert outcomes(samples) == {Outcome.OK}
    assert [s.seq for s in samples] == list(range(len(samples)))
    assert all(s.scheduled <= s.started <= s.finished for s in samples)


@pytest.mark.parametrize(
    ("answer", "seen"),
    [
        (GOOD.replace(b"200", b"503"), Outcome.STATUS),
        (b"SSH-2.0-OpenSSH_9.7\r\n", Outcome.PROTOCOL),
        (b"", Outcome.CLOSED),
        (GOOD[:-2], Outcome.CLOSED),
        (None, Outcome.TIMEOUT),
        (GOOD.replace(b"hello", b"sorry"), Outcome.CONTENT),
    ],
    ids=["error", "no HTTP", "nothing", "half an answer", "silence", "other text"],
)
def test_whatever_else_answers_is_a_failure(
    serve: Callable[[bytes | None], int], names: Names, tmp_path: Path, answer: bytes | None, seen: Outcome
) -> None:
    _, samples = run(http(serve(answer), text="hello"), names.resolver(tmp_path), lasts_s=2)
    assert outcomes(samples) == {seen}


def test_a_port_where_nobody_listens_refuses(names: Names, tmp_path: Path) -> None:
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
    _, samples = run(http(port), names.resolver(tmp_path))
    assert outcomes(samples) == {Outcome.REFUSED}


def test_dns_that_answers_with_an_old_address_is_not_well(names: Names, tmp_path: Path) -> None:
    asked = Target(name="dns", url="dns://kubernetes.default.svc", expect="10.96.0.1")
    assert outcomes(run(asked, names.resolver(tmp_path))[1]) == {Outcome.OK}
    names.known["kubernetes.default.svc"] = "10.96.0.99"
    assert outcomes(run(asked, names.resolver(tmp_path))[1]) == {Outcome.CONTENT}
    del names.known["kubernetes.default.svc"]
    assert outcomes(run(asked, names.resolver(tmp_path))[1]) == {Outcome.NAME}


@pytest.mark.parametrize("lie", ["silent", "confused"])
def test_an_answer_to_another_question_is_no_answer(names: Names, tmp_path: Path, lie: str) -> None:
    setattr(names, lie, True)
    asked = Target(name="dns", url="dns://kubernetes.default.svc", expect="10.96.0.1")
    assert outcomes(run(asked, names.resolver(tmp_path), lasts_s=2)[1]) == {Outcome.TIMEOUT}


def test_a_name_that_still_leads_to_a_dead_pod_is_an_outage_of_its_service(
    serve: Callable[[bytes | None], int], names: Names, tmp_path: Path
) -> None:
    target = http(serve(GOOD), host="web.shop.svc")
    assert outcomes(run(target, names.resolver(tmp_path))[1]) == {Outcome.OK}
    names.known["web.shop.svc"] = "127.0.0.99"  # where nobody listens
    assert outcomes(run(target, names.resolver(tmp_path))[1]) == {Outcome.REFUSED}


def test_a_prober_that_was_paused_does_not_know_how_the_service_was(
    serve: Callable[[bytes | None], int], names: Names, tmp_path: Path
) -> None:
    def pause(pid: int) -> None:
        time.sleep(0.7)
        os.kill(pid, signal.SIGSTOP)
        time.sleep(1.5)
        os.kill(pid, signal.SIGCONT)

    _, samples = run(http(serve(GOOD)), names.resolver(tmp_path), pause, lasts_s=4)
    found = outage(samples, inside.INTERVAL_S, own=stalls([samples]))
    assert not found.windows
    assert max(hole.length for hole in found.holes) > 1
    assert found.at_most > 1


@pytest.mark.parametrize("architecture", inside.architectures())
def test_the_shipped_programs_are_those_of_the_source(architecture: str) -> None:
    source = hashlib.sha256((inside.HERE / "prober.c").read_bytes()).hexdigest()
    assert source.encode() in inside.program(architecture), "run: make inside"


def test_probes_are_as_far_apart_as_the_reader_believes() -> None:
    source = (inside.HERE / "prober.c").read_text()
    assert f"INTERVAL = {round(inside.INTERVAL_S * 1e6)}," in source
    assert f"TEXT = {inside.MAX_TEXT}," in source
    assert f"TARGETS = {inside.MOST}," in source


def test_the_log_of_another_prober_is_refused() -> None:
    text = f"{inside.FORMAT} 9999\n0 100000 0,0,0,200,50000,50100,50200\n"
    with pytest.raises(inside.LogError, match="another prober"):
        inside.read(text, KEY)


def test_what_a_program_says_that_did_not_start_is_told() -> None:
    with pytest.raises(inside.LogError, match="did not start: exec /evenkeel/prober: exec format error"):
        inside.read("exec /evenkeel/prober: exec format error\n", KEY)


def test_lines_that_are_cut_off_or_garbled_are_missing_and_not_guessed() -> None:
    whole = "7 800000 0,6,0,200,650000,650100,650200"
    text = f"{whole}\n8 900000 0,7,0,2\n9 1000000 0,8,0,200,850000,850100,850200\n10 1100000 0,9,0,200,95"
    assert [line.number for line in inside.read(text, KEY)] == [7, 9]
