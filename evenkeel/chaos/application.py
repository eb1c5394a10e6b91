"""The applications under test, as `--app` names them: a Deployment, a StatefulSet, or the Service in front of one."""

from __future__ import annotations

import msgspec

from evenkeel.kube.access import ClusterError
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.workload import Deployment, StatefulSet
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.kube.selectors import matches_map
from evenkeel.safety.preflight import Permission, allow

DEPLOYMENT = "Deployment"
STATEFUL_SET = "StatefulSet"
SERVICE = "Service"
NAME_FORMATS = "NAMESPACE/NAME of a Deployment, or KIND/NAMESPACE/NAME with deployment, statefulset or service as KIND"
_KINDS = {kind.lower(): kind for kind in (DEPLOYMENT, STATEFUL_SET, SERVICE)}

Workload = Deployment | StatefulSet


class Application(msgspec.Struct, frozen=True):
    """An application under test. `service` is set if the user named it by its Service."""

    kind: str
    namespace: str
    name: str
    service: str = ""

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}"

    @property
    def permissions(self) -> tuple[Permission, ...]:
        """The permissions needed to read the application, including the lookup by its Service."""
        if self.kind != SERVICE and not self.service:
            return allow("get", f"{self.kind.lower()}s", "apps", self.namespace)
        workloads = [allow("get list", kind, "apps", self.namespace) for kind in ("deployments", "statefulsets")]
        return (*allow("get", "services", "", self.namespace), *workloads[0], *workloads[1])


def parse(text: str, namespace: str = "") -> tuple[Application, ...]:
    """Parse the comma-separated value of `--app`. A bare name is a Deployment in `namespace`.

    Raises:
        ValueError: The list is empty, or an item has an invalid format.
    """
    applications = []
    for item in filter(None, (part.strip() for part in text.split(","))):
        parts = item.split("/") if "/" in item else [namespace, item]
        kind = _KINDS.get(parts.pop(0).lower()) if len(parts) == 3 else DEPLOYMENT
        if kind is None or len(parts) != 2 or not all(parts):
            raise ValueError(f"--app {item!r}: write {NAME_FORMATS}; with commas between several")
        applications.append(Application(kind, *parts))
    if not applications:
        raise ValueError(f"--app names no application: write {NAME_FORMATS}")
    return tuple(dict.fromkeys(applications))


def _path(app: Application) -> str:
    return resource_path("services" if app.kind == SERVICE else f"apps/v1/{app.kind.lower()}s", app.namespace, app.name)


def workload(rest: Rest, app: Application) -> Workload:
    """Return the application's Deployment or StatefulSet. Raises `RestError` if it is missing or can't be read."""
    return rest.get(_path(app), StatefulSet) if app.kind == STATEFUL_SET else rest.get(_path(app), Deployment)


def exists(rest: Rest, app: Application) -> bool:
    """Return whether the object that `app` names exists. Raises `RestError` if the request fails."""
    return rest.find(_path(app), Object) is not None


def resolve(rest: Rest, app: Application) -> Application:
    """Return the workload behind `app` if it is a Service, and otherwise `app` itself.

    Raises:
        RestError: A request failed.
        ClusterError: The Service does not select exactly one workload.
    """
    if app.kind != SERVICE:
        return app
    selector = rest.get(_path(app), Service).spec.selector
    workloads: list[Workload] = [*rest.items(resource_path("apps/v1/deployments", app.namespace), Deployment)]
    workloads += rest.items(resource_path("apps/v1/statefulsets", app.namespace), StatefulSet)
    selected = [
        Application(type(candidate).__name__, app.namespace, candidate.name, app.name)
        for candidate in workloads
        if matches_map(selector, candidate.spec.template.metadata.labels or {})
    ]
    if len(selected) == 1:
        return selected[0]
    names = ", ".join(map(str, selected)) or "no Deployment and no StatefulSet"
    raise ClusterError(f"{app} selects {names}, but a fault needs exactly one workload: name one with --app")
