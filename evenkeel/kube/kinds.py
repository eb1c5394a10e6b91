"""The registry of all kinds that a snapshot reads, with lookups by API version, key and model class."""

from __future__ import annotations

from collections.abc import Collection
from typing import cast

import msgspec

from evenkeel.kube.objects.base import KINDS, CustomResource, Kind, Object

__all__ = ["ALL_KINDS", "by_api", "by_key", "by_model", "key", "register_for_manifests"]

ALL_KINDS: Collection[Kind] = KINDS.values()
"""A view that also has the kinds that are registered later."""
_BY_API = {(k.group, k.name): k for k in ALL_KINDS}


def by_api(api_version: str, kind: str) -> Kind | None:
    """Return the kind for an `apiVersion` and `kind`, or None if it is not registered. Any version matches."""
    group = api_version.rpartition("/")[0]
    return _BY_API.get((group, kind))


def key(kind: Kind) -> str:
    """Return the kind's name in files: `Pod`, `Deployment.apps` or `Service.serving.knative.dev`."""
    return f"{kind.name}.{kind.group}" if kind.group else kind.name


_BY_KEY = {key(k): k for k in ALL_KINDS}


def by_key(name: str) -> Kind | None:
    """Return the kind with this `key`, or None if it is not registered."""
    return _BY_KEY.get(name)


def by_model(model: type[Object]) -> Kind:
    """Return the kind that is registered for a model class."""
    return KINDS[model]


def register_for_manifests(group: str, name: str) -> None:
    """Register a namespaced custom resource that creates pods, unless it is registered already.

    Manifests that are read afterwards keep its spec. It is not listed in a cluster, where its pods are visible, and so
    needs no permission.
    """
    if (group, name) not in _BY_API:
        kind = Kind(f"{name.lower()}s", group, creates_pods=True, manifests_only=True)
        # Calling a `Kind` registers a model class for it, as it does when it is used as a decorator.
        kind(cast(type[CustomResource], msgspec.defstruct(name, [], bases=(CustomResource,))))
        _BY_API[group, name] = _BY_KEY[key(kind)] = kind
