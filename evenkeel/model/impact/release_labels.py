"""Finds Services whose selector changes with each release, so that they drop the old pods before a new one is Ready.

Source: Kubernetes documentation, "Recommended Labels"; Helm documentation, "Labels and Annotations".
"""

from __future__ import annotations

from evenkeel.base.result.matrix import Effect
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.impact.causes import rollouts
from evenkeel.model.impact.estimate import Estimate
from evenkeel.model.simulation.model import Owner

_RELEASE_LABELS = frozenset({"app.kubernetes.io/version", "helm.sh/chart", "chart"})


def selector_races(owner: Owner, target: str) -> dict[str, Estimate]:
    """Return a `possible` outage for each backend, by its key, that the owner's next release may leave without pods."""
    if owner.workload is None:
        return {}
    estimates = {}
    members = {backend: pod for pod in owner.pods for backend in pod.backends}
    for backend, pod in members.items():
        for service in backend.services:
            if label := _release_label(service, owner.workload):
                causes = [rollouts.selects_one_release(service.reference, label)]
                estimates[backend.key] = Estimate(Effect.OUT, pod.lifecycle.startup_s, 1.0, target, causes, True)
                break
    return estimates


def _release_label(service: Service, workload: Workload) -> str:
    """Return the key of a label in the Service's selector whose value changes with each release, or an empty string.

    A label that is also in the workload's own selector can't change, because that selector is immutable.
    """
    selector = getattr(workload.object.spec, "selector", None)
    fixed = getattr(selector, "match_labels", None) or {}
    for key, value in (service.spec.selector or {}).items():
        if key not in fixed and any(map(str.isdigit, value)) and (key in _RELEASE_LABELS or _is_tag(value, workload)):
            return key
    return ""


def _is_tag(value: str, workload: Workload) -> bool:
    """Return whether `value` is the tag of one of the workload's images, with or without a leading "v"."""
    images = (container.image.partition("@")[0] for container in workload.spec.containers or ())
    return any(image.endswith((f":{value}", f":v{value}")) for image in images)
