"""How much a fault disrupts. Preflight decides from this whether the fault may be injected."""

from __future__ import annotations

from collections.abc import Callable, Collection, Set
from dataclasses import dataclass

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.safety.blast_radius import Footprint
from evenkeel.chaos.safety.preflight import Refusal

Safeguard = Callable[[ExperimentContext, Victim], list[Refusal]]
"""A function that returns the reasons why a victim must not be hit now."""


def victim_footprints(context: ExperimentContext, victim: Victim) -> list[Footprint]:
    """Return one footprint with the victim's pods, or with all pods on its node. Other kinds of victim have none."""
    if victim.kind in ("Pod", "Pods") and victim.uid:
        return [Footprint(uids=list(victim.uids), namespace=victim.namespace)]
    return [Footprint(nodes=list(victim.nodes))] if victim.kind == "Node" else []


def victim_namespaces(victim: Victim) -> list[str]:
    """Return the victim's namespace in a list, which is empty for a cluster-scoped victim."""
    return [victim.namespace] if victim.namespace else []


@dataclass(frozen=True, kw_only=True)
class FaultDisruption:
    """The blast radius of a fault, the safeguards that limit it, and the damage that the fault does by design."""

    safeguards: tuple[Safeguard, ...] = ()
    footprints: Callable[[ExperimentContext, Victim], list[Footprint]] = victim_footprints
    """A function that returns the sets of pods that fail at the same time. It may raise `ClusterError`."""
    namespaces: Callable[[Victim], Collection[str]] = victim_namespaces
    """A function that returns the namespaces that the fault changes. Disruption must be permitted in each."""
    may_delete_pods: bool = True
    """Whether pods may be deleted even if `footprints` can't tell which."""
    only_pods: bool = False
    """Whether nodes and the control plane are left alone, although the fault needs rights beyond one namespace."""
    total_loss: str = ""
    """A description of what the fault takes down entirely, or an empty string. A fault with a total loss runs only if
    the profile lists the fault under `disruption.beyond`.
    """
    stopped_probes: Set[str] = frozenset()
    """The kinds of probe that must fail while the fault is in place. Their outage is reported and has no limit."""
    loses_writes: bool = False
    """Whether API writes that are acknowledged during the injection may be lost, as in a restore from a backup."""

    def refusals(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        """Run all safeguards, and return their reasons why `victim` must not be hit now.

        Raises:
            RestError: A request to the API server failed.
        """
        return [refusal for safeguard in self.safeguards for refusal in safeguard(context, victim)]
