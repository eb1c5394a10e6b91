"""Prometheus and Alertmanager, as operator's objects or plain workloads: their monitors, receivers and targets."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, TypeVar

import msgspec

from evenkeel.kube import selectors
from evenkeel.kube.loose import mapping, mappings, text, texts, yaml_in
from evenkeel.kube.objects.access import Service, ServicePort, ServiceSpec
from evenkeel.kube.objects.base import Metadata, Object
from evenkeel.kube.objects.cluster import Namespace
from evenkeel.kube.objects.observability import Alertmanager, PodMonitor, Prometheus, ServiceMonitor
from evenkeel.kube.objects.pod import Pod, PodSpec
from evenkeel.snapshot.snapshot import Snapshot, Unreadable, View
from evenkeel.snapshot.views.control_plane import API_SERVER, CONTROLLER_MANAGER, ETCD, SCHEDULER
from evenkeel.snapshot.views.software import Software, plain
from evenkeel.snapshot.views.software import texts as config_texts
from evenkeel.snapshot.views.workloads import all_workloads

Monitor = ServiceMonitor | PodMonitor
T = TypeVar("T", bound=Object)
OPERATED = "alertmanager-operated"  # the operator's own Service, in no manifest
METADATA_NAME = "kubernetes.io/metadata.name"  # every namespace gets it
OF_THE_API_SERVER = Service(
    kind="Service",
    metadata=Metadata(
        name="kubernetes", namespace="default", labels={"component": "apiserver", "provider": "kubernetes"}
    ),
    spec=ServiceSpec(ports=[ServicePort(name="https", port=443, target_port=6443)]),
)
"""Every cluster has this Service, hardly any manifest."""
JOBS = {
    "apiserver": (API_SERVER, "apiserver", "kubernetes-apiservers"),
    "etcd": (ETCD, "kube-etcd"),
    "controller-manager": (CONTROLLER_MANAGER, "controller-manager"),
    "scheduler": (SCHEDULER, "scheduler"),
    "kubelet": ("kubelet", "kubernetes-nodes", "kubernetes-kubelet"),
}
"""The usual job names of each component; the first is also that of its pods."""


class Target(msgspec.Struct, frozen=True):
    """`health` is up, down or unknown (not scraped yet); `pool` names what configured it."""

    job: str = ""
    instance: str = ""
    health: str = ""
    error: str = ""
    pool: str = ""


class Scraped(msgspec.Struct):
    """What Prometheus says of itself."""

    targets: list[Target] = []
    metrics: list[str] = []


def scraped(view: View) -> Scraped:
    """Raises `Unreadable`, or `NoCluster` for manifests."""
    config = view.profile.prometheus
    configured = config.url and view.snapshot.source == "live"
    said = view.snapshot.ask("prometheus", config) if configured else view.snapshot.ask("prometheus")
    try:
        return msgspec.convert(said, Scraped)
    except msgspec.ValidationError as error:
        raise Unreadable(f"Prometheus' answer was not understood: {error}") from error


def present(snapshot: Snapshot) -> bool:
    """Whether there is a Prometheus, or something of its operator."""
    operated = any(map(snapshot.of, (Prometheus, Alertmanager)))
    return bool(operated or plain(snapshot.derive(all_workloads), {"prometheus"}))


def configurations(software: Software) -> list[dict[str, Any]]:
    """prometheus.yml from the workload's ConfigMaps; none when they aren't found."""
    found = [
        c for _, _, content in config_texts(software.workload) if "scrape_configs" in content for c in yaml_in(content)
    ]
    return [each for each in found if isinstance(each, dict) and "scrape_configs" in each]


def receivers(configuration: Mapping[str, Any]) -> list[str] | None:
    """The addresses that alerts are sent to; None where discovery finds them."""
    entries = mappings(configuration, "alerting.alertmanagers")
    if any(key.endswith("_sd_configs") and value for entry in entries for key, value in entry.items()):
        return None
    fixed = [t for entry in entries for group in mappings(entry, "static_configs") for t in texts(group, "targets")]
    return list(dict.fromkeys(fixed))


def monitors(view: View) -> list[Monitor]:
    return [*view.of(ServiceMonitor), *view.of(PodMonitor)]


def kind(monitor: Monitor) -> str:
    """As Prometheus objects and Prometheus' targets write it."""
    return "serviceMonitor" if isinstance(monitor, ServiceMonitor) else "podMonitor"


def selected(snapshot: Snapshot, monitor: Monitor) -> bool:
    """Whether a Prometheus object selects a monitor. An absent selector selects none, an absent namespace selector only
    its own namespace.
    """
    space = snapshot.named(Namespace, "", monitor.namespace)
    labels = {**(space.labels if space else {}), METADATA_NAME: monitor.namespace}
    for prometheus in snapshot.of(Prometheus):
        chosen = selectors.label_selector(prometheus.spec.get(f"{kind(monitor)}Selector"))
        where = prometheus.spec.get(f"{kind(monitor)}NamespaceSelector")
        near = selectors.matches(selectors.label_selector(where), labels)
        if where is None:
            near = monitor.namespace == prometheus.namespace
        if near and selectors.matches(chosen, monitor.labels):
            return True
    return False


def namespaces(monitor: Monitor) -> set[str] | None:
    """The namespaces that a monitor selects; None for all."""
    chosen = mapping(monitor.spec, "namespaceSelector")
    return None if chosen.get("any") is True else set(texts(chosen, "matchNames")) or {monitor.namespace}


def services(snapshot: Snapshot, monitor: ServiceMonitor) -> list[Service]:
    """The Services that it selects."""
    where, selector = namespaces(monitor), selectors.label_selector(monitor.spec.get("selector"))
    found = _within(snapshot, Service, where)
    if not snapshot.live and (where is None or "default" in where):
        found = [*found, OF_THE_API_SERVER]
    return [each for each in found if selectors.matches(selector, each.labels)]


def pods(snapshot: Snapshot, monitor: PodMonitor) -> list[PodSpec]:
    """The pod templates that it selects, and the bare pods."""
    where, selector = namespaces(monitor), selectors.label_selector(monitor.spec.get("selector"))
    makers = [w for w in snapshot.derive(all_workloads) if where is None or w.namespace in where]
    bare = [pod for pod in _within(snapshot, Pod, where) if pod.controller is None]
    found = [each.spec for each in makers if selectors.matches(selector, each.pod_labels)]
    return found + [pod.spec for pod in bare if selectors.matches(selector, pod.labels)]


def _within(snapshot: Snapshot, model: type[T], where: set[str] | None) -> Sequence[T]:
    """The objects in these namespaces; None for all namespaces."""
    if where is None:
        return snapshot.of(model)
    return [each for namespace in where for each in snapshot.within(model, namespace)]


def port(endpoint: Mapping[str, Any]) -> tuple[str, str]:
    """The field with which an endpoint names its port, and the name; `targetPort` is a container's port."""
    given = (key for key in ("port", "targetPort", "portNumber") if endpoint.get(key) not in (None, ""))
    field = next(given, "port")
    return field, text(endpoint, field)
