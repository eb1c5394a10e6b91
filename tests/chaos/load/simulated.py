"""A simulated cluster whose Deployments reconcile immediately.

It tests the steps around a load test (order, safety, measurement, verdict), not elasticity itself.
"""

from __future__ import annotations

import hashlib
import json
from typing import Any

from tests.chaos.fake_api import FakeApi, pod

API_RESOURCES = {
    "/api/v1": {"ConfigMap": "configmaps", "Service": "services", "ResourceQuota": "resourcequotas"},
    "/apis/apps/v1": {"Deployment": "deployments"},
}


class SimulatedCluster(FakeApi):
    """A fake API server in which each Deployment of a load scenario has all its replicas updated and Ready."""

    def _respond(self, method: str, path: str, query: dict[str, list[str]], body: Any) -> tuple[int, Any]:
        if path in API_RESOURCES:
            kinds = [{"kind": kind, "name": name, "namespaced": True} for kind, name in API_RESOURCES[path].items()]
            return 200, {"resources": kinds}
        if "/evenkeel-load-" not in path:
            return super()._respond(method, path, query, body)
        if method == "PATCH":
            target = path.removesuffix("/scale")
            if target not in self.objects and "kind" not in body:
                return 404, {"message": "not found"}
            merge(self.objects.setdefault(target, {}), body)
            if "/deployments/" in target:
                self._reconcile(target)
            return 200, self.objects[target]
        if method == "DELETE":
            for object_path in [p for p in self.objects if p == path or p.startswith(f"{path}/")]:
                del self.objects[object_path]
            return 200, {}
        if method == "GET" and path.endswith(("/pods", "/endpointslices", "/replicasets")):
            return 200, {"items": self.list_objects(path) if path.endswith("/pods") else []}
        return super()._respond(method, path, query, body)

    def _reconcile(self, path: str) -> None:
        deployment = self.objects[path]
        spec = deployment["spec"]
        metadata = deployment["metadata"]
        namespace = path.split("/namespaces/")[1].split("/")[0]
        version = hashlib.sha256(json.dumps(spec["template"], sort_keys=True).encode()).hexdigest()[:6]
        pods = f"/api/v1/namespaces/{namespace}/pods/{metadata['name']}-"
        for object_path in [p for p in self.objects if p.startswith(pods)]:
            del self.objects[object_path]
        for number in range(spec["replicas"]):
            new_pod = pod(namespace, f"{metadata['name']}-{version}-{number}", "worker-1")
            new_pod["metadata"]["labels"] = {**spec["selector"]["matchLabels"], "pod-template-hash": version}
            replica_set = f"{metadata['name']}-{version}"
            new_pod["metadata"]["ownerReferences"] = [{"kind": "ReplicaSet", "name": replica_set, "controller": True}]
            self.objects[f"{pods}{version}-{number}"] = new_pod
        metadata["generation"] = metadata.get("generation", 0) + 1
        deployment["status"] = {
            "observedGeneration": metadata["generation"],
            "replicas": spec["replicas"],
            "availableReplicas": spec["replicas"],
            "updatedReplicas": spec["replicas"],
        }


def merge(into: dict[str, Any], patch: dict[str, Any]) -> None:
    """Apply a JSON merge patch in place."""
    for key, value in patch.items():
        if isinstance(value, dict) and isinstance(into.get(key), dict):
            merge(into[key], value)
        else:
            into[key] = value
