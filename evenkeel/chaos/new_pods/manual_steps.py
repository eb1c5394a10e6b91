"""Finds what somebody may have done by hand for the running pods, and would not do for a replacement."""

from __future__ import annotations

import re

from evenkeel.chaos.new_pods.obstacle import Cause, Obstacle
from evenkeel.chaos.new_pods.replacement import Manifest, Replacement
from evenkeel.kube import field_managers
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.kube.selectors import matches_map
from evenkeel.kube.unstructured import mapping, mappings

# Programs such as Patroni label their new pods themselves.
_INTERACTIVE_MANAGER = re.compile(r"kubectl.*|oc|k9s|curl|dashboard|headlamp.*|node-fetch|Mozilla")


def label_obstacle(rest: Rest, replacement: Replacement) -> Obstacle | None:
    """Doubt a pod that a Service selects by a label that was set by hand. Raises `RestError`."""
    declared = mapping(replacement.controller, "spec.template.metadata.labels")
    services = rest.items(resource_path("services", replacement.namespace), Service)
    for pod in replacement.old:
        undeclared = {
            key: service.name
            for service in services
            if matches_map(service.spec.selector, pod.labels)
            for key, value in (service.spec.selector or {}).items()
            if declared.get(key) != value
        }
        manifest = rest.find(resource_path("pods", pod.namespace, pod.name), Manifest) if undeclared else None
        entries = field_managers.entries(manifest) if manifest else []
        for key, name in undeclared.items():
            managers = field_managers.owners(entries, ("metadata", "labels", key))
            if any(map(_INTERACTIVE_MANAGER.fullmatch, managers)):
                observed = f"Service {name} selects pod {pod.name} by the label {key}, which was set by hand"
                return replacement.obstacle(Cause.UNCHECKED, observed, "put that label into the pod template")
    return None


def gate_obstacle(replacement: Replacement) -> Obstacle | None:
    """Doubt a gate in the template. One that a webhook adds shows that its controller still runs."""
    spec = mapping(replacement.controller, "spec.template.spec")
    gates = [f"readiness gate {gate.get('conditionType')}" for gate in mappings(spec, "readinessGates")]
    gates += [f"scheduling gate {gate.get('name')}" for gate in mappings(spec, "schedulingGates")]
    if not gates:
        return None
    observed = f"nothing shows that the {' and the '.join(gates)} would be opened for a new pod"
    return replacement.obstacle(Cause.UNCHECKED, observed, "remove that from the template, or let a webhook add it")
