"""F-29: a pair is a zone outage that no zone foresees: who would notice the dead worker falls together with it. In turn
it is the update of all nodes: each comes back, and all is well, before the next one goes."""

from __future__ import annotations

import msgspec

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import workers
from evenkeel.chaos.faults.cluster.zone_outage import ZoneOutage
from evenkeel.chaos.faults.etcd import etcd
from evenkeel.chaos.faults.fault import NoVictimError, Observation, Victim
from evenkeel.chaos.node_replacement import VictimNodes
from evenkeel.chaos.observing.observer import NODES
from evenkeel.chaos.result import Check, checked
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import RestError
from evenkeel.safety.blast_radius import Footprint
from evenkeel.safety.preflight import Permission, Refusal, survivors

PAIR, ROLLING = "pair", "rolling"
HEALTHY_WITHIN_S = 90.0
SETTLED_S = 3.0  # as long as a dead node may go unnoticed: what seems healthy before has not been looked at


class SeveralAtOnce(ZoneOutage):
    """Several nodes fail, at once or in turn.

    Target pair cuts the power of the leading master and the busiest worker together. Target rolling reboots every
    worker, one after the other, each when all is well again.
    """

    id = "F-29"
    title = "lose several nodes"
    targets = {
        PAIR: "the master that leads etcd and the worker that runs most pods of the application, at once",
        ROLLING: "every worker is rebooted, one after the other, each when all is well again",
    }
    observe_s = (10, 460)
    claims_by = (NODES,)
    permissions = (*ZoneOutage.permissions, Permission("list", "pods"))

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        if target == PAIR:
            leader = etcd.leadership(context).leader
            pair = workers.masters(context, [leader, workers.busiest(context).name], leader, "Nodes")
            return msgspec.structs.replace(workers.with_replicas(context, pair), target=target)
        nodes = sorted(n.name for n in context.nodes() if not n.control_plane)
        if len(nodes) < 2:
            raise NoVictimError(f"{context.cluster.name} has {len(nodes)} worker(s): in turn needs two at least")
        return Victim("Nodes", ", ".join(nodes), node=",".join(nodes), why="one after the other", target=target)

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        if victim.target == PAIR:
            return super().blast(context, victim)
        cluster_state = context.cluster_state()
        return [r for n in victim.nodes for r in survivors(cluster_state, [n])]

    def footprints(self, context: ExperimentContext, victim: Victim) -> list[Footprint]:
        if victim.target == PAIR:
            return super().footprints(context, victim)
        return [Footprint(nodes=[node]) for node in victim.nodes]

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        """In turn: returns when the last one is back. Raises `ClusterError` when one does not get well."""
        if victim.target == PAIR:
            super().inject(context, victim)
            return
        for node in victim.nodes:
            _reboot_and_wait(context, node)

    def over(self, seen: Observation) -> bool:
        return seen.victim.target == ROLLING or super().over(seen)

    def claims(self, seen: Observation) -> list[Check]:
        return [one_at_a_time(seen)] if seen.victim.target == ROLLING else []


def _reboot_and_wait(context: ExperimentContext, node: str) -> None:
    """Reboot a node, and wait until it or its replacement is in service. Raises `ClusterError` after a timeout."""
    containers = _containers(context, node)
    rebooted = VictimNodes(context.nodes(), [node])
    context.cluster.reboot(node)
    workers.await_well(
        lambda: context.troubles() or rebooted.poll(context) or _silent(context, node, containers),
        HEALTHY_WITHIN_S,
        SETTLED_S,
        f"the reboot of {node}",
    )


def one_at_a_time(seen: Observation) -> Check:
    """Never two of the nodes not Ready together: then one had not been waited for."""
    down: set[str] = set()
    most: set[str] = set()
    for change in seen.later:
        kind, _, node = change.subject.partition("/")
        if kind == "node" and node in seen.victim.nodes:
            # A deleted node never becomes Ready; the injection waits for its replacement.
            (down.discard if change.new in ("Ready", None) else down.add)(node)
            most = max(most, set(down), key=len)
    if len(most) > 1:
        return checked("one-at-a-time", False, f"{', '.join(sorted(most))} were not Ready at the same time")
    return checked("one-at-a-time", True, "of the nodes rebooted in turn never two were not Ready together")


def _containers(context: ExperimentContext, node: str) -> set[str]:
    """Ids of those that run on a node, as its kubelet reported them last. Raises `RestError`."""
    pods = context.rest.items("/api/v1/pods", Pod, {"fieldSelector": f"spec.nodeName={node}"})
    return {c.container_id for p in pods if not p.finished for c in p.status.container_statuses or () if c.container_id}


def _silent(context: ExperimentContext, node: str, before: set[str]) -> list[str]:
    try:
        same = before & _containers(context, node)
    except RestError as error:
        return [str(error)]
    return [f"{node} has not reported since its reboot"] if same else []
