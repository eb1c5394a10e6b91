"""Percona XtraDB Cluster: Galera members that need a majority, behind a proxy that sends all writes to one of them.

Source: Percona Operator for MySQL documentation, "Design overview" and "Configuring Load Balancing with HAProxy".
"""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.kube import unstructured
from evenkeel.kube.objects.base import CustomResource
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.simulation import operands
from evenkeel.model.simulation.adapters import Operator, ResourceKind
from evenkeel.model.simulation.controllers.statefulset import StatefulSetController
from evenkeel.model.simulation.elections import LeaderElection
from evenkeel.model.simulation.model import Owner
from evenkeel.model.simulation.operands import Manifest, Operands
from evenkeel.model.simulation.operators import _percona
from evenkeel.model.software.catalogue import ELECTIONS

PRODUCT = "percona-xtradb-cluster"
PORT = 3306
PROXY_SERVICES = {"haproxy": ("-haproxy", "-haproxy-replicas"), "proxysql": ("-proxysql",)}
HAPROXY_DETECTION_S = 20.0
"""The longest time until HAProxy gives up on the writer: by default, two failed checks that are 10 s apart."""


class XtraDBCluster(StatefulSetController):
    """Manages the members or the proxies of a PerconaXtraDBCluster."""

    def election(self, owner: Owner) -> LeaderElection | None:
        if operands.component(owner) != "pxc" or owner.replicas < 2:
            return None
        galera = ELECTIONS["galera"]
        has_haproxy = _is_enabled(owner.resource_spec, "haproxy")
        rerouting_s = HAPROXY_DETECTION_S if has_haproxy else 0
        return LeaderElection(
            galera, galera.default_timeout_s, owner.replicas, rerouting_s=rerouting_s, has_proxy=has_haproxy
        )

    def needs(self, owner: Owner, other: Owner) -> bool:
        return operands.component(owner) in PROXY_SERVICES and operands.component(other) == "pxc"


def _is_enabled(spec: Manifest, proxy: str) -> bool:
    return unstructured.text(spec, f"{proxy}.enabled") == "true"


def _describe(cluster: CustomResource, snapshot: Snapshot) -> Iterator[Manifest]:
    if unstructured.text(cluster.spec, "pause") == "true":
        return
    _percona.require_safe_size(cluster, operands.count(cluster.spec, "pxc.size"), "unsafeFlags.pxcSize")
    labels = _percona.labels(cluster, PRODUCT, "pxc")
    yield from _percona.component(cluster, unstructured.mapping(cluster.spec, "pxc"), "-pxc", labels, PORT)
    yield operands.service(cluster, "-pxc", labels, PORT, headless=True)
    for proxy, suffixes in PROXY_SERVICES.items():
        if _is_enabled(cluster.spec, proxy):
            labels = _percona.labels(cluster, PRODUCT, proxy)
            yield from _percona.component(cluster, unstructured.mapping(cluster.spec, proxy), f"-{proxy}", labels, PORT)
            yield from (operands.service(cluster, suffix, labels, PORT) for suffix in suffixes)


_SERVICES = ("{}-pxc", "{}-haproxy", "{}-proxysql")
OPERATOR = Operator(
    "Percona Operator for MySQL",
    [ResourceKind("pxc.percona.com", "PerconaXtraDBCluster", XtraDBCluster(), Operands(_describe), _SERVICES)],
)
