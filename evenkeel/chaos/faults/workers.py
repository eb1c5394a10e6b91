"""Faults of whole nodes: which are hit, how they lose power and have it again, who noticed, and what came back."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Callable, Sequence
from typing import ClassVar

import msgspec

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import elections, replacements
from evenkeel.chaos.faults.etcd import etcd
from evenkeel.chaos.faults.fault import Evidence, Fault, NoVictimError, Observation, Step, Victim
from evenkeel.clusters.cluster import Capability, Cluster, ClusterError
from evenkeel.safety.blast_radius import Footprint
from evenkeel.safety.preflight import Permission, Refusal, quorum, survivors
from evenkeel.safety.undo import Undo, rollback, undoes
from evenkeel.timing.waiting import attempts, together


class NodesHit(Fault):
    """Unless told otherwise, the node is the worker that runs most pods of the application."""

    targets = {"worker": "the worker that runs most pods of the application"}
    replaced_in_time: ClassVar[bool] = True  # False: nobody promised when the victim's replicas are replaced

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        return busiest(context)

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        cluster_state, nodes = context.cluster_state(), victim.nodes
        return [*quorum(cluster_state, nodes), *survivors(cluster_state, nodes)]

    def footprints(self, context: ExperimentContext, victim: Victim) -> list[Footprint]:
        return [Footprint(nodes=victim.nodes)]

    def steps(self, seen: Observation) -> list[Step]:
        """Who led on the nodes is replaced, and so are the replicas that the victim counts."""
        replaced = replacements.steps(seen, must=seen.victim.replicas > 0, judged=self.replaced_in_time)
        return [*elections.takeovers(seen), *noticed(seen), *replaced]


class PowerCut(NodesHit):
    """All nodes of the victim lose power in the same instant."""

    needs = {Capability.NODE_POWER}

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        return switched_on(context, victim)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return boots(context, victim)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        together(context.cluster.power_off, victim.nodes)


class MastersHit(NodesHit):
    """Some of the nodes are masters, so that leaders fall with them."""

    watches_leaders = True
    permissions: ClassVar[tuple[Permission, ...]] = (etcd.PERMISSION, elections.PERMISSION)

    def over(self, seen: Observation) -> bool:
        """Also every node must be missed: by a new controller-manager where the old one fell with the node."""
        return all(step.at is not None for step in noticed(seen) if step.kind == "detected") and super().over(seen)


def busiest(context: ExperimentContext) -> Victim:
    """The worker with the most Ready pods of the application. Raises `NoVictimError`, `RestError`."""
    hosts = [pod.spec.node_name for pod in context.app_pods() if pod.ready]
    workers = set(hosts) if context.cluster.confined_to else {n.name for n in context.nodes() if not n.control_plane}
    counted = Counter(host for host in hosts if host in workers)
    if not counted:
        raise NoVictimError(f"no worker runs a Ready pod of {context.app}: what its loss does could not be seen")
    node = min(counted, key=lambda node: (-counted[node], node))
    return with_replicas(context, Victim("Node", node, node=node))


def masters(
    context: ExperimentContext, nodes: Sequence[str], leader: str, kind: str = "Node", name: str = ""
) -> Victim:
    """Nodes that are lost together, and whatever leads on them. `leader`: the node that leads etcd."""
    leads = [component for node in nodes for component in elections.leads(context, node)]
    why = ["leads etcd" if leader in nodes else "follows in etcd", *(f"leads {component}" for component in leads)]
    return Victim(kind, name or ", ".join(nodes), node=",".join(nodes), why=", ".join(why), leads=tuple(leads))


def master(context: ExperimentContext, *, leads: bool) -> Victim:
    """The master that leads etcd, or the first that doesn't. Raises `NoVictimError`, `EtcdSilentError`."""
    leader, names = etcd.leadership(context).leader, context.cluster.control_planes()
    wanted = [name for name in names if (name == leader) == leads]
    if not wanted:
        raise NoVictimError(f"etcd is led by {leader!r}; the masters of {context.cluster.name} are {names}")
    return masters(context, wanted[:1], leader)


def with_replicas(context: ExperimentContext, victim: Victim) -> Victim:
    """The same, with the application's Ready pods on its nodes, which must be replaced. Raises `RestError`."""
    ready = [pod for pod in context.app_pods() if pod.ready]
    count = sum(pod.spec.node_name in victim.nodes for pod in ready)
    runs = f"runs {count} of {len(ready)} Ready pods of {context.app}"
    return msgspec.structs.replace(victim, replicas=count, why=", ".join(filter(None, (victim.why, runs))))


def boots(context: ExperimentContext, victim: Victim) -> Evidence:
    """Another one after every boot of a node."""
    return {f"boot id of {node}": context.cluster.boot_id(node) or "off" for node in victim.nodes}


def switched_on(context: ExperimentContext, victim: Victim) -> Undo:
    text = f"switch {', '.join(victim.nodes)} on again"
    return rollback(switch_on, text, context.cluster, {"nodes": victim.nodes})


def noticed(seen: Observation) -> list[Step]:
    """When each node was seen not Ready, and Ready again."""
    found = []
    for node in sorted(seen.victim.nodes):
        lost = seen.first(f"node/{node}", lambda state: state != "Ready")
        back = seen.first(f"node/{node}", lambda state: state == "Ready", since=lost)
        found.append(Step("detected", lost, "node-not-ready", f"node {node} is not Ready", node=node))
        found.append(Step("recovered", back, "node-ready", f"node {node} is Ready again", node=node))
    return found


def await_well(troubles: Callable[[], Sequence[str]], within_s: float, settled_s: float, after: str) -> None:
    """Wait until there have been no troubles for `settled_s`. Raises `ClusterError` naming them."""
    since: float | None = None
    found: Sequence[str] = ()
    for _ in attempts(within_s, every_s=0.2):
        found = troubles()
        since = None if found else since or time.monotonic()
        if since is not None and time.monotonic() - since >= settled_s:
            return
    why = "; ".join(found) or "it was well for a moment only"
    raise ClusterError(f"not healthy {within_s:.0f} s after {after}: {why}")


@undoes
def switch_on(cluster: Cluster, nodes: list[str]) -> None:
    """Switch nodes on; on already is fine. Every one is tried; raises the first error afterwards."""
    together(cluster.power_on, nodes)
