"""Adds the dependencies between the parts of one data store, such as a primary and its synchronous standbys.

The detectors miss these dependencies, because no address in the data store's configuration shows them.

A backend is the set of pods behind the same Services, and a `Link` says that one backend needs another. An owner is the
top-level object that manages some pods.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import permutations

from evenkeel.base.result.dependencies import Edge
from evenkeel.base.result.matrix import Strength
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.simulation.builders.roles import find_arbiters
from evenkeel.model.simulation.elections import LeaderElection
from evenkeel.model.simulation.model import Backend, Link, Owner, SimulatedPod
from evenkeel.model.simulation.registry import adapter_for, controller_for
from evenkeel.model.software.catalogue import ELECTIONS
from evenkeel.model.software.product import ElectionRules


def link_members(snapshot: Snapshot, owners: Sequence[Owner]) -> list[Link]:
    """Return the links from primaries to their standbys, from members to their voters, and within a custom resource."""
    owners = [owner for owner in owners if owner.pods]
    return [*_between_operands(owners), *_to_standbys(owners), *_to_voters(snapshot, owners)]


def _backends(owner: Owner) -> list[Backend]:
    backends = dict.fromkeys(backend for pod in owner.pods for backend in pod.backends)
    return [backend for backend in backends if backend.subset_of is None]


def _hard_link(source: Backend, target: Backend, evidence: str) -> Link:
    return Link(source, target, Edge(source.key, target.key, Strength.HARD, evidence))


def _between_operands(owners: Sequence[Owner]) -> Iterator[Link]:
    """Yield a hard link wherever an operator's adapter says that one workload of a custom resource needs another.

    The link leads to the other workload's backend with the most pods, preferably one that is not only for the leader.
    """
    by_resource: dict[tuple[str, str, str], list[Owner]] = defaultdict(list)
    for owner in owners:
        if owner.operator is not None and owner.workload is not None:
            by_resource[owner.namespace, owner.operator.kind, owner.operator.name].append(owner)
    for (namespace, kind, name), operands in by_resource.items():
        adapter = adapter_for(operands[0])
        for owner, other in permutations(operands, 2) if adapter is not None else ():
            if adapter is None or not adapter.needs(owner, other):
                continue
            candidates = sorted(_backends(other), key=lambda backend: (-len(backend.pods), backend.follows_leader))
            missing = Backend(other.reference, (), (), (), unknown="no Service selects its pods")
            for source in _backends(owner):
                yield _hard_link(
                    source, next(iter(candidates), missing), f"both are parts of {kind} {namespace}/{name}"
                )


def _to_standbys(owners: Sequence[Owner]) -> Iterator[Link]:
    """Yield a link from each Service of only a primary to the synchronous standbys that its writes wait for."""
    for owner in owners:
        primary, standby_count = controller_for(owner).synchronous_standbys(owner)
        for backend in primary.backends if primary is not None and standby_count else ():
            if len(backend.pods) == 1 and backend.subset_of is None:
                yield _to_quorum(
                    backend, "synchronous replicas", owner.pods, ELECTIONS["postgresql"], 1 + standby_count
                )


def _to_voters(snapshot: Snapshot, owners: Sequence[Owner]) -> Iterator[Link]:
    """Yield a link from each data store with an arbiter, which only votes, to a majority of all voting pods."""
    arbiters = snapshot.derive(find_arbiters)
    for arbiter in owners if arbiters else ():
        data_store = arbiters.get(arbiter.workload) if arbiter.workload is not None else None
        for owner in (owner for owner in owners if data_store is not None and owner.workload is data_store):
            voters = [*owner.pods, *arbiter.pods]
            majority = (owner.replicas + arbiter.replicas) // 2 + 1
            for backend in _backends(owner):
                if backend.election is not None:
                    link = _to_quorum(backend, "voting members", voters, backend.election.product, majority)
                    # In manifests, the arbiter only shares a node with a member because the nodes are made up.
                    yield link if snapshot.live else link._replace(edge=replace(link.edge, strength=Strength.INFERRED))


def _to_quorum(source: Backend, name: str, pods: Sequence[SimulatedPod], product: ElectionRules, required: int) -> Link:
    """Return a link to a new backend that gets no requests, and is up while `required` of the pods are Ready."""
    quorum = Backend(
        f"{source.key} ({name})",
        pods,
        (),
        source.workloads,
        serving=sum(pod.ready for pod in pods),
        election=LeaderElection(product, 0, len(pods), required),
        subset_of=source,
        subset_name=name,
    )
    for pod in pods:
        pod.backends += (quorum,)
    return _hard_link(source, quorum, f"writes need {required} of its {name}")
