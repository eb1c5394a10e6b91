"""Tests DNS and Service routing from within a pod of the application.

The pod is reached through the API server's proxy and must serve /dial as agnhost's netexec does. It resolves the name
with its container's resolver, and connects to the ClusterIP through its node's rules.
"""

from __future__ import annotations

from collections.abc import Mapping
from urllib.parse import urlencode

from evenkeel.chaos.clients.probes.api_server import api_probe
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.victim import NoVictimError
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.safety.preflight import APP_NAMESPACE, Permission
from evenkeel.kube.rest import RestError, resource_path

DIAL_QUERY: Mapping[str, str | int] = {
    "host": "kubernetes.default.svc",  # every cluster has this name
    "port": 443,
    "protocol": "http",
    "request": "hostname",
    "tries": 1,
}
DIAL_TIMEOUT_S = 2.0
PERMISSION = Permission("get", "pods/proxy", "", APP_NAMESPACE)


def resolves(context: ExperimentContext, dial_path: str = "") -> bool:
    """Return whether a pod of the application, by default the first Ready one, can resolve a name now.

    Raises:
        RestError: No pod could be reached.
    """
    try:
        context.rest.request("GET", dial_path or _dial_path(context, ""), DIAL_QUERY, timeout_s=DIAL_TIMEOUT_S)
    except RestError as error:
        if "lookup" in str(error) or "timed out" in str(error):
            return False  # the name lookup has failed or hung, which counts as a DNS failure
        raise
    return True


def require_baseline(context: ExperimentContext) -> None:
    try:
        resolved = resolves(context)
    except RestError as error:
        raise NoVictimError(
            f"cannot measure DNS inside the cluster: {context.app} does not serve the /dial endpoint of the "
            f"Kubernetes test image (`agnhost netexec`) ({error}); name an application that does with --app"
        ) from error
    if not resolved:
        raise NoVictimError(f"{DIAL_QUERY['host']} does not resolve even before the fault; fix DNS first")


def dns_probes(context: ExperimentContext, node: str = "") -> list[Probe]:
    """Return the probe `names`, for which a pod of the application keeps resolving a name.

    The pod is on `node` if one is given. The list is empty if no pod can be reached, or if Evenkeel's in-cluster
    clients already probe DNS.
    """
    if "dns" in context.internal_routes:
        return []
    try:
        path = _dial_path(context, node)
        resolves(context, path)  # only whether the pod can be reached matters here
    except RestError:
        return []
    path = f"{path}?{urlencode(DIAL_QUERY)}"
    interval_s = context.cluster.costly_probe_interval_s
    return [api_probe(context, path, name="names", kind="dns", reuse=True, interval_s=interval_s)]


def _dial_path(context: ExperimentContext, node: str) -> str:
    pods = [pod for pod in context.app_pods() if pod.ready and node in ("", pod.spec.node_name)]
    if not pods:
        raise RestError(f"{context.app} has no Ready pod{f' on {node}' if node else ''}")
    first = min(pods, key=lambda pod: pod.name)
    return resource_path("pods", first.namespace, first.name, "proxy", "dial")
