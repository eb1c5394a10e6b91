"""What the API server refuses (pkg/apis/*/validation), as far as manifests get it wrong.

There is one check for each type of part that objects are made of, such as a container or a port. It yields the field
within the part, its value, and what is wrong with it.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from functools import cache, lru_cache
from typing import Any, get_args

import msgspec

from evenkeel.kube import selectors
from evenkeel.kube.objects.access import Ingress, IngressBackend, IngressSpec, Service, ServicePort, ServiceSpec
from evenkeel.kube.objects.base import Metadata, Model, Object
from evenkeel.kube.objects.pod import Container, ContainerPort, Handler, PodSpec, Probe, Resources, SpreadConstraint
from evenkeel.kube.objects.policy import BudgetSpec, HorizontalPodAutoscaler
from evenkeel.kube.objects.workload import CronJob, DeploymentSpec, Job, ReplicationController, StatefulSet
from evenkeel.kube.quantities import Malformed, quantity
from evenkeel.snapshot.views.workloads import Workload

Mistake = tuple[str, Any, str]

_LABEL = re.compile(r"[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?")
_SUBDOMAIN = re.compile(r"(?=.{1,253}$)[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*")
_SERVICE = re.compile(r"[a-z]([-a-z0-9]{0,61}[a-z0-9])?")
_VALUE = re.compile(r"([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?")
_PORT = re.compile(r"(?=.*[a-z])(?!.*--)[a-z0-9]([-a-z0-9]{0,13}[a-z0-9])?")


def mistakes(subject: Object) -> Iterator[Mistake]:
    """Of an object and all its parts; the field is its whole path."""
    if isinstance(subject, Ingress) and subject.api_version != "networking.k8s.io/v1":
        return  # which had other fields
    yield from _name(subject)
    for path, value, wrong in _within(subject):
        yield path.rstrip("."), value, wrong


def _within(part: Model) -> list[Mistake]:
    """Of it and everything in it."""
    check, inner = CHECKS.get(type(part)), _inner(type(part))
    found = list(check(part)) if check is not None else []
    for attribute, name in inner:
        value = getattr(part, attribute)
        if isinstance(value, list):
            for number, each in enumerate(value):
                if wrong := _within(each):
                    found += [(f"{name}[{number}].{path}", *more) for path, *more in wrong]
        elif value is not None and (wrong := _within(value)):
            found += [(f"{name}.{path}", *more) for path, *more in wrong]
    return found


@cache
def _inner(model: type[Model]) -> list[tuple[str, str]]:
    """The fields that hold something to be checked: attribute and name."""
    return [(f.name, f.encode_name) for f in msgspec.structs.fields(model) if _checked(f.type)]


def _checked(shape: Any) -> bool:
    if isinstance(shape, type) and issubclass(shape, Model):
        return shape in CHECKS or bool(_inner(shape))
    return any(map(_checked, get_args(shape)))


def _name(subject: Object) -> Iterator[Mistake]:
    name = subject.metadata.name
    pattern = _SERVICE if isinstance(subject, Service) else _SUBDOMAIN
    if not name and not subject.metadata.generate_name:
        yield "metadata.name", name, "is missing"
    elif name and (not pattern.fullmatch(name) or (isinstance(subject, CronJob) and len(name) > 52)):
        yield "metadata.name", name, "is not a valid name: use lower-case letters, digits and dashes"


def _metadata(given: Metadata) -> Iterator[Mistake]:
    for key, value in (given.labels or {}).items():
        if not _VALUE.fullmatch(value):
            usable = "use at most 63 letters, digits, dashes, dots and underscores"
            yield f"labels[{key}]", value, f"is not a valid label: {usable}"


def selector(workload: Workload) -> Iterator[Mistake]:
    """Of what selects its own pods: it is there, and selects what the template makes."""
    maker, chosen = workload.object, workload.selector
    if isinstance(maker, Job | CronJob) or (isinstance(maker, ReplicationController) and not maker.spec.selector):
        return  # made by the API server
    if chosen is None or not (chosen.match_labels or chosen.match_expressions):
        yield "spec.selector", msgspec.to_builtins(chosen), "selects nothing: it must name labels of the template"
    elif not selectors.matches(chosen, workload.pod_labels):
        wrong = f"does not match the template's labels {workload.pod_labels}"
        yield "spec.selector", msgspec.to_builtins(chosen), wrong


def workload(subject: Workload) -> Iterator[Mistake]:
    """What its kind demands of its pods."""
    if subject.replicated and subject.replicas < 0:
        yield "spec.replicas", subject.replicas, "is negative"
    policy, path = subject.spec.restart_policy, subject.spec_path
    allowed = ("Never", "OnFailure") if isinstance(subject.object, Job | CronJob) else ("Always",)
    if policy not in allowed:
        yield f"{path}.restartPolicy", policy, f"must be {' or '.join(allowed)} for a {subject.kind}"
    claims = subject.object.spec.volume_claim_templates if isinstance(subject.object, StatefulSet) else None
    yield from mounts(subject.spec, f"{path}.", {claim.name for claim in claims or ()})


def mounts(spec: PodSpec, path: str, claims: set[str]) -> Iterator[Mistake]:
    """Of volumes that a pod doesn't have; `claims` are those that a StatefulSet makes."""
    volumes = claims.union(volume.name for volume in spec.volumes or ())
    for place, container in spec.all_containers:
        for number, mount in enumerate(container.volume_mounts or ()):
            if mount.name not in volumes:
                yield f"{path}{place}.volumeMounts[{number}].name", mount.name, "is not a volume of the pod"


def _deployment(spec: DeploymentSpec) -> Iterator[Mistake]:
    if spec.strategy.type == "Recreate" and spec.strategy.rolling_update is not None:
        yield "strategy.rollingUpdate", "Recreate", "may not be given for the strategy Recreate"
    deadline = 600 if spec.progress_deadline_seconds is None else spec.progress_deadline_seconds
    if deadline <= spec.min_ready_seconds:
        yield "progressDeadlineSeconds", deadline, f"must be more than minReadySeconds, {spec.min_ready_seconds}"


def _pod(spec: PodSpec) -> Iterator[Mistake]:
    if not spec.containers:
        yield "containers", None, "is missing: a pod needs a container"
    seen: set[str] = set()
    for place, container in spec.all_containers:
        if container.name in seen:
            yield f"{place}.name", container.name, "is used by another container too"
        seen.add(container.name)


def _spread(constraint: SpreadConstraint) -> Iterator[Mistake]:
    if constraint.max_skew < 1:
        yield "maxSkew", constraint.max_skew, "must be 1 or more"
    if not constraint.topology_key:
        yield "topologyKey", constraint.topology_key, "is missing: name a label of the nodes"
    if constraint.when_unsatisfiable not in ("DoNotSchedule", "ScheduleAnyway"):
        yield "whenUnsatisfiable", constraint.when_unsatisfiable, "must be DoNotSchedule or ScheduleAnyway"


def _container(container: Container) -> Iterator[Mistake]:
    if not _LABEL.fullmatch(container.name):
        yield "name", container.name, "is not a valid container name"
    if not container.image.strip():
        yield "image", container.image, "is missing"
    mounted: set[str] = set()
    for number, mount in enumerate(container.volume_mounts or ()):
        if not mount.mount_path or mount.mount_path in mounted:
            yield f"volumeMounts[{number}].mountPath", mount.mount_path, "is missing, or mounted twice"
        mounted.add(mount.mount_path)
    for field, probe in (("livenessProbe", container.liveness_probe), ("startupProbe", container.startup_probe)):
        if probe is not None and probe.success_threshold not in (0, 1):
            yield f"{field}.successThreshold", probe.success_threshold, "must be 1"


@lru_cache(maxsize=4096)
def _port(given: int | str) -> bool:
    """Whether it can be the number or the name of a container's port."""
    return _PORT.fullmatch(given) is not None if isinstance(given, str) else 0 < given < 65536


def _container_port(port: ContainerPort) -> Iterator[Mistake]:
    if not _port(port.container_port):
        yield "containerPort", port.container_port, "is not a valid port: use 1 to 65535"
    if port.name and not _port(port.name):
        yield "name", port.name, "is not a valid port name: use at most 15 of a-z, 0-9 and dashes"


def _probe(probe: Probe) -> Iterator[Mistake]:
    handlers = sum(map(bool, (probe.exec, probe.http_get, probe.tcp_socket, probe.grpc)))
    if handlers != 1:
        yield "", handlers, "needs exactly one of exec, httpGet, tcpSocket, grpc"
    least = min(probe.initial_delay_seconds, probe.period_seconds, probe.timeout_seconds, probe.failure_threshold)
    if least < 0:
        yield "", least, "has a negative number"


def _hook(hook: Handler) -> Iterator[Mistake]:
    handlers = sum(map(bool, (hook.exec, hook.http_get, hook.tcp_socket, hook.sleep)))
    if handlers != 1:
        yield "", handlers, "needs exactly one of exec, httpGet, sleep"


def _resources(given: Resources) -> Iterator[Mistake]:
    requests, limits = given.requests or {}, given.limits or {}
    amounts = {}
    for part, values in (("limits", limits), ("requests", requests)):
        for resource, value in values.items():
            try:
                amounts[part, resource] = quantity(value)
            except Malformed as error:
                yield f"{part}.{resource}", value, str(error)
    for resource, value in requests.items():
        limit = amounts.get(("limits", resource))
        if limit is not None and amounts.get(("requests", resource), 0) > limit:
            yield f"requests.{resource}", value, f"is more than its limit, {limits[resource]}"


def _service(spec: ServiceSpec) -> Iterator[Mistake]:
    if not spec.ports and spec.type != "ExternalName" and spec.cluster_ip != "None":
        yield "ports", None, "is missing"
    names = [port.name for port in spec.ports or ()]
    for number, name in enumerate(names):
        if len(names) > 1 and (not name or names.count(name) > 1):
            wrong = "is missing or used twice: each of several ports needs a name of its own"
            yield f"ports[{number}].name", name, wrong


def _service_port(port: ServicePort) -> Iterator[Mistake]:
    if not _port(port.port):
        yield "port", port.port, "is not a valid port: use 1 to 65535"
    elif port.target_port not in (None, 0, "") and not _port(port.target):
        wrong = "is not a valid port: use 1 to 65535, or the name of a container's port"
        yield "targetPort", port.target_port, wrong


def _ingress(spec: IngressSpec) -> Iterator[Mistake]:
    if spec.default_backend is None and not spec.rules:
        yield "rules", None, "is missing: give rules or a defaultBackend"


def _backend(given: IngressBackend) -> Iterator[Mistake]:
    service = given.service
    if (service is None) == (given.resource is None):
        yield "", None, "needs either service (with name and port) or resource"
    elif service is not None:
        port = service.port.name or service.port.number
        if not service.name:
            yield "service.name", service.name, "is missing"
        elif bool(service.port.name) == bool(service.port.number):
            yield "service.port", service.port.number or None, "needs either name or number"
        elif not _port(port):
            yield "service.port", port, "is not a valid port"


def _budget(spec: BudgetSpec) -> Iterator[Mistake]:
    if spec.min_available is not None and spec.max_unavailable is not None:
        yield "maxUnavailable", spec.max_unavailable, "can't be set together with minAvailable"


def _autoscaler(subject: HorizontalPodAutoscaler) -> Iterator[Mistake]:
    if subject.ceiling < max(1, subject.floor):
        yield "spec.maxReplicas", subject.ceiling, f"must be at least 1 and minReplicas, {subject.floor}"


CHECKS: Mapping[type[Model], Callable[[Any], Iterator[Mistake]]] = {
    Metadata: _metadata,
    DeploymentSpec: _deployment,
    PodSpec: _pod,
    SpreadConstraint: _spread,
    Container: _container,
    ContainerPort: _container_port,
    Probe: _probe,
    Handler: _hook,
    Resources: _resources,
    ServiceSpec: _service,
    ServicePort: _service_port,
    IngressSpec: _ingress,
    IngressBackend: _backend,
    BudgetSpec: _budget,
    HorizontalPodAutoscaler: _autoscaler,
}
