"""How the mesh protects services: it ejects failing pods, and limits connections."""

from __future__ import annotations

from evenkeel.audit import thresholds
from evenkeel.audit.access.mesh import EffectivePolicy, qualified_host
from evenkeel.audit.fixtures import Expect, Mesh, Profile, control
from evenkeel.kube.objects.base import with_field_paths
from evenkeel.kube.objects.istio import DestinationRule, OutlierDetection, Subset, VirtualService, route_destinations
from evenkeel.kube.objects.networking import Service

DEFAULT_CONSECUTIVE_ERRORS = 5  # Istio's default for consecutive5xxErrors
DEFAULT_MAX_EJECTION_PERCENT = 10  # Istio's default for maxEjectionPercent


@control(
    "ACC-24",
    "Every subset that gets traffic has at least two Ready pods",
    severity="high",
    live=True,
    cluster_wide=True,
    reason="If a subset has only one pod, all its requests fail when that pod fails.",
    remedy="Correct the subset's labels, or run two or more pods of every version that gets traffic.",
)
def test_subsets_have_two_ready_pods(mesh: Mesh, expect: Expect) -> None:
    """This control checks each subset of a DestinationRule in scope that a VirtualService routes to with a weight above
    0, or as its only destination. At least two Ready pods must be selected by the host's Service and have the subset's
    labels. Subsets without traffic, and hosts that are not a Service, are skipped.
    """
    routed_subsets = set()
    for virtual_service in mesh.snapshot.list_objects(VirtualService):
        for _, destinations in route_destinations(virtual_service):
            for weighted in destinations:
                if weighted.weight > 0 or len(destinations) == 1:
                    routed_subsets.add(
                        (
                            qualified_host(weighted.destination.host, virtual_service.namespace),
                            weighted.destination.subset,
                        )
                    )
    for rule in mesh.list_objects(DestinationRule):
        host = qualified_host(rule.typed_spec.host, rule.namespace)
        service = mesh.service(host)
        for path, subset in with_field_paths("spec.subsets", rule.typed_spec.subsets):
            if service is not None and (host, subset.name) in routed_subsets:
                ready = sum(pod.ready and _in_subset(subset, pod.labels) for pod in mesh.services.pods(service))
                unit = f"Ready pod(s) in subset {subset.name}"
                expect.at_least(rule, ready, thresholds.MIN_ENDPOINTS, unit, path=f"{path}.labels", value=subset.labels)


@control(
    "ACC-26",
    "Every service of the mesh has outlier detection that can eject one of its endpoints in time",
    severity="medium",
    advice=True,
    cluster_wide=True,
    reason="Without outlier detection, an endpoint that only returns errors keeps getting requests until its "
    "readiness probe fails.",
    remedy="Set trafficPolicy.outlierDetection in the host's DestinationRule, with a maxEjectionPercent of at least "
    "100 divided by the endpoints.",
)
def test_outlier_detection(mesh: Mesh, expect: Expect) -> None:
    """This control checks Services in scope that have meshed pods, or that a route or DestinationRule names. A
    DestinationRule must set outlierDetection for the host, and again in each of its portLevelSettings, which don't
    inherit it (subsets do). It must be able to eject one of n endpoints: 100 / n is at most maxEjectionPercent (10 by
    default), and the remaining share is at least minHealthPercent. Here n counts the Ready endpoints, or the minimum
    replicas in manifests. At two requests per endpoint and second, the number of consecutive errors that ejects an
    endpoint (5 by default) must be reached within `recovery_budget_s`. If the percentages never allow an ejection, the
    finding is never only advice.
    """
    for service in mesh.routed_services():
        policies = list(mesh.effective_policies(service))
        expect(service, policies, "has no DestinationRule, so no outlier detection", path="metadata.name")
        for policy in policies:
            path = f"{policy.path}.outlierDetection"
            detection = policy.outlier_detection
            if detection is None:
                expect(policy.rule, False, f"no outlier detection for {service.reference}", path=path)
                continue
            field, value, problem = _ejection_delay_problem(detection, mesh.profile)
            expect(policy.rule, not problem, problem, path=f"{path}.{field}", value=value)
            field, value, problem = _ejection_limit_problem(detection, mesh, service, policy)
            expect(policy.rule, not problem, problem, path=f"{path}.{field}", value=value, broken=True)


def _ejection_delay_problem(detection: OutlierDetection, profile: Profile) -> tuple[str, int | None, str]:
    """Return a field, its value, and why consecutive errors don't eject an endpoint in time ("" if they do)."""
    configured = detection.consecutive_5xx_errors
    limits = (
        DEFAULT_CONSECUTIVE_ERRORS if configured is None else configured,
        detection.consecutive_gateway_errors or 0,
    )
    threshold = min((limit for limit in limits if limit > 0), default=0)
    rate = thresholds.REQUESTS_PER_ENDPOINT_S
    objective_s = profile.recovery_budget_s
    problem = ""
    if not threshold:
        problem = "consecutive errors eject no endpoint: consecutive5xxErrors is 0"
    elif threshold / rate > objective_s:
        detail = f"{threshold} consecutive errors take {threshold / rate:g} s at {rate:g} requests/s per endpoint"
        problem = f"{detail}, the limit is {objective_s:g} s"
    return "consecutive5xxErrors", configured, problem


def _ejection_limit_problem(
    detection: OutlierDetection, mesh: Mesh, service: Service, policy: EffectivePolicy
) -> tuple[str, int | None, str]:
    """Return a field, its value, and the reason why outlier detection can never eject an endpoint of the Service.

    That happens if maxEjectionPercent amounts to less than one endpoint, or if one ejection would leave fewer than
    minHealthPercent. The endpoints are the Ready pods on a cluster, and the replicas in manifests. The reason is empty
    if an endpoint can be ejected, if there is only one endpoint, or if their number is unknown.
    """
    if mesh.snapshot.live:
        count = sum(pod.ready and _in_subset(policy.subset, pod.labels) for pod in mesh.services.pods(service))
    else:
        workloads = [
            workload for workload in mesh.services.workloads(service) if _in_subset(policy.subset, workload.pod_labels)
        ]
        count = (
            sum(workload.effective_replicas for workload in workloads)
            if all(workload.replicated for workload in workloads)
            else 0  # unknown, as for a DaemonSet
        )
    configured = detection.max_ejection_percent
    min_health_percent = detection.min_health_percent
    max_percent = DEFAULT_MAX_EJECTION_PERCENT if configured is None else configured
    if count > 1 and max_percent * count < 100:
        problem = f"{max_percent} % of {count} endpoints (maxEjectionPercent) is less than one: none is ever ejected"
        return "maxEjectionPercent", configured, problem
    if count > 1 and (count - 1) * 100 < (min_health_percent or 0) * count:
        detail = f"fewer than {min_health_percent} % (minHealthPercent) are left"
        return "minHealthPercent", min_health_percent, f"with one of {count} ejected, {detail}: all are used again"
    return "maxEjectionPercent", configured, ""


def _in_subset(subset: Subset | None, labels: dict[str, str]) -> bool:
    return subset is None or not subset.labels or subset.labels.items() <= labels.items()


@control(
    "ACC-27",
    "Every service of the mesh has limits on connections or requests",
    severity="medium",
    advice=True,
    cluster_wide=True,
    reason="Without limits, callers open more and more connections to a slow service, until both fail.",
    remedy="Set trafficPolicy.connectionPool: tcp.maxConnections, http.http1MaxPendingRequests or http2MaxRequests.",
)
def test_connection_limits(mesh: Mesh, expect: Expect) -> None:
    """For every Service that ACC-26 checks, a DestinationRule must set a connectionPool with tcp.maxConnections,
    http.http1MaxPendingRequests or http.http2MaxRequests. This applies to the host, each of its portLevelSettings and
    each subset, with inheritance as in ACC-26. Timeouts and maxRequestsPerConnection don't count, because they limit
    how long a connection is used, not how many requests wait.
    """
    for service in mesh.routed_services():
        policies = list(mesh.effective_policies(service))
        expect(
            service,
            policies,
            "has no DestinationRule, so its connections and requests are not limited",
            path="metadata.name",
        )
        for policy in policies:
            pool = policy.connection_pool
            limited = pool is not None and pool.limited
            message = f"no limit on connections or requests to {service.reference}"
            expect(policy.rule, limited, message, path=f"{policy.path}.connectionPool")
