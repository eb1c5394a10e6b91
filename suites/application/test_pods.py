"""Pods: managed by a controller, all Ready, and not crashing."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from evenkeel.audit.nouns import Expect, Profile, Snapshot, View, Workload, Workloads, control
from evenkeel.kube.loose import moment
from evenkeel.kube.objects.pod import ContainerStatus, Pod
from evenkeel.kube.objects.workload import DaemonSet, DaemonSetStatus, WorkloadStatus
from evenkeel.snapshot.snapshot import Unreadable
from evenkeel.snapshot.views import indexes
from evenkeel.snapshot.views.placement import placement

LONGEST_BACKOFF_S = 300  # of the kubelet, between two starts of a container that fails


@control(
    "APP-02",
    "Every workload has the Ready replicas it asks for",
    severity="high",
    live=True,
    reason="With a replica missing, the next failure may take the last one.",
    remedy="Look at the pods that are not Ready (kubectl describe), and at the workload's conditions.",
    source="S0-1, S0-21",
)
def test_ready_is_desired(workloads: Workloads, expect: Expect) -> None:
    """For every Deployment, StatefulSet and ReplicaSet that runs: status.readyReplicas is at least spec.replicas (which
    an autoscaler sets), and the controller has processed the latest spec (observedGeneration). APP-27 checks
    DaemonSets.
    """
    for workload in workloads.replicated():
        wanted, status = workload.replicas, workload.observed
        if wanted and status is not None:
            _processed(workload, status, expect)
            ready, conditions = status.ready_replicas, status.conditions or ()
            bad = (c for c in conditions if c.status == ("True" if c.type == "ReplicaFailure" else "False"))
            why = "; ".join(condition.message for condition in bad if condition.message)
            message = f"{ready} of {wanted} replicas are Ready{': ' + why if why else ''}"
            expect(workload, ready >= wanted, message, path="status.readyReplicas", value=ready)


def _processed(workload: Workload, status: WorkloadStatus | DaemonSetStatus, expect: Expect) -> None:
    seen, latest = status.observed_generation, workload.object.metadata.generation
    message = f"its controller has not processed the latest spec: generation {seen} of {latest}"
    expect(workload, seen >= latest, message, path="status.observedGeneration", value=seen)


@control(
    "APP-27",
    "Every DaemonSet has a Ready pod on every node that it is meant for",
    severity="high",
    live=True,
    reason="Without its agents a node may lack networking, storage, logs or monitoring for the pods on it.",
    remedy="Look at the pods that are not Ready, at the DaemonSet's events, and at taints that it does not tolerate.",
    source="S4-34",
)
def test_daemons_ready(workloads: Workloads, snapshot: Snapshot, expect: Expect) -> None:
    """For each DaemonSet outside the system namespaces (SYS-26 checks those): its controller has seen the latest spec,
    and a Ready pod of it is on every node that its node selector, affinity and tolerations admit, with those that the
    controller adds. Nodes that are not Ready count too. Where nodes can't be listed, the controller's own count is
    used: numberReady is at least desiredNumberScheduled.
    """
    for workload in workloads.all():
        if not isinstance(workload.object, DaemonSet):
            continue
        status = workload.object.status
        _processed(workload, status, expect)
        wanted, ready = status.desired_number_scheduled, status.number_ready
        message = f"{ready} of {wanted} pods are Ready"
        if expect(workload, ready >= wanted, message, path="status.numberReady", value=ready):
            try:
                nodes = snapshot.derive(placement).for_daemon(workload.spec)
            except Unreadable as error:
                expect.note(f"nodes can't be listed, so the controller's own count was used: {error}")
                continue
            has = {pod.spec.node_name for pod in workload.ready_pods}
            missing = [node.name for node in nodes if node.name not in has]
            message = f"no Ready pod on {', '.join(missing)}"
            expect(workload, not missing, message, path="pods.spec.nodeName", value=missing)


@control(
    "APP-03",
    "Every long-running pod is managed by a controller",
    severity="high",
    advice=True,
    reason="A pod without a controller is not replaced when it is evicted or its node fails.",
    remedy="Put the pod's spec into the template of a Deployment (stateless) or StatefulSet.",
    source="S0-20",
)
def test_no_bare_pods(view: View, snapshot: Snapshot, expect: Expect) -> None:
    """Each pod has an owner that controls it. Left out: static pods, finished pods, Helm's hooks and tests, and one-off
    pods (restartPolicy Never or OnFailure) that no Service selects.
    """
    for pod in view.of(Pod):
        if pod.finished or "helm.sh/hook" in pod.annotations or pod.static:
            continue
        if pod.spec.restart_policy == "Always" or _called(pod, snapshot):
            expect(pod, pod.controller is not None, "no controller manages it", path="metadata.ownerReferences")


def _called(pod: Pod, snapshot: Snapshot) -> bool:
    near = snapshot.derive(indexes.services_by_selector).candidates(pod.namespace, pod.labels)
    return any(indexes.selects(service, pod.labels) for service in near)


@control(
    "APP-30",
    "No container crashes repeatedly or is killed for using too much memory",
    severity="high",
    live=True,
    reason="A container that keeps crashing looks healthy between its crashes. The other replicas take its load, and "
    "may fail under it.",
    remedy="Read the crashed container's log (kubectl logs --previous); raise the memory limit or fix the leak; add a "
    "startupProbe if it starts slowly.",
    source="S3-1",
)
def test_no_crashes(view: View, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """Every pod in scope that is not finished, Jobs' too: no container waits in CrashLoopBackOff, or has just failed
    for the second time within its longest back-off, 5 min; none was OOMKilled within the profile's
    `application.recent_s`; and none that stopped within that time has been restarted more often
    than `application.max_restarts_per_day` for each day, or part of one, that the pod has existed.
    """
    for pod in view.of(Pod):
        if pod.finished:
            continue
        expect(pod, True)
        for field, statuses in (
            ("initContainerStatuses", pod.status.init_container_statuses),
            ("containerStatuses", pod.status.container_statuses),
        ):
            for number, status in enumerate(statuses or ()):
                if status.state.waiting or status.state.terminated or status.last_state.terminated:
                    for message, path, value in _dying(pod, status, snapshot, profile):
                        expect(pod, False, message, path=f"status.{field}[{number}].{path}", value=value)


def _dying(pod: Pod, status: ContainerStatus, snapshot: Snapshot, profile: Profile) -> Iterator[tuple[str, str, Any]]:
    bounds, name, restarts = profile.application, f"container {status.name}", status.restart_count
    waiting = status.state.waiting
    if waiting is not None and waiting.reason == "CrashLoopBackOff":
        yield f"{name} keeps crashing: {waiting.message or waiting.reason}", "state.waiting.reason", waiting.reason
    elif _failed_again(status):
        yield f"{name} keeps crashing", "restartCount", restarts
    recent = False
    for field, state in (("state", status.state), ("lastState", status.last_state)):
        ended = state.terminated
        age_s = snapshot.age_s(ended.finished_at) if ended is not None else None
        if ended is not None and age_s is not None and age_s <= bounds.recent_s:
            recent = True
            if ended.reason == "OOMKilled":
                killed = f"{name} was killed for using too much memory (OOMKilled)"
                yield killed, f"{field}.terminated.reason", ended.reason
    days = max(1, -(-(snapshot.age_s(pod.metadata.creation_timestamp) or 0) // 86_400))
    if recent and restarts > bounds.max_restarts_per_day * days:
        often = f"{name} was restarted {restarts} times in {days:g} day(s)"
        yield f"{often}, wanted {bounds.max_restarts_per_day:g} a day at most", "restartCount", restarts


def _failed_again(status: ContainerStatus) -> bool:
    """Whether a container has failed twice in a row: Kubernetes will delay its next restart."""
    states = status.state.terminated, status.last_state.terminated
    ended, former = (moment(each.finished_at) if each is not None and each.exit_code else None for each in states)
    return ended is not None and former is not None and (ended - former).total_seconds() <= LONGEST_BACKOFF_S
