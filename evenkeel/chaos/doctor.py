"""What can be broken in a cluster, and what would make the rest possible. Reads only."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from evenkeel.chaos import role
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.procedure import preparation
from evenkeel.clusters.cluster import Capability, Cluster
from evenkeel.kube.rest import Rest
from evenkeel.result.model import NEEDS_CLUSTER
from evenkeel.safety import preflight
from evenkeel.safety.preflight import Refusal
from evenkeel.wording import few

OF_THE_CONTROL_PLANE = (".faults.control_plane.", ".faults.etcd.")
HIDDEN = "its provider runs the control plane, whose nodes can't be reached; ask the provider how it is tested"


class Ability(msgspec.Struct, frozen=True, kw_only=True):
    """A capability or a fault: possible, or why not and what would help."""

    name: str
    title: str = ""
    why_not: str = ""

    @property
    def possible(self) -> bool:
        return not self.why_not


class Diagnosis(msgspec.Struct, frozen=True, kw_only=True):
    cluster: str
    distribution: str
    profile: str  # that suits it
    nodes_by: str  # the way into them, in words; empty: none
    power_by: str
    capabilities: list[Ability]
    faults: list[Ability]
    namespace: str = ""  # the only one that was examined


def examine(cluster: Cluster, distribution: str, profile: str) -> Diagnosis:
    """Raises `ClusterError`, `RestError`."""
    if cluster.confined_to:
        return _examine_namespace(cluster, distribution, profile)
    reasons = {capability: cluster.why_not(capability) for capability in Capability}
    hidden = not any(node.role == "control-plane" for node in cluster.nodes())
    nodes_by, power_by = cluster.ways_into_nodes()
    refused = preflight.permissions(Rest.of(cluster), preparation.NODE_PODS) if cluster.by_pods else []
    return Diagnosis(
        cluster=cluster.name,
        distribution=distribution,
        profile=profile,
        nodes_by=nodes_by,
        power_by=power_by,
        capabilities=[Ability(name=one.value, why_not=why) for one, why in reasons.items()],
        faults=[
            Ability(
                name=f"{fault.id} {fault.path.stem}",
                title=fault.title,
                why_not=_why_not(fault, reasons, hidden, refused),
            )
            for fault in catalogue.every().values()
        ],
    )


def _examine_namespace(cluster: Cluster, distribution: str, profile: str) -> Diagnosis:
    faults = []
    for fault in catalogue.every().values():
        why_not = NEEDS_CLUSTER
        if fault.namespaced:
            refusals = preflight.permissions(Rest.of(cluster), role.in_namespace([fault], cluster.confined_to))
            why_not = few([refusal.value for refusal in refusals], 1)
        faults.append(Ability(name=f"{fault.id} {fault.path.stem}", title=fault.title, why_not=why_not))
    return Diagnosis(
        cluster=cluster.name,
        distribution=distribution,
        profile=profile,
        nodes_by="",
        power_by="",
        capabilities=[Ability(name=capability.value, why_not=NEEDS_CLUSTER) for capability in Capability],
        faults=faults,
        namespace=cluster.confined_to,
    )


def _why_not(fault: Fault, reasons: dict[Capability, str], hidden: bool, refused: Sequence[Refusal]) -> str:
    if hidden and fault.needs and any(part in fault.__module__ for part in OF_THE_CONTROL_PLANE):
        return HIDDEN
    lacking = [f"needs {need}: {reasons[need]}" for need in sorted(fault.needs) if reasons[need]]
    return "; ".join(lacking or (dict.fromkeys(map(str, refused)) if fault.needs else ()))
