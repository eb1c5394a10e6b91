"""Autoscaling: autoscalers that can scale up, keep two replicas, and work."""

from __future__ import annotations

from collections import Counter

from evenkeel.audit.application import resources
from evenkeel.audit.application.autoscaling import Autoscaler
from evenkeel.audit.fixtures import Autoscalers, Expect, Profile, Snapshot, Workload, control
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler, ScaledObject
from evenkeel.kube.snapshot.unread import POD_SOURCES
from evenkeel.kube.snapshot.views.operators import possible_owner
from evenkeel.kube.snapshot.views.workloads import REPLICATED_KINDS
from evenkeel.kube.unstructured import text
from evenkeel.model.simulation.builders.quota_excess import replicas_within_quota
from evenkeel.model.simulation.builders.scaling import configuration_obstacle


@control(
    "APP-23",
    "Every autoscaler has its own target, can scale up, and keeps at least two replicas",
    severity="high",
    advice=True,
    reason="An autoscaler without a target or a metric scales nothing. With a minimum of one, it leaves a single "
    "replica in quiet hours. With a fixed spec.replicas in the manifest, each deployment resets what it scaled.",
    remedy="Point scaleTargetRef at the workload, set minReplicas to 2 or more and maxReplicas above, leave "
    "spec.replicas out of the manifest, and set the resource requests that utilization is measured against.",
)
def test_autoscaler_configuration_is_valid(autoscalers: Autoscalers, profile: Profile, expect: Expect) -> None:
    """This control checks HorizontalPodAutoscalers and KEDA ScaledObjects, but not the HorizontalPodAutoscalers that
    KEDA generates. The target must exist, and no other autoscaler may scale it. The minimum (1 by default) must be at
    least the policy's `min_replicas`, unless KEDA may scale to zero, and the maximum must be above the minimum. The
    target must not set spec.replicas in its manifest or in its last-applied configuration. Utilization is measured
    against requests, so every measured container and sidecar needs one. A target of a kind that is not read is unknown,
    unless a live cluster reports AbleToScale. In manifests, a missing target is also unknown if an operator or the
    cluster may create it. Scaling up must not be disabled, the CPU limit must let the pods exceed the target, and the
    namespace's quotas must admit the maximum. A finding is never only advice if the autoscaler can't work, or if
    spec.replicas is below the minimum, so that every release removes pods that are needed.
    """
    scalers = autoscalers.user_defined()
    count_by_target = Counter((scaler.namespace, scaler.target.kind, scaler.target.name) for scaler in scalers)
    for scaler in scalers:
        target = scaler.target
        workload = autoscalers.workload(scaler)
        target_exists = workload is not None or autoscalers.target_exists(scaler)
        target_name = f"{target.kind} {target.name}"
        path = "spec.scaleTargetRef.name"
        if target_exists is None or (not target_exists and _may_be_created_elsewhere(scaler, autoscalers)):
            expect.uncertain(scaler, f"can't tell whether {target_name} exists")
        else:
            expect.present(
                scaler,
                target_exists,
                f"its target {target_name} does not exist",
                path=path,
                value=target.name,
                kinds=POD_SOURCES,
                namespaces=[scaler.namespace],
            )
        count = count_by_target[scaler.namespace, target.kind, target.name]
        message = f"{count} autoscalers scale {target_name}: keep one"
        expect(scaler, count == 1, message, path=path, value=target_name, broken=True)
        _check_replica_bounds(scaler, profile, expect)
        if workload is not None:
            fixed_replicas = _fixed_replicas(workload)
            message = f"the replica count is fixed in the manifest: each apply resets what {scaler.reference} scaled"
            below_minimum = fixed_replicas is not None and fixed_replicas < scaler.min_replicas
            is_unset_or_zero = fixed_replicas in (None, 0)
            expect(
                workload, is_unset_or_zero, message, path="spec.replicas", value=fixed_replicas, broken=below_minimum
            )
            missing_requests = _missing_requests(scaler, workload)
            message = f"can't compute utilization: no resource request for {', '.join(missing_requests)}"
            expect(scaler, not missing_requests, message, path="spec.metrics", value=missing_requests, broken=True)
            _check_room_to_scale(scaler, workload, expect)


def _may_be_created_elsewhere(scaler: Autoscaler, autoscalers: Autoscalers) -> bool:
    """Return whether an operator or the cluster itself may create a target that the manifests lack."""
    snapshot = autoscalers.snapshot
    is_add_on = not snapshot.live and autoscalers.profile.scope.is_system(scaler.namespace)
    return is_add_on or bool(possible_owner(snapshot, scaler.namespace, scaler.target.name))


def _check_replica_bounds(scaler: Autoscaler, profile: Profile, expect: Expect) -> None:
    """Check that the minimum is at least `min_replicas` (unless KEDA scales to zero), and the maximum is above it."""
    is_keda = isinstance(scaler, ScaledObject)
    minimum = scaler.min_replicas
    maximum = scaler.max_replicas
    min_path, max_path = (
        ("spec.minReplicaCount", "spec.maxReplicaCount") if is_keda else ("spec.minReplicas", "spec.maxReplicas")
    )
    if is_keda and minimum == 0:
        expect.note(f"{scaler.reference} scales to zero")
    else:
        expect.at_least(
            scaler, minimum, profile.min_replicas, "replica(s) as its lower scaling limit", path=min_path, value=minimum
        )
    message = f"can't scale up: its minimum is {minimum}, its maximum {maximum}"
    expect(scaler, maximum > minimum, message, path=max_path, value=maximum, broken=True)


def _check_room_to_scale(scaler: Autoscaler, workload: Workload, expect: Expect) -> None:
    """Check that neither the configuration nor a ResourceQuota keeps the autoscaler from scaling up.

    The quota need not admit KEDA's default maximum, which applies if a ScaledObject sets none.
    """
    if isinstance(scaler, HorizontalPodAutoscaler):
        obstacle = configuration_obstacle(scaler, workload.pods[0].spec if workload.pods else workload.spec)
        expect(scaler, not obstacle, obstacle, path="spec", broken=True)
    allowed_replicas, quota = replicas_within_quota(workload)
    has_default_maximum = isinstance(scaler, ScaledObject) and scaler.spec.max_replica_count is None
    message = f"can't reach its maximum of {scaler.max_replicas} replicas: {quota} allows only {allowed_replicas:g}"
    expect(
        scaler,
        has_default_maximum or allowed_replicas >= scaler.max_replicas,
        message,
        path="spec.scaleTargetRef",
        value=quota,
        broken=True,
    )


def _fixed_replicas(workload: Workload) -> int | None:
    """Return the spec.replicas that the next apply would set, from the manifest or the last-applied configuration."""
    if not workload.snapshot.live:
        return workload.object.spec.replicas if isinstance(workload.object, REPLICATED_KINDS) else None
    applied = workload.object.metadata.applied
    return applied.replicas if applied is not None else None


def _missing_requests(scaler: Autoscaler, workload: Workload) -> list[str]:
    """Return "container: resource" for each missing request that the autoscaler needs to compute utilization."""
    if isinstance(scaler, ScaledObject):
        return []
    # Without spec.metrics, an autoscaler uses the CPU utilization of all containers.
    default_metric = {"resource": {"name": "cpu", "target": {"type": "Utilization"}}}
    defaults = workload.snapshot.derive(resources.limit_range_defaults).get(
        workload.namespace, resources.NO_RESOURCE_AMOUNTS
    )
    missing = []
    for metric in scaler.spec.metrics or [default_metric]:
        source = metric.get("resource") or metric.get("containerResource")
        name = text(source, "name")
        container_name = text(source, "container")
        if text(source, "target.type") != "Utilization":
            continue
        for container in workload.spec.running_containers:
            amounts = resources.effective_amounts(container, defaults)
            if container_name in ("", container.name) and resources.missing_resources(
                amounts, workload.spec, [f"requests.{name}"]
            ):
                missing.append(f"{container.name}: {name}")
    return missing


@control(
    "APP-24",
    "Every autoscaler can read its metrics and scale, and is not stuck at its maximum",
    severity="high",
    live=True,
    reason="An autoscaler without metrics, or at its maximum, adds no replicas when the load grows.",
    remedy="Read the condition's message, then repair the metrics API or the target; or raise maxReplicas and add "
    "nodes.",
)
def test_autoscaler_is_active(autoscalers: Autoscalers, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """Every HorizontalPodAutoscaler, including KEDA's, must have the conditions ScalingActive and AbleToScale set to
    True. It must not have been held at maxReplicas (ScalingLimited with reason TooManyReplicas) for longer than the
    policy's `application.max_at_ceiling_s`. An autoscaler that is disabled because its target is scaled to zero is
    skipped. One without conditions is unknown, because its controller has not processed it yet.
    """
    for scaler in autoscalers.list_objects(HorizontalPodAutoscaler):
        conditions = {condition.type: condition for condition in scaler.status.conditions or ()}
        if not conditions:
            expect.uncertain(scaler, "its controller has not reported any condition yet")
        if any(condition.reason == "ScalingDisabled" for condition in conditions.values()):
            continue
        for name in ("AbleToScale", "ScalingActive"):
            if condition := conditions.get(name):
                message = f"{condition.reason}: {condition.message}"
                path = f"status.conditions[{name}]"
                expect(scaler, condition.status == "True", message, path=path, value=condition.status)
        limited = conditions.get("ScalingLimited")
        maximum = scaler.max_replicas
        at_maximum = limited is not None and limited.status == "True" and limited.reason == "TooManyReplicas"
        if limited is not None and at_maximum and (scaler.status.current_replicas or 0) >= maximum:
            limit_s = profile.application.max_at_ceiling_s
            age_s = snapshot.age_s(limited.last_transition_time) or 0
            message = (
                f"can't scale up: it has been at its maximum of {maximum} replicas since {limited.last_transition_time}"
            )
            expect(scaler, age_s <= limit_s, message, path="spec.maxReplicas", value=maximum)
