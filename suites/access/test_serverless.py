"""Serverless (Knative): redundant components, and services that don't all scale to zero."""

from __future__ import annotations

from evenkeel.audit import redundancy
from evenkeel.audit.access.serverless import PARTS
from evenkeel.audit.nouns import Budgets, Expect, Profile, Serverless, Snapshot, control
from evenkeel.kube.loose import at
from evenkeel.kube.objects.knative import KnativeService, KnativeServing
from evenkeel.profile import among


@control(
    "ACC-40",
    "Knative's activator, autoscaler, controller and webhook have two replicas, and can be drained",
    severity="high",
    cluster_wide=True,
    reason="The activator holds requests for services that are scaled to zero. If its only pod fails, all these "
    "requests fail.",
    remedy="Set high-availability.replicas to 2 in KnativeServing (or the HPAs' minReplicas), and the "
    "PodDisruptionBudgets to maxUnavailable 1. Their default, minAvailable 80 %, blocks the drain of one or two pods.",
    source="S3-5, S0-34",
)
def test_knative_is_redundant(
    serverless: Serverless, budgets: Budgets, snapshot: Snapshot, profile: Profile, expect: Expect
) -> None:
    """The four Deployments of knative-serving: the fewest pods, an autoscaler's minimum included, are at least the
    profile's `min_replicas`, on a cluster all four exist, and as many pods are Ready. Each PodDisruptionBudget that
    selects one of them lets at least one pod go, counted as in APP-13. Without such a Deployment, a KnativeServing's
    high-availability.replicas is read; if it isn't set, the operator decides, and the result is unknown.
    """
    parts = serverless.parts()
    for part in parts.values():
        redundancy.replicas(part, profile, expect)
        if snapshot.live and part.observed is not None:
            ready, path = part.observed.ready_replicas, "status.readyReplicas"
            expect.enough(part, ready, profile.min_replicas, "Ready pod(s)", path=path, value=ready)
    for name in PARTS if parts and snapshot.live else ():
        expect(f"Deployment knative-serving/{name}", name in parts, "does not exist", path="metadata.name")
    for budget in serverless.budgets():
        room = budgets.room(budget)
        if room is not None:
            expect(budget, not room.wrong, room.wrong, path=room.path, value=room.value)
    for installation in snapshot.of(KnativeServing) if not parts else ():
        path = "spec.high-availability.replicas"
        replicas = at(installation.spec, "high-availability.replicas")
        if isinstance(replicas, int):
            what = "replica(s) of each part"
            expect.enough(installation, replicas, profile.min_replicas, what, path=path, value=replicas)
        else:
            wrong = "not set: some operators use 1, others 2" if replicas is None else f"not a number: {replicas!r}"
            expect.uncertain(installation, f"{path} is {wrong}")


@control(
    "ACC-41",
    "Knative services are Ready, keep two pods unless they may scale to zero, and limit the requests per pod",
    severity="medium",
    reason="A service that is scaled to zero answers its first request late. With one pod, it is down when that pod "
    "or its node fails.",
    remedy="Set the annotation autoscaling.knative.dev/min-scale to 2, or name the service in the profile's "
    "serverless.scale_to_zero; set containerConcurrency or autoscaling.knative.dev/target.",
    source="S0-34, S3-5",
)
def test_knative_services(serverless: Serverless, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """Each Knative Service in scope: on a cluster its Ready condition is True; its revisions' min-scale (config-
    autoscaler's where it says nothing, 0 where that doesn't either) is at least the profile's `min_replicas`, unless
    the profile's `serverless.scale_to_zero` names it; and containerConcurrency is above 0 or a target is set.
    """
    for service in serverless.of(KnativeService):
        if snapshot.live:
            ready = next((c for c in service.status.conditions or () if c.type == "Ready"), None)
            status = ready.status if ready else "absent"
            why = f": {ready.reason} {ready.message}".rstrip() if ready else ""
            path = "status.conditions[Ready]"
            expect(service, status == "True", f"is not Ready{why}", path=path, value=status)
        count, path, value = serverless.min_scale(service)
        if count is None:
            expect(service, False, f"min-scale {value!r} is not a number", path=path, value=value)
        elif not among("/".join(service.key), profile.serverless.scale_to_zero):
            expect.enough(service, count, profile.min_replicas, "pod(s) as its minimum", path=path, value=value)
        limited = (service.spec.template.spec.container_concurrency or 0) > 0 or service.setting("target")
        path = "spec.template.spec.containerConcurrency"
        expect(service, limited, "sets no limit or target for the requests per pod", path=path)
