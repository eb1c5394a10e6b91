"""Generates NodePools and workloads from a seed. It knows nothing of the simulator."""

from __future__ import annotations

from dataclasses import dataclass
from random import Random

from benchmarks.oracle.nodes import ZONE
from benchmarks.oracle.workload import WORKLOAD_LABEL, Manifest
from evenkeel.audit.rehearsal import karpenter
from evenkeel.audit.rehearsal.kubelets import START_ANNOTATION, STOP_ANNOTATION

NAMESPACE = "shop"
DO_NOT_DISRUPT = "karpenter.sh/do-not-disrupt"
SLOW_START_ANNOTATION = f"{START_ANNOTATION}-when-slow"
"""The start time of a pod whose image must be pulled first: twice the usual one, and at least 10 s more."""
NODE_START_S = (30, 40, 60)
SERVICES = 30
_POOL_LABEL = "karpenter.sh/nodepool"
_HOST = "kubernetes.io/hostname"
_ZONES = ("test-zone-a", "test-zone-b", "test-zone-c")
_NODE_CPUS = 4
_BUDGETS: tuple[list[Manifest], ...] = (
    [{"nodes": "10%"}],
    [{"nodes": "1"}],
    [{"nodes": "2"}],
    [{"nodes": "50%"}],
    [{"nodes": "100%"}],
    [{"nodes": "100%"}, {"nodes": "1", "reasons": ["Drifted"]}],
    [{"nodes": "3"}, {"nodes": "1", "reasons": ["Empty", "Underutilized"]}],
)


@dataclass(frozen=True, kw_only=True)
class Pool:
    """A NodePool that starts with at least `nodes` nodes. Its pods request the fraction `utilization` of their CPU."""

    name: str
    nodes: int
    utilization: float
    budgets: list[Manifest]
    consolidation: Manifest
    expire_after: str
    grace_period_s: int | None

    @property
    def expires(self) -> bool:
        return self.expire_after != "Never"

    @property
    def consolidates(self) -> bool:
        return self.consolidation.get("consolidationPolicy") == "WhenEmptyOrUnderutilized"

    @property
    def consolidates_several(self) -> bool:
        """Whether a consolidation may remove several of its nodes at once."""
        limits = (budget["nodes"] for budget in self.budgets if budget.get("reasons") != ["Drifted"])
        return self.consolidates and {"1", "10%"}.isdisjoint(limits)

    def manifest(self) -> Manifest:
        """Return the NodePool with a budget of 0, so that nothing is disrupted before the recording begins."""
        allowed = {
            "karpenter.kwok.sh/instance-cpu": [str(_NODE_CPUS)],
            "karpenter.sh/capacity-type": ["on-demand"],
            "kubernetes.io/arch": ["amd64"],
            "kubernetes.io/os": ["linux"],
            ZONE: list(_ZONES),
        }
        node: Manifest = {
            "nodeClassRef": karpenter.NODE_CLASS,
            "requirements": [{"key": key, "operator": "In", "values": values} for key, values in allowed.items()],
            "expireAfter": self.expire_after,
        }
        if self.grace_period_s is not None:
            node["terminationGracePeriod"] = f"{self.grace_period_s}s"
        spec = {"template": {"spec": node}, "disruption": self.consolidation | {"budgets": karpenter.NO_DISRUPTION}}
        return {"kind": "NodePool", "metadata": {"name": self.name}, "spec": spec}

    def placeholders(self) -> list[Manifest]:
        """Return pods that make Karpenter launch the pool's nodes. Each needs the same host port."""
        container = {"name": "app", "image": "none", "ports": [{"containerPort": 80, "hostPort": 80}]}
        return [
            _manifest(
                "Pod",
                f"placeholder-{self.name}-{number}",
                containers=[container],
                nodeSelector={_POOL_LABEL: self.name, ZONE: _ZONES[number % len(_ZONES)]},
            )
            for number in range(self.nodes)
        ]


@dataclass(frozen=True, kw_only=True)
class App:
    """A workload and its Service. `budget` is the limit of its PodDisruptionBudget, if it has one."""

    name: str
    kind: str
    pool: Pool
    replicas: int
    weight: int  # of one pod's CPU request, among the pods of the pool
    start_s: int
    stop_s: int
    placement: Manifest
    budget: Manifest | None
    do_not_disrupt: bool

    @property
    def is_protected(self) -> bool:
        """Whether its budget always keeps one of its pods, and is not likely to be overruled by a deadline."""
        if self.budget is None or self.budget.get("maxUnavailable") == self.replicas:
            return False
        blocks = self.budget.get("maxUnavailable") == 0 or self.budget.get("minAvailable") == self.replicas
        grace_period_s = self.pool.grace_period_s
        return grace_period_s is None or not (blocks or 3 * self.start_s > grace_period_s)

    def manifests(self, millicpus: int) -> list[Manifest]:
        labels = {WORKLOAD_LABEL: self.name}
        container = {
            "name": "app",
            "image": "app:1",
            "ports": [{"containerPort": 8080}],
            "readinessProbe": {"httpGet": {"path": "/ready", "port": 8080}},
            "lifecycle": {"preStop": {"sleep": {"seconds": self.stop_s}}},
            "resources": {"requests": {"cpu": f"{millicpus}m", "memory": "32Mi"}},
        }
        annotations = {
            START_ANNOTATION: f"{self.start_s}s",
            SLOW_START_ANNOTATION: f"{self.start_s + max(self.start_s, 10)}s",
            STOP_ANNOTATION: f"{self.stop_s}s",
        }
        if self.do_not_disrupt:
            annotations[DO_NOT_DISRUPT] = "true"
        template = {
            "metadata": {"labels": labels, "annotations": annotations},
            "spec": {"containers": [container], "nodeSelector": {_POOL_LABEL: self.pool.name}} | self.placement,
        }
        selector = {"matchLabels": labels}
        spec: Manifest = {"replicas": self.replicas, "selector": selector, "template": template}
        if self.kind == "StatefulSet":
            spec |= {"serviceName": self.name, "podManagementPolicy": "Parallel"}
        manifests = [
            _manifest("Service", self.name, selector=labels, ports=[{"port": 8080}]),
            _manifest(self.kind, self.name, **spec),
        ]
        if self.budget is not None:
            manifests.append(_manifest("PodDisruptionBudget", self.name, selector=selector, **self.budget))
        return manifests


@dataclass(frozen=True, kw_only=True)
class Cluster:
    """The pools and applications of one seed."""

    seed: int
    node_start_s: int
    pools: list[Pool]
    apps: list[App]

    @property
    def longest_wait_s(self) -> int:
        """The longest time for which a pod, a node or a deadline can make Karpenter wait."""
        deadlines = (pool.grace_period_s or 0 for pool in self.pools)
        return max(self.node_start_s, *deadlines, *(app.start_s for app in self.apps))

    def app_manifests(self) -> list[Manifest]:
        manifests = []
        for pool in self.pools:
            apps = [app for app in self.apps if app.pool is pool]
            share = 1000 * _NODE_CPUS * pool.nodes * pool.utilization / sum(app.weight * app.replicas for app in apps)
            manifests += [manifest for app in apps for manifest in app.manifests(int(share * app.weight))]
        return manifests


def generate(seed: int) -> Cluster:
    """Return the cluster of a seed."""
    rng = Random(seed)
    pools = [_pool(rng, name) for name in ("blue", "green")[: rng.randint(1, 2)]]
    # Pods that can never be evicted keep their node, which hides what would happen to the others. So they are few.
    blockers = {pool.name: rng.choice((0, 0, 1, 2) if pool.grace_period_s is None else (1, 2, 3)) for pool in pools}
    apps = []
    for number in range(SERVICES):
        pool = pools[number % len(pools)]
        apps.append(_app(rng, f"app-{number}", pool, blocks=number // len(pools) < blockers[pool.name]))
    return Cluster(seed=seed, node_start_s=rng.choice(NODE_START_S), pools=pools, apps=apps)


def _pool(rng: Random, name: str) -> Pool:
    underutilized = {"consolidationPolicy": "WhenEmptyOrUnderutilized", "consolidateAfter": "0s"}
    empty = {"consolidationPolicy": "WhenEmpty", "consolidateAfter": "30s"}
    never = {"consolidateAfter": "Never"}
    consolidation = rng.choice((never, empty, underutilized))
    return Pool(
        name=name,
        nodes=rng.randint(4, 10),
        utilization=rng.choice((0.2, 0.3, 0.45) if consolidation is underutilized else (0.3, 0.5, 0.7, 0.85)),
        budgets=rng.choice(_BUDGETS),
        consolidation=consolidation,
        expire_after=rng.choice(("Never", "Never", "720h")),
        grace_period_s=rng.choice((None, None, None, 60, 90)),
    )


def _app(rng: Random, name: str, pool: Pool, *, blocks: bool) -> App:
    replicas = rng.choice((1, 2, 2, 2, 3, 3))
    budgets: list[Manifest | None] = [None, None, None, {"maxUnavailable": 1}, {"maxUnavailable": "50%"}]
    if replicas > 1:
        budgets += [{"minAvailable": 1}, {"maxUnavailable": 2}]
    if blocks:
        budgets = [None, {"maxUnavailable": 0}, {"minAvailable": replicas}]
    budget = rng.choice(budgets)
    return App(
        name=name,
        kind=rng.choice(("Deployment", "Deployment", "Deployment", "StatefulSet")),
        pool=pool,
        replicas=replicas,
        weight=rng.choice((1, 1, 2, 4)),
        start_s=rng.choice((2, 5, 10, 20, 30, 50)),
        stop_s=rng.choice((1, 5, 10)),
        placement=_placement(rng, name),
        budget=budget,
        do_not_disrupt=blocks and budget is None,
    )


def _placement(rng: Random, name: str) -> Manifest:
    def term(key: str) -> Manifest:
        return {"topologyKey": key, "labelSelector": {"matchLabels": {WORKLOAD_LABEL: name}}}

    def spread(key: str, otherwise: str) -> Manifest:
        return {"topologySpreadConstraints": [term(key) | {"maxSkew": 1, "whenUnsatisfiable": otherwise}]}

    preferred = {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "podAffinityTerm": term(_HOST)}]}
    placements: tuple[Manifest, ...] = (
        {},
        {},
        {"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term(_HOST)]}}},
        {"affinity": {"podAntiAffinity": preferred}},
        spread(_HOST, "DoNotSchedule"),
        spread(ZONE, "DoNotSchedule"),
        spread(ZONE, "ScheduleAnyway"),
    )
    return rng.choice(placements)


def _manifest(kind: str, name: str, **spec: object) -> Manifest:
    return {"kind": kind, "metadata": {"name": name, "namespace": NAMESPACE}, "spec": spec}
