"""Adds to manifests what operators would create for their custom resources.

The pods of a resource are represented by a workload that has the resource's kind, is named after it, and has the
resource as its controller. If no adapter describes them, it is a placeholder with one pod whose operator is unknown.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence

import msgspec
from msgspec.structs import replace

from evenkeel.base.inputs.limits import LimitError
from evenkeel.kube import decode
from evenkeel.kube.kinds import ALL_KINDS, by_api
from evenkeel.kube.objects import delivery
from evenkeel.kube.objects.base import INTERNAL_PREFIX, Metadata, Object, OwnerReference
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import Deployment, StatefulSet
from evenkeel.kube.snapshot import unknown_kinds
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.views import indexes
from evenkeel.kube.snapshot.views.services import CONTROLLER_ADDED_LABELS
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads
from evenkeel.model.dependencies.declarations import ANNOTATION as DEPENDS_ON
from evenkeel.model.simulation.operands import Manifest, Operands, manifest
from evenkeel.model.simulation.registry import ADAPTER_ERROR_ANNOTATION, CUSTOM_WORKLOADS, resource_kind

_RENDERED_KINDS = (delivery.ArgoApplication, delivery.ApplicationSet, delivery.Kustomization, delivery.HelmRelease)
"""Kinds whose objects are rendered when a repository is read, or else reported as coverage gaps."""
_PLACEHOLDER_LABEL = f"{INTERNAL_PREFIX}placeholder"


def with_operands(snapshot: Snapshot) -> Snapshot:
    """Return manifests with the objects that operators would add, or a cluster with its custom workloads.

    An adapter is the module that models one operator, and operands are the objects that it describes for a resource.

    Raises:
        Unreadable: The workloads, pods or Services could not be read.
    """
    if snapshot.live:
        return _with_custom_workloads(snapshot)
    resources = list(_resources(snapshot))
    if not resources:
        return snapshot
    operands: list[Object] = []
    undescribed = []
    for resource in resources:
        described = _describe(resource, snapshot)
        if isinstance(described, list):
            operands += [obj for obj in described if not _is_defined(obj, snapshot)]
        else:
            undescribed.append(_with_error(resource, described) if described else resource)
    snapshot = _with_objects(snapshot, operands)
    placeholders = list(_placeholders(undescribed, snapshot))
    return _with_objects(snapshot, placeholders, {obj.reference for obj in placeholders})


def _with_custom_workloads(cluster: Snapshot) -> Snapshot:
    """Return the cluster with a workload for each custom resource that owns pods without one, as in CloudNativePG."""
    models = (custom.model for custom in CUSTOM_WORKLOADS.values())
    resources = [obj for model in models for obj in cluster.objects.get(model, ()) if _operands(obj) is not None]
    if not resources:
        return cluster
    pods_by_owner = cluster.derive(indexes.pods_by_owner)
    workloads: list[Object] = []
    for resource in resources:
        has_pods = (resource.namespace, resource.kind, resource.name) in pods_by_owner
        if has_pods and isinstance(described := _describe(resource, cluster), list):
            workloads += [obj for obj in described if isinstance(obj, Deployment | StatefulSet)]
    return _with_objects(cluster, workloads)


def stands_for_resource(workload: Workload) -> bool:
    """Return whether the workload was made up to represent the pods of a custom resource."""
    controller = workload.object.controller
    return controller is not None and controller.kind == workload.kind


def is_placeholder(workload: Workload) -> bool:
    """Return whether the workload stands for pods of which nothing is known."""
    return _PLACEHOLDER_LABEL in workload.labels


def operator_labels(operator: OwnerReference | None, ordinal: int) -> Mapping[str, str]:
    """Return the labels that the operator of a resource adds to its pod with this ordinal."""
    operands = _operands(operator) if operator is not None else None
    return operands.pod_labels(operator.name, ordinal) if operator is not None and operands is not None else {}


def _operands(resource: Object | OwnerReference) -> Operands | None:
    kind = resource_kind(resource)
    return None if kind is None else kind.operands


def _service_names(resource: Object) -> Sequence[str]:
    kind = resource_kind(resource)
    return () if kind is None else kind.service_names


def _resources(snapshot: Snapshot) -> Iterator[Object]:
    """Yield the custom resources that create pods, except those that already own a workload or pod in the input.

    The input has such workloads and pods if it is a dump of a cluster, or if the resource runs its user's pod template.
    """
    candidates = [
        replace(obj, metadata=replace(obj.metadata, namespace=obj.namespace or "default"), unplaced=not obj.namespace)
        for obj in snapshot.other_objects
        if obj.name and (_service_names(obj) or unknown_kinds.runs_pods(obj))
    ]
    for kind in ALL_KINDS:
        if kind.creates_pods and kind.namespaced and kind.model not in _RENDERED_KINDS:
            candidates += snapshot.objects.get(kind.model, ())
    present = (*(workload.object for workload in snapshot.derive(all_workloads)), *snapshot.list_objects(Pod))
    owners = {(obj.namespace, owner.kind, owner.name) for obj in present if (owner := obj.controller)}
    # Of two definitions, the later one is applied last.
    applied = {(obj.api_version.rpartition("/")[0], obj.kind, obj.key): obj for obj in candidates}
    return (obj for obj in applied.values() if (obj.namespace, obj.kind, obj.name) not in owners)


def _describe(resource: Object, snapshot: Snapshot) -> list[Object] | Exception | None:
    """Return what the resource's adapter describes, its error, or None if there is no adapter or it cannot tell."""
    operands = _operands(resource)
    if operands is None:
        return None
    try:
        return [_decode(operand, resource, resource.api_version) for operand in operands.describe(resource, snapshot)]
    except Unreadable, msgspec.ValidationError:
        return None
    except LimitError:
        raise
    except Exception as error:  # a spec may hold anything, and the other services can still be estimated
        return error


def _with_error(resource: Object, error: Exception) -> Object:
    annotations = resource.annotations | {ADAPTER_ERROR_ANNOTATION: type(error).__name__}
    return replace(resource, metadata=replace(resource.metadata, annotations=annotations))


def _decode(operand: Manifest, resource: Object, operator_version: str) -> Object:
    """Return a manifest that was made up for `resource` as a typed object, with the resource as its controller.

    A workload also takes the resource's kind, labels and annotations, so that it is reported as that resource. The
    declared dependencies of both are joined.
    """
    kind = by_api(operand["apiVersion"], operand["kind"])
    assert kind is not None
    obj = decode.from_dict(kind, operand)
    obj.unplaced = resource.unplaced
    owner_kind = resource.reference.rpartition(" ")[0]  # tells a Knative Service from a Service
    owner = OwnerReference(api_version=operator_version, kind=owner_kind, name=resource.name, controller=True)
    obj.metadata.owner_references = [owner]
    if isinstance(obj, Deployment | StatefulSet):
        obj.kind = owner_kind
        obj.metadata.labels = dict(resource.labels)
        declared = [
            annotated.annotations[DEPENDS_ON] for annotated in (resource, obj) if DEPENDS_ON in annotated.annotations
        ]
        obj.metadata.annotations = resource.annotations | ({DEPENDS_ON: ",".join(declared)} if declared else {})
    return obj


def _placeholders(resources: Sequence[Object], snapshot: Snapshot) -> Iterator[Object]:
    """Yield a placeholder behind the Services of each resource, and behind each other Service that may select its pods.

    Such a Service selects no pod of the manifests, and its selector mentions the name or kind of the resource. The
    Services that the operator would create are yielded too, unless the manifests already have them.
    """
    services = {service.key: service for service in snapshot.list_objects(Service)}
    unmatched = [service for service in services.values() if _selects_nothing(service, snapshot)] if resources else []
    # If a selector mentions the names of several resources, the one with the longest name gets the Service.
    for resource in sorted(resources, key=lambda resource: -len(resource.name)):
        names = [pattern.format(resource.name) for pattern in _service_names(resource) or ("{}",)]
        own = [service for service in unmatched if _may_select(service, resource, names)]
        unmatched = [service for service in unmatched if service not in own]
        for service in own:
            yield from _placeholder(resource, service.name, [service])
        missing = [name for name in names if (resource.namespace, name) not in services]
        created = [_new_service(resource, name) for name in missing]
        services |= {service.key: service for service in created}
        if created or (names and not own):
            yield from _placeholder(resource, "", created)


def _new_service(resource: Object, name: str) -> Service:
    metadata = Metadata(name=name, namespace=resource.namespace)
    return Service(api_version="v1", kind="Service", metadata=metadata, unplaced=resource.unplaced)


def _placeholder(resource: Object, name: str, services: Sequence[Service]) -> Iterator[Object]:
    """Yield a placeholder for the pods of the resource, and copies of the Services that select only its pod."""
    labels = {_PLACEHOLDER_LABEL: f"{resource.kind}.{resource.name}.{name}"}
    spec = {"template": {"metadata": {"labels": labels}}}
    workload = _decode(manifest(resource, "apps/v1", "Deployment", spec), resource, "")  # no adapter has this version
    workload.metadata.labels = workload.labels | labels
    yield workload
    for service in services:
        yield replace(service, spec=replace(service.spec, selector=labels))


def _selects_nothing(service: Service, snapshot: Snapshot) -> bool:
    selector = {k: v for k, v in (service.spec.selector or {}).items() if k not in CONTROLLER_ADDED_LABELS}
    workloads = (w for w in snapshot.derive(all_workloads) if w.namespace == service.namespace and not w.scaled_to_zero)
    pods = snapshot.list_in_namespace(Pod, service.namespace)
    pod_labels = (*(workload.pod_labels for workload in workloads), *(pod.labels for pod in pods))
    return bool(selector) and not any(selector.items() <= labels.items() for labels in pod_labels)


def _may_select(service: Service, resource: Object, service_names: Sequence[str]) -> bool:
    words = " ".join(f"{key} {value}" for key, value in (service.spec.selector or {}).items()).lower()
    mentioned = service.name in service_names or resource.name in words or resource.kind.lower() in words
    return service.namespace == resource.namespace and mentioned


def _is_defined(operand: Object, snapshot: Snapshot) -> bool:
    existing = snapshot.get_object(type(operand), *operand.key)
    return existing is not None and existing.reference == operand.reference


def _with_objects(snapshot: Snapshot, added: Sequence[Object], removed: Collection[str] = ()) -> Snapshot:
    """Return a copy with more objects, and without the Deployments and Services whose references are `removed`."""
    objects = {model: list(items) for model, items in snapshot.objects.items()}
    for model in (Deployment, Service):
        objects[model] = [obj for obj in objects.get(model, ()) if obj.reference not in removed]
    for obj in added:
        objects.setdefault(type(obj), []).append(obj)
    return snapshot.with_objects(objects, evidence=True)
