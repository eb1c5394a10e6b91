"""Redis with Sentinel. Two proxies send clients to the member that leads."""

from __future__ import annotations

import re

from evenkeel.kube.rest import RestError
from evenkeel.lab.artifacts.extras import haproxy, packages
from evenkeel.lab.systems.system import LABEL, Led, Place, Right, probed
from evenkeel.prober.config import Target

IMAGE = packages.image(
    "docker.io/library/redis:7",
    ["redis-server", "redis-sentinel", "redis-tools", "mawk"],
    user=("redis", 999),
    links={"/usr/bin/awk": "mawk"},
)
_SENTINELS = 30107  # node port
_ADDRESS = re.compile(r"\$\d+\r\n([\d.]+)\r")  # a text in Redis' protocol, after its length


def leader(place: Place) -> str:
    """Each Sentinel knows the address of the leader's own Service, which is named after its pod."""
    who = f"AUTH {place.secret('redis')}\r\nSENTINEL get-master-addr-by-name main\r\n"
    found = _ADDRESS.search(place.asked(_SENTINELS, who))
    if found is None:
        raise RestError("no Sentinel knows a leader of Redis")
    members = place.rest.get(place.path("services"), dict, {"labelSelector": f"{LABEL}=redis"})["items"]
    return next((one["metadata"]["name"] for one in members if one["spec"]["clusterIP"] == found[1]), "")


def probe(place: Place) -> Target:
    body = f"AUTH {place.secret('redis')}\r\nSET evenkeel {{seq}}\r\nQUIT\r\n"
    return probed("redis", f"tcp://{place.address(SYSTEM.node_port)}", body=body, expect="+OK\r\n+OK\r\n+OK")


SYSTEM = Led(
    name="redis",
    title="Redis ×3 with Sentinel",
    purpose="cache",
    images=(IMAGE, haproxy.IMAGE),
    node_port=30101,
    url="redis://:{password}@{address}/0",
    keeps="?wait=1",
    leader=leader,
    probe=probe,
    rights=(Right("get", "secrets", "redis"), Right("list", "services")),
    secrets=("password",),
)
