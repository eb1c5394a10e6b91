"""ZooKeeper as a service registry or configuration store."""

from __future__ import annotations

from pathlib import Path

from evenkeel.kube.clusters.systems import ApiPermission, LeaderProbe, SystemAccess
from evenkeel.kube.rest import RestError
from evenkeel.lab.artifacts import java
from evenkeel.lab.artifacts.extras import packages
from evenkeel.lab.systems.system import LeaderElectedSystem


def _prepare(root: Path) -> None:
    """Add the start script that the official image has, which honours JVMFLAGS and ZOOCFGDIR."""
    java.link_java(root)
    server = root / "usr/bin/zkServer.sh"
    jars = ":".join(f"/usr/share/java/{name}.jar" for name in ("zookeeper", "slf4j-simple", "servlet-api"))
    main = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
    server.write_text(f'#!/bin/sh\nexec java $JVMFLAGS -cp {jars} {main} "$ZOOCFGDIR/zoo.cfg"\n')
    server.chmod(0o755)


IMAGE = packages.image(
    "docker.io/library/zookeeper:3.8",
    ["libzookeeper-java", java.JRE_PACKAGE],
    user=("zookeeper", 1000),
    prepare=_prepare,
)


def leader(access: SystemAccess) -> str:
    """Return the leader's pod name, from the leader id that the members report.

    Raises:
        RestError: No member knows a leader.
    """
    for response in access.pod_responses(access.pods("zookeeper"), 8080, "commands/leader"):
        if leader_id := response.get("leader_id"):  # the server id in the configuration; 0 without a leader
            return f"zookeeper-{leader_id - 1}"
    raise RestError("no ZooKeeper member reports a leader; retry after the election")


def probe(access: SystemAccess) -> LeaderProbe:
    """Return a probe with the `srvr` command, which fails on a member without a quorum."""
    return LeaderProbe(f"tcp://{access.address(SYSTEM.node_port)}", body="srvr", expect="Mode: ")


SYSTEM = LeaderElectedSystem(
    name="zookeeper",
    title="ZooKeeper ×3",
    purpose="registry",
    images=(IMAGE,),
    node_port=30106,
    url="zookeeper://{address}",
    leader=leader,
    probe=probe,
    permissions=(ApiPermission("get", "pods/proxy"),),
)
