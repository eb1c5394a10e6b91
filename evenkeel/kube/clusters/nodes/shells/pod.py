"""Runs scripts on a node through a privileged pod, on any cluster that admits one.

Nothing is pulled, because the pod uses an image that the node already has. It runs no program from that image: the
node's program directories are mounted at their usual paths, and `nsenter` enters the node's namespaces.
"""

from __future__ import annotations

import hashlib
import threading
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import yaml

from evenkeel.base.timing.waiting import attempts
from evenkeel.kube import admission, managed_namespace, pod_stream
from evenkeel.kube.clusters.cluster import ClusterError, CommandResult, ProviderNode
from evenkeel.kube.clusters.nodes.images import NodeWithImages
from evenkeel.kube.clusters.nodes.shells.shell import Shell, wrap_for_stdin
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.pod_stream import StreamError
from evenkeel.kube.rest import Rest, RestError, quote_name

NAMESPACE = "evenkeel-nodes"
PATH = f"/api/v1/namespaces/{NAMESPACE}"
PODS = f"{PATH}/pods"
MANIFEST = Path(__file__).with_name("pod.yaml")
START_TIMEOUT_S = 60.0
NSENTER_COMMAND = ("nsenter", "--target", "1", "--mount", "--uts", "--ipc", "--net", "--pid", "--", "sh", "-s")
HOST_DIRECTORIES = ("bin", "usr", "lib")
LOADER_IN_LIB64 = ("amd64", "ppc64le")  # elsewhere it is in /lib


class PodShell(Shell):
    """A shell that keeps one privileged pod on each accessed node, in a dedicated namespace, until `disconnect`."""

    description = "a privileged pod"
    needs_api = True
    needs_network = True

    def __init__(self, rest: Rest) -> None:
        self._rest = rest
        self._open: set[str] = set()
        self._open_lock = threading.Lock()

    def run(self, node: ProviderNode, script: str, timeout_s: float = 30.0) -> CommandResult:
        self.open(node)
        client = self._rest.client
        pod = _pod_name(node)
        try:
            returncode, stdout, stderr = pod_stream.run(
                client, NAMESPACE, pod, "shell", NSENTER_COMMAND, timeout_s, wrap_for_stdin(script)
            )
            if returncode is None:
                raise StreamError(f"timed out after {timeout_s:g} s waiting for a command in pod {NAMESPACE}/{pod}")
        except StreamError as error:
            self._open.discard(node.name)
            raise ClusterError(
                f"node {node.name} can't be reached through its node access pod: {error}; "
                f"check the pods in namespace {NAMESPACE}"
            ) from error
        return CommandResult(returncode=returncode, stdout=stdout, stderr=stderr)

    def open(self, node: ProviderNode) -> None:
        with self._open_lock:
            if node.name not in self._open:
                self._create_namespace()
                try:
                    self._start(node)
                except RestError as error:
                    raise ClusterError(
                        f"can't start a node access pod on node {node.name}: {_explain_rejection(error)}"
                    ) from error
                self._open.add(node.name)

    def check_access(self, node: ProviderNode, *, read_only: bool = False) -> None:
        """Check with a server-side dry run that the pod would be admitted.

        Raises:
            ClusterError: The namespace cannot be created, or the pod is rejected.
        """
        self._create_namespace(dry_run=read_only)
        try:
            admission.dry_run_pod(self._rest, NAMESPACE, self._manifest(node))
        except RestError as error:
            # A conflict (409) means that the pod exists already.
            if error.status != 409:
                raise ClusterError(_explain_rejection(error)) from error

    def accessed_nodes(self, nodes: Sequence[ProviderNode]) -> list[ProviderNode]:
        node_names = {pod.spec.node_name for pod in self._rest.items(PODS, Pod)}
        return [node for node in nodes if node.name in node_names]

    def disconnect(self) -> None:
        """Delete the namespace of the node access pods if a run created it, and otherwise only the pods in it."""
        namespace = managed_namespace.find(self._rest, NAMESPACE)
        if managed_namespace.created_by_run(namespace):
            self._rest.delete(PATH)
        elif namespace is not None:
            for pod in self._rest.items(PODS, Pod):
                self._delete(pod.name)
        self._open.clear()

    def _create_namespace(self, *, dry_run: bool = False) -> None:
        try:
            managed_namespace.ensure_exists(self._rest, NAMESPACE, "privileged", START_TIMEOUT_S, dry_run=dry_run)
        except RestError as error:
            raise ClusterError(
                f"the namespace {NAMESPACE} for node access pods can't be created: {error}. Apply what `evenkeel "
                "cluster role --fault all` prints (deploy/rbac/disruptor-nodes.yaml)"
            ) from error

    def _start(self, node: ProviderNode) -> None:
        """Create the node's pod if necessary and wait until it runs, or raise `RestError`."""
        state = "it was not scheduled"
        for _ in attempts(START_TIMEOUT_S, every_s=0.1):
            pod = self._rest.find(f"{PODS}/{_pod_name(node)}", Pod)
            if pod is None:
                try:
                    self._rest.post(PODS, self._manifest(node))
                except RestError as error:
                    # Retry if the pod exists by now (409), or if a new namespace has no service account yet.
                    if error.status != 409 and "serviceaccount" not in str(error):
                        raise
                    state = str(error)
            elif pod.metadata.deletion_timestamp:
                state = "an earlier one is still being deleted"
            elif pod.finished:  # the node rebooted, or the pod reached the end of its lifetime
                self._delete(pod.name)
            elif pod.status.phase == "Running":
                return
            else:
                waiting = next((c.state.waiting for c in pod.status.container_statuses or () if c.state.waiting), None)
                state = (waiting and waiting.reason) or pod.status.phase
        raise RestError(
            f"the pod {NAMESPACE}/{_pod_name(node)} does not run after {START_TIMEOUT_S:.0f} s: {state}; "
            "check its events"
        )

    def _delete(self, pod: str) -> None:
        self._rest.delete(f"{PODS}/{quote_name(pod)}", body={"gracePeriodSeconds": 0})

    def _manifest(self, node: ProviderNode) -> dict[str, Any]:
        node_object = self._rest.get(f"/api/v1/nodes/{quote_name(node.name)}", NodeWithImages)
        lib64 = node_object.status.node_info.architecture in LOADER_IN_LIB64
        directories = [*HOST_DIRECTORIES, "lib64"] if lib64 else HOST_DIRECTORIES
        pod: dict[str, Any] = yaml.safe_load(MANIFEST.read_text())
        pod["metadata"]["name"] = _pod_name(node)
        pod["spec"]["nodeName"] = node.name
        pod["spec"]["volumes"] = [
            {"name": directory, "hostPath": {"path": f"/{directory}"}} for directory in directories
        ]
        (container,) = pod["spec"]["containers"]
        container["image"] = node_object.image or self._image_of_any_pod(node)
        container["volumeMounts"] = [
            {"name": directory, "mountPath": f"/{directory}", "readOnly": True} for directory in directories
        ]
        return pod

    def _image_of_any_pod(self, node: ProviderNode) -> str:
        """Return the image of any pod on the node, or raise `RestError`."""
        query: dict[str, str | int] = {"fieldSelector": f"spec.nodeName={node.name}", "limit": 50}
        for pod in self._rest.items("/api/v1/pods", Pod, query):
            if pod.spec.containers:
                return pod.spec.containers[0].image
        raise RestError(
            f"node {node.name} reports no image that a node access pod could be started from; "
            "set nodes.ssh in the policy to use SSH"
        )


def _pod_name(node: ProviderNode) -> str:
    """Return the name of a node's pod, which is shortened if the node's name is too long."""
    if len(node.name) <= 200:
        return node.name
    return f"{node.name[:200].rstrip('.-')}-{hashlib.sha256(node.name.encode()).hexdigest()[:8]}"


def _explain_rejection(error: RestError) -> str:
    if not admission.is_rejection(error):
        return str(error)
    return (
        f"the cluster refuses a privileged pod in namespace {NAMESPACE}: {error}. Exempt that namespace from the "
        "policy that is named, or label it pod-security.kubernetes.io/enforce=privileged, or configure SSH access "
        "to the nodes in the policy (nodes.ssh)"
    )
