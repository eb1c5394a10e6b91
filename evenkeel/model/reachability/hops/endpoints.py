"""Checks the step from a Service to the pods that its selector matches."""

from __future__ import annotations

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.unread import POD_SOURCES
from evenkeel.kube.snapshot.views.operators import possible_owner, workload_allowed_to_update
from evenkeel.kube.snapshot.views.services import namespaces_with_unexposed_workloads, pod_specs_behind
from evenkeel.model.reachability.request import Break, Certainty


def check_service(snapshot: Snapshot, service: Service) -> list[Break]:
    """Return the break if the selector matches no pod and no pod template.

    The break is only `UNCHECKED`, instead of certain, if matching pods may come from something that the input lacks.

    Source: Kubernetes documentation, "Service".
    """
    if not service.spec.selector or service.spec.type == "ExternalName" or snapshot.derive(pod_specs_behind, service):
        return []
    reason = _possible_pod_source(service.namespace, snapshot)
    return [
        Break(
            subject=service,
            code=CauseCode.SELECTS_NO_POD,
            control="ACC-01",
            what=f"selects no pod in these manifests, but {reason}"
            if reason
            else "its selector matches no pod and no workload",
            summary="its selector matches no pod",
            remedy="Set spec.selector to labels of the pod template",
            certainty=Certainty.UNCHECKED if reason else Certainty.CERTAIN,
            path="spec.selector",
            value=service.spec.selector,
            missing=(POD_SOURCES, service.namespace),
        )
    ]


def _possible_pod_source(namespace: str, snapshot: Snapshot) -> str:
    """Return why pods that are not in the manifests may exist, or "" if there is no such reason."""
    if owner := possible_owner(snapshot, namespace):
        return f"{owner} may create such pods"
    # If every workload in the namespace already has a Service, none of them seems to be the one that was meant.
    if not snapshot.live and namespace not in snapshot.derive(namespaces_with_unexposed_workloads):
        return "its pods may come from elsewhere"
    labeller = workload_allowed_to_update(snapshot, namespace, "pods")
    return f"{labeller} may label pods itself" if labeller else ""
