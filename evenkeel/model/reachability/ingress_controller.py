"""Identifies the ingress controller that serves an Ingress, because controllers read the same Ingress differently."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.networking import Ingress, IngressClass, Service, ServicePort
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.routes import RouteTarget
from evenkeel.kube.snapshot.views.software import image_name
from evenkeel.model.dependencies.controllers import (
    CLASS_ANNOTATION,
    DEFAULT_CLASS_ANNOTATION,
    PROXY_IMAGES,
    PROXY_LABELS,
    Controllers,
    proxy_product,
)
from evenkeel.model.dependencies.inventory import inventory_of

NGINX, ALB = "nginx", "alb"
ANNOTATION_PREFIXES = {NGINX: "nginx.ingress.kubernetes.io/", ALB: "alb.ingress.kubernetes.io/"}
_AUTO_MODE_CONTROLLER = "eks.amazonaws.com/alb"
_PRODUCT = re.compile("|".join((r"\balb\b", r"\bgce\b", *map(re.escape, (*PROXY_IMAGES, *PROXY_LABELS)))))


class IngressController(NamedTuple):
    """The controller of an Ingress. `product` is `ALB`, `gce`, a key of `PROXY_IMAGES` or `PROXY_LABELS`, or empty.

    It `is_shown` by its pods, by the IngressClass, or by annotations that agree with the name of the class. Otherwise
    it is a guess.
    """

    product: str = ""
    is_shown: bool = False
    ingress_class: IngressClass | None = None


def controller_of(snapshot: Snapshot, target: RouteTarget) -> IngressController:
    """Return the controller of the target's route. It has no product if the route is not an Ingress."""
    return snapshot.derive(_identify, target.route) if isinstance(target.route, Ingress) else IngressController()


def is_redirected(snapshot: Snapshot, target: RouteTarget) -> bool:
    """Return whether ingress-nginx answers with a redirect, and so never uses the backend that the API requires.

    The annotations do not apply to an Ingress that has only a default backend.

    Source: ingress-nginx documentation, "Annotations", sections "Permanent Redirect" and "Temporal Redirect".
    """
    route = target.route
    if not isinstance(route, Ingress) or not route.spec.rules:
        return False
    keys = (ANNOTATION_PREFIXES[NGINX] + name for name in ("permanent-redirect", "temporal-redirect"))
    return any(map(route.annotations.get, keys)) and controller_of(snapshot, target).product == NGINX


def backend_ports(snapshot: Snapshot, target: RouteTarget, service: Service) -> Sequence[ServicePort]:
    """Return the ports of the Service that a route names, or that its controller may find by their targetPort.

    ingress-nginx and HAProxy Ingress do that, unless they are told to connect to the cluster IP.

    Source: ingress-nginx, `serviceEndpoints` in internal/ingress/controller/controller.go.
    """
    ports = service.spec.ports or ()
    named = [port for port in ports if target.port in (port.port, port.name)]
    if named or not isinstance(target.route, Ingress):
        return named
    if any(key.endswith("/service-upstream") and value == "true" for key, value in target.route.annotations.items()):
        return []
    is_lenient = controller_of(snapshot, target).product in (NGINX, "haproxy", "")
    return [port for port in ports if is_lenient and port.target == target.port]


def default_target_types(snapshot: Snapshot, route: Object) -> set[str]:
    """Return the target types (`ip`, `instance`) that an ALB's Ingress may have without an annotation.

    The set is empty for any other route, and if the input does not show the controller.

    Source: AWS Load Balancer Controller documentation, `--default-target-type`; Amazon EKS documentation on load
    balancing in Auto Mode.
    """
    controller = snapshot.derive(_identify, route) if isinstance(route, Ingress) else IngressController()
    if controller.ingress_class is not None and controller.ingress_class.spec.controller == _AUTO_MODE_CONTROLLER:
        return {"ip"}
    return snapshot.derive(_configured_target_types) if controller.product == ALB else set()


def default_certificate(snapshot: Snapshot, ingress: Ingress) -> tuple[str, str] | None:
    """Return the namespace and name of the Secret that serves hosts without one of their own, if the input shows it.

    Source: ingress-nginx documentation, "TLS/HTTPS", "Default SSL Certificate".
    """
    proxies = snapshot.derive(_controllers).of_ingress(ingress)
    containers = (c for component in (proxies.components if proxies else ()) for c in component.spec.containers or ())
    secrets = {container.flags.get("default-ssl-certificate", "") for container in containers} - {""}
    namespace, _, name = secrets.pop().partition("/") if len(secrets) == 1 else ("", "", "")
    return (namespace, name) if name else None


def _configured_target_types(snapshot: Snapshot) -> set[str]:
    return {
        container.flags.get("default-target-type", "instance")
        for component in snapshot.derive(inventory_of).components
        for container in component.spec.containers or ()
        if image_name(container.image) == "aws-load-balancer-controller"
    }


def _identify(snapshot: Snapshot, ingress: Ingress) -> IngressController:
    """Return the controller of an Ingress, and whether the evidence shows it or it is only a guess.

    The first evidence that names a product decides, in this order: the images of the controller's pods, the
    `controller` of the IngressClass, the name of the class, and the prefixes of the annotations. The last two are only
    a guess, unless they agree.
    """
    name = ingress.spec.ingress_class_name or ingress.annotations.get(CLASS_ANNOTATION, "")
    classes = snapshot.derive(inventory_of).snapshot.list_objects(IngressClass)
    defaults = (candidate for candidate in classes if candidate.annotations.get(DEFAULT_CLASS_ANNOTATION) == "true")
    ingress_class = next((candidate for candidate in classes if candidate.name == name) if name else defaults, None)
    proxies = snapshot.derive(_controllers).of_ingress(ingress)
    images = (c.image for component in (proxies.components if proxies else ()) for c in component.spec.containers or ())
    if len(running := set(map(proxy_product, images)) - {""}) == 1:
        return IngressController(running.pop(), is_shown=True, ingress_class=ingress_class)
    if ingress_class is not None and (match := _PRODUCT.search(ingress_class.spec.controller)):
        return IngressController(match[0], is_shown=True, ingress_class=ingress_class)
    annotated = [
        product
        for product, prefix in ANNOTATION_PREFIXES.items()
        if any(key.startswith(prefix) for key in ingress.annotations)
    ]
    if match := _PRODUCT.search(name):
        return IngressController(match[0], is_shown=match[0] in annotated, ingress_class=ingress_class)
    return IngressController(annotated[0] if len(annotated) == 1 else "", is_shown=False, ingress_class=ingress_class)


def _controllers(snapshot: Snapshot) -> Controllers:
    return Controllers(snapshot.derive(inventory_of))
