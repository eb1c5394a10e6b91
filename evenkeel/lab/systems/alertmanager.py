"""Alertmanager. Each member gets every alert. One sends the notification; if it does not, the next one does."""

from __future__ import annotations

from evenkeel.kube.rest import RestError
from evenkeel.lab.artifacts.extras import haproxy, packages
from evenkeel.lab.systems.system import Led, Place, Right, probed
from evenkeel.prober.config import Target

_STATUS = "api/v2/status"


def settled(place: Place) -> None:
    """A new member notifies nobody until it has seen for some seconds that no others come."""
    members = place.answers(place.pods("alertmanager"), 9093, _STATUS)
    said = [member["cluster"]["status"] for member in members]
    if set(said) != {"ready"}:
        raise RestError(f"not all members of Alertmanager have settled: {', '.join(said) or 'none answers'}")


def leader(place: Place) -> str:
    """The member that notifies first: the members take turns in the order of their names, which they draw at their
    start."""
    pods = place.pods("alertmanager")
    for member in place.answers(pods, 9093, _STATUS):
        if peers := member["cluster"].get("peers"):
            first = min(peers, key=lambda peer: peer["name"])["address"].rpartition(":")[0]
            return next((pod.name for pod in pods if pod.status.pod_ip == first), "")
    raise RestError("no member of Alertmanager knows the others")


def probe(place: Place) -> Target:
    """Any member can answer, also one that has just started."""
    return probed("alertmanager", f"http://{place.address(SYSTEM.node_port)}/{_STATUS}", expect='"versionInfo"')


SYSTEM = Led(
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
    rights=(Right("get", "pods/proxy"),),
    once_ready=settled,
)
