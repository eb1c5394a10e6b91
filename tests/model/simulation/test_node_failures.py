"""Failed nodes and zones: the node lifecycle, the control plane, admission webhooks, autoscalers and spot nodes."""

from __future__ import annotations

import pytest

from evenkeel.base.result.matrix import Scenario
from tests.model.impact.clusters import Manifest, estimate_matrix, shop_object
from tests.model.simulation.builders import (
    AUTOSCALER,
    CLOUD,
    GRACE_PERIOD_S,
    MOUNT,
    SPOT,
    STARTUP_S,
    TOLERATION_S,
    apart,
    app,
    cause_objects,
    cell_of,
    cluster_object,
    control_plane,
    estimate,
    nodes,
    outcome,
    pod_spec,
    row_of,
    selector,
    spread,
    state,
    volume,
    webhook,
)

REPLACED_S = GRACE_PERIOD_S + TOLERATION_S + STARTUP_S


def tolerating(seconds: int | None) -> Manifest:
    toleration = {"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute"}
    return {"tolerations": [toleration | {"tolerationSeconds": seconds}]}


DEFAULT = tolerating(TOLERATION_S)


def not_ready(names: str) -> list[Manifest]:
    failed = nodes(names)
    for node in failed:
        node["status"]["conditions"][0]["status"] = "Unknown"
    return failed


@pytest.mark.parametrize("seconds", [0, 30, TOLERATION_S])
def test_a_pod_is_replaced_after_the_grace_period_and_its_toleration(seconds: int) -> None:
    cell = estimate("node", *nodes("a1 b1"), *app("web", "a1", tolerating(seconds)))
    assert cell.seconds == pytest.approx(GRACE_PERIOD_S + seconds + STARTUP_S, abs=2)


def test_a_volume_is_detached_from_a_failed_node_after_six_minutes() -> None:
    cell = estimate("node", *nodes("a1 a2"), *app("web", "a1", MOUNT | DEFAULT), *volume("a"))
    assert cell.seconds == pytest.approx(REPLACED_S + 360, abs=2)


@pytest.mark.parametrize(
    ("objects", "expected"),
    [
        pytest.param(app("web", "a1", tolerating(None)), "stuck", id="tolerates for ever"),
        pytest.param(app("web", "a1", MOUNT | DEFAULT) + volume("a"), "stuck", id="zonal volume"),
        pytest.param(app("web", "a1", spread(minDomains=2) | DEFAULT), "out", id="terminating pods do not count"),
        pytest.param(app("web", "a1", apart() | DEFAULT), "out", id="anti-affinity"),
    ],
)
def test_the_only_pod_of_a_failed_zone_is_replaced_if_it_can_move(objects: list[Manifest], expected: str) -> None:
    assert outcome("zone", *nodes("a1 a2 b1"), *objects) == expected


def test_the_nodes_of_a_zone_are_tainted_ten_seconds_apart() -> None:
    names = "a1 a2 a3 a4"
    apps = [manifest for name in names.split() for manifest in app(f"on-{name}", name, DEFAULT)]
    matrix = estimate_matrix(*nodes(f"{names} b1"), *apps)
    longest_s = max(cell_of(matrix, "zone", f"on-{name}").seconds for name in names.split())
    assert longest_s == pytest.approx(REPLACED_S + 30, abs=2)


@pytest.mark.parametrize(
    ("failed", "healthy", "expected"),
    [
        pytest.param("a2 a3", "a4", "stuck", id="three of four"),
        pytest.param("a2 a3", "a4 a5 a6", "out", id="below 55 %"),
        pytest.param("a2", "a3", "out", id="fewer than three"),
        pytest.param("a2 a3", "", "out", id="the whole zone"),
    ],
)
def test_evictions_stop_in_a_small_zone_that_is_partially_disrupted(failed: str, healthy: str, expected: str) -> None:
    assert outcome("node", *nodes(f"a1 b1 {healthy}"), *not_ready(failed), *app("web", "a1", DEFAULT)) == expected


@pytest.mark.parametrize(("members", "expected"), [("a1 a2 b1", "stuck"), ("a1 b1 c1", "out")])
def test_nothing_is_replaced_without_a_quorum_of_etcd(members: str, expected: str) -> None:
    matrix = estimate_matrix(*control_plane(members), *nodes("a9 b9"), *app("web", "a9", DEFAULT))
    assert state(cell_of(matrix, "zone")) == expected
    for name in ("API", "Controllers"):
        assert (state(cell_of(matrix, "zone", name)) == "stuck") is (expected == "stuck")


@pytest.mark.parametrize(
    ("servers", "etcd_hosts", "node", "zone"),
    [
        ("a1 b1 c1", "10.9.0.1 10.9.0.2 10.9.0.3", "out", "unknown"),
        ("a1 b1", "10.9.0.1 10.9.0.2 10.9.0.3", "out", "unknown"),  # two API servers need no majority
        ("a1 b1 c1", "etcd.example", "unknown", "unknown"),
        ("a1", "10.9.0.1 10.9.0.2 10.9.0.3", "stuck", "stuck"),
        ("a1 b1 c1", "127.0.0.1", "out", "out"),
        ("a1 b1 c1", "a1", "stuck", "stuck"),
        ("a1 b1 c1", "a1 a9 b9", "out", "stuck"),
    ],
)
def test_etcd_without_pods_is_where_the_api_servers_connect_to_it(
    servers: str, etcd_hosts: str, node: str, zone: str
) -> None:
    matrix = estimate_matrix(*control_plane(servers, etcd_hosts), *nodes("a9 b9"), *app("web", "a9", DEFAULT))
    assert state(cell_of(matrix, Scenario.CONTROL_PLANE, "API")) == node
    assert state(cell_of(matrix, "zone", "API")) == zone


def test_nothing_is_replaced_when_a_zone_takes_the_quorum_of_an_etcd_without_pods() -> None:
    objects = [*control_plane("a1 b1 c1", "a1 a9 b9"), *nodes("a9 b9"), *app("web", "a9", DEFAULT)]
    assert outcome("zone", *objects) == "stuck"


def test_without_a_control_plane_the_pods_of_a_failed_node_keep_getting_requests() -> None:
    cell = estimate("node", *control_plane("a1"), *nodes("b1"), *app("web", "a1 b1", DEFAULT))
    assert (state(cell), cell.seconds, cell.share) == ("part", None, 0.5)


def test_the_matrix_does_not_depend_on_which_controller_manager_leads() -> None:
    def rows(leader: str) -> object:
        lease = shop_object("Lease", "kube-controller-manager", "coordination.k8s.io/v1")
        lease["metadata"]["namespace"] = "kube-system"
        lease["spec"] = {"holderIdentity": f"{leader}_1", "leaseDurationSeconds": 15}
        return estimate_matrix(*control_plane("a1 b1 c1"), *app("web", "a1"), *app("db", "b1 c1"), lease).rows

    assert rows("a1") == rows("b1") == rows("c1")


@pytest.mark.parametrize(
    ("configuration", "expected"),
    [
        (webhook(), "stuck"),
        (webhook("*"), "stuck"),
        (webhook(failurePolicy="Ignore"), "out"),
        (webhook("configmaps"), "out"),
        (webhook(objectSelector=selector("db")), "out"),
        (webhook(namespaceSelector={"matchLabels": {"kubernetes.io/metadata.name": "shop"}}), "stuck"),
        (webhook(namespaceSelector={"matchLabels": {"guarded": "yes"}}), "out"),
    ],
)
def test_a_webhook_that_failed_with_the_node_rejects_the_replacement(configuration: Manifest, expected: str) -> None:
    guard = app("guard", "a1", DEFAULT, kind="StatefulSet")
    cell = estimate("node", *nodes("a1 b1"), *app("web", "a1", DEFAULT), *guard, configuration)
    assert state(cell) == expected
    assert ("ValidatingWebhookConfiguration guard" in cause_objects(cell)) is (expected == "stuck")


def test_a_replacement_waits_until_the_webhook_is_back() -> None:
    cell = estimate("node", *nodes("a1 b1"), *app("web", "a1", DEFAULT), *app("guard", "a1", DEFAULT), webhook())
    assert cell.seconds >= REPLACED_S + STARTUP_S


@pytest.mark.parametrize(("resource", "scenario"), [("pods", "rollout"), ("pods/eviction", "drain")])
def test_a_webhook_that_is_down_blocks_maintenance(resource: str, scenario: str) -> None:
    objects = nodes("a1 b1 c1") + app("web", "a1 b1") + app("guard", "c1!")
    assert outcome(scenario, *objects, webhook(resource, objectSelector={})) == "blocked"


@pytest.mark.parametrize(("node_spec", "expected"), [({}, "stuck"), (CLOUD, "out")])
def test_a_cloud_deletes_a_failed_node_and_so_frees_a_statefulset_pod(node_spec: Manifest, expected: str) -> None:
    assert outcome("node", *nodes("a1 b1", **node_spec), *app("web", "a1", DEFAULT, kind="StatefulSet")) == expected


def node_pool(*capacity_types: str) -> Manifest:
    requirement = {"key": "karpenter.sh/capacity-type", "operator": "In", "values": list(capacity_types)}
    spec = {"template": {"spec": {"requirements": [requirement]}}}
    return cluster_object("NodePool", "default", "karpenter.sh/v1", spec=spec)


@pytest.mark.parametrize("autoscaler", [AUTOSCALER, node_pool("on-demand")])
def test_an_autoscaler_adds_a_node_after_a_stated_delay(autoscaler: Manifest) -> None:
    objects = nodes("a1 b1", **CLOUD) + app("web", "a1", pod_spec("3")) + app("db", "b1", pod_spec("3"))
    assert outcome("drain", *objects) == "stuck"
    matrix = estimate_matrix(*objects, autoscaler)
    assert cell_of(matrix, "drain").seconds == pytest.approx(180 + STARTUP_S, abs=2)
    assert any("180 s" in assumption for assumption in matrix.assumed_defaults)


@pytest.mark.parametrize(
    ("scenario", "objects"),
    [
        pytest.param("zone", app("web", "a1", MOUNT | DEFAULT) + volume("a"), id="in a failed zone"),
        pytest.param("drain", app("web", "a1", {"nodeSelector": {"kubernetes.io/hostname": "a1"}}), id="by name"),
    ],
)
def test_an_autoscaler_cannot_add_every_node(scenario: str, objects: list[Manifest]) -> None:
    assert outcome(scenario, *nodes("a1 b1", **CLOUD), *objects, AUTOSCALER) == "stuck"


def test_an_autoscaler_that_lost_its_own_node_adds_none() -> None:
    both = app("web", "a1", pod_spec("2") | DEFAULT) + app("cluster-autoscaler", "a1", pod_spec("2") | DEFAULT)
    assert outcome("node", *nodes("a1", **CLOUD), *nodes("b1", cpu="1", **CLOUD), *both) == "stuck"


@pytest.mark.parametrize(
    ("on", "others", "expected"),
    [
        pytest.param("a1 b1", [], "stuck", id="only spot nodes"),
        pytest.param("a1 b1", [AUTOSCALER], "stuck", id="no new spot nodes can be had"),
        pytest.param("a1 b1", [node_pool("spot")], "stuck", id="a spot pool"),
        pytest.param("a1 b1", [node_pool("spot", "on-demand")], "out", id="a pool with a fallback"),
        pytest.param("a1 b1", nodes("c1", **CLOUD), "out", id="an empty on-demand node"),
        pytest.param("c1", nodes("c1", **CLOUD), "ok", id="on an on-demand node"),
    ],
)
def test_all_spot_nodes_are_reclaimed_at_once(on: str, others: list[Manifest], expected: str) -> None:
    assert outcome("spot", *nodes("a1 b1", labels=SPOT, **CLOUD), *others, *app("web", on, DEFAULT)) == expected


def test_a_cluster_without_spot_nodes_has_no_such_column() -> None:
    row = row_of(estimate_matrix(*nodes("a1 b1", **CLOUD), *app("web", "a1")))
    assert "spot" not in [cell.scenario for cell in row.cells]
