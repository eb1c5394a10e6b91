"""The registry of all kinds that a snapshot reads, with lookups by API version, key and model class."""

from __future__ import annotations

import importlib
import pkgutil

from evenkeel.kube import objects
from evenkeel.kube.objects.base import KINDS, Kind, Object

__all__ = ["ALL_KINDS", "by_api", "by_key", "by_model", "key"]

for _module in pkgutil.iter_modules(objects.__path__, f"{objects.__name__}."):
    importlib.import_module(_module.name)  # which registers the kinds that it defines

ALL_KINDS: tuple[Kind, ...] = tuple(KINDS.values())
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
