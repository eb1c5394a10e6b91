"""Finds the backends for which it is unknown how many pods they can lose. Most of them are data stores.

A backend is the set of pods behind the same Services. `Doubt(tolerated, reason)` says that it is known to survive the
loss of `tolerated` pods, and why more is not known. With `outlasts_election`, a new leader may not end the outage.
"""

from __future__ import annotations

from contextlib import suppress

from evenkeel.base.result.reasons import ReasonCode
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.kube.snapshot.views.software import image_name
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.simulation.builders.custom_resources import stands_for_resource
from evenkeel.model.simulation.elections import LeaderElection
from evenkeel.model.simulation.model import Backend, Doubt, SimulatedPod
from evenkeel.model.software import replication
from evenkeel.model.software.catalogue import product_of

_ADVICE = f"(if it survives that, annotate it with {replication.STATE_ANNOTATION}: replicated)"


def find_doubt(backend: Backend) -> Doubt | None:
    """Return what is unknown about the loss of the backend's pods, or None if the simulation decides that.

    A `Doubt` has the number of pods that the backend is known to be able to lose, and the reason why more is not known.
    The first reason that applies is returned: the pods hold state that they may not replicate, the quorum of their
    product is unclear, they may be peers of an unknown product, or some of them may not serve the Service's port. A
    workload is skipped if an annotation declares how it handles state.
    """
    if not backend.services or len(backend.pods) < 2:
        return None
    workloads = [workload for workload in backend.workloads if workload.replicated]
    if reason := replication.unreplicated_state(workloads):
        owner = backend.pods[0].owner
        if owner.unmodelled:
            return Doubt(0, f"{owner.reference}: {owner.unmodelled}", code=ReasonCode.NOT_MODELLED)
        return Doubt(0, reason)
    for workload in sorted(workloads, key=lambda workload: workload.effective_replicas):
        if replication.is_state_declared(workload):
            continue
        if stands_for_resource(workload):  # it was made up to represent the pods of an operator's custom resource
            if backend.election is not None and backend.election.doubt:
                reason = f"{backend.election.doubt} (add the KafkaTopics to the manifests)"
                return Doubt(_tolerated(backend.election), reason, outlasts_election=True, code=ReasonCode.NOT_MODELLED)
            continue
        if backend.election is not None:
            return _doubt_about_product(workload, backend.election, len(backend.pods))
        if doubt := _doubt_about_peers(workload):
            return doubt
    return _doubt_about_ports(backend)


def _doubt_about_ports(backend: Backend) -> Doubt | None:
    """Return a doubt if only some of the pods declare a port that the Service targets, or else None.

    The others may belong to another program that the selector happens to match. Only the loss of all but one of the
    pods that declare the port is then known to be safe.
    """
    if len(backend.workloads) < 2 or backend.election is not None:
        return None
    for service in (service for service in backend.services if not service.headless):
        for port in service.spec.ports or ():
            others = [pod for pod in backend.pods if port.target not in declared_ports(pod)]
            if 0 < len(others) < len(backend.pods):
                reason = f"{service.reference} also selects {others[0].owner.reference}, which does not declare port"
                advice = "narrow the selector, or declare the port"
                return Doubt(
                    len(backend.pods) - len(others) - 1,
                    f"{reason} {port.target} ({advice})",
                    code=ReasonCode.NOT_MODELLED,
                )
    return None


def declared_ports(pod: SimulatedPod) -> set[int | str]:
    """Return the numbers and names of the ports that the pod's containers declare."""
    ports = [port for container in pod.info.spec.running_containers for port in container.ports or ()]
    return {*(port.container_port for port in ports), *(port.name for port in ports)}


def _tolerated(election: LeaderElection) -> int:
    return max(0, election.members - election.at_most)


def _doubt_about_product(workload: Workload, election: LeaderElection, members: int) -> Doubt | None:
    """Return a doubt about a known data store whose Service has `members` pods, or None if its quorum is clear.

    The quorum is unclear if the settings leave it open, if the Service has more pods than this workload's election, or
    if the data is sharded.
    """
    if election.doubt:
        tolerated = _tolerated(election) if members == election.members else min(1, _tolerated(election))
        reason = f"{workload.reference} loses a member: {election.doubt} {_ADVICE}"
        return Doubt(tolerated, reason, outlasts_election=True)
    if members > election.members:  # the election is that of only one of them
        reason = f"{workload.reference} shares its Service with other members, whose quorum is unknown {_ADVICE}"
        return Doubt(min(1, election.members - election.quorum), reason, outlasts_election=True)
    if election.product.sharded:
        reason = f"{workload.reference} loses several members, which may hold most copies of some data {_ADVICE}"
        return Doubt(1, reason, outlasts_election=True)
    return None


def _has_budget(workload: Workload) -> bool:
    with suppress(Unreadable):
        return bool(workload.budgets)
    return False


def _doubt_about_peers(workload: Workload) -> Doubt | None:
    """Return a doubt if a workload without a known election may have a primary or need a quorum, or else None.

    A known product survives the loss of one of three members. Of another program, only its budget says so, and only
    for maintenance. Other StatefulSets behind the same Service may be other shards, so their replicas do not count.
    """
    if replication.has_primary(workload):
        return Doubt(0, f"{workload.reference} may lose its primary, and no known failover is visible {_ADVICE}")
    if not replication.may_need_quorum(workload):
        return None
    is_group = workload.effective_replicas >= replication.SMALLEST_QUORUM_GROUP
    is_known = any(product_of(image_name(container.image)) for container in workload.spec.containers or ())
    lost = "several members" if is_group and is_known else "a member"
    reason = f"{workload.reference} loses {lost}, which it may need for a quorum or a shard {_ADVICE}"
    tolerated = int(is_group and (is_known or _has_budget(workload)))
    return Doubt(tolerated, reason, only_in_maintenance=not is_known)
