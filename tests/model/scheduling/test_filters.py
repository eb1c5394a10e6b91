"""The nodes that each of kube-scheduler's filters leaves for one more pod of shop/web."""

from __future__ import annotations

from typing import Any

import pytest

from evenkeel.base import profile
from evenkeel.model.scheduling import scheduler
from evenkeel.model.simulation.builders.cluster import build_clusters
from tests.model.impact.clusters import Manifest, container, snapshot
from tests.model.simulation.builders import (
    HOSTNAME,
    MOUNT,
    ZONE,
    affinity,
    apart,
    app,
    cluster_object,
    nodes,
    owned_pods,
    pod_spec,
    spread,
    term,
    volume,
)

THREE = nodes("a1 a2 b1")
TAINT = {"key": "team", "value": "data", "effect": "NoSchedule"}


def feasible(spec: Manifest, *objects: Manifest) -> str:
    [pending] = owned_pods("web", "none!", None, spec | {"nodeName": ""})
    pending["metadata"] |= {"name": "new", "labels": {"app": "web", "version": "2"}}
    pending["status"] = {"phase": "Pending"}
    [cluster] = build_clusters(snapshot(pending, *objects), profile.load("kubeadm"))
    [pod] = [pod for owner in cluster.owners for pod in owner.pods if pod.name == "new"]
    names = sorted(node.name for node in scheduler.feasible_nodes(pod.info, cluster.state))
    assert names == sorted(
        n for n, node in cluster.state.nodes.items() if scheduler.fits(pod.info, node, cluster.state)
    )
    return " ".join(names)


def init(cpu: str, **fields: str) -> Manifest:
    return container(cpu=cpu, probed=False) | {"name": f"init-{cpu}", **fields}


def resources(**fields: Manifest) -> Manifest:
    return {"containers": [container() | {"resources": fields}]}


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        pytest.param(pod_spec("1"), "a1 b1", id="exactly what is free"),
        pytest.param(pod_spec("1001m"), "b1", id="one millicore more"),
        pytest.param(resources(requests={"memory": "9Gi"}), "", id="memory"),
        pytest.param(resources(limits={"cpu": "2"}), "b1", id="a limit is the default request"),
        pytest.param(resources(limits={"cpu": "2"}, requests={"cpu": "1"}), "a1 b1", id="only requests count"),
        pytest.param(pod_spec("1", initContainers=[init("1")]), "a1 b1", id="init containers do not add up"),
        pytest.param(pod_spec(initContainers=[init("2")]), "b1", id="the largest init container"),
        pytest.param(pod_spec("1", initContainers=[init("1m", restartPolicy="Always")]), "b1", id="sidecars add up"),
        pytest.param(pod_spec("1", overhead={"cpu": "1m"}), "b1", id="overhead"),
        pytest.param(pod_spec(resources={"requests": {"cpu": "2"}}), "b1", id="pod-level requests"),
        pytest.param(resources(limits={"example.com/gpu": 1}), "a1", id="extended resource"),
    ],
)
def test_a_pod_needs_free_resources(spec: Manifest, expected: str) -> None:
    with_gpu, plain, full = nodes("a1 b1 c1")
    with_gpu["status"]["allocatable"]["example.com/gpu"] = "1"
    full["status"]["allocatable"]["pods"] = "1"
    assert feasible(spec, with_gpu, plain, full, *app("db", "a1 c1", pod_spec("3"))) == expected


def test_a_finished_pod_holds_no_resources() -> None:
    [finished] = owned_pods("job", "a1", None, pod_spec("4"))
    assert feasible({}, *nodes("a1"), finished | {"status": {"phase": "Succeeded"}}) == "a1"


@pytest.mark.parametrize(
    ("node_spec", "toleration", "expected"),
    [
        ({"taints": [TAINT]}, None, ""),
        ({"taints": [TAINT | {"effect": "NoExecute"}]}, None, ""),
        ({"taints": [TAINT | {"effect": "PreferNoSchedule"}]}, None, "a1"),
        ({"taints": [TAINT]}, TAINT, "a1"),
        ({"taints": [TAINT]}, TAINT | {"value": "web"}, ""),
        ({"taints": [TAINT]}, TAINT | {"effect": "NoExecute"}, ""),
        ({"taints": [TAINT]}, {"key": "team", "operator": "Exists"}, "a1"),
        ({"taints": [TAINT, TAINT | {"key": "other"}]}, TAINT, ""),
        ({"unschedulable": True}, None, ""),
        ({"unschedulable": True, "taints": [TAINT]}, {"operator": "Exists"}, "a1"),
    ],
)
def test_taints_and_cordons_need_a_toleration(node_spec: Manifest, toleration: Manifest | None, expected: str) -> None:
    assert feasible({"tolerations": [toleration] if toleration else []}, *nodes("a1", **node_spec)) == expected


def required_nodes(*terms: Manifest) -> Manifest:
    required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": list(terms)}}
    return {"affinity": {"nodeAffinity": required}}


def size(operator: str, *values: str) -> Manifest:
    return {"matchExpressions": [{"key": "size", "operator": operator, "values": list(values)}]}


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        ({"nodeSelector": {"size": "2"}}, "a1"),
        (required_nodes(size("In", "2", "10")), "a1 b1"),
        (required_nodes(size("NotIn", "2")), "b1 c1"),
        (required_nodes(size("Exists")), "a1 b1"),
        (required_nodes(size("DoesNotExist")), "c1"),
        (required_nodes(size("Gt", "2")), "b1"),
        (required_nodes(size("Lt", "10")), "a1"),
        (required_nodes(size("In", "2"), size("DoesNotExist")), "a1 c1"),
        (required_nodes(size("Exists")) | {"nodeSelector": {ZONE: "b"}}, "b1"),
        (required_nodes({"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["c1"]}]}), "c1"),
        (required_nodes({}), ""),
    ],
)
def test_node_affinity_selects_nodes_by_label(spec: Manifest, expected: str) -> None:
    labelled = nodes("a1", labels={"size": "2"}) + nodes("b1", labels={"size": "10"})
    assert feasible(spec, *labelled, *nodes("c1")) == expected


def repelled_by_db(**fields: Any) -> Manifest:
    return affinity("podAntiAffinity", term(HOSTNAME, "db", **fields))


@pytest.mark.parametrize(
    ("spec", "db_spec", "expected"),
    [
        pytest.param(apart(HOSTNAME, "db"), {}, "a2 b1", id="anti-affinity by node"),
        pytest.param(apart(ZONE, "db"), {}, "b1", id="anti-affinity by zone"),
        pytest.param(apart("rack", "db"), {}, "a1 a2 b1", id="anti-affinity by a missing label"),
        pytest.param({}, apart(ZONE), "b1", id="anti-affinity of a running pod"),
        pytest.param(repelled_by_db(namespaces=["other"]), {}, "a1 a2 b1", id="another namespace"),
        pytest.param(repelled_by_db(namespaces=["other"], namespaceSelector={}), {}, "a2 b1", id="all namespaces"),
        pytest.param(repelled_by_db(matchLabelKeys=["version"]), {}, "a1 a2 b1", id="matchLabelKeys"),
        pytest.param(repelled_by_db(mismatchLabelKeys=["version"]), {}, "a2 b1", id="mismatchLabelKeys"),
        pytest.param(repelled_by_db(labelSelector=None), {}, "a1 a2 b1", id="no selector"),
        pytest.param(affinity("podAffinity", term(ZONE, "db")), {}, "a1 a2", id="affinity"),
        pytest.param(affinity("podAffinity", term(ZONE, "absent")), {}, "", id="affinity to no pod"),
        pytest.param(affinity("podAffinity", term(ZONE)), {}, "a1 a2 b1", id="first pod with affinity to itself"),
        pytest.param(affinity("podAffinity", term("rack")), {}, "", id="affinity by a missing label"),
    ],
)
def test_inter_pod_affinity_counts_pods_by_domain(spec: Manifest, db_spec: Manifest, expected: str) -> None:
    assert feasible(spec, *THREE, *app("db", "a1", db_spec)) == expected


IN_A_OR_B = required_nodes({"matchExpressions": [{"key": ZONE, "operator": "In", "values": ["a", "b"]}]})


@pytest.mark.parametrize(
    ("spec", "running", "third_zone", "expected"),
    [
        pytest.param(spread(), "a1", [], "b1", id="skew"),
        pytest.param(spread(maxSkew=2), "a1", [], "a1 a2 b1", id="maxSkew"),
        pytest.param(spread(whenUnsatisfiable="ScheduleAnyway"), "a1", [], "a1 a2 b1", id="ScheduleAnyway"),
        pytest.param(spread(HOSTNAME), "a1", [], "a2 b1", id="by node"),
        pytest.param(spread("rack"), "a1", [], "", id="missing label"),
        pytest.param(spread(name="db"), "a1", [], "a1 a2 b1", id="other pods"),
        pytest.param(spread(matchLabelKeys=["version"]), "a1", [], "a1 a2 b1", id="matchLabelKeys"),
        pytest.param(spread(minDomains=3), "a1 b1", [], "", id="minDomains"),
        pytest.param(spread(), "a1 b1", nodes("c1", taints=[TAINT]), "", id="tainted zones count"),
        pytest.param(spread(), "a1 b1", nodes("c1", cpu="1m"), "", id="full zones count"),
        pytest.param(
            spread(nodeTaintsPolicy="Honor"), "a1 b1", nodes("c1", taints=[TAINT]), "a1 a2 b1", id="Honor taints"
        ),
        pytest.param(spread() | IN_A_OR_B, "a1 b1", nodes("c1"), "a1 a2 b1", id="excluded zones do not count"),
        pytest.param(spread(nodeAffinityPolicy="Ignore") | IN_A_OR_B, "a1 b1", nodes("c1"), "", id="Ignore affinity"),
    ],
)
def test_topology_spread_limits_the_skew(
    spec: Manifest, running: str, third_zone: list[Manifest], expected: str
) -> None:
    assert feasible(spec, *THREE, *third_zone, *app("web", running)) == expected


def port(**fields: Any) -> Manifest:
    return {"containers": [container() | {"ports": [{"containerPort": 80, **fields}]}]}


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        (port(), "a1 b1"),
        (port(hostPort=80), "b1"),
        (port(hostPort=81), "a1 b1"),
        (port(hostPort=80, protocol="UDP"), "a1 b1"),
        (port(hostPort=80, hostIP="192.0.2.1"), "b1"),
        (port(hostPort=80, hostIP="192.0.2.2"), "a1 b1"),
        (port() | {"hostNetwork": True}, "b1"),
    ],
)
def test_a_host_port_is_bound_once_per_address_and_protocol(spec: Manifest, expected: str) -> None:
    assert feasible(spec, *nodes("a1 b1"), *app("db", "a1", port(hostPort=80, hostIP="192.0.2.1"))) == expected


@pytest.mark.parametrize(
    ("objects", "expected"),
    [
        pytest.param(volume("a"), "a1 a2", id="zonal"),
        pytest.param(volume(), "a1 a2 b1", id="anywhere"),
        pytest.param(volume() + app("db", "a1", MOUNT), "a1 a2 b1", id="the scheduler ignores ReadWriteOnce"),
        pytest.param(volume(mode="ReadWriteOncePod") + app("db", "a1", MOUNT), "", id="ReadWriteOncePod in use"),
        pytest.param(
            [
                volume()[0],
                cluster_object("PersistentVolume", "") | {"metadata": {"name": "disk", "labels": {ZONE: "b"}}},
            ],
            "b1",
            id="zone label",
        ),
    ],
)
def test_a_volume_restricts_the_nodes(objects: list[Manifest], expected: str) -> None:
    assert feasible(MOUNT, *THREE, *objects) == expected
