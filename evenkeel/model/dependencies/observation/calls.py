"""Turns an observed call into an edge, in the same way for every source."""

from __future__ import annotations

import re
from collections.abc import Iterator

from evenkeel.base.result.dependencies import Edge
from evenkeel.base.result.matrix import Strength
from evenkeel.kube.objects.networking import Service
from evenkeel.model.dependencies.detections import Gap
from evenkeel.model.dependencies.inventory import Component, Inventory

WORKLOAD_KINDS = ("Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "ReplicationController", "CronJob", "Job")
MESH_CONTROL_PLANES = ("istiod", "linkerd-dst", "linkerd-identity", "linkerd-policy")
"""How the names of a mesh's control plane begin. Sidecars stay connected to it, but keep serving without it."""

UNKNOWN_PORT = "these observed dependencies outside the cluster stay up, and their ports are unknown"

_ADDRESS = re.compile(r"[a-z0-9]([a-z0-9._-]{0,251}[a-z0-9])?(:\d{1,5})?", re.IGNORECASE)


def call_edge(caller: Component, target: Service | Component | str, evidence: str) -> Iterator[Edge | Gap]:
    """Yield the edge of a call to a Service, a workload or an external address; none for a call among peers.

    Traffic does not show whether the caller can do without the target, so the strength is `inferred` unless it is
    the configuration of a sidecar. An external host without a port is a gap, as no fault can block it.
    """
    if target is caller or (isinstance(target, Service) and caller.is_behind(target)):
        return
    if isinstance(target, str) and ":" not in target:
        yield Gap(UNKNOWN_PORT, f"{caller.reference} on {target}")
        return
    reference = target if isinstance(target, str) else target.reference
    if reference.rpartition("/")[2].startswith(MESH_CONTROL_PLANES):
        yield Edge(caller.reference, reference, Strength.SOFT, f"{evidence} (the mesh's control plane)")
    else:
        yield Edge(caller.reference, reference, Strength.INFERRED, evidence)


def find_workload(inventory: Inventory, namespace: str, name: str) -> Component | None:
    """Return the workload, or the pod without one, that a metric names without its kind."""
    references = (f"{kind} {namespace}/{name}" for kind in (*WORKLOAD_KINDS, "Pod"))
    return next(filter(None, map(inventory.by_reference.get, references)), None)


def is_address(label: str) -> bool:
    """Return whether a label's value is a plain name or `host:port`. Anything else may hold a secret."""
    return _ADDRESS.fullmatch(label) is not None


def printable(label: str) -> str:
    """Return a label's value if it may be quoted, and otherwise a placeholder."""
    return label if is_address(label) else "(not a name)"
