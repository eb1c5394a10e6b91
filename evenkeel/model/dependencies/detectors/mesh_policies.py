"""Infers calls from Istio policies that allow one particular workload to reach another."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from evenkeel.base.result.dependencies import Edge
from evenkeel.base.result.matrix import Strength
from evenkeel.kube.objects.istio import AuthorizationPolicy, Sidecar
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.snapshot.views.software import image_name
from evenkeel.kube.unstructured import mapping, mappings, text, texts
from evenkeel.model.dependencies.detections import Detection
from evenkeel.model.dependencies.inventory import Component, Inventory

MAX_WORKLOADS_PER_IDENTITY = 5
"""A service account or selector that covers more workloads than this says nothing about any one of them."""
GATEWAY_IMAGES = ("proxyv2", "auto")


def detect(inventory: Inventory) -> Iterator[Detection]:
    """Yield the edges that the egress hosts of Sidecars and the principals of AuthorizationPolicies show."""
    yield from _sidecar_edges(inventory)
    yield from _authorization_edges(inventory)


def _sidecar_edges(inventory: Inventory) -> Iterator[Edge]:
    """Yield an edge from each workload that a Sidecar selects to each Service among the Sidecar's egress hosts."""
    for sidecar in inventory.snapshot.list_objects(Sidecar):
        labels = {key: str(value) for key, value in mapping(sidecar.spec, "workloadSelector.labels").items()}
        clients = inventory.with_labels(sidecar.namespace, labels) if labels else []
        if len(clients) > MAX_WORKLOADS_PER_IDENTITY:
            continue
        for listener in mappings(sidecar.spec, "egress"):
            for host in texts(listener, "hosts"):
                named = inventory.services.resolve(host.rpartition("/")[2], sidecar.namespace)
                service = inventory.services.follow_aliases(named)
                if service is not None and service.name != "istiod":
                    yield from _edges(clients, service, f"{sidecar.reference}: spec.egress names {service.name}")


def _authorization_edges(inventory: Inventory) -> Iterator[Edge]:
    """Yield an edge from the workloads of each service account that a policy allows to the Services that it protects.

    The account `default`, and any that many workloads share, is skipped because it identifies no particular caller.
    """
    policies = [
        policy for policy in inventory.snapshot.list_objects(AuthorizationPolicy) if policy.typed_spec.action == "ALLOW"
    ]
    by_account: dict[tuple[str, str], list[Component]] = defaultdict(list)
    for component in inventory.components if policies else ():
        by_account[component.namespace, component.spec.effective_service_account].append(component)
    for policy in policies:
        services = _protected_services(inventory, policy)
        for namespace, account in _allowed_accounts(policy):
            clients = by_account.get((namespace, account), [])
            if account != "default" and len(clients) <= MAX_WORKLOADS_PER_IDENTITY:
                evidence = f"{policy.reference}: it allows the service account {namespace}/{account}"
                for service in services:
                    yield from _edges(clients, service, evidence)


def _protected_services(inventory: Inventory, policy: AuthorizationPolicy) -> list[Service]:
    """Return the Services that a policy protects: the main one of each workload that it selects, or its `targetRefs`.

    A workload's main Service is the one with the shortest name, preferring those that are not headless. A selector that
    covers too many Services says nothing about any of them, so the result is then empty.
    """
    spec = policy.typed_spec
    if spec.selector is None or not spec.selector.match_labels:
        targets = [
            reference
            for reference in (spec.target_ref, *(spec.target_refs or ()))
            if text(reference, "kind") == "Service"
        ]
        return inventory.services.existing((policy.namespace, text(target, "name")) for target in targets)
    selected = inventory.with_labels(policy.namespace, spec.selector.match_labels)
    main_services = [
        min(services, key=lambda service: (service.headless, len(service.name), service.name))
        for component in selected
        if (services := inventory.services_of(component))
    ]
    distinct = inventory.services.existing(service.key for service in main_services)
    return distinct if len(distinct) <= MAX_WORKLOADS_PER_IDENTITY else []


def _allowed_accounts(policy: AuthorizationPolicy) -> Iterator[tuple[str, str]]:
    """Yield the namespace and name of each service account that a rule names, as in `DOMAIN/ns/shop/sa/web`."""
    for rule in policy.typed_spec.rules or ():
        for entry in rule.from_ or ():
            for principal in entry.source.principals or ():
                namespace, _, account = principal.partition("/ns/")[2].partition("/sa/")
                yield namespace, account
            for name in entry.source.service_accounts or ():
                namespace, _, account = name.rpartition("/")
                yield namespace or policy.namespace, account


def _edges(clients: list[Component], service: Service, evidence: str) -> Iterator[Edge]:
    """Yield an edge from each client to the Service, except from the Service's own pods and from Istio's gateways."""
    for client in clients:
        images = [container.image for container in client.spec.containers or ()]
        if not client.is_behind(service) and not all(image_name(image) in GATEWAY_IMAGES for image in images):
            yield Edge(client.reference, service.reference, Strength.INFERRED, evidence)
