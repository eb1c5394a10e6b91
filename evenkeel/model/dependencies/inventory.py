"""Lists and indexes the workloads, pods and Services that the dependency graph can connect, for all detectors."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property

from evenkeel.kube.matching import LabelIndex
from evenkeel.kube.objects.base import Metadata, Object
from evenkeel.kube.objects.networking import Ingress, Service
from evenkeel.kube.objects.pod import Pod, PodSpec
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views import indexes
from evenkeel.kube.snapshot.views.services import CONTROLLER_ADDED_LABELS, POD_NAME_LABEL
from evenkeel.kube.snapshot.views.workloads import all_workloads
from evenkeel.model.dependencies.hosts import ServiceDirectory

ANY_NAMESPACE = "*"


@dataclass(eq=False, slots=True)
class Component:
    """A workload, or a pod that no built-in workload owns. `serves` is false for Jobs and for zero replicas."""

    object: Object
    reference: str
    namespace: str
    pod_metadata: Metadata
    spec: PodSpec
    serves: bool

    @property
    def pod_labels(self) -> Mapping[str, str]:
        """The labels of the component's pods."""
        return self.pod_metadata.labels or {}

    def is_behind(self, service: Service) -> bool:
        """Return whether the Service selects at least one of the component's pods."""
        selector = service.spec.selector
        if not selector or service.metadata.namespace != self.namespace or service.spec.type == "ExternalName":
            return False
        if selector.items() <= self.pod_labels.items():
            return True
        # A pod template lacks the labels that controllers add, such as the pod's name. So a selector's pod name must be
        # the workload's name plus an ordinal, and the other added labels are left out of the comparison.
        if isinstance(self.object, Pod) or CONTROLLER_ADDED_LABELS.isdisjoint(selector):
            return False
        if POD_NAME_LABEL in selector and selector[POD_NAME_LABEL].rpartition("-")[0] != self.object.name:
            return False
        return _template_labels(selector).items() <= self.pod_labels.items()


class Inventory:
    """The objects of a snapshot, in all namespaces. Every kind of `snapshot` must be readable."""

    def __init__(self, snapshot: Snapshot) -> None:
        self.snapshot = snapshot
        self.services = ServiceDirectory(snapshot.list_objects(Service), snapshot.list_objects(Ingress))
        self.components = _components(snapshot)

    @cached_property
    def by_reference(self) -> Mapping[str, Component]:
        """The components by their references."""
        return {component.reference: component for component in self.components}

    def with_labels(self, namespace: str, labels: Mapping[str, str]) -> list[Component]:
        """Return the serving components whose pods have all of `labels`. `namespace` may be `ANY_NAMESPACE`."""
        index = self._cluster_wide_index if namespace == ANY_NAMESPACE else self._index
        candidates = index.candidates(namespace, labels)
        return [
            component for component in candidates if component.serves and labels.items() <= component.pod_labels.items()
        ]

    def behind(self, service: Service) -> list[Component]:
        """Return the components whose pods the Service selects."""
        if not service.spec.selector:
            return []
        candidates = self._index.candidates(service.namespace, _template_labels(service.spec.selector))
        return [component for component in candidates if component.is_behind(service)]

    def services_of(self, component: Component) -> Sequence[Service]:
        """Return the Services that select the component's pods."""
        if component.namespace not in self._services_by_namespace:
            by_component = self._services_by_namespace[component.namespace] = defaultdict(list)
            for service in self.snapshot.list_in_namespace(Service, component.namespace):
                for backend in self.behind(service):
                    by_component[backend].append(service)
        return self._services_by_namespace[component.namespace].get(component, ())

    @cached_property
    def _services_by_namespace(self) -> dict[str, dict[Component, list[Service]]]:
        return {}

    @cached_property
    def _index(self) -> LabelIndex[Component]:
        return LabelIndex((component.namespace, component.pod_labels, component) for component in self.components)

    @cached_property
    def _cluster_wide_index(self) -> LabelIndex[Component]:
        return LabelIndex((ANY_NAMESPACE, component.pod_labels, component) for component in self.components)


def inventory_of(snapshot: Snapshot) -> Inventory:
    """Return the inventory of what could be read. Call it through `Snapshot.derive`."""
    return Inventory(readable_part(snapshot))


def readable_part(snapshot: Snapshot) -> Snapshot:
    """Return the same objects in a snapshot where kinds and namespaces that could not be read are empty."""
    return Snapshot(snapshot.objects, source=snapshot.source, taken=snapshot.taken, problems=snapshot.problems)


def is_exposed(service: Service) -> bool:
    """Return whether the Service itself accepts connections from outside the cluster."""
    return service.spec.type in ("LoadBalancer", "NodePort") or bool(service.spec.external_ips)


def _template_labels(selector: Mapping[str, str]) -> dict[str, str]:
    return {key: value for key, value in selector.items() if key not in CONTROLLER_ADDED_LABELS}


def _components(snapshot: Snapshot) -> list[Component]:
    components = []
    workload_keys = set()
    for workload in snapshot.derive(all_workloads):
        serves = workload.kind == "DaemonSet" or workload.replicas > 0
        metadata = workload.template.metadata
        components.append(
            Component(workload.object, workload.reference, workload.namespace, metadata, workload.spec, serves)
        )
        workload_keys.add((workload.namespace, workload.kind, workload.name))
    owners = snapshot.derive(indexes.owners)
    pods = [pod for pod in snapshot.list_objects(Pod) if owners.get(id(pod)) not in workload_keys and not pod.finished]
    return components + [Component(pod, pod.reference, pod.namespace, pod.metadata, pod.spec, True) for pod in pods]
