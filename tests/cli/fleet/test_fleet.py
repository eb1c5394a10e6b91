"""`evenkeel audit --fleet` audits many clusters, including API servers that are unreachable or never respond."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any

import psutil
import pytest

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.model import Verdict
from evenkeel.cli import fleet_text
from evenkeel.cli.fleet_audits import ClusterResult, Member, ServiceCounts, audit_all, default_parallelism
from tests.adversarial.input import hostile_server
from tests.processes import wait_for_exit

pytestmark = pytest.mark.integration


ROOT = Path(__file__).parents[3]
TIMEOUT_S = 900.0  # generous, because other tests may load the machine
LABELS = {"app": "cart"}
METADATA = {"name": "cart", "namespace": "shop", "uid": "1"}
POD = {
    "metadata": {**METADATA, "name": "cart-1", "labels": LABELS},
    "spec": {"nodeName": "worker-1", "containers": [{"name": "cart", "image": "registry.example/cart:1"}]},
    "status": {"phase": "Running", "podIP": "10.0.0.1", "conditions": [{"type": "Ready", "status": "True"}]},
}
ITEM_BY_PATH = {
    "/services": {"metadata": METADATA, "spec": {"selector": LABELS, "ports": [{"port": 80}]}},
    "/api/v1/nodes": {
        "metadata": {"name": "worker-1"},
        "status": {"conditions": [{"type": "Ready", "status": "True"}]},
    },
    "/pods": POD,
}


def respond_with_list(item: dict[str, Any]) -> Any:
    return lambda handler: hostile_server.send_json(handler, {"metadata": {}, "items": [item]})


def never_respond(handler: BaseHTTPRequestHandler) -> None:
    time.sleep(TIMEOUT_S)


def command(*arguments: str | Path) -> list[str]:
    return [sys.executable, "-m", "evenkeel", "audit", "--fleet", *map(str, arguments)]


def run_fleet(*arguments: str | Path, **environment: str) -> subprocess.CompletedProcess[str]:
    env = {**os.environ, **environment}
    return subprocess.run(command(*arguments), env=env, capture_output=True, text=True, cwd=ROOT, timeout=TIMEOUT_S)


@pytest.fixture
def kubeconfigs(tmp_path: Path) -> Iterator[Path]:
    """Yield a directory with two kubeconfigs: a cluster with one single-pod service, and an unreachable cluster."""
    directory = tmp_path / "kubeconfigs"
    directory.mkdir()
    with hostile_server.serving(
        tmp_path, {path: respond_with_list(item) for path, item in ITEM_BY_PATH.items()}
    ) as file:
        (directory / "small.yaml").write_text(file.read_text())
        (directory / "away.yaml").write_text(file.read_text().replace("127.0.0.1:", "127.0.0.2:"))
        yield directory


def test_an_unreachable_cluster_does_not_affect_the_others(kubeconfigs: Path, tmp_path: Path) -> None:
    runs = tmp_path / "runs"
    process = run_fleet("--kubeconfigs", kubeconfigs, "--run-dir", runs, "--controls=APP-01", "--output=json")
    assert process.returncode == 4, "one cluster could not be audited"
    results = {result["cluster"]: result for result in json.loads(process.stdout)}
    assert results["small"]["services"] >= 1
    assert results["small"]["losses"]["node"]["certain"] >= 1
    assert "can't be reached" in results["away"]["trouble"]
    assert not list((runs / "fleet" / "away").iterdir()), "no run without a result"
    assert (runs / "fleet" / "small" / "latest" / "report.html").exists()
    assert "\nsmall " in run_fleet("--latest", "--run-dir", runs).stdout


@pytest.mark.parametrize("how", ["run --context=here", "audit --fleet --contexts=here"])
def test_a_run_and_a_fleet_include_the_teams_own_suite(how: str, kubeconfigs: Path, tmp_path: Path) -> None:
    (tmp_path / "own").mkdir()
    (tmp_path / "own" / "conftest.py").write_text("import pytest\nrule = pytest.fixture(name='rule')(lambda: 41)\n")
    test = "def test_team(rule):\n    raise type(f'Got{rule + 1}', (Exception,), {})\n"
    (tmp_path / "own" / "test_team.py").write_text(test)
    options = [f"--kubeconfig={kubeconfigs / 'small.yaml'}", "--suites=own", "--run-dir=out"]
    program = [sys.executable, "-m", "evenkeel", *how.split(), *options]
    process = subprocess.run(program, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert process.returncode == 1, process.stdout + process.stderr
    assert "Got42" in next((tmp_path / "out").rglob("run.json")).read_text()


def test_an_audit_that_exceeds_its_timeout_is_stopped(tmp_path: Path) -> None:
    with hostile_server.serving(tmp_path, {"/pods": never_respond}) as file:
        process = run_fleet("--contexts=here", "--kubeconfig", file, "--run-dir", tmp_path, EVENKEEL_AUDIT_S="2")
    assert process.returncode == 4
    assert "here: unknown: its audit took longer than 2 s; to allow more, set EVENKEEL_AUDIT_S" in process.stdout


def test_sigterm_stops_all_audit_subprocesses(kubeconfigs: Path, tmp_path: Path) -> None:
    arguments = ("--kubeconfigs", kubeconfigs, "--run-dir", tmp_path / "runs")
    process = subprocess.Popen(command(*arguments), cwd=ROOT, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    parent = psutil.Process(process.pid)
    while not parent.children():
        assert process.poll() is None
        time.sleep(0.05)
    audits = parent.children()
    process.send_signal(signal.SIGTERM)
    assert process.wait(60) == 2
    for audit in audits:
        wait_for_exit(audit, 60)


def test_a_signal_while_the_audits_are_being_started_ends_them(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    class Members(list[Member]):
        def __iter__(self) -> Iterator[Member]:
            yield Member("first")
            signal.raise_signal(signal.SIGTERM)
            yield Member("second")

    monkeypatch.setattr("evenkeel.cli.fleet_audits._audit_member", lambda *_: ClusterResult(cluster="any"))
    monkeypatch.setattr(psutil.Process, "children", lambda _: [])  # those of other tests must live
    assert audit_all(Members(), [], tmp_path, 1) == []


def test_shards_cover_every_cluster_exactly_once(tmp_path: Path) -> None:
    from evenkeel.cli.fleet import _select_shard

    members = [Member(str(number)) for number in range(10)]
    shards = [_select_shard(members, f"{number}/3") for number in range(3)]
    assert sorted(member.name for shard in shards for member in shard) == sorted(member.name for member in members)


@pytest.mark.parametrize("name", ["arn:aws:eks:eu-west-1:1:cluster/shop", "..", ".hidden", "a b", "%2E"])
def test_any_context_name_maps_to_a_safe_directory(name: str, tmp_path: Path) -> None:
    from urllib.parse import unquote

    folder = Member(name).folder(tmp_path)
    assert folder.parent == tmp_path / "fleet"
    assert unquote(folder.name) == name
    assert folder.resolve() == folder


def test_the_fleet_matrix_has_one_row_per_cluster_and_marks_unknown_results() -> None:
    node = ServiceCounts(certain=12, possible=3, unknown=1)
    losses = {Scenario.POD: ServiceCounts(), Scenario.NODE: node, Scenario.ZONE: ServiceCounts(unknown=2)}
    results = [
        ClusterResult(
            cluster="calm", services=2, by_scenario={Scenario.POD: ServiceCounts()}, started="2026-01-31T03:00:00.000Z"
        ),
        ClusterResult(cluster="eu-1", services=40, by_scenario=losses, started="2026-01-31T03:00:00.000Z"),
        ClusterResult(cluster="gone", error="it can't be reached"),
    ]
    *headline, _, head, first, second, _, last = fleet_text.render(results).splitlines()
    assert headline == [
        "In 1 of 2 clusters services exceed their outage limits.",
        "Some cells are unknown in 1.",
        "No result for 1 more.",
    ]
    assert head.split() == ["cluster", "services", "down", "now", "pod", "node", "zone", "audited"]
    assert first.split() == ["eu-1", "40", "0", "ok", "12", "+", "3?", "?", "2026-01-31", "03:00"]
    assert second.split() == ["calm", "2", "0", "ok", "–", "–", "2026-01-31", "03:00"]
    assert last == "gone: unknown: it can't be reached"


def test_the_fleet_headline_agrees_with_the_verdicts() -> None:
    left_out = ClusterResult(cluster="a", evaluated=False, by_scenario={Scenario.NODE: ServiceCounts(certain=1)})
    waived = ClusterResult(cluster="b", verdict=Verdict.FAIL, by_scenario={Scenario.NODE: ServiceCounts(waived=1)})
    assert fleet_text.headline([left_out, waived]).splitlines() == [
        "In 0 of 1 clusters services exceed their outage limits.",
        "The verdict of 1 leaves out the matrix: APP-36 did not run.",
        "Controls failed in 1.",
    ]
    assert fleet_text.format_counts(waived.by_scenario[Scenario.NODE]) == "waived"


def test_at_least_one_audit_runs_at_a_time() -> None:
    assert default_parallelism() >= 1
