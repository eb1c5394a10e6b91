"""Finds the Services and workloads that can't be rehearsed, because their local copy differs from the original."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from evenkeel.audit.rehearsal.copying import Key, workload_reference
from evenkeel.audit.rehearsal.state import WORKLOAD_MODELS, WorkloadObject
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.storage import PersistentVolume, PersistentVolumeClaim
from evenkeel.kube.snapshot.snapshot import Snapshot, by_namespace
from evenkeel.kube.snapshot.views import indexes
from evenkeel.kube.snapshot.views.services import CONTROLLER_ADDED_LABELS


def find_exclusions(snapshot: Snapshot, refusals: Mapping[Key, str], copied_pods: Iterable[Pod]) -> dict[str, str]:
    """Return why each excluded Service or workload is not rehearsed, by reference such as `Service shop/web`.

    A workload is excluded if the copy can't reproduce one of its pods. A Service is excluded if it selects a pod of
    such a workload, or a label that is set only at run time. `refusals` has the objects that could not be copied, as
    `copying.load` returns them. `copied_pods` are the pods of the copy after it has settled.
    """
    refusal_by_namespace = _refusals_by_namespace(snapshot, refusals)
    copied_state = {(pod.key, pod.spec.node_name, pod.ready) for pod in copied_pods}
    workloads = {obj.reference: obj for model in WORKLOAD_MODELS for obj in snapshot.list_objects(model)}
    services = by_namespace(snapshot.list_objects(Service))
    pods = [pod for pod in snapshot.list_objects(Pod) if not pod.finished and not pod.metadata.deletion_timestamp]
    exclusions: dict[str, str] = {}
    for pod in pods:
        reference = workload_reference(snapshot, pod)
        differs_in_copy = (pod.key, pod.spec.node_name, pod.ready) not in copied_state
        reason = (
            refusal_by_namespace.get(pod.namespace)
            or refusal_by_namespace.get("")  # a refusal that affects every namespace
            or _missing_controller(pod, reference, workloads.get(reference))
            or _unsupported_feature(snapshot, pod)
            or (f"pod {pod.name} is not in the same state in the copy" if differs_in_copy else "")
        )
        if reason:
            exclusions.setdefault(reference, reason)
    for pod in pods:
        reference = workload_reference(snapshot, pod)
        for service in services.get(pod.namespace, ()):
            if indexes.selects(service, pod.labels):
                reason = exclusions.get(reference) or _label_set_at_run_time(service, workloads.get(reference))
                if reason:
                    exclusions.setdefault(service.reference, reason)
    return exclusions


def _refusals_by_namespace(snapshot: Snapshot, refusals: Mapping[Key, str]) -> dict[str, str]:
    """Return a reason for each namespace with an object that is missing in the copy. The key "" stands for all."""
    volume_namespaces = {c.spec.volume_name: c.namespace for c in snapshot.list_objects(PersistentVolumeClaim)}
    reasons = {}
    for kind, namespace, name in refusals:
        affected = volume_namespaces.get(name, "") if kind == "PersistentVolume" else namespace
        reasons[affected] = f"{kind} {name} could not be copied"
    copied_kinds = {"Pod", "Node", "Service", "PodDisruptionBudget", "ResourceQuota", "LimitRange", "PriorityClass"}
    copied_kinds |= {model.__name__ for model in (*WORKLOAD_MODELS, PersistentVolume, PersistentVolumeClaim)}
    for problem in snapshot.problems:
        if problem.kind in copied_kinds:
            reasons[problem.namespace] = f"{problem.reference} could not be read"
    return reasons


def _missing_controller(pod: Pod, reference: str, workload: WorkloadObject | None) -> str:
    if pod.static:
        return "only a kubelet runs a static pod"
    if workload is not None:
        owner = workload.controller
        return "" if owner is None else f"the controller of {owner.kind} objects does not run in the copy"
    if pod.controller is None:
        return ""  # nothing replaces it in the source either
    return f"the controller of {reference.partition(' ')[0]} objects does not run in the copy"


def _unsupported_feature(snapshot: Snapshot, pod: Pod) -> str:
    spec = pod.spec
    if spec.scheduler_name not in ("", "default-scheduler"):
        return f"the scheduler {spec.scheduler_name} does not run in the copy"
    if spec.scheduling_gates:
        return "nothing removes spec.schedulingGates in the copy"
    if spec.resource_claims:
        return "spec.resourceClaims are not copied"
    for volume in spec.volumes or ():
        if volume.persistent_volume_claim is not None:
            name = volume.persistent_volume_claim.claim_name
            claim = snapshot.get_object(PersistentVolumeClaim, pod.namespace, name)
            if claim is None or snapshot.get_object(PersistentVolume, "", claim.spec.volume_name) is None:
                return f"the claim {name} has no volume, and none is provisioned in the copy"
    return ""


def _label_set_at_run_time(service: Service, workload: WorkloadObject | None) -> str:
    """Return a reason if the Service selects a label that the pods' template lacks, such as that of a leader."""
    if workload is None:
        return ""
    labels = workload.spec.template.metadata.labels or {}
    for key, value in (service.spec.selector or {}).items():
        if key not in CONTROLLER_ADDED_LABELS and labels.get(key) != value:
            return f"nothing sets the label {key} on a new pod in the copy"
    return ""
