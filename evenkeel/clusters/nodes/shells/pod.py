"""A privileged pod on the node, which borrows the node's own programs: it works on any cluster that lets it in.

Nothing has to be pulled, because its image is one that the node has. The pod brings no program of its own: the node's
directories with programs are mounted where they belong, and `nsenter` leads from there into the node.
"""

from __future__ import annotations

import hashlib
import threading
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import yaml

from evenkeel.clusters.cluster import ClusterError, Completed, Node
from evenkeel.clusters.nodes.images import NodeWithImages
from evenkeel.clusters.nodes.shells.shell import Shell, complete
from evenkeel.kube import own_namespace, pod_stream
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.pod_stream import StreamError
from evenkeel.kube.rest import Rest, RestError, name
from evenkeel.timing.waiting import attempts

NAMESPACE = "evenkeel-nodes"
PATH = f"/api/v1/namespaces/{NAMESPACE}"
PODS = f"{PATH}/pods"
MANIFEST = Path(__file__).with_name("pod.yaml")
STARTS_WITHIN_S = 60.0
ENTER = ("nsenter", "--target", "1", "--mount", "--uts", "--ipc", "--net", "--pid", "--", "sh", "-s")
PROGRAMS = ("bin", "usr", "lib")
LOADER_IN_LIB64 = ("amd64", "ppc64le")  # elsewhere it is in /lib


class PodShell(Shell):
    """One pod on each node that is entered, in a namespace of their own, until `leave`."""

    by = "a privileged pod"
    by_api = True
    by_network = True

    def __init__(self, rest: Rest) -> None:
        self._rest = rest
        self._open: set[str] = set()
        self._opening = threading.Lock()

    def run(self, node: Node, script: str, timeout_s: float = 30.0) -> Completed:
        self.open(node)
        client, pod = self._rest.client, _pod(node)
        try:
            code, out, said = pod_stream.run(client, NAMESPACE, pod, "shell", ENTER, timeout_s, complete(script))
            if code is None:
                raise StreamError(f"timed out after {timeout_s:g} s waiting for a command in pod {NAMESPACE}/{pod}")
        except StreamError as error:
            self._open.discard(node.name)
            raise ClusterError(f"node {node.name} can't be reached through its pod: {error}") from error
        return Completed(returncode=code, stdout=out, stderr=said)

    def open(self, node: Node) -> None:
        with self._opening:
            if node.name not in self._open:
                self._make_namespace()
                try:
                    self._start(node)
                except RestError as error:
                    raise ClusterError(f"node {node.name}: {_refused(error)}") from error
                self._open.add(node.name)

    def prepare(self, node: Node) -> None:
        """See whether a pod would be let in, without starting one. Raises ClusterError."""
        self._make_namespace()
        try:
            self._rest.request("POST", PODS, {"dryRun": "All"}, self._manifest(node))
        except RestError as error:
            if error.status != 409:
                raise ClusterError(_refused(error)) from error

    def entered(self, nodes: Sequence[Node]) -> list[Node]:
        there = {pod.spec.node_name for pod in self._rest.items(PODS, Pod)}
        return [node for node in nodes if node.name in there]

    def leave(self) -> None:
        found = own_namespace.find(self._rest, NAMESPACE)
        if own_namespace.made_by_a_run(found):
            self._rest.delete(PATH)
        elif found is not None:
            for pod in self._rest.items(PODS, Pod):
                self._delete(pod.name)
        self._open.clear()

    def _make_namespace(self) -> None:
        try:
            own_namespace.make(self._rest, NAMESPACE, "privileged", STARTS_WITHIN_S)
        except RestError as error:
            raise ClusterError(
                f"the namespace {NAMESPACE} for pods that reach nodes can't be made: {error}. Apply what `evenkeel "
                "chaos role --nodes` prints (deploy/rbac/disruptor-nodes.yaml)"
            ) from error

    def _start(self, node: Node) -> None:
        """Returns when the node's pod runs. Raises `RestError`."""
        seen = "it was not scheduled"
        for _ in attempts(STARTS_WITHIN_S, every_s=0.1):
            pod = self._rest.find(f"{PODS}/{_pod(node)}", Pod)
            if pod is None:
                try:
                    self._rest.post(PODS, self._manifest(node))
                except RestError as error:
                    # A namespace just made has no service account yet.
                    if error.status != 409 and "serviceaccount" not in str(error):
                        raise
                    seen = str(error)
            elif pod.metadata.deletion_timestamp:
                seen = "an earlier one is still being deleted"
            elif pod.finished:  # the node was rebooted, or it had lasted long enough
                self._delete(pod.name)
            elif pod.status.phase == "Running":
                return
            else:
                waiting = next((c.state.waiting for c in pod.status.container_statuses or () if c.state.waiting), None)
                seen = (waiting and waiting.reason) or pod.status.phase
        raise RestError(f"the pod {NAMESPACE}/{_pod(node)} does not run after {STARTS_WITHIN_S:.0f} s: {seen}")

    def _delete(self, pod: str) -> None:
        self._rest.delete(f"{PODS}/{name(pod)}", body={"gracePeriodSeconds": 0})

    def _manifest(self, node: Node) -> dict[str, Any]:
        about = self._rest.get(f"/api/v1/nodes/{name(node.name)}", NodeWithImages)
        lib64 = about.status.node_info.architecture in LOADER_IN_LIB64
        directories = [*PROGRAMS, "lib64"] if lib64 else PROGRAMS
        pod: dict[str, Any] = yaml.safe_load(MANIFEST.read_text())
        pod["metadata"]["name"] = _pod(node)
        pod["spec"]["nodeName"] = node.name
        pod["spec"]["volumes"] = [{"name": one, "hostPath": {"path": f"/{one}"}} for one in directories]
        (container,) = pod["spec"]["containers"]
        container["image"] = about.image or self._image_of_a_pod(node)
        container["volumeMounts"] = [{"name": one, "mountPath": f"/{one}", "readOnly": True} for one in directories]
        return pod

    def _image_of_a_pod(self, node: Node) -> str:
        """Any that runs on the node. Raises `RestError`."""
        query: dict[str, str | int] = {"fieldSelector": f"spec.nodeName={node.name}", "limit": 50}
        for pod in self._rest.items("/api/v1/pods", Pod, query):
            if pod.spec.containers:
                return pod.spec.containers[0].image
        raise RestError(f"node {node.name} reports no image that a pod could be started from")


def _pod(node: Node) -> str:
    """The name of a node's pod: names of nodes may be too long for it."""
    if len(node.name) <= 200:
        return node.name
    return f"{node.name[:200].rstrip('.-')}-{hashlib.sha256(node.name.encode()).hexdigest()[:8]}"


def _refused(error: RestError) -> str:
    if error.status not in (400, 403, 422):
        return str(error)
    return (
        f"the cluster refuses a privileged pod in namespace {NAMESPACE}: {error}. Exempt that namespace from the "
        "policy that is named, or label it pod-security.kubernetes.io/enforce=privileged, or name another way into the "
        "nodes in the profile (nodes.ssh)"
    )
