"""Detects workloads that cannot safely get a second replica, and explains what to do instead."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import NamedTuple

from evenkeel.kube.objects.policy import HorizontalPodAutoscaler
from evenkeel.kube.objects.storage import PersistentVolumeClaim
from evenkeel.kube.objects.workload import Deployment, StatefulSet
from evenkeel.kube.snapshot.snapshot import Unreadable, cached_per_snapshot
from evenkeel.kube.snapshot.views.ports import uses_host_port
from evenkeel.kube.snapshot.views.software import image_name, program_name
from evenkeel.kube.snapshot.views.storage import MULTI_NODE_ACCESS_MODES, node_local_backing
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.software import controllers
from evenkeel.model.software.catalogue import product_of
from evenkeel.model.software.replication import STATE_ANNOTATION, state_sign
from evenkeel.model.software.single_instance import single_instance_sign
from evenkeel.model.software.traits import Trait, has_trait

PRECONDITION = "if they keep no local data, sessions or timers"
"""What must hold for two pods of a program about which the manifests say nothing."""
_SINGLETON_NAME = re.compile(r"(^|[-.])(coordinator|master|primary|jobmanager|namenode)$")


class Risk(NamedTuple):
    """What to do before a second pod is added, in the imperative, and the evidence, such as "it runs postgres"."""

    action: str
    reason: str

    def __str__(self) -> str:
        return f"{self.action}, then add a pod ({self.reason})"


_IF_SAFE = "if two pods may run at once"
_CHECK_PROGRAM = "check that the program supports two pods"
_RECREATE_RISK = Risk(f"use strategy RollingUpdate {_IF_SAFE}", "strategy Recreate prevents that")


def responsible_control(workload: Workload) -> str:
    """Return the id of the product-specific control that checks the workload's replica count, or ""."""
    if workload.has_operator:
        return ""  # checked through its operator's resource
    product = product_of(_main_program_name(workload))
    return "" if product is None else product.control


@cached_per_snapshot
def second_replica_risk(workload: Workload) -> Risk | None:
    """Return why a second replica would be unsafe and what to do first, or None if no risk is visible."""
    try:
        return _visible_risk(workload)
    except Unreadable as error:
        return _local_data_risk(workload) or Risk("find out whether two pods may run at once", str(error))


def is_risk_unknown(workload: Workload) -> bool:
    """Return whether there is no sign of a risk in a second replica, but something that could show one was not read."""
    try:
        _visible_risk(workload)
    except Unreadable:
        return not _local_data_risk(workload)
    return False


def is_recreate_the_only_risk(workload: Workload) -> bool:
    """Return whether nothing but strategy Recreate suggests that two pods must not run at once."""
    if second_replica_risk(workload) != _RECREATE_RISK:
        return False
    try:
        return not (_single_instance_risk(workload) or _host_port_risk(workload))
    except Unreadable:
        return False


def _visible_risk(workload: Workload) -> Risk | None:
    return (
        _leader_election_risk(workload)
        or _data_risk(workload)
        or _recreate_strategy_risk(workload)
        or _pod_limit_risk(workload)
        or _single_instance_risk(workload)
        or _host_port_risk(workload)
    )


def replica_advice(workload: Workload, wanted: int) -> str:
    """Return the end of a sentence about too few replicas: what to do before adding one, or how many are `wanted`."""
    if risk := second_replica_risk(workload):
        return f": {risk}"
    # If nothing shows that a single pod can run twice, the advice has the condition under which it can.
    needs_caveat = workload.effective_replicas == 1 and not scaling_evidence(workload)
    return f", wanted {wanted}" + (f" {PRECONDITION}" if needs_caveat else "")


def scaling_evidence(workload: Workload) -> str:
    """Return a clause that says why the workload may run as two pods, or "" if its objects do not show that it may.

    Disruption budgets and spread rules are no evidence, because many charts add them to every workload. Nor is the
    permission to use Leases, because several programs may share one role.
    """
    if workload.annotations.get(STATE_ANNOTATION) == "none":
        return f"it is annotated {STATE_ANNOTATION}: none"
    if runs_stateless_images(workload):
        return f"it runs {_main_program_name(workload)}, which keeps no data"
    try:
        return "its autoscaler may already run more" if workload.autoscaler is not None else ""
    except Unreadable:
        return ""


def runs_stateless_images(workload: Workload) -> bool:
    """Return whether every container runs a proxy or another program that is known to keep no data."""
    containers = workload.spec.containers or ()
    return bool(containers) and all(
        has_trait(image_name(container.image), Trait.STATELESS_PROXY) for container in containers
    )


def _by_permissions(predicate: Callable[[Workload], bool], workload: Workload) -> bool:
    """Return `predicate(workload)`, for a predicate that needs the workload's RBAC permissions.

    If the roles can't be read, the result is False for a workload that probably has none: it uses the default service
    account or runs only stateless images, and is not named like a controller. For others, `Unreadable` is raised.
    """
    try:
        return predicate(workload)
    except Unreadable:
        may_have_roles = workload.spec.effective_service_account != "default" and not runs_stateless_images(workload)
        if may_have_roles or controllers.has_controller_name(workload):
            raise
        return False


def _leader_election_risk(workload: Workload) -> Risk | None:
    if not _by_permissions(controllers.is_controller, workload):
        return None
    off = controllers.disabled_election_setting(workload)
    if off is not None:
        return Risk("switch on leader election", str(off))
    if controllers.uses_leader_election(workload):
        return None
    return Risk(
        "make sure that it has leader election or another lock, such as in a database",
        "it may be a controller, to judge by the permissions of service account "
        f"{workload.spec.effective_service_account}, which may not update Leases, so two might act at the same time",
    )


def _data_risk(workload: Workload) -> Risk | None:
    """Return the risk for stored data, and also that of a program for which replicated data would not be enough."""
    risk = _volume_risk(workload) or _local_data_risk(workload)
    if risk and (other_risk := _single_instance_risk(workload)):
        return Risk(f"{risk.action}, and {other_risk.action}", f"{risk.reason}; {other_risk.reason}")
    return risk


def _volume_risk(workload: Workload) -> Risk | None:
    """Return the risk that the workload's PersistentVolumeClaims pose for a second pod, or None.

    The result is also None if each pod needs its own data but has no claim template. The advice to share a volume would
    be wrong there, so that case is left to `_local_data_risk`.
    """
    if isinstance(workload.object, StatefulSet) and workload.object.spec.volume_claim_templates:
        return Risk("set up the replication of its data", "another pod begins with an empty volume")
    sign = state_sign(workload)
    if sign is not None and sign.per_pod:
        return None  # two database processes must never share a volume
    sharing = "replicate its data, or move it to a ReadWriteMany claim if the program can share one"
    for volume in workload.spec.volumes or ():
        if volume.persistent_volume_claim is not None:
            name = volume.persistent_volume_claim.claim_name
            claim = workload.snapshot.get_object(PersistentVolumeClaim, workload.namespace, name)
            if claim is not None and not MULTI_NODE_ACCESS_MODES.intersection(claim.spec.access_modes or ()):
                return Risk(sharing, f"only one node can mount claim {name}")
            if claim is not None and (backing := node_local_backing(workload.snapshot, claim)):
                return Risk("move its data to shared storage", f"the data of claim {name} is on one node: {backing}")
            if claim is None and _uses_recreate(workload):
                return Risk(sharing, f"strategy Recreate lets no other pod use claim {name}")
    return None


def _local_data_risk(workload: Workload) -> Risk | None:
    sign = state_sign(workload)
    if sign is None:
        return None
    return Risk("replicate any data that it stores, or move it to a shared database", sign.description)


def _pod_limit_risk(workload: Workload) -> Risk | None:
    """Return the risk for a workload that its chart, its autoscaler or its update strategy limits to one pod."""
    if workload.reference in workload.snapshot.pinned_by_chart and workload.effective_replicas == 1:
        return Risk(f"change its template {_IF_SAFE}", "its chart pins one replica")
    scaler = workload.autoscaler
    if isinstance(scaler, HorizontalPodAutoscaler) and scaler.spec.max_replicas == 1:
        return Risk(f"raise maxReplicas {_IF_SAFE}", f"{scaler.reference} allows only one")
    if isinstance(workload.object, Deployment):
        update = workload.object.spec.strategy.rolling_update
        if update is not None and update.max_surge in (0, "0%") and workload.effective_replicas == 1:
            return Risk(f"raise maxSurge {_IF_SAFE}", "maxSurge 0 prevents that")
    return None


def _single_instance_risk(workload: Workload) -> Risk | None:
    """Return the risk for a workload that looks like a program that must run once."""
    is_stateless = workload.annotations.get(STATE_ANNOTATION) == "none"
    if is_stateless or _by_permissions(controllers.uses_leader_election, workload):
        return None
    if sign := single_instance_sign(workload):
        return Risk(_CHECK_PROGRAM, sign)
    runs_once = _SINGLETON_NAME.search(workload.name) or (
        controllers.has_controller_name(workload) and not workload.services
    )
    if runs_once:
        return Risk(_CHECK_PROGRAM, "its name suggests a controller or coordinator")
    return None


def _host_port_risk(workload: Workload) -> Risk | None:
    if workload.effective_replicas == 1 and uses_host_port(workload):
        return Risk("let its clients reach a second node", "it uses a port of its node")
    return None


def _recreate_strategy_risk(workload: Workload) -> Risk | None:
    return _RECREATE_RISK if _uses_recreate(workload) else None


def _uses_recreate(workload: Workload) -> bool:
    return isinstance(workload.object, Deployment) and workload.object.spec.strategy.type == "Recreate"


def _main_program_name(workload: Workload) -> str:
    """Return the image name of the first container. The others are assumed to be sidecars."""
    return next((program_name(container) for container in workload.spec.containers or ()), "")
