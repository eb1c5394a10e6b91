"""The lab's names, addresses, kubeadm configuration and process handling. No lab is started."""

from __future__ import annotations

import shutil
import sys
import time
from collections import defaultdict
from pathlib import Path

import psutil
import pytest
import yaml

from evenkeel.kube.clusters.cluster import ClusterError, Netem
from evenkeel.kube.clusters.versions import IMAGES
from evenkeel.lab import checkpoint
from evenkeel.lab.artifacts import Artifacts
from evenkeel.lab.layout import LabHome, LabNode, Topology
from evenkeel.lab.machines import cgroups
from evenkeel.lab.machines import node as machine
from evenkeel.lab.machines.processes import Process, spawn, wait_for_exit
from evenkeel.lab.network import impairment
from evenkeel.lab.spec import LabSpec

DEFAULT_TOPOLOGY = Topology()


def fake_artifacts(tmp_path: Path, template: str = "one") -> Artifacts:
    return Artifacts(
        binaries=tmp_path,
        root=tmp_path,
        path="",
        library_path="",
        env={},
        programs=defaultdict(lambda: Path("/x")),
        template=tmp_path / template,
        images=IMAGES,
        kubernetes="v1.36.3",
    )


def lab_spec(tmp_path: Path, topology: Topology = DEFAULT_TOPOLOGY) -> LabSpec:
    return LabSpec(LabHome(tmp_path / "lab"), topology, fake_artifacts(tmp_path))


@pytest.mark.parametrize("topology", [Topology(control_planes=c, workers=w) for c in (1, 3, 5) for w in (0, 3, 8)])
def test_every_node_has_its_own_name_address_and_pod_network(topology: Topology) -> None:
    nodes = topology.nodes(Path("/"))
    assert len(nodes) == topology.control_planes + topology.workers
    for field in ("name", "address", "pod_cidr", "ordinal"):
        assert len({getattr(n, field) for n in nodes}) == len(nodes)


def test_three_nodes_of_a_role_are_in_three_zones() -> None:
    nodes = Topology().nodes(Path("/"))
    assert [n.zone for n in nodes] == ["zone-a", "zone-b", "zone-c"] * 2


def prepare_first_node(tmp_path: Path, topology: Topology) -> LabNode:
    """Prepare the files of the first node without booting it, and return the node."""
    (tmp_path / "one").mkdir(exist_ok=True)
    lab = lab_spec(tmp_path, topology)
    shutil.rmtree(lab.nodes[0].root, ignore_errors=True)
    machine.prepare(lab, lab.nodes[0])
    return lab.nodes[0]


def kubeadm_documents(tmp_path: Path, topology: Topology) -> list[dict[str, object]]:
    return list(yaml.safe_load_all((prepare_first_node(tmp_path, topology).kubernetes / "kubeadm.yaml").read_text()))


@pytest.mark.parametrize(("timings", "kernel"), [("default", ""), ("fast", "net/ipv4/tcp_rto_max_ms 1000\n")])
def test_only_fast_timings_cap_tcp_retransmission_at_one_second(tmp_path: Path, timings: str, kernel: str) -> None:
    node = prepare_first_node(tmp_path, Topology(timings=timings))
    assert (node.etc / "evenkeel" / "kernel").read_text() == kernel


def test_etcd_starts_with_all_members_at_once(tmp_path: Path) -> None:
    cluster = kubeadm_documents(tmp_path, Topology())[1]
    arguments = {a["name"]: a["value"] for a in cluster["etcd"]["local"]["extraArgs"]}  # type: ignore[index]
    assert arguments["initial-cluster"].count("https://") == 3
    assert arguments["initial-cluster-state"] == "new"


def test_default_timings_keep_the_kubernetes_defaults(tmp_path: Path) -> None:
    fast = kubeadm_documents(tmp_path, Topology())
    default = kubeadm_documents(tmp_path, Topology(timings="default"))
    fast_flags = {a["name"] for a in fast[1]["controllerManager"]["extraArgs"]}  # type: ignore[index]
    default_flags = {a["name"] for a in default[1]["controllerManager"]["extraArgs"]}  # type: ignore[index]
    assert "node-monitor-grace-period" in fast_flags
    assert default_flags == {"bind-address", "allocate-node-cidrs"}
    assert "nodeLeaseDurationSeconds" not in default[2]


def test_fast_timings_run_startup_probes_of_static_pods_every_second(tmp_path: Path) -> None:
    [init, *_] = kubeadm_documents(tmp_path, Topology())
    directory = lab_spec(tmp_path).nodes[0].kubernetes / Path(init["patches"]["directory"]).name  # type: ignore[index]
    default_probe = {"initialDelaySeconds": 1, "periodSeconds": 1, "failureThreshold": 240}
    probe_overrides = {"kube-scheduler": default_probe | {"failureThreshold": 10, "httpGet": {"path": "/readyz"}}}
    for pod in ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"):
        [container] = yaml.safe_load((directory / f"{pod}.yaml").read_text())["spec"]["containers"]
        assert container["name"] == pod
        assert container["startupProbe"] == probe_overrides.get(pod, default_probe)


def test_default_timings_patch_no_static_pod(tmp_path: Path) -> None:
    assert "patches" not in kubeadm_documents(tmp_path, Topology(timings="default"))[0]


def test_control_plane_nodes_are_tainted_unless_there_are_no_workers(tmp_path: Path) -> None:
    assert kubeadm_documents(tmp_path, Topology())[0]["nodeRegistration"]["taints"]  # type: ignore[index]
    assert not kubeadm_documents(tmp_path, Topology(workers=0))[0]["nodeRegistration"]["taints"]  # type: ignore[index]


def test_checkpoint_path_depends_on_topology_and_artifacts(tmp_path: Path) -> None:
    lab = LabHome(tmp_path)
    paths = {
        checkpoint.path(LabSpec(lab, Topology(), fake_artifacts(tmp_path))),
        checkpoint.path(LabSpec(lab, Topology(timings="default"), fake_artifacts(tmp_path))),
        checkpoint.path(LabSpec(lab, Topology(workers=2), fake_artifacts(tmp_path))),
        checkpoint.path(LabSpec(lab, Topology(), fake_artifacts(tmp_path, template="two"))),
    }
    assert len(paths) == 4


def test_nodes_share_image_files_but_never_a_database(tmp_path: Path) -> None:
    original = tmp_path / "template"
    (original / "io.containerd.metadata.v1.bolt").mkdir(parents=True)
    (original / "io.containerd.metadata.v1.bolt" / "meta.db").write_text("database")
    (original / "blob").write_text("layer")
    machine.clone(original, tmp_path / "node")
    (tmp_path / "node" / "io.containerd.metadata.v1.bolt" / "meta.db").write_text("changed")
    assert (original / "io.containerd.metadata.v1.bolt" / "meta.db").read_text() == "database"
    assert (original / "blob").samefile(tmp_path / "node" / "blob")


def test_unknown_node_error_lists_the_choices(tmp_path: Path) -> None:
    with pytest.raises(ClusterError, match=r"no node 'x' in the lab; choose from master-1, worker-1"):
        lab_spec(tmp_path, Topology(control_planes=1, workers=1)).node("x")


def test_netem_arguments_use_tc_syntax() -> None:
    arguments = impairment.netem_arguments(Netem(delay_ms=100, jitter_ms=10, loss_percent=1.5, rate_kbit=512))
    assert " ".join(arguments) == "delay 100ms 10ms loss 1.5% rate 512kbit"


def test_process_is_not_confused_with_another_that_reuses_its_pid(tmp_path: Path) -> None:
    child = spawn(["sleep", "60"], env={"PATH": "/usr/bin:/bin"}, log=tmp_path / "log")
    current = Process.from_pid(child.pid)
    stale = Process(child.pid, current.started - 1)
    stale.kill()
    assert current.alive
    assert not stale.alive
    current.kill()
    assert wait_for_exit([current], timeout_s=5) == []


def test_process_has_not_exited_when_only_its_main_thread_has(tmp_path: Path) -> None:
    """Such a process is shown as a zombie, like one that has exited and was not reaped yet."""
    script = (
        "import ctypes, platform, threading, time\n"
        "threading.Thread(target=time.sleep, args=(60,)).start()\n"
        "ctypes.CDLL(None).syscall({'x86_64': 60, 'aarch64': 93}[platform.machine()], 0)\n"  # exit, of this thread only
    )
    child = spawn([sys.executable, "-c", script], env={"PATH": "/usr/bin:/bin"}, log=tmp_path / "log")
    process = Process.from_pid(child.pid)
    deadline = time.monotonic() + 20
    while process.alive and time.monotonic() < deadline:
        time.sleep(0.01)
    assert not process.alive
    assert wait_for_exit([process], timeout_s=0.3) == [process]
    child.kill()
    assert wait_for_exit([process], timeout_s=5) == []
    assert not psutil.pid_exists(child.pid)


def test_cgroup_v1_and_v2_hierarchies_are_detected(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    v1_mount = tmp_path / "one"
    for name in ("cpu", "memory"):
        (v1_mount / name).mkdir(parents=True)
        (v1_mount / name / "tasks").touch()
    (v1_mount / "unified").mkdir()
    monkeypatch.setattr(cgroups, "MOUNT", v1_mount)
    assert not cgroups.is_v2()
    assert [d.name for d in cgroups.hierarchies()] == ["cpu", "memory"]
    v2_mount = tmp_path / "two"
    v2_mount.mkdir()
    (v2_mount / "cgroup.controllers").touch()
    monkeypatch.setattr(cgroups, "MOUNT", v2_mount)
    assert cgroups.hierarchies() == [v2_mount]
