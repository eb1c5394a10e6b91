"""Determines which faults a cluster supports, and what would enable the others. This only reads from the cluster."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from evenkeel.base.result.model import NEEDS_CLUSTER
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.experiment import role
from evenkeel.chaos.experiment.steps import preparation
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.safety import preflight
from evenkeel.chaos.safety.preflight import Refusal
from evenkeel.kube.clusters.cluster import Capability, Cluster
from evenkeel.kube.rest import Rest

CONTROL_PLANE_PACKAGES = (".faults.control_plane.", ".faults.etcd.")
NODE_ROLE_ADVICE = "ask for what `evenkeel cluster role --fault all` prints"
MANAGED_CONTROL_PLANE = (
    "its provider runs the control plane, whose nodes can't be reached; ask the provider how it is tested"
)


class Ability(msgspec.Struct, frozen=True, kw_only=True):
    """A capability or a fault. `unavailable_reason` gives the reason and the remedy if it is unavailable."""

    name: str
    title: str = ""
    unavailable_reason: str = msgspec.field(default="", name="why_not")
    reason_code: ReasonCode = ReasonCode.NONE

    @property
    def possible(self) -> bool:
        return not self.unavailable_reason


class Diagnosis(msgspec.Struct, frozen=True, kw_only=True):
    cluster: str
    distribution: str
    profile: str  # the profile that matches the cluster
    node_access_method: str = msgspec.field(name="nodes_by")  # empty if there is none
    power_control_method: str = msgspec.field(name="power_by")
    capabilities: list[Ability]
    faults: list[Ability]
    namespace: str = ""  # the only one that was examined


def examine(cluster: Cluster, distribution: str, profile: str) -> Diagnosis:
    """Raises `ClusterError` if the cluster can't be read."""
    if cluster.confined_to:
        return _examine_namespace(cluster, distribution, profile)
    reasons = {capability: cluster.unsupported_reason(capability) for capability in Capability}
    is_managed = not any(node.role == "control-plane" for node in cluster.nodes())
    node_access_method, power_control_method = cluster.describe_node_access()
    missing_permissions = (
        preflight.require_permissions(Rest.for_cluster(cluster), preparation.NODE_POD_PERMISSIONS, NODE_ROLE_ADVICE)
        if cluster.uses_node_pods
        else []
    )
    return Diagnosis(
        cluster=cluster.name,
        distribution=distribution,
        profile=profile,
        node_access_method=node_access_method,
        power_control_method=power_control_method,
        capabilities=[
            Ability(name=capability.value, unavailable_reason=reason) for capability, reason in reasons.items()
        ],
        faults=[
            Ability(
                name=f"{fault.id} {catalogue.name_of(fault)}",
                title=fault.title,
                unavailable_reason=_why_not(fault, reasons, is_managed, missing_permissions),
            )
            for fault in catalogue.all_faults().values()
        ],
    )


def _examine_namespace(cluster: Cluster, distribution: str, profile: str) -> Diagnosis:
    """Return the diagnosis for a run that is confined to one namespace, where only permissions limit the faults."""
    faults = []
    for fault in catalogue.all_faults().values():
        unavailable_reason = NEEDS_CLUSTER
        if fault.requirements.namespaced:
            refusals = preflight.require_permissions(
                Rest.for_cluster(cluster), role.namespace_permissions([fault], cluster.confined_to)
            )
            unavailable_reason = join_truncated([refusal.observed for refusal in refusals], 1)
        faults.append(
            Ability(
                name=f"{fault.id} {catalogue.name_of(fault)}",
                title=fault.title,
                unavailable_reason=unavailable_reason,
                reason_code=ReasonCode.NONE if fault.requirements.namespaced else ReasonCode.NEEDS_CLUSTER,
            )
        )
    return Diagnosis(
        cluster=cluster.name,
        distribution=distribution,
        profile=profile,
        node_access_method="",
        power_control_method="",
        capabilities=[
            Ability(name=capability.value, unavailable_reason=NEEDS_CLUSTER, reason_code=ReasonCode.NEEDS_CLUSTER)
            for capability in Capability
        ],
        faults=faults,
        namespace=cluster.confined_to,
    )


def _why_not(fault: Fault, reasons: dict[Capability, str], managed: bool, refused: Sequence[Refusal]) -> str:
    """Return why `fault` can't run on the cluster, or an empty string if it can.

    `reasons` says why each capability is missing, `managed` whether a provider runs the control plane, and `refused`
    which permissions for node access the account lacks.
    """
    if managed and fault.requirements.capabilities and any(part in fault.__module__ for part in CONTROL_PLANE_PACKAGES):
        return MANAGED_CONTROL_PLANE
    missing = [f"needs {need}: {reasons[need]}" for need in sorted(fault.requirements.capabilities) if reasons[need]]
    if missing:
        return "; ".join(missing)
    return "; ".join(dict.fromkeys(map(str, refused))) if fault.requirements.capabilities else ""
