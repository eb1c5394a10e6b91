"""Chooses the nodes and the namespace in which probe pods run."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any

import msgspec
from msgspec.structs import replace

from evenkeel.base.profile.pods import PodSettings, ProbePodSettings
from evenkeel.chaos.clients.prober import inside
from evenkeel.chaos.clients.probes import mesh
from evenkeel.chaos.context import application
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.safety.preflight import allow, require_permissions
from evenkeel.chaos.safety.run_namespace import NAMESPACE
from evenkeel.kube import hosting
from evenkeel.kube.clusters.nodes.images import NodeWithImages
from evenkeel.kube.node_matching import OS_LABEL, accepts, pinned_labels
from evenkeel.kube.objects.pod import Pod, PodSpec, Toleration
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.kube.unstructured import mapping, mappings, text

RUN_ID_LABEL = "evenkeel.dev/client-of"  # its value is the run's id; it selects the probe pods for reading and deletion
LABELS = {"app.kubernetes.io/managed-by": "evenkeel"}  # of every probe pod; a NetworkPolicy can select them
FARGATE_POD_LABEL = "eks.amazonaws.com/fargate-profile"
_NO_DEMANDS = PodSettings()


class Placement(msgspec.Struct, frozen=True):
    """The node, image and namespace with which a probe pod may run. `name` and `address` are the node's."""

    name: str
    address: str
    architecture: str
    image: str
    namespace: str = NAMESPACE
    pull_secrets: tuple[str, ...] = ()
    architecture_guessed: bool = False
    settings: ProbePodSettings = ProbePodSettings()
    pods: PodSettings = PodSettings()
    allocatable: Mapping[str, str | int | float] = {}  # the node's; empty if it can't be read
    in_mesh: bool = False
    is_spared: bool = False  # no plan disrupts its node
    identity: Mapping[str, int] = {}  # the application's user and groups, which admission has accepted
    tolerations: Sequence[Mapping[str, Any]] = ()  # the application's

    @property
    def labels(self) -> dict[str, str]:
        return {**self.pods.labels, **self.settings.labels, **LABELS}


def candidates(context: ExperimentContext, avoided: Collection[str], near: str = "") -> list[Placement]:
    """Return the possible placements of a probe pod, best first. All have the same namespace.

    The node `near` comes first, and the `avoided` nodes are left out. Raises `RestError`.
    """
    member = mesh_member(context)
    settings, pods = context.cluster.probe_pods, context.cluster.pods
    if context.cluster.confined_to:
        found = _on_application_nodes(context, avoided, near)
    else:
        found = find(context.rest, avoided, near, pods)
        if settings.namespace:
            found = [replace(placement, namespace=settings.namespace) for placement in found]
        elif member is not None:
            found = [_beside(placement, member) for placement in found]
    if member is not None:
        labels = mesh.opt_ins(mapping(member, "metadata.labels"), mesh.OPT_IN_LABELS)
        annotations = mesh.opt_ins(mapping(member, "metadata.annotations"), mesh.OPT_IN_ANNOTATIONS)
        settings = replace(
            settings, labels={**labels, **settings.labels}, annotations={**annotations, **settings.annotations}
        )
    return [replace(placement, settings=settings, pods=pods, in_mesh=member is not None) for placement in found]


def best(placements: Sequence[Placement], count: int) -> list[Placement]:
    nodes = list(dict.fromkeys(placement.name for placement in placements))[:count]
    return [next(placement for placement in placements if placement.name == node) for node in nodes]


def spread(placements: Sequence[Placement], count: int) -> list[Placement]:
    """Move `count` placements from across the list to its front, because similar nodes tend to be drained together."""
    first = list(placements[:: max(1, len(placements) // count)][:count])
    return [*first, *(placement for placement in placements if placement not in first)]


def mesh_member(context: ExperimentContext) -> dict[str, Any] | None:
    """Return the manifest of an application pod whose mesh the probe pods can join, or None. Raises `RestError`."""
    rest = context.rest
    for namespace in dict.fromkeys(app.namespace for app in context.applications):
        pods = rest.items(resource_path("pods", namespace), dict)
        members = {text(pod, "metadata.name"): pod for pod in pods if mesh.is_member(msgspec.convert(pod, Pod))}
        if not members:
            continue
        # The result lists the permissions that are missing.
        if require_permissions(rest, allow("create deletecollection", "pods", "", namespace)):
            continue
        apps = (app for app in context.applications if app.namespace == namespace)
        for pod in (pod for app in apps for pod in context.about(app).app_pods()):
            if pod.name in members:
                return members[pod.name]
    return None


def usable(context: ExperimentContext, probes: Sequence[Probe]) -> list[Probe]:
    """Return the probes that the probe pods can measure: all, or in a mesh only those that `mesh.can_carry`.

    Raises `RestError` if a request fails.
    """
    through_proxy = [probe for probe in probes if mesh.can_carry(probe)]
    return through_proxy if len(through_proxy) < len(probes) and mesh_member(context) else list(probes)


def _on_application_nodes(context: ExperimentContext, avoided: Collection[str], near: str) -> list[Placement]:
    """Return placements for a run that can't read nodes, derived from the application's Ready pods.

    A node's architecture is unknown, so each node gets one placement for each supported architecture.
    """
    listed = context.rest.items(resource_path("pods", context.cluster.confined_to), dict)  # with all their fields
    manifests = {text(pod, "metadata.name"): pod for pod in listed}
    by_node: dict[str, Placement] = {}
    for app in context.applications:
        spec = application.workload(context.rest, app).spec
        template_containers = [container.name for container in spec.template.spec.containers or ()]
        for pod in context.about(app).app_pods(spec.selector):
            if pod.ready and pod.spec.node_name not in avoided and pod.name in manifests and _may_have_neighbour(pod):
                image = text(_main_container(manifests[pod.name], template_containers), "image")
                placement = Placement(pod.spec.node_name, pod.status.host_ip, "", image, architecture_guessed=True)
                by_node[placement.name] = _beside(placement, manifests[pod.name], template_containers)
        if by_node:
            break
    nodes = sorted(by_node, key=lambda node: (node != near, node))
    return [replace(by_node[node], architecture=guess) for guess in inside.architectures() for node in nodes]


def _may_have_neighbour(pod: Pod) -> bool:
    return FARGATE_POD_LABEL not in pod.labels and pinned_labels(pod.spec).get(OS_LABEL, "linux") == "linux"


def _main_container(pod: dict[str, Any], own: Collection[str]) -> dict[str, Any]:
    containers = mappings(pod, "spec.containers")
    return min(containers, key=lambda container: (container["name"] in mesh.PROXY_NAMES, container["name"] not in own))


def _beside(placement: Placement, pod: dict[str, Any], own: Collection[str] = ()) -> Placement:
    security = mapping(pod, "spec.securityContext") | mapping(_main_container(pod, own), "securityContext")
    ids = {key: security.get(key) for key in ("runAsUser", "runAsGroup", "fsGroup")}
    # Leave out root, and the IDs of mesh proxies, whose traffic would bypass the proxy.
    identity = {key: value for key, value in ids.items() if value and value not in mesh.PROXY_USERS}
    return replace(
        placement,
        namespace=text(pod, "metadata.namespace"),
        pull_secrets=tuple(text(secret, "name") for secret in mappings(pod, "spec.imagePullSecrets")),
        identity=identity,
        tolerations=mappings(pod, "spec.tolerations"),
    )


def find(rest: Rest, avoided: Collection[str], near: str = "", pods: PodSettings = _NO_DEMANDS) -> list[Placement]:
    """Return the possible placements, best first, without the `avoided` nodes. Raises `RestError`.

    Cordoned and tainted nodes are a last resort, because they may be about to leave or have no pod network yet.
    """
    architectures = inside.architectures()
    nodes = [
        node
        for node in rest.items("/api/v1/nodes", NodeWithImages)
        if node.ready
        and not hosting.obstacle(node)
        and pods.node_selector.items() <= node.labels.items()
        and node.name not in avoided
        and node.status.node_info.architecture in architectures
        and node.any_image(pods)
    ]
    tolerant = PodSpec(
        tolerations=[
            Toleration(key=t.key, operator=t.operator, value=t.value, effect=t.effect or "") for t in pods.tolerations
        ]
    )
    rank = {node.name: (node.control_plane, not accepts(node, tolerant)) for node in nodes}
    nodes.sort(key=lambda node: (node.name != near, rank[node.name], node.name))
    # Keep the best node first. Among equally good others, prefer those in another zone than the first.
    ordered = nodes[:1] + sorted(nodes[1:], key=lambda node: (rank[node.name], node.zone == nodes[0].zone))
    return [
        Placement(
            node.name,
            node.address,
            node.status.node_info.architecture,
            node.any_image(pods),
            allocatable=node.status.allocatable or {},
            is_spared=node.is_for_prerequisites,
        )
        for node in ordered
    ]
