"""Finds the cloud load balancers that send requests directly to pods, and so notice changes to the pods late.

Source: AWS Load Balancer Controller documentation, "Pod readiness gate"; Google Kubernetes Engine documentation,
"Container-native load balancing".
"""

from __future__ import annotations

import re
from enum import Enum, auto

from evenkeel.kube import unstructured
from evenkeel.kube.matching import SelectorIndex
from evenkeel.kube.objects.gateways import TargetGroupBinding
from evenkeel.kube.objects.networking import Ingress, Service
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views import indexes
from evenkeel.model.reachability.ingress_controller import default_target_types
from evenkeel.model.scheduling.pods import PodInfo
from evenkeel.model.simulation.builders.reading import list_if_readable

REGISTRATION_S = 30.0
"""The assumed seconds from a pod being Ready until it has passed the load balancer's health checks."""
SLOW_REGISTRATION_S = 90.0
"""The same at worst, which matters if nothing waits for it."""
DEREGISTRATION_S = 10.0
"""The assumed seconds for which a load balancer keeps sending requests to a deleted pod."""
INGRESS_TARGET_TYPE = "alb.ingress.kubernetes.io/target-type"
SERVICE_ANNOTATIONS = {
    INGRESS_TARGET_TYPE: "ip",
    "service.beta.kubernetes.io/aws-load-balancer-nlb-target-type": "ip",
    "service.beta.kubernetes.io/aws-load-balancer-type": "nlb-ip",
}
NEG_STATUS_ANNOTATION = "cloud.google.com/neg-status"
NEG_ANNOTATION = "cloud.google.com/neg"
INJECT_GATE_LABEL = "elbv2.k8s.aws/pod-readiness-gate-inject"
GATE_PREFIXES = ("target-health.", "cloud.google.com/load-balancer-neg-ready")
_TARGET_GROUP_ANNOTATIONS = (
    "alb.ingress.kubernetes.io/target-group-attributes",
    "service.beta.kubernetes.io/aws-load-balancer-target-group-attributes",
)
_DEREGISTRATION_DELAY = re.compile(r"deregistration_delay[.]timeout_seconds *= *([0-9]{1,4})")


class Registration(Enum):
    """Whether a pod is a load balancer's target, and whether a readiness gate makes it wait for its registration."""

    NONE = auto()
    GATED = auto()
    UNGATED = auto()


def _services_with_pod_targets(snapshot: Snapshot) -> frozenset[tuple[str, str]]:
    """Return the namespace and name of each Service whose pods are the targets of a cloud load balancer."""
    keys: set[tuple[str, str]] = set()
    routed: set[tuple[str, str]] = set()
    for ingress in list_if_readable(snapshot, Ingress):
        backends = {(ingress.namespace, backend.service.name) for _, backend in ingress.backends if backend.service}
        routed |= backends
        stated = ingress.annotations.get(INGRESS_TARGET_TYPE)
        if stated == "ip" or (not stated and "ip" in default_target_types(snapshot, ingress)):
            keys |= backends
    for binding in list_if_readable(snapshot, TargetGroupBinding):
        if binding.spec.get("targetType") != "instance":
            keys.add((binding.namespace, unstructured.text(binding.spec, "serviceRef.name")))
    for service in snapshot.list_objects(Service):
        annotations = service.annotations
        exposed = service.key in routed or service.spec.type == "LoadBalancer"
        on_aws = not annotations.items().isdisjoint(SERVICE_ANNOTATIONS.items())
        # GKE annotates every Service with NEG_ANNOTATION, and reports a status for those that it has targets for.
        on_google = NEG_ANNOTATION in annotations and service.key in routed and not snapshot.live
        if (exposed and on_aws) or on_google or NEG_STATUS_ANNOTATION in annotations:
            keys.add(service.key)
    return frozenset(keys)


def _stated_delay_s(obj: Ingress | Service) -> int | None:
    matches = (_DEREGISTRATION_DELAY.search(obj.annotations.get(key, "")) for key in _TARGET_GROUP_ANNOTATIONS)
    return next((int(match[1]) for match in matches if match), None)


class Targets:
    """The Services whose pods are the targets of a cloud load balancer."""

    def __init__(self, snapshot: Snapshot) -> None:
        balanced = _services_with_pod_targets(snapshot)
        services = [service for service in snapshot.list_objects(Service) if service.key in balanced]
        self._services = SelectorIndex((s.namespace, s.spec.selector, s) for s in services if s.spec.selector)
        self._ingress_delays_s: dict[tuple[str, str], int] = {}
        for ingress in list_if_readable(snapshot, Ingress):
            if delay_s := _stated_delay_s(ingress):
                for key in (
                    (ingress.namespace, backend.service.name) for _, backend in ingress.backends if backend.service
                ):
                    self._ingress_delays_s[key] = max(delay_s, self._ingress_delays_s.get(key, 0))

    def _selecting(self, pod: PodInfo) -> list[Service]:
        candidates = self._services.candidates(pod.namespace, pod.labels)
        return [service for service in candidates if indexes.selects(service, pod.labels)]

    def deregistration_delay_s(self, pod: PodInfo) -> int:
        """Return for how many seconds a load balancer keeps its connections to the pod after the pod is deleted.

        The delay is read from annotations, and is 0 if there are none. A Service's annotation takes precedence over
        that of an Ingress.

        Source: Elastic Load Balancing documentation, "Deregistration delay".
        """
        stated = (
            (_stated_delay_s(service), self._ingress_delays_s.get(service.key, 0)) for service in self._selecting(pod)
        )
        return max((inherited if own is None else own for own, inherited in stated), default=0)

    def registration(self, pod: PodInfo) -> Registration:
        """Return how such a pod is registered."""
        balanced = self._selecting(pod)
        if not balanced:
            return Registration.NONE
        gated = (
            pod.namespace_labels.get(INJECT_GATE_LABEL) == "enabled"
            or any(gate.condition_type.startswith(GATE_PREFIXES) for gate in pod.spec.readiness_gates or ())
            or all({NEG_ANNOTATION, NEG_STATUS_ANNOTATION} & service.annotations.keys() for service in balanced)
        )
        return Registration.GATED if gated else Registration.UNGATED
