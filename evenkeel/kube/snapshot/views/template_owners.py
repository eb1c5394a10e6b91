"""Reads the custom resources that run their user's pod template as the Deployments that have the same pods.

Such a Deployment has the kind, name and file of its resource, and the resource as its controller.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple

import msgspec
from msgspec.structs import replace

from evenkeel.kube import decode
from evenkeel.kube.kinds import by_model
from evenkeel.kube.objects.base import CustomResource, Object, OwnerReference
from evenkeel.kube.objects.delivery import ArgoRollout
from evenkeel.kube.objects.knative import KnativeService
from evenkeel.kube.objects.openshift import DeploymentConfig
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.views import indexes
from evenkeel.kube.unstructured import get_nested, integer, mapping, mappings, text

TEMPLATE_OWNERS = ("Rollout", "Revision", "Knative Service", "DeploymentConfig", "CloneSet", "StatefulSet")
"""Custom resources that run any pod template, and so know nothing about its data."""
ROLLING_UPDATE_PATHS = {"Rollout": "spec.strategy.canary", "DeploymentConfig": "spec.strategy.rollingParams"}
"""Where a kind has what a Deployment has in spec.strategy.rollingUpdate."""
ROLLOUT_REVISION_LABEL = "rollouts-pod-template-hash"
KNATIVE_SERVICE_LABEL = "serving.knative.dev/service"
KNATIVE_DRAIN_S = 30
"""The seconds for which the queue proxy keeps a terminating pod serving."""
KNATIVE_PORT = 8080
KNATIVE_TIMEOUT_S = 300
_QUEUE_PROXY_PORTS = {"queue-port": 8012, "http-queueadm": 8022, "http-autometric": 9090, "http-usermetric": 9091}
_COMMON_FIELDS = ("minReadySeconds", "revisionHistoryLimit", "progressDeadlineSeconds")

type Manifest = dict[str, Any]


class Equivalent(NamedTuple):
    """The Deployment that stands for a resource, and the real one that lends it its pod template, if any."""

    deployment: Deployment
    lender: Deployment | None


def equivalents(snapshot: Snapshot) -> dict[str, Equivalent]:
    """Return the equivalent of each resource by its reference. Call it through `Snapshot.derive`.

    A resource whose pods can't be told is left out, and is unknown in the failure matrix. In a cluster, only Rollouts
    need one: the other kinds create built-in workloads.
    """
    found = {}
    for model, describe in DESCRIBERS.items():
        if snapshot.live and model is not ArgoRollout:
            continue
        resources = () if model in snapshot.unreadable else snapshot.list_objects(model)
        for resource in resources:  # of two definitions, the later one is applied last
            with suppress(Unreadable, msgspec.ValidationError):
                if snapshot.source != "dump" or _has_pods(resource, snapshot):
                    deployment = _as_deployment(resource, describe(resource, snapshot))
                    found[resource.reference] = Equivalent(deployment, _lender(resource, snapshot))
    return found


def is_fully_known(resource: Object, snapshot: Snapshot) -> bool:
    """Return whether the resource has an equivalent, and creates neither Services nor pods with other labels."""
    if not isinstance(resource, CustomResource) or resource.reference not in snapshot.derive(equivalents):
        return False
    strategy = mapping(resource.spec, "strategy")
    return not (mapping(strategy, "canary.canaryMetadata") or mapping(strategy, "blueGreen.previewMetadata"))


def _has_pods(resource: Object, snapshot: Snapshot) -> bool:
    """Return whether pods can be traced to the resource. A dump may lack the ReplicaSets between them."""
    return (resource.namespace, resource.kind, resource.name) in snapshot.derive(indexes.pods_by_owner)


def _as_deployment(resource: Object, fields: Manifest) -> Deployment:
    deployment = decode.from_dict(by_model(Deployment), fields)
    assert isinstance(deployment, Deployment)
    kind = resource.reference.rpartition(" ")[0]  # tells a Knative Service from a Service
    owner = OwnerReference(api_version=resource.api_version, kind=kind, name=resource.name, controller=True)
    # Older versions of Argo Rollouts report a hash as their observedGeneration.
    generation = resource.metadata.generation if deployment.status.observed_generation else 0
    owners = [owner, *(resource.metadata.owner_references or ())]
    metadata = replace(resource.metadata, owner_references=owners, generation=generation)
    return replace(
        deployment, kind=kind, metadata=metadata, file=resource.file, line=resource.line, unplaced=resource.unplaced
    )


def _with_labels(template: Manifest, labels: Mapping[str, str]) -> Manifest:
    metadata = mapping(template, "metadata")
    return template | {"metadata": metadata | {"labels": mapping(metadata, "labels") | dict(labels)}}


def _common_fields(resource: CustomResource) -> Manifest:
    return {name: resource.spec[name] for name in _COMMON_FIELDS if name in resource.spec}


def lending_workload(rollout: CustomResource) -> str:
    """Return the reference of the workload in a Rollout's `workloadRef`, or an empty string."""
    name = text(rollout.spec, "workloadRef.name")
    return f"{text(rollout.spec, 'workloadRef.kind')} {rollout.namespace}/{name}" if name else ""


def _lender(resource: Object, snapshot: Snapshot) -> Deployment | None:
    if not isinstance(resource, ArgoRollout) or not lending_workload(resource):
        return None
    return snapshot.get_object(Deployment, resource.namespace, text(resource.spec, "workloadRef.name"))


def starts_second_set(strategy: Manifest) -> bool:
    """Return whether a Rollout with this strategy starts all new pods before it stops an old one."""
    return "blueGreen" in strategy or "trafficRouting" in mapping(strategy, "canary")


def rollout_as_deployment(rollout: CustomResource, read_deployment: Callable[[str], Deployment | None]) -> Manifest:
    """Return a Rollout as the manifest of a Deployment. Its pods count as updated only once their revision is promoted.

    Raises:
        Unreadable: It has no template of its own, and `workloadRef` names no Deployment that exists.

    Source: Argo Rollouts documentation, "Rollout Specification".
    """
    spec = {name: rollout.spec.get(name) for name in ("replicas", "selector", "minReadySeconds", "template")}
    if lending_workload(rollout):
        deployment = read_deployment(text(rollout.spec, "workloadRef.name"))
        spec["template"] = None
        if deployment is not None and text(rollout.spec, "workloadRef.kind") == "Deployment":
            spec["template"] = msgspec.to_builtins(deployment.spec.template)
            spec["selector"] = spec["selector"] or msgspec.to_builtins(deployment.spec.selector)
    if not mapping(spec, "template"):
        raise Unreadable(f"the pod template of {rollout.reference} was not found")
    strategy = mapping(rollout.spec, "strategy")
    bounds = {name: get_nested(strategy, f"canary.{name}") for name in ("maxSurge", "maxUnavailable")}
    if starts_second_set(strategy):
        bounds = {"maxSurge": "100%", "maxUnavailable": 0}
    spec |= {"strategy": {"rollingUpdate": bounds}, "paused": rollout.spec.get("paused") is True}
    counts = ("replicas", "readyReplicas", "availableReplicas", "updatedReplicas", "observedGeneration")
    status = {name: integer(rollout.status, name) for name in counts}
    if rollout.status.get("stableRS") != rollout.status.get("currentPodHash"):
        status["updatedReplicas"] = 0
    metadata = {"namespace": rollout.namespace, "name": rollout.name}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec, "status": status}


def _describe_rollout(rollout: ArgoRollout, snapshot: Snapshot) -> Manifest:
    """Describe the pods of the stable revision, with the labels that Argo Rollouts adds to them."""
    fields = rollout_as_deployment(rollout, partial(snapshot.get_object, Deployment, rollout.namespace))
    labels = {ROLLOUT_REVISION_LABEL: text(rollout.status, "stableRS") or rollout.name}
    for path in ("canary.stableMetadata", "blueGreen.activeMetadata"):
        labels |= mapping(rollout.spec, f"strategy.{path}.labels")
    template = _with_labels(fields["spec"]["template"], labels)
    return fields | {"spec": fields["spec"] | _common_fields(rollout) | {"template": template}}


def _describe_deployment_config(config: DeploymentConfig, _snapshot: Snapshot) -> Manifest:
    """Describe the pods and the strategy.

    Source: OpenShift documentation, "Understanding deployments" and "Using deployment strategies".
    """
    template = mapping(config.spec, "template")
    replicas = None if config.spec.get("replicas") is None else integer(config.spec, "replicas", -1)
    if not template or (replicas or 0) < 0 or config.spec.get("test") is True:  # a test has pods only during an update
        raise Unreadable(f"{config.reference} has no known pods that keep running")
    template = _with_labels(template, {"deploymentconfig": config.name})
    containers = [_with_triggered_image(container, config) for container in mappings(template, "spec.containers")]
    spec = {
        "replicas": replicas,
        "paused": config.spec.get("paused") is True,
        "selector": {"matchLabels": template["metadata"]["labels"]},
        "strategy": _deployment_config_strategy(mapping(config.spec, "strategy")),
        "template": template | {"spec": mapping(template, "spec") | {"containers": containers}},
    }
    return {"spec": spec | _common_fields(config)}


def _with_triggered_image(container: Manifest, config: DeploymentConfig) -> Manifest:
    """Return the container with a placeholder for its image if a trigger replaces that by one of an image stream."""
    for trigger in mappings(config.spec, "triggers"):
        names = get_nested(trigger, "imageChangeParams.containerNames")
        if isinstance(names, list) and container.get("name") in names:
            return container | {"image": f"imagestream://{text(trigger, 'imageChangeParams.from.name')}"}
    return container


def _deployment_config_strategy(strategy: Manifest) -> Manifest:
    """If one of maxSurge and maxUnavailable is above 0, the other defaults to 0. Otherwise the default is 25%."""
    if text(strategy, "type") == "Recreate":
        return {"type": "Recreate"}
    given = {name: mapping(strategy, "rollingParams").get(name) for name in ("maxSurge", "maxUnavailable")}
    default = "25%" if all(bound in (None, 0, "0%") for bound in given.values()) else 0
    return {"rollingUpdate": {name: default if bound is None else bound for name, bound in given.items()}}


def _describe_knative_service(service: KnativeService, _snapshot: Snapshot) -> Manifest:
    """Describe the pods of the latest Revision while it gets requests: its minimum scale, and at least one.

    Source: Knative documentation, "Configuring scale bounds" and "Configuring Probing".
    """
    template = service.spec.template
    minimum = integer(service.setting("min-scale", "minScale") or 0, "", -1)
    if not template.spec.containers or minimum < 0:
        raise Unreadable(f"the pods of {service.reference} are not known")
    if any(
        key.startswith("run.googleapis.com/") for key in (*service.annotations, *(template.metadata.annotations or ()))
    ):
        raise Unreadable(f"{service.reference} is for Cloud Run, which does not run it on the nodes of a cluster")
    pods = _with_labels(msgspec.to_builtins(template), {KNATIVE_SERVICE_LABEL: service.name})
    containers = pods["spec"]["containers"]
    serving = next((container for container in containers if container.get("ports")), containers[0])
    _add_knative_defaults(serving)
    # Knative sets this to the timeout of the Revision. Its default is used, so that the modelled drain always fits.
    pods["spec"]["terminationGracePeriodSeconds"] = KNATIVE_TIMEOUT_S
    return {"spec": {"replicas": max(1, minimum), "template": pods}}


def _add_knative_defaults(container: Manifest) -> None:
    """Give the serving container its port, and the ports, probe and drain time of the queue proxy in front of it."""
    container["ports"] = container.get("ports") or [{}]
    port = container["ports"][0].setdefault("containerPort", KNATIVE_PORT)
    container["ports"] += [{"name": name, "containerPort": number} for name, number in _QUEUE_PROXY_PORTS.items()]
    container.setdefault("name", "user-container")
    container.setdefault("readinessProbe", {"tcpSocket": {}})
    container.setdefault("lifecycle", {"preStop": {"sleep": {"seconds": KNATIVE_DRAIN_S}}})
    for probe in (container.get(name, {}) for name in ("readinessProbe", "livenessProbe", "startupProbe")):
        for action in probe.keys() & {"httpGet", "tcpSocket", "grpc"}:
            probe[action].setdefault("port", port)


DESCRIBERS: dict[type[Object], Callable[[Any, Snapshot], Manifest]] = {
    ArgoRollout: _describe_rollout,
    DeploymentConfig: _describe_deployment_config,
    KnativeService: _describe_knative_service,
}
