"""Redis with Sentinel. Two proxies route clients to the leader."""

from __future__ import annotations

import re

from evenkeel.kube.clusters.systems import LABEL, ApiPermission, LeaderProbe, SystemAccess
from evenkeel.kube.rest import RestError
from evenkeel.lab.artifacts.extras import haproxy, packages
from evenkeel.lab.systems.system import LeaderElectedSystem

IMAGE = packages.image(
    "docker.io/library/redis:7",
    ["redis-server", "redis-sentinel", "redis-tools", "mawk"],
    user=("redis", 999),
    links={"/usr/bin/awk": "mawk"},
)
_SENTINEL_PORT = 30107  # node port
_ADDRESS = re.compile(r"\$\d+\r\n([\d.]+)\r")  # a bulk string in the Redis protocol


def leader(access: SystemAccess) -> str:
    """Return the leader's pod name. Sentinel reports the address of the Service that is named after that pod.

    Raises:
        RestError: No Sentinel knows a leader.
    """
    request = f"AUTH {access.secret('redis')}\r\nSENTINEL get-master-addr-by-name main\r\n"
    match = _ADDRESS.search(access.tcp_request(_SENTINEL_PORT, request))
    if match is None:
        raise RestError("no Sentinel reports a Redis primary; retry after the failover")
    services = access.rest.get(access.path("services"), dict, {"labelSelector": f"{LABEL}=redis"})["items"]
    return next((service["metadata"]["name"] for service in services if service["spec"]["clusterIP"] == match[1]), "")


def probe(access: SystemAccess) -> LeaderProbe:
    """Return a probe that writes a key, which only the leader accepts."""
    body = f"AUTH {access.secret('redis')}\r\nSET evenkeel {{seq}}\r\nQUIT\r\n"
    return LeaderProbe(f"tcp://{access.address(SYSTEM.node_port)}", body=body, expect="+OK\r\n+OK\r\n+OK")


SYSTEM = LeaderElectedSystem(
    name="redis",
    title="Redis ×3 with Sentinel",
    purpose="cache",
    images=(IMAGE, haproxy.IMAGE),
    node_port=30101,
    url="redis://:{password}@{address}/0",
    write_check_suffix="?wait=1",
    leader=leader,
    probe=probe,
    permissions=(ApiPermission("get", "secrets", "redis"), ApiPermission("list", "services")),
    secrets=("password",),
)
