"""The invariants of the HA core for an application: replicas, probes, update and disruption budgets, and spreading."""

from __future__ import annotations

from collections.abc import Callable

from evenkeel.testing import (
    Budgets,
    Container,
    Expect,
    InvalidValueError,
    Profile,
    Workload,
    Workloads,
    check_node_spread,
    containers_by_port,
    control,
    replica_advice,
    responsible_control,
    rollout_bounds,
    second_replica_risk,
)


@control(
    "APP-01",
    "Every service runs at least two replicas",
    severity="high",
    advice=True,
    reason="With one replica, the loss of its pod or its node is an outage until another one is scheduled and Ready.",
    remedy="First do what the finding asks for, if anything. Then raise spec.replicas, or where an autoscaler decides, "
    "its minReplicas (KEDA: minReplicaCount).",
)
def test_two_replicas(workloads: Workloads, profile: Profile, expect: Expect) -> None:
    """The minimum replica count of every Deployment, StatefulSet and ReplicaSet must be at least the policy's
    `min_replicas`. If an autoscaler (HPA, KEDA) targets the workload, its minimum counts instead of spec.replicas,
    which it overwrites. Workloads that are scaled to zero or scaled by Knative are skipped. So are databases, caches,
    queues and registries, whose own controls (LCM-16 to LCM-18, ACC-11) know what a second member needs. If a second
    replica would do harm, the finding says what to do first. That applies to a controller without leader election, a
    claim that only one node can mount, and other software that does not share its data.
    """
    for workload in workloads.replicated_nonzero():
        if workload.replicas_doubt:  # the reason why its replica count is not known
            expect.uncertain(workload, workload.replicas_doubt)
            continue
        count = workload.effective_replicas
        enough = count >= profile.min_replicas
        if not enough and (other_control := responsible_control(workload)):
            expect.note(f"{workload.reference}: its replica count is checked by {other_control} instead")
            continue
        message = "" if enough else f"has {count} replica(s){replica_advice(workload, profile.min_replicas)}"
        path, value = workload.replicas_evidence
        expect(workload, enough, message, path=path, value=value)


@control(
    "APP-09",
    "A rolling update keeps at least one pod serving, and can finish",
    severity="high",
    advice=True,
    reason="With Recreate, or a maxUnavailable as large as the workload, all old pods are stopped before a new one is "
    "Ready.",
    remedy="If two versions may run at once, use RollingUpdate with maxUnavailable smaller than the replicas "
    "(maxUnavailable 0 with maxSurge 1 always keeps all replicas).",
)
def test_rolling_update_keeps_a_pod_serving(workloads: Workloads, expect: Expect) -> None:
    """Every running Deployment and StatefulSet must use the RollingUpdate strategy. Its maxUnavailable (a percentage is
    rounded down against the minimum replica count) must leave at least one pod, and must not be zero together with
    maxSurge. The defaults are 25 % of both for a Deployment, and 1 pod for a StatefulSet. A StatefulSet with OnDelete
    (unless an operator owns it) or with a partition that excludes every pod is a finding too, because its pods are
    never updated or rolled back. A strategy that can never update a pod is never only advice. OnDelete is the
    exception, because some systems must be updated in their own order. A StatefulSet of one pod can't be updated
    without an outage, nor can a Deployment of one pod that a second pod would harm. APP-01 reports those workloads
    instead.
    """
    for workload in workloads.replicated_nonzero():
        try:
            rollout = rollout_bounds(workload)
        except InvalidValueError as error:
            expect(workload, False, str(error), broken=True)
            continue
        if rollout is not None:
            # For some single-pod workloads, the old pod must be gone before the new one starts.
            must_recreate = (
                rollout.replicas == rollout.unavailable == 1 and rollout.problem and second_replica_risk(workload)
            )
            acceptable = must_recreate or not rollout.problem
            is_manual = rollout.value == "OnDelete"
            can_never_update = not is_manual and rollout.unavailable == rollout.surge == 0
            expect(
                workload,
                acceptable,
                rollout.problem,
                path=rollout.path,
                value=rollout.value,
                broken=can_never_update,
                minor=is_manual,
            )


@control(
    "APP-13",
    "Disruption budgets allow at least one eviction, so that nodes can be drained",
    severity="high",
    advice=True,
    reason="A budget that allows no disruption blocks every drain, so nodes can't be repaired or upgraded.",
    remedy="Use maxUnavailable 1, or keep minAvailable below the minimum replica count; then repair pods that aren't "
    "Ready.",
    source="Kubernetes: Specifying a Disruption Budget",
)
def test_pdb_allows_a_drain(budgets: Budgets, expect: Expect) -> None:
    """With all pods healthy, the budget must allow at least one eviction. It is computed as the disruption controller
    does, with percentages rounded up, against the sum of the minimum replicas of all selected workloads. On a cluster,
    the controller must also have computed the status, and disruptionsAllowed must be at least 1 while all expected pods
    are healthy. In manifests, a budget that selects no running workload (APP-15) is reported if it would block
    evictions for any number of pods. A budget with neither minAvailable nor maxUnavailable allows no eviction.
    """
    for budget in budgets.all():
        eviction = budgets.check_eviction(budget)
        if eviction is not None:
            expect(budget, not eviction.problem, eviction.problem, path=eviction.path, value=eviction.value)


@control(
    "APP-17",
    "The Ready replicas of every service are on at least two nodes",
    severity="high",
    needs_nodes=True,
    advice=True,
    live=True,
    reason="All replicas on one node are lost when that node fails.",
    remedy="Add topologySpreadConstraints (or podAntiAffinity) on kubernetes.io/hostname, then restart the rollout.",
)
def test_ready_replicas_are_on_two_nodes(workloads: Workloads, expect: Expect) -> None:
    """For every workload with two or more desired replicas, its Ready pods (found through their owner references) must
    run on at least two nodes. APP-02 reports workloads without any Ready pod.
    """
    for workload in workloads.replicated_nonzero():
        if workload.replicas >= 2 and workload.ready_pods:
            check_node_spread(workload, workload.ready_pods, expect)


@control(
    "APP-101",
    "The application's containers have a readiness probe",
    severity="high",
    reason="Without a readiness probe a container gets traffic as soon as its process starts, and keeps getting it "
    "when it can't respond.",
    remedy="Add a readinessProbe that succeeds only when the container can serve requests.",
    set="conformance",
)
def test_readiness_probe(workloads: Workloads, expect: Expect) -> None:
    """The container behind the Service's first port must have a readinessProbe. So must those behind further ports that
    don't look like metrics. If it is not known which container serves a port, all of them must have one.
    """
    for workload in workloads.replicated_nonzero():
        _check_probe(workload, "readinessProbe", lambda container: container.readiness_probe, expect)


@control(
    "APP-102",
    "The application's containers have a liveness probe",
    severity="medium",
    reason="A process that hangs serves no requests until it is restarted.",
    remedy="Add a livenessProbe that checks only the process itself, or that fails later than the readinessProbe.",
    set="conformance",
)
def test_liveness_probe(workloads: Workloads, expect: Expect) -> None:
    """Every container that APP-101 checks must have a livenessProbe. APP-05 also looks at its timing."""
    for workload in workloads.replicated_nonzero():
        _check_probe(workload, "livenessProbe", lambda container: container.liveness_probe, expect)


def _check_probe(workload: Workload, field: str, probe_of: Callable[[Container], object], expect: Expect) -> None:
    for port, containers in containers_by_port(workload).items():
        without = [(path, container) for path, container in containers if probe_of(container) is None]
        if not without:
            expect(workload, True)
        elif len(without) < len(containers):
            expect.uncertain(workload, f"it is not known which container serves port {port}; add it to its `ports`")
        else:
            path, container = without[0]
            message = f"port {port} is served without a {field}: container {container.name} has none"
            expect(workload, False, message, path=f"{path}.{field}")


@control(
    "APP-103",
    "Exactly one disruption budget selects the application's pods, and keeps at least one of them",
    severity="high",
    reason="Without a budget, a drain may evict all replicas at once. With two, the eviction API refuses to evict any.",
    remedy="Let one PodDisruptionBudget (policy/v1) select the pods, with maxUnavailable 1.",
    source="Kubernetes: Disruptions",
    set="conformance",
)
def test_one_disruption_budget(workloads: Workloads, budgets: Budgets, expect: Expect) -> None:
    """One budget in the workload's namespace must select the labels of its pod template. It must allow fewer evictions
    than the workload has replicas, because all of them may hit this workload even if the budget also selects others.
    """
    for workload in workloads.replicated_nonzero():
        names = sorted(budget.name for budget in workload.budgets)
        message = f"{len(names)} PodDisruptionBudgets select its pods, so none can be evicted: {', '.join(names)}"
        message = message if names else "no PodDisruptionBudget selects its pods"
        if not expect(workload, len(names) == 1, message, path="spec.template.metadata.labels"):
            continue
        try:
            required_and_total = budgets.required_and_total(workload.budgets[0])
        except InvalidValueError as error:
            expect(workload, False, f"PodDisruptionBudget {names[0]}: {error}")
            continue
        if required_and_total is not None:  # APP-01 reports a single pod
            evictions = required_and_total[1] - required_and_total[0]
            message = f"PodDisruptionBudget {names[0]} allows {evictions} evictions, which may hit all of its pods"
            expect(workload, evictions < workload.effective_replicas, message)
