"""Entry into the cluster: one redundant gateway, no way around it, and protective policies on every route."""

from __future__ import annotations

from evenkeel.audit import redundancy
from evenkeel.audit.fixtures import EntryPoints, Expect, GatewayPolicies, Profile, control


@control(
    "ACC-07",
    "Every gateway has two Ready replicas on different nodes, and a disruption budget",
    severity="high",
    needs_nodes=True,
    live=True,
    cluster_wide=True,
    reason="All traffic from outside goes through the gateway: when it fails, no service can be reached.",
    remedy="Run two or more replicas, spread over nodes (topologySpreadConstraints), with a PodDisruptionBudget.",
)
def test_gateways_are_redundant(entries: EntryPoints, profile: Profile, expect: Expect) -> None:
    """Every ingress controller and gateway, in any namespace, must have at least `min_replicas` Ready pods on at least
    two nodes, and a PodDisruptionBudget that selects them. A DaemonSet needs no budget, because drains don't evict its
    pods. Gateways are recognised by the images and labels of ingress-nginx, Traefik, Kong, HAProxy, APISIX, Tyk, Envoy,
    Istio and others, by an Istio Gateway that selects them, or by the policy's `access.gateways`.
    """
    for workload in entries.gateways():
        redundancy.check_ready_pods(workload, workload.ready_pods, profile, expect)
        if workload.kind != "DaemonSet":
            redundancy.check_disruption_budget(workload, expect)


@control(
    "ACC-08",
    "The gateway is the only way into the cluster: no other Service or port is exposed",
    severity="medium",
    advice=True,
    cluster_wide=True,
    reason="Requests that bypass the gateway also bypass its authentication, rate limits, health checks and metrics.",
    remedy="Make it a ClusterIP Service and route to it from the gateway; or list it in the policy's access.entries.",
)
def test_only_the_gateway_is_exposed(entries: EntryPoints, expect: Expect) -> None:
    """Services of type NodePort or LoadBalancer, Services with external IPs, and hostPorts are findings, unless they
    lead to a gateway (as ACC-07 defines it) or are in the policy's `access.entries`. Without a gateway, a single
    exposed object is accepted as the entry point. If there are several, all are findings, because the audit can't tell
    which one is intended. DaemonSets on the host network (node agents) are skipped.
    """
    exposed = list(entries.bypassing_gateways())
    gateways = entries.gateways()
    names = {subject.reference for subject, _, _ in exposed}
    for gateway in gateways:
        expect(gateway, True)
    is_only_entry = not gateways and len(names) == 1
    if is_only_entry:
        expect.note(f"found no gateway: {min(names)} is assumed to be the entry point")
    detail = f"in addition to {gateways[0].reference}" if gateways else f"as one of {len(names)} ways into the cluster"
    for subject, path, value in exposed:
        expect(subject, is_only_entry, f"is exposed outside the cluster {detail}", path=path, value=value)


@control(
    "ACC-09",
    "Every route from outside has authentication, a rate limit, a timeout, retries and a circuit breaker",
    severity="medium",
    advice=True,
    cluster_wide=True,
    reason="Without these policies each service must protect itself, or an overload makes it fail.",
    remedy="Attach the gateway's policies or plugins to the route. Remove policies that you don't want, or that "
    "something else provides, from the policy's access.gateway_policies.",
)
def test_routes_have_gateway_policies(gateway_policies: GatewayPolicies, profile: Profile, expect: Expect) -> None:
    """This control checks every Ingress, HTTPRoute and GRPCRoute of a Gateway, VirtualService of an Istio gateway, and
    route of Traefik, Tyk and APISIX in scope. An annotation, middleware, plugin or policy of its gateway must provide
    each of the policy's `access.gateway_policies`. For circuit breaking, the mesh's outlier detection for all Services
    behind the route counts too. The configured values are not checked. An Ingress is unknown unless its class or
    annotations show that its controller is ingress-nginx, Traefik, Kong or HAProxy. A route whose policies are
    configured outside Kubernetes objects is unknown too.
    """
    for route, path, provided in gateway_policies.all():
        if provided is None:
            expect.uncertain(
                route,
                "can't check its traffic policies: "
                "its ingress controller is not recognized or is configured outside Kubernetes objects",
            )
        else:
            missing = [policy for policy in profile.access.gateway_policies if policy not in provided]
            message = f"its gateway has no {', no '.join(missing)} for this route"
            expect(route, not missing, message, path=path, value=sorted(provided))
