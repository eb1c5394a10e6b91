"""Finds a type of resource by any of its names, through the API server's discovery endpoints."""

from __future__ import annotations

import msgspec

from evenkeel.kube.access import ClusterError
from evenkeel.kube.objects.base import Model
from evenkeel.kube.rest import Rest, RestError, quote_name


class ApiResource(Model):
    """A type of resource that the API server serves. `name` is its plural."""

    name: str
    kind: str
    namespaced: bool
    singular_name: str = ""
    short_names: list[str] = []
    group: str = ""
    version: str = ""

    def path(self, namespace: str, name: str) -> str:
        """Return the API path of one object."""
        scope = f"/namespaces/{quote_name(namespace)}" if self.namespaced else ""
        return f"{_prefix(self.group, self.version)}{scope}/{self.name}/{quote_name(name)}"


class _Resources(Model):
    resources: list[ApiResource] | None = None


class _Version(Model):
    version: str


class _Group(Model):
    name: str
    versions: list[_Version]  # the preferred one first


class _Groups(Model):
    groups: list[_Group]


def find(rest: Rest, text: str) -> ApiResource:
    """Return the resource with this kind, plural, singular or short name, which may be followed by `.GROUP`.

    Without a group, those of Kubernetes that have no domain (the core group, `apps`, `batch`, …) take precedence.

    Raises:
        ClusterError: No group or several have such a resource, or discovery failed.
    """
    name, _, wanted = text.lower().partition(".")
    found: list[ApiResource] = []
    unread = ""
    for group in (_Group("", [_Version("v1")]), *rest.get("/apis", _Groups).groups):
        try:
            resource = _in_group(rest, group, name) if wanted in ("", group.name) else None
        except RestError as error:
            if "." not in group.name:
                raise
            unread += f"; {error}"  # an aggregated API that is down must not hide the others
            continue
        if resource is not None:
            if "." not in group.name:
                return resource
            found.append(resource)
    if not found:
        raise ClusterError(f"the cluster has no resource type {text!r}{unread}; see `kubectl api-resources`")
    if len(found) > 1:
        raise ClusterError(f"{text!r} is ambiguous: write {' or '.join(f'{name}.{match.group}' for match in found)}")
    return found[0]


def _in_group(rest: Rest, group: _Group, name: str) -> ApiResource | None:
    """Return the resource with this name from the first version of the API group that has it, or None."""
    for served in group.versions:
        for resource in rest.get(_prefix(group.name, served.version), _Resources).resources or ():
            if "/" not in resource.name and name in (
                resource.name,
                resource.singular_name,
                resource.kind.lower(),
                *resource.short_names,
            ):
                return msgspec.structs.replace(resource, group=group.name, version=served.version)
    return None


def _prefix(group: str, version: str) -> str:
    return f"/apis/{group}/{version}" if group else f"/api/{version}"
