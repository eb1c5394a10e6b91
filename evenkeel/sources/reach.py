"""Works out which kinds and namespaces may be missing from a snapshot when a resource cannot be rendered.

An empty result means that any kind or any namespace may be affected.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from evenkeel.kube.kinds import by_api
from evenkeel.kube.unstructured import mapping, mappings, parse_embedded_yaml, text


def target_namespaces(manifest: dict[str, Any]) -> tuple[str, ...]:
    """Return the namespaces into which a GitOps resource declares that it installs: its target, and those in values.

    Source: Flux documentation, "HelmRelease" and "Kustomization"; Argo CD documentation, "Cluster Bootstrapping".
    """
    spec = mapping(manifest, "spec")
    own = text(manifest, "metadata.namespace")
    match text(manifest, "apiVersion").partition("/")[0], text(manifest, "kind"):
        case ("helm.toolkit.fluxcd.io", "HelmRelease") | ("helm.cattle.io", "HelmChart"):
            target = text(spec, "targetNamespace") or own
        case "kustomize.toolkit.fluxcd.io", "Kustomization":
            target = text(spec, "targetNamespace")
        case "argoproj.io", "Application":
            target = text(spec, "destination.namespace")
            sources = mappings(spec, "sources") or [mapping(spec, "source")]
            if target == (own or "argocd") and not all(text(source, "chart") for source in sources):
                target = ""  # it may hold more Applications, which install anywhere
        case _:
            target = ""
    values = {key: value for key, value in spec.items() if key in ("values", "valuesContent", "source", "sources")}
    return tuple(dict.fromkeys([target, *_named_namespaces(values)])) if target else ()


def _named_namespaces(value: Any, key: str = "") -> Iterator[str]:
    """Yield the values of keys such as `namespaceOverride`, with which a chart may leave its release's namespace."""
    if isinstance(value, dict):
        for name, item in value.items():
            yield from _named_namespaces(item, str(name))
    elif isinstance(value, list):
        for item in value:
            yield from _named_namespaces(item, key)
    elif isinstance(value, str) and key in ("values", "valuesContent"):
        yield from _named_namespaces(parse_embedded_yaml(value))
    elif isinstance(value, str) and value and "namespace" in key.lower():
        yield value


def own_kinds(api_version: str, kind: str) -> tuple[str, ...]:
    """Return the kind of an object that is left out, unless an operator may create objects of other kinds for it."""
    group = api_version.rpartition("/")[0]
    registered = by_api(api_version, kind)
    is_built_in = "." not in group or group.endswith(".k8s.io")
    return (kind,) if is_built_in or (registered is not None and not registered.creates_pods) else ()
