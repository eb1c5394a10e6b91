"""Refuses a fault that can't be undone, or that would take a service down without the user's consent."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from evenkeel.base.profile import Profile, matches_any_glob
from evenkeel.chaos.clients.probes import cordons
from evenkeel.chaos.context.experiment_context import ExperimentContext, targeted
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.safety import irreversible, staged_updates
from evenkeel.chaos.safety.blast_radius import AffectedService, Footprint, read_affected, read_pods
from evenkeel.chaos.safety.preflight import Refusal
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import RestError

UNKNOWN_RADIUS = "the blast radius is unknown"
ADDON_SERVICE_PATTERNS = ("kube-system/*", "local-path-storage/*")  # installed by the provider of a disposable cluster


class BlastRadius(msgspec.Struct, frozen=True):
    """The services that would lose their last Ready pod. If `error` is set, they could not be determined."""

    services: list[AffectedService] = []
    error: str = ""
    footprints: Sequence[Footprint] = ()
    irreversible: list[Refusal] = []  # refusals that apply even with --accept-outage
    ended: Sequence[Pod] = ()  # the pods whose containers may end

    def describe(self) -> list[str]:
        if self.error:
            return [f"unknown services: {self.error}"]
        return [str(service) for service in self.services]


def blast_radius(
    context: ExperimentContext,
    fault: Fault,
    victim: Victim,
    disposable_data: Sequence[str] = (),
    *,
    is_recheck: bool = False,
) -> BlastRadius:
    """Return the blast radius of `fault` on `victim`, combined with the faults of the other open blocks.

    If the blast radius can't be determined, the result has `error` set. If the API can't be read, that check is
    impossible, so the result has a refusal that even --accept-outage does not override (`irreversible`).
    """
    try:
        try:
            footprints = fault.disruption.footprints(context, victim)
        except RestError:
            raise
        except ClusterError as error:
            footprints = fault.disruption.worst_case(context, victim) if fault.disruption.may_delete_pods else []
            worst = of_footprints(context, footprints, disposable_data)
            radius = BlastRadius(error=str(error), irreversible=worst.irreversible, ended=worst.ended)
        else:
            radius = of_footprints(context, footprints, disposable_data, is_recheck=is_recheck)
        if radius.irreversible or context.cluster.disposable:
            return radius
        lasting = list(fault.disruption.lasting_damage(context, disposable_data))
        return msgspec.structs.replace(radius, irreversible=lasting)
    except RestError as error:
        advice = "nothing is injected until its pods can be checked; see to that error, and run the fault again"
        return BlastRadius(error=str(error), irreversible=[Refusal(UNKNOWN_RADIUS, str(error), advice)])


def of_footprints(
    context: ExperimentContext,
    footprints: Sequence[Footprint],
    disposable_data: Sequence[str] = (),
    *,
    is_recheck: bool = False,
) -> BlastRadius:
    """Return the blast radius of losing the pods in `footprints`, whether a fault or a repair deletes them.

    A deletion is refused if the pod might not come back, or would come back with another revision. Raises `RestError`
    if the pods can't be read.
    """
    others = context.other_faults.footprints if context.other_faults else ()
    confined = bool(context.cluster.confined_to)
    namespaces = {footprint.namespace for footprint in footprints}
    if "" in namespaces:  # the empty name reads all namespaces, so no other needs to be read
        namespaces = {""}
    pods = [pod for namespace in namespaces for pod in read_pods(context.rest, namespace)]
    victims = [pod for pod in pods if _may_replace(footprints, pod)]
    # Skip the pods of faults that are already in place. They were checked before, and such a fault may itself have
    # changed their template, which would look like a pending update here.
    unchecked = [pod for pod in victims if not _may_replace(others, pod)]
    refused = []
    if not context.cluster.disposable:
        refused = irreversible.refusals(
            context.rest, footprints, pods, others, disposable_data, may_recall=context.cluster.dry_run
        )
    refused = refused or staged_updates.refusals(context.rest, unchecked)
    doubt = ""
    try:
        refused = refused or cordons.refusals(context, unchecked, is_recheck=is_recheck)
    except cordons.UncheckedError as error:  # a Pending pod costs only time, so the user may accept it
        doubt = str(error)
    under_test = [app_context.app for app_context in targeted(context)]
    return BlastRadius(
        read_affected(context.rest, footprints, others, confined=confined, under_test=under_test),
        error=doubt,
        footprints=footprints,
        irreversible=refused,
        ended=irreversible.ended_pods(footprints, pods),
    )


def _may_replace(footprints: Sequence[Footprint], pod: Pod) -> bool:
    footprints = [footprint for footprint in footprints if footprint.effect in irreversible.DELETIONS]
    # The pod of a DaemonSet stays on a drained or failed node, so only a fault on the pod itself replaces it.
    if pod.controller is not None and pod.controller.kind == "DaemonSet":
        return any(pod.metadata.uid in footprint.uids for footprint in footprints)
    return any(footprint.includes(pod) for footprint in footprints)


def refusals(radius: BlastRadius, settings: Settings, profile: Profile, *, disposable: bool) -> list[Refusal]:
    """Return a refusal if `radius` has a service whose outage the user has not accepted, or if it is unknown.

    On a `disposable` cluster, such as kind, the outage of its own add-ons is always accepted.
    """
    if settings.accept_outage:
        return []
    advice = "to run the fault anyway, add --accept-outage"
    if radius.error:
        return [Refusal(UNKNOWN_RADIUS, radius.error, advice)]
    accepted = [*profile.disruption.accept_outage, *(ADDON_SERVICE_PATTERNS if disposable else ())]
    services = [
        str(service)
        for service in radius.services
        if not matches_any_glob(f"{service.namespace}/{service.name}", accepted)
    ]
    return (
        [Refusal(", ".join(services), "the fault would hit every Ready pod and cause an outage", advice)]
        if services
        else []
    )
