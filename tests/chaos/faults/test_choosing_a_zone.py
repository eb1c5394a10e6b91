"""Which zone falls, and which must not. Made-up clusters."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from types import SimpleNamespace
from typing import Any, cast

import msgspec
import pytest

from evenkeel.chaos import runner
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import elections, workers
from evenkeel.chaos.faults.cluster.zone_outage import ZoneOutage
from evenkeel.chaos.faults.etcd import etcd
from evenkeel.chaos.faults.fault import NoVictimError
from evenkeel.chaos.procedure import preparation
from evenkeel.chaos.settings import Settings
from evenkeel.clusters.cluster import Cluster, ClusterError, Node
from evenkeel.kube.objects import cluster as model
from evenkeel.kube.objects.pod import Pod
from evenkeel.safety.preflight import ClusterState
from evenkeel.safety.undo import call

READY = {"conditions": [{"type": "Ready", "status": "True"}]}
MASTER = "node-role.kubernetes.io/control-plane"


@pytest.fixture(autouse=True)
def leader(monkeypatch: pytest.MonkeyPatch) -> None:
    """master-2 leads etcd and the scheduler."""
    leads = etcd.Leadership(leader="master-2", term=3)
    monkeypatch.setattr(etcd, "leadership", lambda context: leads)
    monkeypatch.setattr(elections, "leads", lambda context, node: ["kube-scheduler"] if node == "master-2" else [])


def cluster(zones: Sequence[str] = "abc") -> list[Node]:
    return [
        Node(name=f"{role}-{n}", role=role, address="", zone=f"zone-{zone}")
        for n, zone in enumerate(zones, 1)
        for role in ("master", "worker")
    ]


def pod(node: str, **labels: str) -> Pod:
    body = {"metadata": {"name": f"on-{node}", "labels": labels}, "spec": {"nodeName": node}, "status": READY}
    return msgspec.convert(body, Pod)


def stage(nodes: Sequence[Node], pods: Mapping[str, int]) -> ExperimentContext:
    app = [pod(node) for node, count in pods.items() for _ in range(count)]
    provider = SimpleNamespace(name="made-up", nodes=lambda: list(nodes), reference=lambda: {"provider": "made-up"})
    seen = cluster_state(nodes)
    parts = {"cluster": provider, "app_pods": lambda: app, "cluster_state": lambda: seen}
    return cast(ExperimentContext, SimpleNamespace(app="Deployment shop/web", **parts))


def cluster_state(nodes: Sequence[Node]) -> ClusterState:
    def labels(node: Node) -> dict[str, str]:
        return {MASTER: ""} if node.role == "master" else {}

    seen: list[Any] = [{"metadata": {"name": n.name, "labels": labels(n)}, "status": READY} for n in nodes]
    members = [pod(n.name, component="etcd") for n in nodes if n.role == "master"]
    return ClusterState(nodes=msgspec.convert(seen, list[model.Node]), control_plane=members)


def test_the_leader_s_zone_falls_whatever_runs_there() -> None:
    victim = ZoneOutage().choose(stage(cluster(), {"worker-3": 4}), "leader")
    assert (victim.name, victim.node) == ("zone-b", "master-2,worker-2")
    assert victim.why == "leads etcd, leads kube-scheduler, runs 0 of 4 Ready pods of Deployment shop/web"


def test_of_the_others_the_one_with_most_pods_falls() -> None:
    victim = ZoneOutage().choose(stage(cluster(), {"worker-1": 1, "worker-2": 2, "worker-3": 2}), "follower")
    assert victim.name == "zone-c"


@pytest.mark.parametrize(("node", "target"), [("worker-2", "leader"), ("worker-3", "follower")])
def test_prove_hits_the_zone_with_the_pods(node: str, target: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(preparation, "open_run", lambda *_: SimpleNamespace(context=stage(cluster(), {node: 3})))
    assert runner.busiest_target("F-09", Settings()) == target


def test_the_only_zone_is_not_taken() -> None:
    with pytest.raises(NoVictimError, match=r"made-up has 1 zone\(s\)"):
        ZoneOutage().choose(stage(cluster("aaa"), {"worker-1": 4}), "leader")


def test_a_zone_may_fall_when_quorum_and_replicas_stay() -> None:
    context = stage(cluster(), {"worker-1": 2, "worker-2": 2})
    assert ZoneOutage().blast(context, ZoneOutage().choose(context, "leader")) == []


def test_a_zone_that_holds_the_quorum_must_not_fall() -> None:
    nodes = cluster("abb")  # masters 2 and 3 share a zone
    context = stage(nodes, {"worker-1": 2, "worker-2": 2})
    refusals = ZoneOutage().blast(context, ZoneOutage().choose(context, "leader"))
    assert [str(r).split(";")[0] for r in refusals] == [
        "etcd (3 members): 1 healthy without master-2, master-3, worker-2, worker-3, quorum needs 2"
    ]


def test_the_blast_radius_of_a_zone_includes_all_its_nodes_at_once() -> None:
    context = stage(cluster(), {"worker-2": 4})
    [footprint] = ZoneOutage().footprints(context, ZoneOutage().choose(context, "leader"))
    assert footprint.nodes == ["master-2", "worker-2"]


def test_all_nodes_lose_power_though_one_can_not_be_reached() -> None:
    off: list[str] = []

    def power_off(node: str) -> None:
        off.append(node)
        if node == "master-2":
            raise ClusterError("master-2 does not answer")

    context = stage(cluster(), {"worker-3": 4})
    cast(Any, context.cluster).power_off = power_off
    with pytest.raises(ClusterError, match="master-2"):
        ZoneOutage().inject(context, ZoneOutage().choose(context, "leader"))
    assert sorted(off) == ["master-2", "worker-2"]


def test_the_way_back_switches_every_node_on_though_one_fails() -> None:
    on: list[str] = []

    def power_on(node: str) -> None:
        on.append(node)
        if node == "master-2":
            raise ClusterError("master-2 did not boot")

    context = stage(cluster(), {"worker-3": 4})
    back = ZoneOutage().rollback(context, ZoneOutage().choose(context, "leader"))
    assert back is not None
    assert back.function == f"{workers.__name__}:switch_on"
    again = cast(Cluster, SimpleNamespace(power_on=power_on))
    with pytest.raises(ClusterError, match="did not boot"):  # so the journal keeps the entry, and it is tried again
        call(back, lambda reference: again)
    assert on == ["master-2", "worker-2"]
