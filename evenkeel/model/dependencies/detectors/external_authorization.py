"""Finds the Services that a proxy asks to authorize each request before it forwards the request."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from evenkeel.base.result.dependencies import Edge
from evenkeel.base.result.matrix import Strength
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.objects.istio import AuthorizationPolicy
from evenkeel.kube.objects.networking import Ingress, Service
from evenkeel.kube.unstructured import get_nested, mapping, mappings, parse_embedded_yaml, text
from evenkeel.model.dependencies.detections import Detection
from evenkeel.model.dependencies.inventory import Inventory
from evenkeel.model.dependencies.route_backends import ingress_backends

AUTH_URL_ANNOTATION = "nginx.ingress.kubernetes.io/auth-url"
_URL_HOST = re.compile(r"https?://(?:[^/@]*+@)?([\w.-]++)")


def detect(inventory: Inventory) -> Iterator[Detection]:
    """Yield the edges that ingress-nginx's `auth-url` and Istio's CUSTOM AuthorizationPolicies show."""
    yield from _ingress_edges(inventory)
    yield from _istio_edges(inventory)


def _ingress_edges(inventory: Inventory) -> Iterator[Edge]:
    for ingress in inventory.snapshot.list_objects(Ingress):
        url = _URL_HOST.match(ingress.annotations.get(AUTH_URL_ANNOTATION, ""))
        authorizer = _service(inventory, url[1], ingress.namespace) if url else None
        if authorizer is not None:
            evidence = f"{ingress.reference}: annotation {AUTH_URL_ANNOTATION}"
            for backend in ingress_backends(ingress, inventory.services):
                yield Edge(backend.reference, authorizer.reference, Strength.HARD, evidence, external_only=True)


def _istio_edges(inventory: Inventory) -> Iterator[Edge]:
    """Yield an edge from each workload to the external authorizer that its AuthorizationPolicy names.

    The edges are never hard, because a policy may cover only some requests.

    Source: Istio documentation, "External Authorization".
    """
    for policy, provider, authorizer in known_authorizers(inventory):
        strength = Strength.SOFT if get_nested(provider, "failOpen") is True else Strength.INFERRED
        labels = policy.typed_spec.selector.match_labels if policy.typed_spec.selector else None
        for component in inventory.with_labels(policy.namespace, labels or {}):
            if not component.is_behind(authorizer):
                yield Edge(component.reference, authorizer.reference, strength, f"{policy.reference}: spec.provider")


def known_authorizers(inventory: Inventory) -> Iterator[tuple[AuthorizationPolicy, dict[str, Any], Service]]:
    """Yield each CUSTOM policy for which the input shows the pods and the authorizer, with the provider's settings."""
    policies = [policy for policy in inventory.snapshot.list_objects(AuthorizationPolicy) if policy.typed_spec.provider]
    providers = dict(_extension_providers(inventory)) if policies else {}
    for policy in policies:
        provider = providers.get(text(policy.typed_spec.provider, "name"), {})
        authorizer = _service(inventory, text(provider, "service").rpartition("/")[2], policy.namespace)
        if authorizer is not None and not (policy.typed_spec.target_ref or policy.typed_spec.target_refs):
            yield policy, provider, authorizer


def _extension_providers(inventory: Inventory) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yield the name and the settings of each authorization provider in Istio's mesh configuration."""
    for config_map in inventory.snapshot.list_objects(ConfigMap):
        if config_map.name.partition("-")[0] == "istio":
            for mesh_config in parse_embedded_yaml((config_map.data or {}).get("mesh", "")):
                for provider in mappings(mesh_config, "extensionProviders"):
                    settings = mapping(provider, "envoyExtAuthzGrpc") or mapping(provider, "envoyExtAuthzHttp")
                    yield text(provider, "name"), settings


def _service(inventory: Inventory, host: str, namespace: str) -> Service | None:
    return inventory.services.follow_aliases(inventory.services.resolve(host.lower().rstrip("."), namespace))
