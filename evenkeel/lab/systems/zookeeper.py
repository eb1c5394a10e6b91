"""ZooKeeper: a registry, or a configuration center."""

from __future__ import annotations

from pathlib import Path

from evenkeel.kube.rest import RestError
from evenkeel.lab.artifacts import java
from evenkeel.lab.artifacts.extras import packages
from evenkeel.lab.systems.system import Led, Place, Right, probed
from evenkeel.prober.config import Target


def _prepare(root: Path) -> None:
    """The command that the released image has, with the variables that it knows."""
    java.link(root)
    server = root / "usr/bin/zkServer.sh"
    jars = ":".join(f"/usr/share/java/{name}.jar" for name in ("zookeeper", "slf4j-simple", "servlet-api"))
    main = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
    server.write_text(f'#!/bin/sh\nexec java $JVMFLAGS -cp {jars} {main} "$ZOOCFGDIR/zoo.cfg"\n')
    server.chmod(0o755)


IMAGE = packages.image(
    "docker.io/library/zookeeper:3.8",
    ["libzookeeper-java", java.RUNTIME],
    user=("zookeeper", 1000),
    prepare=_prepare,
)


def leader(place: Place) -> str:
    """Each member knows the number of the one that leads."""
    for said in place.answers(place.pods("zookeeper"), 8080, "commands/leader"):
        if number := said.get("leader_id"):  # in the configuration; 0: there is none
            return f"zookeeper-{number - 1}"
    raise RestError("no member of ZooKeeper knows a leader")


def probe(place: Place) -> Target:
    """A member without a majority answers that it is not serving."""
    return probed("zookeeper", f"tcp://{place.address(SYSTEM.node_port)}", body="srvr", expect="Mode: ")


SYSTEM = Led(
    name="zookeeper",
    title="ZooKeeper ×3",
    purpose="registry",
    images=(IMAGE,),
    node_port=30106,
    url="zookeeper://{address}",
    leader=leader,
    probe=probe,
    rights=(Right("get", "pods/proxy"),),
)
