"""Pods: managed by a controller, all Ready, and not crashing."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from evenkeel.audit import thresholds
from evenkeel.audit.fixtures import Expect, Profile, Snapshot, View, Workload, Workloads, control
from evenkeel.kube.objects.pod import ContainerStatus, Pod
from evenkeel.kube.objects.workload import DaemonSet, DaemonSetStatus, WorkloadStatus
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.kube.snapshot.views import indexes
from evenkeel.kube.snapshot.views.workloads import is_hook
from evenkeel.kube.unstructured import parse_time
from evenkeel.model.scheduling.placement import placement

LONGEST_BACKOFF_S = 300  # the kubelet's maximum delay before it restarts a failed container


@control(
    "APP-02",
    "Every workload has its desired number of Ready replicas",
    severity="high",
    live=True,
    reason="With a replica missing, the next failure may take the last one.",
    remedy="Look at the pods that are not Ready (kubectl describe), and at the workload's conditions.",
)
def test_desired_replicas_are_ready(workloads: Workloads, expect: Expect) -> None:
    """For every running Deployment, StatefulSet and ReplicaSet, status.readyReplicas must be at least spec.replicas
    (which an autoscaler may set), and the controller must have observed the latest spec (observedGeneration). APP-27
    checks DaemonSets.
    """
    for workload in workloads.replicated():
        desired = workload.replicas
        status = workload.observed_status
        if desired and status is not None:
            _check_observed_generation(workload, status, expect)
            ready = status.ready_replicas
            conditions = status.conditions or ()
            # ReplicaFailure reports a problem when it is True, and the other conditions when they are False.
            failing = (
                condition
                for condition in conditions
                if condition.status == ("True" if condition.type == "ReplicaFailure" else "False")
            )
            details = "; ".join(condition.message for condition in failing if condition.message)
            message = f"{ready} of {desired} replicas are Ready{': ' + details if details else ''}"
            expect(workload, ready >= desired, message, path="status.readyReplicas", value=ready)


def _check_observed_generation(workload: Workload, status: WorkloadStatus | DaemonSetStatus, expect: Expect) -> None:
    observed = status.observed_generation
    latest = workload.object.metadata.generation
    message = (
        "its controller has not processed the latest spec: "
        f"observedGeneration is {observed}, but generation is {latest}"
    )
    expect(workload, observed >= latest, message, path="status.observedGeneration", value=observed)


@control(
    "APP-27",
    "Every DaemonSet has a Ready pod on every eligible node",
    severity="high",
    live=True,
    reason="Without its agents a node may lack networking, storage, logs or monitoring for the pods on it.",
    remedy="Look at the pods that are not Ready, at the DaemonSet's events, and at taints that it does not tolerate.",
)
def test_daemonsets_are_ready_on_all_nodes(workloads: Workloads, snapshot: Snapshot, expect: Expect) -> None:
    """This control checks DaemonSets outside the system namespaces; SYS-26 checks the others. The controller must have
    observed the latest spec. A Ready pod must run on every node that the node selector, affinity and tolerations allow,
    including the tolerations that the controller adds. Nodes that are not Ready count too. If nodes can't be listed,
    numberReady must be at least desiredNumberScheduled.
    """
    for workload in workloads.all():
        if not isinstance(workload.object, DaemonSet):
            continue
        status = workload.object.status
        _check_observed_generation(workload, status, expect)
        desired = status.desired_number_scheduled
        ready = status.number_ready
        message = f"{ready} of {desired} pods are Ready"
        if expect(workload, ready >= desired, message, path="status.numberReady", value=ready):
            try:
                nodes = snapshot.derive(placement).daemonset_nodes(workload.spec)
            except Unreadable as error:
                expect.note(
                    "nodes can't be listed, "
                    f"so DaemonSets were checked only against the pod counts in their status: {error}"
                )
                continue
            covered_nodes = {pod.spec.node_name for pod in workload.ready_pods}
            missing = [node.name for node in nodes if node.name not in covered_nodes]
            message = f"has no Ready pod on node(s) {', '.join(missing)}"
            expect(workload, not missing, message, path="pods.spec.nodeName", value=missing)


@control(
    "APP-03",
    "Every long-running pod is managed by a controller",
    severity="high",
    advice=True,
    reason="A pod without a controller is not replaced when it is evicted or its node fails.",
    remedy="Put the pod's spec into the template of a Deployment (stateless) or StatefulSet. That replaces the pod, so "
    "first move any data to a PersistentVolume.",
)
def test_no_bare_pods(view: View, snapshot: Snapshot, expect: Expect) -> None:
    """Every pod must have a controller in its ownerReferences. Static pods, finished pods, Helm hooks and tests, and
    one-off pods (restartPolicy Never or OnFailure) that no Service selects are skipped.
    """
    for pod in view.list_objects(Pod):
        if pod.finished or is_hook(pod) or pod.static:
            continue
        if pod.spec.restart_policy == "Always" or _is_selected_by_a_service(pod, snapshot):
            expect(pod, pod.controller is not None, "no controller manages it", path="metadata.ownerReferences")


def _is_selected_by_a_service(pod: Pod, snapshot: Snapshot) -> bool:
    candidates = snapshot.derive(indexes.services_by_selector).candidates(pod.namespace, pod.labels)
    return any(indexes.selects(service, pod.labels) for service in candidates)


@control(
    "APP-30",
    "No container crashes repeatedly or is killed for using too much memory",
    severity="high",
    live=True,
    reason="A container that keeps crashing looks healthy between its crashes. The other replicas take its load, and "
    "may fail under it.",
    remedy="Read the crashed container's log (kubectl logs --previous); raise the memory limit or fix the leak; add a "
    "startupProbe if it starts slowly.",
)
def test_no_crash_loops_or_oom_kills(view: View, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """This control checks every unfinished pod in scope, including those of Jobs. No container may be in
    CrashLoopBackOff, or have just failed for the second time within the maximum back-off of 5 min. None may have been
    OOMKilled within the last day. A container that terminated within that time may have at most
    `application.max_restarts_per_day` restarts for each started day of the pod's age.
    """
    for pod in view.list_objects(Pod):
        if pod.finished:
            continue
        expect(pod, True)
        for field, statuses in (
            ("initContainerStatuses", pod.status.init_container_statuses),
            ("containerStatuses", pod.status.container_statuses),
        ):
            for index, status in enumerate(statuses or ()):
                if status.state.waiting or status.state.terminated or status.last_state.terminated:
                    for message, path, value in _crash_findings(pod, status, snapshot, profile):
                        expect(pod, False, message, path=f"status.{field}[{index}].{path}", value=value)


def _crash_findings(
    pod: Pod, status: ContainerStatus, snapshot: Snapshot, profile: Profile
) -> Iterator[tuple[str, str, Any]]:
    """Yield the message, field path and value of each sign that the container is crashing.

    The signs are a crash loop, a recent OOM kill, and more restarts per day of the pod's age than the policy allows.
    The restarts count only if the container has terminated recently.
    """
    limits = profile.application
    name = f"container {status.name}"
    restarts = status.restart_count
    waiting = status.state.waiting
    if waiting is not None and waiting.reason == "CrashLoopBackOff":
        yield f"{name} keeps crashing: {waiting.message or waiting.reason}", "state.waiting.reason", waiting.reason
    elif _failed_twice_in_a_row(status):
        yield f"{name} keeps crashing", "restartCount", restarts
    recent = False
    for field, state in (("state", status.state), ("lastState", status.last_state)):
        terminated = state.terminated
        age_s = snapshot.age_s(terminated.finished_at) if terminated is not None else None
        if terminated is not None and age_s is not None and age_s <= thresholds.RECENT_CRASH_S:
            recent = True
            if terminated.reason == "OOMKilled":
                message = f"{name} was killed for using too much memory (OOMKilled)"
                yield message, f"{field}.terminated.reason", terminated.reason
    pod_age_s = snapshot.age_s(pod.metadata.creation_timestamp) or 0
    days = max(1, -(-pod_age_s // 86_400))  # rounded up
    if recent and restarts > limits.max_restarts_per_day * days:
        detail = f"{name} was restarted {restarts} times in {days:g} day(s)"
        yield f"{detail}, wanted {limits.max_restarts_per_day:g} a day at most", "restartCount", restarts


def _failed_twice_in_a_row(status: ContainerStatus) -> bool:
    """Return whether the container has failed twice in a row, so that the kubelet will delay its next restart."""
    states = status.state.terminated, status.last_state.terminated
    latest, previous = (
        parse_time(state.finished_at) if state is not None and state.exit_code else None for state in states
    )
    return latest is not None and previous is not None and (latest - previous).total_seconds() <= LONGEST_BACKOFF_S
