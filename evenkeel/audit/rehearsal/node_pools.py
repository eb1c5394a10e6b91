"""Describes the Karpenter NodePools of a snapshot to the KWOK provider, which knows nothing of the source's cloud.

New nodes resemble the existing nodes of their pool: each existing node becomes an offering of the provider, with all of
the node's labels.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

import msgspec

from evenkeel.audit.rehearsal import karpenter
from evenkeel.audit.rehearsal.api import Manifest
from evenkeel.kube import unstructured
from evenkeel.kube.node_matching import HOSTNAME_LABEL, ZONE_LABEL
from evenkeel.kube.objects.cluster import Node
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation.cloud import KARPENTER_CAPACITY_TYPE, KARPENTER_NODE_POOL
from evenkeel.model.simulation.model import Cluster
from evenkeel.model.simulation.timings import FAST_NODE_PROVISIONING_S
from evenkeel.model.simulation.upgrades import pools
from evenkeel.model.simulation.upgrades.providers.karpenter import Drift, permanent_budgets

_INSTANCE_TYPE = "node.kubernetes.io/instance-type"
_ARCHITECTURE = "kubernetes.io/arch"
_SYSTEM = "kubernetes.io/os"
_SET_BY_KARPENTER = ("karpenter.sh/", "karpenter.kwok.sh/", HOSTNAME_LABEL, _INSTANCE_TYPE, _ARCHITECTURE, _SYSTEM)
_OF_NODE_CONDITIONS = ("node.kubernetes.io/", "karpenter.sh/")  # taints that a new node does not have
_RESERVED = {"cpu": 100, "memory": 10 * 2**20}  # what the KWOK provider subtracts from an instance type


@dataclass(frozen=True)
class NodePool:
    """A NodePool of the source. `strategy` has its Ready nodes, and the defaults of the service that runs Karpenter."""

    strategy: Drift
    spec: Manifest

    @property
    def name(self) -> str:
        return self.strategy.pool

    @property
    def nodes(self) -> Sequence[NodeInfo]:
        return self.strategy.nodes

    @property
    def new_nodes(self) -> list[NodeInfo]:
        """Its nodes as its template would launch them now."""
        return list(self.strategy.successors.values())

    @property
    def node_start_s(self) -> float:
        """The seconds that a new node takes. The shorter they are, the less time an evicted pod has to start."""
        return FAST_NODE_PROVISIONING_S if self.strategy.node_start_s is None else self.strategy.node_start_s

    @property
    def budgets(self) -> list[Manifest]:
        """The budgets that apply at any time of day."""
        return [dict(budget) for budget in permanent_budgets(self.spec)] or [{"nodes": "100%"}]

    def manifest(self) -> Manifest:
        """Return the NodePool for the copy, with its new nodes' zones and the taints that they all share.

        Its disruption budget is 0, so Karpenter replaces no node yet. It never consolidates, because the copy has no
        real prices.
        """
        nodes = self.new_nodes
        taints = [
            msgspec.to_builtins(taint)
            for taint in nodes[0].taints
            if not taint.key.startswith(_OF_NODE_CONDITIONS) and all(taint in node.taints for node in nodes)
        ]
        zones = sorted({node.labels[ZONE_LABEL] for node in nodes if ZONE_LABEL in node.labels})
        requirements = [_requirement(ZONE_LABEL, zones)] if zones else []
        spec = {
            "template": {"spec": self._claim_spec() | {"taints": taints, "requirements": requirements}},
            "disruption": {"consolidateAfter": "Never", "budgets": karpenter.NO_DISRUPTION},
            "limits": unstructured.mapping(self.spec, "limits"),
        }
        if weight := unstructured.integer(self.spec, "weight"):
            spec["weight"] = weight
        return {"kind": "NodePool", "metadata": {"name": self.name}, "spec": spec}

    def claim(self, node: Node) -> Manifest:
        """Return the NodeClaim of one of its nodes, without a status."""
        return {"kind": "NodeClaim", "metadata": {"name": node.name, "labels": node.labels}, "spec": self._claim_spec()}

    def _claim_spec(self) -> Manifest:
        spec = {"nodeClassRef": karpenter.NODE_CLASS, "requirements": [], "expireAfter": "Never"}
        if (deadline := self.strategy.deadline) is not None:
            spec["terminationGracePeriod"] = f"{deadline.seconds:.0f}s"
        return spec


def find(cluster: Cluster) -> list[NodePool]:
    """Return the NodePools that were read and have a Ready node."""
    return [
        NodePool(strategy, cluster.karpenter_pools[strategy.pool].spec)
        for strategy in pools.strategies(cluster)
        if isinstance(strategy, Drift) and strategy.pool in cluster.karpenter_pools
    ]


def instance_types(node_pools: Sequence[NodePool]) -> list[Manifest]:
    """Return the instance types of the pools' nodes, in the format of the KWOK provider."""
    nodes = [node for pool in node_pools for node in pool.new_nodes]
    keys = sorted({key for node in nodes for key in node.labels if not _is_set_by_karpenter(key)})
    by_type: dict[str, list[NodeInfo]] = defaultdict(list)
    for node in nodes:
        size = f"cpu-{node.allocatable.get('cpu', 0)}-memory-{node.allocatable.get('memory', 0)}"
        by_type[node.labels.get(_INSTANCE_TYPE, size)].append(node)
    return [_instance_type(name, same, keys) for name, same in by_type.items()]


def _is_set_by_karpenter(key: str) -> bool:
    return key.startswith(_SET_BY_KARPENTER) or "beta.kubernetes.io/" in key  # it takes those for their successors


def _instance_type(name: str, nodes: Sequence[NodeInfo], keys: Collection[str]) -> Manifest:
    """Return an instance type whose allocatable resources are the smallest among `nodes`.

    It has one offering for each distinct combination of the nodes' capacity type, pool and labels in `keys`.
    """
    first = nodes[0]
    smallest = {resource: min(node.allocatable.get(resource, 0) for node in nodes) for resource in first.allocatable}
    resources = {
        resource: f"{amount + _RESERVED.get(resource, 0)}{'m' * (resource == 'cpu')}"
        for resource, amount in smallest.items()
    }
    offerings = {
        msgspec.json.encode(requirements): requirements
        for requirements in (list(_offered(node, keys)) for node in nodes)
    }
    return {
        "name": name,
        "architecture": first.labels.get(_ARCHITECTURE, "amd64"),
        "operatingSystems": [first.labels.get(_SYSTEM, "linux")],
        "resources": resources,
        "offerings": [
            {"Price": smallest.get("cpu", 1), "Requirements": requirements} for requirements in offerings.values()
        ],
    }


def _offered(node: NodeInfo, keys: Collection[str]) -> Iterator[Manifest]:
    is_spot = node.labels.get(KARPENTER_CAPACITY_TYPE) == "spot"
    yield _requirement(KARPENTER_CAPACITY_TYPE, ["spot" if is_spot else "on-demand"])
    for key in (KARPENTER_NODE_POOL, *keys):
        yield _requirement(key, [node.labels[key]] if key in node.labels else [])


def _requirement(key: str, values: list[str]) -> Manifest:
    return {"key": key, "operator": "In" if values else "DoesNotExist", "values": values}
