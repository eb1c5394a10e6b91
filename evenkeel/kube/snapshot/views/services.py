"""A view of Services, the pods that they select, and their endpoints."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence

from evenkeel.kube.objects.base import Metadata
from evenkeel.kube.objects.networking import Endpoint, EndpointSlice, Service
from evenkeel.kube.objects.pod import Pod, PodSpec
from evenkeel.kube.objects.workload import StatefulSet
from evenkeel.kube.snapshot.snapshot import Snapshot, View, cached_per_snapshot
from evenkeel.kube.snapshot.views import indexes
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads, workloads_by_labels

POD_NAME_LABEL = "statefulset.kubernetes.io/pod-name"
POD_INDEX_LABEL = "apps.kubernetes.io/pod-index"
MEMBER_LABELS = frozenset({POD_NAME_LABEL, POD_INDEX_LABEL})
"""Labels whose value identifies one pod of a StatefulSet."""
CONTROLLER_ADDED_LABELS = MEMBER_LABELS | {"pod-template-hash", "controller-revision-hash"}
"""Labels that controllers add to pods, and that are therefore missing from pod templates."""


def selects_single_pod(service: Service) -> bool:
    """Return whether the Service selects one pod of a StatefulSet by its name or its index."""
    return not MEMBER_LABELS.isdisjoint(service.spec.selector or ())


def namespaces_with_unexposed_workloads(snapshot: Snapshot) -> frozenset[str]:
    """Return the namespaces with a workload, other than a Job or CronJob, that no Service selects."""
    workloads = (w for w in snapshot.derive(all_workloads) if w.kind not in ("Job", "CronJob"))
    return frozenset(w.namespace for w in workloads if not w.services)


class Services(View):
    """A view of the Services of a snapshot and their backends."""

    @cached_per_snapshot
    def with_selector(self) -> Sequence[Service]:
        """Return the Services in scope whose endpoints come from a selector, which excludes ExternalName Services."""
        return [svc for svc in self.list_objects(Service) if svc.spec.selector and svc.spec.type != "ExternalName"]

    def workloads(self, service: Service) -> list[Workload]:
        """Return the workloads whose pods the Service selects."""
        return self.snapshot.derive(workloads_behind, service)

    def pods(self, service: Service) -> list[Pod]:
        """Return the unfinished pods that the Service selects. Manifests contain only bare pods."""
        return self.snapshot.derive(pods_behind, service)

    def backends(self, service: Service) -> list[PodSpec]:
        """Return the pod specs behind the Service: the templates of its workloads, and the specs of all other pods."""
        return self.snapshot.derive(pod_specs_behind, service)

    def slices(self, service: Service) -> Sequence[EndpointSlice]:
        """Return the Service's EndpointSlices."""
        return self.snapshot.derive(indexes.slices_by_service).get(service.key, ())

    def _ready(self, service: Service) -> Iterator[tuple[str, str, Endpoint]]:
        """Yield the address family, first address and endpoint of each endpoint that receives traffic."""
        for endpoint_slice in self.slices(service):
            for endpoint in endpoint_slice.endpoints or ():
                ready = endpoint.conditions.ready is not False
                if service.spec.publish_not_ready_addresses:  # `ready` is then always true, so use `serving` instead
                    ready = endpoint.conditions.serving is not False and endpoint.conditions.terminating is not True
                if ready and endpoint.addresses:
                    yield endpoint_slice.address_type, endpoint.addresses[0], endpoint

    def get_or_empty(self, namespace: str, name: str) -> Service:
        """Return the named Service, or a placeholder with an empty spec if it does not exist."""
        service = self.snapshot.get_object(Service, namespace, name)
        return service or Service(kind="Service", metadata=Metadata(name=name, namespace=namespace))

    def ready_endpoints(self, service: Service) -> dict[str, Endpoint]:
        """Return the ready endpoints by address. For a dual-stack Service, the family with more of them is used."""
        families: dict[str, dict[str, Endpoint]] = defaultdict(dict)
        for family, address, endpoint in self._ready(service):
            families[family][address] = endpoint
        return max(families.values(), key=len, default={})

    def ready_endpoint_names(self, service: Service) -> set[str]:
        """Return the pod names of the ready endpoints, or the address for an endpoint without a pod."""
        return {endpoint.name for _, _, endpoint in self._ready(service)}


def pod_specs_behind(snapshot: Snapshot, service: Service) -> list[PodSpec]:
    """Return `Services.backends`. Call it through `Snapshot.derive`."""
    workloads = snapshot.derive(workloads_behind, service)
    workload_keys = {(w.namespace, w.kind, w.name) for w in workloads}
    owners = snapshot.derive(indexes.owners)
    other_pods = [p for p in snapshot.derive(pods_behind, service) if owners.get(id(p)) not in workload_keys]
    return [w.spec for w in workloads] + [pod.spec for pod in other_pods]


def pods_behind(snapshot: Snapshot, service: Service) -> list[Pod]:
    """Return `Services.pods`. Call it through `Snapshot.derive`."""
    candidates = snapshot.derive(indexes.pods_by_labels).candidates(service.namespace, service.spec.selector or {})
    return [pod for pod in candidates if indexes.selects(service, pod.labels) and not pod.finished]


def workloads_behind(snapshot: Snapshot, service: Service) -> list[Workload]:
    """Return the workloads whose pods the Service selects. Call it through `Snapshot.derive`.

    Labels that controllers add to pods are ignored, because pod templates lack them. A selector for one pod's name
    matches only the StatefulSet that the pod is named after.
    """
    selector = service.spec.selector or {}
    if not selector or service.spec.type == "ExternalName":
        return []
    required = {key: value for key, value in selector.items() if key not in CONTROLLER_ADDED_LABELS}
    candidates = snapshot.derive(workloads_by_labels).candidates(service.namespace, required)
    workloads = [workload for workload in candidates if required.items() <= workload.pod_labels.items()]
    if pod_name := selector.get(POD_NAME_LABEL):
        workloads = [w for w in workloads if isinstance(w.object, StatefulSet) and pod_name.startswith(f"{w.name}-")]
    return workloads


def run_time_labels(snapshot: Snapshot, service: Service) -> dict[Workload, dict[str, str]]:
    """Return the workloads that a Service without pods would select if their pods got more labels, with those labels.

    Patroni, Vault and others label their pods with a role while they run, which manifests can't show. A workload
    qualifies if it is a StatefulSet or already matches a part of the selector, and if its pods could set the rest. They
    can add any label except those of Kubernetes' controllers, but change only a label with `role` in its key.

    The result is empty for a live cluster, and for a Service that an operator controls, whose labels Evenkeel's adapter
    for that operator knows.
    """
    selector = service.spec.selector or {}
    if snapshot.live or service.controller or not selector or service.spec.type == "ExternalName":
        return {}
    if snapshot.derive(pod_specs_behind, service):
        return {}
    found = {}
    for workload in snapshot.derive(all_workloads):
        if workload.namespace != service.namespace or workload.kind in ("Job", "CronJob"):
            continue
        labels = workload.pod_labels
        missing = {key: value for key, value in selector.items() if labels.get(key) != value}
        is_related = len(missing) < len(selector) or workload.kind == "StatefulSet"
        may_be_set = all(key not in CONTROLLER_ADDED_LABELS and (key not in labels or "role" in key) for key in missing)
        if is_related and may_be_set:
            found[workload] = missing
    return found
