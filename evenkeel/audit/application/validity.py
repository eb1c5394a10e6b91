"""Detects common manifest errors that the API server would reject.

There is one validator for each nested type, such as a container or a port. It yields the field path within that type,
the value, and a message.

Source: the validation packages of Kubernetes, pkg/apis/*/validation.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from functools import cache, lru_cache
from typing import Any, get_args

import msgspec

from evenkeel.kube import selectors
from evenkeel.kube.objects.base import Metadata, Model, Object
from evenkeel.kube.objects.networking import Ingress, IngressBackend, IngressSpec, Service, ServicePort, ServiceSpec
from evenkeel.kube.objects.pod import Container, ContainerPort, Handler, PodSpec, Probe, Resources, SpreadConstraint
from evenkeel.kube.objects.policy import BudgetSpec, HorizontalPodAutoscaler
from evenkeel.kube.objects.workload import CronJob, DeploymentSpec, Job, ReplicationController, StatefulSet
from evenkeel.kube.quantities import InvalidValueError, quantity
from evenkeel.snapshot.views.workloads import Workload

FieldError = tuple[str, Any, str]

_DNS_LABEL = re.compile(r"[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?")
_DNS_SUBDOMAIN = re.compile(r"(?=.{1,253}$)[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*")
_SERVICE_NAME = re.compile(r"[a-z]([-a-z0-9]{0,61}[a-z0-9])?")
_LABEL_VALUE = re.compile(r"([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?")
_PORT_NAME = re.compile(r"(?=.*[a-z])(?!.*--)[a-z0-9]([-a-z0-9]{0,13}[a-z0-9])?")


def validate_object(subject: Object) -> Iterator[FieldError]:
    """Yield (full field path, value, message) for each error in the object."""
    if isinstance(subject, Ingress) and subject.api_version != "networking.k8s.io/v1":
        return  # older versions had different fields
    yield from _validate_name(subject)
    for path, value, message in _validate_recursively(subject):
        yield path.rstrip("."), value, message


def _validate_recursively(part: Model) -> list[FieldError]:
    """Return the errors of `part` and of everything nested in it."""
    validator = VALIDATORS.get(type(part))
    nested_fields = _validated_fields(type(part))
    errors = list(validator(part)) if validator is not None else []
    for attribute, name in nested_fields:
        value = getattr(part, attribute)
        if isinstance(value, list):
            for index, item in enumerate(value):
                if nested_errors := _validate_recursively(item):
                    errors += [(f"{name}[{index}].{path}", *details) for path, *details in nested_errors]
        elif value is not None and (nested_errors := _validate_recursively(value)):
            errors += [(f"{name}.{path}", *details) for path, *details in nested_errors]
    return errors


@cache
def _validated_fields(model: type[Model]) -> list[tuple[str, str]]:
    """Return the attribute name and the manifest name of each field that contains something to validate."""
    return [(f.name, f.encode_name) for f in msgspec.structs.fields(model) if _needs_validation(f.type)]


def _needs_validation(shape: Any) -> bool:
    if isinstance(shape, type) and issubclass(shape, Model):
        return shape in VALIDATORS or bool(_validated_fields(shape))
    return any(map(_needs_validation, get_args(shape)))


def _validate_name(subject: Object) -> Iterator[FieldError]:
    name = subject.metadata.name
    pattern = _SERVICE_NAME if isinstance(subject, Service) else _DNS_SUBDOMAIN
    if not name and not subject.metadata.generate_name:
        yield "metadata.name", name, "is missing"
    elif name and (not pattern.fullmatch(name) or (isinstance(subject, CronJob) and len(name) > 52)):
        yield "metadata.name", name, "is not a valid name: use lower-case letters, digits and dashes"


def _validate_metadata(metadata: Metadata) -> Iterator[FieldError]:
    for key, value in (metadata.labels or {}).items():
        if not _LABEL_VALUE.fullmatch(value):
            hint = "use at most 63 letters, digits, dashes, dots and underscores"
            yield f"labels[{key}]", value, f"is not a valid label: {hint}"


def validate_selector(workload: Workload) -> Iterator[FieldError]:
    """Yield an error if the workload's selector is empty or does not match its pod template.

    Source: Kubernetes documentation, "Deployments".
    """
    resource = workload.object
    label_selector = workload.selector
    if isinstance(resource, Job | CronJob) or (
        isinstance(resource, ReplicationController) and not resource.spec.selector
    ):
        return  # the API server generates the selector
    if label_selector is None or not (label_selector.match_labels or label_selector.match_expressions):
        yield (
            "spec.selector",
            msgspec.to_builtins(label_selector),
            "selects nothing: it must name labels of the template",
        )
    elif not selectors.matches(label_selector, workload.pod_labels):
        message = f"does not match the template's labels {workload.pod_labels}"
        yield "spec.selector", msgspec.to_builtins(label_selector), message


def validate_workload(subject: Workload) -> Iterator[FieldError]:
    """Yield the errors in the workload's replica count, restart policy and volume mounts.

    Source: Kubernetes documentation, "Deployments" and "Jobs".
    """
    if subject.replicated and subject.replicas < 0:
        yield "spec.replicas", subject.replicas, "is negative"
    policy = subject.spec.restart_policy
    path = subject.spec_path
    allowed = ("Never", "OnFailure") if isinstance(subject.object, Job | CronJob) else ("Always",)
    if policy not in allowed:
        yield f"{path}.restartPolicy", policy, f"must be {' or '.join(allowed)} for a {subject.kind}"
    claims = subject.object.spec.volume_claim_templates if isinstance(subject.object, StatefulSet) else None
    yield from validate_mounts(subject.spec, f"{path}.", {claim.name for claim in claims or ()})


def validate_mounts(spec: PodSpec, path: str, claims: set[str]) -> Iterator[FieldError]:
    """Yield an error for each mount of an undefined volume. `claims` names a StatefulSet's volumeClaimTemplates."""
    volumes = claims.union(volume.name for volume in spec.volumes or ())
    for container_path, container in spec.all_containers:
        for index, mount in enumerate(container.volume_mounts or ()):
            if mount.name not in volumes:
                yield f"{path}{container_path}.volumeMounts[{index}].name", mount.name, "is not a volume of the pod"


def _validate_deployment(spec: DeploymentSpec) -> Iterator[FieldError]:
    if spec.strategy.type == "Recreate" and spec.strategy.rolling_update is not None:
        yield "strategy.rollingUpdate", "Recreate", "may not be given for the strategy Recreate"
    deadline = 600 if spec.progress_deadline_seconds is None else spec.progress_deadline_seconds
    if deadline <= spec.min_ready_seconds:
        yield "progressDeadlineSeconds", deadline, f"must be more than minReadySeconds, {spec.min_ready_seconds}"


def _validate_pod_spec(spec: PodSpec) -> Iterator[FieldError]:
    if not spec.containers:
        yield "containers", None, "is missing: a pod needs a container"
    container_names: set[str] = set()
    for path, container in spec.all_containers:
        if container.name in container_names:
            yield f"{path}.name", container.name, "is used by another container too"
        container_names.add(container.name)


def _validate_spread_constraint(constraint: SpreadConstraint) -> Iterator[FieldError]:
    if constraint.max_skew < 1:
        yield "maxSkew", constraint.max_skew, "must be 1 or more"
    if not constraint.topology_key:
        yield "topologyKey", constraint.topology_key, "is missing: name a label of the nodes"
    if constraint.when_unsatisfiable not in ("DoNotSchedule", "ScheduleAnyway"):
        yield "whenUnsatisfiable", constraint.when_unsatisfiable, "must be DoNotSchedule or ScheduleAnyway"


def _validate_container(container: Container) -> Iterator[FieldError]:
    if not _DNS_LABEL.fullmatch(container.name):
        yield "name", container.name, "is not a valid container name"
    if not container.image.strip():
        yield "image", container.image, "is missing"
    mounted: set[str] = set()
    for index, mount in enumerate(container.volume_mounts or ()):
        if not mount.mount_path or mount.mount_path in mounted:
            yield f"volumeMounts[{index}].mountPath", mount.mount_path, "is missing, or mounted twice"
        mounted.add(mount.mount_path)
    for field, probe in (("livenessProbe", container.liveness_probe), ("startupProbe", container.startup_probe)):
        if probe is not None and probe.success_threshold not in (0, 1):
            yield f"{field}.successThreshold", probe.success_threshold, "must be 1"


@lru_cache(maxsize=4096)
def _is_valid_port(port: int | str) -> bool:
    """Return whether the value is a valid container port number or name."""
    return _PORT_NAME.fullmatch(port) is not None if isinstance(port, str) else 0 < port < 65536


def _validate_container_port(port: ContainerPort) -> Iterator[FieldError]:
    if not _is_valid_port(port.container_port):
        yield "containerPort", port.container_port, "is not a valid port: use 1 to 65535"
    if port.name and not _is_valid_port(port.name):
        yield "name", port.name, "is not a valid port name: use at most 15 of a-z, 0-9 and dashes"


def _validate_probe(probe: Probe) -> Iterator[FieldError]:
    handlers = sum(map(bool, (probe.exec, probe.http_get, probe.tcp_socket, probe.grpc)))
    if handlers != 1:
        yield "", handlers, "needs exactly one of exec, httpGet, tcpSocket, grpc"
    smallest = min(probe.initial_delay_seconds, probe.period_seconds, probe.timeout_seconds, probe.failure_threshold)
    if smallest < 0:
        yield "", smallest, "has a negative number"


def _validate_hook(hook: Handler) -> Iterator[FieldError]:
    handlers = sum(map(bool, (hook.exec, hook.http_get, hook.tcp_socket, hook.sleep)))
    if handlers != 1:
        yield "", handlers, "needs exactly one of exec, httpGet, sleep"


def _validate_resources(resources: Resources) -> Iterator[FieldError]:
    requests = resources.requests or {}
    limits = resources.limits or {}
    amounts = {}
    for section, values in (("limits", limits), ("requests", requests)):
        for resource, value in values.items():
            try:
                amounts[section, resource] = quantity(value)
            except InvalidValueError as error:
                yield f"{section}.{resource}", value, str(error)
    for resource, value in requests.items():
        limit = amounts.get(("limits", resource))
        if limit is not None and amounts.get(("requests", resource), 0) > limit:
            yield f"requests.{resource}", value, f"is more than its limit, {limits[resource]}"


def _validate_service(spec: ServiceSpec) -> Iterator[FieldError]:
    if not spec.ports and spec.type != "ExternalName" and spec.cluster_ip != "None":
        yield "ports", None, "is missing"
    names = [port.name for port in spec.ports or ()]
    for index, name in enumerate(names):
        if len(names) > 1 and (not name or names.count(name) > 1):
            message = "is missing or used twice: each of several ports needs a name of its own"
            yield f"ports[{index}].name", name, message


def _validate_service_port(port: ServicePort) -> Iterator[FieldError]:
    if not _is_valid_port(port.port):
        yield "port", port.port, "is not a valid port: use 1 to 65535"
    elif port.target_port not in (None, 0, "") and not _is_valid_port(port.target):
        message = "is not a valid port: use 1 to 65535, or the name of a container's port"
        yield "targetPort", port.target_port, message


def _validate_ingress(spec: IngressSpec) -> Iterator[FieldError]:
    if spec.default_backend is None and not spec.rules:
        yield "rules", None, "is missing: give rules or a defaultBackend"


def _validate_ingress_backend(backend: IngressBackend) -> Iterator[FieldError]:
    service = backend.service
    if (service is None) == (backend.resource is None):
        yield "", None, "needs either service (with name and port) or resource"
    elif service is not None:
        port = service.port.name or service.port.number
        if not service.name:
            yield "service.name", service.name, "is missing"
        elif bool(service.port.name) == bool(service.port.number):
            yield "service.port", service.port.number or None, "needs either name or number"
        elif not _is_valid_port(port):
            yield "service.port", port, "is not a valid port"


def _validate_budget(spec: BudgetSpec) -> Iterator[FieldError]:
    if spec.min_available is not None and spec.max_unavailable is not None:
        yield "maxUnavailable", spec.max_unavailable, "can't be set together with minAvailable"


def _validate_autoscaler(subject: HorizontalPodAutoscaler) -> Iterator[FieldError]:
    if subject.max_replicas < max(1, subject.min_replicas):
        yield "spec.maxReplicas", subject.max_replicas, f"must be at least 1 and minReplicas, {subject.min_replicas}"


VALIDATORS: Mapping[type[Model], Callable[[Any], Iterator[FieldError]]] = {
    Metadata: _validate_metadata,
    DeploymentSpec: _validate_deployment,
    PodSpec: _validate_pod_spec,
    SpreadConstraint: _validate_spread_constraint,
    Container: _validate_container,
    ContainerPort: _validate_container_port,
    Probe: _validate_probe,
    Handler: _validate_hook,
    Resources: _validate_resources,
    ServiceSpec: _validate_service,
    ServicePort: _validate_service_port,
    IngressSpec: _validate_ingress,
    IngressBackend: _validate_ingress_backend,
    BudgetSpec: _validate_budget,
    HorizontalPodAutoscaler: _validate_autoscaler,
}
