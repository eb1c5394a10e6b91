"""When an unattended run hits a problem, its exit code and last line explain it and its results are kept."""

from __future__ import annotations

import json
import os
import platform
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from threading import Event
from typing import Any

import pytest

from evenkeel.kube.clusters import vdso
from tests.adversarial.input import hostile_server as server
from tests.cli.scheduled import small_disk

pytestmark = pytest.mark.integration


ROOT = Path(__file__).parents[3]
MANIFESTS = ROOT / "examples" / "classic-mistakes"
TIMEOUT_S = 900.0  # other tests may keep it waiting


def command(*arguments: str | Path) -> list[str]:
    return [sys.executable, "-m", "evenkeel", *map(str, arguments)]


def run(*arguments: str | Path, **environment: str) -> subprocess.CompletedProcess[str]:
    given = {**os.environ, **environment}
    return subprocess.run(command(*arguments), env=given, capture_output=True, text=True, cwd=ROOT, timeout=TIMEOUT_S)


def last_line(done: subprocess.CompletedProcess[str]) -> str:
    return (done.stdout + done.stderr).strip().splitlines()[-1]


def busy(handler: BaseHTTPRequestHandler) -> None:
    body = json.dumps({"kind": "Status", "message": "Too many requests, please try again later."}).encode()
    handler.send_response(429)
    handler.send_header("Retry-After", "1")
    handler.send_header("Content-Length", str(len(body)))
    handler.end_headers()
    handler.wfile.write(body)


def flaky_handler(answer: Any) -> Any:
    """Return a handler that fails every second request with status 429 or a closed connection."""
    requests: list[int] = []

    def one(handler: BaseHTTPRequestHandler) -> None:
        requests.append(1)
        match len(requests) % 4:
            case 1:
                busy(handler)
            case 3:
                handler.close_connection = True
                handler.connection.close()
            case _:
                answer(handler)

    return one


def pods(handler: BaseHTTPRequestHandler) -> None:
    server.send_json(
        handler, {"metadata": {}, "items": [{"metadata": {"name": "cart-1", "namespace": "shop", "uid": "1"}}]}
    )


# The API server ------------------------------------------------------------------------------------------------------


def test_intermittently_failing_api_server_is_read_completely(tmp_path: Path) -> None:
    with server.serving(tmp_path, {"/api/v1/pods": flaky_handler(pods)}) as kubeconfig:
        done = run("cluster", "snapshot", tmp_path / "file", "--kubeconfig", kubeconfig)
    assert done.returncode == 0, done.stderr
    assert "1 objects" in done.stdout
    assert "not saved" not in done.stderr


def test_kind_that_is_always_throttled_is_reported_as_not_saved(tmp_path: Path) -> None:
    with server.serving(tmp_path, {"/api/v1/pods": busy}) as kubeconfig:
        done = run("cluster", "snapshot", tmp_path / "file", "--kubeconfig", kubeconfig)
    assert done.returncode == 0, done.stderr
    assert "not saved: Pod: temporarily unavailable (429): Too many requests" in done.stderr


def test_api_server_that_always_throttles_exits_with_code_4(tmp_path: Path) -> None:
    with server.serving(tmp_path, {"": busy}) as kubeconfig:
        done = run("audit", "--kubeconfig", kubeconfig)
    assert done.returncode == 4
    assert "refused to list nodes: temporarily unavailable (429): Too many requests" in last_line(done)


def test_unreadable_cluster_exits_with_code_4(tmp_path: Path) -> None:
    """As when the token expires after the first answers."""

    def expired(handler: BaseHTTPRequestHandler) -> None:
        server.send_json(handler, {"kind": "Status", "message": "Unauthorized"}, 401)

    known = {"/version": lambda handler: server.send_json(handler, server.VERSION)}
    nodes = {"/api/v1/nodes": empty_list_then(expired)}
    with server.serving(tmp_path, {**known, **nodes, "": expired}) as kubeconfig:
        done = run("audit", "--kubeconfig", kubeconfig, "--controls", "SYS,APP")
    assert done.returncode == 4
    assert "ERROR: nothing of the cluster could be read: Unauthorized" in done.stderr


def empty_list_then(later: Any) -> Any:
    """Return a handler that responds with an empty list once, and then delegates to `later`."""
    requests: list[int] = []

    def one(handler: BaseHTTPRequestHandler) -> None:
        requests.append(1)
        if len(requests) == 1:
            server.send_json(handler, {"items": []})
        else:
            later(handler)

    return one


def test_controls_are_unknown_when_the_token_expires_before_their_objects_are_read(tmp_path: Path) -> None:
    def expired(handler: BaseHTTPRequestHandler) -> None:
        server.send_json(handler, {"kind": "Status", "message": "Unauthorized"}, 401)

    with server.serving(tmp_path, {"/pods": pods, "/deployments": expired}) as kubeconfig:
        done = run("audit", "--kubeconfig", kubeconfig, "--controls=APP-02,APP-03", "--output=json")
    verdicts = {one["id"]: (one["verdict"], one["reason"]) for one in json.loads(done.stdout)["controls"]}
    assert verdicts["APP-02"] == ("unknown", "deployments could not be read: Unauthorized")
    assert verdicts["APP-03"][0] != "unknown", "this was read before"


# Where reports are kept ----------------------------------------------------------------------------------------------


@small_disk.needs_root
def test_full_disk_is_reported(tmp_path: Path) -> None:
    disk = tmp_path / "reports"
    filled = f'head -c 1M /dev/zero > "{disk}/other" 2>/dev/null; "$0" "$@"'
    audit = command("audit", MANIFESTS, "--controls=APP-01", "--run-dir", disk / "tonight")
    done = small_disk.run("64k", disk, "sh", "-c", filled, *audit)
    assert done.returncode == 4, done.stderr
    assert last_line(done).startswith(f"ERROR: --run-dir {disk}/tonight: No space left on device")


@small_disk.needs_root
def test_read_only_volume_is_reported(tmp_path: Path) -> None:
    disk = tmp_path / "reports"
    read_only = f'mount -o remount,ro "{disk}" && "$0" "$@"'
    cluster = command("run", "--cluster=kubeconfig", "--kubeconfig", tmp_path / "none")
    done = small_disk.run("64k", disk, "sh", "-c", read_only, *cluster, EVENKEEL_RUNS=str(disk))
    assert done.returncode == 4, done.stderr
    assert "Read-only file system; reports are kept in --run-dir, or below $EVENKEEL_RUNS" in last_line(done)


# The night itself ---------------------------------------------------------------------------------------------------


@contextmanager
def waiting(
    tmp_path: Path, *arguments: str, path: str = "/api/v1/pods"
) -> Iterator[tuple[subprocess.Popen[str], Event]]:
    """A run that waits for the response to `path`, which is sent once the event is set."""
    release, requests = Event(), Event()

    def late(handler: BaseHTTPRequestHandler) -> None:
        requests.set()
        release.wait(TIMEOUT_S)
        pods(handler)

    with server.serving(tmp_path, {path: late}) as kubeconfig:
        options = (*arguments, "--kubeconfig", kubeconfig, "--run-dir", tmp_path / "night")
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        night = subprocess.Popen(command(*options), cwd=ROOT, **pipes)  # type: ignore[call-overload]
        try:
            assert requests.wait(TIMEOUT_S)
            yield night, release
        finally:
            release.set()
            night.kill()
            night.communicate()


@pytest.mark.parametrize("way", [("audit",), ("run", "--cluster=kubeconfig")], ids=["audit", "run"])
@pytest.mark.parametrize(
    ("path", "verdict"),
    [("/version", "UNKNOWN  The run was interrupted."), ("/api/v1/pods", "The run was interrupted; ")],
    ids=["connecting", "reading"],
)
def test_a_run_that_gets_sigterm_writes_its_report_without_waiting_for_the_server(
    way: tuple[str, ...], path: str, verdict: str, tmp_path: Path
) -> None:
    """As Kubernetes ends a pod: SIGTERM, and half a minute for the report."""
    with waiting(tmp_path, *way, path=path) as (night, _):
        night.send_signal(signal.SIGTERM)
        output = night.communicate(timeout=TIMEOUT_S)[0]
    assert night.returncode == 2, output
    assert "ended early by SIGTERM" in output.strip().splitlines()[-1]
    assert verdict in output
    assert json.loads((tmp_path / "night" / "run.json").read_text())["state"] == "interrupted"
    assert (tmp_path / "night" / "report.html").exists()


def skew(pid: int, seconds: int) -> None:
    """Shift the wall clock of a blocked process by `seconds`."""
    place = next(line for line in Path(f"/proc/{pid}/maps").read_text().splitlines() if line.endswith("[vdso]"))
    begin, end = (int(part, 16) for part in place.split()[0].split("-"))
    with Path(f"/proc/{pid}/mem").open("r+b", buffering=0) as memory:
        memory.seek(begin)
        for patch in vdso.patches(memory.read(end - begin), seconds):
            memory.seek(begin + patch.offset)
            memory.write(patch.code)


@pytest.mark.skipif(os.geteuid() != 0 or platform.machine() != "x86_64", reason="another clock needs root and x86-64")
def test_setting_the_clock_back_does_not_change_durations(tmp_path: Path) -> None:
    with waiting(tmp_path, "audit", "--controls=APP-03") as (night, release):
        skew(night.pid, -86_400)
        release.set()
        output = night.communicate(timeout=TIMEOUT_S)[0]
    kept = json.loads((tmp_path / "night" / "run.json").read_text())
    assert (night.returncode, kept["state"]) == (0, "finished"), output
    assert kept["started"] < kept["finished"]


# Nights and their neighbours -----------------------------------------------------------------------------------------


def test_run_after_a_killed_run_starts_clean(tmp_path: Path) -> None:
    killed, next_one = tmp_path / "20260101T020000Z-aaaa", tmp_path / "20260102T020000Z-bbbb"
    process = subprocess.Popen(command("audit", MANIFESTS, "--run-dir", killed), cwd=ROOT, stdout=subprocess.DEVNULL)
    while not (killed / "run.json").exists():
        assert process.poll() is None
        time.sleep(0.01)
    process.send_signal(signal.SIGKILL)
    process.wait()
    assert json.loads((killed / "run.json").read_text())["state"] == "running", "whole, and it does not look finished"
    assert run("report", "show", killed, "--output=markdown").returncode == 0

    assert run("audit", MANIFESTS, "--controls=APP-01", "--run-dir", next_one).returncode == 5, "an operator is unread"
    assert (tmp_path / "latest").resolve() == next_one
    assert json.loads((next_one / "run.json").read_text())["state"] == "finished"
