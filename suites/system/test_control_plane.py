"""The control plane: enough nodes, each with every component, and components that are restarted."""

from __future__ import annotations

from evenkeel.audit import thresholds
from evenkeel.audit.fixtures import ControlPlane, Expect, Services, control
from evenkeel.kube.snapshot.views.control_plane import API_SERVER, COMPONENTS, CONTROLLER_MANAGER, ETCD, SCHEDULER

CRITICAL_PRIORITY_CLASSES = ("system-node-critical", "system-cluster-critical")
SYSTEM_CRITICAL_PRIORITY = 2_000_000_000  # the priority of system-cluster-critical; system-node-critical has 1000 more


@control(
    "SYS-01",
    "At least three control-plane nodes are Ready",
    severity="high",
    needs_nodes=True,
    live=True,
    reason="etcd needs a majority of its members: three members survive the loss of one, two or one survive none.",
    remedy="Add control-plane nodes until there are three, on machines that don't fail together; repair those that "
    "are NotReady.",
)
def test_three_control_plane_nodes_are_ready(control_plane: ControlPlane, expect: Expect) -> None:
    """At least three nodes with the label node-role.kubernetes.io/control-plane (or master) must be Ready. The control
    is not applicable to a managed control plane, and unknown if no node has the label.
    """
    nodes = control_plane.nodes
    path = "nodes[control-plane].status.conditions[Ready]"
    ready = [node.name for node in nodes if node.ready]
    not_ready = [node.name for node in nodes if not node.ready]
    unit = "Ready control-plane node(s)" + (f" (not Ready: {', '.join(not_ready)})" if not_ready else "")
    expect.at_least("cluster", len(ready), thresholds.MIN_CONTROL_PLANES, unit, path=path, value=ready)


@control(
    "SYS-02",
    "Every control-plane node runs API server, controller-manager, scheduler and, where it is stacked, etcd",
    severity="high",
    live=True,
    reason="A control-plane node that lacks a component can't take over when the others fail.",
    remedy="Find out why the component's static pod on this node is not Ready, or join the node again with kubeadm.",
)
def test_control_plane_nodes_run_every_component(control_plane: ControlPlane, expect: Expect) -> None:
    """Each control-plane node must have a Ready pod of each component in kube-system. An etcd pod is expected on each
    node if one runs on any of them, or if an API server uses an etcd at its own node's address. The result is unknown
    if no component runs as a pod, as in k3s.
    """
    required = [API_SERVER, CONTROLLER_MANAGER, SCHEDULER, *([ETCD] if control_plane.has_stacked_etcd else [])]
    for node in control_plane.nodes:
        for component in required:
            pods = [pod for pod in control_plane.pods(component) if pod.spec.node_name == node.name]
            message = f"{component} {'is not Ready' if pods else 'does not run'} on this node"
            expect(node, any(pod.ready for pod in pods), message, path="pods", value=component)


@control(
    "SYS-03",
    "The kubernetes Service has at least two API servers",
    severity="high",
    needs_nodes=True,
    live=True,
    reason="Pods reach the API through this Service: with one API server behind it, they are cut off when that one "
    "fails.",
    remedy="Run more API servers; check that each has an --advertise-address of its own, and that it is Ready.",
)
def test_two_api_servers(control_plane: ControlPlane, services: Services, expect: Expect) -> None:
    """The EndpointSlices of default/kubernetes must have at least two distinct ready addresses. A single address of a
    managed control plane is unknown: it is probably a load balancer, and the API servers behind it can't be seen.
    """
    service = services.get_or_empty("default", "kubernetes")
    addresses = sorted(services.ready_endpoints(service))
    if control_plane.provider_managed and len(addresses) == 1:
        expect.unknown(
            "can't count the API servers: Service default/kubernetes has one address, "
            f"{addresses[0]}, which is either the provider's load balancer or its only API server"
        )
    expect.at_least(
        service, len(addresses), thresholds.MIN_API_SERVERS, "API server(s)", path="endpoints", value=addresses
    )


@control(
    "SYS-08",
    "Control-plane components are restarted when they fail, and never evicted",
    severity="medium",
    live=True,
    reason="A component that hangs or is evicted must come back without anyone's help.",
    remedy="Run it as a static pod with livenessProbe, startupProbe and priorityClassName system-node-critical.",
)
def test_components_are_kept_running(control_plane: ControlPlane, expect: Expect) -> None:
    """Each pod of a control-plane component must be a static pod (it has the mirror annotation, or its Node owns it) or
    have a controller. It must also have restartPolicy Always, a liveness probe, a startup probe and a system-critical
    priority.
    """
    control_plane.nodes  # noqa: B018 - ends the control as not applicable for a managed control plane
    for component in COMPONENTS:
        for pod in control_plane.pods(component):
            spec = pod.spec
            is_managed = pod.static or pod.controller is not None
            message = "is neither a static pod nor managed by a controller: nothing recreates it when it is deleted"
            expect(pod, is_managed, message, path="metadata.ownerReferences")
            message = f"restart policy is {spec.restart_policy}, wanted Always"
            restarts_always = spec.restart_policy == "Always"
            expect(pod, restarts_always, message, path="spec.restartPolicy", value=spec.restart_policy)
            if spec.containers:
                container = spec.containers[0]
                probe_by_field = {"livenessProbe": container.liveness_probe, "startupProbe": container.startup_probe}
                for field, probe in probe_by_field.items():
                    message = f"container {container.name} has no {field}"
                    expect(pod, probe is not None, message, path=f"spec.containers[0].{field}")
            priority_class = spec.priority_class_name
            critical = priority_class in CRITICAL_PRIORITY_CLASSES or (spec.priority or 0) >= SYSTEM_CRITICAL_PRIORITY
            message = "its priority is not system-critical: it may be evicted when the node runs short of resources"
            expect(pod, critical, message, path="spec.priorityClassName", value=priority_class or spec.priority)
