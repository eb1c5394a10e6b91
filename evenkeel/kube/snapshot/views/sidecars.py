"""Finds signs that pods get more containers on admission than their manifests show."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping

from evenkeel.kube.objects.cluster import Namespace
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.workloads import all_workloads

_INJECTION_KEY = re.compile(r"inject|^istio\.io/rev$|^dapr\.io/enabled$")
_SWITCHED_OFF = ("false", "disabled")
_SIDECAR_PORT = re.compile(r"(^|-)(envoy|istio|linkerd|dapr|kuma)($|-)")


def may_be_injected_port(snapshot: Snapshot, namespaces: Collection[str] | None, port_name: str) -> bool:
    """Return whether an injected sidecar may declare the port for pods in these namespaces (None stands for all).

    The signs are the port's name, and a label or annotation that asks for injection on a namespace or a pod template.
    The result is false for a cluster, whose pods show their sidecars.

    Source: Istio documentation, "Installing the Sidecar"; Linkerd documentation, "Automatic Proxy Injection".
    """
    if snapshot.live:
        return False
    injected = snapshot.derive(_namespaces_with_injection)
    has_injection = bool(injected) if namespaces is None else not injected.isdisjoint(namespaces)
    return has_injection or _SIDECAR_PORT.search(port_name) is not None


def _namespaces_with_injection(snapshot: Snapshot) -> set[str]:
    marked = [(each.name, each.labels | each.annotations) for each in snapshot.list_objects(Namespace)]
    workloads = snapshot.derive(all_workloads)
    marked += [
        (each.namespace, {**each.pod_labels, **(each.template.metadata.annotations or {})}) for each in workloads
    ]
    return {namespace for namespace, marks in marked if _asks_for_injection(marks)}


def _asks_for_injection(marks: Mapping[str, str]) -> bool:
    return any(_INJECTION_KEY.search(key) and value not in _SWITCHED_OFF for key, value in marks.items())
