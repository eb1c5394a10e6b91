"""The lab's partitions, link impairments, clock skew and load balancer failures affect only their targets."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from datetime import UTC, datetime

import pytest

from evenkeel.kube.clusters.cluster import Direction, Netem
from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab
from evenkeel.lab.readiness import api_missing

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="lab")]

SCHEDULER = "kube-scheduler"


@pytest.fixture
def restore_network(lab: Lab) -> Iterator[None]:
    """Whatever a test did to links, balancers and clocks is undone behind it."""
    yield
    lab.rejoin()
    lab.unimpair("worker-3")
    for balancer in lab.balancers():
        lab.start_balancer(balancer.name)
    for node in lab.nodes():
        if node.role == "control-plane":
            lab.skew_clock(node.name, SCHEDULER, 0)


def eventually(holds: Callable[[], bool], timeout_s: float = 15.0) -> None:
    deadline = time.monotonic() + timeout_s
    while not holds():
        assert time.monotonic() < deadline, f"not within {timeout_s:g} s"
        time.sleep(0.1)


def reaches(lab: Lab, node: str, other: str) -> bool:
    """Whether a connection to the other node's kubelet is made from a node."""
    address = next(n.address for n in lab.nodes() if n.name == other)
    return lab.exec(node, ["socat", "-u", "/dev/null", f"TCP:{address}:10250,connect-timeout=1"]).returncode == 0


@pytest.mark.usefixtures("restore_network")
def test_isolated_nodes_reach_only_each_other(lab: Lab) -> None:
    lab.isolate(["worker-2", "worker-3"])
    assert reaches(lab, "worker-2", "worker-3")
    assert not reaches(lab, "worker-3", "worker-1")
    assert reaches(lab, "worker-1", "master-1")
    assert lab.dropped_packets() > 0
    lab.rejoin()
    assert lab.dropped_packets() == 0
    assert reaches(lab, "worker-3", "worker-1")


@pytest.mark.usefixtures("restore_network")
def test_one_way_partition_blocks_tcp_in_both_directions(lab: Lab) -> None:
    lab.isolate(["worker-3"], Direction.IN)
    assert not reaches(lab, "worker-1", "worker-3")
    assert not reaches(lab, "worker-3", "worker-1")


@pytest.mark.usefixtures("restore_network")
def test_impaired_link_counts_affected_packets_and_is_restored(lab: Lab) -> None:
    assert not lab.impairment_counters("worker-3")
    lab.impair("worker-3", Netem(delay_ms=50))
    began = time.monotonic()
    assert reaches(lab, "worker-1", "worker-3")
    assert time.monotonic() - began > 0.1  # once there, once back
    eventually(lambda: any(lab.impairment_counters("worker-3").values()))
    lab.impair("worker-3", Netem(loss_percent=30))
    eventually(
        lambda: bool(
            lab.impairment_counters("worker-3").get("lost") or lab.impairment_counters("worker-3").get("dropped")
        )
    )
    lab.unimpair("worker-3")
    assert not lab.impairment_counters("worker-3")
    assert reaches(lab, "worker-1", "worker-3")


@pytest.mark.usefixtures("restore_network")
def test_scheduler_with_a_skewed_clock_writes_skewed_renewals_and_stays_leader(lab: Lab) -> None:
    rest = Rest.for_cluster(lab)

    def lease() -> dict[str, str]:
        path = f"/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/{SCHEDULER}"
        return dict(rest.get(path, dict)["spec"])

    def off() -> float:
        return (datetime.fromisoformat(lease()["renewTime"]) - datetime.now(UTC)).total_seconds()

    holder = lease()["holderIdentity"]
    node = holder.rpartition("_")[0]
    lab.skew_clock(node, SCHEDULER, 3600)
    assert list(lab.clock_skew(node, SCHEDULER).values()) == [3600]
    eventually(lambda: off() > 3590)
    lab.skew_clock(node, SCHEDULER, 0)
    eventually(lambda: abs(off()) < 10)
    assert lease()["holderIdentity"] == holder


@pytest.mark.usefixtures("restore_network")
def test_virtual_ip_fails_over_and_does_not_fail_back(lab: Lab) -> None:
    eventually(lambda: len(lab.active_balancers()) == 1)
    [first] = lab.active_balancers()
    lab.stop_balancer(first, whole=True)
    eventually(lambda: lab.active_balancers() not in ([], [first]))
    [second] = lab.active_balancers()
    eventually(lambda: not api_missing(Rest.for_cluster(lab)))
    lab.start_balancer(first)
    eventually(lambda: all(b.power == "on" and b.serves for b in lab.balancers()))
    time.sleep(2)
    assert lab.active_balancers() == [second]
    lab.stop_balancer(second, whole=False)
    eventually(lambda: lab.active_balancers() == [first])
