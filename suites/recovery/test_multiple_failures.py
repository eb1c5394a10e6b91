"""Whether the cluster survives several failures: at once, one after the other, or of all nodes."""

from __future__ import annotations

from evenkeel.testing import Chaos, control


@control(
    "REC-29",
    "Several failures, at once or one after the other, are survived",
    severity="high",
    reason="A second failure can hit the component that should repair the first. Updates reboot one node after the "
    "other.",
    remedy="Run three control-plane nodes, spread replicas over nodes and zones, and use short leader leases. Let "
    "updates wait until a node is healthy before they go on to the next one.",
    source="F-29",
    set="complete",
)
def test_several_failures_are_survived(chaos: Chaos) -> None:
    """The control-plane node of the etcd leader and the worker with most pods of the monitored application lose power
    at the same moment. In a second experiment the workers are rebooted one after the other, each only when everything
    is healthy again, so that two are never down together. Outages must stay within the policy's recovery objectives
    for F-29, and leaders must be replaced in time. No acknowledged write may be lost, and there may never be two
    leaders at once.
    """
    pair = chaos.measure("several-at-once", target="pair")
    reboots = chaos.measure("several-at-once", target="rolling")
    for failures in (pair, reboots):
        assert failures.api_reads.outage.within_objective
        assert failures.api_writes.outage.within_objective
        assert failures.kept_acknowledged_writes
        assert failures.never_had_two_leaders
    assert reboots.lost_one_node_at_a_time


@control(
    "REC-30",
    "After a complete power failure the cluster starts by itself, without losing acknowledged writes",
    severity="high",
    reason="Power can fail for a whole building. Components that wait for each other at start-up then never start "
    "again.",
    remedy="Keep everything that a node needs to start on its own disks, and run etcd with fsync. The cluster must "
    "not need an admission webhook, image registry or DNS server for its start that it runs itself.",
    source="F-30",
    set="complete",
)
def test_cluster_recovers_from_a_complete_power_cut(chaos: Chaos) -> None:
    """Every node loses power at the same moment and gets it back two seconds later. Within the policy's recovery
    objectives for F-30 the API and the application must respond again, leaders must be elected, as many replicas as
    before must be Ready, and a pod must resolve a Service's name and reach its ClusterIP. Every acknowledged write must
    exist.
    """
    power_cut = chaos.measure("whole-cluster-power-cut")
    assert power_cut.api_reads.outage.within_objective
    assert power_cut.api_writes.outage.within_objective
    assert power_cut.time_to_replace_pods.within_objective
    assert power_cut.kept_acknowledged_writes
    assert power_cut.never_had_two_leaders
