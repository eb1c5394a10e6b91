"""Causes for updates that interrupt a service or never end."""

from __future__ import annotations

from contextlib import suppress

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cause
from evenkeel.kube.node_matching import accepts
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.quantities import InvalidValueError
from evenkeel.kube.snapshot.views.rollout import RolloutBounds, rollout_bounds
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.impact import patches
from evenkeel.model.impact.causes.common import MEMBER_CONTROLS, cluster_cause, with_reason, workload_cause
from evenkeel.model.simulation.model import Owner
from evenkeel.model.software import singletons
from evenkeel.model.software.replication import STATE_ANNOTATION
from evenkeel.model.software.shared_data import SharedData, data_shared_in_surge


def paused(owner: Owner) -> Cause:
    """Return the cause for a Deployment that does not roll out changes."""
    return workload_cause(
        CauseCode.PAUSED_ROLLOUT, owner, "is paused, so no new version is rolled out", "Resume the rollout", "APP-34"
    )


def stalled_rollout(owner: Owner) -> Cause:
    """Return the cause for a Deployment whose current rollout has exceeded its progress deadline."""
    remedy = "Find out why the new pods are not Ready, or roll back"
    return workload_cause(
        CauseCode.STALLED_ROLLOUT, owner, "is stuck in a rollout now: ProgressDeadlineExceeded", remedy, "APP-34"
    )


def selects_one_revision(service: str) -> Cause:
    """Return the cause for a Service whose selector names the revision of the current pods."""
    remedy = "Remove the revision hash from the Service's selector"
    return cluster_cause(
        CauseCode.SELECTS_ONE_REVISION, service, "selects only the pods of the current revision", remedy
    )


def selects_one_release(service: str, label: str) -> Cause:
    """Return the cause for a Service that selects a label whose value is a version."""
    problem = f"may have no endpoints until a new pod is Ready: it selects {label}, which changes with a release"
    return cluster_cause(
        CauseCode.SELECTS_ONE_REVISION, service, problem, f"Remove {label} from the Service's selector"
    )


def daemonset_updates_all_pods(owner: Owner) -> Cause:
    """Return the cause for a DaemonSet whose update replaces all its pods at once."""
    return workload_cause(
        CauseCode.DAEMONSET_UPDATES_ALL_PODS,
        owner,
        "stops all its pods in an update",
        "Lower maxUnavailable of the rolling update",
    )


def volume_blocks_update(owner: Owner, volume: str) -> Cause:
    """Return the cause for a surge pod on another node that waits for the ReadWriteOnce `volume` of the old pod."""
    resource = owner.workload.object if owner.workload is not None else None
    if not isinstance(resource, Deployment) or resource.spec.strategy.type == "Recreate":
        problem = f"can't be updated: the new pod waits for volume {volume}, which another workload holds on its node"
        return workload_cause(
            CauseCode.VOLUME_BLOCKS_UPDATE,
            owner,
            problem,
            "Use a ReadWriteMany claim, or keep its users together with podAffinity",
        )
    problem = f"can't be updated: the new pod waits for volume {volume}, which the old pod holds on another node"
    return workload_cause(CauseCode.VOLUME_BLOCKS_UPDATE, owner, problem, _stop_first_remedy(owner))


def surge_pod_opens_data(owner: Owner, data: SharedData) -> Cause:
    """Return the cause for a data store whose new pod waits for the lock of the old one, or corrupts its files."""
    problem = (
        f"can't be updated safely: {data.exclusive_because}, and the new pod opens {data.volume} while the old one "
        "runs, so it fails on a lock or corrupts the data"
    )
    return workload_cause(CauseCode.SURGE_POD_OPENS_DATA, owner, problem, _stop_first_remedy(owner))


def surge_doubt(owner: Owner, data: SharedData) -> str:
    """Return the reason why an update is unknown: the old and the new pod may not be able to share their data."""
    return (
        f"the old and the new pod of {owner.reference} may both write to {data.volume}. {_stop_first_remedy(owner)} "
        f"(if they can share it, annotate it with {STATE_ANNOTATION}: replicated)"
    )


def _stop_first_remedy(owner: Owner) -> str:
    change = {"Deployment": "use strategy Recreate, or a StatefulSet", "DaemonSet": "set maxSurge to 0"}
    return f"Stop the old pod first: {change.get(owner.kind, 'use a StatefulSet')}"


def unschedulable_surge_pod(owner: Owner, reason: str) -> Cause:
    """Return the cause for a rolling update whose next new pod fits on no node while the old pods run."""
    problem = with_reason("can't be updated: a new pod fits on no node while the old ones run", reason)
    if owner.workload is not None and not _stopping_first_may_help(owner.workload):
        remedy = "Give the pods a node that they fit on: see their tolerations, affinity and requests"
        return workload_cause(CauseCode.UNSCHEDULABLE_SURGE_POD, owner, problem, remedy)
    if owner.workload is not None and data_shared_in_surge(owner.workload):
        # maxUnavailable 1 would not be safe here, because a terminating pod still has its files open.
        return workload_cause(CauseCode.UNSCHEDULABLE_SURGE_POD, owner, problem, _stop_first_remedy(owner))
    return workload_cause(
        CauseCode.UNSCHEDULABLE_SURGE_POD, owner, problem, "Let an update stop a pod first: set maxUnavailable to 1"
    )


def _stopping_first_may_help(workload: Workload) -> bool:
    """Return whether stopping an old pod first could make room for the new pod of an update.

    It can't if the update already stops a pod first, or if no node would accept the pod even when empty.
    """
    nodes = [node for node in workload.snapshot.objects.get(Node, ()) if isinstance(node, Node)]
    if nodes and not any(accepts(node, workload.spec) for node in nodes):
        return False
    with suppress(InvalidValueError):
        return (bounds := rollout_bounds(workload)) is None or not bounds.unavailable
    return True


def recreated_as_hook(owner: Owner) -> Cause:
    """Return the cause for a workload that each upgrade deletes, whatever its update strategy is."""
    problem = "stops all its pods in an update: it is a hook, which each upgrade deletes and creates anew"
    return workload_cause(CauseCode.UPDATE_STOPS_ALL_PODS, owner, problem, "Remove the hook annotation")


def update_stops_all_pods(owner: Owner, reason: str) -> Cause:
    """Return the cause for an update strategy that stops all pods at once."""
    problem = f"stops all its pods in an update: {reason}"
    remedy = "Update with strategy RollingUpdate and maxUnavailable 0"
    return workload_cause(
        CauseCode.UPDATE_STOPS_ALL_PODS, owner, problem, remedy, "APP-09", patch=patches.rolling_update
    )


def update_stops_singleton(owner: Owner, bounds: RolloutBounds) -> Cause:
    """Return the cause for the update of an application that must not run twice.

    There is no patch, because a rolling update would start the new pod while the old one runs.
    """
    verb = "keep" if bounds.value == "Recreate" else "use"
    remedy = f"Make the pod start sooner, and {verb} strategy Recreate as long as two pods must not run at once"
    if verb == "use" and owner.workload is not None and singletons.is_risk_unknown(owner.workload):
        remedy = "Find out whether two pods may run at once; if so, update with maxUnavailable 0"
    if owner.workload is not None and singletons.is_recreate_the_only_risk(owner.workload):
        remedy = "Update with strategy RollingUpdate, unless two pods must not run at once"
    problem = f"runs only one pod, and an update stops it before the new one is Ready: {bounds.problem}"
    return workload_cause(CauseCode.UPDATE_STOPS_SINGLETON, owner, problem, remedy, *MEMBER_CONTROLS)
