"""Decides what is installed on kind for a declared environment, and by which program. Nothing here needs a cluster."""

from __future__ import annotations

import copy
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from itertools import groupby

import msgspec
from msgspec.structs import replace

from evenkeel.base.profile.environments import DeclaredEnvironment, DeclaredSource, OnKind
from evenkeel.base.result.coverage import CoverageGap
from evenkeel.kube.node_matching import matches_node_affinity, tolerates
from evenkeel.kube.objects.cluster import PREREQUISITE_LABEL, Node, Taint
from evenkeel.kube.objects.pod import PodSpec
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.operators import KINDS_WITHOUT_PODS
from evenkeel.kube.unstructured import mappings, text
from evenkeel.sources import helm
from evenkeel.sources.declared import rendering
from evenkeel.sources.declared.declaration import Declaration
from evenkeel.sources.formats.helm_chart import declared_release
from evenkeel.sources.model import Document, Manifest, Rendered, SourceError
from evenkeel.sources.parts import Part, assemble
from evenkeel.sources.reconcile import is_installer

DEFAULT_NAMESPACE = "default"
_CONTAINER_FIELDS = ("containers", "initContainers")
_PLACEMENT_FIELDS = ("nodeName", "nodeSelector", "affinity", "tolerations")
AUTOSCALER_KINDS = ("HorizontalPodAutoscaler", "VerticalPodAutoscaler", "ScaledObject", "ScaledJob")


@dataclass(frozen=True)
class Step:
    """One `helm install` of `release`, or without one a `kubectl apply` of `documents`."""

    name: str
    documents: Sequence[Document]
    gaps: Sequence[CoverageGap]
    release: helm.Release | None = None

    @property
    def images(self) -> set[str]:
        """The images of its containers, and those that its custom resources name under a key `image`."""
        return {container["image"] for document in self.documents for container in containers(document.content)}

    @property
    def always_pulled(self) -> set[str]:
        """The images that the kubelet requests from the registry even if the node already has them.

        Source: Kubernetes documentation, "Images", "Default image pull policy".
        """
        found = (container for document in self.documents for container in pod_containers(document.content))
        return {
            container["image"]
            for container in found
            if (container.get("imagePullPolicy") or _default_policy(container)) == "Always"
        }

    @property
    def has_webhook(self) -> bool:
        """Whether it adds an admission webhook, which rejects objects until its pods run."""
        return any(document.kind.endswith("WebhookConfiguration") for document in self.documents)


@dataclass(frozen=True)
class Installation:
    """The steps in order. Each prerequisite must start before the next step. Only `namespaces` are tested."""

    declaration: Declaration
    prerequisites: Sequence[Step]
    steps: Sequence[Step]
    namespaces: Sequence[str]

    @property
    def documents(self) -> list[Document]:
        """All that is installed, with the prerequisites."""
        return [document for step in (*self.prerequisites, *self.steps) for document in step.documents]

    def snapshot(self) -> Snapshot:
        """Return the objects as they are rendered for kind."""
        repository = self.declaration.repository
        copies = [Document(copy.deepcopy(document.content), document.location) for document in self.documents]
        rendered = Rendered(documents=helm.in_namespace(copies, DEFAULT_NAMESPACE))
        return assemble("", [Part(repository, repository.root, rendered)]).snapshot

    @property
    def needs_prerequisite_node(self) -> bool:
        """Whether the prerequisites have pods, which get a node of their own."""
        return any(step.images for step in self.prerequisites)

    def nodes_by_image(self, nodes: Sequence[Node]) -> dict[str, set[str]]:
        """Return the names of the nodes on which a pod with each image may ever be scheduled.

        Prerequisites, which are installed before the application, run on a node of their own. Their DaemonSets,
        CronJobs and operators may also run on other nodes, wherever their pod specs allow, as the application does.
        """
        found: dict[str, set[str]] = defaultdict(set)
        on_any_node = [document for step in self.steps for document in step.documents]
        for step in self.prerequisites:
            for image in step.images:
                found[image].update(node.name for node in nodes if node.is_for_prerequisites)
            # An operator or a webhook may put its own image into the application's pods.
            is_operator = step.has_webhook or any(
                document.kind == "CustomResourceDefinition" for document in step.documents
            )
            on_any_node += [
                document for document in step.documents if is_operator or document.kind in ("DaemonSet", "CronJob")
            ]
        for document in on_any_node:
            for key, container, parent in _with_image(document.content):
                # A custom resource has its tolerations beside the image, if anywhere.
                spec = parent if key in _CONTAINER_FIELDS else {"tolerations": container.get("tolerations")}
                found[container["image"]].update(_eligible_nodes(spec, nodes))
        return dict(found)


def _eligible_nodes(manifest: Manifest, nodes: Sequence[Node]) -> list[str]:
    """Return the names of the nodes that a pod spec's node name, selector, affinity and tolerations allow.

    If there is none, return all workers, because a hook or a prerequisite may still label one of them.
    """
    spec = PodSpec()
    with suppress(msgspec.ValidationError):  # the API server will say what is wrong
        spec = msgspec.convert({key: manifest[key] for key in _PLACEMENT_FIELDS if manifest.get(key)}, PodSpec)

    def fits(node: Node) -> bool:
        if spec.node_name:
            return node.name == spec.node_name
        taints = [taint for taint in node.spec.taints or () if not taint.key.startswith("node.kubernetes.io/")]
        taints += [Taint(key=PREREQUISITE_LABEL, effect="NoSchedule")] if node.is_for_prerequisites else []
        return matches_node_affinity(node, spec) and all(tolerates(spec.tolerations, taint) for taint in taints)

    return [node.name for node in nodes if fits(node)] or [node.name for node in nodes if not node.control_plane]


def plan(declaration: Declaration, name: str, in_scope: Callable[[str], bool] = lambda _: True) -> Installation:
    """Return the steps that install an environment on kind, and the namespaces to test there.

    The environment is rendered with its settings for kind. A namespace that is not `in_scope` is installed, but not
    tested.

    Raises:
        SourceError: A source does not exist or is a dump, or the environment has nothing to test.
        LimitError: The input exceeds a limit.
    """
    declared = declaration.environments[name]
    sources = declared.sources_on_kind
    if any(source.dump for source in (*declared.kind.prerequisites, *sources)):
        raise SourceError(f"environment {name}: a dump can't be installed; declare manifests under `kind.sources`")

    def step(environment: DeclaredEnvironment) -> Step:
        return _step(Declaration(declaration.repository, {name: environment}, declaration.policy), name)

    prerequisites = [step(DeclaredEnvironment(sources=(source,))) for source in declared.kind.prerequisites]
    destination = "" if declared.kind.sources else declared.destination
    steps = [
        step(replace(declared, sources=batch, destination=destination, kind=OnKind())) for batch in _batches(sources)
    ]
    namespaces = sorted(
        namespace
        for namespace in _namespaces(steps, prerequisites)
        if declared.has_namespace(namespace) and in_scope(namespace)
    )
    if not namespaces:
        reasons = (f"{gap.name}: {gap.reason}" for planned_step in steps for gap in planned_step.gaps)
        raise SourceError(f"environment {name} has no workload to test: {next(reasons, 'check its declaration')}")
    return Installation(declaration, prerequisites, steps, namespaces)


def autoscaled(planned: Installation, name: str) -> list[str]:
    """Return NAMESPACE/NAME of the workloads that have an autoscaler, also one that the settings for kind leave out.

    It raises like `plan`.
    """
    documents = [document for step in planned.steps for document in step.documents]
    if not planned.declaration.environments[name].sources[0].dump:
        documents += rendering.documents(planned.declaration, name).documents
    return [
        f"{document.namespace or DEFAULT_NAMESPACE}/{text(document.content, 'spec.scaleTargetRef.name')}"
        for document in documents
        if document.kind in AUTOSCALER_KINDS
    ]


def undeclared_services(declaration: Declaration, services: Collection[str]) -> list[str]:
    """Return the `services` (NAMESPACE/NAME) that no environment defines. It raises the same errors as `plan`."""
    left = set(services)
    for name, declared in declaration.environments.items():
        if left and not declared.sources[0].dump:
            found = (
                document for document in rendering.documents(declaration, name).documents if document.kind == "Service"
            )
            left -= {f"{service.namespace or DEFAULT_NAMESPACE}/{service.name}" for service in found}
    return sorted(left)


def _namespaces(steps: Sequence[Step], prerequisites: Sequence[Step]) -> set[str]:
    """Return the namespaces with containers, or with a custom resource for which an operator may start pods.

    A custom resource does not count in a namespace in which a prerequisite installs anything other than Secrets.
    """
    documents = [document for step in steps for document in step.documents if document.kind not in KINDS_WITHOUT_PODS]
    with_custom_resources = {
        document.namespace for document in documents if "." in document.group and not document.group.endswith(".k8s.io")
    }
    with_custom_resources -= {
        "",
        *(document.namespace for step in prerequisites for document in step.documents if document.kind != "Secret"),
    }
    return with_custom_resources | {
        document.namespace or DEFAULT_NAMESPACE for document in documents if any(containers(document.content))
    }


def _batches(sources: Sequence[DeclaredSource]) -> Iterator[tuple[DeclaredSource, ...]]:
    """Yield the sources in batches to install: each chart by itself, and consecutive other sources together.

    The other sources stay together because their GitOps resources may refer to each other.
    """
    for is_chart, group in groupby(sources, key=lambda source: bool(source.chart)):
        batch = tuple(group)
        yield from [(source,) for source in batch] if is_chart else [batch]


def _step(declaration: Declaration, name: str) -> Step:
    """Return the step that installs the environment `name`, whose sources are one chart or several other sources.

    A chart is installed by Helm, with its installation hooks. In all other cases, the rendered objects are applied
    without the GitOps resources. That includes a chart that has GitOps resources, has a `destination`, or failed to
    render.
    """
    declared = declaration.environments[name]
    rendered = rendering.documents(declaration, name)
    label = rendering.describe(declared)
    without_gitops = [document for document in rendered.documents if not _is_for_gitops(document)]
    suits_helm = (
        declared.sources[0].chart and not declared.destination and len(without_gitops) == len(rendered.documents)
    )
    has_failed = bool(rendered.gaps) and not without_gitops  # a chart with only hooks has no documents either
    if suits_helm and not has_failed:
        release = declared_release(declaration.repository, declared.sources[0])
        with_hooks = helm.in_namespace(helm.template(declaration.repository, release).documents, release.namespace)
        with_hooks = [document for document in with_hooks if _is_part_of_installation(document)]
        if without_gitops or declared.has_namespace(release.namespace or DEFAULT_NAMESPACE):
            return Step(label, with_hooks, rendered.gaps, release)
    return Step(label, without_gitops, rendered.gaps)


def _is_part_of_installation(document: Document) -> bool:
    events = helm.hook_events(document.content)
    return not events or not events.isdisjoint({"pre-install", "post-install"})


def _is_for_gitops(document: Document) -> bool:
    """Return whether the object is for a GitOps controller, and must therefore not be installed on kind.

    A controller would install another commit, perhaps into a real cluster. Evenkeel applies the rendered objects.
    """
    is_project = (document.group, document.kind) == ("argoproj.io", "AppProject")
    return is_installer(document) or is_project or document.group.endswith(".toolkit.fluxcd.io")


def _default_policy(container: Manifest) -> str:
    tag = container["image"].rpartition("/")[2].partition(":")[2]
    return "Always" if tag in ("", "latest") else "IfNotPresent"


def containers(value: Manifest) -> Iterator[Manifest]:
    """Yield the mappings within an object that name an image."""
    return (container for _, container, _ in _with_image(value))


def pod_containers(value: Manifest) -> Iterator[Manifest]:
    """Yield those of `containers` that are in a pod's spec. The others have the schema of their custom resource."""
    return (container for key, container, _ in _with_image(value) if key in _CONTAINER_FIELDS)


def _with_image(
    value: Manifest, key: str = "", parent: Manifest | None = None
) -> Iterator[tuple[str, Manifest, Manifest]]:
    """Yield each nested mapping that has an `image`, as its key in its parent, the mapping, and that parent."""
    if text(value, "kind") in ("ConfigMap", "Secret", "CustomResourceDefinition"):
        return
    if isinstance(value.get("image"), str):
        yield key, value, parent or {}
    for name, child in value.items():
        for nested in [child] if isinstance(child, dict) else mappings(child):
            yield from _with_image(nested, name, value)
