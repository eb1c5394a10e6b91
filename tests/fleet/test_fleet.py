"""Many clusters at once: real servers, of which some are away or never answer."""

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

from evenkeel.cli import fleet_text
from evenkeel.cli.fleet_audits import Audited, Member, Services, at_once
from evenkeel.result.matrix import Scenario
from tests.lies.input import hostile_server
from tests.processes import await_end

ROOT = Path(__file__).parents[2]
LONGEST_S = 900.0  # other tests may keep it waiting
LABELS = {"app": "cart"}
NAMED = {"name": "cart", "namespace": "shop", "uid": "1"}
POD = {
    "metadata": {**NAMED, "name": "cart-1", "labels": LABELS},
    "spec": {"nodeName": "worker-1", "containers": [{"name": "cart", "image": "registry.example/cart:1"}]},
    "status": {"phase": "Running", "podIP": "10.0.0.1", "conditions": [{"type": "Ready", "status": "True"}]},
}
ANSWERS = {
    "/services": {"metadata": NAMED, "spec": {"selector": LABELS, "ports": [{"port": 80}]}},
    "/api/v1/nodes": {
        "metadata": {"name": "worker-1"},
        "status": {"conditions": [{"type": "Ready", "status": "True"}]},
    },
    "/pods": POD,
}


def one_of(item: dict[str, Any]) -> Any:
    return lambda handler: hostile_server.say(handler, {"metadata": {}, "items": [item]})


def never(handler: BaseHTTPRequestHandler) -> None:
    time.sleep(LONGEST_S)


def command(*arguments: str | Path) -> list[str]:
    return [sys.executable, "-m", "evenkeel", "fleet", *map(str, arguments)]


def run(*arguments: str | Path, **environment: str) -> subprocess.CompletedProcess[str]:
    given = {**os.environ, **environment}
    return subprocess.run(command(*arguments), env=given, capture_output=True, text=True, cwd=ROOT, timeout=LONGEST_S)


@pytest.fixture
def kubeconfigs(tmp_path: Path) -> Iterator[Path]:
    """A cluster with one service of one pod, and one that is away."""
    made = tmp_path / "kubeconfigs"
    made.mkdir()
    with hostile_server.serving(tmp_path, {path: one_of(item) for path, item in ANSWERS.items()}) as file:
        (made / "small.yaml").write_text(file.read_text())
        (made / "away.yaml").write_text(file.read_text().replace("127.0.0.1:", "127.0.0.2:"))
        yield made


def test_the_trouble_of_one_cluster_stays_its_own(kubeconfigs: Path, tmp_path: Path) -> None:
    runs = tmp_path / "runs"
    done = run("--kubeconfigs", kubeconfigs, "--runs", runs, "--controls=APP-01", "--output=json")
    assert done.returncode == 4, "one cluster could not be audited"
    found = {one["cluster"]: one for one in json.loads(done.stdout)}
    assert found["small"]["services"] >= 1
    assert found["small"]["losses"]["node"]["certain"] >= 1
    assert "can't be reached" in found["away"]["trouble"]
    assert not list((runs / "fleet" / "away").iterdir()), "no run without a result"
    assert (runs / "fleet" / "small" / "latest" / "report.html").exists()
    assert "\nsmall " in run("--latest", "--runs", runs).stdout


def test_an_audit_that_takes_too_long_is_ended(tmp_path: Path) -> None:
    with hostile_server.serving(tmp_path, {"/pods": never}) as file:
        done = run("--contexts=here", "--kubeconfig", file, "--runs", tmp_path, EVENKEEL_AUDIT_S="2")
    assert done.returncode == 4
    assert "here: unknown: its audit took longer than 2 s (the limit EVENKEEL_AUDIT_S" in done.stdout


def test_a_fleet_that_is_ended_leaves_no_audit_behind(kubeconfigs: Path, tmp_path: Path) -> None:
    given = ("--kubeconfigs", kubeconfigs, "--runs", tmp_path / "runs")
    process = subprocess.Popen(command(*given), cwd=ROOT, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    family = psutil.Process(process.pid)
    while not family.children():
        assert process.poll() is None
        time.sleep(0.05)
    audits = family.children()
    process.send_signal(signal.SIGTERM)
    assert process.wait(60) == 2
    for audit in audits:
        await_end(audit, 60)


def test_the_parts_of_a_fleet_are_all_of_it(tmp_path: Path) -> None:
    from evenkeel.cli.fleet import _share

    members = [Member(str(number)) for number in range(10)]
    parts = [_share(members, f"{number}/3") for number in range(3)]
    assert sorted(one.name for part in parts for one in part) == sorted(one.name for one in members)


@pytest.mark.parametrize("name", ["arn:aws:eks:eu-west-1:1:cluster/shop", "..", ".hidden", "a b", "%2E"])
def test_any_context_has_a_folder_of_its_own(name: str, tmp_path: Path) -> None:
    from urllib.parse import unquote

    folder = Member(name).folder(tmp_path)
    assert folder.parent == tmp_path / "fleet"
    assert unquote(folder.name) == name
    assert folder.resolve() == folder


def test_the_matrix_has_a_row_a_cluster_and_says_what_is_not_known() -> None:
    node = Services(certain=12, possible=3, unknown=1)
    losses = {Scenario.POD: Services(), Scenario.NODE: node, Scenario.ZONE: Services(unknown=2)}
    found = [
        Audited(cluster="calm", services=2, losses={Scenario.POD: Services()}, started="2026-01-31T03:00:00.000Z"),
        Audited(cluster="eu-1", services=40, losses=losses, started="2026-01-31T03:00:00.000Z"),
        Audited(cluster="gone", trouble="it can't be reached"),
    ]
    headline, _, head, first, second, _, last = fleet_text.render(found).splitlines()
    assert headline.startswith("In 1 of 2 clusters")
    assert headline.endswith("Of 1 more nothing is known.")
    assert head.split() == ["Loss", "of", "a", "services", "down", "now", "pod", "node", "zone", "audited"]
    assert first.split() == ["eu-1", "40", "0", "ok", "12", "+", "3?", "?", "2026-01-31", "03:00"]
    assert second.split() == ["calm", "2", "0", "ok", "–", "–", "2026-01-31", "03:00"]
    assert last == "gone: unknown: it can't be reached"


def test_at_least_one_audit_runs_at_a_time() -> None:
    assert at_once() >= 1
