"""Detects the traffic policies that gateways apply to external routes, from each product's objects and annotations.

There are five policies: authentication, rate-limit, timeout, retry and circuit-breaking. To support a new product, add
it to `PRODUCT_BY_ANNOTATION_PREFIX` or write a function for it, and add its settings to `POLICY_SETTINGS`.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from functools import cached_property
from typing import Any

from evenkeel.audit.access.mesh import Mesh, destination_hosts
from evenkeel.kube.objects.base import CustomResource, Object
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.objects.gateway_api import GRPCRoute, HTTPRoute, Route, RouteRule
from evenkeel.kube.objects.gateways import (
    ApisixRoute,
    BackendTrafficPolicy,
    IngressRoute,
    KongClusterPlugin,
    KongPlugin,
    Middleware,
    SecurityPolicy,
    ServersTransport,
    TykApi,
)
from evenkeel.kube.objects.istio import (
    MESH_GATEWAY,
    AuthorizationPolicy,
    EnvoyFilter,
    RequestAuthentication,
    VirtualService,
)
from evenkeel.kube.objects.networking import Ingress, Service
from evenkeel.kube.snapshot.snapshot import View
from evenkeel.kube.snapshot.views.routes import Routes, is_mesh_route
from evenkeel.kube.unstructured import mapping, mappings

AUTHENTICATION_POLICY = "authentication"
RATE_LIMIT_POLICY = "rate-limit"
TIMEOUT_POLICY = "timeout"
RETRY_POLICY = "retry"
CIRCUIT_BREAKING_POLICY = "circuit-breaking"
POLICY_SETTINGS = {
    AUTHENTICATION_POLICY: (
        *("auth-url", "auth-type", "auth-tls-secret", "auth-secret", "global-auth-url"),  # ingress-nginx, HAProxy
        *("basicAuth", "digestAuth", "forwardAuth"),  # Traefik
        *("jwt", "oidc", "extAuth", "apiKeyAuth"),  # Envoy Gateway
        *("basic-auth", "forward-auth", "hmac-auth", "jwt-auth", "key-auth", "ldap-auth", "mtls-auth", "oauth2"),
        "openid-connect",
    ),
    RATE_LIMIT_POLICY: (
        *("limit-rps", "limit-rpm", "limit-connections", "rate-limit-requests"),
        *("rateLimit", "inFlightReq"),
        *("rate-limiting", "rate-limiting-advanced", "limit-count", "limit-req", "limit-conn"),
    ),
    TIMEOUT_POLICY: ("proxy-read-timeout", "timeout-server", "read-timeout", "connect-timeout", "timeout"),
    RETRY_POLICY: ("proxy-next-upstream", "proxy-next-upstream-tries", "retry-on", "retry", "retries"),
    CIRCUIT_BREAKING_POLICY: ("circuitBreaker", "upstream-policy", "api-breaker"),
}
"""The annotations, fields and plugins of all products that enable each policy."""
_POLICY_BY_SETTING = {
    setting: policy_name for policy_name, setting_names in POLICY_SETTINGS.items() for setting in setting_names
}
DISABLED_VALUES: tuple[object, ...] = (None, "", False, "off", "false", 0, {}, [])

KONG_PREFIX = "konghq.com/"
PRODUCT_BY_ANNOTATION_PREFIX = {
    "nginx.ingress.kubernetes.io/": "nginx",
    "traefik.ingress.kubernetes.io/": "traefik",
    KONG_PREFIX: "kong",
    "haproxy.org/": "haproxy",
    "haproxy-ingress.github.io/": "haproxy",
}
"""The ingress controller that reads the Ingress annotations with each prefix."""

PolicyNames = set[str]


def _enabled_policies(settings: Mapping[str, Any], prefix: str = "") -> PolicyNames:
    """Return the policies that `settings` enable, ignoring `prefix` in the keys."""
    names = (
        _POLICY_BY_SETTING.get(key.removeprefix(prefix))
        for key, value in settings.items()
        if value not in DISABLED_VALUES
    )
    return {policy_name for policy_name in names if policy_name is not None}


def _intersection(policy_sets: Iterable[PolicyNames]) -> PolicyNames:
    """Return the policies that are in all of the sets, or none if there are no sets."""
    sets = list(policy_sets)
    return set.intersection(*sets) if sets else set()


class GatewayPolicies(View):
    """The external routes, with the traffic policies that their gateways apply."""

    def all(self) -> Iterator[tuple[Object, str, PolicyNames | None]]:
        """Yield (route, field path, names of the enabled policies). The names are None for an unknown controller."""
        services_by_route = defaultdict(set)
        for target in Routes(self.snapshot, self.profile).targets():
            services_by_route[id(target.route)].add(target.service)
        for ingress in self.list_objects(Ingress):
            enabled = self._ingress_policies(ingress)
            service_policies = self._service_policies(services_by_route[id(ingress)])
            yield ingress, "metadata.annotations", None if enabled is None else enabled | service_policies
        for kind in (HTTPRoute, GRPCRoute):
            for route in self.list_objects(kind):
                if not is_mesh_route(route):
                    yield (
                        route,
                        "spec.rules",
                        self._gateway_api_policies(route) | self._service_policies(services_by_route[id(route)]),
                    )
        for virtual_service in self.list_objects(VirtualService):
            from_outside = any(gateway != MESH_GATEWAY for gateway in virtual_service.typed_spec.gateways or ())
            if from_outside and any(http_route.route for http_route in virtual_service.typed_spec.http or ()):
                yield virtual_service, "spec.http", self._istio_policies(virtual_service)
        for traefik in self.list_objects(IngressRoute):
            yield traefik, "spec", self._traefik_policies(traefik)
        for tyk in self.list_objects(TykApi):
            yield tyk, "spec", _tyk_policies(tyk.spec)
        for apisix in self.list_objects(ApisixRoute):
            yield apisix, "spec", _intersection(map(_apisix_policies, mappings(apisix.spec, "http")))

    def _ingress_policies(self, ingress: Ingress) -> PolicyNames | None:
        """Return the policies that the Ingress's controller applies, or None if the controller is unknown.

        The controller is recognized by the ingress class or, if there is no class, by the prefix of the annotations.
        Kong's annotations name plugins, and Traefik's name middlewares. Those of the other controllers are the settings
        themselves. For ingress-nginx, the settings in its ConfigMap count too.
        """
        annotations = ingress.annotations
        ingress_class = (ingress.spec.ingress_class_name or annotations.get("kubernetes.io/ingress.class", "")).lower()
        for prefix, product in PRODUCT_BY_ANNOTATION_PREFIX.items():
            settings = {key.removeprefix(prefix): value for key, value in annotations.items() if key.startswith(prefix)}
            if product in ingress_class or (settings and not ingress_class):
                break
        else:
            return None
        if product == "kong":
            return self._kong_plugin_policies(ingress.namespace, _split_names(settings.get("plugins", "")))
        if product == "traefik":
            names = {name.partition("@")[0] for name in _split_names(settings.get("router.middlewares", ""))}
            chain = [
                middleware for middleware in self.snapshot.list_objects(Middleware) if "-".join(middleware.key) in names
            ]
            return _middleware_policies(chain) | self._transport_policies(ingress.namespace)
        enabled = _enabled_policies(settings)
        for config in self.snapshot.list_objects(ConfigMap) if product == "nginx" else ():
            if config.labels.get("app.kubernetes.io/name") == "ingress-nginx":
                enabled |= _enabled_policies(config.data or {})
        return enabled

    def _service_policies(self, service_keys: Iterable[tuple[str, str]]) -> PolicyNames:
        """Return the policies that Kong annotations or the mesh apply to all of the Services."""
        policy_sets = []
        for namespace, name in service_keys:
            service = self.snapshot.get_object(Service, namespace, name)
            enabled = _enabled_policies(service.annotations, KONG_PREFIX) if service is not None else set()
            policy_sets.append(enabled | self._mesh_policies(f"{name}.{namespace}.svc.cluster.local"))
        return _intersection(policy_sets)

    @cached_property
    def _mesh(self) -> Mesh:
        return Mesh(self.snapshot, self.profile)

    def _mesh_policies(self, host: str) -> PolicyNames:
        policies = [rule.typed_spec.traffic_policy for rule in self._mesh.destination_rules(host)]
        return (
            {CIRCUIT_BREAKING_POLICY}
            if any(policy is not None and policy.outlier_detection is not None for policy in policies)
            else set()
        )

    def _gateway_api_policies(self, route: Route) -> PolicyNames:
        """Return the policies set in all rules of the route, or attached to it or its gateways."""
        enabled = _intersection(self._rule_policies(route.namespace, rule) for rule in route.spec.rules or ())
        enabled |= self._kong_plugin_policies(
            route.namespace, _split_names(route.annotations.get(f"{KONG_PREFIX}plugins", ""))
        )
        targets = {(route.kind, *route.key)}
        for parent in route.spec.parent_refs or ():
            targets.add((parent.kind, parent.namespace or route.namespace, parent.name))
        for product in (SecurityPolicy, BackendTrafficPolicy):
            for policy in self.snapshot.list_objects(product):
                enabled |= _enabled_policies(policy.spec) if _targets_any(policy, targets) else set()
        for kind in (RequestAuthentication, AuthorizationPolicy):
            enabled |= {
                AUTHENTICATION_POLICY for policy in self.snapshot.list_objects(kind) if _targets_any(policy, targets)
            }
        return enabled

    def _rule_policies(self, namespace: str, rule: RouteRule) -> PolicyNames:
        timeouts = rule.timeouts
        names = {f.extension_ref.name for f in rule.filters or () if f.extension_ref}
        enabled = {RETRY_POLICY} if rule.retry is not None else set()
        if timeouts is not None and (timeouts.request or timeouts.backend_request):
            enabled.add(TIMEOUT_POLICY)
        chain = [
            middleware
            for middleware in self.snapshot.list_objects(Middleware)
            if middleware.namespace == namespace and middleware.name in names
        ]
        return enabled | _middleware_policies(chain) | self._kong_plugin_policies(namespace, names)

    def _istio_policies(self, virtual_service: VirtualService) -> PolicyNames:
        """Return the policies set in all HTTP routes of the VirtualService, or by its gateways for all traffic.

        A RequestAuthentication, an AuthorizationPolicy or a rate-limiting EnvoyFilter counts if it is in the namespace
        of a gateway or in the mesh's root namespace. Circuit breaking counts if every destination has it.
        """
        http = [route for route in virtual_service.typed_spec.http or () if route.route]
        enabled = {TIMEOUT_POLICY} if all(route.timeout for route in http) else set()
        if all(route.retries is not None and (route.retries.attempts or 0) > 0 for route in http):
            enabled.add(RETRY_POLICY)
        gateways = [name for name in virtual_service.typed_spec.gateways or () if name != MESH_GATEWAY]
        namespaces = {name.rpartition("/")[0] or virtual_service.namespace for name in gateways}
        namespaces.add(self.profile.mesh.root_namespace)
        for kind in (RequestAuthentication, AuthorizationPolicy):
            enabled |= {
                AUTHENTICATION_POLICY for policy in self.snapshot.list_objects(kind) if policy.namespace in namespaces
            }
        if any(
            envoy_filter.namespace in namespaces and "ratelimit" in str(envoy_filter.spec).lower()
            for envoy_filter in self.snapshot.list_objects(EnvoyFilter)
        ):
            enabled.add(RATE_LIMIT_POLICY)
        return enabled | _intersection(map(self._mesh_policies, destination_hosts(virtual_service)))

    def _traefik_policies(self, route: IngressRoute) -> PolicyNames:
        """Return the policies that Traefik applies to all rules of the IngressRoute."""
        policy_sets = []
        for rule in mappings(route.spec, "routes"):
            middleware_keys = {
                (str(m.get("namespace") or route.namespace), str(m.get("name"))) for m in mappings(rule, "middlewares")
            }
            policy_sets.append(
                _middleware_policies(m for m in self.snapshot.list_objects(Middleware) if m.key in middleware_keys)
            )
        return _intersection(policy_sets) | self._transport_policies(route.namespace)

    def _transport_policies(self, namespace: str) -> PolicyNames:
        transports = [
            transport for transport in self.snapshot.list_objects(ServersTransport) if transport.namespace == namespace
        ]
        return {TIMEOUT_POLICY} if any(transport.spec.get("forwardingTimeouts") for transport in transports) else set()

    def _kong_plugin_policies(self, namespace: str, names: Iterable[str]) -> PolicyNames:
        """Return the policies that the named Kong plugins and the global ones enable."""
        plugin_names = set(names)
        plugins = [
            p.plugin
            for p in self.snapshot.list_objects(KongPlugin)
            if p.namespace == namespace and p.name in plugin_names
        ]
        cluster_plugins = self.snapshot.list_objects(KongClusterPlugin)
        plugins += [p.plugin for p in cluster_plugins if p.name in plugin_names or p.labels.get("global") == "true"]
        return _enabled_policies(dict.fromkeys(plugins, True))


def _split_names(listed: str) -> set[str]:
    return {name.strip() for name in listed.split(",")}


def _middleware_policies(chain: Iterable[Middleware]) -> PolicyNames:
    return set().union(*(_enabled_policies(middleware.spec) for middleware in chain))


def _targets_any(policy: CustomResource, objects: set[tuple[str, str, str]]) -> bool:
    targets = [mapping(policy.spec, "targetRef"), *mappings(policy.spec, "targetRefs")]
    return any(
        (str(target.get("kind")), str(target.get("namespace") or policy.namespace), str(target.get("name"))) in objects
        for target in targets
    )


def _tyk_policies(api: dict[str, Any]) -> PolicyNames:
    """Return the policies of a Tyk ApiDefinition. Timeouts and circuit breakers must be set in every version."""
    enabled = set() if api.get("use_keyless") else {AUTHENTICATION_POLICY}
    if not api.get("disable_rate_limit") and mapping(api, "global_rate_limit").get("rate") not in DISABLED_VALUES:
        enabled.add(RATE_LIMIT_POLICY)
    paths = [mapping(version, "extended_paths") for version in mapping(api, "version_data.versions").values()]
    for name, policy_name in (("hard_timeouts", TIMEOUT_POLICY), ("circuit_breakers", CIRCUIT_BREAKING_POLICY)):
        if paths and all(version_paths.get(name) for version_paths in paths):
            enabled.add(policy_name)
    return enabled


def _apisix_policies(rule: dict[str, Any]) -> PolicyNames:
    """Return the policies of one HTTP rule of an ApisixRoute."""
    enabled = _enabled_policies(
        {str(plugin.get("name")): plugin.get("enable", True) for plugin in mappings(rule, "plugins")}
    )
    if mapping(rule, "authentication").get("enable"):
        enabled.add(AUTHENTICATION_POLICY)
    if rule.get("timeout"):
        enabled.add(TIMEOUT_POLICY)
    return enabled
