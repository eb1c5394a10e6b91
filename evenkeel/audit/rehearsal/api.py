"""A small client for the local API server. It never connects to the cluster that is copied."""

from __future__ import annotations

import ssl
from collections.abc import Iterator, Mapping
from typing import Any

import msgspec
import urllib3
from urllib3.exceptions import HTTPError

from evenkeel.kube.objects.base import Object, ObjectList
from evenkeel.kube.objects.pod import Pod

Manifest = dict[str, Any]

LOOPBACK = "127.0.0.1"
PARALLEL_REQUESTS = 8
NOT_FOUND = 404
CONFLICT = 409
_TOO_MANY_REQUESTS = 429
_TIMEOUT_S = 120.0
# The first lists of a custom resource are refused with a Retry-After header.
_WHILE_CACHE_FILLS = urllib3.Retry(30, connect=0, read=0, other=0, status_forcelist=[_TOO_MANY_REQUESTS])
_API_VERSIONS = {
    **dict.fromkeys(("Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "ControllerRevision"), "apps/v1"),
    **dict.fromkeys(("StorageClass", "CSIDriver", "CSINode"), "storage.k8s.io/v1"),
    **dict.fromkeys(("NodePool", "NodeClaim"), "karpenter.sh/v1"),
    "CustomResourceDefinition": "apiextensions.k8s.io/v1",
    "KWOKNodeClass": "karpenter.kwok.sh/v1alpha1",
    "EndpointSlice": "discovery.k8s.io/v1",
    "PodDisruptionBudget": "policy/v1",
    "PriorityClass": "scheduling.k8s.io/v1",
}


class RehearsalError(Exception):
    """A rehearsal could not be carried out, or its result can't be trusted. The message says why."""


class ApiError(RehearsalError):
    """The local API server refused a request. `status` is the HTTP status, and the message is the server's."""

    def __init__(self, status: int, message: str) -> None:
        super().__init__(message)
        self.status = status


def api_version(kind: str) -> str:
    """Return the API version of a built-in kind or one of Karpenter's, such as `apps/v1`."""
    return _API_VERSIONS.get(kind, "v1")


def path(kind: str, namespace: str = "", name: str = "") -> str:
    """Return the URL path of an object, or of a collection if `name` is empty."""
    version = api_version(kind)
    prefix = "/api" if version == "v1" else "/apis"
    plural = kind.lower() + ("es" if kind.endswith("s") else "s")
    return "/".join(filter(None, (prefix, version, namespace and f"namespaces/{namespace}", plural, name)))


class Api:
    """Sends requests to the API server on a loopback port. Several threads may use it at once.

    All methods raise `ApiError` if the server refuses the request, and `RehearsalError` if it does not respond.
    """

    def __init__(self, port: int, certificate: str, token: str) -> None:
        self._authorization = {"Authorization": f"Bearer {token}"}
        context = ssl.create_default_context(cadata=certificate)
        self._pool = urllib3.HTTPSConnectionPool(
            LOOPBACK, port, ssl_context=context, maxsize=4 * PARALLEL_REQUESTS, retries=False, timeout=_TIMEOUT_S
        )

    def request(self, method: str, url: str, body: Mapping[str, Any] | None = None) -> bytes:
        """Send a request and return the body of the response. The body of a PATCH is a JSON merge patch."""
        content_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = self._authorization | {"Content-Type": content_type}
        # Controllers compare a ControllerRevision's data byte by byte with their own encoding, which has sorted keys.
        content = None if body is None else msgspec.json.encode(body, order="sorted")
        try:
            retries = _WHILE_CACHE_FILLS if method == "GET" else False
            response = self._pool.request(method, url, body=content, headers=headers, retries=retries)
        except HTTPError as error:
            raise RehearsalError(f"the local API server did not respond to {method} {url}: {error}") from error
        if response.status >= 300:
            raise ApiError(response.status, _error_message(response.data))
        return response.data

    def create(self, manifest: Mapping[str, Any]) -> Manifest:
        """Create an object and return it as stored. Its `apiVersion` may be omitted."""
        kind = manifest["kind"]
        collection = path(kind, manifest["metadata"].get("namespace", ""))
        response = self.request("POST", collection, {**manifest, "apiVersion": api_version(kind)})
        return msgspec.json.decode(response, type=Manifest)

    def patch(self, obj: Object, changes: Mapping[str, Any], subresource: str = "") -> None:
        """Apply a JSON merge patch to an object, or to a subresource such as `status`."""
        url = path(type(obj).__name__, obj.namespace, obj.name)
        self.request("PATCH", f"{url}/{subresource}" if subresource else url, changes)

    def evict(self, pod: Pod, *, dry_run: bool = False) -> str:
        """Request the pod's eviction. Return why it is refused, or an empty string if it is not or the pod is gone."""
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod.name}}
        try:
            self.request("POST", f"{path('Pod', *pod.key)}/eviction{'?dryRun=All' * dry_run}", eviction)
        except ApiError as error:
            if error.status != NOT_FOUND:
                return f"eviction of {pod.name} from {pod.spec.node_name} refused: {error}"
        return ""

    def list_manifests(self, kind: str) -> list[Manifest]:
        """Return all objects of a kind, with all their fields."""
        items: list[Manifest] = msgspec.json.decode(self.request("GET", path(kind)))["items"]
        return items

    def list[T: Object](self, model: type[T]) -> ObjectList[T]:
        """Return all objects of a built-in kind."""
        response = self.request("GET", path(model.__name__))
        return msgspec.json.decode(response, type=ObjectList[model])  # type: ignore[valid-type]

    def watch(self, kind: str, resource_version: str) -> Iterator[bytes]:
        """Yield the watch events after `resource_version`, as JSON, until the server ends the watch."""
        url = f"{path(kind)}?watch=1&allowWatchBookmarks=true&resourceVersion={resource_version}"
        try:
            response = self._pool.request("GET", url, headers=self._authorization, preload_content=False, timeout=None)
            try:
                yield from response
            finally:
                response.close()
        except (HTTPError, OSError) as error:
            raise RehearsalError(f"the watch of {kind} objects on the local API server failed: {error}") from error

    def close(self) -> None:
        """Close the idle connections."""
        self._pool.close()


def _error_message(body: bytes) -> str:
    """Return the message of a Status. The causes of a refused eviction are added, because they name the budget."""
    try:
        status = msgspec.json.decode(body, type=Manifest)
    except msgspec.DecodeError:
        return body.decode(errors="replace").strip()
    causes = (status.get("details") or {}).get("causes") or ()
    budgets = [cause["message"] for cause in causes if cause.get("reason") == "DisruptionBudget"]
    return " ".join([status.get("message", ""), *budgets])
