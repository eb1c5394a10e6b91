"""Add-ons that every pod of the cluster depends on: DNS, node agents, and the APIs that pods serve."""

from __future__ import annotations

from evenkeel.audit import thresholds
from evenkeel.audit.fixtures import Expect, Nodes, Services, Workloads, control
from evenkeel.kube.objects.extension import APIService
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler
from evenkeel.kube.objects.workload import DaemonSet

CRITICAL_PRIORITY_CLASSES = ("system-node-critical", "system-cluster-critical")
SYSTEM_NAMESPACES = ("kube-system", "calico-system", "tigera-operator", "kube-flannel", "cilium", "kube-router")
NETWORK_AGENTS = (
    "kube-proxy",
    "calico-node",
    "cilium",
    "kube-flannel",
    "canal",
    "weave-net",
    "kube-router",
    "antrea-agent",
)
METRICS_GROUP = "metrics.k8s.io"


@control(
    "SYS-26",
    "Node agents are Ready on every eligible node",
    severity="high",
    live=True,
    reason="Pods on a node without kube-proxy, network or storage agent can't be reached or can't mount their volumes.",
    remedy="Look at the DaemonSet's pods on the nodes named, and at taints that it does not tolerate.",
)
def test_node_agents_are_ready(workloads: Workloads, nodes: Nodes, expect: Expect) -> None:
    """Every DaemonSet in the system namespaces must have as many Ready pods as desired, and no misscheduled pod.
    Network agents and kube-proxy must be desired on every node, unless a nodeSelector other than the operating system
    restricts them.
    """
    node_count = len(nodes.all())
    for workload in workloads.in_all_namespaces():
        if not isinstance(workload.object, DaemonSet) or workload.namespace not in SYSTEM_NAMESPACES:
            continue
        status = workload.object.status
        desired = status.desired_number_scheduled
        ready = status.number_ready
        misscheduled = status.number_misscheduled
        expect(
            workload,
            ready >= desired,
            f"its pods are Ready on {ready} of {desired} nodes",
            path="status.numberReady",
            value=ready,
        )
        message = f"runs on {misscheduled} node(s) where it should not"
        expect(workload, not misscheduled, message, path="status.numberMisscheduled", value=misscheduled)
        selector_keys = set(workload.spec.node_selector or ()) - {"kubernetes.io/os", "kubernetes.io/arch"}
        if workload.name.startswith(NETWORK_AGENTS) and not selector_keys and "windows" not in workload.name:
            message = f"runs on only {desired} of {node_count} nodes: it does not tolerate the taints of the others"
            expect(workload, desired >= node_count, message, path="status.desiredNumberScheduled", value=desired)


@control(
    "SYS-27",
    "System add-ons have a system-critical priority",
    severity="medium",
    advice=True,
    reason="A node that runs short of resources evicts pods of low priority first, even cluster DNS and network "
    "agents.",
    remedy="Set priorityClassName: system-node-critical for node agents, system-cluster-critical for the others.",
    source="Kubernetes: Guaranteed Scheduling For Critical Add-On Pods",
)
def test_addons_have_priority(workloads: Workloads, expect: Expect) -> None:
    """Deployments, StatefulSets and DaemonSets in kube-system have priorityClassName system-node-critical or
    system-cluster-critical, or a priority of 2,000,000,000 or more. Jobs and workloads scaled to zero are skipped.
    """
    for workload in workloads.in_all_namespaces():
        if (
            workload.namespace == "kube-system"
            and workload.kind not in ("Job", "CronJob")
            and not workload.scaled_to_zero
        ):
            priority_class = workload.spec.priority_class_name
            is_critical = priority_class in CRITICAL_PRIORITY_CLASSES or (workload.spec.priority or 0) >= 2_000_000_000
            path = f"{workload.spec_path}.priorityClassName"
            expect(
                workload,
                is_critical,
                f"has priority class {priority_class or 'none'}, wanted a system-critical one",
                path=path,
                value=priority_class,
            )


@control(
    "SYS-24",
    "Aggregated APIs are available, from two endpoints",
    severity="medium",
    live=True,
    reason="While an aggregated API is down, API discovery fails for every client, and namespaces can't be deleted.",
    remedy="Run two replicas of the server behind it; delete the APIService if that server was uninstalled.",
    source="Kubernetes: API Aggregation Layer",
)
def test_aggregated_apis_are_available(services: Services, expect: Expect) -> None:
    """Each APIService that is backed by a Service must be Available, and that Service must have at least two Ready
    endpoints. The API server itself serves the other APIServices. SYS-34 checks the metrics API.
    """
    for api in services.list_objects(APIService):
        if api.spec.service is not None and api.spec.group != METRICS_GROUP:
            _check_api_service(api, services, expect)


@control(
    "SYS-34",
    "The metrics API is available, from two replicas",
    severity="high",
    needs_nodes=True,
    live=True,
    reason="Without it, autoscaling on CPU and memory stops: workloads keep the number of replicas they had.",
    remedy="Install metrics-server with two replicas on two nodes (its high-availability manifest).",
)
def test_metrics_api_is_available(services: Services, expect: Expect) -> None:
    """The APIService of metrics.k8s.io must be Available, and its Service must have at least two Ready endpoints. A
    missing APIService is a finding if a HorizontalPodAutoscaler uses resource metrics. Otherwise the control is not
    applicable.
    """
    apis = [api for api in services.list_objects(APIService) if api.spec.group == METRICS_GROUP]
    for api in apis:
        _check_api_service(api, services, expect)
    autoscalers = services.snapshot.list_objects(HorizontalPodAutoscaler) if not apis else ()
    if dependent := [scaler.reference for scaler in autoscalers if _uses_resource_metrics(scaler)]:
        others = f" and {len(dependent) - 1} more" if len(dependent) > 1 else ""
        message = f"no metrics API is installed, and {dependent[0]}{others} can't scale without it"
        expect(f"APIService {METRICS_GROUP}", False, message, path="spec.metrics", value=len(dependent))


def _uses_resource_metrics(scaler: HorizontalPodAutoscaler) -> bool:
    """Return whether the autoscaler uses CPU or memory metrics. Without spec.metrics it uses CPU."""
    kinds = {metric.get("type") for metric in scaler.spec.metrics or ()}
    return not kinds or not kinds.isdisjoint(("Resource", "ContainerResource"))


def _check_api_service(api: APIService, services: Services, expect: Expect) -> None:
    """Check that the APIService is Available, and that its Service has enough Ready endpoints."""
    condition = api.available
    reason = (
        f"{condition.reason}: {condition.message}" if condition is not None else "it reports no Available condition"
    )
    available = condition is not None and condition.status == "True"
    expect(api, available, f"is not available: {reason}", path="status.conditions[Available]")
    if api.spec.service is not None:
        service = services.get_or_empty(*api.spec.service.key)
        required = thresholds.MIN_ENDPOINTS
        endpoints = sorted(services.ready_endpoints(service))
        unit = f"Ready endpoint(s) behind {service.reference}"
        expect.at_least(api, len(endpoints), required, unit, path="spec.service", value=endpoints)
