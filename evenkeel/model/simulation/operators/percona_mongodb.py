"""Percona Server for MongoDB: replica sets that each need a majority, and with sharding, routers that need them all.

A replica set with voters outside its StatefulSet (an arbiter, hidden or external members) is not modelled.

Source: Percona Operator for MongoDB documentation, "Design overview" and "MongoDB sharding".
"""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.kube import unstructured
from evenkeel.kube.objects.base import CustomResource
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.model.simulation import operands
from evenkeel.model.simulation.adapters import Operator, ResourceKind
from evenkeel.model.simulation.controllers.statefulset import StatefulSetController
from evenkeel.model.simulation.elections import LeaderElection
from evenkeel.model.simulation.model import Owner
from evenkeel.model.simulation.operands import Manifest, Operands
from evenkeel.model.simulation.operators import _percona
from evenkeel.model.software.catalogue import ELECTIONS

PRODUCT = "percona-server-mongodb"
PORT = 27017
REPLICA_SET_LABEL = "app.kubernetes.io/replset"
DATA_COMPONENTS = ("mongod", "cfg")


class PerconaMongoDB(StatefulSetController):
    """Manages one replica set, or the routers, of a PerconaServerMongoDB."""

    def election(self, owner: Owner) -> LeaderElection | None:
        if operands.component(owner) not in DATA_COMPONENTS or owner.replicas < 2:
            return None
        name = owner.pods[0].info.labels.get(REPLICA_SET_LABEL, "")
        _require_own_voters(name, _replica_sets(owner.resource_spec).get(name, {}))
        return LeaderElection(ELECTIONS["mongodb"], ELECTIONS["mongodb"].default_timeout_s, owner.replicas)

    def needs(self, owner: Owner, other: Owner) -> bool:
        return operands.component(owner) == "mongos" and operands.component(other) in DATA_COMPONENTS


def _is_sharded(spec: Manifest) -> bool:
    return unstructured.text(spec, "sharding.enabled") == "true"


def _replica_sets(spec: Manifest) -> dict[str, Manifest]:
    shards = {unstructured.text(section, "name"): section for section in unstructured.mappings(spec, "replsets")}
    return shards | ({"cfg": unstructured.mapping(spec, "sharding.configsvrReplSet")} if _is_sharded(spec) else {})


def _require_own_voters(name: str, section: Manifest) -> None:
    enabled = (unstructured.text(section, f"{kind}.enabled") for kind in ("arbiter", "hidden"))
    if "true" in enabled or section.get("externalNodes"):
        raise Unreadable(f"replica set {name} has an arbiter, hidden or external members, which are not modelled")


def _describe(cluster: CustomResource, snapshot: Snapshot) -> Iterator[Manifest]:
    if unstructured.text(cluster.spec, "pause") == "true":
        return
    if not unstructured.mappings(cluster.spec, "replsets"):
        raise Unreadable(f"{cluster.reference} has no replica set")
    for name, section in _replica_sets(cluster.spec).items():
        _require_own_voters(name, section)
        _percona.require_safe_size(cluster, operands.count(section, "size"), "unsafeFlags.replsetSize")
        labels = _percona.labels(cluster, PRODUCT, "cfg" if name == "cfg" else "mongod") | {REPLICA_SET_LABEL: name}
        yield from _percona.component(cluster, section, f"-{name}", labels, PORT)
        yield operands.service(cluster, f"-{name}", labels, PORT, headless=True)
    if _is_sharded(cluster.spec):
        labels = _percona.labels(cluster, PRODUCT, "mongos")
        yield from _percona.component(
            cluster, unstructured.mapping(cluster.spec, "sharding.mongos"), "-mongos", labels, PORT
        )
        yield operands.service(cluster, "-mongos", labels, PORT)


OPERATOR = Operator(
    "Percona Operator for MongoDB",
    [
        ResourceKind(
            "psmdb.percona.com", "PerconaServerMongoDB", PerconaMongoDB(), Operands(_describe), ("{}-rs0", "{}-mongos")
        )
    ],
)
