"""Takeovers of the control plane's leaders, as their Leases show them."""

from __future__ import annotations

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.fault import NoVictimError, Observation, Step, Victim
from evenkeel.chaos.observing.observer import LEASES, Change
from evenkeel.clusters.cluster import ClusterError
from evenkeel.safety.preflight import Permission, Refusal
from evenkeel.snapshot.views.leases import holders_host

LEADERS = ("kube-controller-manager", "kube-scheduler")
PERMISSION = Permission("get", "leases", "coordination.k8s.io", "kube-system")


def leader(context: ExperimentContext, component: str) -> Victim:
    """The process that leads; its UID is the holder of the Lease. Raises `NoVictimError`, `RestError`."""
    holder = context.lease(component).spec.holder_identity
    if not holder:
        raise NoVictimError(f"Lease kube-system/{component} has no holder; wait for a leader")
    node = holders_host(holder)
    return Victim("Process", component, node=node, uid=holder, why=f"leads, on {node}", leads=(component,))


def leads(context: ExperimentContext, node: str) -> list[str]:
    """Which components have their leader on a node; none that can't be read."""
    found = []
    for component in LEADERS:
        try:
            if leader(context, component).node == node:
                found.append(component)
        except ClusterError:
            continue
    return found


def takeover(seen: Observation, component: str) -> Change | None:
    """The change that put somebody else into the Lease."""
    changes = (c for c in seen.of(f"lease/{component}") if c.old and c.new)
    return next((c for c in changes if c.new[0] not in ("", c.old[0])), None)


def takeovers(seen: Observation) -> list[Step]:
    """Who took over. For each component whose leader fell with the victim somebody must."""
    found = []
    for component in LEADERS:
        change = takeover(seen, component)
        what = f"{component} on {holders_host(change.new[0])} took over" if change else f"another {component} leads"
        looks = LEASES if component in seen.victim.leads else ""
        found.append(Step("acted", change.at if change else None, "takeover", what, subject=component, looks=looks))
    return found


def no_successor(context: ExperimentContext, component: str, node: str) -> list[Refusal]:
    """A refusal where nobody could take over from the instance of a component on a node."""
    if any(p.ready and p.spec.node_name != node for p in context.cluster_state().component(component)):
        return []
    advice = "nobody could take over: use a cluster with several control-plane nodes"
    return [Refusal(component, f"no other instance than the one on {node}", advice)]
