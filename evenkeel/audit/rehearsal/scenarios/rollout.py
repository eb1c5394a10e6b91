"""Rolls out a new version of workloads, as `kubectl rollout restart` does."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.audit.rehearsal.api import RehearsalError
from evenkeel.audit.rehearsal.control_plane import ControlPlane
from evenkeel.audit.rehearsal.observer import Observer
from evenkeel.audit.rehearsal.scenarios.targets import find
from evenkeel.audit.rehearsal.settling import desired_pods
from evenkeel.audit.rehearsal.state import ClusterState
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import DaemonSet, Deployment, StatefulSet

Restartable = Deployment | StatefulSet | DaemonSet
_MODELS: dict[str, type[Restartable]] = {"Deployment": Deployment, "StatefulSet": StatefulSet, "DaemonSet": DaemonSet}
_RESTART_ANNOTATION = "evenkeel.dev/restarted"


def rolls_out(workload: Restartable) -> bool:
    """Return whether the workload's controller replaces pods when the template changes."""
    if isinstance(workload, Deployment):
        return not workload.spec.paused
    return workload.spec.update_strategy.type != "OnDelete"


def restart(plane: ControlPlane, observer: Observer, references: Sequence[str]) -> None:
    """Change the pod templates of the workloads, given as `Kind namespace/name`, and record unfinished rollouts."""
    workloads = [_find_workload(plane.state, reference) for reference in references]
    with plane.kubelets_paused():
        for workload in workloads:
            template = {"metadata": {"annotations": {_RESTART_ANNOTATION: "true"}}}
            plane.api.patch(workload, {"spec": {"template": template}})
        plane.settle(kubelets=False)
    plane.settle(confirm=True)
    updated_pods = [pod for pod in plane.state.list(Pod) if pod.ready and _RESTART_ANNOTATION in pod.annotations]
    updated_owners = [plane.state.workload_reference(pod) for pod in updated_pods]
    for workload in filter(rolls_out, workloads):
        updated = updated_owners.count(workload.reference)
        expected = desired_pods(workload) - _partition(workload)
        if updated < expected:
            observer.record_unfinished_rollout(workload.reference, f"{updated} of {expected} new pods are Ready")


def _find_workload(state: ClusterState, reference: str) -> Restartable:
    kind, _, name = reference.partition(" ")
    if kind not in _MODELS:
        raise RehearsalError(f"{reference} can't be rolled out: name a Deployment, StatefulSet or DaemonSet")
    return find(state, _MODELS[kind], [name])[0]


def _partition(workload: Restartable) -> int:
    """Return the number of pods that a StatefulSet's rollout leaves alone."""
    rolling_update = workload.spec.update_strategy.rolling_update if isinstance(workload, StatefulSet) else None
    return 0 if rolling_update is None else rolling_update.partition or 0
