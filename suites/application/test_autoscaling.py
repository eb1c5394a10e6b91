"""Autoscaling: autoscalers that can scale up, keep two replicas, and work."""

from __future__ import annotations

from collections import Counter

from evenkeel.audit.application import resources
from evenkeel.audit.application.autoscaling import Autoscaler
from evenkeel.audit.nouns import Autoscalers, Expect, Profile, Snapshot, Workload, control
from evenkeel.kube.loose import text
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler, ScaledObject
from evenkeel.snapshot.views.workloads import REPLICATED


@control(
    "APP-23",
    "Every autoscaler has a target of its own, room to grow, and keeps at least two replicas",
    severity="high",
    advice=True,
    reason="An autoscaler without a target or a metric scales nothing. With a minimum of one, it leaves a single "
    "replica in quiet hours. With a fixed spec.replicas in the manifest, each deployment resets what it scaled.",
    remedy="Point scaleTargetRef at the workload, set minReplicas to 2 or more and maxReplicas above, leave "
    "spec.replicas out of the manifest, and set the resource requests that utilization is measured against.",
    source="S0-5, S0-31",
)
def test_autoscaler_makes_sense(autoscalers: Autoscalers, profile: Profile, expect: Expect) -> None:
    """For HorizontalPodAutoscalers and KEDA's ScaledObjects (not the HorizontalPodAutoscalers that KEDA makes of them):
    the target exists; no other autoscaler scales it; the minimum (1 unless given) is at least the profile's
    `min_replicas`, unless KEDA may scale to zero; the maximum is more than the minimum. The target's spec.replicas is
    not fixed in its manifest, or in what kubectl applied last. Utilization is measured against requests, so every
    container measured has one. Targets of kinds that are not read are unknown, unless a cluster says AbleToScale.
    """
    scalers = autoscalers.written()
    rivals = Counter((scaler.namespace, scaler.target.kind, scaler.target.name) for scaler in scalers)
    for scaler in scalers:
        target, workload = scaler.target, autoscalers.workload(scaler)
        there = workload is not None or autoscalers.exists(scaler)
        named, path = f"{target.kind} {target.name}", "spec.scaleTargetRef.name"
        if there is None:
            expect.uncertain(scaler, f"can't tell whether {named} exists")
        else:
            expect(scaler, there, f"its target {named} does not exist", path=path, value=target.name)
        count = rivals[scaler.namespace, target.kind, target.name]
        expect(scaler, count == 1, f"{count} autoscalers scale {named}: keep one", path=path, value=named)
        _bounds(scaler, profile, expect)
        if workload is not None:
            fixed = _fixed_replicas(workload)
            message = f"is fixed in the manifest: each apply resets what {scaler.reference} scaled"
            expect(workload, fixed in (None, 0), message, path="spec.replicas", value=fixed)
            lacking = _unmeasurable(scaler, workload)
            message = f"can't compute utilization: no resource request for {', '.join(lacking)}"
            expect(scaler, not lacking, message, path="spec.metrics", value=lacking)


def _bounds(scaler: Autoscaler, profile: Profile, expect: Expect) -> None:
    keda, floor, ceiling = isinstance(scaler, ScaledObject), scaler.floor, scaler.ceiling
    low, high = ("spec.minReplicaCount", "spec.maxReplicaCount") if keda else ("spec.minReplicas", "spec.maxReplicas")
    if keda and floor == 0:
        expect.note(f"{scaler.reference} scales to zero")
    else:
        expect.enough(scaler, floor, profile.min_replicas, "replica(s) as its minimum", path=low, value=floor)
    message = f"can't scale up: its minimum is {floor}, its maximum {ceiling}"
    expect(scaler, ceiling > floor, message, path=high, value=ceiling)


def _fixed_replicas(workload: Workload) -> int | None:
    """spec.replicas as it is written down for the next apply: in the manifest, or in what kubectl applied last."""
    if not workload.snapshot.live:
        return workload.object.spec.replicas if isinstance(workload.object, REPLICATED) else None
    applied = workload.object.metadata.applied
    return applied.replicas if applied is not None else None


def _unmeasurable(scaler: Autoscaler, workload: Workload) -> list[str]:
    """Container and resource of each missing request that utilization is computed against; without metrics it is the
    CPU of all.
    """
    if isinstance(scaler, ScaledObject):
        return []
    usual = {"resource": {"name": "cpu", "target": {"type": "Utilization"}}}
    defaults = workload.snapshot.derive(resources.defaults).get(workload.namespace, resources.NONE)
    found = []
    for metric in scaler.spec.metrics or [usual]:
        source = metric.get("resource") or metric.get("containerResource")
        name, only = text(source, "name"), text(source, "container")
        if text(source, "target.type") != "Utilization":
            continue
        for container in workload.spec.containers or ():
            amounts = resources.effective(container, defaults)
            if only in ("", container.name) and resources.missing(amounts, workload.spec, [f"requests.{name}"]):
                found.append(f"{container.name}: {name}")
    return found


@control(
    "APP-24",
    "Every autoscaler can read its metrics and scale, and is not stuck at its maximum",
    severity="high",
    live=True,
    reason="An autoscaler without metrics, or at its maximum, adds no replicas when the load grows.",
    remedy="Read the condition's message, then repair the metrics API or the target; or raise maxReplicas and add "
    "nodes.",
    source="S0-5, S0-7",
)
def test_autoscaler_works(autoscalers: Autoscalers, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """For HorizontalPodAutoscalers, KEDA's too: the conditions ScalingActive and AbleToScale are True (a target scaled
    to zero disables it: left out), and it has not been held at maxReplicas (ScalingLimited with TooManyReplicas) for
    longer than the profile's `application.max_at_ceiling_s`. One without conditions is unknown: its controller has not
    processed it yet.
    """
    for scaler in autoscalers.of(HorizontalPodAutoscaler):
        conditions = {condition.type: condition for condition in scaler.status.conditions or ()}
        if not conditions:
            expect.uncertain(scaler, "its controller has not reported any condition yet")
        if any(each.reason == "ScalingDisabled" for each in conditions.values()):
            continue
        for name in ("AbleToScale", "ScalingActive"):
            if condition := conditions.get(name):
                message, path = f"{condition.reason}: {condition.message}", f"status.conditions[{name}]"
                expect(scaler, condition.status == "True", message, path=path, value=condition.status)
        limited, ceiling = conditions.get("ScalingLimited"), scaler.ceiling
        held = limited is not None and limited.status == "True" and limited.reason == "TooManyReplicas"
        if limited is not None and held and (scaler.status.current_replicas or 0) >= ceiling:
            longest, age_s = profile.application.max_at_ceiling_s, snapshot.age_s(limited.last_transition_time) or 0
            message = f"at its maximum of {ceiling} replicas since {limited.last_transition_time}"
            expect(scaler, age_s <= longest, message, path="spec.maxReplicas", value=ceiling)
