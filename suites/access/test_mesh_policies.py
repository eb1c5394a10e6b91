"""How the mesh protects services: it ejects failing pods, and limits connections."""

from __future__ import annotations

from evenkeel.audit.access.mesh import Policy, full, splits
from evenkeel.audit.nouns import Expect, Mesh, Profile, control
from evenkeel.kube.objects.access import Service
from evenkeel.kube.objects.base import numbered
from evenkeel.kube.objects.istio import DestinationRule, OutlierDetection, Subset, VirtualService

CONSECUTIVE = 5  # errors in a row that eject an endpoint, where nothing is said
MOST_EJECTED = 10  # percent of the endpoints, where nothing is said


@control(
    "ACC-24",
    "Every subset that gets traffic has at least two Ready pods",
    severity="high",
    live=True,
    cluster_wide=True,
    reason="If a subset has only one pod, all its requests fail when that pod fails.",
    remedy="Correct the subset's labels, or run two or more pods of every version that gets traffic.",
    source="S3-2",
)
def test_subsets_have_pods(mesh: Mesh, profile: Profile, expect: Expect) -> None:
    """Each subset of a DestinationRule in scope that some VirtualService sends to with a weight above 0 (or as the only
    destination): the Ready pods that the host's Service selects and that have the subset's labels are at least the
    profile's `min_endpoints`. Subsets without traffic, and hosts that are not a Service, are left out.
    """
    used = set()
    for virtual in mesh.snapshot.of(VirtualService):
        for _, split in splits(virtual):
            for each in split:
                if each.weight > 0 or len(split) == 1:
                    used.add((full(each.destination.host, virtual.namespace), each.destination.subset))
    for rule in mesh.of(DestinationRule):
        host = full(rule.declared.host, rule.namespace)
        service = mesh.service(host)
        for path, subset in numbered("spec.subsets", rule.declared.subsets):
            if service is not None and (host, subset.name) in used:
                ready = sum(pod.ready and _of(subset, pod.labels) for pod in mesh.services.pods(service))
                what = f"Ready pod(s) in subset {subset.name}"
                expect.enough(rule, ready, profile.min_endpoints, what, path=f"{path}.labels", value=subset.labels)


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
    source="S3-9, S4-22",
)
def test_outlier_detection(mesh: Mesh, expect: Expect) -> None:
    """Services in scope with meshed pods behind them, or named by a route or DestinationRule: a DestinationRule sets
    outlierDetection for the host, and again in each of its portLevelSettings, which don't inherit it; subsets do. It
    can eject one of n endpoints (the Ready ones; in manifests the fewest replicas): 100 / n is at most
    maxEjectionPercent (10 by default), and the rest are at least minHealthPercent. At the profile's
    `mesh.requests_per_endpoint_s`, the number of consecutive errors that ejects an endpoint (5 by default) is reached
    within `recovery_budget_s`.
    """
    for service in mesh.called():
        policies = list(mesh.policies(service))
        expect(service, policies, "has no DestinationRule, so no outlier detection", path="metadata.name")
        for policy in policies:
            path, detection = f"{policy.path}.outlierDetection", policy.outlier_detection
            if detection is None:
                expect(policy.rule, False, f"no outlier detection for {service.reference}", path=path)
                continue
            for field, value, wrong in (_slow(detection, mesh.profile), _toothless(detection, mesh, service, policy)):
                expect(policy.rule, not wrong, wrong, path=f"{path}.{field}", value=value)


def _slow(detection: OutlierDetection, profile: Profile) -> tuple[str, int | None, str]:
    """Why consecutive errors don't lead to an ejection in time, "" when they do; after the field and its value."""
    given = detection.consecutive_5xx_errors
    limits = (CONSECUTIVE if given is None else given, detection.consecutive_gateway_errors or 0)
    least = min((limit for limit in limits if limit > 0), default=0)
    rate, budget = profile.mesh.requests_per_endpoint_s, profile.recovery_budget_s
    wrong = ""
    if not least:
        wrong = "consecutive errors eject no endpoint: consecutive5xxErrors is 0"
    elif least / rate > budget:
        takes = f"{least} consecutive errors take {least / rate:g} s at {rate:g} requests/s per endpoint"
        wrong = f"{takes}, allowed are {budget:g} s"
    return "consecutive5xxErrors", given, wrong


def _toothless(
    detection: OutlierDetection, mesh: Mesh, service: Service, policy: Policy
) -> tuple[str, int | None, str]:
    """Why no endpoint can be ejected, "" when one can, or when there is only one or nobody knows how many; after the
    field and its value.
    """
    if mesh.snapshot.live:
        count = sum(pod.ready and _of(policy.subset, pod.labels) for pod in mesh.services.pods(service))
    else:
        workloads = [w for w in mesh.services.workloads(service) if _of(policy.subset, w.pod_labels)]
        count = sum(w.effective_replicas for w in workloads) if all(w.replicated for w in workloads) else 0
    given, healthy = detection.max_ejection_percent, detection.min_health_percent
    most = MOST_EJECTED if given is None else given
    if count > 1 and most * count < 100:
        wrong = f"{most} % of {count} endpoints (maxEjectionPercent) is less than one: none is ever ejected"
        return "maxEjectionPercent", given, wrong
    if count > 1 and (count - 1) * 100 < (healthy or 0) * count:
        left = f"fewer than {healthy} % (minHealthPercent) are left"
        return "minHealthPercent", healthy, f"with one of {count} ejected, {left}: all are used again"
    return "maxEjectionPercent", given, ""


def _of(subset: Subset | None, labels: dict[str, str]) -> bool:
    return subset is None or not subset.labels or subset.labels.items() <= labels.items()


@control(
    "ACC-27",
    "Every service of the mesh has limits on connections or requests",
    severity="medium",
    advice=True,
    cluster_wide=True,
    reason="Without limits, callers open more and more connections to a slow service, until both fail.",
    remedy="Set trafficPolicy.connectionPool: tcp.maxConnections, http.http1MaxPendingRequests or http2MaxRequests.",
    source="S3-8, S4-22, S4-24",
)
def test_connection_limits(mesh: Mesh, expect: Expect) -> None:
    """The services of ACC-26: some DestinationRule sets a connectionPool with tcp.maxConnections,
    http.http1MaxPendingRequests or http.http2MaxRequests, for the host, each of its portLevelSettings and each subset,
    inherited as in ACC-26. maxRequestsPerConnection and timeouts don't count: they limit how long a connection is used,
    not how many requests wait.
    """
    for service in mesh.called():
        policies = list(mesh.policies(service))
        expect(service, policies, "has no DestinationRule, so no limits", path="metadata.name")
        for policy in policies:
            pool = policy.connection_pool
            limited = pool is not None and pool.limited
            message = f"no limit on connections or requests to {service.reference}"
            expect(policy.rule, limited, message, path=f"{policy.path}.connectionPool")
