"""Access to the API: through the load balancer, and only with credentials."""

from __future__ import annotations

import msgspec

from evenkeel.audit.fixtures import ControlPlane, Expect, Profile, Snapshot, control
from evenkeel.base.timing.durations import duration_s
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.kube.snapshot.views import balancers
from evenkeel.kube.snapshot.views.control_plane import API_SERVER, flag_values, flags, host_of
from evenkeel.kube.unstructured import mappings, parse_embedded_yaml, text

KUBECONFIG_SOURCES = (("kube-system", "kube-proxy", "kubeconfig.conf"), ("kube-public", "cluster-info", "kubeconfig"))
PUBLIC_PATHS = ("/healthz", "/livez", "/readyz", "/version")


@control(
    "SYS-04",
    "Clients of the API use the load balancer's address, not that of one control-plane node",
    severity="high",
    live=True,
    reason="A client that knows only one API server is cut off when that server fails, although others are running.",
    remedy="Set controlPlaneEndpoint to the load balancer's address, and write it into the ConfigMaps kube-proxy and "
    "cluster-info and into each worker's kubelet.conf.",
)
def test_clients_use_the_load_balancer(control_plane: ControlPlane, snapshot: Snapshot, expect: Expect) -> None:
    """The server in the kubeconfigs of the ConfigMaps kube-system/kube-proxy and kube-public/cluster-info must not be
    the address or name of a control-plane node. The API does not expose the workers' kubelet.conf files, and the report
    notes that. The result is unknown if neither ConfigMap holds a kubeconfig.
    """
    node_addresses = {address for node in control_plane.nodes for address in (*node.addresses, node.name)}
    for namespace, name, key in KUBECONFIG_SOURCES:
        config_map = snapshot.get_object(ConfigMap, namespace, name)
        if config_map is None:
            continue
        for kubeconfig in parse_embedded_yaml((config_map.data or {}).get(key, "")):
            for cluster in mappings(kubeconfig, "clusters"):
                server = text(cluster, "cluster.server")
                if not server:
                    continue
                host = host_of(server)
                message = f"points to {server}, the address of a single control-plane node"
                expect(config_map, host not in node_addresses, message, path=f"data[{key}]", value=server)
    if not expect.checked_counts:  # no server was checked above
        expect.unknown("found no kubeconfig in the ConfigMaps kube-proxy and cluster-info")
    expect.note("not checked: the kubelets' kubeconfigs, which are files on their nodes")


class AnonymousResponse(msgspec.Struct):
    """The response to an anonymous request. `shows` is the kind of the returned list, `metrics`, or empty."""

    status: int
    shows: str = ""


@control(
    "SYS-28",
    "Without credentials the API shows only health and version",
    severity="high",
    live=True,
    reason="Anyone who reaches the API server's port could read the cluster's objects, or even change them.",
    remedy="Remove bindings of system:anonymous and system:unauthenticated, or restrict anonymous requests to health "
    "paths with an AuthenticationConfiguration.",
)
def test_anonymous_requests_are_refused(snapshot: Snapshot, expect: Expect) -> None:
    """Anonymous requests for namespaces, Secrets, nodes, Deployments and metrics must be refused with 401 or 403. A
    response with data (a list or metrics) is a finding. Any other response, such as an error, is unknown. The health
    and version endpoints may be public.
    """
    try:
        responses = msgspec.convert(snapshot.evidence("anonymous"), dict[str, AnonymousResponse | int])
    except msgspec.ValidationError as error:
        raise Unreadable(f"can't decode the recorded responses to anonymous requests: {error}") from error
    for path, response in responses.items():
        if isinstance(response, int):  # snapshots of older versions have the status alone
            response = AnonymousResponse(response, "a response" if response == 200 else "")
        if path in PUBLIC_PATHS:
            continue
        if response.shows or response.status in (401, 403):
            message = f"{path} returns {response.shows} to requests without credentials"
            expect("API server", not response.shows, message, path=path, value=response.status)
        else:
            reason = (
                f"{path} returned status {response.status}, so it is unclear whether anonymous requests are allowed"
            )
            expect.uncertain("API server", reason)


@control(
    "SYS-29",
    "API servers write an audit log",
    severity="medium",
    advice=True,
    live=True,
    reason="Without an audit log nobody can tell who changed what before an outage.",
    remedy="Give every API server --audit-policy-file, and --audit-log-path or --audit-webhook-config-file.",
)
def test_audit_log(control_plane: ControlPlane, expect: Expect) -> None:
    """The command line of each API server names an audit policy, and a log file or a webhook to write to."""
    for pod in control_plane.pods(API_SERVER):
        pod_flags = flags(pod)
        expect(pod, pod_flags.get("audit-policy-file"), "has no audit policy", path="--audit-policy-file")
        destination = pod_flags.get("audit-log-path") or pod_flags.get("audit-webhook-config-file")
        expect(pod, destination, "writes no audit log", path="--audit-log-path")


@control(
    "SYS-31",
    "API servers shut down gracefully and spread their clients",
    severity="low",
    advice=True,
    live=True,
    reason="A server that stops at once breaks requests in flight; HTTP/2 clients never move to another server by "
    "themselves.",
    remedy="Set --shutdown-delay-duration (longer than the load balancer takes to notice) and --goaway-chance=.001.",
    source="Kubernetes: kube-apiserver",
)
def test_api_servers_shut_down_gracefully(control_plane: ControlPlane, expect: Expect) -> None:
    """Each API server must have a --shutdown-delay-duration above zero. If there is more than one server, each must
    also set --goaway-chance.
    """
    pods = control_plane.pods(API_SERVER)
    for pod in pods:
        pod_flags = flags(pod)
        delay = pod_flags.get("shutdown-delay-duration", "0s")
        message = f"stops without waiting for the load balancer to notice (--shutdown-delay-duration is {delay})"
        expect(pod, (duration_s(delay) or 0) > 0, message, path="--shutdown-delay-duration", value=delay)
        chance = pod_flags.get("goaway-chance", "0")
        message = (
            "never asks clients to reconnect (--goaway-chance is 0): "
            "after a restart, they stay on the other API servers"
        )
        expect(pod, len(pods) < 2 or float(chance) > 0, message, path="--goaway-chance", value=chance)


@control(
    "SYS-37",
    "API servers serve reads from their watch cache",
    severity="medium",
    advice=True,
    live=True,
    reason="Without the watch cache, lists and watches of all clients go to etcd and slow down its writes.",
    remedy="Remove --watch-cache=false, and sizes of 0 from --default-watch-cache-size and --watch-cache-sizes.",
)
def test_watch_cache_is_enabled(control_plane: ControlPlane, expect: Expect) -> None:
    """On each API server, --watch-cache must be absent or true, --default-watch-cache-size must not be 0, and no
    resource may have a size of 0 in --watch-cache-sizes.
    """
    for pod in control_plane.pods(API_SERVER):
        pod_flags = flags(pod)
        enabled = pod_flags.get("watch-cache", "true")
        expect(pod, enabled.lower() != "false", "the watch cache is off", path="--watch-cache", value=enabled)
        size = pod_flags.get("default-watch-cache-size", "100")
        expect(
            pod,
            size != "0",
            "the watch cache is off by default (--default-watch-cache-size is 0)",
            path="--default-watch-cache-size",
            value=size,
        )
        uncached = [entry.partition("#")[0] for entry in flag_values(pod, "watch-cache-sizes") if entry.endswith("#0")]
        expect(
            pod,
            not uncached,
            f"the watch cache is off for {', '.join(uncached)}",
            path="--watch-cache-sizes",
            value=uncached,
        )


@control(
    "SYS-32",
    "The load balancer in front of the API servers is redundant, and checks their health",
    severity="high",
    live=True,
    reason="All clients go through it: a single load balancer is a single point of failure, however many API servers "
    "there are.",
    remedy="Run two with a virtual IP address (kube-vip, or keepalived with HAProxy) that check GET /readyz. If it is "
    "outside the cluster, describe its redundancy in the policy's statements under SYS-32.",
)
def test_load_balancer_is_redundant(control_plane: ControlPlane, profile: Profile, expect: Expect) -> None:
    """If the load balancer runs as host-network pods in kube-system (kube-vip, HAProxy, keepalived, nginx-proxy), two
    or more must be Ready on different nodes. If it is outside the cluster and Evenkeel's cluster provider can inspect
    it, two or more machines must be powered on with their proxies running. Otherwise the result is unknown, unless the
    policy states how it is made redundant. The control is not applicable to a managed control plane.
    """
    control_plane.nodes  # noqa: B018 - ends the control as not applicable for a managed control plane
    in_cluster = balancers.in_cluster_balancers(control_plane.snapshot)
    for name, nodes in in_cluster.items():
        message = f"is Ready on {len(nodes)} node(s): {', '.join(nodes) or 'none'}; wanted at least 2"
        expect(f"balancer {name}", len(nodes) >= 2, message, path="pods.spec.nodeName", value=nodes)
    machine_count, serving = balancers.external_balancers(control_plane.snapshot)
    if machine_count:
        message = f"{len(serving)} of {machine_count} load balancers are running: {', '.join(serving) or 'none'}"
        expect("balancers outside the cluster", len(serving) >= 2, message, value=serving)
    elif not in_cluster:
        reason = (
            "no load balancer for the API servers runs in kube-system, and one outside the cluster can't be checked"
        )
        expect.attested("balancer", profile.statements.get("SYS-32"), reason)
