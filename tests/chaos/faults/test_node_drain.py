"""A drain respects PodDisruptionBudgets and skips pods that cannot move. Its rollback uncordons the node."""

from __future__ import annotations

from collections.abc import Mapping
from types import SimpleNamespace
from typing import Any, cast

import msgspec
import pytest

from evenkeel.chaos.clients.probes import placements
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.nodes import eviction
from evenkeel.chaos.faults.nodes.node_drain import NodeDrain
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.safety.preflight import ClusterState
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.nodes.shells import pod as node_shell
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.rest import Rest, RestError
from tests.chaos.faults.observations import CONTROL_PLANE_NODE

pytestmark = pytest.mark.usefixtures("manual_clock")

BLOCKED_BY_PDB = RestError(
    "POST …/eviction: 429 Cannot evict pod as it would violate the pod's disruption budget.", 429
)


class FakeRest:
    """A fake REST client for one node. `refusals` is the number of 429 responses before each pod is evicted."""

    def __init__(self, *pods: dict[str, Any], refusals: Mapping[str, int] | None = None, stuck: bool = False) -> None:
        self.pods = {p["metadata"]["name"]: p for p in pods}
        self.refusals = dict(refusals or {})
        self.stuck = stuck
        self.evicted: list[str] = []

    def items(self, path: str, kind: type[Any], query: Mapping[str, str]) -> Any:
        assert query == {"fieldSelector": "spec.nodeName=worker-1"}
        return [msgspec.convert(pod, kind) for pod in self.pods.values()]

    def post(self, path: str, body: dict[str, Any], *, timeout_s: float = 5.0) -> bytes:
        name = body["metadata"]["name"]
        assert path == f"/api/v1/namespaces/shop/pods/{name}/eviction"
        assert timeout_s >= 30, "an aborted eviction uses up an allowed disruption for two minutes"
        assert body["deleteOptions"]["preconditions"]["uid"] == f"uid-{name}"
        if self.refusals.get(name, 0) > 0:
            self.refusals[name] -= 1
            raise BLOCKED_BY_PDB
        self.evicted.append(name)
        if self.stuck:
            self.pods[name]["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
        else:
            del self.pods[name]
        return b""


def pod(name: str, owner: str | None = "ReplicaSet", **metadata: Any) -> dict[str, Any]:
    owners = [{"kind": owner, "name": "x", "uid": "x", "apiVersion": "apps/v1", "controller": True}] if owner else []
    return {
        "metadata": {"name": name, "namespace": "shop", "uid": f"uid-{name}", "ownerReferences": owners, **metadata},
        "spec": {"nodeName": "worker-1"},
        "status": {"phase": "Running"},
    }


def drain(api: FakeRest, within_s: float = 60.0) -> None:
    eviction.evict_all(cast(Rest, api), "worker-1", within_s)


def test_every_pod_is_evicted_and_the_node_found_empty() -> None:
    api = FakeRest(pod("a"), pod("b"))
    drain(api)
    assert api.evicted == ["a", "b"]


def test_eviction_blocked_by_a_pdb_is_retried_while_other_pods_are_evicted() -> None:
    api = FakeRest(pod("a"), pod("b"), refusals={"a": 3})
    drain(api)
    assert api.refusals == {"a": 0}
    assert api.evicted == ["b", "a"]


def test_daemon_set_static_and_finished_pods_are_not_evicted() -> None:
    finished = pod("done", "Job")
    finished["status"]["phase"] = "Succeeded"
    static = pod("static", "Node", annotations={eviction.MIRROR_POD_ANNOTATION: "x"})
    api = FakeRest(pod("a"), pod("daemon", "DaemonSet"), static, finished)
    drain(api)
    assert api.evicted == ["a"]


def test_node_shell_pod_is_not_evicted() -> None:
    shell_pod = pod("worker-1", owner=None)
    shell_pod["metadata"]["namespace"] = node_shell.NAMESPACE
    drain(api := FakeRest(shell_pod))
    assert api.evicted == []


def test_drain_blocked_by_a_pdb_times_out_and_names_the_pod() -> None:
    with pytest.raises(ClusterError, match=r"worker-1 is not empty after 5 s: shop/a \(.*disruption budget"):
        drain(FakeRest(pod("a"), refusals={"a": 1000}), within_s=5.0)


def test_pod_stuck_terminating_is_evicted_once_and_named() -> None:
    api = FakeRest(pod("a"), stuck=True)
    with pytest.raises(ClusterError, match=r"shop/a \(is still terminating\)"):
        drain(api, within_s=5.0)
    assert api.evicted == ["a"]


def test_drain_survives_a_transient_api_error() -> None:
    api = FakeRest(pod("a"))
    real_items, failures = api.items, [RestError("no answer")]

    def flaky_items(path: str, kind: type[Any], query: Mapping[str, str]) -> Any:
        if failures:
            raise failures.pop()
        return real_items(path, kind, query)

    api.items = flaky_items  # type: ignore[method-assign]
    drain(api)
    assert api.evicted == ["a"]


@pytest.mark.parametrize(
    ("schedulable", "remaining", "proven"),
    [("no", "none", True), ("no", "b", False), ("yes", "none", False), ("yes", "a", False)],
)
def test_drain_is_verified_by_a_cordoned_and_empty_node(schedulable: str, remaining: str, proven: bool) -> None:
    keys = ("worker-1 takes new pods", "evictable pods on worker-1")
    before = dict(zip(keys, ("yes", "a, b"), strict=True))
    assert (
        NodeDrain().verify(CONTROL_PLANE_NODE, before, dict(zip(keys, (schedulable, remaining), strict=True))) is proven
    )


def fake_context(api: FakeRest, allowed: int = 1) -> ExperimentContext:
    """Return a context with two workers that each run a replica of the application."""
    budget = {
        "metadata": {"name": "web", "namespace": "shop"},
        "spec": {"selector": {"matchLabels": {"app": "web"}}},
        "status": {"disruptionsAllowed": allowed},
    }
    pods = api.items

    def items(path: str, kind: type[Any], query: Mapping[str, str] | None = None) -> Any:
        if path.endswith("poddisruptionbudgets"):
            return [msgspec.convert(budget, kind)]
        return pods(path, kind, query or {})

    api.items = items  # type: ignore[method-assign]
    app = [SimpleNamespace(ready=True, spec=SimpleNamespace(node_name=f"worker-{n}")) for n in (1, 2)]
    return cast(
        ExperimentContext,
        SimpleNamespace(rest=api, app="Deployment shop/web", app_pods=lambda: app, cluster_state=cluster_state),
    )


def cluster_state() -> ClusterState:
    nodes = [{"metadata": {"name": n}, "status": {"conditions": [READY]}} for n in ("worker-1", "worker-2")]
    return ClusterState(nodes=msgspec.convert(nodes, list[Node]), control_plane=[])


READY = {"type": "Ready", "status": "True"}
WORKER = Victim(kind="Node", name="worker-1", nodes=("worker-1",))


def test_drain_is_allowed_when_the_pdb_allows_a_disruption() -> None:
    assert NodeDrain().disruption.refusals(fake_context(FakeRest(pod("a", labels={"app": "web"}))), WORKER) == []


def test_drain_is_refused_for_a_pod_without_a_controller() -> None:
    [refusal] = NodeDrain().disruption.refusals(fake_context(FakeRest(pod("a", None))), WORKER)
    assert "Pod shop/a: belongs to no controller" in str(refusal)


@pytest.mark.parametrize(("labels", "refusals"), [({placements.RUN_ID_LABEL: "1"}, 0), (placements.LABELS, 1)])
def test_only_a_pod_of_a_run_is_drained_without_a_controller(labels: dict[str, str], refusals: int) -> None:
    assert (
        len(NodeDrain().disruption.refusals(fake_context(FakeRest(pod("a", None, labels=labels))), WORKER)) == refusals
    )


def test_drain_is_refused_when_a_pdb_allows_no_disruption() -> None:
    [refusal] = NodeDrain().disruption.refusals(
        fake_context(FakeRest(pod("a", labels={"app": "web"})), allowed=0), WORKER
    )
    assert "PodDisruptionBudget shop/web: allows no disruption" in str(refusal)


def test_exhausted_pdb_of_other_pods_does_not_refuse_a_drain() -> None:
    assert (
        NodeDrain().disruption.refusals(fake_context(FakeRest(pod("a", labels={"app": "other"})), allowed=0), WORKER)
        == []
    )
