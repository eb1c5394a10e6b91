"""Services, what they select and where their traffic ends."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence

from evenkeel.kube.objects.access import Endpoint, EndpointSlice, Service
from evenkeel.kube.objects.base import Metadata
from evenkeel.kube.objects.pod import Pod, PodSpec
from evenkeel.kube.objects.workload import StatefulSet
from evenkeel.snapshot.snapshot import Snapshot, View, remembered
from evenkeel.snapshot.views import indexes
from evenkeel.snapshot.views.workloads import Workload, all_workloads, workloads_by_labels

POD_NAME = "statefulset.kubernetes.io/pod-name"
ADDED = frozenset({POD_NAME, "apps.kubernetes.io/pod-index", "pod-template-hash", "controller-revision-hash"})
"""Labels that controllers put on pods: no template has them."""


def unserved(snapshot: Snapshot) -> frozenset[str]:
    """The namespaces with a workload, other than a Job, that no Service selects; for `Snapshot.derive`."""
    found = (w for w in snapshot.derive(all_workloads) if w.kind not in ("Job", "CronJob"))
    return frozenset(w.namespace for w in found if not w.services)


class Services(View):
    """The Services of a snapshot, and their backends."""

    @remembered
    def selecting(self) -> Sequence[Service]:
        """Those whose endpoints come from a selector; the others are made by hand or only names."""
        return [each for each in self.of(Service) if each.spec.selector and each.spec.type != "ExternalName"]

    def workloads(self, service: Service) -> list[Workload]:
        """The workloads whose pods it selects."""
        return self.snapshot.derive(_workloads, service)

    def pods(self, service: Service) -> list[Pod]:
        """The pods that it selects: all of a live cluster's, a manifest's bare ones. Finished ones don't count."""
        return self.snapshot.derive(_pods, service)

    def backends(self, service: Service) -> list[PodSpec]:
        """The pod specs behind it: its workloads' templates and pods that no such workload made."""
        workloads = self.workloads(service)
        made = {(w.namespace, w.kind, w.name) for w in workloads}
        owned = self.snapshot.derive(indexes.owners)
        strays = [p for p in self.pods(service) if owned.get(id(p)) not in made]
        return [w.spec for w in workloads] + [pod.spec for pod in strays]

    def slices(self, service: Service) -> Sequence[EndpointSlice]:
        return self.snapshot.derive(indexes.slices_by_service).get(service.key, ())

    def _ready(self, service: Service) -> Iterator[tuple[str, str, Endpoint]]:
        """Endpoints that get traffic, with their address family and first address."""
        for each in self.slices(service):
            for endpoint in each.endpoints or ():
                ready = endpoint.conditions.ready is not False
                if service.spec.publish_not_ready_addresses:  # then `ready` is always true, and `serving` tells
                    ready = endpoint.conditions.serving is not False and endpoint.conditions.terminating is not True
                if ready and endpoint.addresses:
                    yield each.address_type, endpoint.addresses[0], endpoint

    def at(self, namespace: str, name: str) -> Service:
        """The Service of a name; one without any field where none is there."""
        found = self.snapshot.named(Service, namespace, name)
        return found or Service(kind="Service", metadata=Metadata(name=name, namespace=namespace))

    def ready_endpoints(self, service: Service) -> dict[str, Endpoint]:
        """Endpoints that get traffic, by address: of two address families the one with more of them."""
        families: dict[str, dict[str, Endpoint]] = defaultdict(dict)
        for family, address, endpoint in self._ready(service):
            families[family][address] = endpoint
        return max(families.values(), key=len, default={})

    def targets(self, service: Service) -> set[str]:
        """The names of the pods behind its ready endpoints; the address of an endpoint that names no pod."""
        return {endpoint.name for _, _, endpoint in self._ready(service)}

    def of_one_pod(self, service: Service) -> bool:
        """Whether it addresses a single member of a StatefulSet by design."""
        return POD_NAME in (service.spec.selector or {})


def _pods(snapshot: Snapshot, service: Service) -> list[Pod]:
    near = snapshot.derive(indexes.pods_by_labels).candidates(service.namespace, service.spec.selector or {})
    return [pod for pod in near if indexes.selects(service, pod.labels) and not pod.finished]


def _workloads(snapshot: Snapshot, service: Service) -> list[Workload]:
    selector = service.spec.selector or {}
    if not selector or service.spec.type == "ExternalName":
        return []
    demanded = {key: value for key, value in selector.items() if key not in ADDED}
    near = snapshot.derive(workloads_by_labels).candidates(service.namespace, demanded)
    found = [workload for workload in near if demanded.items() <= workload.pod_labels.items()]
    if member := selector.get(POD_NAME):
        found = [w for w in found if isinstance(w.object, StatefulSet) and member.startswith(f"{w.name}-")]
    return found
