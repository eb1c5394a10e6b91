"""Reads the dependencies that annotations and the profile declare, and lets them override the detected ones."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from evenkeel.base.profile import Profile
from evenkeel.base.result.dependencies import Edge
from evenkeel.base.result.matrix import Strength
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.networking import Service
from evenkeel.model.dependencies.detections import Gap
from evenkeel.model.dependencies.inventory import Component, Inventory

ANNOTATION = "evenkeel.dev/depends-on"
STRENGTHS = {"hard": Strength.HARD, "soft": Strength.SOFT, "none": None}
WORKLOAD_KINDS = ("Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "ReplicationController")
ROUTE_KINDS = ("Ingress", "Route", "VirtualService", "HTTPProxy")
"""How the kinds of routes end. Declaring a route as `none` says that no pod of the cluster serves it."""
INVALID_ENTRY = f"entries of {ANNOTATION} were ignored; write [NAMESPACE/]NAME=hard, soft or none"
UNKNOWN_TARGET = f"entries of {ANNOTATION} name no Service or workload; correct or remove them"
UNKNOWN_IN_PROFILE = "the policy's dependencies name no Service or workload; correct or remove them"

_ENTRY = re.compile(r"((?:[A-Z][A-Za-z]++ )?(?:[a-z0-9-]++/)?[a-z0-9.-]++)(?: *+= *+(hard|soft|none))?")


class Declaration(NamedTuple):
    """A declared dependency on the object with the reference `target`. The strength is None for `none`."""

    source: Service | Component
    target: str
    strength: Strength | None
    evidence: str


def from_annotations(inventory: Inventory) -> Iterator[Declaration | Gap]:
    """Yield the declarations of Services, workloads and pod templates, in that order, and a gap for each bad one."""
    for service in inventory.services.by_key.values():
        if ANNOTATION in service.annotations:
            yield from _parse(inventory, service, service, service.annotations[ANNOTATION])
    for component in inventory.components:
        for metadata in (component.object.metadata, component.pod_metadata):
            if metadata.annotations and ANNOTATION in metadata.annotations:
                yield from _parse(inventory, component, component.object, metadata.annotations[ANNOTATION])


def from_profile(inventory: Inventory, profile: Profile) -> Iterator[Declaration | Gap]:
    """Yield the policy's declarations, and a gap for each name that does not exist."""
    for source_name, strengths in profile.dependencies.items():
        source = _find(inventory, source_name)
        if source is None:
            yield Gap(UNKNOWN_IN_PROFILE, source_name)
            continue
        for target_name, strength in strengths.items():
            if target := resolve(inventory, target_name, strength):
                yield Declaration(source, target, STRENGTHS[strength], f"profile: dependencies.{source_name}")
            else:
                yield Gap(UNKNOWN_IN_PROFILE, target_name, _unresolved(source, target_name, strength))


def apply(inventory: Inventory, edges: Sequence[Edge], declarations: Iterable[Declaration]) -> list[Edge]:
    """Return the edges after each declaration has replaced the edges from its source to its target.

    A later declaration overrides an earlier one. A declaration whose source is a Service also applies to the workloads
    behind that Service, and the other way round. A declaration of `none` only removes edges.
    """
    by_ends: dict[tuple[str, str], list[Edge]] = defaultdict(list)
    for edge in edges:
        by_ends[edge.source, edge.target].append(edge)
    for source, target, strength, evidence in declarations:
        components = inventory.behind(source) if isinstance(source, Service) else [source]
        services = [source] if isinstance(source, Service) else inventory.services_of(source)
        workload_references = [component.reference for component in components]
        sources = workload_references + [service.reference for service in services]
        removed = [
            edge for reference in sources if reference != target for edge in by_ends.pop((reference, target), ())
        ]
        if strength is None:
            continue
        # The new edges start at the workloads. They start at a Service only if no workload is behind it.
        declared = [Edge(reference, target, strength, evidence) for reference in workload_references or sources]
        for edge in _replacements(removed, declared):
            if edge.source != target:
                by_ends[edge.source, target].append(edge)
    return [edge for between in by_ends.values() for edge in between]


def _replacements(removed: Sequence[Edge], declared: Sequence[Edge]) -> list[Edge]:
    """Return the edges that replace the `removed` ones between the same source and target after a declaration.

    They have the declared strength and evidence, but keep what was detected: the addresses that are called, and a
    restriction to requests from outside or to particular pods. Edges that only say what a pod needs in order to start
    (`at_start`) are kept unchanged.
    """
    at_start = [edge for edge in removed if edge.at_start]
    detected = [edge for edge in removed if not edge.at_start]
    # If every detected edge is restricted, keep those edges, so that the declaration does not widen the dependency.
    if detected and all(edge.external_only or edge.target_labels for edge in detected):
        declared = [replace(edge, strength=declared[0].strength, evidence=declared[0].evidence) for edge in detected]
    else:
        calls = {edge.source: edge.calls for edge in detected if edge.calls}
        declared = [replace(edge, calls=calls.get(edge.source, ())) for edge in declared]
    return [*declared, *at_start]


def _parse(inventory: Inventory, source: Service | Component, obj: Object, value: str) -> Iterator[Declaration | Gap]:
    """Yield a declaration for each entry in the annotation `value` of `obj`, or a gap if it is invalid or unknown."""
    entries = [entry.strip() for entry in re.split("[,\n]", value) if entry.strip()]
    for number, entry in enumerate(entries, 1):
        # The entry is not quoted, because an annotation is free text.
        place = f"entry {number} on {obj.reference}"
        match = _ENTRY.fullmatch(entry)
        if match is None:
            yield Gap(INVALID_ENTRY, place)
        elif target := resolve(inventory, match[1], match[2] or "hard", obj.namespace):
            evidence = f"{obj.reference}: annotation {ANNOTATION}"
            yield Declaration(source, target, STRENGTHS[match[2] or "hard"], evidence)
        else:
            yield Gap(UNKNOWN_TARGET, place, _unresolved(source, f"{ANNOTATION} {place}", match[2] or "hard"))


def _unresolved(source: Service | Component, target: str, strength: str) -> tuple[Edge, ...]:
    edge = Edge(source.reference, target, Strength.HARD, "no Service or workload has that name")
    return (edge,) if strength == "hard" else ()


def resolve(inventory: Inventory, name: str, strength: str, default_namespace: str = "") -> str:
    """Return the reference of a declaration's target, or an empty string if there is none.

    A route, such as an Ingress, can only be declared as `none`. Its name is then accepted without being looked up.
    """
    kind, _, path = name.rpartition(" ")
    if strength == "none" and kind.endswith(ROUTE_KINDS):
        return name if "/" in path else f"{kind} {default_namespace}/{path}"
    target = _find(inventory, name, default_namespace)
    return target.reference if target is not None else ""


def _find(inventory: Inventory, name: str, default_namespace: str = "") -> Service | Component | None:
    """Return the object that `[Kind ][namespace/]name` means. Without a kind, a Service is preferred to a workload."""
    kind, _, path = name.rpartition(" ")
    namespace, _, name = path.rpartition("/")
    namespace = namespace or default_namespace
    service = inventory.services.by_key.get((namespace, name))
    if service is not None and kind in ("", "Service"):
        return inventory.services.follow_aliases(service) or service
    components: Mapping[str, Component] = inventory.by_reference
    references = (f"{candidate_kind} {namespace}/{name}" for candidate_kind in ([kind] if kind else WORKLOAD_KINDS))
    return next((components[reference] for reference in references if reference in components), None)
