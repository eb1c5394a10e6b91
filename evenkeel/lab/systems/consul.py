"""Consul's servers, as a service registry and key-value store."""

from __future__ import annotations

import json

from evenkeel.artifacts.conda import Package
from evenkeel.kube.clusters.systems import LeaderProbe, SystemAccess
from evenkeel.lab.artifacts.extras import program
from evenkeel.lab.systems.system import LeaderElectedSystem

PACKAGE = Package(
    name="consul", version="1.7.3", sha256="5c607f76479bf0f838ab7af294e2c8c8bc84cb7a0eb8f04ea86903642712a116"
)


def leader(access: SystemAccess) -> str:
    """Return the leader's pod name, which is also its node name in Consul.

    Raises:
        RestError: The responding server cannot reach a leader.
    """
    servers = json.loads(access.http(SYSTEM.node_port, "v1/operator/raft/configuration"))["Servers"]
    return next((server["Node"] for server in servers if server["Leader"]), "")


def probe(access: SystemAccess) -> LeaderProbe:
    """Return a probe that writes a key, which Consul acknowledges only once a majority has it."""
    url = f"http://{access.address(SYSTEM.node_port)}/v1/kv/evenkeel/probe"
    return LeaderProbe(url, method="PUT", body="1", expect="true")


SYSTEM = LeaderElectedSystem(
    name="consul",
    title="Consul ×3",
    purpose="registry",
    images=(program.from_conda(f"docker.io/hashicorp/consul:{PACKAGE.version}", PACKAGE, "consul"),),
    node_port=30096,
    url="http://{address}",
    leader=leader,
    probe=probe,
)
