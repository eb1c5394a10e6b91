"""Mesh objects and admission webhooks give edges only where they show a real call."""

from __future__ import annotations

from evenkeel.model.dependencies.detectors.webhooks import MAX_WORKLOADS_PER_WEBHOOK
from tests.model.dependencies.objects import Manifest, deployment, edges, manifest, service

CART = [service("cart"), deployment("cart")]


def virtual_service(*destinations: str) -> Manifest:
    split = [{"destination": {"host": host}} for host in destinations]
    return manifest(
        "VirtualService", "web", spec={"hosts": ["web"], "http": [{"route": split, "mirror": {"host": "copy"}}]}
    )


def policy(account: str, **spec: object) -> Manifest:
    rules = [{"from": [{"source": {"principals": [f"cluster.local/ns/shop/sa/{account}"]}}]}]
    return manifest(
        "AuthorizationPolicy", "cart", spec={"selector": {"matchLabels": {"app": "cart"}}, "rules": rules, **spec}
    )


def webhook(**fields: object) -> Manifest:
    rules = [{"apiGroups": [""], "resources": ["pods"], "operations": ["CREATE"]}]
    client = {"service": {"namespace": "shop", "name": "cart"}}
    return manifest(
        "MutatingWebhookConfiguration", "inject", webhooks=[{"clientConfig": client, "rules": rules, **fields}]
    )


def test_a_service_needs_those_that_the_mesh_sends_its_requests_to() -> None:
    services = [service(name) for name in ("web", "next", "copy")]
    assert edges(*services, virtual_service("web")) == set()
    assert edges(*services, virtual_service("next")) == {"web -> next hard"}
    assert edges(*services, virtual_service("web", "next.shop.svc.cluster.local")) == {"web -> next inferred"}


def test_an_http_route_of_a_mesh_redirects_its_parent() -> None:
    spec = {"parentRefs": [{"kind": "Service", "name": "web"}], "rules": [{"backendRefs": [{"name": "cart"}]}]}
    assert edges(service("web"), *CART, manifest("HTTPRoute", "web", spec=spec)) == {"web -> cart hard"}


def test_only_a_sidecar_for_particular_workloads_and_hosts_shows_a_call() -> None:
    egress = [{"hosts": ["istio-system/*", "./cart.shop.svc.cluster.local"]}]
    selected = manifest("Sidecar", "web", spec={"workloadSelector": {"labels": {"app": "web"}}, "egress": egress})
    assert edges(*CART, deployment("web"), selected) == {"web -> cart inferred"}
    assert edges(*CART, deployment("web"), manifest("Sidecar", "all", spec={"egress": egress})) == set()


def test_only_an_allowed_service_account_of_its_own_shows_a_call() -> None:
    objects = [*CART, deployment("web", pod={"serviceAccountName": "web"}), deployment("other")]
    assert edges(*objects, policy("web")) == {"web -> cart inferred"}
    assert edges(*objects, policy("web", action="DENY")) == set()
    assert edges(*objects, policy("default")) == set()


def test_a_workload_needs_its_external_authorizer() -> None:
    mesh = "extensionProviders:\n- {name: login, envoyExtAuthzGrpc: {service: login.auth.svc.cluster.local}}"
    objects = [*CART, service("auth/login"), manifest("ConfigMap", "istio-system/istio", data={"mesh": mesh})]
    assert edges(*objects, policy("web", action="CUSTOM", provider={"name": "login"})) == {"cart -> login inferred"}


def test_a_service_needs_the_waypoint_of_its_namespace_unless_it_opts_out() -> None:
    namespace = manifest("Namespace", "shop", {"labels": {"istio.io/use-waypoint": "waypoint"}})
    waypoint = deployment("waypoint", labels={"gateway.networking.k8s.io/gateway-name": "waypoint"})
    direct = service("web", metadata={"labels": {"istio.io/use-waypoint": "none"}})
    assert edges(*CART, namespace, waypoint, direct) == {"cart -> waypoint hard"}


def test_a_webhook_that_fails_closed_is_a_soft_dependency() -> None:
    objects = [*CART, deployment("web")]
    assert edges(*objects, webhook()) == {"web -> cart soft"}
    assert edges(*objects, webhook(failurePolicy="Ignore")) == set()
    assert edges(*objects, webhook(objectSelector={"matchLabels": {"inject": "yes"}})) == set()


def test_a_webhook_for_very_many_workloads_has_no_edges() -> None:
    workloads = [deployment(f"web-{number}") for number in range(MAX_WORKLOADS_PER_WEBHOOK + 1)]
    assert edges(*CART, *workloads, webhook()) == set()
