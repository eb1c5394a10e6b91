"""Ready-to-apply fixes, as strategic merge patches for `kubectl patch` and Kustomize.

The functions return None where no patch can be generated for the workload.
"""

from __future__ import annotations

import re
from typing import Any

import msgspec
from msgspec.structs import replace

from evenkeel.base.result.matrix import Patch
from evenkeel.kube import selectors
from evenkeel.kube.objects.base import KINDS, Object
from evenkeel.kube.objects.pod import LabelSelector, Requirement
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler, PodDisruptionBudget
from evenkeel.kube.objects.workload import Deployment, ReplicaSet, StatefulSet
from evenkeel.kube.snapshot.views.eviction import NODE_FAILURE_TAINTS
from evenkeel.kube.snapshot.views.ports import (
    is_metrics_port,
    targets_container_port,
    uses_host_port,
)
from evenkeel.kube.snapshot.views.workloads import Workload, workloads_by_labels
from evenkeel.model.simulation.builders.lifecycles import unprobed_behind_proxy
from evenkeel.model.simulation.builders.synthetic import REVISION_LABELS
from evenkeel.model.software import singletons
from evenkeel.model.software.replication import state_sign

DEFAULT_GRACE_S = 30
SHUTDOWN_DELAY_S = 5
"""The preStop sleep that lets an ingress or gateway controller notice a deletion."""
TOLERATION_SECONDS = 2
"""The tolerationSeconds that the patch sets: long enough for a kubelet to restart."""
_CHANGING_LABEL = re.compile(r"version|chart|hash|checksum|revision")
_OPTIONAL_PORT = re.compile(r"debug|jdwp|jmx|pprof|profil")
_MAIN_PORT = re.compile(r"\b(http|web|api|grpc)\b")


def two_replicas(workload: Workload) -> Patch | None:
    """Return a patch for two replicas, as `replicas` does."""
    return replicas(workload, 2)


def replicas(workload: Workload, count: int) -> Patch | None:
    """Return a patch that raises the workload to at least `count` replicas.

    If the workload has a HorizontalPodAutoscaler, the patch raises the autoscaler's minimum, because the autoscaler
    would undo a change of `spec.replicas`. If the maximum would then leave no room for scaling, it grows by as much as
    the minimum. There is no patch for a workload that may hold state, must run only once, or has a custom scaler.

    Source: Kubernetes documentation, "Horizontal Pod Autoscaling".
    """
    if singletons.second_replica_risk(workload) or workload.custom_scaler:
        return None
    scaler = workload.autoscaler
    if isinstance(scaler, HorizontalPodAutoscaler):
        maximum = max(count + 1, count + scaler.max_replicas - scaler.min_replicas)
        return _patch_spec(
            scaler, {"minReplicas": count} | ({"maxReplicas": maximum} if scaler.max_replicas <= count else {})
        )
    if scaler is None and isinstance(workload.object, Deployment | StatefulSet | ReplicaSet):
        return _patch_spec(workload.object, {"replicas": count})
    return None


def topology_spread(workload: Workload, topology_key: str) -> Patch | None:
    """Return a patch that adds a topology spread constraint for `topology_key`.

    The constraint is a preference (ScheduleAnyway). A required constraint counts a full node or zone as an empty
    domain, and so leaves the pods of an autoscaler or of a rollout's surge Pending while other nodes have room. With a
    skew of 1, the preference outweighs the scheduler's scores for resources.

    The constraint repeats the workload's own selector, because a scheduler that ignores matchLabelKeys would count no
    pod for an empty selector. There is no patch if the workload already has a constraint for this key that is required,
    selects other pods, or is equivalent.

    Source: Kubernetes documentation, "Pod Topology Spread Constraints".
    """
    selector = _own_selector(workload)
    existing = [rule for rule in workload.spec.topology_spread_constraints or () if rule.topology_key == topology_key]
    if workload.kind not in REVISION_LABELS or selector is None:
        return None
    if len(existing) > 1:
        return None
    for rule in existing:
        selects_other_pods = not selectors.matches(rule.label_selector or selector, workload.pod_labels)
        is_required = rule.when_unsatisfiable == "DoNotSchedule"
        is_equivalent = rule.max_skew == 1 and bool(rule.label_selector)
        if selects_other_pods or is_required or is_equivalent:
            return None
    constraint: dict[str, Any] = {
        "topologyKey": topology_key,
        "maxSkew": 1,
        "whenUnsatisfiable": "ScheduleAnyway",
        "labelSelector": msgspec.to_builtins(selector),
    }
    if workload.kind == "Deployment":  # the pods that an update is about to stop must not count
        constraint["matchLabelKeys"] = [REVISION_LABELS[workload.kind]]
    return patch_pod_spec(workload, {"topologySpreadConstraints": [constraint]})


def readiness_probe(workload: Workload) -> Patch | None:
    """Return a patch that adds a TCP readiness probe on a port to which a Service sends requests.

    The probe uses TCP because the path for an HTTP probe can't be guessed. It avoids ports that no Service uses, and
    those of debuggers and profilers: if nothing listened there, the pod would never become Ready. An application behind
    a proxy may listen only on localhost, so it gets a probe only on the port of its liveness probe.
    """
    ports = _service_port_to_probe(workload)
    for container in unprobed_behind_proxy(workload.spec):
        liveness = container.liveness_probe
        if liveness and (action := liveness.http_get or liveness.tcp_socket) and not action.host:
            ports.setdefault(container.name, action.port)
    containers = [
        {"name": container.name, "readinessProbe": {"tcpSocket": {"port": ports[container.name]}, "periodSeconds": 2}}
        for container in workload.spec.containers or ()
        if container.name in ports
    ]
    return patch_pod_spec(workload, {"containers": containers}) if containers else None


def _service_port_to_probe(workload: Workload) -> dict[str, int | str]:
    """Return {container name: port} for the first container behind a Service that has no readiness probe.

    A port with a name such as `http` or `grpc` is preferred. The result is empty if there is no such container.
    """
    service_ports = [port for service in workload.services for port in service.spec.ports or ()]
    service_ports = [port for port in service_ports if not is_metrics_port(port, workload.containers)]
    for container in workload.spec.containers or ():
        ports = [
            (port.container_port, f"{service_port.name} {port.name}")
            for port in container.ports or ()
            for service_port in service_ports
            if port.protocol == "TCP" and targets_container_port(service_port, port)
        ]
        ports = [(number, names) for number, names in ports if not _OPTIONAL_PORT.search(names)]
        if ports and container.readiness_probe is None:
            return {container.name: next((number for number, names in ports if _MAIN_PORT.search(names)), ports[0][0])}
    return {}


def grace_period(workload: Workload, seconds: int) -> Patch | None:
    """Return a patch that sets the termination grace period."""
    return patch_pod_spec(workload, {"terminationGracePeriodSeconds": seconds})


def short_tolerations(workload: Workload) -> Patch | None:
    """Return a patch that shortens the tolerations for failed nodes.

    The patch replaces the whole list, so it repeats the workload's other tolerations. There is no patch for a workload
    that may hold state or must run only once: a short network outage would then delete its data, or start a second pod
    while the first still runs.

    Source: Kubernetes documentation, "Update API Objects in Place Using kubectl patch".
    """
    if singletons.second_replica_risk(workload):
        return None
    unrelated = [
        msgspec.to_builtins(toleration)
        for toleration in workload.spec.tolerations or ()
        if toleration.key not in NODE_FAILURE_TAINTS
    ]
    short = [
        {"key": key, "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": TOLERATION_SECONDS}
        for key in NODE_FAILURE_TAINTS
    ]
    return patch_pod_spec(workload, {"tolerations": [*short, *unrelated]})  # the first that matches decides


def rolling_update(workload: Workload) -> Patch | None:
    """Return a patch for a rolling update: surge first for a Deployment, and one pod at a time for a StatefulSet.

    There is none for a Deployment that may hold state. Pods that can't share a node are stopped first, because there
    may be no node for another one.
    """
    resource = workload.object
    if isinstance(resource, Deployment) and state_sign(workload) is None:
        needs_own_node = uses_host_port(workload) or workload.spec.affinity.pod_anti_affinity.required
        unavailable = 1 if needs_own_node and workload.effective_replicas > 1 else 0
        strategy = {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 1, "maxUnavailable": unavailable}}
        return _patch_spec(resource, {"strategy": strategy})
    if isinstance(resource, StatefulSet):
        return _patch_spec(
            resource, {"updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": 1}}}
        )
    return None


def allow_one_eviction(budget: PodDisruptionBudget) -> Patch:
    """Return a patch that lets the budget allow the eviction of one healthy pod, and of any that is not Ready."""
    spec: dict[str, Any] = {"maxUnavailable": 1}
    if budget.spec.min_available is not None:
        spec["minAvailable"] = None
    if budget.spec.unhealthy_pod_eviction_policy is None:
        spec["unhealthyPodEvictionPolicy"] = "AlwaysAllow"
    return _patch_spec(budget, spec)


def disruption_budget(workload: Workload) -> Patch | None:
    """Return a new PodDisruptionBudget that lets a drain evict one of the workload's pods at a time.

    There is none if it would also select other pods, because a pod with two budgets can't be evicted, or if it would
    replace a budget of the same name.

    Source: Kubernetes documentation, "Specifying a Disruption Budget for your Application".
    """
    selector = _own_selector(workload)
    if selector is None or workload.snapshot.get_object(PodDisruptionBudget, *workload.key) is not None:
        return None
    spec = {"maxUnavailable": 1, "unhealthyPodEvictionPolicy": "AlwaysAllow", "selector": msgspec.to_builtins(selector)}
    return Patch(manifest=_manifest(PodDisruptionBudget, workload, spec), new=True)


def _own_selector(workload: Workload) -> LabelSelector | None:
    """Return a selector for the pods of this workload and of no other, or None if their labels allow none.

    If the workload's selector also matches other pods, it excludes them by a label that only they have.
    """
    selector = workload.selector
    if selector is None or not (selector.match_labels or selector.match_expressions):
        return None
    candidates = workload.snapshot.derive(workloads_by_labels).candidates(
        workload.namespace, selector.match_labels or {}
    )
    for other in candidates:
        if other.reference == workload.reference or not selectors.matches(selector, other.pod_labels):
            continue
        differing = (key for key, value in other.pod_labels.items() if workload.pod_labels.get(key) != value)
        key = next((key for key in differing if not _CHANGING_LABEL.search(key)), None)
        if key is None:
            return None
        exclusion = Requirement(key=key, operator="NotIn", values=[other.pod_labels[key]])
        selector = replace(selector, match_expressions=[*(selector.match_expressions or ()), exclusion])
    return selector


def patch_pod_spec(workload: Workload, spec: dict[str, Any]) -> Patch | None:
    """Return a patch of the pod template's spec, or None if the workload has it in an unusual place."""
    if workload.spec_path != "spec.template.spec":
        return None
    return _patch_spec(workload.object, {"template": {"spec": spec}})


def _patch_spec(resource: Object, spec: dict[str, Any]) -> Patch:
    return Patch(manifest=_manifest(type(resource), resource, spec))


def _manifest(model: type[Object], target: Object | Workload, spec: dict[str, Any]) -> dict[str, Any]:
    kind = KINDS[model]
    version = f"{kind.group}/{kind.versions[0]}" if kind.group else kind.versions[0]
    metadata = {"name": target.name}
    if target.namespace and not target.unplaced:  # otherwise it goes wherever the manifests are applied
        metadata["namespace"] = target.namespace
    return {"apiVersion": version, "kind": kind.name, "metadata": metadata, "spec": spec}
