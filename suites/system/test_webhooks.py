"""Admission webhooks: the API server waits for them, so their failure blocks changes to the cluster."""

from __future__ import annotations

from collections import defaultdict

from evenkeel.audit import thresholds
from evenkeel.audit.fixtures import Expect, Services, Snapshot, control
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.extension import Webhook
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.snapshot.views.webhooks import all_webhooks, selects_any_pod, selects_namespace

CRITICAL_API_GROUPS = frozenset({"", "apps", "batch", "coordination.k8s.io", "discovery.k8s.io", "*"})
"""The API groups that keep a cluster running. A webhook for an operator's own kinds blocks nothing else."""
SYSTEM_NAMESPACE = "kube-system"
SERVICE_PATH = "webhooks[].clientConfig.service"


@control(
    "SYS-23",
    "Webhooks with failurePolicy Fail are redundant, time out quickly, and exclude kube-system and their namespace",
    severity="high",
    reason="While such a webhook is down, the objects that it checks can't be created. If it checks pods, not even "
    "its own pods can start again.",
    remedy="Run two replicas on two nodes, set timeoutSeconds to 10 or less, exclude kube-system and the webhook's own "
    "namespace with namespaceSelector, or use failurePolicy Ignore if objects may skip the webhook.",
    source="F-24; Kubernetes: Admission Webhook Good Practices",
)
def test_fail_closed_webhooks_are_safe(snapshot: Snapshot, services: Services, expect: Expect) -> None:
    """This control checks each webhook with failurePolicy Fail (the default). Its timeoutSeconds (10 by default) must
    be at most 10. If its rules match core (other than Namespaces), apps, batch, Lease or EndpointSlice objects, its
    namespaceSelector must exclude kube-system and its own namespace, by kubernetes.io/metadata.name or by the
    namespaces' labels where they are known. An objectSelector that selects no pod in those namespaces is accepted too;
    other objectSelectors and matchConditions make the result unknown. On a cluster, its Service must have two or more
    Ready endpoints on different nodes. In manifests, the workloads behind its Service must have two or more replicas,
    and a missing workload is unknown. The redundancy of a URL outside the cluster can't be checked. A long timeout is
    advice for a webhook that matches none of the objects above.
    """
    webhooks_by_service: dict[tuple[str, str], list[tuple[Object, str]]] = defaultdict(list)
    for configuration, path, webhook in snapshot.derive(all_webhooks):
        if webhook.failure_policy != "Fail":
            continue
        seconds = webhook.timeout_seconds
        limit_s = thresholds.MAX_WEBHOOK_TIMEOUT_S
        message = f"the API server waits up to {seconds} s for webhook {webhook.name}, the limit is {limit_s} s"
        is_critical = _intercepts_critical_resources(webhook)
        field = f"{path}.timeoutSeconds"
        expect(configuration, seconds <= limit_s, message, path=field, value=seconds, minor=not is_critical)
        if is_critical:
            _check_excluded_namespaces(configuration, f"{path}.namespaceSelector", webhook, snapshot, expect)
        service = webhook.client_config.service
        if service is None:
            detail = f"{webhook.name} is outside the cluster, so its redundancy was not checked"
            expect.note(f"{configuration.reference}: {detail}")
        else:
            webhooks_by_service[service.key].append((configuration, webhook.name))
    check_redundancy = _check_ready_endpoints if snapshot.live else _check_replicas
    for key, webhooks in webhooks_by_service.items():  # once for each Service, however many webhooks use it
        first_configuration, first_name = webhooks[0]
        names = f"{first_name} and {len(webhooks) - 1} more" if len(webhooks) > 1 else first_name
        check_redundancy(first_configuration, names, services.get_or_empty(*key), services, expect)


def _intercepts_critical_resources(webhook: Webhook) -> bool:
    """Return whether the webhook intercepts critical resources. Blocking new Namespaces stops no running workload."""
    return any(
        CRITICAL_API_GROUPS.intersection(rule.api_groups or ())
        and any(resource.partition("/")[0] != "namespaces" for resource in rule.resources or ())
        for rule in webhook.rules or ()
    )


def _check_excluded_namespaces(
    configuration: Object, path: str, webhook: Webhook, snapshot: Snapshot, expect: Expect
) -> None:
    """Check that the webhook excludes kube-system and its own namespace.

    The namespaceSelector can exclude a namespace. For a webhook on pods only, so can an objectSelector that matches
    none of the known pods there. Otherwise, a webhook with matchConditions or an objectSelector is unknown.
    """
    service = webhook.client_config.service
    must_exclude = sorted({SYSTEM_NAMESPACE, service.namespace if service is not None else SYSTEM_NAMESPACE})
    intercepted = [namespace for namespace in must_exclude if selects_namespace(webhook, namespace, snapshot)]
    if webhook.object_selector and all(set(rule.resources or ()) == {"pods"} for rule in webhook.rules or ()):
        # `selects_any_pod` returns None if no pod of the namespace is known, which does not prove an exclusion.
        intercepted = [
            namespace for namespace in intercepted if selects_any_pod(webhook, namespace, snapshot) is not False
        ]
    names = " and ".join(intercepted)
    if intercepted and (webhook.match_conditions or webhook.object_selector):
        expect.uncertain(
            configuration,
            "can't tell whether the matchConditions or objectSelector "
            f"of webhook {webhook.name} exclude the pods in {names}",
        )
    else:
        message = f"webhook {webhook.name}: its namespaceSelector does not exclude {names}"
        expect(configuration, not intercepted, message, path=path, value=intercepted)


def _check_ready_endpoints(
    configuration: Object, names: str, service: Service, services: Services, expect: Expect
) -> None:
    """Check that the Service of the webhooks `names` has two or more Ready endpoints that are not all on one node."""
    endpoints = services.ready_endpoints(service)
    service_name = "/".join(service.key)
    message = f"webhook {names} has {len(endpoints)} Ready endpoint(s) behind Service {service_name}, wanted 2"
    if expect(configuration, len(endpoints) >= 2, message, path=SERVICE_PATH, value=sorted(endpoints)):
        nodes = sorted({endpoint.node_name for endpoint in endpoints.values() if endpoint.node_name})
        message = f"webhook {names}: all endpoints of Service {service_name} are on {', '.join(nodes)}"
        expect(configuration, len(nodes) != 1, message, path=SERVICE_PATH, value=nodes)


def _check_replicas(configuration: Object, names: str, service: Service, services: Services, expect: Expect) -> None:
    """Check the replicas behind the Service, since manifests have no endpoints. The finding is on the workload."""
    backends = services.workloads(service)
    if not backends:
        service_name = "/".join(service.key)
        expect.uncertain(
            configuration, f"webhook {names}: these manifests have no workload behind Service {service_name}"
        )
        return
    count = sum(workload.effective_replicas for workload in backends)
    enough = count >= 2 or any(workload.kind == "DaemonSet" for workload in backends)
    path, value = backends[0].replicas_evidence
    message = f"has {count} replica(s) to serve webhook {names}, wanted 2"
    expect(backends[0], enough, message, path=path, value=value, same_as="APP-01")
