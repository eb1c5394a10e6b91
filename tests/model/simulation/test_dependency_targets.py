"""Dependencies on some pods of a Service, on what has no pods, and of pods that are being created."""

from __future__ import annotations

import pytest

from evenkeel.kube.snapshot.views.services import POD_NAME_LABEL
from tests.model.impact.clusters import Manifest, container, estimate_matrix, shop_object
from tests.model.simulation.builders import (
    MOUNT,
    app,
    cell_of,
    cluster_object,
    estimate,
    nodes,
    outcome,
    pod_spec,
    row_of,
    service,
    state,
    webhook,
)

NODES = nodes("a1 b1 c1")
ISTIO = "networking.istio.io/v1"


def configured(**variables: str) -> Manifest:
    return {"containers": [container() | {"env": [{"name": key, "value": text} for key, text in variables.items()]}]}


@pytest.mark.parametrize(
    ("variables", "needs", "expected"),
    [
        ({"DB_HOST": "db-0.db.shop.svc.cluster.local"}, "", "out?"),
        ({"DB_HOST": "db-0.db"}, "db=hard", "out"),
        ({"WRITE_HOST": "db-0.db", "READ_HOST": "db"}, "", "out?"),
        ({"DB_HOSTS": "db-0.db:80,db-1.db:80"}, "", "ok"),
        ({"DB1_HOST": "db-0.db", "DB2_HOST": "db-1.db"}, "", "ok"),
    ],
)
@pytest.mark.parametrize("live", [True, False])
def test_a_client_of_one_member_is_down_with_that_pod(
    variables: dict[str, str], needs: str, expected: str, live: bool
) -> None:
    db = app("db", "a1 b1 c1" if live else 3, kind="StatefulSet", exposed={"clusterIP": "None"})
    web = app("web", "a1 b1" if live else 2, configured(**variables), needs=needs)
    matrix = estimate_matrix(*db, *web, *(NODES if live else ()), live=live)
    assert [state(cell_of(matrix, scenario)) for scenario in ("pod", "rollout")] == [expected, expected]
    assert state(cell_of(matrix, "pod", "db")) == "ok"
    assert len(matrix.rows) - sum(row.shared for row in matrix.rows) == 2
    assert [needed.service for needed in row_of(matrix).depends_on] == [row_of(matrix, "db").name]
    assert expected == "ok" or "only to its pod db-0" in cell_of(matrix, "pod").causes[0].what


@pytest.mark.parametrize(
    ("weights", "expected"),
    [({"v1": 100, "v2": 0}, "out"), ({"v1": 50, "v2": 50}, "out?"), ({"v2": 100}, "ok"), ({"v3": 100}, "unknown")],
)
def test_a_service_is_down_with_the_subset_that_the_mesh_routes_to(weights: dict[str, int], expected: str) -> None:
    versions = [manifest for manifest in (*app("v1", "a1"), *app("v2", "a1 b1 c1")) if manifest["kind"] != "Service"]
    for manifest in versions:
        manifest["spec"].get("template", manifest)["metadata"]["labels"]["service"] = "web"
    subsets = [{"name": name, "labels": {"app": name}} for name in ("v1", "v2", "v3")]
    split = [{"destination": {"host": "web", "subset": name}, "weight": weight} for name, weight in weights.items()]
    rule = shop_object("DestinationRule", "web", ISTIO, spec={"host": "web", "subsets": subsets})
    route = shop_object("VirtualService", "web", ISTIO, spec={"hosts": ["web"], "http": [{"route": split}]})
    assert outcome("pod", *NODES, *versions, service("web", {"service": "web"}), rule, route) == expected


SCALED_OBJECT = shop_object("ScaledObject", "db", "keda.sh/v1alpha1", spec={"scaleTargetRef": {"name": "db"}})


@pytest.mark.parametrize(
    ("db", "needs", "reason"),
    [
        (app("db", 0), "db", "it is scaled to zero"),
        ([], "db", "no Service or workload has that name"),
        ([*app("db", 0), SCALED_OBJECT], "db", ""),
        (app("db", 0), "db=soft", ""),
        ([], "db=soft", ""),
    ],
)
def test_a_dependency_without_pods_makes_its_caller_unknown(db: list[Manifest], needs: str, reason: str) -> None:
    cell = estimate("pod", *NODES, *db, *app("web", "a1 b1", needs=needs))
    assert state(cell) == ("unknown" if reason else "ok")
    assert cell.reason.endswith(reason)


def test_a_caller_that_needs_a_service_without_endpoints_is_down() -> None:
    matrix = estimate_matrix(*NODES, service("db"), *app("web", "a1 b1", needs="db"))
    assert [row.down_reason for row in matrix.rows if row.name == "shop/web"] == ["it can't reach shop/db"]


@pytest.mark.parametrize(
    ("class_name", "needs", "expected"),
    [("gone", "", "unknown"), ("gce", "", "ok"), ("gone", "Ingress web=none", "ok")],
)
def test_a_route_without_a_controller_is_unknown(class_name: str, needs: str, expected: str) -> None:
    spec = {"ingressClassName": class_name, "defaultBackend": {"service": {"name": "web"}}}
    ingress = shop_object("Ingress", "web", "networking.k8s.io/v1", spec=spec)
    web = app("web", "a1 b1", pod_spec(sleep_s=20), needs=needs)
    matrix = estimate_matrix(*NODES, ingress, *web, *app("client", "a1 b1", needs="web"), live=True)
    assert state(cell_of(matrix, "pod")) == expected
    assert state(cell_of(matrix, "pod", "client")) == "ok"


def test_the_backend_of_an_http_proxy_needs_the_envoy_of_contour() -> None:
    spec = {"routes": [{"services": [{"name": "web", "port": 80}]}]}
    route = shop_object("HTTPProxy", "web", "projectcontour.io/v1", spec=spec)
    assert outcome("pod", *NODES, route, *app("envoy", "c1"), *app("web", "a1 b1")) == "out"


@pytest.mark.parametrize(
    "source", [None, {"nfs": {"server": "10.96.0.7"}}, {"csi": {"volumeAttributes": {"server": "files.shop.svc"}}}]
)
def test_a_workload_needs_the_nfs_server_of_its_volume(source: Manifest | None) -> None:
    inline = {"volumes": [{"name": "data", "nfs": {"server": "10.96.0.7"}}]}
    modes = {"accessModes": ["ReadWriteMany"]}
    claim = shop_object("PersistentVolumeClaim", "data", spec=modes | {"volumeName": "share"})
    share = cluster_object("PersistentVolume", "share", spec=modes | (source or {}))
    server = app("files", "c1", exposed={"clusterIP": "10.96.0.7"})
    assert outcome("pod", *NODES, claim, share, *server, *app("web", "a1 b1", MOUNT if source else inline)) == "out?"


@pytest.mark.parametrize(("calls", "needs", "expected"), [("", "", "out"), ("web", "", "stuck?"), ("", "web", "stuck")])
def test_a_webhook_cannot_admit_the_pod_that_it_needs(calls: str, needs: str, expected: str) -> None:
    guard = app("guard", "a1 b1", pod_spec(calls=calls), needs=needs)
    assert outcome("pod", *NODES, webhook(), *guard, *app("web", "c1")) == expected


WAITS = {"initContainers": [{"name": "wait", "image": "busybox:1", "command": ["sh", "-c", "nc -z db 80"]}]}


@pytest.mark.parametrize(("db_node", "expected"), [("a1", "stuck"), ("b1", "out")])
def test_a_replacement_starts_only_while_what_its_init_container_waits_for_is_up(db_node: str, expected: str) -> None:
    assert outcome("node", *NODES, *app("db", db_node, kind="StatefulSet"), *app("web", "a1", WAITS)) == expected


def test_a_rollout_is_blocked_while_an_init_container_waits_for_a_service_that_is_down() -> None:
    cell = estimate("rollout", *NODES, *app("db", "c1!"), *app("web", "a1 b1", WAITS))
    assert state(cell) == "blocked"
    assert cell.causes[0].what == "has an init container that waits for Service shop/db"


def test_a_dependency_whose_replicas_are_not_simulated_because_of_keda_is_not_ok() -> None:
    assert outcome("pod", *app("db", 1), SCALED_OBJECT, *app("web", 2, needs="db"), live=False) in ("unknown", "out")


def test_a_hard_dependency_on_a_service_whose_pods_are_not_in_the_manifests_is_unknown() -> None:
    assert outcome("pod", service("db"), *app("web", 2, needs="db"), live=False) == "unknown"


@pytest.mark.parametrize("common_service", [True, False])
@pytest.mark.parametrize(("calls", "expected"), [("first", "out?"), ("first second", "ok")])
def test_a_client_of_several_per_pod_services_can_do_without_one(
    calls: str, expected: str, common_service: bool
) -> None:
    db = [manifest for manifest in app("db", 2, kind="StatefulSet") if common_service or manifest["kind"] != "Service"]
    db += (service(name, {POD_NAME_LABEL: f"db-{n}"}) for n, name in enumerate(("first", "second")))
    assert outcome("pod", *db, *app("web", 2, pod_spec(calls=calls)), live=False) == expected


HOST_IP = {"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "status.hostIP"}}}


@pytest.mark.parametrize(
    ("variable", "needs", "expected"),
    [("AGENT_URL", "", "part?"), ("OTEL_URL", "", "ok"), ("OTEL_URL", "DaemonSet agent", "part")],
)
def test_the_clients_of_a_daemonset_need_the_pod_on_their_node(variable: str, needs: str, expected: str) -> None:
    ports = {"containers": [container() | {"ports": [{"containerPort": 8500, "hostPort": 8500}]}]}
    agent = [
        manifest for manifest in app("agent", "a1 b1 c1", ports, kind="DaemonSet") if manifest["kind"] != "Service"
    ]
    spec = {"containers": [container() | {"env": [HOST_IP, {"name": variable, "value": "http://$(NODE):8500"}]}]}
    matrix = estimate_matrix(*NODES, *agent, *app("web", "a1 b1 c1", spec, needs=needs), live=True)
    assert [state(cell_of(matrix, scenario)) for scenario in ("pod", "rollout", "drain")] == [expected, expected, "ok"]


def test_manifests_that_call_a_service_whose_label_is_set_at_run_time_are_not_ok() -> None:
    active = service("db-active", {"app": "db", "active": "true"})
    objects = [*app("db", 3, kind="StatefulSet"), active, *app("web", 3, pod_spec(calls="db-active"))]
    assert "its selector matches no pod" in estimate("rollout", *objects, live=False).reason


def test_a_service_whose_named_ports_are_served_by_different_pods_is_not_ok() -> None:
    def serving(port: str) -> Manifest:
        return {"containers": [container() | {"ports": [{"name": port, "containerPort": 80}]}]}

    objects = [*app("web", "a1 b1 c1", serving("http")), *app("admin", "a1", serving("admin"))]
    objects = [manifest for manifest in objects if manifest["kind"] != "Service"]
    for pod in (manifest for manifest in objects if manifest["kind"] == "Pod"):
        pod["metadata"]["labels"]["tier"] = "front"
    ports = [{"name": "a", "port": 80, "targetPort": "http"}, {"name": "b", "port": 81, "targetPort": "admin"}]
    both = service("both", {"tier": "front"}, ports=ports)
    assert "different pods" in estimate("pod", *NODES, *objects, both, name="both").reason
