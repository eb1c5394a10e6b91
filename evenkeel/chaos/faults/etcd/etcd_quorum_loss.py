"""F-15: the leader and as many others as it takes end at once; their data stays. What is left can't decide anything: no
write may be acknowledged, clients must be refused and not left waiting, and running pods must serve on."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.chaos.aftermath import Aftermath
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import static_pods
from evenkeel.chaos.faults.etcd import members
from evenkeel.chaos.faults.fault import Evidence, Fault, NoVictimError, Victim
from evenkeel.chaos.faults.static_pods import RUNTIME
from evenkeel.chaos.result import Check
from evenkeel.clusters.cluster import Cluster
from evenkeel.safety.undo import Undo, rollback, undoes
from evenkeel.timing.waiting import together

LEAST = 3  # members: fewer have no majority to lose a part of
API = ("api-read", "api-read-reused", "api-write")


class EtcdQuorumLoss(Fault):
    """etcd loses its quorum.

    Two of three members end at once. The API must refuse what it can't do instead of leaving clients waiting, what runs
    must serve on, and everything acknowledged must be there when the members are back.
    """

    id = "F-15"
    title = "take etcd's quorum"
    targets = {"leader": "the leader, and as many followers as it takes", "followers": "followers only"}
    observe_s = (7, 15)
    healthy_within_s = 240
    settle_s = 12
    needs = static_pods.NEEDS
    exceeds = "etcd's quorum: until it is healed nothing can be written, started, moved or repaired"
    stops = {"api-read", "api-write"}
    proof = (members.NOBODY,)

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        leader = members.leading(context.cluster)
        nodes = sorted(p.spec.node_name for p in context.cluster_state().component("etcd") if p.ready)
        if len(nodes) < LEAST:
            raise NoVictimError(f"etcd has {len(nodes)} Ready pod(s) in kube-system; {LEAST} or more are needed")
        order = sorted(nodes, key=lambda node: ((node != leader) == (target == "leader"), node))
        lost = sorted(order[: len(nodes) - len(nodes) // 2])
        why = f"{len(lost)} of {len(nodes)} members" + (", the leader among them" if leader in lost else "")
        return Victim("Pods", ",".join(f"etcd-{node}" for node in lost), "kube-system", ",".join(lost), why=why)

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        return rollback(start_members, f"start etcd on {victim.node} again", context.cluster, {"nodes": victim.nodes})

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """By a member that stays: with a quorum it knows a leader, without one it can't."""
        leader = members.leadership(context.cluster, avoid=victim.nodes).leader
        running = together(lambda node: members.process(context.cluster, node), victim.nodes)
        return {"etcd leader": leader, **{f"etcd's process on {node}": pid for node, pid in running.items()}}

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        stop_members(context.cluster, victim.nodes)

    def examine(self, context: ExperimentContext, victim: Victim, aftermath: Aftermath) -> list[Check]:
        """Nothing acknowledged without a quorum, refusals without waiting, and back soon after the members are."""
        return [aftermath.hanging(API), *api_stopped(aftermath)]


def api_stopped(aftermath: Aftermath) -> list[Check]:
    """No write was acknowledged meanwhile, and everything answers soon after."""
    return [aftermath.refused("api-write"), *(aftermath.returned(target) for target in API)]


def stop_members(cluster: Cluster, nodes: Sequence[str]) -> None:
    """End the members on these nodes at once, and keep them from being started again."""
    together(lambda node: static_pods.hold(cluster, node, by=RUNTIME), nodes)
    together(lambda node: static_pods.end(cluster, node, "etcd"), nodes)


@undoes
def start_members(cluster: Cluster, nodes: Sequence[str]) -> None:
    """Let the members on these nodes be started again; running already is fine."""
    together(lambda node: cluster.start_service(node, RUNTIME), nodes)
