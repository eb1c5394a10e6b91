"""Applies manifests of any kind to a cluster by server-side apply."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

import msgspec

from evenkeel.base.timing.waiting import attempts
from evenkeel.kube.rest import Rest, RestError, quote_name

_DISCOVERY_TIMEOUT_S = 20.0  # how long a kind may take to be served after its CRD was applied


class _Resource(msgspec.Struct):
    name: str = ""
    kind: str = ""
    namespaced: bool = False


class _Resources(msgspec.Struct):
    resources: list[_Resource] = []


class Applier:
    def __init__(self, rest: Rest) -> None:
        self._rest = rest
        self._served: dict[str, dict[str, _Resource]] = {}

    def apply(self, objects: Iterable[Mapping[str, Any]], namespace: str) -> None:
        query = {"fieldManager": "evenkeel", "force": "true"}
        content_type = "application/apply-patch+yaml"  # JSON is YAML
        for manifest in objects:
            self._rest.request(
                "PATCH", self.path(manifest, namespace), query, manifest, content_type=content_type, timeout_s=15.0
            )

    def path(self, manifest: Mapping[str, Any], namespace: str) -> str:
        """Return the API path of an object. Raises `RestError` if the API does not serve its kind."""
        version = str(manifest["apiVersion"])
        metadata = manifest["metadata"]
        base = f"/apis/{version}" if "/" in version else f"/api/{version}"
        resource = self._resource(base, str(manifest["kind"]))
        if resource.namespaced:
            base += f"/namespaces/{quote_name(str(metadata.get('namespace') or namespace))}"
        return f"{base}/{resource.name}/{quote_name(str(metadata['name']))}"

    def _resource(self, base: str, kind: str) -> _Resource:
        for _ in attempts(_DISCOVERY_TIMEOUT_S, every_s=0.25):
            if kind in self._served.get(base, ()):
                return self._served[base][kind]
            try:
                resources = self._rest.get(base, _Resources).resources
            except RestError as error:
                if error.status not in (404, 503):
                    raise
            else:
                self._served[base] = {resource.kind: resource for resource in resources if "/" not in resource.name}
        raise RestError(f"the API serves no {kind} at {base}; install its CustomResourceDefinition")
