"""Serverless (Knative): redundant components, and services that don't all scale to zero."""

from __future__ import annotations

from evenkeel.audit import redundancy
from evenkeel.audit.access.serverless import REQUIRED_COMPONENTS
from evenkeel.audit.fixtures import Budgets, Expect, Profile, Serverless, Snapshot, control
from evenkeel.base.confidentiality import free_text
from evenkeel.base.profile import matches_any_glob
from evenkeel.kube.objects.knative import KnativeService, KnativeServing
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.unstructured import get_nested


@control(
    "ACC-40",
    "Knative's activator, autoscaler, controller and webhook have two replicas, and can be drained",
    severity="high",
    cluster_wide=True,
    reason="The activator holds requests for services that are scaled to zero. If its only pod fails, all these "
    "requests fail.",
    remedy="Set high-availability.replicas to 2 in KnativeServing (or the HPAs' minReplicas), and the "
    "PodDisruptionBudgets to maxUnavailable 1. Their default, minAvailable 80 %, blocks the drain of one or two pods.",
)
def test_knative_is_redundant(
    serverless: Serverless, budgets: Budgets, snapshot: Snapshot, profile: Profile, expect: Expect
) -> None:
    """Each of the four Deployments of knative-serving must have a minimum of at least the policy's `min_replicas`,
    taking its autoscaler into account. On a cluster, all four must exist and have that many Ready pods. Each
    PodDisruptionBudget that selects one of them must allow an eviction, computed as in APP-13. Without such a
    Deployment, high-availability.replicas of the KnativeServing is read. If it is not set, the operator decides, and
    the result is unknown.
    """
    components = serverless.components()
    for component in components.values():
        redundancy.check_replicas(component, profile, expect)
        if snapshot.live and component.observed_status is not None:
            ready = component.observed_status.ready_replicas
            path = "status.readyReplicas"
            expect.at_least(component, ready, profile.min_replicas, "Ready pod(s)", path=path, value=ready)
    if components and snapshot.live:
        for name in REQUIRED_COMPONENTS:
            expect.present(
                f"Deployment knative-serving/{name}",
                name in components,
                "does not exist",
                path="metadata.name",
                kinds=[Deployment],
            )
    for budget in serverless.budgets():
        eviction = budgets.check_eviction(budget)
        if eviction is not None:
            expect(budget, not eviction.problem, eviction.problem, path=eviction.path, value=eviction.value)
    if components:
        return
    for installation in snapshot.list_objects(KnativeServing):
        path = "spec.high-availability.replicas"
        replicas = get_nested(installation.spec, "high-availability.replicas")
        if isinstance(replicas, int):
            unit = "replica(s) of each component"
            expect.at_least(installation, replicas, profile.min_replicas, unit, path=path, value=replicas)
        else:
            problem = (
                "not set, and the default is 1 or 2 depending on the operator"
                if replicas is None
                else f"not a number: {replicas!r}"
            )
            expect.uncertain(installation, f"{path} is {problem}")


@control(
    "ACC-41",
    "Knative services are Ready, keep two pods unless they may scale to zero, and limit the requests per pod",
    severity="medium",
    reason="A service that is scaled to zero serves its first request late. With one pod, it is down when that pod or "
    "its node fails.",
    remedy="Set the annotation autoscaling.knative.dev/min-scale to 2, or name the service in the policy's "
    "serverless.scale_to_zero; set containerConcurrency or autoscaling.knative.dev/target.",
)
def test_knative_services_are_ready_and_scaled(
    serverless: Serverless, snapshot: Snapshot, profile: Profile, expect: Expect
) -> None:
    """The min-scale of each Knative Service in scope must be at least the policy's `min_replicas`, unless the
    policy's `serverless.scale_to_zero` names the Service. It defaults to the value in config-autoscaler, and then to
    0. The Service must also set a containerConcurrency above 0, or a target. On a cluster, its Ready condition must be
    True.
    """
    for service in serverless.list_objects(KnativeService):
        if snapshot.live:
            ready = next(
                (condition for condition in service.status.conditions or () if condition.type == "Ready"), None
            )
            status = ready.status if ready else "absent"
            # Knative copies the end of a crashed container's log into this message.
            message = free_text.quote(ready.message, service.reference) if ready and status != "True" else ""
            detail = f": {ready.reason} {message}".rstrip() if ready else ""
            path = "status.conditions[Ready]"
            expect(service, status == "True", f"is not Ready{detail}", path=path, value=status)
        count, path, value = serverless.min_scale(service)
        if count is None:
            expect(service, False, f"min-scale {value!r} is not a number", path=path, value=value)
        elif not matches_any_glob("/".join(service.key), profile.serverless.scale_to_zero):
            expect.at_least(
                service, count, profile.min_replicas, "pod(s) as its minimum scale (min-scale)", path=path, value=value
            )
        limited = (service.spec.template.spec.container_concurrency or 0) > 0 or service.setting("target")
        path = "spec.template.spec.containerConcurrency"
        expect(service, limited, "sets no limit or target for the requests per pod", path=path)
