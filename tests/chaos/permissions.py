"""Maps an API request to the RBAC permission that it needs."""

from __future__ import annotations

from evenkeel.chaos.safety import lever, records
from evenkeel.chaos.safety.preflight import Permission

VERBS = {"POST": "create", "PUT": "update", "PATCH": "patch"}
PUBLIC_PATHS = ("/healthz", "/readyz", "/version", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews")


def required_permission(method: str, path: str) -> Permission | None:
    """Return the permission that a request needs, or None if every authenticated user may send it."""
    if path in PUBLIC_PATHS:
        return None
    parts = path.strip("/").split("/")
    group, rest = ("", parts[2:]) if parts[0] == "api" else (parts[1], parts[3:])
    namespace = ""
    if rest[0] == "namespaces" and len(rest) > 2:
        namespace, rest = rest[1], rest[2:]
    resource = "/".join([rest[0], *rest[2:3]])
    has_name = len(rest) > 1
    verb = VERBS.get(method) or {"GET": ("list", "get"), "DELETE": ("deletecollection", "delete")}[method][has_name]
    if path == "/api/v1/configmaps":  # only the safety lever is listed across namespaces, with a field selector
        return lever.PERMISSION
    is_named = has_name and (rest[0] == "namespaces" or rest[1] == records.SECRET_NAME)
    return Permission(verb, resource, group, namespace, rest[1] if is_named else "")


def covers(granted: Permission, needed: Permission) -> bool:
    """Return whether the `granted` permission includes the `needed` one."""
    same = (granted.verb, granted.resource, granted.group) == (needed.verb, needed.resource, needed.group)
    return same and granted.namespace in ("", needed.namespace) and granted.name in ("", needed.name)
