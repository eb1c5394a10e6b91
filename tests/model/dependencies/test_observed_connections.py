"""Entries of the nodes' connection tracking become edges, which join the graph below the declarations."""

from __future__ import annotations

import time
from datetime import UTC, datetime, timedelta

import pytest

from evenkeel.base import profile
from evenkeel.base.result.dependencies import Edge
from evenkeel.base.result.matrix import Strength
from evenkeel.lab.systems.catalogue import find
from evenkeel.model.dependencies.observation import ConnectionSamples, Observations, observe_dependencies
from evenkeel.model.dependencies.observation.conntrack import NodeShellError, sample_connections
from evenkeel.model.impact.matrix import estimate_matrix
from tests.model.dependencies.objects import Manifest, deployment, graph_of, ingress, manifest, service, snapshot

WEB, DB, DB_SERVICE, NODE = "10.244.1.5", "10.244.2.7", "10.96.0.20", "192.0.2.1"
TIMEOUTS = "".join(
    f"/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_{state}:{seconds}\n"
    for state, seconds in {"established": 86_400, "time_wait": 120, "unacknowledged": 300}.items()
)
WEB_ON_DB = ("Deployment shop/web", "Service shop/db")


def pod(app: str, address: str, age_s: float = 3600, **labels: str) -> list[Manifest]:
    """Return a Deployment with one pod on the node `a`."""

    def owned_by(kind: str) -> Manifest:
        return {"ownerReferences": [{"apiVersion": "apps/v1", "kind": kind, "name": app, "controller": True}]}

    started = f"{datetime.now(UTC) - timedelta(seconds=age_s):%Y-%m-%dT%H:%M:%SZ}"
    metadata = {"labels": {"app": app, **labels}, **owned_by("ReplicaSet")}
    status = {"phase": "Running", "podIP": address, "startTime": started}
    return [
        deployment(app, labels=labels),
        manifest("ReplicaSet", app, owned_by("Deployment")) | {"apiVersion": "apps/v1"},
        manifest("Pod", f"{app}-1", metadata, spec={"nodeName": "a", "containers": [{"name": "main"}]}, status=status),
    ]


def entry(source: str, destination: str, port: int = 5432, backend: str = "", state: str = "119 TIME_WAIT") -> str:
    """Return a line as conntrack prints it."""
    original = f"src={source} dst={destination} sport=40000 dport={port}"
    reply = f"src={backend or destination} dst={source} sport={5432 if backend else port} dport=40000"
    return f"tcp      6 {state} {original} {reply} [ASSURED] mark=0 use=1\n"


def observe(*entries: str, web: list[Manifest] | None = None, node: str = "a", namespace: str = "") -> Observations:
    samples = ConnectionSamples()
    samples.add(node, f"{TIMEOUTS}{''.join(entries)}END\n", time.monotonic())
    machine = manifest("Node", "a", spec={"podCIDR": "10.244.0.0/16"}, status={"addresses": [{"address": NODE}]})
    database = service("db", 5432, clusterIP=DB_SERVICE, clusterIPs=[DB_SERVICE, "fd00::20"])
    cluster = snapshot(*(web or pod("web", WEB)), *pod("db", DB), database, machine)
    return observe_dependencies(cluster, None, samples, namespace)


def ends(observations: Observations) -> list[tuple[str, str]]:
    return [(edge.source, edge.target) for edge in observations.edges]


@pytest.mark.parametrize(
    ("line", "target"),
    [
        (entry(WEB, DB_SERVICE, backend=DB), "Service shop/db"),
        (f"ipv4     2 {entry(WEB, DB_SERVICE, backend=DB)}", "Service shop/db"),  # /proc/net/nf_conntrack
        (entry(WEB, "fd00:0000:0000:0000:0000:0000:0000:0020"), "Service shop/db"),
        (entry(WEB, DB), "Service shop/db"),
        (entry(WEB, NODE, 30432, backend=DB), "Service shop/db"),
        (entry(WEB, DB, 9187), "Deployment shop/db"),
        (entry(WEB, "203.0.113.9", 443), "203.0.113.9:443"),
    ],
)
def test_connection_leads_to_its_service_workload_or_external_address(line: str, target: str) -> None:
    observations = observe(line)
    assert (ends(observations), observations.gaps) == ([("Deployment shop/web", target)], [])
    assert observations.edges[0].strength is Strength.INFERRED


@pytest.mark.parametrize(
    "line",
    [entry(NODE, WEB, 8080), entry(WEB, "10.96.0.10", 53), entry(DB, DB_SERVICE, backend=DB)],
    ids=["kubelet", "DNS", "peer"],
)
def test_connection_that_is_no_dependency_is_left_out(line: str) -> None:
    assert ends(observe(line)) == []


def test_probe_pods_are_no_callers() -> None:
    client = pod("web", WEB, **{"app.kubernetes.io/managed-by": "evenkeel"})
    assert ends(observe(entry(WEB, DB), web=client)) == []


def test_only_the_callers_node_counts() -> None:
    assert ends(observe(entry(WEB, DB), node="b")) == []


@pytest.mark.parametrize(
    ("state", "attributed"),
    [
        ("115 TIME_WAIT", True),
        ("60 TIME_WAIT", False),
        ("86395 ESTABLISHED", True),
        ("80000 ESTABLISHED", False),
        ("299 ESTABLISHED", True),
    ],
)
def test_entry_from_before_a_pod_started_belongs_to_an_earlier_owner_of_its_address(
    state: str, attributed: bool
) -> None:
    young = pod("web", WEB, age_s=30)
    assert bool(ends(observe(entry(WEB, DB, state=state), web=young))) is attributed
    assert bool(ends(observe(entry(DB, WEB, state=state), web=young))) is attributed


@pytest.mark.parametrize("line", [entry(WEB, "10.244.9.9"), entry(WEB, NODE), entry(WEB, "10.96.9.9", backend=NODE)])
def test_deleted_pod_or_node_is_a_gap_and_not_an_external_dependency(line: str) -> None:
    observations = observe(line)
    assert ends(observations) == []
    assert "were not attributed, from: Deployment shop/web" in observations.gaps[0]


@pytest.mark.parametrize(("namespace", "gaps"), [("shop", 1), ("billing", 0)])
def test_a_gap_in_the_calls_of_another_namespace_is_left_out(namespace: str, gaps: int) -> None:
    assert len(observe(entry(WEB, NODE), namespace=namespace).gaps) == gaps


def test_unreadable_truncated_and_empty_tables_are_gaps() -> None:
    def shell(node: str, script: str) -> str:
        if node == "a":
            raise NodeShellError("it is off")
        return TIMEOUTS + ("END\n" if node == "c" else "")

    gaps = observe_dependencies(snapshot(), None, sample_connections(shell, ["a", "b", "c"])).gaps
    assert sorted(gap.rpartition(": ")[2] for gap in gaps) == ["a", "all nodes", "b"]


def joined(*objects: Manifest, declared: Manifest | None = None) -> list[Edge]:
    observations = Observations([Edge(*WEB_ON_DB, Strength.INFERRED, "observed")], ["a gap"])
    graph = graph_of(snapshot(*objects, deployment("db"), service("db")).with_observations(observations), declared)
    assert "a gap" in graph.gaps
    return [edge for edge in graph.edges if edge.source == WEB_ON_DB[0]]


@pytest.mark.parametrize(("declared", "strengths"), [("none", []), ("soft", ["soft"]), ("hard", ["hard"])])
@pytest.mark.parametrize("target", ["shop/db", "Deployment shop/db"])
def test_declaration_wins_over_an_observation(target: str, declared: str, strengths: list[str]) -> None:
    annotated = deployment("web", metadata={"annotations": {"evenkeel.dev/depends-on": f"{target}={declared}"}})
    assert [edge.strength for edge in joined(annotated)] == strengths
    assert [edge.strength for edge in joined(deployment("web"), declared={"shop/web": {target: declared}})] == strengths


@pytest.mark.parametrize(
    ("variable", "strength"), [("DB_URL", "inferred"), ("PUBLIC_URL", "inferred"), ("TRACING_URL", "soft")]
)
def test_observation_confirms_a_detected_edge_but_telemetry_stays_soft(variable: str, strength: str) -> None:
    [edge] = joined(deployment("web", {variable: "http://db"}))
    assert edge.strength == strength
    assert variable in edge.evidence
    assert edge.evidence.endswith("; observed")


def test_ingress_controller_does_not_fail_with_an_observed_backend() -> None:
    ingress_class = manifest("IngressClass", "nginx", spec={"controller": "k8s.io/ingress-nginx"})
    controller = deployment(
        "web", image="ingress-nginx/controller:1", labels={"app.kubernetes.io/name": "ingress-nginx"}
    )
    assert [edge.strength for edge in joined(controller, ingress_class, ingress("db", "nginx"))] == ["soft"]


def test_observed_edges_reach_the_failure_matrix() -> None:
    edges = [
        Edge("Deployment store/checkout", target, Strength.INFERRED, "observed")
        for target in ("Service store/tax", "203.0.113.9:443")
    ]
    store = snapshot(*find("store").objects(), source="manifests").with_observations(Observations(edges, []))
    matrix = estimate_matrix(store, profile.load("kubeadm"))
    checkout = next(row for row in matrix.rows if row.name == "store/checkout")
    assert "store/tax" in {dependency.service for dependency in checkout.depends_on}
    assert any("Deployment store/checkout on 203.0.113.9:443" in line for line in matrix.assumed_defaults)


def test_a_udp_exchange_is_a_dependency_too() -> None:
    request = f"src={WEB} dst={DB_SERVICE} sport=40000 dport=5432"
    [edge] = observe(f"udp      17 28 {request} src={DB} dst={WEB} sport=5432 dport=40000 mark=0 use=1\n").edges
    assert (edge.source, edge.target) == WEB_ON_DB
    assert "UDP port 5432" in edge.evidence


@pytest.mark.parametrize(
    "line", ["", entry(NODE, WEB, 8080), entry(WEB, "203.0.113.9", 443)], ids=["empty", "kubelet", "egress"]
)
def test_workloads_are_unobserved_if_traffic_between_pods_bypasses_the_table(line: str) -> None:
    assert observe(line).unobserved == ("Deployment shop/db", "Deployment shop/web")


def test_a_probe_in_the_table_shows_that_a_workload_without_connections_calls_nothing() -> None:
    client = pod("web", WEB, **{"app.kubernetes.io/managed-by": "evenkeel"})
    assert observe(entry(WEB, DB), web=client).unobserved == ()


def test_nothing_is_observed_in_vain_without_access_to_the_nodes() -> None:
    assert observe_dependencies(snapshot(*pod("web", WEB))).unobserved == ()
