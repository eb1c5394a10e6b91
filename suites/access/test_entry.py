"""Entry into the cluster: one redundant gateway, no way around it, and what it does for every route."""

from __future__ import annotations

from evenkeel.audit import redundancy
from evenkeel.audit.nouns import Entries, Expect, GatewayPolicies, Profile, control


@control(
    "ACC-07",
    "Every gateway has two Ready replicas on different nodes, and a disruption budget",
    severity="high",
    live=True,
    cluster_wide=True,
    reason="All traffic from outside goes through the gateway: when it fails, no service can be reached.",
    remedy="Run two or more replicas, spread over nodes (topologySpreadConstraints), with a PodDisruptionBudget.",
    source="S4-6, S0-32",
)
def test_gateways_are_redundant(entries: Entries, profile: Profile, expect: Expect) -> None:
    """Ingress controllers and gateways in every namespace, recognised by the images and labels of ingress-nginx,
    Traefik, Kong, HAProxy, APISIX, Tyk, Envoy, Istio and others, by an Istio Gateway that selects them, or by the
    profile's `access.gateways`: their Ready pods are at least `min_replicas`, on at least `min_nodes_per_service`
    nodes, and a PodDisruptionBudget selects them. A DaemonSet needs no budget, since drains don't evict its pods.
    """
    for workload in entries.gateways():
        redundancy.ready(workload, workload.ready_pods, profile, expect)
        if workload.kind != "DaemonSet":
            redundancy.budgeted(workload, expect)


@control(
    "ACC-08",
    "The gateway is the only way into the cluster: no other Service or port is exposed",
    severity="medium",
    advice=True,
    cluster_wide=True,
    reason="Requests that bypass the gateway also bypass its authentication, rate limits, health checks and metrics.",
    remedy="Make it a ClusterIP Service and route to it from the gateway; or list it in the profile's access.entries.",
    source="S0-32, S4-4",
)
def test_one_entry(entries: Entries, expect: Expect) -> None:
    """Services of type NodePort or LoadBalancer or with external IPs, and hostPorts, are findings unless they lead to a
    gateway (as ACC-07 defines it) or are in the profile's `access.entries`. Without a gateway one of them may be the
    entry: a single one is accepted, and of several all are findings, since the audit can't tell which one it should be.
    Metrics ports and DaemonSets on the host network (node agents) are left out.
    """
    exposed, gateways = list(entries.exposed()), entries.gateways()
    names = {subject.reference for subject, _, _ in exposed}
    for gateway in gateways:
        expect(gateway, True)
    alone = not gateways and len(names) == 1
    if alone:
        expect.note(f"found no gateway: {min(names)} is taken for the entry")
    beside = f"in addition to {gateways[0].reference}" if gateways else f"as one of {len(names)} ways into the cluster"
    for subject, path, value in exposed:
        expect(subject, alone, f"is exposed {beside}", path=path, value=value)


@control(
    "ACC-09",
    "Every route from outside has authentication, a rate limit, a timeout, retries and a circuit breaker",
    severity="medium",
    advice=True,
    cluster_wide=True,
    reason="Without these policies each service must protect itself, or an overload makes it fail.",
    remedy="Attach the gateway's policies or plugins to the route. Remove policies that you don't want, or that "
    "something else provides, from the profile's access.gateway_policies.",
    source="S0-33, S4-4, S4-22, S4-24",
)
def test_gateway_policies(gateway_policies: GatewayPolicies, profile: Profile, expect: Expect) -> None:
    """Each Ingress, each HTTPRoute and GRPCRoute of a Gateway, each VirtualService of Istio's gateways, and each route
    of Traefik, Tyk and APISIX in scope: for each of the profile's `access.gateway_policies` an annotation, middleware,
    plugin or policy of its gateway provides it; for circuit breaking the mesh's outlier detection for all Services
    behind the route counts too. Whether the values are good is not checked. An Ingress is unknown if its class and
    annotations don't show that its controller is ingress-nginx, Traefik, Kong or HAProxy; so is a route whose policies
    are configured outside of Kubernetes objects.
    """
    for route, path, done in gateway_policies.all():
        if done is None:
            expect.uncertain(route, "the policies of its ingress controller can't be read")
        else:
            missing = [duty for duty in profile.access.gateway_policies if duty not in done]
            message = f"its gateway has no {', no '.join(missing)} for it"
            expect(route, not missing, message, path=path, value=sorted(done))
