"""Node failures: the pods of a failed node are replaced quickly on other nodes, critical ones first."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import groupby

from evenkeel.audit.fixtures import Expect, Profile, Routes, Services, Snapshot, Workload, Workloads, control
from evenkeel.base.profile import matches_any_glob
from evenkeel.base.wording import join_truncated
from evenkeel.kube.objects.policy import PriorityClass
from evenkeel.kube.snapshot.views.eviction import INDEFINITE_S, NODE_FAILURE_TAINTS, eviction_delay_s

BUILT_IN_PRIORITIES = {"system-cluster-critical": 2_000_000_000, "system-node-critical": 2_000_001_000}


@control(
    "APP-21",
    "Pods of a failed node are replaced within the recovery objective",
    severity="medium",
    advice=True,
    reason="By default a pod of a failed node is replaced only after five minutes. Until then the service has one "
    "replica less, and a second failure may take the last one.",
    remedy="Add tolerations for node.kubernetes.io/not-ready and node.kubernetes.io/unreachable (Exists, NoExecute) "
    "with small tolerationSeconds, or set the API servers' --default-*-toleration-seconds.",
)
def test_node_failure_tolerations_are_short(
    workloads: Workloads, snapshot: Snapshot, profile: Profile, expect: Expect
) -> None:
    """For every running Deployment, StatefulSet and ReplicaSet, the tolerationSeconds for the not-ready and unreachable
    taints must be at most the policy's `application.max_toleration_s`, which defaults to its `recovery_budget_s`. On a
    cluster the pods are read, because they have the tolerations that admission added. In manifests an absent toleration
    means the default of 300 s. A toleration without tolerationSeconds never expires. Such a toleration is never only
    advice, except on a StatefulSet, whose pods wait for their node anyway. Workloads without a toleration of their own
    share one finding about the cluster's default. SYS-30 checks how long it takes to detect the node failure in the
    first place.
    """
    limit_s = profile.application.max_toleration_s
    limit_s = profile.recovery_budget_s if limit_s is None else limit_s
    by_default: dict[str, float] = {}  # the delay in seconds of each workload that uses the cluster's default
    for workload in workloads.replicated_nonzero():
        specs = [pod.spec for pod in workload.pods] if snapshot.live else [workload.spec]
        if not specs:
            expect.uncertain(workload, "it has no pods, so the tolerations that admission adds can't be checked")
            continue
        spec_path = "pods.spec" if snapshot.live else workload.spec_path
        # Replicas mostly have the same tolerations, so equal neighbors are evaluated only once.
        distinct_tolerations = [tolerations for tolerations, _ in groupby(spec.tolerations for spec in specs)]
        for taint in NODE_FAILURE_TAINTS:
            seconds = max(
                eviction_delay_s(tolerations, taint, admitted=snapshot.live) for tolerations in distinct_tolerations
            )
            # With `admitted=True`, the default is not filled in, so the delay is 0 if the template has no toleration.
            has_own_toleration = eviction_delay_s(workload.spec.tolerations, taint, admitted=True) > 0
            if not has_own_toleration and limit_s < seconds < INDEFINITE_S:
                by_default[workload.reference] = max(seconds, by_default.get(workload.reference, 0))
                continue
            duration, value = ("forever", None) if seconds == INDEFINITE_S else (f"for {seconds:g} s", seconds)
            message = f"pods stay on a failed node {duration}, the limit is {limit_s:g} s"
            path = f"{spec_path}.tolerations[{taint}].tolerationSeconds"
            never_replaced = seconds == INDEFINITE_S and workload.kind != "StatefulSet"
            expect(workload, seconds <= limit_s, message, path=path, value=value, broken=never_replaced, minor=True)
    if by_default:
        default_s = max(by_default.values())
        message = f"keeps pods on a failed node for {default_s:g} s, the limit is {limit_s:g} s"
        message += f"; this applies to {join_truncated(list(by_default))}"
        expect("the cluster", False, message, path="tolerationSeconds", value=default_s, minor=True)


@control(
    "APP-29",
    "Critical workloads have a priority above the others",
    severity="low",
    advice=True,
    reason="When a node is lost and the others are full, the scheduler preempts pods of lower priority to free "
    "capacity. With equal priorities, a critical pod may stay Pending because of a batch job.",
    remedy="Create a PriorityClass with a value above 0 and name it as priorityClassName of the critical workloads.",
    source="Kubernetes: Pod Priority and Preemption",
)
def test_critical_workloads_have_higher_priority(
    workloads: Workloads, services: Services, routes: Routes, snapshot: Snapshot, expect: Expect
) -> None:
    """Every critical workload must name a PriorityClass whose value is above the default priority (the value of the
    globalDefault class, otherwise 0). The policy's `application.critical` lists the critical workloads. If it is
    empty, they are those behind a LoadBalancer or NodePort Service, an Ingress or a Gateway API route. A class that is
    not in the manifests is unknown.
    """
    classes = {
        priority_class.name: priority_class.value for priority_class in snapshot.list_objects(PriorityClass)
    } | BUILT_IN_PRIORITIES
    default_priority = max(
        (
            priority_class.value
            for priority_class in snapshot.list_objects(PriorityClass)
            if priority_class.global_default
        ),
        default=0,
    )
    for workload in _critical_workloads(workloads, services, routes):
        name = workload.spec.priority_class_name
        value = classes.get(name)
        if name and value is None and not snapshot.live:
            expect.uncertain(workload, f"uses PriorityClass {name}, which is not in these manifests")
            continue
        message = f"PriorityClass {name} is {value}, not above the default priority ({default_priority})"
        if not name:
            message = f"is critical, but has no priority class: its priority is the default ({default_priority})"
        elif value is None:
            message = f"uses PriorityClass {name}, which does not exist"
        path = f"{workload.spec_path}.priorityClassName"
        is_above_default = name and value is not None and value > default_priority
        expect(workload, is_above_default, message, path=path, value=name, broken=bool(name) and value is None)


def _critical_workloads(workloads: Workloads, services: Services, routes: Routes) -> Iterator[Workload]:
    """Yield the workloads that the policy lists as critical or, if it lists none, those exposed outside the cluster."""
    if globs := workloads.profile.application.critical:
        yield from (
            workload for workload in workloads.long_running() if matches_any_glob("/".join(workload.key), globs)
        )
        return
    routed_services = {target.service for target in routes.targets()}
    exposed: dict[Workload, None] = {}
    for service in services.with_selector():
        if service.spec.type in ("LoadBalancer", "NodePort") or service.key in routed_services:
            exposed.update(dict.fromkeys(services.workloads(service)))
    yield from (
        workload
        for workload in exposed
        if workload.kind == "DaemonSet" or (workload.replicated and not workload.scaled_to_zero)
    )
