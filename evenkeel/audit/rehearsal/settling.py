"""Decides when the local cluster has settled. It waits for conditions, so a slow machine only makes it take longer.

The canary is a pod that fits on no node. Once it has been deleted, replaced and found unschedulable, the controller
manager and the scheduler have processed all earlier events. `state.changes` counts the events of all other objects.
"""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import suppress

from evenkeel.audit.rehearsal import canary
from evenkeel.audit.rehearsal.api import ApiError, RehearsalError, path
from evenkeel.audit.rehearsal.kubelets import MODE_ANNOTATION, POWERED_OFF_LABEL, Mode
from evenkeel.audit.rehearsal.state import ClusterState, WorkloadObject
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.objects.workload import DaemonSet, Deployment, ReplicaSet, ReplicationController

STALL_TIMEOUT_S = 180.0  # without any change, while something is still expected to happen
SETTLE_TIMEOUT_S = 1800.0
_POLL_S = 0.05
_CONFIRMATION_S = 1.2  # longer than the scheduler's backoff
_RESYNC_ANNOTATION = "evenkeel.dev/resync"


def settle(
    state: ClusterState,
    check: Callable[[], None],
    *,
    controllers: bool = True,
    kubelets: bool = True,
    confirm: bool = False,
) -> None:
    """Wait until no work is outstanding and nothing changes while the canary is replaced.

    `controllers` and `kubelets` say which of them are running. Use `confirm` before concluding that something is stuck:
    it also has the controllers retry what they failed to do, and waits for the scheduler's backoff. `check` is called
    regularly, and may raise.

    Raises:
        RehearsalError: Outstanding work makes no progress, or the cluster never stops changing.
    """

    def outstanding() -> str:
        work = next(_kubelet_work(state), "") if kubelets else ""
        return work or (next(_controller_work(state), "") if controllers else "")

    deadline = time.monotonic() + SETTLE_TIMEOUT_S
    if not controllers:
        _catch_up(state, check)
    while time.monotonic() < deadline:
        wait_for(state, check, outstanding)
        if not controllers:
            return
        changes = state.changes
        _replace_canary(state, check)
        if confirm and changes == state.changes:
            _resync_incomplete_workloads(state)
            time.sleep(_CONFIRMATION_S)
        if changes == state.changes:
            _replace_canary(state, check)  # covers a reaction that takes two controllers
        if changes == state.changes and not outstanding():
            return
    raise RehearsalError(f"the copy was still changing after {SETTLE_TIMEOUT_S / 60:.0f} minutes")


def wait_for(state: ClusterState, check: Callable[[], None], outstanding: Callable[[], str]) -> None:
    """Wait until `outstanding`, which describes what has yet to happen, returns an empty string.

    Raises:
        RehearsalError: Nothing changes for `STALL_TIMEOUT_S`, or the wait takes longer than `SETTLE_TIMEOUT_S`.
    """
    started = changed_at = time.monotonic()
    changes = state.changes
    while True:
        check()
        state.check()
        polled_at = time.monotonic()
        work = outstanding()
        if not work:
            return
        now = time.monotonic()
        if changes != state.changes:
            changes, changed_at = state.changes, now
        if now - changed_at > STALL_TIMEOUT_S or now - started > SETTLE_TIMEOUT_S:
            raise RehearsalError(
                f"waited {now - started:.0f} s for {work} in the copy; try again when the machine is less busy"
            )
        time.sleep(_POLL_S + 5 * (now - polled_at))  # leaves the processor to the cluster if there are many pods


def _catch_up(state: ClusterState, check: Callable[[], None]) -> None:
    """Wait until the watch has delivered all pods. Without controllers, there is no canary to show that."""
    count = sum(pod.namespace != canary.NAME for pod in state.api.list(Pod).items)
    wait_for(state, check, lambda: "the watch of pods" if len(state.list(Pod)) < count else "")


def _replace_canary(state: ClusterState, check: Callable[[], None]) -> None:
    with state.lock:
        old_canaries = dict(state.canaries)
    for pod in old_canaries.values():
        with suppress(ApiError):  # it is gone already
            state.api.request("DELETE", path("Pod", pod.namespace, pod.name))

    def outstanding() -> str:
        with state.lock:
            replaced = any(uid not in old_canaries and pod.status.conditions for uid, pod in state.canaries.items())
        return "" if replaced else "the controller manager and the scheduler to respond"

    wait_for(state, check, outstanding)


def _kubelet_work(state: ClusterState) -> Iterator[str]:
    """Yield what has yet to happen on running nodes: pods that must start or stop, and waits for minReadySeconds."""
    running_nodes = {node.name for node in state.list(Node) if POWERED_OFF_LABEL not in node.labels}
    for pod in state.list(Pod):
        if pod.spec.node_name not in running_nodes:
            continue
        if pod.metadata.deletion_timestamp:
            yield f"{pod.reference} to terminate"
        elif pod.status.phase == "Pending" and pod.annotations.get(MODE_ANNOTATION) != Mode.PENDING:
            yield f"{pod.reference} to start"
    for workload in state.workloads():
        waits = workload.spec.min_ready_seconds and not isinstance(workload, DaemonSet)
        if waits and workload.status.available_replicas < workload.status.ready_replicas:  # type: ignore[union-attr]
            yield f"the minReadySeconds of {workload.reference}"


def _controller_work(state: ClusterState) -> Iterator[str]:
    for pod in state.list(Pod):
        for_default_scheduler = pod.spec.scheduler_name == "default-scheduler"
        if for_default_scheduler and not pod.spec.node_name and pod.status.condition("PodScheduled") is None:
            yield f"the scheduler to consider {pod.reference}"
    pod_counts = _active_pod_counts(state)
    for workload in state.workloads():
        if isinstance(workload, ReplicaSet | ReplicationController):
            failing = workload.status.condition_is_true("ReplicaFailure")
            if not failing and pod_counts[workload.reference] != workload.spec.replicas:
                yield f"{workload.reference} to reach its replicas"
        # Only a Deployment's observedGeneration is awaited. Other controllers don't update their status while they fail
        # to create a pod, so the wait might never end.
        if isinstance(workload, Deployment) and workload.status.observed_generation < workload.metadata.generation:
            yield f"the controller of {workload.reference}"
    for budget in state.list(PodDisruptionBudget):
        if budget.status is None or not budget.status.conditions:
            yield f"the status of {budget.reference}"


def _active_pod_counts(state: ClusterState) -> Counter[str]:
    """Count the pods that are neither terminating nor finished, by the reference of their direct owner."""
    return Counter(
        f"{owner.kind} {pod.namespace}/{owner.name}"
        for pod in state.list(Pod)
        if (owner := pod.controller) is not None and not pod.metadata.deletion_timestamp and not pod.finished
    )


def _resync_incomplete_workloads(state: ClusterState) -> None:
    """Touch the workloads that lack pods. After a refusal, such as by a quota, their controllers back off for long."""
    for workload in incomplete_workloads(state):
        state.api.patch(workload, {"metadata": {"annotations": {_RESYNC_ANNOTATION: str(time.time_ns())}}})


def incomplete_workloads(state: ClusterState) -> list[WorkloadObject]:
    """Return the direct owners of pods that have fewer pods than they should."""
    pod_counts = _active_pod_counts(state)
    owners = [workload for workload in state.workloads() if not isinstance(workload, Deployment)]
    return [workload for workload in owners if pod_counts[workload.reference] < desired_pods(workload)]


def desired_pods(workload: WorkloadObject) -> int:
    """Return the number of pods that a workload of the local cluster should have."""
    if isinstance(workload, DaemonSet):
        return workload.status.desired_number_scheduled
    return workload.spec.replicas or 0
