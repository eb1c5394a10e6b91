"""Deploys Alertmanager. All members receive each alert, and if the first one sends no notification, the next does."""

from __future__ import annotations

from evenkeel.kube.clusters.systems import ApiPermission, LeaderProbe, SystemAccess
from evenkeel.kube.rest import RestError
from evenkeel.lab.artifacts.extras import haproxy, packages
from evenkeel.lab.systems.system import LeaderElectedSystem

_STATUS = "api/v2/status"


def require_settled(access: SystemAccess) -> None:
    """Check that gossip has settled on all members. Until then, a new member sends no notifications.

    Raises:
        RestError: A member has not settled, or none responds.
    """
    members = access.pod_responses(access.pods("alertmanager"), 9093, _STATUS)
    statuses = [member["cluster"]["status"] for member in members]
    if set(statuses) != {"ready"}:
        raise RestError(
            f"not all Alertmanager replicas have joined their cluster: {', '.join(statuses) or 'none responds'}"
        )


def leader(access: SystemAccess) -> str:
    """Return the pod that notifies first. Members take turns in the order of the random names they choose at start.

    Raises:
        RestError: No member knows its peers.
    """
    pods = access.pods("alertmanager")
    for member in access.pod_responses(pods, 9093, _STATUS):
        if peers := member["cluster"].get("peers"):
            first = min(peers, key=lambda peer: peer["name"])["address"].rpartition(":")[0]
            return next((pod.name for pod in pods if pod.status.pod_ip == first), "")
    raise RestError("no Alertmanager replica reports any peers; retry when its pods are Ready")


def probe(access: SystemAccess) -> LeaderProbe:
    """Return a probe of the status API, which any member can serve, even one that has just started."""
    return LeaderProbe(f"http://{access.address(SYSTEM.node_port)}/{_STATUS}", expect='"versionInfo"')


SYSTEM = LeaderElectedSystem(
    name="alertmanager",
    title="Alertmanager ×3",
    purpose="alerts",
    images=(
        packages.image("docker.io/prom/alertmanager:v0.25.0", ["prometheus-alertmanager"], user=("alertmanager", 1000)),
        haproxy.IMAGE,
    ),
    node_port=30108,
    url="http://{address}",
    leader=leader,
    probe=probe,
    permissions=(ApiPermission("get", "pods/proxy"),),
    post_deploy=require_settled,
)
