"""Rehearsals with the real programs."""

from __future__ import annotations

import os
import shutil
import signal
import ssl
import stat
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request
from collections.abc import Iterable, Iterator
from pathlib import Path

import msgspec
import psutil
import pytest

from evenkeel.audit import keywords
from evenkeel.audit.rehearsal import copying, scenarios
from evenkeel.audit.rehearsal.api import RehearsalError
from evenkeel.audit.rehearsal.control_plane import ControlPlane
from evenkeel.audit.rehearsal.outcome import RehearsedDisruption
from evenkeel.base.result.matrix import Basis, Effect, Scenario
from evenkeel.base.result.model import Run
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot import saved
from evenkeel.kube.snapshot.snapshot import Snapshot
from tests.audit.rehearsal.objects import HOST, PASSWORD, ZONE, Manifest, budget, node, service, shop, workload
from tests.processes import wait_for_exit
from tests.programs import rehearsal_binaries

pytestmark = pytest.mark.integration

NOBODY = 65534


def spread_over_zones(app: str) -> Manifest:
    constraint = {"topologyKey": ZONE, "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}
    selection = {"labelSelector": {"matchLabels": {"app": app}}, "matchLabelKeys": ["pod-template-hash"]}
    return {"topologySpreadConstraints": [constraint | selection]}


def cluster() -> Iterator[Manifest]:
    yield {"kind": "Namespace", "metadata": {"name": "shop"}}
    yield from (node("a1", edge="true"), node("b1", edge="true"), node("c1"))
    yield workload("web", 3, pod=spread_over_zones("web"))
    yield workload("guarded", 3, pod=spread_over_zones("guarded"))
    yield from (budget("one", "guarded", maxUnavailable=1), budget("two", "guarded", minAvailable=1))
    yield workload("single", 1, pod={"nodeSelector": {"edge": "true"}}, strategy={"type": "Recreate"})
    apart = [{"topologyKey": HOST, "labelSelector": {"matchLabels": {"app": "apart"}}}]
    affinity = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": apart}}
    yield workload("apart", 3, pod={"affinity": affinity})
    daemon = workload("agent", 0, "DaemonSet")
    del daemon["spec"]["replicas"]
    yield daemon
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    on_a1 = {"nodeSelectorTerms": [{"matchExpressions": [{"key": HOST, "operator": "In", "values": ["a1"]}]}]}
    volume = {"accessModes": claim["accessModes"], "capacity": {"storage": "1Gi"}, "local": {"path": "/data"}}
    yield {
        "kind": "PersistentVolume",
        "metadata": {"name": "disk"},
        "spec": volume | {"nodeAffinity": {"required": on_a1}},
    }
    claim_template = {"metadata": {"name": "data"}, "spec": claim}
    yield shop("PersistentVolumeClaim", "data-db-0", spec=claim | {"volumeName": "disk"})
    yield workload("db", 1, "StatefulSet", volumeClaimTemplates=[claim_template])
    yield shop("ResourceQuota", "pods", spec={"hard": {"pods": "50"}, "scopes": ["NotTerminating"]})
    yield from map(service, ("web", "guarded", "single", "apart", "db"))


@pytest.fixture(scope="module")
def source() -> Iterator[ControlPlane]:
    """A cluster whose pods the real scheduler has placed. No test disrupts it."""
    with ControlPlane(rehearsal_binaries()) as plane:
        plane.start_api()
        for manifest in cluster():
            plane.api.create(manifest)
        plane.start_controllers()
        while not all(pod.ready for pod in plane.state.list(Pod)):  # until the claim is bound
            plane.settle(confirm=True)
        yield plane


@pytest.fixture(scope="module")
def saved_snapshot(source: ControlPlane, tmp_path_factory: pytest.TempPathFactory) -> Snapshot:
    file = tmp_path_factory.mktemp("rehearsal") / "snapshot.json.gz"
    saved.save(source.snapshot(), file, known=keywords.control_keywords(()))
    return saved.load(file)


def placement(pods: Iterable[Pod]) -> set[tuple[str, str, bool]]:
    return {(pod.name, pod.spec.node_name, pod.ready) for pod in pods}


def test_the_copy_of_a_saved_snapshot_keeps_every_pod_and_resets_between_disruptions(saved_snapshot: Snapshot) -> None:
    with ControlPlane(rehearsal_binaries()) as plane:
        plane.start_api()
        assert copying.load(plane, saved_snapshot) == {}
        assert placement(plane.state.list(Pod)) == placement(saved_snapshot.list_objects(Pod))
        plane.checkpoint()

        failure = scenarios.rehearse(plane, RehearsedDisruption(Scenario.ZONE, ("a1",))).services
        assert (failure["shop/web"].effect, failure["shop/web"].share) == (Effect.PART, 0.333)
        assert (failure["shop/db"].effect, failure["shop/db"].blocked) == (Effect.STUCK, False)
        assert "stays Terminating" in failure["shop/db"].reason

        workloads = ("Deployment shop/web", "Deployment shop/single", "Deployment shop/apart")
        rollout = scenarios.rehearse(plane, RehearsedDisruption(Scenario.ROLLOUT, workloads)).services
        assert [rollout[f"shop/{name}"].effect for name in ("db", "web", "single")] == [
            Effect.OK,
            Effect.OK,
            Effect.OUT,
        ]
        assert rollout["shop/apart"].blocked
        assert "didn't match pod anti-affinity rules" in rollout["shop/apart"].reason


def test_the_command_drains_a_copy_and_leaves_the_source_alone(source: ControlPlane, tmp_path: Path) -> None:
    changes = source.state.changes
    arguments = ["audit", "--rehearse", "--kubeconfig", source.kubeconfig, "--drain", "a1", "--run-dir", tmp_path]
    command = subprocess.run(
        [sys.executable, "-m", "evenkeel", *arguments], capture_output=True, text=True, check=False
    )
    assert command.returncode == 1, command.stderr
    output = " ".join(command.stdout.split())
    assert "more than one PodDisruptionBudget" in output
    assert "PersistentVolume's node affinity" in output
    assert source.state.changes == changes

    run_file = (tmp_path / "run.json").read_text()
    rows = msgspec.json.decode(run_file, type=Run).matrix.rows
    drains = {row.name: cell for row in rows for cell in row.cells if cell.scenario is Scenario.DRAIN}
    assert (drains["shop/db"].effect, drains["shop/db"].basis) == (Effect.STUCK, Basis.REHEARSED)
    assert drains["shop/web"].basis is Basis.ESTIMATED  # two of its nodes were not drained
    assert (tmp_path / "report.html").exists()
    assert PASSWORD not in run_file + command.stdout + command.stderr


def test_only_the_api_server_listens_and_only_on_loopback_with_authentication(source: ControlPlane) -> None:
    listeners = {
        name: [connection.laddr for connection in psutil.Process(pid).net_connections("inet") if not connection.raddr]
        for name, pid in source.processes.pids.items()
    }
    [address] = listeners.pop("kube-apiserver")
    assert address.ip == "127.0.0.1"
    assert not any(listeners.values())
    assert stat.S_IMODE(source.processes.directory.stat().st_mode) == 0o700  # it holds etcd's socket

    context = ssl.create_default_context(cafile=source.processes.directory / "tls.crt")
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
    with pytest.raises(urllib.error.HTTPError, match="401"):
        opener.open(f"https://127.0.0.1:{address.port}/api/v1/pods")


# The interpreter and the checkout may be unreadable for another user, so this imports everything before it changes.
UNPRIVILEGED_SCRIPT = f"""
import encodings.idna, os, sys, time
from pathlib import Path
from evenkeel.audit.rehearsal import binaries
from evenkeel.audit.rehearsal.control_plane import ControlPlane

if os.getuid() == 0:
    os.setgid({NOBODY})
    os.setuid({NOBODY})
with ControlPlane(binaries.in_directory(Path(sys.argv[1]))) as plane:
    plane.start_api()
    plane.start_controllers()
    with plane.kubelets_paused():
        print(plane.processes.directory, flush=True)
        time.sleep(600)
"""


def test_it_runs_without_root_and_leaves_nothing_behind_when_it_is_killed() -> None:
    with tempfile.TemporaryDirectory() as programs:
        Path(programs).chmod(0o755)
        for name, path in rehearsal_binaries().items():
            shutil.copy(path, Path(programs) / name)
        environment = {name: value for name, value in os.environ.items() if name != "TMPDIR"}
        command = [sys.executable, "-c", UNPRIVILEGED_SCRIPT, programs]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=environment) as parent:
            try:
                directory = parent.stdout.readline().strip()
                children = psutil.Process(parent.pid).children(recursive=True)
                user_ids = [child.uids().real for child in children]
            finally:
                parent.send_signal(signal.SIGKILL)
            parent.stdout.read()  # the cleaner holds this pipe until it is done
    assert len(children) == 7  # five programs, the guard and the cleaner
    assert 0 not in user_ids
    for child in children:
        wait_for_exit(child, within_s=30)
    assert not Path(directory).exists()


def with_kwok_crashing_once(directory: Path, message: str) -> dict[str, Path]:
    """Return the binaries with a KWOK that prints `message` and crashes on its first start."""
    binaries = rehearsal_binaries()
    wrapper = directory / "kwok"
    crash = f"touch crashed; echo '{message}'; seq 1000; exit 2"  # the numbers stand in for a long stack trace
    wrapper.write_text(f'#!/bin/sh\n[ -e crashed ] || {{ {crash}; }}\nexec {binaries["kwok"]} "$@"\n')
    wrapper.chmod(0o755)
    return {**binaries, "kwok": wrapper}


def test_kwok_is_restarted_after_its_startup_race(saved_snapshot: Snapshot, tmp_path: Path) -> None:
    with ControlPlane(with_kwok_crashing_once(tmp_path, "fatal error: concurrent map writes")) as plane:
        plane.start_api()
        copying.load(plane, saved_snapshot)
        assert placement(plane.state.list(Pod)) == placement(saved_snapshot.list_objects(Pod))


def test_another_crash_of_kwok_is_reported_with_its_message(saved_snapshot: Snapshot, tmp_path: Path) -> None:
    with ControlPlane(with_kwok_crashing_once(tmp_path, "panic: nil pointer")) as plane:
        plane.start_api()
        with pytest.raises(RehearsalError, match=r"kwok exited with status 2: panic: nil pointer$"):
            copying.load(plane, saved_snapshot)
