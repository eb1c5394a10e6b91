"""Finds the pods that serve an Ingress or a Gateway."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import cached_property, lru_cache

from evenkeel.base.result.matrix import Strength
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.gateway_api import Gateway, GatewayClass
from evenkeel.kube.objects.networking import Ingress, IngressClass
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.dependencies.inventory import ANY_NAMESPACE, Component, Inventory, is_exposed

CLASS_ANNOTATION = "kubernetes.io/ingress.class"
DEFAULT_CLASS_ANNOTATION = "ingressclass.kubernetes.io/is-default-class"
GKE_NODE_LABEL = "cloud.google.com/gke-nodepool"
NAME_LABEL = "app.kubernetes.io/name"
COMPONENT_LABEL = "app.kubernetes.io/component"
RELEASE_LABEL = "app.kubernetes.io/instance"
GATEWAY_NAME_LABELS = ("gateway.networking.k8s.io/gateway-name", "istio.io/gateway-name")
OPENSHIFT_ROUTER_LABEL = "ingresscontroller.operator.openshift.io/deployment-ingresscontroller"
PROXY_IMAGES = {
    "nginx.org": r"nginx-(?:plus-)?ingress|nginx-gateway-fabric/nginx(?:-plus)?",
    "nginx": r"ingress-nginx/controller(?:-chroot)?|nginx-ingress-controller|ingress-nginx(?:-controller)?",
    "traefik": r"(?:mirrored-library-)?traefik",
    "kong": r"kong|kong-gateway",
    "haproxy": r"haproxy-ingress(?:-controller)?|haproxytech/kubernetes-ingress",
    "apisix": r"apisix",
    "ambassador": r"emissary|aes",
    "skipper": r"skipper",
    "pomerium": r"pomerium(?:/ingress-controller)?",
    "higress": r"higress/gateway",
    "caddy": r"caddy/ingress",
}
"""The images of each product's proxy, by a word in the names of its controller and, usually, of its classes."""
PROXY_LABELS = {
    "istio": {"istio": "ingressgateway"},
    "contour": {"app": "envoy"},
    "openshift": {OPENSHIFT_ROUTER_LABEL: "default"},
}
"""The pod labels of the proxies of products whose images also have other uses."""

_WITHOUT_PROXY_PODS = re.compile(
    r"\b(?:alb|nlb|aws|amazonaws|amazon|gce|gke|azure/application-gateway|azure-application-gateway|oci|cilium)\b"
)
"""Matches the controllers and classes of cloud load balancers, and of Cilium, whose proxy is part of every node."""
_CLASS_SETTING = re.compile(r"(?:ingress|controller)[._-]?class(?:[._-]?name)?$", re.IGNORECASE)
_PROXY_IMAGE = re.compile(rf"(?:^|/)(?:({')|('.join(PROXY_IMAGES.values())}))(?:[:@][^/]*)?$")  # a group per product


@dataclass(frozen=True)
class Proxies:
    """The references of the Services or workloads that serve a route. There are none for a cloud load balancer."""

    targets: Sequence[str] = ()
    strength: Strength = Strength.HARD
    components: Sequence[Component] = field(default=(), compare=False, repr=False)


class Controllers:
    """The ingress controllers and gateways of a cluster. Each lookup returns None if it finds no pods."""

    def __init__(self, inventory: Inventory) -> None:
        self._inventory = inventory
        self._snapshot = inventory.snapshot
        self._by_ingress_class: dict[str, Proxies | None] = {}
        self._by_gateway: dict[tuple[str, str], Proxies | None] = {}

    def of_ingress(self, ingress: Ingress) -> Proxies | None:
        """Return the proxies of the class that the Ingress names in its spec or in the older annotation."""
        return self.of_ingress_class(ingress.spec.ingress_class_name or ingress.annotations.get(CLASS_ANNOTATION, ""))

    def of_ingress_class(self, name: str) -> Proxies | None:
        """Return the proxies of an IngressClass. An empty name means the default class.

        Source: Kubernetes documentation, "Ingress".
        """
        if name not in self._by_ingress_class:
            self._by_ingress_class[name] = self._of_named_class(name) if name else self._of_default_class()
        return self._by_ingress_class[name]

    def of_gateway(self, namespace: str, name: str) -> Proxies | None:
        """Return the proxies of a Gateway of the Gateway API."""
        if (namespace, name) not in self._by_gateway:
            self._by_gateway[namespace, name] = self._of_gateway(namespace, name)
        return self._by_gateway[namespace, name]

    def of_product(self, word: str) -> Proxies | None:
        """Return the proxies of the product that has this key in `PROXY_IMAGES` or `PROXY_LABELS`."""
        return self.proxies(self._of_controller(word), identified=True)

    def proxies(self, components: Sequence[Component], *, identified: bool) -> Proxies | None:
        """Return the proxy workloads (`components`) as the targets of a dependency, or None if there are none.

        A workload behind an exposed Service is represented by that Service, because all pods behind it replace each
        other. Of several such Services, the one with the shortest name is used. `identified` means that these workloads
        are known to serve the route, and not guessed. The dependency is hard only if they are, and if they form one
        target.
        """
        targets = set()
        for component in components:
            exposed = [service.reference for service in self._inventory.services_of(component) if is_exposed(service)]
            targets.add(min(exposed, key=lambda reference: (len(reference), reference), default=component.reference))
        strength = Strength.HARD if identified and len(targets) == 1 else Strength.INFERRED
        return Proxies(sorted(targets), strength, components) if targets else None

    def _of_default_class(self) -> Proxies | None:
        """Return the proxies of the default IngressClass. Without one, guess that any known proxy may be meant."""
        for ingress_class in self._snapshot.list_objects(IngressClass):
            if ingress_class.annotations.get(DEFAULT_CLASS_ANNOTATION) == "true":
                return self.of_ingress_class(ingress_class.name)
        known = [component for group in self._by_product.values() for component in group]
        if not known and any(GKE_NODE_LABEL in node.labels for node in self._snapshot.list_objects(Node)):
            return Proxies()  # GKE serves an Ingress without a class with a cloud load balancer
        return self.proxies(known, identified=False)

    def _of_named_class(self, name: str) -> Proxies | None:
        """Return the proxies (the ingress controller's pods) that serve the IngressClass with this name, or None.

        The best match is a proxy whose flags or variables name the class or its controller. The next is a proxy of the
        right product that names no class at all. The last resort is any possible proxy of the same Helm release as the
        class. The result is empty, but not None, for a class that needs no pods, such as that of a cloud load balancer.
        """
        ingress_class = self._snapshot.get_object(IngressClass, "", name)
        controller = ingress_class.spec.controller if ingress_class is not None else ""
        product_proxies = self._of_controller(controller or name)
        if not product_proxies and _WITHOUT_PROXY_PODS.search(controller or name):
            return Proxies()
        searched = product_proxies or self._possible_proxies
        # Several installations of one product may share a controller name, so the class name is the better sign.
        for value in (name, controller):
            if configured := [
                candidate for candidate in searched if value in self._snapshot.derive(_configured_classes, candidate)
            ]:
                return self.proxies(_same_release(configured, ingress_class) or configured, identified=True)
        unassigned = [
            candidate for candidate in product_proxies if not self._snapshot.derive(_configured_classes, candidate)
        ]
        if unassigned:
            return self.proxies(_same_release(unassigned, ingress_class) or unassigned, identified=bool(controller))
        return self.proxies(_same_release(self._possible_proxies, ingress_class), identified=False)

    def _of_gateway(self, namespace: str, name: str) -> Proxies | None:
        """Return the proxies that serve a Gateway, or None if they are not found.

        Pods that are labelled for this Gateway come first, then those that Envoy Gateway shares among the Gateways of a
        class, and last the proxies of the product that the GatewayClass names. The result is empty, but not None, for a
        class that needs no pods, such as that of a cloud load balancer.
        """
        inventory = self._inventory
        envoy_labels = {
            "gateway.envoyproxy.io/owning-gateway-name": name,
            "gateway.envoyproxy.io/owning-gateway-namespace": namespace,
        }
        for label in GATEWAY_NAME_LABELS:
            if dedicated := inventory.with_labels(namespace, {label: name}):
                return self.proxies(dedicated, identified=True)
        if dedicated := inventory.with_labels(ANY_NAMESPACE, envoy_labels):
            return self.proxies(dedicated, identified=True)
        gateway = self._snapshot.get_object(Gateway, namespace, name)
        if gateway is None:
            return None
        class_name = gateway.spec.gateway_class_name
        if merged := inventory.with_labels(ANY_NAMESPACE, {"gateway.envoyproxy.io/owning-gatewayclass": class_name}):
            return self.proxies(merged, identified=True)
        gateway_class = self._snapshot.get_object(GatewayClass, "", class_name)
        controller = gateway_class.spec.controller_name if gateway_class is not None else ""
        if "istio" in (controller or class_name):  # it creates pods for each Gateway, which would have been found
            return None
        candidates = self._of_controller(controller or class_name)
        if not candidates and _WITHOUT_PROXY_PODS.search(controller or class_name):
            return Proxies()
        return self.proxies(_same_release(candidates, gateway_class) or candidates, identified=bool(controller))

    def _of_controller(self, name: str) -> Sequence[Component]:
        """Return the proxies of the product that the name of a controller or class refers to."""
        for word in PROXY_IMAGES:
            if word in name:
                is_class_name = "/" not in name  # both NGINX controllers call their class `nginx`
                fallback = self._by_product.get("nginx.org", []) if word == "nginx" and is_class_name else []
                return self._by_product.get(word, fallback)
        labels = next((labels for word, labels in PROXY_LABELS.items() if word in name), None)
        return self._inventory.with_labels(ANY_NAMESPACE, labels) if labels else []

    @cached_property
    def _by_product(self) -> dict[str, list[Component]]:
        """The proxies by their product, which the image shows or, for a renamed image, the pod's name label."""
        by_image = defaultdict(list)
        by_label = defaultdict(list)
        for component in self._inventory.components:
            labels = component.pod_labels
            for container in component.spec.containers or ():
                if component.serves and (word := proxy_product(container.image)):
                    by_image[word].append(component)
            is_controller = component.serves and labels.get(COMPONENT_LABEL, "controller") == "controller"
            if is_controller and (word := proxy_product(labels.get(NAME_LABEL) or labels.get("app", ""))):
                by_label[word].append(component)
        return {**by_label, **by_image}

    @cached_property
    def _possible_proxies(self) -> list[Component]:
        """The proxies of known products, and all else that accepts connections from outside the cluster."""
        exposed = filter(is_exposed, self._inventory.services.by_key.values())
        components = [component for service in exposed for component in self._inventory.behind(service)]
        components += (component for component in self._inventory.components if component.spec.host_network)
        components += (component for group in self._by_product.values() for component in group)
        return [component for component in dict.fromkeys(components) if component.serves]


@lru_cache(maxsize=65_536)
def proxy_product(image: str) -> str:
    """Return the key in `PROXY_IMAGES` that matches the image, or an empty string."""
    match = _PROXY_IMAGE.search(image[-500:])
    return list(PROXY_IMAGES)[match.lastindex - 1] if match and match.lastindex else ""


def _configured_classes(snapshot: Snapshot, component: Component) -> set[str]:
    """Return the class and controller names that flags or variables, such as `--ingress-class`, assign to a proxy."""
    names: set[str] = set()
    for container in component.spec.containers or ():
        settings = container.flags | {variable.name: variable.value for variable in container.env or ()}
        names.update(value for key, value in settings.items() if _CLASS_SETTING.search(key))
    return names - {"", "true", "false"}


def _same_release(components: Sequence[Component], route_class: Object | None) -> list[Component]:
    """Return the components that were installed together with an IngressClass or GatewayClass."""
    release = route_class.labels.get(RELEASE_LABEL) if route_class is not None else None
    return [component for component in components if release and component.pod_labels.get(RELEASE_LABEL) == release]
