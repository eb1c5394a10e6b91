"""Create a synthetic corpus in a real API server, including the status that controllers would have written."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import msgspec
import urllib3

from benchmarks import cluster_objects
from benchmarks.apiserver import Server
from benchmarks.corpus import Manifest

PARALLEL = 16
CREATED_FIRST = ("Namespace", "Node")  # other objects depend on these
SERVER_SET_FIELDS = ("uid", "resourceVersion", "generation", "creationTimestamp", "managedFields")


def populate(server: Server, services: int) -> int:
    """Create all objects, and return the number of pods.

    Raises:
        RuntimeError: The API server rejected an object.
    """
    lists = cluster_objects.cluster(services)
    timeout = urllib3.Timeout(connect=10, read=60)
    with (
        urllib3.PoolManager(maxsize=PARALLEL, ca_certs=str(server.authority), timeout=timeout) as pool,
        ThreadPoolExecutor(PARALLEL) as workers,
    ):
        for first in (True, False):
            objects = [
                (path, manifest)
                for path, items in lists.items()
                for manifest in items
                if (manifest["kind"] in CREATED_FIRST) is first
            ]
            for _ in workers.map(lambda entry: _create(pool, server, *entry), objects):
                pass
    return len(lists[cluster_objects.PATHS["Pod"]])


def _create(pool: urllib3.PoolManager, server: Server, path: str, manifest: Manifest) -> None:
    namespace = manifest["metadata"].get("namespace")
    if namespace:
        head, _, plural = path.rpartition("/")
        path = f"{head}/namespaces/{namespace}/{plural}"
    metadata = {key: value for key, value in manifest["metadata"].items() if key not in SERVER_SET_FIELDS}
    _send(pool, server, "POST", path, {**manifest, "metadata": metadata})
    if "status" in manifest:
        name = metadata["name"]
        _send(pool, server, "PATCH", f"{path}/{name}/status", {"status": manifest["status"]})


def _send(pool: urllib3.PoolManager, server: Server, method: str, path: str, body: Manifest) -> None:
    content_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
    headers = {"Authorization": f"Bearer {server.token}", "Content-Type": content_type}
    response = pool.request(method, server.address + path, body=msgspec.json.encode(body), headers=headers)
    if response.status >= 300 and response.status != 409:  # the cluster's own namespaces are there already
        raise RuntimeError(f"{method} {path}: {response.status} {response.data[:300]!r}")


def size(server: Server) -> Iterator[int]:
    """Yield the size in bytes of the LIST response for each kind."""
    with urllib3.PoolManager(ca_certs=str(server.authority)) as pool:
        for path in cluster_objects.PATHS.values():
            headers = {"Authorization": f"Bearer {server.token}"}
            yield len(pool.request("GET", server.address + path, headers=headers).data)
