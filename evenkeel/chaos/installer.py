"""Installs an environment into a new cluster with the real Helm and kubectl."""

from __future__ import annotations

import copy
import re
import subprocess  # noqa: TID251 - Helm runs beside the watch, and needs the cluster
import time
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import nullcontext, suppress
from dataclasses import dataclass

from evenkeel.base import progress
from evenkeel.base.inputs import programs
from evenkeel.base.timing.waiting import attempts
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.clients.probes import network_policy
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.clusters.kind import prerequisites, startup
from evenkeel.kube.clusters.kind.kind import kubectl
from evenkeel.kube.clusters.kind.startup import Cause, Obstacle
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.observability import MONITORING
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import NetworkPolicy
from evenkeel.kube.rest import Rest, RestError, resource_path
from evenkeel.sources import helm, redaction, sandbox, subcharts
from evenkeel.sources.declared.installation import Installation, Step, pod_containers
from evenkeel.sources.model import Document, Manifest

POLL_S = 2.0
STEADY_S = 10.0
"""The seconds for which all workloads must stay ready.

A container without a readiness probe is Ready until it crashes, and operators create further workloads.
"""
TIMEOUT_S = 1800.0
API_TIMEOUT_S = 60.0
"""The seconds for which API reads may fail. Pulling and starting many images can stall etcd, which shares the disk."""
_PLAIN_GROUPS = frozenset({"", "apps", "batch", "policy", "networking.k8s.io", MONITORING})
_MISSING_DEFINITION = re.compile(r'no matches for kind "(\w+)" in version "([\w./-]+)"')
_NO_ERROR = re.compile(r"Warning:|ensure CRDs|[WI]\d{4} |\s*$")


@dataclass
class Installer:
    """Installs an environment into `cluster`, whose nodes already have the `local_images`.

    `announce` is called with each obstacle as soon as it is certain, so that the user need not wait for the end.
    `addons` has the references of the cluster's own workloads that are still starting, and are not waited for.
    """

    installation: Installation
    cluster: Cluster
    local_images: Collection[str]
    announce: Callable[[Obstacle], None]
    addons: Collection[str] = ()

    def __post_init__(self) -> None:
        self._rest = Rest.for_cluster(self.cluster)
        self._watch = startup.Watch(self.announce)

    def install(self) -> list[Obstacle]:
        """Install everything that can be installed, wait for it to start, and return the obstacles that remain.

        Raises:
            ClusterError: The cluster does not respond.
            SourceError: Helm is not installed.
        """
        with prerequisites.on_their_node(self._rest) if self.installation.needs_prerequisite_node else nullcontext():
            obstacles = [found for step in self.installation.prerequisites for found in self._start([step])]
        obstacles += self._start(self.installation.steps)
        return [*self._watch.obstacles(), *obstacles]

    def _start(self, steps: Sequence[Step]) -> list[Obstacle]:
        """This waits for the workloads after the last step, and after each step that adds an admission webhook."""
        obstacles = []
        for step in steps:
            progress.report(f"installing {step.name}")
            for obstacle in self._install(step):
                obstacles.append(obstacle)
                self.announce(obstacle)
            if step.has_webhook or step is steps[-1]:
                self._wait()
        return obstacles

    def _install(self, step: Step) -> Iterator[Obstacle]:
        yield from (Obstacle(gap.name, Cause.NOT_RENDERED, gap.reason) for gap in step.gaps)
        for metadata in _namespaces_to_create(step):
            # The namespace may exist already. After any other error, the step's objects are rejected and reported.
            with suppress(RestError):
                self._rest.post("/api/v1/namespaces", {"metadata": metadata})
        yield from self._apply(step) if step.release is None else self._install_release(step, step.release)

    def _apply(self, step: Step) -> Iterator[Obstacle]:
        """If the step has a webhook, rejected objects are applied again once the webhook's pods run."""
        definitions = [document for document in step.documents if document.kind == "CustomResourceDefinition"]
        others = [document for document in step.documents if document.kind != "CustomResourceDefinition"]
        # A definition is often too large for the annotation of a client-side apply.
        yield from self._kubectl(step, definitions, "apply", "--server-side", "--force-conflicts")
        yield from self._kubectl(step, definitions, "wait", "--for=condition=Established")
        others.sort(key=lambda document: document.kind != "Namespace")
        rejected = list(self._kubectl(step, others, "apply"))
        if rejected and step.has_webhook:
            self._wait()
            rejected = list(self._kubectl(step, others, "apply"))
        yield from rejected

    def _kubectl(self, step: Step, documents: Sequence[Document], *arguments: str) -> Iterator[Obstacle]:
        if not documents:
            return
        stream = b"\n".join(sandbox.encode(self._with_local_images(document.content)) for document in documents)
        result = kubectl(self.cluster, *arguments, "--filename=-", stdin=stream.decode())
        if result.returncode:
            yield from rejections(step, result.stderr)

    def _with_local_images(self, manifest: Manifest) -> Manifest:
        """The kubelet would otherwise pull `latest` from its registry, and never run the image that was just built."""
        manifest = copy.deepcopy(manifest)
        for container in pod_containers(manifest):
            if container["image"] in self.local_images:
                container["imagePullPolicy"] = "IfNotPresent"
        return manifest

    def _install_release(self, step: Step, release: helm.Release) -> Iterator[Obstacle]:
        """Helm waits for the chart's hooks, so it is killed if a hook can't start."""
        for image in sorted(step.always_pulled.intersection(self.local_images)):
            yield Obstacle(
                f"image {image}", Cause.PULL_POLICY, "the chart would pull it instead of using the local one"
            )
        chart = subcharts.assemble(self.installation.declaration.repository, release.chart)
        arguments, files = helm.command_line(release, chart)
        command = [str(sandbox.executable("helm")), "install", "--create-namespace", f"--timeout={TIMEOUT_S:.0f}s"]
        command += [f"--kubeconfig={self.cluster.kubeconfig}", f"--kube-context={self.cluster.context or ''}"]
        hooks = {document.name for document in step.documents if helm.hook_events(document.content)}
        with programs.workspace() as directory, (directory / "errors").open("w+", errors="replace") as errors:
            sandbox.write_files(directory, files)
            process = subprocess.Popen(
                [*command, *arguments],
                cwd=directory,
                env={"HOME": str(directory)},  # a variable such as HELM_KUBEAPISERVER could select another cluster
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,  # the chart's notes may have passwords
                stderr=errors,
            )
            try:
                for _ in self._observations():
                    awaits_hook = any(name.rpartition("/")[2] in hooks for name in self._watch.pending)
                    if process.poll() is not None or (awaits_hook and self._watch.is_over):
                        break
            finally:
                process.kill()
                process.wait()
            errors.seek(0)
            if process.returncode < 0:
                yield Obstacle(step.name, Cause.NOT_READY, "Helm was stopped while it waited for a hook")
            elif process.returncode:
                yield from rejections(step, " ".join(errors.read().split()).rpartition("INSTALLATION FAILED: ")[2])

    def _wait(self) -> None:
        busy_at = time.monotonic()
        for now in self._observations():
            busy_at = busy_at if self._watch.is_over else now
            if now - busy_at >= STEADY_S:
                return

    def _observations(self) -> Iterator[float]:
        for _ in attempts(TIMEOUT_S, POLL_S):
            pending = {name: state for name, state in self._read().pending().items() if name not in self.addons}
            self._watch.update(pending, now := time.monotonic())
            if awaited := sorted(self._watch.pending.keys() - self._watch.certain.keys()):
                progress.report(f"waiting for {join_truncated(awaited, 2)}")
            yield now

    def _read(self) -> startup.State:
        for _ in attempts(API_TIMEOUT_S, POLL_S):
            with suppress(RestError):
                return startup.read(self._rest)
        return startup.read(self._rest)


def may_need_addons(installation: Installation) -> bool:
    """Return whether the environment must wait for metrics-server, instead of starting beside it.

    Autoscalers and programs with a role may read its API, a webhook may reject its objects, and a chart may render
    other objects without it. The prerequisites cordon nodes.
    """
    if installation.prerequisites or any(
        document.group not in _PLAIN_GROUPS or document.namespace == "kube-system"
        for document in installation.documents
    ):
        return True
    repository = installation.declaration.repository
    charts = (subcharts.assemble(repository, step.release.chart) for step in installation.steps if step.release)
    return any(b"metrics.k8s.io" in content for chart in charts for content in chart.files.values())


def admit_clients(rest: Rest, scrapers: Collection[str]) -> list[str]:
    """Let Evenkeel's clients and the IP addresses `scrapers` through all NetworkPolicies. Return the policies' names.

    The nodes' addresses are admitted, because a request has a node's address if it comes through the API server's
    proxy, or from a probe pod through a node port. A pod in the host's network also has its node's address, and must
    not gain access. If the application has such a pod, its node and all worker nodes are therefore left out.

    Raises:
        RestError: A request failed.
    """
    resource = f"{network_policy.API_VERSION}/networkpolicies"
    policies = rest.items(f"/apis/{resource}", NetworkPolicy)
    pods = rest.items("/api/v1/pods", Pod)
    host_network_nodes = {
        pod.spec.node_name for pod in pods if pod.spec.host_network and pod.namespace != "kube-system"
    }
    nodes = [node for node in rest.items("/api/v1/nodes", Node) if node.control_plane or not host_network_nodes]
    addresses = [*scrapers, *(node.address for node in nodes if node.name not in host_network_nodes)]
    for manifest in network_policy.exemptions(policies, addresses):
        # The repository may already have a policy of that name, from the advice for a real cluster.
        metadata = {"generateName": f"{manifest['metadata']['name']}-"}
        rest.post(resource_path(resource, manifest["metadata"]["namespace"]), manifest | {"metadata": metadata})
    return ["/".join(policy.key) for policy in policies]


def _namespaces_to_create(step: Step) -> Iterator[Manifest]:
    """Yield the metadata of the namespaces that must exist before a step.

    Helm stores a release in its namespace before it creates any object. If the chart has that Namespace too, Helm takes
    over the existing one only if it is marked as a part of the release.
    """
    own = {document.name for document in step.documents if document.kind == "Namespace"}
    yield from ({"name": name} for name in sorted({document.namespace for document in step.documents} - own - {""}))
    if (release := step.release) is not None and release.namespace in own:
        owner = {"meta.helm.sh/release-name": release.name, "meta.helm.sh/release-namespace": release.namespace}
        yield {"name": release.namespace, "labels": {"app.kubernetes.io/managed-by": "Helm"}, "annotations": owner}


def rejections(step: Step, errors: str) -> list[Obstacle]:
    """Return at least one obstacle for the error output of Helm or kubectl, without the step's secrets."""
    secrets = (document.content for document in step.documents if document.kind == "Secret")
    confidential: list[object] = [[secret.get("data"), secret.get("stringData")] for secret in secrets]
    confidential += [helm.given_values(step.release)] if step.release else []
    found = [
        Obstacle(f"{kind} in {step.name}", Cause.DEFINITION, f"the cluster has no CRD for it ({version})")
        for kind, version in _MISSING_DEFINITION.findall(errors)
    ]
    lines = errors.replace("\n* ", " ").splitlines()
    others = (line for line in lines if not (_NO_ERROR.match(line) or _MISSING_DEFINITION.search(line)))
    found += [Obstacle(step.name, Cause.REJECTED, redaction.one_line(line, confidential)) for line in others]
    return list(dict.fromkeys(found)) or [Obstacle(step.name, Cause.REJECTED, "its installer failed")]
