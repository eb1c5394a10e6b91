"""The applications under test, as `--app` names them: a Deployment, a StatefulSet, or the Service in front of one."""

from __future__ import annotations

import msgspec

from evenkeel.kube.access import ClusterError
from evenkeel.kube.objects.access import Service
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.workload import Deployment, StatefulSet
from evenkeel.kube.rest import Rest, resource
from evenkeel.kube.selectors import matches_map
from evenkeel.safety.preflight import Permission, allow

DEPLOYMENT, STATEFUL_SET, SERVICE = "Deployment", "StatefulSet", "Service"
FORMS = "NAMESPACE/NAME of a Deployment, or KIND/NAMESPACE/NAME with deployment, statefulset or service as KIND"
_KINDS = {kind.lower(): kind for kind in (DEPLOYMENT, STATEFUL_SET, SERVICE)}

Workload = Deployment | StatefulSet


class Application(msgspec.Struct, frozen=True):
    """One application. `service` is the Service that it was named by, if it was."""

    kind: str
    namespace: str
    name: str
    service: str = ""

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}"

    @property
    def permissions(self) -> tuple[Permission, ...]:
        """What reading it needs, as it was named."""
        if self.kind != SERVICE and not self.service:
            return allow("get", f"{self.kind.lower()}s", "apps", self.namespace)
        behind = [allow("get list", kind, "apps", self.namespace) for kind in ("deployments", "statefulsets")]
        return (*allow("get", "services", "", self.namespace), *behind[0], *behind[1])


def parse(text: str, namespace: str = "") -> tuple[Application, ...]:
    """Those that a comma-separated list names; the first is the one that faults hit. A bare name is a Deployment in
    `namespace`. Raises ValueError."""
    found = []
    for word in filter(None, (part.strip() for part in text.split(","))):
        parts = word.split("/") if "/" in word else [namespace, word]
        kind = _KINDS.get(parts.pop(0).lower()) if len(parts) == 3 else DEPLOYMENT
        if kind is None or len(parts) != 2 or not all(parts):
            raise ValueError(f"--app {word!r}: write {FORMS}; with commas between several")
        found.append(Application(kind, *parts))
    if not found:
        raise ValueError(f"--app names no application: write {FORMS}")
    return tuple(dict.fromkeys(found))


def _path(one: Application) -> str:
    return resource("services" if one.kind == SERVICE else f"apps/v1/{one.kind.lower()}s", one.namespace, one.name)


def workload(rest: Rest, one: Application) -> Workload:
    """Its Deployment or StatefulSet. Raises `RestError`, also when there is none."""
    return rest.get(_path(one), StatefulSet) if one.kind == STATEFUL_SET else rest.get(_path(one), Deployment)


def is_there(rest: Rest, one: Application) -> bool:
    """Whether there is what it was named by. Raises `RestError`."""
    return rest.find(_path(one), Object) is not None


def resolved(rest: Rest, one: Application) -> Application:
    """The same, or the workload behind it where it is a Service. Raises `RestError`, and ClusterError unless there is
    exactly one."""
    if one.kind != SERVICE:
        return one
    selector = rest.get(_path(one), Service).spec.selector
    there: list[Workload] = [*rest.items(resource("apps/v1/deployments", one.namespace), Deployment)]
    there += rest.items(resource("apps/v1/statefulsets", one.namespace), StatefulSet)
    found = [
        Application(type(each).__name__, one.namespace, each.name, one.name)
        for each in there
        if matches_map(selector, each.spec.template.metadata.labels or {})
    ]
    if len(found) == 1:
        return found[0]
    behind = ", ".join(map(str, found)) or "no Deployment and no StatefulSet"
    raise ClusterError(f"faults are aimed at one workload, and behind {one} is {behind}: name one with --app")
