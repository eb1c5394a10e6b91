"""What Istio silently ignores: rules for one host that it can't merge, and fields that it doesn't know."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from types import UnionType
from typing import Any, Union, get_args, get_origin

import msgspec

from evenkeel.audit.access.mesh import MESH, full
from evenkeel.audit.nouns import Expect, Mesh, Snapshot, View, control
from evenkeel.kube.objects.base import Model, Object, numbered
from evenkeel.kube.objects.istio import (
    AuthorizationPolicy,
    DestinationRule,
    PeerAuthentication,
    ServiceEntry,
    Strict,
    VirtualService,
)


@control(
    "ACC-25",
    "Each host has one VirtualService and one DestinationRule, or several that Istio can merge",
    severity="medium",
    cluster_wide=True,
    reason="If two rules for one host conflict, Istio silently ignores parts of them.",
    remedy="Merge them into one object for the host; move settings for a subset into that subset's trafficPolicy.",
    source="S3-9",
)
def test_one_rule_for_a_host(mesh: Mesh, expect: Expect) -> None:
    """By full host name, in scope. DestinationRules of one namespace with the same exportTo and workload selector:
    Istio joins their subsets and takes the oldest's trafficPolicy, so at most one may have a trafficPolicy and no
    subset may occur twice. For calls between services, each host has one VirtualService, since only the oldest takes
    effect. For a gateway they are merged in no defined order, so at most one may have a route for everything (without
    match).
    """
    groups: dict[tuple[Any, ...], list[DestinationRule]] = defaultdict(list)
    for rule in sorted(mesh.of(DestinationRule), key=_age):
        declared = rule.declared
        chosen = declared.workload_selector.match_labels if declared.workload_selector else None
        shown = frozenset(declared.export_to or ["*"])
        host = full(declared.host, rule.namespace)
        groups[host, rule.namespace, frozenset((chosen or {}).items()), shown].append(rule)
    for (host, *_), rules in groups.items():
        _merge(host, rules, expect)
    _one_virtual_service(mesh, expect)


def _age(rule: Object) -> str:
    return rule.metadata.creation_timestamp or ""


def _merge(host: str, rules: list[DestinationRule], expect: Expect) -> None:
    ruling, names = "", set[str]()
    for rule in rules:
        declared, own = rule.declared, {s.name for s in rule.declared.subsets or ()}
        message = f"{ruling} already has a trafficPolicy for {host}: this one is ignored"
        clash = ruling and declared.traffic_policy is not None
        expect(rule, not clash, message, path="spec.trafficPolicy", value=declared.host)
        twice = sorted(names & own)
        message = f"{rules[0].reference} already defines subset {', '.join(twice)} of {host}: this one is ignored"
        expect(rule, not twice, message, path="spec.subsets", value=twice)
        names |= own
        if not ruling and declared.traffic_policy is not None:
            ruling = rule.reference


def _one_virtual_service(mesh: Mesh, expect: Expect) -> None:
    taken: dict[tuple[str, str, str], VirtualService] = {}
    for virtual in sorted(mesh.of(VirtualService), key=_age):
        declared = virtual.declared
        expect(virtual, True)
        own = virtual.namespace if declared.export_to == ["."] else ""
        takes_all = any(not http.match for http in declared.http or ())
        for gateway in declared.gateways or [MESH]:
            inside = gateway == MESH
            place = gateway if inside or "/" in gateway else f"{virtual.namespace}/{gateway}"
            for host in declared.hosts or () if inside or takes_all else ():
                other = taken.setdefault((full(host, virtual.namespace), place, own), virtual)
                both = "only the oldest takes effect" if inside else "both have a route for all requests"
                message = f"{other.reference} also has {host} for {gateway}: {both}"
                expect(virtual, other is virtual, message, path="spec.hosts", value=host)


READ: tuple[type[Strict[Any]], ...] = (
    VirtualService,
    DestinationRule,
    ServiceEntry,
    PeerAuthentication,
    AuthorizationPolicy,
)
OLD_FIELDS = {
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
"""By name, and what to write instead."""
OLD_VALUES = {("simple", "LEAST_CONN"): "LEAST_REQUEST"}

OTHER_KINDS = frozenset({"Sidecar", "WorkloadEntry", "WorkloadGroup", "ProxyConfig", "WasmPlugin", "Telemetry"})
"""Istio's kinds that no control reads."""
OLD_KINDS = {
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
    source="S3-12, S3-26",
)
def test_known_fields(view: View, snapshot: Snapshot, expect: Expect) -> None:
    """VirtualServices, DestinationRules, ServiceEntries, PeerAuthentications and AuthorizationPolicies in scope: they
    use no field or value that has been replaced (consecutiveErrors, mirrorPercent, LEAST_CONN …). In manifests they
    also use no field that Istio's API doesn't have (a cluster has already dropped those), and no kind that Istio's API
    groups don't have, such as MeshConfig.
    """
    for kind in READ:
        for each in view.of(kind):
            expect(each, True)
            for path, value, instead in _old(each.spec, "spec"):
                expect(each, False, f"is deprecated or removed; use {instead}", path=path, value=value)
            for path in _strangers(each.spec, kind.shape, "spec") if not snapshot.live else ():
                expect(each, False, "Istio has no such field", path=path)
    for other in snapshot.others:
        group = other.api_version.rpartition("/")[0]
        if group.endswith(".istio.io") and other.kind not in OTHER_KINDS:
            instead = f"; use {OLD_KINDS[other.kind]}" if other.kind in OLD_KINDS else ""
            expect(other, False, f"Istio has no kind {other.kind}{instead}", path="kind", value=other.kind)


def _old(raw: Any, path: str) -> Iterator[tuple[str, Any, str]]:
    """Path, value and successor of every field or value that has one."""
    if isinstance(raw, dict):
        for key, value in raw.items():
            instead = OLD_FIELDS.get(key) or (OLD_VALUES.get((key, value)) if isinstance(value, str) else None)
            if instead:
                yield f"{path}.{key}", value, instead
            else:
                yield from _old(value, f"{path}.{key}")
    elif isinstance(raw, list):
        for place, each in numbered(path, raw):
            yield from _old(each, place)


def _strangers(raw: Any, shape: Any, path: str) -> Iterator[str]:
    """Paths of the fields that a shape does not have. Where the shape is a free mapping, everything is known."""
    if get_origin(shape) in (Union, UnionType):
        shape = next((each for each in get_args(shape) if each is not type(None)), Any)
    if get_origin(shape) is list and isinstance(raw, list):
        for place, each in numbered(path, raw):
            yield from _strangers(each, get_args(shape)[0], place)
    elif isinstance(shape, type) and issubclass(shape, Model) and isinstance(raw, dict):
        known = {field.encode_name: field.type for field in msgspec.structs.fields(shape)}
        for key, value in raw.items():
            if key in known:
                yield from _strangers(value, known[key], f"{path}.{key}")
            elif key not in OLD_FIELDS:
                yield f"{path}.{key}"
