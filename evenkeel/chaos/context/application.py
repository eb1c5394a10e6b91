"""The applications under test, as `--app` names them: a workload, or the Service in front of one."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from functools import cache, partial
from http import HTTPStatus

import msgspec
from msgspec.structs import replace

from evenkeel.base.result.matrix import FAULT_KINDS, ROLLOUT_KINDS
from evenkeel.chaos.safety.preflight import Permission, allow
from evenkeel.kube import decode
from evenkeel.kube.access import ClusterError
from evenkeel.kube.kinds import by_model
from evenkeel.kube.objects.base import CustomResource, Kind, Metadata, Object
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import LabelSelector, Pod, PodTemplate
from evenkeel.kube.objects.workload import DaemonSet, Deployment, StatefulSet, StatefulSetSpec
from evenkeel.kube.rest import Rest, RestError, resource_path
from evenkeel.kube.selectors import matches, matches_map
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.kube.snapshot.views.rollout import REVISION_LABEL
from evenkeel.model.simulation.registry import CUSTOM_WORKLOADS

DEPLOYMENT = "Deployment"
STATEFUL_SET = "StatefulSet"
DAEMON_SET = "DaemonSet"
SERVICE = "Service"
POD = "Pod"
CONTROLLER_REVISION_KINDS = (STATEFUL_SET, DAEMON_SET)
TEMPLATE_KINDS = (*ROLLOUT_KINDS, *CONTROLLER_REVISION_KINDS)
"""The kinds of workloads that replace their pods when `spec.template` changes."""
_JOB = "Job.batch"
_REPLICA_SET = "ReplicaSet.apps"
_MAX_NAME_LENGTH = 253

Workload = Deployment | StatefulSet | DaemonSet
_WORKLOADS: dict[str, type[Workload]] = {DEPLOYMENT: Deployment, STATEFUL_SET: StatefulSet, DAEMON_SET: DaemonSet}
_BUILT_IN: dict[str, type[Object]] = {**_WORKLOADS, SERVICE: Service}
_KINDS = {kind.lower(): kind for kind in (*_BUILT_IN, *CUSTOM_WORKLOADS)}
NAME_FORMATS = f"NAMESPACE/NAME of a Deployment, or KIND/NAMESPACE/NAME with one of {', '.join(_KINDS)} as KIND"


class Application(msgspec.Struct, frozen=True):
    """An application under test. `service` is set if the user named it by its Service."""

    kind: str
    namespace: str
    name: str
    service: str = ""
    replicas: int = 0  # the number of pods that it must have; set only if `is_known_by_pods`

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}"

    @property
    def argument(self) -> str:
        return f"{self.kind.lower()}/{self.namespace}/{self.name}"

    @property
    def is_custom(self) -> bool:
        return self.kind in CUSTOM_WORKLOADS

    @property
    def is_known_by_pods(self) -> bool:
        """True for a pod without a controller, or with one of an unknown kind. No workload object is read for these."""
        return self.kind not in _KINDS.values()

    @property
    def permissions(self) -> tuple[Permission, ...]:
        if self.is_known_by_pods:
            return allow("get", "pods", "", self.namespace)
        kind = _api_kind(self.kind)
        own = allow("get", kind.plural, kind.group, self.namespace)
        if self.kind != SERVICE and not self.service:
            return own
        workloads = [allow("get list", plural, "apps", self.namespace) for plural in ("deployments", "statefulsets")]
        return tuple(dict.fromkeys([*allow("get", "services", "", self.namespace), *workloads[0], *workloads[1], *own]))


def fault_permissions(declared: Iterable[Permission], applications: Sequence[Application]) -> list[Permission]:
    """Adapt permissions that are `declared` for a Deployment to the first application's namespace and kind."""
    if not applications:
        return list(declared)
    first = applications[0]
    namespace = first.namespace
    needed = [permission.within(namespace) for permission in declared]
    # A fault that deletes ReplicaSets removes the revision that it has rolled out. A StatefulSet or DaemonSet keeps its
    # revisions in ControllerRevisions instead.
    deletes_revisions = Permission("delete", "replicasets", "apps", namespace) in needed
    if first.kind in CONTROLLER_REVISION_KINDS and deletes_revisions:
        equivalents = {"deployments": _api_kind(first.kind).plural, "replicasets": "controllerrevisions"}
        needed = [
            replace(permission, resource=equivalents.get(permission.resource, permission.resource))
            for permission in needed
        ]
    patch = Permission("patch", "deployments", "apps", namespace)
    if first.kind == STATEFUL_SET and patch in needed:
        needed[needed.index(patch)] = replace(patch, resource="statefulsets")
    # A custom resource that rolls out pods, such as an Argo Rollout, is patched like a Deployment.
    if patch in needed:
        kinds = [_api_kind(app.kind) for app in applications if app.is_custom and app.kind in ROLLOUT_KINDS]
        needed += [Permission("patch", kind.plural, kind.group, namespace) for kind in kinds]
    return needed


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
        applications.append(Application(kind, parts[0], parts[1]))
    if not applications:
        raise ValueError(f"--app names no application: write {NAME_FORMATS}")
    return tuple(dict.fromkeys(applications))


def _api_kind(kind: str) -> Kind:
    return by_model(CUSTOM_WORKLOADS[kind].model if kind in CUSTOM_WORKLOADS else _BUILT_IN[kind])


def is_workload(group: str, kind: str) -> bool:
    """Return whether an object of this API group and kind can be an application, and has pods of its own."""
    return kind != SERVICE and kind in _KINDS.values() and _api_kind(kind).group == group


def api_path(app: Application) -> str:
    kind = _api_kind(app.kind)
    collection = f"{kind.group}/{kind.version}/{kind.plural}" if kind.group else kind.plural
    return resource_path(collection, app.namespace, app.name)


def workload(rest: Rest, app: Application) -> Workload:
    """Return the application's built-in workload, or the equivalent of its custom resource or of its pods."""
    if app.is_known_by_pods:
        return _equivalent_of_pods(rest, app)
    if not app.is_custom:
        return rest.get(api_path(app), _WORKLOADS.get(app.kind, Deployment))

    def read_deployment(name: str) -> Deployment | None:
        return rest.find(api_path(Application(DEPLOYMENT, app.namespace, name)), Deployment)

    resource = rest.get(api_path(app), CustomResource)
    try:
        manifest = CUSTOM_WORKLOADS[app.kind].equivalent(resource, read_deployment)
        equivalent = decode.from_dict(_api_kind(manifest["kind"]), manifest)
    except (Unreadable, msgspec.ValidationError) as error:
        raise RestError(f"{app} can't be read: {error}; check its spec") from error
    assert isinstance(equivalent, Workload)
    return replace(equivalent, metadata=resource.metadata)


def owns(rest: Rest, app: Application, selector: LabelSelector | None = None) -> Callable[[Pod], bool]:
    """Return the test of whether `app` owns a pod. Labels don't tell, because the pods of a Job may have the same.

    A Deployment may have adopted a ReplicaSet that is not named after it. The test finds that out for the pods that
    match the Deployment's `selector`, and can then raise `RestError`.
    """
    adopter = cache(partial(_adopter, rest, app.namespace))

    def is_owned(pod: Pod) -> bool:
        if pod.namespace != app.namespace:
            return False
        kind, name = _controller(pod)
        if app.is_known_by_pods:
            return (kind, name) == (app.kind, app.name)
        if app.is_custom:
            return _custom_owner(pod) == (app.kind, app.name)
        if app.kind != DEPLOYMENT:
            return (kind, name) == (f"{app.kind}.apps", app.name)
        if kind != _REPLICA_SET:
            return False
        suffix = f"-{pod.labels[REVISION_LABEL]}" if REVISION_LABEL in pod.labels else ""
        is_named_after_it = name == app.name[: _MAX_NAME_LENGTH - len(suffix)] + suffix
        return is_named_after_it or (matches(selector, pod.labels) and adopter(name) == app.name)

    return is_owned


def any_owns(rest: Rest, apps: Iterable[Application]) -> Callable[[Pod], bool]:
    tests = [owns(rest, app, workload(rest, app).spec.selector) for app in apps]
    return lambda pod: any(is_owned(pod) for is_owned in tests)


def pods_of(rest: Rest, app: Application, selector: LabelSelector | None = None) -> list[Pod]:
    """Return the unfinished pods that `app` owns. Its `selector` saves a request. Raises `RestError`."""
    is_owned = owns(rest, app, selector or workload(rest, app).spec.selector)
    return [pod for pod in rest.items(resource_path("pods", app.namespace), Pod) if not pod.finished and is_owned(pod)]


def _adopter(rest: Rest, namespace: str, replica_set: str) -> str:
    """Return the name of the Deployment that controls a ReplicaSet; empty if none does, or that may not be read."""
    try:
        owner = rest.get(resource_path("apps/v1/replicasets", namespace, replica_set), Object).controller
    except RestError as error:
        if error.status not in (HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND):
            raise
        return ""
    return owner.name if owner is not None and owner.kind == DEPLOYMENT else ""


def _custom_owner(pod: Pod) -> tuple[str, str] | None:
    """Return the kind and the name of the custom resource that controls `pod`, itself or through a ReplicaSet."""
    controller = pod.controller.kind if pod.controller else ""
    owners = ((kind, custom.owner_name(pod)) for kind, custom in CUSTOM_WORKLOADS.items())
    return next(((kind, name) for kind, name in owners if name and controller in (kind, "ReplicaSet")), None)


def owner_of(rest: Rest, pod: Pod) -> Application:
    """Return the workload that owns `pod`, or the pod itself if it has no controller. Raises `RestError`."""
    if custom := _custom_owner(pod):
        return Application(custom[0], pod.namespace, custom[1])
    kind, name = _controller(pod)
    if kind in (f"{STATEFUL_SET}.apps", f"{DAEMON_SET}.apps"):
        return Application(kind.removesuffix(".apps"), pod.namespace, name)
    if kind == _REPLICA_SET:
        app = Application(DEPLOYMENT, pod.namespace, name.removesuffix(f"-{pod.labels.get(REVISION_LABEL)}"))
        deployment = rest.find(api_path(app), Deployment)
        if deployment is not None and matches(deployment.spec.selector, pod.labels):
            return app
        if adopter := _adopter(rest, pod.namespace, name):
            return replace(app, name=adopter)
    app = controller_of(pod)
    # Any other controller is assumed to want as many pods as it has now. That does not apply to a Job, whose pods may
    # finish, or to a pod without a controller, which nothing replaces.
    return app if kind in (POD, _JOB) else replace(app, replicas=len(_running_pods(rest, app)))


def controller_of(pod: Pod) -> Application:
    kind, name = _controller(pod)
    return Application(kind, pod.namespace, name)


def _controller(pod: Pod) -> tuple[str, str]:
    """Return KIND.GROUP and the name, because operators reuse kind names such as StatefulSet and Cluster."""
    owner = pod.controller
    if owner is None:
        return POD, pod.name
    return f"{owner.kind}.{owner.api_version.partition('/')[0] or 'apps'}", owner.name


def _running_pods(rest: Rest, app: Application) -> list[Pod]:
    pods = rest.items(resource_path("pods", app.namespace), Pod)
    return [pod for pod in filter(owns(rest, app), pods) if not pod.finished and not pod.metadata.deletion_timestamp]


def _equivalent_of_pods(rest: Rest, app: Application) -> StatefulSet:
    """Return a synthetic StatefulSet that stands for an application that is known only through its pods.

    Its selector matches every pod, because an operator may change any label. `owns` narrows them down.
    """
    pods = _running_pods(rest, app)
    template = PodTemplate(metadata=pods[0].metadata, spec=pods[0].spec) if pods else PodTemplate()
    spec = StatefulSetSpec(replicas=max(app.replicas, len(pods)), selector=LabelSelector(), template=template)
    return StatefulSet(metadata=Metadata(name=app.name, namespace=app.namespace), spec=spec)


def rollout_obstacle(rest: Rest, app: Application) -> str:
    """Return why a fault can't roll out a changed template of a custom resource, or an empty string."""
    return CUSTOM_WORKLOADS[app.kind].rollout_obstacle(rest.get(api_path(app), CustomResource)) if app.is_custom else ""


def exists(rest: Rest, app: Application) -> bool:
    if app.is_known_by_pods:
        return bool(_running_pods(rest, app))
    return rest.find(api_path(app), Object) is not None


def fixed_selector(service: Service) -> dict[str, str]:
    """Return the Service's selector without the labels that operators change to move traffic between pods.

    No pod template has these labels, so the full selector would match no template.
    """
    moving = {custom.moving_label for custom in CUSTOM_WORKLOADS.values()}
    return {key: value for key, value in (service.spec.selector or {}).items() if key not in moving}


def behind_service(rest: Rest, app: Application, pods: Sequence[Pod]) -> list[Pod]:
    """Return the `pods` that the application's Service selects now. Only those of a custom resource are filtered."""
    if not (app.service and app.is_custom):
        return list(pods)
    selector = rest.get(api_path(Application(SERVICE, app.namespace, app.service)), Service).spec.selector
    return [pod for pod in pods if matches_map(selector, pod.labels)]


def resolve(rest: Rest, app: Application) -> Application:
    """Return the workload behind a Service, or `app` itself. Raises `ClusterError` unless there is exactly one."""
    first, *others = selected = workloads_of(rest, app)
    if not others:
        return first
    raise ClusterError(
        f"{app} selects {', '.join(map(str, selected))}, and a fault hits one workload: as --app, or as app= in a "
        f"test, name {' or '.join(workload.argument for workload in selected)}; "
        f"`evenkeel prove {app.namespace}/{app.name}` tests each in turn"
    )


def workloads_of(rest: Rest, app: Application) -> list[Application]:
    """Return the workloads behind a Service, or `app` itself. Raises `ClusterError` if there is none."""
    if app.kind != SERVICE:
        return [app]
    service = rest.get(api_path(app), Service)
    workloads: list[Deployment | StatefulSet] = [
        *rest.items(resource_path("apps/v1/deployments", app.namespace), Deployment)
    ]
    workloads += rest.items(resource_path("apps/v1/statefulsets", app.namespace), StatefulSet)
    matching = [
        candidate
        for candidate in workloads
        if matches_map(service.spec.selector, candidate.spec.template.metadata.labels or {})
    ]
    running = [candidate for candidate in matching if candidate.spec.replicas != 0]
    selected = [
        Application(type(candidate).__name__, app.namespace, candidate.name, app.name)
        for candidate in running or matching
    ]
    # If no built-in workload matches, or only ones that are scaled to zero, a custom resource may run the pods. An Argo
    # Rollout, for example, can take its template from a Deployment without replicas.
    if not running:
        selected = _custom_workloads(rest, app, service) or selected
    if not selected:
        raise ClusterError(
            f"{app} selects no workload ({', '.join(FAULT_KINDS)}), but a fault needs exactly one workload: "
            "name one with --app"
        )
    return selected


def _custom_workloads(rest: Rest, app: Application, service: Service) -> list[Application]:
    """Find the owners from the Service's pods alone, so that the API of a custom resource need not be installed."""
    pods = rest.items(resource_path("pods", app.namespace), Pod)
    selected = [pod for pod in pods if matches_map(fixed_selector(service), pod.labels)]
    owners = set(filter(None, map(_custom_owner, selected)))
    return [Application(kind, app.namespace, name, app.name) for kind, name in sorted(owners)]
