"""Assigns the nodes of a cluster to their providers and pools."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

import msgspec

from evenkeel.base.extensions import collect
from evenkeel.base.profile.node_pools import NodePool
from evenkeel.base.wording import join_truncated
from evenkeel.kube.node_matching import required_label_keys, tolerates
from evenkeel.kube.objects.cluster import Taint
from evenkeel.kube.unstructured import get_nested, mappings
from evenkeel.model.dependencies.inventory import is_exposed
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation import node_templates
from evenkeel.model.simulation.model import Cluster, Owner
from evenkeel.model.simulation.timings import FAST_NODE_PROVISIONING_S, NODE_PROVISIONING_S
from evenkeel.model.simulation.upgrades import providers
from evenkeel.model.simulation.upgrades.providers import one_at_a_time
from evenkeel.model.simulation.upgrades.strategy import Caveat, Pool, Provider, Strategy, owner_names

PROVIDERS: Sequence[Provider] = sorted(collect(providers, "PROVIDER"), key=lambda provider: provider.rank)


def strategies(cluster: Cluster) -> list[Strategy]:
    """Return the strategy of each pool. Every Ready node is in exactly one."""
    members: dict[tuple[Provider, str], list[NodeInfo]] = defaultdict(list)
    for node in cluster.state.nodes.values():
        if node.node.ready:
            members[_pool_of(node)].append(node)
    return [
        _strategy(provider, Pool(name, tuple(nodes), cluster.node_pools.get(name, NodePool())), cluster)
        for (provider, name), nodes in members.items()
    ]


def _strategy(provider: Provider, pool: Pool, cluster: Cluster) -> Strategy:
    strategy = provider.strategy(pool, cluster)
    if provider is one_at_a_time.PROVIDER:
        return strategy
    strategy = _with_label_checks(strategy, pool, cluster)
    return replace(
        strategy, caveats=(*strategy.caveats, *_untolerated_taints(pool), *_exposed_daemon_sets(pool, cluster))
    )


def _with_label_checks(strategy: Strategy, pool: Pool, cluster: Cluster) -> Strategy:
    """Return the strategy with a caveat for each label that pods select and that new nodes may lack.

    If the pool's labels are not known, each other user-defined label that pods select is recorded as an assumption.
    """
    resource = cluster.karpenter_pools.get(pool.name)
    stated = pool.settings.labels if resource is None else node_templates.stated_labels(resource.spec)
    caveats, assumed = list(strategy.caveats), list(strategy.assumed)
    for key, owners in _needed_labels(pool).items():
        if node_templates.may_lose_label(key, pool.nodes, stated):
            text = (
                f"new nodes of pool {pool.name} may lack the label {key} that {owner_names(owners)} asks for; "
                "set it in the pool's configuration, or select another label"
            )
            caveats.append(Caveat(text, owners))
        elif stated is None and not node_templates.is_system_label(key, pool.nodes):
            assumed.append(f"node pool {pool.name} gives new nodes the label {key}")
    return replace(strategy, caveats=tuple(caveats), assumed=tuple(assumed))


def _untolerated_taints(pool: Pool) -> Iterator[Caveat]:
    """Yield a caveat for each taint of new nodes that pods on the present ones do not tolerate."""
    for stated in pool.settings.taints or ():
        name, _, effect = stated.rpartition(":")
        key, _, value = name.partition("=")
        taint = Taint(key=key, value=value, effect=effect)
        owners = frozenset(pod.owner for pod in pool.evictable_pods if not tolerates(pod.info.spec.tolerations, taint))
        if owners and effect != "PreferNoSchedule":
            text = (
                f"new nodes of pool {pool.name} get the taint {key}, which {owner_names(owners)} does not tolerate; "
                "add a toleration, or remove the taint from the pool's configuration"
            )
            yield Caveat(text, owners)


def _needed_labels(pool: Pool) -> dict[str, frozenset[Owner]]:
    """Return, by label key, the owners whose pods select that label of the pool's nodes. The keys are sorted."""
    present = {key for node in pool.nodes for key in node.labels}
    owners: dict[str, set[Owner]] = defaultdict(set)
    for pod in pool.evictable_pods:
        for key in required_label_keys(pod.info.spec) & present:
            owners[key].add(pod.owner)
    return {key: frozenset(owners[key]) for key in sorted(owners)}


def _exposed_daemon_sets(pool: Pool, cluster: Cluster) -> Iterator[Caveat]:
    """Yield a caveat for each DaemonSet behind a load balancer. No drain evicts its pods: they end with their node."""
    nodes = set(pool.nodes)
    entry_points = {link.target for link in cluster.links if link.edge.external_only}
    for backend in cluster.backends:
        pods = [pod for pod in backend.pods if pod.owner.kind == "DaemonSet" and pod.node in nodes]
        is_entry_point = backend in entry_points or any(map(is_exposed, backend.services))
        if owners := frozenset(pod.owner for pod in pods if is_entry_point or pod.lifecycle.is_balancer_target):
            text = (
                f"a load balancer may still send requests to {owner_names(owners)} on a node of pool {pool.name} "
                "while that node is deleted; measure it with `evenkeel prove --during`"
            )
            yield Caveat(text, owners)


def _pool_of(node: NodeInfo) -> tuple[Provider, str]:
    return next((provider, name) for provider in PROVIDERS if (name := provider.pool_of(node)))


def unready_nodes(cluster: Cluster) -> dict[str, list[str]]:
    """Return the names of the nodes that no strategy has, by their pool."""
    by_pool: dict[str, list[str]] = defaultdict(list)
    for node in cluster.state.nodes.values():
        if not node.node.ready and not node.synthetic:
            by_pool[_pool_of(node)[1]].append(node.name)
    return by_pool


def providers_by_pool(cluster: Cluster) -> dict[str, Provider]:
    """Return the provider of each pool that has a node."""
    return {name: provider for provider, name in map(_pool_of, cluster.state.nodes.values())}


def unused_settings(cluster: Cluster) -> Iterator[tuple[str, str]]:
    """Yield the name and a sentence for each entry of the policy's `node_pools` that has no effect on this cluster."""
    provider_of = providers_by_pool(cluster)
    for name, pool in cluster.node_pools.items():
        if name not in provider_of:
            yield name, f"the cluster has no node pool {name!r}; it has {join_truncated(sorted(provider_of), 10)}"
            continue
        known = provider_of[name].settings
        for key, value in msgspec.structs.asdict(pool).items():
            if value is not None and key not in known and f"{key}: {value}" not in known:
                yield name, f"`{key}: {value}` does not apply to node pool {name}; is it meant for another provider?"


def has_provider(node: NodeInfo) -> bool:
    """Return whether a known provider upgrades the node."""
    return _pool_of(node)[0] is not one_at_a_time.PROVIDER


def provided(all_strategies: Sequence[Strategy]) -> list[Strategy]:
    """Return the strategies of the pools whose provider is known."""
    return [strategy for strategy in all_strategies if has_provider(strategy.nodes[0])]


def assumptions(upgraded: Sequence[Strategy]) -> Iterator[str]:
    """Yield what the simulation of these pools' upgrade takes for granted."""
    yield from (sentence for strategy in upgraded for sentence in strategy.assumed)
    if provided(upgraded):
        yield "in an upgrade, the cloud has capacity for new nodes, which are as large as the old ones"
    if any(strategy.node_start_s is None for strategy in provided(upgraded)):
        yield f"in an upgrade, a new node is Ready after {FAST_NODE_PROVISIONING_S:g} to {NODE_PROVISIONING_S:g} s"
    if len(upgraded) > 1:
        yield "node pools may be upgraded at the same time"


def read_descriptions(document: Any) -> dict[str, NodePool]:
    """Return the settings of the pools, by name, in the JSON that a provider's CLI prints for pools or a cluster.

    Raises:
        ValueError: An entry describes no node pool, or has an invalid setting.
    """
    pools = {}
    of_cluster = mappings(document, "agentPoolProfiles") or mappings(document, "nodePools")
    for entry in of_cluster or (document if isinstance(document, list) else [document]):
        if entry is not document and get_nested(entry, "count") == 0:
            continue  # it has no node to upgrade
        readings = (provider.read_description(entry) for provider in PROVIDERS if isinstance(entry, dict))
        if (reading := next(filter(None, readings), None)) is None:
            raise ValueError(
                "it describes no node pool; use the JSON output of `aws eks describe-nodegroup`, "
                "`gcloud container node-pools describe` or `az aks nodepool show`"
            )
        name, settings = reading
        try:
            pools[name] = msgspec.convert(settings, NodePool)
        except msgspec.ValidationError as error:
            raise ValueError(f"node pool {name} has an invalid setting: {error}") from error
    return pools
