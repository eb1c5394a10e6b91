"""The blast radius lists every service whose Ready pods are all hit."""

from __future__ import annotations

import msgspec
import pytest

from evenkeel.chaos.safety.blast_radius import Footprint, affected
from evenkeel.kube.objects.networking import EndpointPort, EndpointSlice
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import PodDisruptionBudget

NODE_A = Footprint(nodes=["a"])


def pod(name: str, node: str, *, owner: str = "ReplicaSet", ready: bool = True) -> Pod:
    app, revision, _ = name.split("-")
    metadata = {
        "name": name,
        "namespace": "shop",
        "uid": name,
        "labels": {"app": app, "pod-template-hash": revision},
        "ownerReferences": [{"kind": owner, "name": f"{app}-{revision}", "controller": True}] if owner else [],
    }
    status = {"podIP": f"ip-{name}", "conditions": [{"type": "Ready", "status": str(ready)}]}
    return msgspec.convert({"metadata": metadata, "spec": {"nodeName": node}, "status": status}, Pod)


def service(name: str, *pods: Pod) -> EndpointSlice:
    metadata = {"namespace": "shop", "labels": {"kubernetes.io/service-name": name}}
    endpoints = [{"addresses": [member.status.pod_ip]} for member in pods]
    return msgspec.convert({"metadata": metadata, "endpoints": endpoints}, EndpointSlice)


def affected_names(pods: list[Pod], *slices: EndpointSlice, footprints: tuple[Footprint, ...] = (NODE_A,)) -> list[str]:
    return [f"{entry.kind} {entry.name}" for entry in affected(footprints, pods, slices)]


@pytest.mark.parametrize(
    ("second", "expected"),
    [
        (pod("db-1-y", "b"), []),
        (pod("db-1-y", "a"), ["Service db"]),
        (pod("db-1-y", "b", ready=False), ["Service db"]),
    ],
)
def test_only_a_ready_pod_elsewhere_keeps_a_service_up(second: Pod, expected: list[str]) -> None:
    first = pod("db-1-x", "a")
    assert affected_names([first, second], service("db", first), service("db", second)) == expected


def test_a_service_that_is_down_already_is_not_listed() -> None:
    broken = pod("db-1-x", "a", ready=False)
    assert affected_names([broken], service("db", broken)) == []


def test_the_service_of_a_primary_is_listed_although_its_workload_survives() -> None:
    pods = [pod("db-1-x", "a"), pod("db-1-y", "b")]
    assert affected_names(pods, service("db", *pods), service("db-rw", pods[0])) == ["Service db-rw"]


def test_a_shared_metrics_service_does_not_hide_a_workload() -> None:
    pods = [pod("consumer-1-x", "a"), pod("web-1-y", "b")]
    assert affected_names(pods, service("metrics", *pods)) == ["Deployment consumer"]


def test_two_revisions_of_a_deployment_are_one_workload() -> None:
    assert affected_names([pod("consumer-1-x", "a"), pod("consumer-2-y", "b")]) == []


def test_a_bare_pod_is_listed_and_node_agents_and_jobs_are_not() -> None:
    pods = [pod("x-1-x", "a", owner=""), pod("y-1-y", "a", owner="DaemonSet"), pod("z-1-z", "a", owner="Job")]
    assert affected_names(pods) == ["Pod x-1-x"]


def test_nodes_that_fail_in_turn_do_not_add_up() -> None:
    pods = [pod("web-1-x", "a"), pod("web-1-y", "b")]
    assert affected_names(pods, footprints=(NODE_A, Footprint(nodes=["b"]))) == []
    assert affected_names(pods, footprints=(Footprint(nodes=["a", "b"]),)) == ["Deployment web"]


@pytest.mark.parametrize(("allowed", "expected"), [(1, []), (2, ["Deployment web"])])
def test_a_drain_takes_only_what_the_pdb_allows(allowed: int, expected: list[str]) -> None:
    manifest = {
        "metadata": {"namespace": "shop"},
        "spec": {"selector": {"matchLabels": {"app": "web"}}},
        "status": {"disruptionsAllowed": allowed},
    }
    drain = Footprint(nodes=["a"], budgets=[msgspec.convert(manifest, PodDisruptionBudget)])
    assert affected_names([pod("web-1-x", "a"), pod("web-1-y", "a")], footprints=(drain,)) == expected


def test_a_service_of_another_namespace_that_points_to_the_pod_is_listed() -> None:
    pods = [pod("db-1-x", "a"), pod("db-1-y", "b")]
    metadata = {"namespace": "edge", "labels": {"kubernetes.io/service-name": "alias"}}
    for endpoint in ({"addresses": ["ip-db-1-x"]}, {"targetRef": {"namespace": "shop", "name": "db-1-x"}}):
        alias = msgspec.convert({"metadata": metadata, "endpoints": [endpoint]}, EndpointSlice)
        assert list(map(str, affected([NODE_A], pods, [alias]))) == ["Service edge/alias (1 Ready pod)"]


def test_a_service_is_listed_when_one_of_its_ports_loses_its_last_pod() -> None:
    pods = [pod("db-1-x", "a"), pod("db-1-y", "b")]
    both = msgspec.structs.replace(service("db", pods[0]), ports=[EndpointPort(name="sql"), EndpointPort(name="admin")])
    member = msgspec.structs.replace(service("db", pods[1]), ports=[EndpointPort(name="sql")])
    assert affected_names(pods, both, member) == ["Service db"]


@pytest.mark.parametrize(("ready", "expected"), [(True, []), (False, ["Service db"])])
def test_only_a_ready_endpoint_keeps_a_service_up(ready: bool, expected: list[str]) -> None:
    pods = [pod("db-1-x", "a"), pod("db-1-y", "b")]
    metadata = {"namespace": "shop", "labels": {"kubernetes.io/service-name": "db"}}
    endpoint = {"addresses": ["ip-db-1-y"], "conditions": {"ready": ready}}
    other = msgspec.convert({"metadata": metadata, "endpoints": [endpoint]}, EndpointSlice)
    assert affected_names(pods, service("db", pods[0]), other) == expected


@pytest.mark.parametrize(("namespace", "app"), [("other", "web"), ("shop", "other")])
def test_the_pdb_of_other_pods_protects_nothing(namespace: str, app: str) -> None:
    spec = {"selector": {"matchLabels": {"app": app}}}
    manifest = {"metadata": {"namespace": namespace}, "spec": spec, "status": {"disruptionsAllowed": 0}}
    drain = Footprint(nodes=["a"], budgets=[msgspec.convert(manifest, PodDisruptionBudget)])
    assert affected_names([pod("web-1-x", "a")], footprints=(drain,)) == ["Deployment web"]


def test_evenkeels_own_pods_are_not_listed() -> None:
    manifest = msgspec.to_builtins(pod("probe-1-x", "a", owner=""))
    manifest["metadata"]["labels"] = {"app.kubernetes.io/managed-by": "evenkeel"}
    assert affected_names([msgspec.convert(manifest, Pod)]) == []


@pytest.mark.parametrize(
    ("other", "is_affected"),
    [
        pytest.param(Footprint(nodes=["b", "c"]), True, id="the other nodes are down"),
        pytest.param(Footprint(uids=["db-1-b"]), False, id="one pod is frozen"),
        pytest.param(Footprint(uids=["db-1-a", "db-1-b"]), False, id="both hit the same pod"),
        pytest.param(Footprint(uids=["db-1-a", "db-1-b", "db-1-c"], max_pods=1), False, id="a slow rollout"),
        pytest.param(Footprint(uids=["db-1-a", "db-1-b", "db-1-c"], max_pods=2), True, id="a fast rollout"),
    ],
)
def test_the_blast_radii_of_simultaneous_faults_add_up(other: Footprint, is_affected: bool) -> None:
    pods = [pod(f"db-1-{node}", node) for node in "abc"]
    assert bool(affected([NODE_A], pods, [service("db", *pods)], [other])) == is_affected


@pytest.mark.parametrize(("left", "max_pods", "is_affected"), [("ab", 1, False), ("a", 1, True), ("ab", 2, True)])
def test_a_pod_that_a_scale_down_has_removed_counts_once(left: str, max_pods: int, is_affected: bool) -> None:
    scale_down = Footprint(uids=["db-1-a", "db-1-b", "db-1-c"], max_pods=max_pods, scaled_down_by=1)
    pods = [pod(f"db-1-{node}", node) for node in left]
    assert bool(affected([NODE_A], pods, [service("db", *pods)], [scale_down])) == is_affected


def test_a_pod_of_a_job_does_not_keep_a_service_up() -> None:
    pods = [pod("db-1-x", "a"), pod("backup-1-y", "b", owner="Job")]
    assert affected_names(pods, service("db", *pods)) == ["Service db"]


def test_a_pod_of_a_job_counts_only_for_a_service_without_other_pods() -> None:
    server, job = pod("db-1-x", "b"), pod("backup-1-y", "a", owner="Job")
    with_port = msgspec.structs.replace(service("db", server), ports=[EndpointPort(name="sql")])
    assert affected_names([server, job], with_port, service("db", job), service("driver", job)) == ["Service driver"]
