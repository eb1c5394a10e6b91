"""Finds the admission webhooks that must be available to create a workload's pods. Running pods don't need them."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from itertools import islice

from evenkeel.base.result.dependencies import Edge
from evenkeel.base.result.matrix import Strength
from evenkeel.kube import selectors
from evenkeel.kube.snapshot.views.webhooks import all_webhooks, intercepts_pod_creation, selects_namespace
from evenkeel.model.dependencies.detections import Detection
from evenkeel.model.dependencies.inventory import Component, Inventory

MAX_WORKLOADS_PER_WEBHOOK = 100
"""A webhook that intercepts more workloads is part of the platform, like DNS, and its edges would hide all others."""


def detect(inventory: Inventory) -> Iterator[Detection]:
    """Yield a soft edge from each workload to the Service of each webhook that fails closed on its pods.

    A webhook that intercepts more than `MAX_WORKLOADS_PER_WEBHOOK` workloads gets no edges, because they would hide all
    others.
    """
    snapshot = inventory.snapshot
    by_namespace: dict[str, list[Component]] = defaultdict(list)
    for component in inventory.components:
        if component.serves:
            by_namespace[component.namespace].append(component)
    for configuration, path, webhook in all_webhooks(snapshot):
        reference = webhook.client_config.service
        service = inventory.services.by_key.get(reference.key) if reference is not None else None
        if service is None or webhook.failure_policy != "Fail" or not intercepts_pod_creation(webhook):
            continue
        intercepted = (
            component
            for namespace, components in by_namespace.items()
            if selects_namespace(webhook, namespace, snapshot)
            for component in components
            if selectors.matches_or_absent(webhook.object_selector, component.pod_labels)
            and not component.is_behind(service)
        )
        dependents = list(islice(intercepted, MAX_WORKLOADS_PER_WEBHOOK + 1))
        if len(dependents) <= MAX_WORKLOADS_PER_WEBHOOK:
            evidence = f"{configuration.reference}: {path} (needed to create its pods)"
            yield from (
                Edge(dependent.reference, service.reference, Strength.SOFT, evidence) for dependent in dependents
            )
