"""Finds signs that pods get more containers on admission than their manifests show."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping

from evenkeel.kube.objects.base import Metadata
from evenkeel.kube.objects.cluster import Namespace
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.workloads import all_workloads

SIDECAR_INJECT_KEY = "sidecar.istio.io/inject"
MESH_PROXY_NAMES = ("istio-proxy", "linkerd-proxy")
_INJECTION_KEY = re.compile(r"inject|^istio\.io/rev$|^dapr\.io/enabled$")
_SWITCHED_OFF = ("false", "disabled")
_SIDECAR_PORT = re.compile(r"(^|-)(envoy|istio|linkerd|dapr|kuma)($|-)")


def istio_injects(namespace_labels: Mapping[str, str], metadata: Metadata) -> bool:
    """Return whether Istio injects a sidecar into a pod with this metadata that is not on the host's network.

    Source: Istio documentation, "Installing the Sidecar".
    """
    labels = metadata.labels or {}
    pod_setting = labels.get(SIDECAR_INJECT_KEY) or (metadata.annotations or {}).get(SIDECAR_INJECT_KEY)
    namespace_setting = namespace_labels.get("istio-injection")
    if pod_setting == "false" or namespace_setting == "disabled":
        return False
    has_revision = "istio.io/rev" in namespace_labels or "istio.io/rev" in labels
    return pod_setting == "true" or namespace_setting == "enabled" or has_revision


def linkerd_injects(namespace_annotations: Mapping[str, str], metadata: Metadata) -> bool:
    """Return the same for Linkerd.

    Source: Linkerd documentation, "Automatic Proxy Injection".
    """
    return {**namespace_annotations, **(metadata.annotations or {})}.get("linkerd.io/inject") in ("enabled", "ingress")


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
    """Return the namespaces in which the Namespace object or a workload's pod template asks for sidecar injection."""
    marked = [
        (namespace.name, namespace.labels | namespace.annotations) for namespace in snapshot.list_objects(Namespace)
    ]
    workloads = snapshot.derive(all_workloads)
    marked += [
        (workload.namespace, {**workload.pod_labels, **(workload.template.metadata.annotations or {})})
        for workload in workloads
    ]
    return {namespace for namespace, marks in marked if _asks_for_injection(marks)}


def _asks_for_injection(marks: Mapping[str, str]) -> bool:
    return any(_INJECTION_KEY.search(key) and value not in _SWITCHED_OFF for key, value in marks.items())
