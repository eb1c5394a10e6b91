"""Records the images and the settings of the workloads that a run tests, so that a later run can say what changed.

It records no variable, command, argument, path or header, because any of them may hold a secret.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from functools import partial

from evenkeel.base.confidentiality import redact
from evenkeel.base.profile import Profile
from evenkeel.base.result.regressions import HELM_REVISION, POD_TEMPLATE, UNREAD, Inventory
from evenkeel.kube.objects.cluster import Secret
from evenkeel.kube.objects.pod import Action, Container, Handler, Probe
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler
from evenkeel.kube.quantities import InvalidValueError
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.views.rollout import rollout_bounds
from evenkeel.kube.snapshot.views.workloads import Workload, Workloads
from evenkeel.model.simulation.controllers.revisions import revision_of


def take(snapshot: Snapshot, profile: Profile) -> Inventory:
    """Return the inventory of a cluster's workloads in scope, apart from Jobs. Manifests have none."""
    try:
        workloads = Workloads(snapshot, profile).all() if snapshot.live else ()
    except Unreadable:
        return {}
    return {each.reference: _settings(each) for each in workloads if each.kind not in ("Job", "CronJob")}


def _settings(workload: Workload) -> dict[str, str]:
    readers: dict[str, Callable[[Workload], object]] = {
        HELM_REVISION: _helm_revision,
        POD_TEMPLATE: lambda workload: _joined(revision_of(pod.labels) for pod in workload.pods) or UNREAD,
        "the minimum of replicas": lambda workload: workload.replicated and str(workload.effective_replicas),
        "the autoscaler": _autoscaler,
        "the update strategy": _update_strategy,
        "the disruption budget": _budgets,
        "the spreading": _spreading,
        "the grace period": lambda workload: f"{workload.spec.grace_seconds} s",
    }
    settings: dict[str, str] = {}
    for _, container in workload.containers:
        readers[f"the image digest of container {container.name}"] = partial(_digests, container=container.name)
        settings |= {f"{name} of container {container.name}": text for name, text in _of_container(container).items()}
    for name, read in readers.items():
        try:
            settings[name] = str(read(workload) or "")
        except Unreadable, InvalidValueError:
            settings[name] = UNREAD
    return {name: redact.text(text) for name, text in settings.items() if text}


def _of_container(container: Container) -> dict[str, str]:
    pre_stop = container.lifecycle.pre_stop if container.lifecycle else None
    return {
        "the image": container.image,
        "the readiness probe": _probe(container.readiness_probe),
        "the liveness probe": _probe(container.liveness_probe),
        "the startup probe": _probe(container.startup_probe),
        "the preStop hook": _hook(pre_stop) if pre_stop else "",
        "the resource request": _quantities(container.resources.requests),
        "the resource limit": _quantities(container.resources.limits),
    }


def _probe(probe: Probe | None) -> str:
    if probe is None:
        return ""
    return (
        f"{_kind_of(probe) or 'grpc'} every {probe.period_seconds} s after {probe.initial_delay_seconds} s, "
        f"timeout {probe.timeout_seconds} s, threshold {probe.failure_threshold}"
    )


def _hook(hook: Handler) -> str:
    return f"sleep {hook.sleep.seconds} s" if hook.sleep else _kind_of(hook)


def _kind_of(action: Action) -> str:
    kinds = {"exec": action.exec, "httpGet": action.http_get, "tcpSocket": action.tcp_socket}
    return next((name for name, value in kinds.items() if value is not None), "")


def _quantities(resources: Mapping[str, object] | None) -> str:
    return _joined(f"{name} {amount}" for name, amount in (resources or {}).items())


def _digests(workload: Workload, container: str) -> str:
    statuses = (
        status
        for pod in workload.pods
        for status in (*(pod.status.container_statuses or ()), *(pod.status.init_container_statuses or ()))
    )
    return _joined(status.image_id.rpartition("@")[2] for status in statuses if status.name == container) or UNREAD


def _helm_revision(workload: Workload) -> str:
    """Helm keeps each revision of a release as a Secret, whose labels have its number and its status."""
    if not (release := workload.annotations.get("meta.helm.sh/release-name")):
        return ""
    namespace = workload.annotations.get("meta.helm.sh/release-namespace", workload.namespace)
    deployed = {"owner": "helm", "name": release, "status": "deployed"}.items()
    secrets = workload.snapshot.list_in_namespace(Secret, namespace)
    versions = (secret.labels.get("version", "") for secret in secrets if deployed <= secret.labels.items())
    return _joined(versions) or UNREAD


def _autoscaler(workload: Workload) -> str:
    scaler = workload.autoscaler
    if isinstance(scaler, HorizontalPodAutoscaler):
        return f"{scaler.reference}, up to {scaler.spec.max_replicas} replicas"
    return scaler.reference if scaler else ""


def _update_strategy(workload: Workload) -> str:
    bounds = rollout_bounds(workload)
    return f"{bounds.unavailable} unavailable, {bounds.surge} more" if bounds else ""


def _budgets(workload: Workload) -> str:
    return _joined(
        f"{name} {value}"
        for spec in (budget.spec for budget in workload.budgets)
        for name, value in (("minAvailable", spec.min_available), ("maxUnavailable", spec.max_unavailable))
        if value is not None
    )


def _spreading(workload: Workload) -> str:
    constraints = workload.spec.topology_spread_constraints or ()
    return _joined(f"{each.topology_key} with {each.when_unsatisfiable}" for each in constraints)


def _joined(texts: Iterable[str]) -> str:
    return ", ".join(sorted(set(filter(None, texts))))
