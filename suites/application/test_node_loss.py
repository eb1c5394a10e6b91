"""When a node is lost: its pods are replaced soon on other nodes, the critical ones first."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import groupby

from evenkeel.audit.application.eviction import DEAD, FOREVER, tolerated_s
from evenkeel.audit.nouns import Expect, Profile, Routes, Services, Snapshot, Workload, Workloads, control
from evenkeel.kube.objects.policy import PriorityClass
from evenkeel.profile import among

BUILT_IN = {"system-cluster-critical": 2_000_000_000, "system-node-critical": 2_000_001_000}


@control(
    "APP-21",
    "Pods of a failed node are replaced within the recovery budget",
    severity="medium",
    advice=True,
    reason="By default a pod of a failed node is replaced only after five minutes. Until then the service has one "
    "replica less, and a second failure may take the last one.",
    remedy="Add tolerations for node.kubernetes.io/not-ready and node.kubernetes.io/unreachable (Exists, NoExecute) "
    "with small tolerationSeconds, or set the API servers' --default-*-toleration-seconds.",
    source="S0-3, S0-11",
)
def test_dead_node_tolerated_briefly(
    workloads: Workloads, snapshot: Snapshot, profile: Profile, expect: Expect
) -> None:
    """For Deployments, StatefulSets and ReplicaSets that run: the tolerationSeconds of both taints are at most the
    profile's `application.max_toleration_s`, by default its `recovery_budget_s`. On a cluster the pods are read, which
    have the tolerations that admission added; in manifests an absent toleration means the default of 300 s. A
    toleration without tolerationSeconds holds for ever. SYS-30 checks the time until the node's failure is noticed,
    which comes before this.
    """
    most = profile.application.max_toleration_s
    most = profile.recovery_budget_s if most is None else most
    for workload in workloads.serving():
        specs = [pod.spec for pod in workload.pods] if snapshot.live else [workload.spec]
        if not specs:
            expect.uncertain(workload, "it has no pods, which would show the tolerations that admission adds")
            continue
        root = "pods.spec" if snapshot.live else workload.spec_path
        different = [each for each, _ in groupby(spec.tolerations for spec in specs)]  # replicas mostly have the same
        for taint in DEAD:
            seconds = max(tolerated_s(each, taint, admitted=snapshot.live) for each in different)
            said, value = ("for ever", None) if seconds == FOREVER else (f"for {seconds:g} s", seconds)
            message = f"pods stay on a failed node {said}, allowed are {most:g} s"
            path = f"{root}.tolerations[{taint}].tolerationSeconds"
            expect(workload, seconds <= most, message, path=path, value=value)


@control(
    "APP-29",
    "Critical workloads have a priority above the others",
    severity="low",
    advice=True,
    reason="When a node is lost and the others are full, the scheduler evicts pods of lower priority to make room. "
    "With equal priorities, a critical pod may stay Pending because of a batch job.",
    remedy="Make a PriorityClass with a value above 0 and name it as priorityClassName of the critical workloads.",
    source="Kubernetes: Pod Priority and Preemption",
)
def test_priority(workloads: Workloads, services: Services, routes: Routes, snapshot: Snapshot, expect: Expect) -> None:
    """Critical workloads are those in the profile's `application.critical`; where it is empty, those behind a Service
    of type LoadBalancer or NodePort, an Ingress or a Gateway's route. Each names a PriorityClass whose value is above
    that of pods without one (the globalDefault class's value, else 0). A class that isn't in the manifests is unknown.
    """
    classes = {each.name: each.value for each in snapshot.of(PriorityClass)} | BUILT_IN
    usual = max((each.value for each in snapshot.of(PriorityClass) if each.global_default), default=0)
    for workload in _critical(workloads, services, routes):
        name = workload.spec.priority_class_name
        value = classes.get(name)
        if name and value is None and not snapshot.live:
            expect.uncertain(workload, f"PriorityClass {name} is not in these manifests")
            continue
        message = f"PriorityClass {name} is {value}, not above the default priority ({usual})"
        if not name:
            message = f"is critical, but has no priority class: its priority is the default ({usual})"
        elif value is None:
            message = f"there is no PriorityClass {name}"
        path = f"{workload.spec_path}.priorityClassName"
        expect(workload, name and value is not None and value > usual, message, path=path, value=name)


def _critical(workloads: Workloads, services: Services, routes: Routes) -> Iterator[Workload]:
    if globs := workloads.profile.application.critical:
        yield from (each for each in workloads.long_running() if among("/".join(each.key), globs))
        return
    named = {target.service for target in routes.targets()}
    found: dict[Workload, None] = {}
    for service in services.selecting():
        if service.spec.type in ("LoadBalancer", "NodePort") or service.key in named:
            found.update(dict.fromkeys(services.workloads(service)))
    yield from (each for each in found if each.kind == "DaemonSet" or (each.replicated and not each.asleep))
