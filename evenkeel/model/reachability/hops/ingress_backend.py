"""Checks how an ingress controller connects to a backend: the protocol that it uses, and the target that it calls."""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.kube.objects.gateways import TargetGroupBinding
from evenkeel.kube.objects.networking import Service, ServicePort
from evenkeel.kube.objects.pod import Container
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.ports import targets_container_port
from evenkeel.kube.snapshot.views.routes import RouteTarget
from evenkeel.kube.snapshot.views.software import image_name
from evenkeel.kube.unstructured import text
from evenkeel.model.dependencies.inventory import inventory_of
from evenkeel.model.reachability.hops.route import CONTROL
from evenkeel.model.reachability.ingress_controller import (
    ALB,
    ANNOTATION_PREFIXES,
    NGINX,
    backend_ports,
    controller_of,
    default_target_types,
)
from evenkeel.model.reachability.request import Break, Certainty, Request
from evenkeel.model.software.traits import Trait, has_trait

_CONTRADICTIONS = {
    ("HTTP", "HTTPS"): Certainty.CERTAIN,
    ("GRPC", "HTTPS"): Certainty.CERTAIN,
    ("HTTPS", "HTTP"): Certainty.LIKELY,
    ("HTTPS", "GRPC"): Certainty.LIKELY,
    ("GRPCS", "HTTP"): Certainty.LIKELY,
    ("GRPCS", "GRPC"): Certainty.LIKELY,
    ("HTTP", "GRPC"): Certainty.POSSIBLE,
}
"""How sure it is that requests fail, by the protocols of the proxy and of the pod.

A few servers also answer without TLS on their TLS port, and more serve HTTP/1.1 and gRPC on one port.
"""


def check_request(snapshot: Snapshot, request: Request) -> Iterator[Break]:
    """Yield what keeps ingress-nginx or an AWS Application Load Balancer from getting an answer from its backend."""
    target = request.route
    product = controller_of(snapshot, target).product if target is not None else ""
    if target is None or product not in ANNOTATION_PREFIXES:
        return
    for port in backend_ports(snapshot, target, request.service):
        yield from _check_protocol(snapshot, target, request.service, port)
    if product == ALB:
        yield from _check_target_type(snapshot, target, request.service)


def _check_protocol(snapshot: Snapshot, target: RouteTarget, service: Service, port: ServicePort) -> Iterator[Break]:
    """Yield a break if the controller uses a different protocol than the backend's probes or `appProtocol` show.

    The controller uses the protocol in the annotation `backend-protocol`, or HTTP by default. It must contradict every
    protocol that the pods are seen to serve. The break is less certain if the controller is only guessed, or if the
    only evidence is `appProtocol`. Only ingress-nginx and the AWS Load Balancer Controller are checked.

    Source: the annotation `backend-protocol` in the documentation of both controllers.
    """
    route, controller = target.route, controller_of(snapshot, target)
    prefix = ANNOTATION_PREFIXES[controller.product]
    key = f"{prefix}backend-protocol"
    annotations = {**route.annotations, **(service.annotations if controller.product == ALB else {})}
    spoken = annotations.get(key, "").strip().upper() or "HTTP"
    if controller.is_shown:  # the input shows which controller it is, so it is not guessed
        max_certainty = Certainty.CERTAIN
    else:
        max_certainty = Certainty.LIKELY if key in annotations else Certainty.POSSIBLE
    if controller.product == NGINX and annotations.get(f"{prefix}ssl-passthrough") == "true":
        spoken, max_certainty = "HTTPS", Certainty.POSSIBLE  # only if a flag of the controller enables it
    elif spoken == "HTTP" and annotations.get(f"{prefix}backend-protocol-version") == "GRPC":
        spoken = "GRPC"
    servers = (component for component in snapshot.derive(inventory_of).behind(service) if component.serves)
    served = {p for server in servers for c in server.spec.running_containers for p in _probed_protocols(c, port)}
    evidence = "the probes of its pods use"
    if not served and (port.app_protocol or "").upper() == "HTTPS":
        served, evidence, max_certainty = {"HTTPS"}, "its appProtocol is", Certainty.POSSIBLE
    if served and all((spoken, protocol) in _CONTRADICTIONS for protocol in served):
        name = "/".join(service.key)
        yield Break(
            subject=route,
            code=CauseCode.WRONG_BACKEND_PROTOCOL,
            control=CONTROL,
            what=f"sends {spoken} to port {port.port} of Service {name}, but {evidence} {min(served)}",
            summary=f"{route.reference} uses the wrong protocol",
            remedy=f"Set the annotation {key} to the protocol of that port",
            certainty=min(max_certainty, *(_CONTRADICTIONS[spoken, protocol] for protocol in served)),
            path=f"metadata.annotations[{key}]",
            value=spoken,
            target=f"{service.name} {port.port}",
        )


def _probed_protocols(container: Container, port: ServicePort) -> Iterator[str]:
    """Yield the protocols with which the kubelet probes the port's target. Its gRPC probes use no TLS."""
    declared = [
        container_port for container_port in container.ports or () if targets_container_port(port, container_port)
    ]
    aliases = {
        port.target,
        *(declared_port.container_port for declared_port in declared),
        *(declared_port.name for declared_port in declared),
    }
    for probe in filter(None, (container.readiness_probe, container.liveness_probe, container.startup_probe)):
        if probe.grpc and probe.grpc.port in aliases:
            yield "GRPC"
        elif probe.http_get and probe.http_get.port in aliases:
            yield probe.http_get.scheme
            if has_trait(image_name(container.image), Trait.DETECTS_TLS):
                yield from ("HTTP", "HTTPS")


def _check_target_type(snapshot: Snapshot, target: RouteTarget, service: Service) -> Iterator[Break]:
    """Yield a break if an AWS load balancer sends requests to node ports, but the Service is of type ClusterIP.

    The target type `instance` means node ports, and `ip` means pods. The break is less certain if the IngressClass has
    parameters, because they are not read and may set another target type.

    Source: AWS Load Balancer Controller documentation, "Ingress annotations" and "IngressClass".
    """
    key = f"{ANNOTATION_PREFIXES[ALB]}target-type"
    stated = service.annotations.get(key) or target.route.annotations.get(key)
    if service.spec.type != "ClusterIP" or stated not in (None, "instance"):
        return
    ingress_class = controller_of(snapshot, target).ingress_class
    types = {stated} if stated else default_target_types(snapshot, target.route)
    if types == {"ip"} or service.key in snapshot.derive(_bound_by_ip):
        return
    certainty = Certainty.CERTAIN if types == {"instance"} else Certainty.POSSIBLE
    if ingress_class is not None and ingress_class.spec.parameters is not None:
        certainty = Certainty.LIKELY if stated else Certainty.POSSIBLE
    origin = "" if stated else " by default"
    yield Break(
        subject=target.route,
        code=CauseCode.NO_NODE_PORT,
        control=CONTROL,
        what=f"has the target type instance{origin}, but Service {'/'.join(service.key)} has no node port",
        summary=f"{target.route.reference} needs a node port",
        remedy=f"Set the annotation {key} to ip, or the Service's type to NodePort",
        certainty=certainty,
        path=f"metadata.annotations[{key}]",
        value="instance",
        target=service.name,
    )


def _bound_by_ip(snapshot: Snapshot) -> set[tuple[str, str]]:
    """Return the namespace and name of each Service that has a TargetGroupBinding with the target type `ip`.

    In a cluster, these bindings show the target type that the AWS Load Balancer Controller has chosen. For manifests,
    the result is empty.
    """
    bindings = snapshot.derive(inventory_of).snapshot.list_objects(TargetGroupBinding) if snapshot.live else ()
    by_ip = (binding for binding in bindings if text(binding.spec, "targetType") == "ip")
    return {(binding.namespace, text(binding.spec, "serviceRef.name")) for binding in by_ip}
