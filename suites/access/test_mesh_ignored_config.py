"""Configuration that Istio silently ignores: conflicting rules for one host, and unknown fields."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from difflib import get_close_matches
from types import UnionType
from typing import Any, Union, get_args, get_origin

import msgspec

from evenkeel.audit.access.mesh import qualified_host
from evenkeel.audit.fixtures import Expect, Mesh, Snapshot, View, control
from evenkeel.kube.objects.base import Model, Object, with_field_paths
from evenkeel.kube.objects.istio import (
    MESH_GATEWAY,
    AuthorizationPolicy,
    DestinationRule,
    PeerAuthentication,
    ServiceEntry,
    TypedResource,
    VirtualService,
)


@control(
    "ACC-25",
    "Each host has one VirtualService and one DestinationRule, or several that Istio can merge",
    severity="medium",
    cluster_wide=True,
    reason="If two rules for one host conflict, Istio silently ignores parts of them.",
    remedy="Merge them into one object for the host; move settings for a subset into that subset's trafficPolicy.",
)
def test_rules_for_a_host_do_not_conflict(mesh: Mesh, expect: Expect) -> None:
    """Objects in scope are grouped by fully qualified host. Istio merges the subsets of DestinationRules that have the
    same namespace, exportTo and workload selector, and uses the oldest trafficPolicy. So at most one of them may have a
    trafficPolicy, and no subset may occur twice. For traffic inside the mesh, each host may have only one
    VirtualService, because only the oldest takes effect. For a gateway, VirtualServices are merged in no defined order,
    so at most one may have a catch-all route (one without match).
    """
    groups: dict[tuple[Any, ...], list[DestinationRule]] = defaultdict(list)
    for rule in sorted(mesh.list_objects(DestinationRule), key=_creation_time):
        spec = rule.typed_spec
        selector = spec.workload_selector.match_labels if spec.workload_selector else None
        export_to = frozenset(spec.export_to or ["*"])
        host = qualified_host(spec.host, rule.namespace)
        groups[host, rule.namespace, frozenset((selector or {}).items()), export_to].append(rule)
    for (host, *_), rules in groups.items():
        _check_destination_rules(host, rules, expect)
    _check_virtual_services(mesh, expect)


def _creation_time(rule: Object) -> str:
    return rule.metadata.creation_timestamp or ""


def _check_destination_rules(host: str, rules: list[DestinationRule], expect: Expect) -> None:
    """Check that no rule repeats the trafficPolicy or a subset of an older one. `rules` has the oldest first."""
    policy_owner = ""
    earlier_names = set[str]()
    for rule in rules:
        spec = rule.typed_spec
        subset_names = {subset.name for subset in rule.typed_spec.subsets or ()}
        message = f"{policy_owner} already has a trafficPolicy for {host}: this one is ignored"
        conflicts = policy_owner and spec.traffic_policy is not None
        expect(rule, not conflicts, message, path="spec.trafficPolicy", value=spec.host)
        duplicates = sorted(earlier_names & subset_names)
        message = f"{rules[0].reference} already defines subset {', '.join(duplicates)} of {host}: this one is ignored"
        expect(rule, not duplicates, message, path="spec.subsets", value=duplicates)
        earlier_names |= subset_names
        if not policy_owner and spec.traffic_policy is not None:
            policy_owner = rule.reference


def _check_virtual_services(mesh: Mesh, expect: Expect) -> None:
    """Check that no VirtualService conflicts with an older one for the same host and gateway.

    For traffic inside the mesh, any two of them conflict. For a gateway, they conflict only if both have a route for
    all requests. One that is exported only to its own namespace is compared only with others like it in that namespace.
    """
    first_by_host: dict[tuple[str, str, str], VirtualService] = {}
    for virtual_service in sorted(mesh.list_objects(VirtualService), key=_creation_time):
        spec = virtual_service.typed_spec
        expect(virtual_service, True)
        private_namespace = virtual_service.namespace if spec.export_to == ["."] else ""
        has_catch_all = any(not http.match for http in spec.http or ())  # a route for all requests
        for gateway in spec.gateways or [MESH_GATEWAY]:
            is_mesh = gateway == MESH_GATEWAY
            qualified_gateway = gateway if is_mesh or "/" in gateway else f"{virtual_service.namespace}/{gateway}"
            if not is_mesh and not has_catch_all:
                continue  # Istio merges the routes for a gateway, so only catch-all routes conflict
            for host in spec.hosts or ():
                other = first_by_host.setdefault(
                    (qualified_host(host, virtual_service.namespace), qualified_gateway, private_namespace),
                    virtual_service,
                )
                consequence = "only the oldest takes effect" if is_mesh else "both have a route for all requests"
                message = f"{other.reference} also routes host {host} for gateway {gateway}: {consequence}"
                expect(virtual_service, other is virtual_service, message, path="spec.hosts", value=host)


CHECKED_KINDS: tuple[type[TypedResource[Any]], ...] = (
    VirtualService,
    DestinationRule,
    ServiceEntry,
    PeerAuthentication,
    AuthorizationPolicy,
)
DEPRECATED_FIELDS = {
    "consecutiveErrors": "consecutive5xxErrors",
    "mirrorPercent": "mirrorPercentage",
    "websocketUpgrade": "nothing (upgrades are always allowed)",
    "appendHeaders": "headers",
    "appendRequestHeaders": "headers.request",
    "appendResponseHeaders": "headers.response",
    "removeResponseHeaders": "headers.response.remove",
    "allowOrigin": "allowOrigins",
    "warmupDurationSecs": "warmup",
}
"""The replacement for each deprecated or removed field."""
DEPRECATED_VALUES = {("simple", "LEAST_CONN"): "LEAST_REQUEST"}

UNCHECKED_KINDS = frozenset({"Sidecar", "WorkloadEntry", "WorkloadGroup", "ProxyConfig", "WasmPlugin", "Telemetry"})
"""Istio's kinds that no control reads."""
REMOVED_KINDS = {
    "Policy": "PeerAuthentication and RequestAuthentication",
    "MeshPolicy": "a PeerAuthentication in the root namespace",
    "ServiceRole": "AuthorizationPolicy",
    "ServiceRoleBinding": "AuthorizationPolicy",
    "RbacConfig": "AuthorizationPolicy",
    "ClusterRbacConfig": "AuthorizationPolicy",
    "MeshConfig": "meshConfig of the installation (IstioOperator, Helm values), or ConfigMap istio",
}


@control(
    "ACC-32",
    "Istio's objects use no removed, deprecated or unknown field or kind",
    severity="low",
    advice=True,
    reason="The API server drops unknown fields without an error, so the intended policy has no effect.",
    remedy="Use the replacement that the message names; look up unknown fields in the reference of your Istio version.",
)
def test_no_deprecated_or_unknown_istio_fields(view: View, snapshot: Snapshot, expect: Expect) -> None:
    """VirtualServices, DestinationRules, ServiceEntries, PeerAuthentications and AuthorizationPolicies in scope must
    not use a field or value that has been replaced, such as consecutiveErrors, mirrorPercent or LEAST_CONN. Manifests
    must also not use a field that Istio's API doesn't have (a cluster has already dropped those), or a kind that
    Istio's API groups don't have, such as MeshConfig. An unknown kind or a misspelt field is never only advice, because
    the configuration has no effect. Any other unknown field is advice, because it may be newer than Evenkeel.
    """
    for kind in CHECKED_KINDS:
        for resource in view.list_objects(kind):
            expect(resource, True)
            for path, value, replacement in _deprecated_fields(resource.spec, "spec"):
                expect(
                    resource,
                    False,
                    f"sets a field that Istio has deprecated or removed; use {replacement}",
                    path=path,
                    value=value,
                )
            if snapshot.live:
                continue  # the API server has already dropped unknown fields
            for path, is_misspelt in _unknown_fields(resource.spec, kind.spec_type, "spec"):
                expect(resource, False, "sets a field that Istio does not define", path=path, broken=is_misspelt)
    for other in snapshot.other_objects:
        group = other.api_version.rpartition("/")[0]
        if group.endswith(".istio.io") and other.kind not in UNCHECKED_KINDS:
            replacement = f"; use {REMOVED_KINDS[other.kind]}" if other.kind in REMOVED_KINDS else ""
            message = f"Istio has no kind {other.kind}{replacement}"
            expect(other, False, message, path="kind", value=other.kind, broken=True)


def _deprecated_fields(raw: Any, path: str) -> Iterator[tuple[str, Any, str]]:
    """Yield the path, value and replacement of every deprecated field or value."""
    if isinstance(raw, dict):
        for key, value in raw.items():
            replacement = DEPRECATED_FIELDS.get(key) or (
                DEPRECATED_VALUES.get((key, value)) if isinstance(value, str) else None
            )
            if replacement:
                yield f"{path}.{key}", value, replacement
            else:
                yield from _deprecated_fields(value, f"{path}.{key}")
    elif isinstance(raw, list):
        for item_path, item in with_field_paths(path, raw):
            yield from _deprecated_fields(item, item_path)


def _unknown_fields(raw: Any, schema: Any, path: str) -> Iterator[tuple[str, bool]]:
    """Yield the path of each field that is not in `schema`, and whether it looks misspelt.

    A field looks misspelt if its name is close to that of a schema field which is not set. A free-form mapping accepts
    every field.
    """
    if get_origin(schema) in (Union, UnionType):
        schema = next((item for item in get_args(schema) if item is not type(None)), Any)
    if get_origin(schema) is list and isinstance(raw, list):
        for item_path, item in with_field_paths(path, raw):
            yield from _unknown_fields(item, get_args(schema)[0], item_path)
    elif isinstance(schema, type) and issubclass(schema, Model) and isinstance(raw, dict):
        field_types = {field.encode_name: field.type for field in msgspec.structs.fields(schema)}
        for key, value in raw.items():
            if key in field_types:
                yield from _unknown_fields(value, field_types[key], f"{path}.{key}")
            elif key not in DEPRECATED_FIELDS:
                yield f"{path}.{key}", bool(get_close_matches(str(key), field_types.keys() - raw.keys(), cutoff=0.85))
