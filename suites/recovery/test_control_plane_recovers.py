"""Whether the cluster survives the failure of a control-plane node, component or load balancer, and clock skew."""

from __future__ import annotations

from evenkeel.testing import Chaos, control


@control(
    "REC-10",
    "The cluster recovers in time from the loss of the control-plane node that runs the etcd leader",
    severity="high",
    reason="This is the worst failure of a single node: it stops writes until etcd has a new leader, and takes one API "
    "server with it.",
    remedy="Run three control-plane nodes, and a load balancer that checks /readyz often; shorten etcd's election "
    "timeout and the leaders' leases.",
    source="F-10",
)
def test_power_cut_of_the_etcd_leaders_node_is_survived(chaos: Chaos) -> None:
    """The control-plane node of the etcd leader loses power. Reads, writes and the application must work again within
    the policy's recovery objectives for F-10, and leaders must be replaced in time. No acknowledged write may be lost,
    and there may never be two leaders at once.
    """
    power_cut = chaos.measure("master-power-cut", target="leader")
    assert power_cut.api_reads.outage.within_objective
    assert power_cut.api_writes.outage.within_objective
    assert power_cut.kept_acknowledged_writes
    assert power_cut.never_had_two_leaders
    if power_cut.seen_by_prometheus:
        assert power_cut.recovered_in_prometheus


@control(
    "REC-11",
    "The other API servers take over when one fails",
    severity="high",
    reason="Every upgrade or crash restarts an API server. Clients must then reach another one.",
    remedy="Run several API servers behind a load balancer that checks /readyz and closes connections to a server "
    "that fails.",
    source="F-11",
    set="complete",
)
def test_other_api_servers_take_over(chaos: Chaos) -> None:
    """One API server's process is killed. Reads and writes through the load balancer must work again within the
    policy's recovery objectives for F-11, and the kubelet must restart the API server.
    """
    kill = chaos.measure("api-server-kill")
    assert kill.api_reads.outage.within_objective
    assert kill.api_writes.outage.within_objective
    assert kill.time_to_restart.within_objective


@control(
    "REC-12",
    "Another controller-manager takes over when the leading one fails",
    severity="high",
    reason="Until then no pod is replaced, and nothing is scaled or repaired.",
    remedy="Run several instances with leader election; shorten lease duration, renew deadline and retry period if "
    "the takeover takes too long.",
    source="F-12",
    set="complete",
)
def test_another_controller_manager_takes_over(chaos: Chaos) -> None:
    """The leading controller-manager's process is killed. Another must hold the Lease within the policy's recovery
    objective for F-12, and neither the API nor the application may have an outage.
    """
    kill = chaos.measure("controller-manager-kill")
    assert kill.api_reads.outage.within_objective
    assert kill.api_writes.outage.within_objective
    assert kill.time_to_new_leader.within_objective


@control(
    "REC-20",
    "Another load balancer takes over the address when the active one's machine or process fails",
    severity="high",
    reason="All clients and kubelets use this address: without a load balancer that holds it, the API can't be "
    "reached.",
    remedy="Run two load balancers with a virtual IP address (keepalived, kube-vip) and an advertisement interval of "
    "half a second. Each must check its own proxy and release the address when the check fails. Turn off automatic "
    "failback.",
    source="F-20",
    set="complete",
)
def test_standby_load_balancer_takes_over_the_address(chaos: Chaos) -> None:
    """The machine that holds the virtual address loses power; in a second experiment its proxy is killed and stays
    down. Reads, writes and the application must be back within the policy's recovery objectives for F-20.
    """
    kills = [chaos.measure("balancer-kill", target=target) for target in ("machine", "process")]
    for kill in kills:
        assert kill.api_reads.outage.within_objective
        assert kill.api_writes.outage.within_objective
        assert kill.time_to_new_leader.within_objective


@control(
    "REC-22",
    "Clock skew of a component never causes two leaders",
    severity="medium",
    reason="Clocks drift or are set wrong. If an election compared timestamps of different machines, two components "
    "could lead at once and undo each other's work.",
    remedy="Synchronize every node's clock, and use a leader election that measures the time since it observed the "
    "last renewal.",
    source="F-22",
    set="complete",
)
def test_clock_skew_causes_no_second_leader(chaos: Chaos) -> None:
    """The clock of the leading controller-manager is set an hour ahead, then an hour behind. In two more experiments,
    the leading scheduler's clock is set an hour ahead, and an API server's clock ten minutes behind. No other instance
    may take over, there may never be two leaders at once, and no target's outage may be longer than the policy's
    recovery objectives for F-22.
    """
    targets = ("leader-ahead", "leader-behind", "scheduler-ahead", "api-server")
    skews = [chaos.measure("clock-skew", target=target) for target in targets]
    for skew in skews:
        assert skew.api_reads.outage.within_objective
        assert skew.api_writes.outage.within_objective
        assert skew.kept_its_leader
        assert skew.never_had_two_leaders
