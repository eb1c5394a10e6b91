"""Redundancy checks that several controls share: replicas, spread over nodes, and disruption budgets."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.audit import thresholds
from evenkeel.audit.expect import Expect, Subject
from evenkeel.base.profile import Profile
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.admission_policies import Addition, policy_that_may_add
from evenkeel.kube.snapshot.views.workloads import Workload


def check_replicas(workload: Workload, profile: Profile, expect: Expect) -> None:
    """Expect the workload's minimum replica count to reach the policy's `min_replicas`."""
    path, value = workload.replicas_evidence
    expect.at_least(workload, workload.effective_replicas, profile.min_replicas, "replica(s)", path=path, value=value)


def check_ready_pods(subject: Subject, pods: Sequence[Pod], profile: Profile, expect: Expect) -> None:
    """Expect enough Ready pods, on enough nodes. All of `pods` must be Ready."""
    names = [pod.name for pod in pods]
    expect.at_least(subject, len(pods), profile.min_replicas, "Ready pod(s)", path="pods", value=names)
    if len(pods) >= 2:
        check_node_spread(subject, pods, expect)


def check_node_spread(subject: Subject, pods: Sequence[Pod], expect: Expect) -> None:
    """Expect the pods to run on at least two nodes."""
    nodes = sorted({pod.spec.node_name for pod in pods})
    message = f"has {len(pods)} Ready pod(s), all on node(s) {', '.join(nodes)}"
    expect(subject, len(nodes) >= thresholds.MIN_NODES_PER_SERVICE, message, path="pods.spec.nodeName", value=nodes)


def check_disruption_budget(workload: Workload, expect: Expect) -> None:
    """Expect a PodDisruptionBudget to select the workload's pods."""
    policy = policy_that_may_add(workload.snapshot, Addition.BUDGET, workload.kind, workload.namespace)
    if policy and not workload.budgets:
        expect.uncertain(workload, f"{policy} may generate its PodDisruptionBudget")
        return
    message = "no PodDisruptionBudget selects its pods"
    expect(workload, workload.budgets, message, path="spec.template.metadata.labels", value=workload.pod_labels)
