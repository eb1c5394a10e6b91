"""Whether databases, caches and queues fail over when their leader fails."""

from __future__ import annotations

from evenkeel.testing import Chaos, Expect, Workloads, control


@control(
    "REC-27",
    "When the leader of a database, cache or queue is killed, it has a leader again within the recovery objective",
    severity="high",
    reason="Every service that needs the system is blocked until it has a new leader.",
    remedy="Run three members on three nodes, let the others notice a dead leader within seconds (Sentinel: "
    "down-after-milliseconds, Patroni: ttl), and send clients to the current leader.",
    source="F-27",
    set="complete",
)
def test_leader_kill_causes_a_failover(chaos: Chaos, workloads: Workloads, expect: Expect) -> None:
    """For each system that is installed as by `evenkeel lab add`, the leader's pod is killed abruptly.
    Another member, or the recreated pod, must become the leader. Within the policy's recovery objectives for F-27, the
    system must serve its own clients and all members must be Ready again. If the system's client library is installed,
    no write that was acknowledged meanwhile may be lost.
    """
    kills = [chaos.measure("leader-kill", target=system) for system in _installed_systems(chaos, workloads, expect)]
    for kill in kills:
        assert kill.time_to_new_leader.within_objective
        assert kill.time_to_replace_pods.within_objective


@control(
    "REC-47",
    "A database, cache or queue survives the loss of its leader's node, and a crash of all its members",
    severity="high",
    reason="A leader on a lost node can't hand over: the others must notice that it is gone. And when all members "
    "crash, only their disks still have what was acknowledged.",
    remedy="Spread three members over three nodes, acknowledge a write only when a majority has it, write it to disks "
    "that outlive the pods, and let the members find each other by stable names.",
    source="F-46, F-47, F-48",
    set="complete",
)
def test_system_survives_node_failure_and_loss_of_all_members(
    chaos: Chaos, workloads: Workloads, expect: Expect
) -> None:
    """For each system that is installed as by `evenkeel lab add`, the leader's node loses power, then the leader's node
    is cut off from the network, and then all members are killed at once. Each time the system must serve again, and its
    members must be Ready, within the policy's recovery objectives for F-46, F-47 and F-48. If the system's client
    library is installed, no write that was acknowledged meanwhile may be lost.
    """
    node_failures, crashes = [], []
    for system in _installed_systems(chaos, workloads, expect):
        node_failures.append(chaos.measure("leader-power-cut", target=system))
        node_failures.append(chaos.measure("leader-cut-off", target=system))
        crashes.append(chaos.measure("members-kill", target=system))
    for failure in node_failures:
        assert failure.time_to_rejoin.within_objective
    for crash in crashes:
        assert crash.time_to_replace_pods.within_objective


def _installed_systems(chaos: Chaos, workloads: Workloads, expect: Expect) -> list[str]:
    """Return the names of the testable systems that run in the cluster. Without any, the control is not applicable."""
    labels = {workload.pod_labels.get("app.kubernetes.io/name") for workload in workloads.replicated_nonzero()}
    installed = [system for system in chaos.targets("leader-kill") if system in labels]
    if not installed:
        expect.not_applicable(
            "none of the stateful systems that Evenkeel can test runs in this cluster: "
            "`evenkeel lab systems` shows them"
        )
    return installed
