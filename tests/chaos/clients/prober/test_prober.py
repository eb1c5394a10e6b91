"""Tests of the prober process: its schedule, the outcomes it records and its samples file."""

from __future__ import annotations

import os
import re
import signal
import socketserver
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from pathlib import Path

import msgspec
import psutil
import pytest

from evenkeel.chaos.clients.outages import compute_outage, find_stalls
from evenkeel.chaos.clients.prober.config import Config
from evenkeel.chaos.clients.prober.http import CACHE_HIT_HEADER_PATTERN
from evenkeel.chaos.clients.prober.prober import Prober, ProberError
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import ProbeOutcome, Sample, SamplesError, read
from tests.chaos.clients.prober.local_server import LocalServer
from tests.processes import is_running

pytestmark = pytest.mark.integration(waits=True)


ROOT = Path(__file__).resolve().parents[4]
LONG_TIMEOUT_S = 10.0  # the server runs in the test process, which a busy machine can stall for a second


@pytest.fixture
def server() -> Iterator[LocalServer]:
    with LocalServer() as running:
        yield running


def probe(folder: Path, seconds: float, *probes: Probe) -> dict[str, list[Sample]]:
    with Prober(Config(probes=list(probes), samples=str(folder / "samples"))) as prober:
        time.sleep(seconds)
    return prober.recording().samples


def wait_for_exit(prober: Prober, within_s: float = 10.0) -> None:
    """Wait until the prober has exited."""
    deadline = time.monotonic() + within_s
    while prober.alive:
        assert time.monotonic() < deadline
        time.sleep(0.02)


def outcomes(samples: list[Sample]) -> set[ProbeOutcome]:
    return {s.outcome for s in samples}


@pytest.mark.rerun_if_cpu_starved(reason="counts the probes sent in one second")
@pytest.mark.timed
def test_probes_are_sent_on_schedule_over_new_connections(server: LocalServer, tmp_path: Path) -> None:
    samples = probe(tmp_path, 1.0, Probe(name="t", url=server.url, interval_s=0.02))["t"]
    assert 40 <= len(samples) <= 60
    assert outcomes(samples) == {ProbeOutcome.OK}
    assert [s.seq for s in samples] == list(range(len(samples)))
    assert server.connections == len(samples)


def test_probes_send_cache_control_no_cache(server: LocalServer, tmp_path: Path) -> None:
    probe(tmp_path, 0.2, Probe(name="t", url=server.url))
    assert all(b"\r\ncache-control: no-cache\r\n" in head for head in server.heads)


@pytest.mark.rerun_if_cpu_starved(reason="counts connections, and a slow response makes the prober open another")
@pytest.mark.timed
def test_connections_are_reused_when_configured(server: LocalServer, tmp_path: Path) -> None:
    samples = probe(tmp_path, 0.6, Probe(name="t", url=server.url, interval_s=0.02, reuse=True))["t"]
    assert outcomes(samples) == {ProbeOutcome.OK}
    assert server.connections < 5


@pytest.mark.rerun_if_cpu_starved(reason="compares the probe count and latencies with the schedule")
@pytest.mark.timed
def test_a_target_that_hangs_does_not_stop_the_schedule(server: LocalServer, tmp_path: Path) -> None:
    server.mode = "hang"
    samples = probe(tmp_path, 1.0, Probe(name="t", url=server.url, interval_s=0.02, timeout_s=0.3))["t"]
    assert 40 <= len(samples) <= 60
    assert outcomes(samples) == {ProbeOutcome.TIMEOUT}
    assert all(0.25 < s.duration_s < 0.6 for s in samples if s.outcome.conclusive)


@pytest.mark.parametrize(
    ("mode", "expected"),
    [
        ("bad", ProbeOutcome.STATUS),
        ("not-http", ProbeOutcome.PROTOCOL),
        ("close", ProbeOutcome.CLOSED),
        ("chunked", ProbeOutcome.OK),
        ("cached", ProbeOutcome.CACHED),
    ],
)
def test_each_kind_of_response_has_its_own_outcome(
    server: LocalServer, tmp_path: Path, mode: str, expected: ProbeOutcome
) -> None:
    server.mode = mode
    samples = probe(tmp_path, 0.3, Probe(name="t", url=server.url, timeout_s=LONG_TIMEOUT_S))["t"]
    assert outcomes(samples) == {expected}


def test_a_closed_port_is_refused(tmp_path: Path) -> None:
    samples = probe(tmp_path, 0.3, Probe(name="t", url="http://127.0.0.1:9/"))["t"]
    assert outcomes(samples) == {ProbeOutcome.REFUSED}


def test_each_write_has_a_unique_key(server: LocalServer, tmp_path: Path) -> None:
    request = Probe(name="w", url=server.url, method="POST", body='{"key":"{seq}"}', interval_s=0.02, reuse=True)
    samples = probe(tmp_path, 0.5, request)["w"]
    assert sorted(server.bodies) == sorted(f'{{"key":"{s.seq}"}}'.encode() for s in samples if s.outcome.conclusive)


@pytest.mark.rerun_if_cpu_starved(reason="compares a measured outage with its real duration")
@pytest.mark.timed
def test_measured_outage_matches_the_real_duration(server: LocalServer, tmp_path: Path) -> None:
    probe = Probe(name="t", url=server.url, interval_s=0.02)
    with Prober(Config(probes=[probe], samples=str(tmp_path / "samples"))) as prober:
        time.sleep(0.5)
        began = time.monotonic()
        server.mode = "bad"
        time.sleep(0.7)
        ended = time.monotonic()
        server.mode = "good"
        time.sleep(0.5)
    samples = prober.recording().samples
    outage = compute_outage(samples["t"], 0.02, prober_stalls=find_stalls(samples.values()))
    [window] = outage.windows
    assert abs(window.duration - (ended - began)) <= window.error_bar + 0.02
    assert abs(window.start - began) <= window.error_bar + 0.02


@pytest.mark.timed
def test_paused_prober_records_a_stall_and_no_failures(server: LocalServer, tmp_path: Path) -> None:
    probe = Probe(name="t", url=server.url, interval_s=0.02, timeout_s=LONG_TIMEOUT_S)
    with Prober(Config(probes=[probe], samples=str(tmp_path / "samples"))) as prober:
        time.sleep(0.4)
        assert prober.pid is not None
        os.kill(prober.pid, signal.SIGSTOP)
        time.sleep(0.8)
        os.kill(prober.pid, signal.SIGCONT)
        time.sleep(0.4)
    samples = prober.recording().samples
    stalls = find_stalls(samples.values())
    assert max(i.length for i in stalls) > 0.6
    assert compute_outage(samples["t"], 0.02, prober_stalls=stalls).failed == 0


@pytest.mark.rerun_if_cpu_starved(reason="counts the probes recorded in 0.6 s")
@pytest.mark.timed
def test_samples_can_be_read_while_the_prober_runs(server: LocalServer, tmp_path: Path) -> None:
    with Prober(Config(probes=[Probe(name="t", url=server.url)], samples=str(tmp_path / "samples"))) as prober:
        time.sleep(0.6)
        assert len(prober.recording().samples["t"]) >= 5


def test_the_prober_does_not_outlive_a_killed_parent(server: LocalServer, tmp_path: Path) -> None:
    script = (
        "import sys, time; from evenkeel.chaos.clients.prober.prober import Prober\n"
        "from evenkeel.chaos.clients.prober.config import Config\n"
        "from evenkeel.chaos.history.probe import Probe\n"
        f"p = Prober(Config(probes=[Probe(name='t', url={server.url!r})], samples={str(tmp_path / 's')!r}))\n"
        "p.start(); print(p.pid, flush=True); time.sleep(60)"
    )
    parent = subprocess.Popen([sys.executable, "-c", script], cwd=ROOT, stdout=subprocess.PIPE)
    assert parent.stdout is not None
    process = psutil.Process(int(parent.stdout.readline()))
    parent.kill()
    parent.wait()
    psutil.wait_procs([process], timeout=5)
    assert not is_running(process)


def test_prober_exits_after_its_maximum_duration(server: LocalServer, tmp_path: Path) -> None:
    config = Config(probes=[Probe(name="t", url=server.url)], samples=str(tmp_path / "s"), max_duration_s=0.3)
    prober = Prober(config)
    prober.start()
    wait_for_exit(prober)
    assert prober.ended_early == "its maximum duration of 0.3 s was over"
    assert prober.recording().suspended_s is None


@pytest.mark.parametrize(
    ("signum", "reason"),
    [
        (signal.SIGTERM, "ended by SIGTERM"),
        (signal.SIGKILL, "killed by SIGKILL, as the kernel does when memory runs out"),
    ],
)
def test_end_marker_is_written_only_after_a_regular_stop(
    server: LocalServer, tmp_path: Path, signum: signal.Signals, reason: str
) -> None:
    config = Config(probes=[Probe(name="t", url=server.url)], samples=str(tmp_path / "s"))
    with Prober(config) as stopped:
        assert stopped.ended_early == ""
    assert stopped.ended_early == ""
    assert stopped.recording().suspended_s is not None
    with Prober(config) as signalled:
        assert signalled.pid is not None
        os.kill(signalled.pid, signum)
        wait_for_exit(signalled)
    assert signalled.ended_early == reason
    assert signalled.recording().suspended_s is None


def test_samples_file_is_private_and_holds_no_secrets(server: LocalServer, tmp_path: Path) -> None:
    (tmp_path / "samples").touch(0o644)
    url = f"http://s3cr3t-user:s3cr3t-word@127.0.0.1:{server.port}/s?key=s3cr3t-query#s3cr3t"
    request = Probe(name="t", url=url, headers={"X-Token": "s3cr3t-header"}, body="s3cr3t-body", method="POST")
    assert outcomes(probe(tmp_path, 0.2, request)["t"]) == {ProbeOutcome.OK}
    content = (tmp_path / "samples").read_bytes()
    assert b"s3cr3t" not in content
    assert f"http://127.0.0.1:{server.port}/s".encode() in content
    assert (tmp_path / "samples").stat().st_mode & 0o777 == 0o600


def test_url_credentials_are_sent_as_basic_auth(server: LocalServer, tmp_path: Path) -> None:
    probe(tmp_path, 0.2, Probe(name="t", url=f"http://ann:p%40ss@127.0.0.1:{server.port}/"))
    assert b"authorization: basic YW5uOnBAc3M=".lower() in server.heads[0]


@pytest.mark.parametrize(
    ("url", "message"),
    [
        ("ftp://nowhere", "ftp://nowhere"),
        ("ftp://ann:s3cr3t@nowhere/?s3cr3t", "ftp://nowhere"),
        ("http://ann:s3cr3t/s3cr3t@nowhere", "(hidden)"),
        ("ann:s3cr3t@nowhere:80/path", "(hidden)"),
    ],
)
def test_invalid_target_url_is_reported_without_its_password(tmp_path: Path, url: str, message: str) -> None:
    with pytest.raises(ProberError, match=re.escape(message)) as raised:
        Prober(Config(probes=[Probe(name="t", url=url)], samples=str(tmp_path / "s"))).start()
    assert "s3cr3t" not in str(raised.value)


@pytest.mark.parametrize(
    ("expect", "expected"), [("ok", ProbeOutcome.OK), ("well", ProbeOutcome.CONTENT), ("k0", ProbeOutcome.CONTENT)]
)
@pytest.mark.parametrize("mode", ["good", "chunked"])
def test_response_without_the_expected_text_is_a_content_failure(
    server: LocalServer, tmp_path: Path, mode: str, expect: str, expected: ProbeOutcome
) -> None:
    server.mode = mode
    request = Probe(name="t", url=server.url, expect=expect, timeout_s=LONG_TIMEOUT_S)
    assert outcomes(probe(tmp_path, 0.2, request)["t"]) == {expected}


@pytest.mark.parametrize(
    ("header", "cached"),
    [
        ("Age: 0", False),
        ("Age: 17", True),
        ("Cache-Status: edge; fwd=miss; stored", False),
        ("Cache-Status: origin; hit; ttl=30, edge; fwd=uri-miss", True),
        ("X-Cache: MISS from proxy", False),
        ("X-Cache: HIT from proxy", True),
        ("X-Cache: TCP_MEM_HIT from edge", True),
        ("X-Cache-Status: STALE", True),
        ("X-Page: 17", False),
    ],
)
def test_cached_responses_are_detected_by_their_headers(header: str, cached: bool) -> None:
    assert (
        CACHE_HIT_HEADER_PATTERN.search(f"http/1.1 200 ok\r\n{header}\r\n\r\n".lower().encode()) is not None
    ) is cached


def test_file_without_a_samples_header_is_rejected(tmp_path: Path) -> None:
    path = tmp_path / "samples"
    path.write_bytes(b"hello\n")
    with pytest.raises(SamplesError, match="not a samples header"):
        read(path)


def test_truncated_last_record_is_skipped(server: LocalServer, tmp_path: Path) -> None:
    whole = len(probe(tmp_path, 0.3, Probe(name="t", url=server.url))["t"])
    path = tmp_path / "samples"
    *lines, last, _ = path.read_bytes().splitlines(keepends=True)
    path.write_bytes(b"".join(lines) + last[:-5])
    assert len(read(path).samples["t"]) == whole - 1
    assert read(path).suspended_s is None
    assert msgspec.json.decode(lines[0])["format"] == "evenkeel.samples/v4"


@pytest.mark.parametrize("cut", [slice(1, 2), slice(1, 3), slice(-2, -1)], ids=["first", "two", "last"])
def test_removed_samples_are_detected(server: LocalServer, tmp_path: Path, cut: slice) -> None:
    probe(tmp_path, 0.3, Probe(name="t", url=server.url))
    path = tmp_path / "samples"
    lines = path.read_bytes().splitlines(keepends=True)
    del lines[cut]
    path.write_bytes(b"".join(lines))
    with pytest.raises(SamplesError, match="changed"):
        read(path)


@pytest.mark.parametrize("offset", [0, 1, 11])
def test_modified_samples_are_detected(server: LocalServer, tmp_path: Path, offset: int) -> None:
    """A byte taken out."""
    probe(tmp_path, 0.3, Probe(name="t", url=server.url))
    path = tmp_path / "samples"
    whole = path.read_bytes()
    start = whole.index(b"\n") + 1 + offset
    path.write_bytes(whole[:start] + whole[start + 1 :])
    with pytest.raises(SamplesError, match="changed"):
        read(path)


class LineHandler(socketserver.StreamRequestHandler):
    """A line protocol like that of Redis: it replies +OK to each line, and disconnects after QUIT or on GONE."""

    def handle(self) -> None:
        for line in self.rfile:
            if line.startswith(b"GONE"):
                return
            self.wfile.write(b"+OK\r\n")
            if line.startswith(b"QUIT"):
                return


@pytest.mark.timed
def test_tcp_probe_outcome_depends_on_the_response_text(tmp_path: Path) -> None:
    """One byte is removed from the file."""
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), LineHandler) as server:
        thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01})
        thread.start()
        url = f"tcp://127.0.0.1:{server.server_address[1]}"
        set_command = "SET key {seq}\r\n"
        good = "+OK\r\n+OK"
        samples = probe(
            tmp_path,
            0.5,
            Probe(name="good", url=url, body=f"{set_command}QUIT\r\n", expect=good, timeout_s=LONG_TIMEOUT_S),
            Probe(name="refused", url=url, body="QUIT\r\n", expect=good, timeout_s=LONG_TIMEOUT_S),
            Probe(name="gone", url=url, body="GONE\r\n", expect=good, timeout_s=LONG_TIMEOUT_S),
            Probe(name="silent", url=url, body=set_command, expect=good, timeout_s=0.2),
        )
        server.shutdown()
        thread.join()
    actual = {name: outcomes(target_samples) for name, target_samples in samples.items()}
    expected = {
        "good": ProbeOutcome.OK,
        "refused": ProbeOutcome.CONTENT,
        "gone": ProbeOutcome.CLOSED,
        "silent": ProbeOutcome.TIMEOUT,
    }
    assert actual == {name: {outcome} for name, outcome in expected.items()}
