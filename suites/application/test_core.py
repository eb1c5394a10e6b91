"""The invariants of the HA core for an application: replicas, probes, update and disruption budgets, and spreading."""

from __future__ import annotations

from evenkeel.testing import (
    Budgets,
    Expect,
    InvalidValueError,
    Profile,
    Workload,
    Workloads,
    check_disruption_budget,
    check_node_spread,
    checks_readiness,
    control,
    failure_detection_s,
    has_controller_permissions,
    is_kept_on_one_node,
    replica_advice,
    responsible_control,
    rollout_bounds,
    second_replica_risk,
    serving_containers,
    shares_liveness_check,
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
    "APP-04",
    "Every serving container has a readiness probe",
    severity="high",
    for_services=True,
    reason="Without a readiness probe a container gets traffic as soon as its process starts, and keeps getting it "
    "when it can't respond.",
    remedy="Add a readinessProbe that succeeds only when the container can serve requests. If that is a sidecar "
    "for metrics, add the probe to the application instead: a failed exporter must not take the pod out of service.",
)
def test_serving_containers_have_readiness_probe(workloads: Workloads, expect: Expect) -> None:
    """Every container or sidecar that a Service port targets must have a readinessProbe. If no container declares that
    port, at least one container of the pod must have the probe. If no Service selects the pods, the containers that
    declare a port are checked. Jobs are skipped, and DaemonSets are checked only if a Service selects their pods. A
    missing probe is only advice if there is no Service, or if the workload has a single pod that an update stops first,
    because no other pod could get the requests instead. It is also only advice on a sidecar if the first container has
    the probe. At most one container of a workload fails the control.
    """
    for workload in workloads.all():
        if workload.kind not in ("Job", "CronJob") and not workload.scaled_to_zero:
            main = next(iter(workload.spec.containers or ()), None)
            # A missing probe is only advice (`minor`) if the pod's first container has one. It is also only advice on
            # every serving container after the first, so that at most one container fails the control.
            only_advise = main is not None and main.readiness_probe is not None
            for container_path, container in serving_containers(workload):
                message = f"container {container.name} serves without a readiness probe"
                has_probe = container.readiness_probe is not None
                minor = not has_probe and (only_advise or not workload.services or _never_has_second_pod(workload))
                expect(workload, has_probe, message, path=f"{container_path}.readinessProbe", minor=minor)
                only_advise = True


def _never_has_second_pod(workload: Workload) -> bool:
    """Return whether the workload has one pod, has no autoscaler, and stops that pod first in an update."""
    try:
        bounds = rollout_bounds(workload)
    except InvalidValueError:
        return False  # APP-09 reports it
    return bounds is not None and bounds.replicas == 1 and bounds.unavailable >= 1 and workload.autoscaler is None


@control(
    "APP-05",
    "Every serving container has a liveness probe, slower than its readiness probe if both make the same check",
    severity="medium",
    for_services=True,
    reason="A process that hangs serves no requests until it is restarted. A liveness probe that fails too soon "
    "restarts containers that are only busy.",
    remedy="Add a livenessProbe that checks only the process itself, or that fails later than the readinessProbe.",
)
def test_serving_containers_have_liveness_probe(workloads: Workloads, expect: Expect) -> None:
    """Every container that APP-04 checks must have a livenessProbe. If it makes the same check as the readinessProbe
    (the same handler, with port names resolved), its period x failureThreshold + timeout must be longer, so that an
    overloaded container stops receiving traffic before it is restarted. Controllers, whose service account may watch
    objects and modify some, are exempt from this comparison, because their work does not arrive as requests. A missing
    probe is advice, because many programs exit when they fail. A shared check that fails too soon is advice too, unless
    the workload has several replicas and the probe's path names readiness. Such an endpoint usually checks
    dependencies, so all replicas would be restarted together.
    """
    for workload in workloads.long_running():
        for container_path, container in serving_containers(workload):
            path = f"{container_path}.livenessProbe"
            name = f"container {container.name}"
            liveness = container.liveness_probe
            readiness = container.readiness_probe
            if liveness is None:
                expect(workload, False, f"{name} has no liveness probe", path=path, minor=True)
            elif readiness is None or not shares_liveness_check(container):
                expect(workload, True)
            else:
                liveness_s = failure_detection_s(liveness)
                readiness_s = failure_detection_s(readiness)
                detail = f"liveness fails after {liveness_s} s, readiness after {readiness_s} s"
                message = (
                    f"{name} uses the same check for liveness and readiness, "
                    f"and is restarted no later than it is marked unready: {detail}"
                )
                acceptable = liveness_s > readiness_s or has_controller_permissions(workload)
                restarts_all = workload.effective_replicas > 1 and checks_readiness(liveness)
                expect(workload, acceptable, message, path=path, value=liveness_s, minor=not restarts_all)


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
    "APP-12",
    "Workloads with several replicas have a disruption budget",
    severity="medium",
    needs_nodes=True,
    advice=True,
    reason="Without a budget, a drain or an upgrade may evict all replicas at once.",
    remedy="Add a PodDisruptionBudget (policy/v1) that selects the pods, with maxUnavailable 1.",
    source="Kubernetes: Disruptions",
)
def test_replicated_workloads_have_a_pdb(workloads: Workloads, expect: Expect) -> None:
    """For every workload with at least two pods, a PodDisruptionBudget in its namespace must select the labels of its
    pod template. An absent selector selects nothing, and an empty one selects the whole namespace. Pods that a required
    pod affinity keeps on one node are skipped, because a budget would block the drain; APP-19 reports them.
    """
    for workload in workloads.replicated_nonzero():
        if workload.effective_replicas >= 2 and not is_kept_on_one_node(workload):
            check_disruption_budget(workload, expect)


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
    evictions for any number of pods.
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
