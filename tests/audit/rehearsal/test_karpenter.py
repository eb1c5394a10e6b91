"""A rehearsal lets the real Karpenter replace the nodes of a copied cluster."""

from __future__ import annotations

import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

import psutil
import pytest

from evenkeel.audit import keywords
from evenkeel.audit.rehearsal.control_plane import ControlPlane
from evenkeel.audit.rehearsal.settling import wait_for
from evenkeel.base.result import model
from evenkeel.base.result.matrix import Basis, Effect, Scenario
from evenkeel.kube import decode, kinds
from evenkeel.kube.objects.operations import KarpenterNodePool
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot import saved
from tests.audit.rehearsal.objects import HOST, Manifest, budget, node, service, shop, workload
from tests.programs import rehearsal_binaries

pytestmark = pytest.mark.nightly(part="standalone")  # Karpenter takes minutes to build, and to replace nodes

POOL = "karpenter.sh/nodepool"
DISK_ZONE = "topology.ebs.csi.aws.com/zone"
NODE_POOLS = {
    "main": {"disruption": {"budgets": [{"nodes": "1"}, {"nodes": "0", "schedule": "* * * * *", "duration": "8h"}]}},
    "forced": {"template": {"spec": {"terminationGracePeriod": "24h0m0s"}}},
    "held": {},
}


def in_pool(name: str, replicas: int, pool: str, kind: str = "Deployment", **pod: object) -> Manifest:
    return workload(name, replicas, kind, pod={"nodeSelector": {POOL: pool}, **pod})


def cluster() -> Iterator[Manifest]:
    yield {"kind": "Namespace", "metadata": {"name": "shop"}}
    for name, pool in {"a1": "main", "b1": "main", "a2": "forced", "a3": "held"}.items():
        yield node(name, **{POOL: pool, DISK_ZONE: name[0], "node.kubernetes.io/instance-type": "m7i.xlarge"})
    yield node("a4", **{"eks.amazonaws.com/nodegroup": "system"})
    apart = [{"topologyKey": HOST, "labelSelector": {"matchLabels": {"app": "web"}}}]
    affinity = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": apart}}
    careful = {"readinessProbe": {"tcpSocket": {"port": 80}}, "lifecycle": {"preStop": {"sleep": {"seconds": 5}}}}
    yield in_pool("web", 2, "main", affinity=affinity, containers=[{"name": "app", "image": "app:1", **careful}])
    yield budget("web", "web", maxUnavailable=1)
    yield from (in_pool("pinned", 1, "forced"), budget("pinned", "pinned", maxUnavailable=0))
    held = in_pool("held", 1, "held")
    held["spec"]["template"]["metadata"]["annotations"] = {"karpenter.sh/do-not-disrupt": "true"}
    yield held
    yield workload("system", 1, pod={"nodeSelector": {"eks.amazonaws.com/nodegroup": "system"}})
    daemon = workload("agent", 0, "DaemonSet")
    del daemon["spec"]["replicas"]
    yield daemon
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    terms = [{"matchExpressions": [{"key": DISK_ZONE, "operator": "In", "values": ["b"]}]}]
    disk = {"capacity": {"storage": "1Gi"}, "csi": {"driver": "ebs.csi.aws.com", "volumeHandle": "1"}}
    disk |= {"nodeAffinity": {"required": {"nodeSelectorTerms": terms}}}
    yield {"kind": "PersistentVolume", "metadata": {"name": "disk"}, "spec": disk | {"accessModes": ["ReadWriteOnce"]}}
    yield shop("PersistentVolumeClaim", "data", spec=claim | {"volumeName": "disk"})
    yield in_pool(
        "db", 1, "main", "StatefulSet", volumes=[{"name": "d", "persistentVolumeClaim": {"claimName": "data"}}]
    )
    yield from map(service, ("web", "pinned", "held", "system", "db"))


@pytest.fixture(scope="module")
def snapshot_file(tmp_path_factory: pytest.TempPathFactory) -> Path:
    with ControlPlane(rehearsal_binaries(karpenter=True)) as plane:
        plane.start_api()
        for manifest in cluster():
            plane.api.create(manifest)
        plane.start_controllers()
        wait_for(plane.state, plane.check_programs, lambda: "" if all(p.ready for p in plane.state.list(Pod)) else "db")
        snapshot = plane.snapshot()
    kind = kinds.by_api("karpenter.sh/v1", "NodePool")
    assert kind is not None
    manifests = ({"metadata": {"name": name}, "spec": spec} for name, spec in NODE_POOLS.items())
    snapshot.objects[KarpenterNodePool] = [decode.from_dict(kind, manifest) for manifest in manifests]
    snapshot.unreadable.pop(KarpenterNodePool, None)
    file = tmp_path_factory.mktemp("source") / "cluster.json.gz"
    saved.save(snapshot, file, known=keywords.control_keywords())
    return file


class Rehearsed(NamedTuple):
    output: str
    run: model.Run
    sockets: set[tuple[str, str]]  # the state and the peer of each that Karpenter had


@pytest.fixture(scope="module")
def rehearsed(snapshot_file: Path, tmp_path_factory: pytest.TempPathFactory) -> Rehearsed:
    folder = tmp_path_factory.mktemp("run")
    options = ["--rehearse", "--scenario=upgrade", f"--snapshot={snapshot_file}", f"--run-dir={folder}"]
    sockets = set()
    with (folder / "output").open("w") as output:
        process = psutil.Popen([sys.executable, "-m", "evenkeel", "audit", *options], stdout=output, stderr=output)
        while process.poll() is None:
            with suppress(psutil.NoSuchProcess):
                for child in (candidate for candidate in process.children() if candidate.name() == "karpenter"):
                    sockets |= {
                        (connection.status, connection.raddr and connection.raddr.ip)
                        for connection in child.net_connections("inet")
                    }
            time.sleep(2)
    text = (folder / "output").read_text()
    assert process.returncode == 1, text
    return Rehearsed(" ".join(text.split()), model.decode((folder / "run.json").read_bytes()), sockets)


@pytest.mark.parametrize(
    ("name", "effect", "basis"),
    [
        ("web", Effect.OK, Basis.REHEARSED),
        ("db", Effect.OUT, Basis.REHEARSED),  # it comes back on a new node in the zone of its volume
        ("pinned", Effect.OUT, Basis.REHEARSED),  # at a deadline that is a day away
        ("held", Effect.STUCK, Basis.REHEARSED),
        ("system", Effect.OUT, Basis.ESTIMATED),
    ],
)
def test_the_cells_of_the_node_pools_are_rehearsed(
    rehearsed: Rehearsed, name: str, effect: Effect, basis: Basis
) -> None:
    assert rehearsed.run.matrix is not None
    [row] = [row for row in rehearsed.run.matrix.rows if row.name == f"shop/{name}"]
    [cell] = [cell for cell in row.cells if cell.scenario is Scenario.UPGRADE]
    assert (cell.effect, cell.basis) == (effect, basis), rehearsed.output


def test_the_output_names_what_was_not_replaced(rehearsed: Rehearsed) -> None:
    assert "nodes that were not replaced: a3 " in rehearsed.output
    assert "the upgrade of node pool system keeps its estimate" in rehearsed.output


def test_karpenter_listens_on_no_port_and_connects_only_to_loopback(rehearsed: Rehearsed) -> None:
    assert {peer for _, peer in rehearsed.sockets} == {"127.0.0.1"}


def test_with_foreign_binaries_the_estimate_is_kept_and_the_output_says_why(
    snapshot_file: Path, tmp_path: Path
) -> None:
    for name, path in rehearsal_binaries().items():
        (tmp_path / name).symlink_to(path)
    options = ["--rehearse", "--scenario=upgrade", f"--snapshot={snapshot_file}", f"--binaries={tmp_path}"]
    command = [sys.executable, "-m", "evenkeel", "audit", *options, f"--run-dir={tmp_path / 'run'}"]
    output = " ".join(subprocess.run(command, capture_output=True, text=True).stdout.split())
    assert "node pool main keeps its estimate: only Evenkeel's own build of Karpenter listens on no port" in output
