"""The control plane: several API servers, and components that are restarted."""

from __future__ import annotations

from evenkeel.audit import thresholds
from evenkeel.audit.fixtures import ControlPlane, Expect, Services, control
from evenkeel.kube.snapshot.views.control_plane import COMPONENTS

CRITICAL_PRIORITY_CLASSES = ("system-node-critical", "system-cluster-critical")
SYSTEM_CRITICAL_PRIORITY = 2_000_000_000  # the priority of system-cluster-critical; system-node-critical has 1000 more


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
