"""F-31: a control-plane node is lost with its disks; its member of etcd is removed and its Node deleted, as an operator
does who knows that it won't come back. Healing is a new machine: a new member, joined, promoted, and the Node Ready."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from evenkeel.chaos.aftermath import Aftermath
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import elections, workers
from evenkeel.chaos.faults.etcd import member_replacement, members
from evenkeel.chaos.faults.fault import Evidence, Observation, Step, Victim
from evenkeel.chaos.result import Check, checked
from evenkeel.clusters.cluster import Capability, Cluster
from evenkeel.kube.rest import name
from evenkeel.safety.preflight import Permission, Refusal, survivors
from evenkeel.safety.undo import Undo, rollback, undoes


class ControlPlaneLoss(member_replacement.MemberLost):
    """A control-plane node is lost for good.

    The machine and its disks are gone, the cluster is told to forget it, and a new machine joins in its place. Three
    control planes must be there again, and nothing acknowledged be lost.
    """

    id = "F-31"
    title = "lose a control-plane node for good"
    targets = {"follower": "one that does not lead etcd", "leader": "the one that leads etcd"}
    observe_s = (8, 30)
    healthy_within_s = 300
    needs = {Capability.NODE_DISKS, Capability.NODE_POWER, Capability.NODE_EXEC}
    permissions = (elections.PERMISSION, Permission("delete", "nodes"))

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        member = super().choose(context, target)
        node = workers.masters(context, member.nodes, leader=member.node if target == "leader" else "")
        return msgspec.structs.replace(node, uid=member.uid, mark=member.mark)

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        return super().blast(context, victim) + survivors(context.cluster_state(), victim.nodes, least=2)

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        arguments = member_replacement.arguments(victim)
        return rollback(replace_control_plane, f"join a new machine as {victim.node}", context.cluster, arguments)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        uids = [n.metadata.uid for n in context.nodes() if n.name == victim.node]
        return {
            **super().evidence(context, victim),
            f"boot id of {victim.node}": context.cluster.boot_id(victim.node) or "off",
            f"UID of Node {victim.node}": ", ".join(uids) or members.NOBODY,
        }

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        context.cluster.wipe(victim.node)
        member_replacement.forget(context.cluster, victim.node, victim.uid)
        context.rest.delete(f"/api/v1/nodes/{name(victim.node)}", timeout_s=30.0)

    def steps(self, seen: Observation) -> list[Step]:
        return elections.takeovers(seen)

    def examine(self, context: ExperimentContext, victim: Victim, aftermath: Aftermath) -> list[Check]:
        """Also as many control planes as before."""
        ready, on = (
            sorted(n.name for n in context.nodes() if n.control_plane and n.ready),
            members.masters(context.cluster),
        )
        replaced = checked("control-plane-replaced", ready == on, f"control planes Ready: {', '.join(ready)} of {on}")
        return [*super().examine(context, victim, aftermath), replaced]


@undoes
def replace_control_plane(cluster: Cluster, node: str, lost: str, peers: Sequence[str]) -> None:
    """Bring the node back: as it was when it was not wiped yet, else as a new machine. Called again it goes on where it
    stands. Raises `ClusterError`, `UndoError`, `EtcdSilentError`."""
    member = next((m for m in member_replacement.by_others(cluster, node) if set(m.peers) & set(peers)), None)
    if member is None or cluster.is_off(node) or not member_replacement.runs(cluster, node, member):
        if member is not None:
            member_replacement.forget(cluster, node, member.hex)
        member_replacement.forget(cluster, node, lost)
        member = member_replacement.add(cluster, node, peers)
        cluster.rebuild(node)
    member_replacement.promote(cluster, node, member)
    member_replacement.await_voting(cluster, node)
    cluster.enrol(node)
