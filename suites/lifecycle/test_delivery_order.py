"""Delivery order: objects are applied after their dependencies, and approvals come first."""

from __future__ import annotations

from evenkeel.audit.fixtures import Expect, Services, Snapshot, View, Workload, Workloads, control
from evenkeel.audit.lifecycle import delivery_order
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.objects.delivery import HelmRelease, Kustomization, VelaApplication
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.rbac import ServiceAccount
from evenkeel.kube.objects.storage import PersistentVolumeClaim
from evenkeel.kube.placeholders import is_placeholder
from evenkeel.kube.snapshot.namespace_coverage import covers_namespace
from evenkeel.kube.snapshot.views import operators
from evenkeel.kube.snapshot.views.references import references
from evenkeel.kube.unstructured import mappings, text

DEPENDENCY_KINDS: tuple[type[Object], ...] = (ConfigMap, PersistentVolumeClaim, ServiceAccount)
"""Kinds that must not be applied after the workloads that refer to them."""


@control(
    "LCM-22",
    "Declared dependencies exist, have no cycles, and are delivered in order",
    severity="medium",
    reason="A missing or circular dependency stops the delivery. Workloads fail to start if what they need is "
    "delivered after them.",
    remedy="Correct the names and sync waves; deliver configuration before the workloads that read it; add a suspend "
    "step where an approval is required.",
)
def test_delivery_order(workloads: Workloads, services: Services, expect: Expect) -> None:
    """In KubeVela, the components and workflow steps that others depend on must exist, without cycles, and so must the
    policies that deploy steps name and the outputs that inputs use. On a cluster, no step may have run before one that
    it depends on. Applications in the policy's `lifecycle.approvals` must suspend before they deploy. In Flux,
    dependsOn must name existing objects, without cycles. In Argo CD, sync waves must be integers, and ConfigMaps,
    claims and service accounts must not be in a later wave or phase than a workload that names them; Helm pre-install
    hooks count as the preceding phase. Init containers that wait for a Service (by its full name, or with nc, nslookup,
    wait-for-it, pg_isready and similar tools) must wait for an existing one, without cycles.
    """
    profile = workloads.profile
    for application in workloads.list_objects(VelaApplication):
        delivery_order.check_vela_application(application, expect)
        if profile.lifecycle.requires_approval(f"{application.namespace}/{application.name}"):
            message = "needs an approval, but no step suspends the workflow before it deploys"
            expect(application, delivery_order.requires_approval(application), message, path="spec.workflow.steps")
    _check_flux_dependencies(workloads.snapshot, expect)
    in_scope = [workload for workload in workloads.in_all_namespaces() if profile.in_scope(workload.namespace)]
    _check_sync_waves(in_scope, workloads, expect)
    _check_init_container_waits(in_scope, services, expect)


def _check_flux_dependencies(snapshot: Snapshot, expect: Expect) -> None:
    """Check that the dependsOn entries of Kustomizations and HelmReleases name existing objects, without a cycle.

    A dependency that is not found is unknown if it may still exist: if an object with its name has no definite
    namespace, if a name contains a `${variable}`, or if the manifests don't describe its namespace.
    """
    for kind in (Kustomization, HelmRelease):
        # An object without a namespace gets one from its kustomization, and one with a variable may have any name.
        objects = snapshot.list_objects(kind)
        names_in_unknown_namespace = {obj.name for obj in objects if obj.unplaced or is_placeholder(obj.namespace)}
        all_names_known = not any(is_placeholder(obj.name) for obj in objects)
        graph: dict[tuple[str, str], list[tuple[str, str]]] = {}
        for resource in objects:
            dependencies = [
                (text(entry, "namespace") or resource.namespace, text(entry, "name"))
                for entry in mappings(resource.spec, "dependsOn")
            ]
            graph[resource.key] = dependencies
            for namespace, name in dependencies:
                dependency = snapshot.get_object(kind, namespace, name)
                message = f"depends on {namespace}/{name}, which does not exist"
                is_certain = all_names_known and name not in names_in_unknown_namespace and not is_placeholder(name)
                if dependency or (is_certain and covers_namespace(snapshot, namespace)):
                    expect.present(
                        resource,
                        dependency,
                        message,
                        path="spec.dependsOn",
                        value=name,
                        kinds=[kind],
                        namespaces=[namespace],
                    )
                else:
                    expect.uncertain(resource, f"depends on {namespace}/{name}, which is not in these manifests")
        cycle = delivery_order.find_cycle(graph)
        if cycle and (first := snapshot.get_object(kind, *cycle[0])):
            path = " → ".join("/".join(key) for key in cycle)
            expect(first, False, f"has a circular dependency: {path}", path="spec.dependsOn", value=path)


def _check_sync_waves(in_scope: list[Workload], view: View, expect: Expect) -> None:
    """Check that sync waves are integers, and that no workload is synced before an object that it refers to."""
    objects: list[Object] = [workload.object for workload in in_scope]
    for kind in DEPENDENCY_KINDS:
        objects += view.list_objects(kind)
    ordered = [resource for resource in objects if delivery_order.has_sync_order(resource.annotations)]
    for subject in ordered:
        if delivery_order.SYNC_WAVE_ANNOTATION not in subject.annotations:
            continue
        wave = subject.annotations[delivery_order.SYNC_WAVE_ANNOTATION]
        message = f"{wave!r} is not a valid sync wave: use a whole number"
        path = f"metadata.annotations[{delivery_order.SYNC_WAVE_ANNOTATION}]"
        expect(subject, delivery_order.INTEGER_PATTERN.fullmatch(wave), message, path=path, value=wave)
    if not ordered:
        return  # without waves or hooks there is no order to check
    for workload in in_scope:
        workload_order = delivery_order.sync_order(workload.annotations)
        for reference in references(workload):
            dependency = (
                view.snapshot.get_object(reference.kind, workload.namespace, reference.name)
                if reference.kind in DEPENDENCY_KINDS
                else None
            )
            if dependency is None or reference.optional:
                continue
            dependency_order = delivery_order.sync_order(dependency.annotations)
            message = (
                f"is synced before {dependency.reference}, which it needs: "
                f"{_format_sync_order(workload_order)} before {_format_sync_order(dependency_order)}"
            )
            path = f"{workload.spec_path}.{reference.path}"
            expect(workload, dependency_order <= workload_order, message, path=path, value=reference.name)


def _format_sync_order(order: tuple[int, int]) -> str:
    """Describe a (phase, wave) pair. The phase is -1 before the sync, 0 during it, and 1 after it."""
    return {-1: "before the sync, ", 0: "", 1: "after the sync, "}[order[0]] + f"wave {order[1]}"


def _check_init_container_waits(in_scope: list[Workload], services: Services, expect: Expect) -> None:
    """Check that the Services for which init containers wait exist, and that the waits form no cycle."""
    snapshot = services.snapshot
    wait_graph: dict[str, list[str]] = {}
    for workload in in_scope:
        for namespace, name, path in delivery_order.awaited_services(workload):
            service = snapshot.get_object(Service, namespace, name)
            if service is None and (
                not covers_namespace(snapshot, namespace) or operators.possible_owner(snapshot, namespace)
            ):
                expect.uncertain(workload, f"waits for Service {namespace}/{name}, which is not in these manifests")
                continue
            message = f"waits for Service {namespace}/{name}, which does not exist"
            exists = expect.present(
                workload, service, message, path=path, value=name, kinds=[Service], namespaces=[namespace]
            )
            if exists and service is not None:
                backends = [backend.reference for backend in services.workloads(service)]
                wait_graph.setdefault(workload.reference, []).extend(backends)
    cycle = delivery_order.find_cycle(wait_graph)
    for workload in in_scope:
        if cycle and workload.reference == cycle[0]:
            message = f"init containers wait for each other: {' → '.join(cycle)}"
            expect(workload, False, message, path="spec.template.spec.initContainers", value=cycle)
