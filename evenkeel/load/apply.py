"""Applies manifests of any kind to a cluster by server-side apply."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

import msgspec

from evenkeel.kube.rest import Rest, RestError, name
from evenkeel.timing.waiting import attempts

_LATE_KIND_S = 20.0  # how long a kind may take to be served after its definition was applied


class _Resource(msgspec.Struct):
    name: str = ""
    kind: str = ""
    namespaced: bool = False


class _Resources(msgspec.Struct):
    resources: list[_Resource] = []


class Applier:
    """Asks the API once for each group what it serves."""

    def __init__(self, rest: Rest) -> None:
        self._rest = rest
        self._served: dict[str, dict[str, _Resource]] = {}

    def apply(self, objects: Iterable[Mapping[str, Any]], namespace: str) -> None:
        """Create or update each object, in `namespace` where it names none. Raises `RestError`."""
        query, patch = {"fieldManager": "evenkeel", "force": "true"}, "application/apply-patch+yaml"  # JSON is YAML
        for one in objects:
            self._rest.request("PATCH", self.path(one, namespace), query, one, content_type=patch, timeout_s=15.0)

    def path(self, one: Mapping[str, Any], namespace: str) -> str:
        """Where an object is. Raises `RestError` for a kind that the API does not serve."""
        version, metadata = str(one["apiVersion"]), one["metadata"]
        base = f"/apis/{version}" if "/" in version else f"/api/{version}"
        resource = self._resource(base, str(one["kind"]))
        if resource.namespaced:
            base += f"/namespaces/{name(str(metadata.get('namespace') or namespace))}"
        return f"{base}/{resource.name}/{name(str(metadata['name']))}"

    def _resource(self, base: str, kind: str) -> _Resource:
        for _ in attempts(_LATE_KIND_S, every_s=0.25):
            if kind in self._served.get(base, ()):
                return self._served[base][kind]
            try:
                found = self._rest.get(base, _Resources).resources
            except RestError as error:
                if error.status not in (404, 503):
                    raise
            else:
                self._served[base] = {each.kind: each for each in found if "/" not in each.name}
        raise RestError(f"the API serves no {kind} at {base}; install its CustomResourceDefinition")
