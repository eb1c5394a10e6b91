"""etcd's quorum is protected however the distribution runs it. Layouts follow the distributions' documentation."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.faults import catalogue, node_failures
from evenkeel.chaos.faults.cluster import several_at_once
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.safety.etcd_quorum import VOTER_CONDITION
from evenkeel.kube.objects.cluster import CONTROL_PLANE_LABELS, ETCD_LABEL, WORKER_LABEL
from evenkeel.kube.rest import Rest
from tests.chaos.fake_api import FakeApi

SYSTEM_PODS = "/api/v1/namespaces/kube-system/pods"
MASTERS = ("master-1", "master-2", "master-3")
WORKERS = ("worker-1", "worker-2", "worker-3")
ADDRESSES = {name: f"192.0.2.{number}" for number, name in enumerate((*MASTERS, *WORKERS), 1)}
Layout = Callable[[FakeApi], None]


def node(api: FakeApi, name: str) -> dict[str, Any]:
    return api.objects[f"/api/v1/nodes/{name}"]


def remove_pods(api: FakeApi, prefix: str = "") -> None:
    for path in [path for path in api.objects if path.startswith(f"{SYSTEM_PODS}/{prefix}")]:
        del api.objects[path]


def without_pods(*members: str, role: str = ETCD_LABEL) -> Layout:
    """As k3s, which labels its members' nodes. Without `members`, nothing says where etcd is."""

    def arrange(api: FakeApi) -> None:
        remove_pods(api)
        for name in members:
            node(api, name)["metadata"]["labels"] |= {ETCD_LABEL: "true", role: "true"}

    return arrange


def service_at(*hosts: str, advertised: str = "") -> Layout:
    """As Kubespray, Talos and kubeadm with external etcd, whose API servers are static pods that name the members."""

    def arrange(api: FakeApi) -> None:
        remove_pods(api, "etcd")
        for name, address in ADDRESSES.items():
            node(api, name)["status"]["addresses"] = [{"type": "InternalIP", "address": address}]
        servers = ",".join(f"https://{ADDRESSES.get(host, host)}:2379" for host in hosts)
        for number, name in enumerate(MASTERS, 1):
            pod = api.objects[f"{SYSTEM_PODS}/kube-apiserver-{name}"]
            del pod["metadata"]["labels"]["tier"]
            pod["metadata"]["annotations"] = {"kubernetes.io/config.mirror": "1"}
            own = [f"--advertise-address={advertised}{number}"] if advertised else []
            pod["spec"]["containers"][0]["command"] = ["kube-apiserver", f"--etcd-servers={servers}", *own]

    return arrange


def hidden(api: FakeApi) -> None:
    remove_pods(api)
    for name in MASTERS:
        del node(api, name)["metadata"]["labels"][CONTROL_PLANE_LABELS[0]]


def context_of(settings: Settings) -> ExperimentContext:
    cluster = settings.open_cluster()
    return ExperimentContext(cluster, Rest.for_cluster(cluster), settings.applications)


def is_refused(settings: Settings, *lost: str) -> bool:
    return bool(node_failures.require_spare_nodes(context_of(settings), Victim("Node", lost[0], nodes=lost)))


ONE, TWO = MASTERS[:1], MASTERS[:2]
SECOND_NETWORK = ("198.51.100.1", "198.51.100.2", "198.51.100.3")
LAYOUTS: dict[str, tuple[Layout, tuple[str, ...], tuple[str, ...]]] = {  # and what may be lost, and what may not
    "roles": (without_pods(*MASTERS), ONE, TWO),
    "one member among three servers": (without_pods("master-1"), ("master-2",), ONE),
    "nodes of its own": (without_pods(*WORKERS), TWO, WORKERS[:2]),
    "one node of its own": (without_pods("worker-1"), ("worker-2",), ("worker-1",)),
    "one member on a worker": (without_pods("worker-1", role=WORKER_LABEL), ("worker-2",), ("worker-1",)),
    "a service of the hosts": (service_at(*MASTERS), ONE, TWO),
    "a service of workers": (service_at(*WORKERS), TWO, WORKERS[:2]),
    "beside each API server": (service_at("localhost"), ONE, TWO),
    "a second network": (service_at(*SECOND_NETWORK, advertised="198.51.100."), ONE, TWO),
    "external": (service_at(*SECOND_NETWORK), TWO, MASTERS),
    "unknown": (without_pods(), WORKERS[:2], ONE),
    "behind one address": (service_at("198.51.100.9"), WORKERS[:2], ONE),
    "behind host names": (service_at("a.example", "b.example", "c.example"), WORKERS[:2], ONE),
    "hidden": (hidden, MASTERS, (*MASTERS, *WORKERS)),
}


@pytest.mark.parametrize(("layout", "spare", "needed"), LAYOUTS.values(), ids=LAYOUTS)
def test_only_the_nodes_that_etcd_can_spare_may_fail(
    api: FakeApi, settings: Settings, layout: Layout, spare: tuple[str, ...], needed: tuple[str, ...]
) -> None:
    layout(api)
    assert (is_refused(settings, *spare), is_refused(settings, *needed)) == (False, True)


@pytest.mark.parametrize("failed", ["Ready", VOTER_CONDITION])
def test_a_member_that_is_down_or_has_no_vote_does_not_count(api: FakeApi, settings: Settings, failed: str) -> None:
    without_pods(*MASTERS)(api)
    conditions = [{"type": kind, "status": str(kind != failed)} for kind in ("Ready", VOTER_CONDITION)]
    node(api, "master-2")["status"]["conditions"] = conditions
    assert (is_refused(settings, "master-1"), is_refused(settings, "master-2")) == (True, False)


def test_a_node_that_runs_only_etcd_is_no_worker(api: FakeApi, settings: Settings) -> None:
    without_pods("master-1", "worker-1", "worker-2")(api)
    assert is_refused(settings, "worker-3"), "it is the last worker"
    assert node_failures.busiest_worker(context_of(settings)).nodes == ("worker-3",)


def test_a_rolling_reboot_spares_the_only_member(api: FakeApi, settings: Settings) -> None:
    service_at("worker-1")(api)
    victim = Victim("Nodes", "workers", nodes=WORKERS, variant=several_at_once.ROLLING_VARIANT)
    [refusal] = several_at_once.require_spare_nodes(context_of(settings), victim)
    assert refusal.object == "etcd (1 members)"


@pytest.mark.parametrize("fault", ["F-46", "F-47"])
def test_the_node_of_a_databases_leader_is_checked_like_any_other(fault: str) -> None:
    assert node_failures.require_spare_nodes in catalogue.fault(fault).disruption.safeguards
