"""Checks that a caller's node has an endpoint of the Service, if the Service keeps requests on that node.

A `Break` is a problem that makes requests fail even without a disruption.
"""

from __future__ import annotations

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.kube.objects.pod import PodSpec
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.services import pods_behind
from evenkeel.model.dependencies.inventory import inventory_of
from evenkeel.model.reachability.peers import pods_of
from evenkeel.model.reachability.request import Break, Certainty, Origin, Request


def check_request(snapshot: Snapshot, request: Request) -> list[Break]:
    """Return the break if pods of a caller run on nodes without an endpoint, under internalTrafficPolicy Local.

    Source: Kubernetes documentation, "Service Internal Traffic Policy".
    """
    service = request.service
    if service.spec.internal_traffic_policy != "Local" or request.origin is not Origin.CALLER or service.headless:
        return []
    if not snapshot.live:
        return _check_manifests(snapshot, request)
    covered = {pod.spec.node_name for pod in snapshot.derive(pods_behind, service) if pod.ready}
    nodes = [pod.spec.node_name for pod in pods_of(snapshot, request.clients[0]) if pod.ready]
    stranded = sum(node not in covered for node in nodes)
    if not (covered and stranded):
        return []
    return [
        Break(
            subject=service,
            code=CauseCode.NO_LOCAL_ENDPOINT,
            control="ACC-04",
            what=f"has internalTrafficPolicy Local, and no endpoint on the nodes of {stranded} of the {len(nodes)} "
            f"pods of {request.source}",
            summary=f"{service.reference} has no endpoint on the caller's node",
            remedy="Use trafficDistribution PreferSameNode instead, or run a pod on every node",
            certainty=Certainty.CERTAIN if request.certain else Certainty.LIKELY,
            partial=stranded < len(nodes),
        )
    ]


def _check_manifests(snapshot: Snapshot, request: Request) -> list[Break]:
    """Return a possible break unless a DaemonSet behind the Service covers all nodes that the caller may run on."""
    caller = request.clients[0]
    servers = snapshot.derive(inventory_of).behind(request.service)
    if not servers or any(
        server.object.kind == "DaemonSet" and _covers(server.spec, caller.spec) for server in servers
    ):
        return []
    return [
        Break(
            subject=request.service,
            code=CauseCode.NO_LOCAL_ENDPOINT,
            control="ACC-04",
            what=f"has internalTrafficPolicy Local, and may have no endpoint on the nodes of {request.source}",
            certainty=Certainty.POSSIBLE,
        )
    ]


def _covers(daemon: PodSpec, caller: PodSpec) -> bool:
    """Return whether the DaemonSet's node selector and required affinity are sure to allow all the caller's nodes."""
    # Nearly every node runs Linux, so that selector excludes none.
    selected = {"kubernetes.io/os": "linux", **(caller.node_selector or {})}
    daemon_affinity, caller_affinity = (
        spec.affinity.node_affinity and spec.affinity.node_affinity.required for spec in (daemon, caller)
    )
    return (daemon.node_selector or {}).items() <= selected.items() and daemon_affinity in (None, caller_affinity)
