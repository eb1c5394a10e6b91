"""The scheduler's view of a cluster: its nodes, and the pods that are bound to them."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from itertools import takewhile
from math import inf
from typing import Any

from evenkeel.kube.node_matching import CORDON_TAINT
from evenkeel.kube.objects.cluster import Node, Taint
from evenkeel.model.scheduling.pods import Claim, Pod, PodInfo, Term, parse_resources

DEFAULT_MAX_PODS = 110
Room = tuple[int, int, int, int]
"""The free and the allocatable CPU of a node, and the same for memory. Scores that depend only on it can be cached."""
_IndexKey = tuple[str, str, str]  # namespace, label key, label value; an empty part stands for any


class NodeInfo:
    """A node with its pods. `free` is what remains of `allocatable` after their requests.

    A `synthetic` node stands for any node that manifests may be deployed to. It has unlimited resources. A node whose
    labels are not known matches every node selector.
    """

    def __init__(self, node: Node, *, synthetic: bool = False, labels_known: bool = True) -> None:
        self.node = node
        self.name = node.name
        self.labels = node.labels
        self.zone = node.zone
        self.synthetic = synthetic
        self.labels_known = labels_known
        self.allocatable = {"pods": DEFAULT_MAX_PODS} | parse_resources(node.status.allocatable or node.status.capacity)
        self.free = dict(self.allocatable)
        self.volume_limits: dict[str, int] = {}  # by CSI driver
        self.pods: dict[Pod, None] = {}  # a set with a stable order
        self.cordoned = node.spec.unschedulable
        self.taints = [taint for taint in node.spec.taints or () if taint.key != CORDON_TAINT.key]
        self.removed = False  # the Node object was deleted
        self.position = 0  # among the nodes of its cluster
        self.measure_room()

    def measure_room(self) -> None:
        """Update `room` after a change of `free`."""
        free, allocatable = self.free, self.allocatable
        self.room = free.get("cpu", 0), allocatable.get("cpu", 0), free.get("memory", 0), allocatable.get("memory", 0)


class ClusterState:
    """Nodes and bound pods, with the indexes that the scheduler's plugins need.

    Changes that are made inside `transaction` are rolled back when it ends.

    In a transaction, each change appends its reversal to `_undo`. A node is "opened" when it is added, is changed or
    loses a pod, because it may then fit a pod that it did not fit before.
    """

    def __init__(self, nodes: Iterable[NodeInfo]) -> None:
        self.nodes = {node.name: node for node in nodes}
        for position, node in enumerate(self.nodes.values()):
            node.position = position
        self.terminating: set[Pod] = set()
        self.lowest_priority = inf
        self.cache: dict[object, Any] = {}  # what holds in every transaction
        self.openings = 0  # how often a node may have got more to offer
        self._opened_at: dict[NodeInfo, int] = {}  # in the order of the values
        self._selections: dict[object, tuple[Callable[[NodeInfo], bool], list[NodeInfo]]] = {}
        self._domains: dict[str, dict[str, list[NodeInfo]]] = {}
        self._bound: dict[PodInfo, dict[Pod, NodeInfo]] = {}
        self._by_label: dict[_IndexKey, list[PodInfo]] = defaultdict(list)
        self._anti_affinity: dict[_IndexKey, list[tuple[Term, PodInfo]]] = defaultdict(list)
        self._by_claim: dict[Claim, list[PodInfo]] = defaultdict(list)
        self._namespaces: set[str] = set()
        self._undo: list[Callable[[], object]] | None = None
        self._order_kept: set[int] = set()  # the ids of the dictionaries whose order this transaction restores

    @contextmanager
    def transaction(self) -> Iterator[None]:
        """Roll back all changes to the state when the block ends. Transactions may be nested."""
        outer = self._undo, self._order_kept
        self._order_kept = set()
        undo = self._undo = []
        try:
            yield
        finally:
            self._undo = None
            for step in reversed(undo):
                step()
            self._undo, self._order_kept = outer

    def bind(self, pod: Pod, node: NodeInfo) -> None:
        """Bind the pod to the node, whether or not it fits."""
        info = pod.info
        if info not in self._bound:
            self._index(info)
        self._bound[info][pod] = node
        node.pods[pod] = None
        free = node.free
        for resource, amount in info.requests.items():
            free[resource] = free.get(resource, 0) - amount
        node.measure_room()
        if self._undo is not None:
            self._undo.append(partial(self.unbind, pod))

    def unbind(self, pod: Pod) -> None:
        """Remove a bound pod from its node."""
        bound = self._bound[pod.info]
        node = bound[pod]
        self._keep_order(bound)
        self._keep_order(node.pods)
        del bound[pod], node.pods[pod]
        for resource, amount in pod.info.requests.items():
            node.free[resource] += amount
        node.measure_room()
        self._open(node)
        if self._undo is not None:
            self._undo.append(partial(self.bind, pod, node))

    def mark_terminating(self, pod: Pod) -> None:
        """Record that the pod was deleted. It keeps its resources, but no longer counts for topology spread."""
        if self._undo is not None and pod not in self.terminating:
            self._undo.append(partial(self.terminating.discard, pod))
        self.terminating.add(pod)

    def set_cordoned(self, node: NodeInfo, cordoned: bool) -> None:
        """Cordon or uncordon the node."""
        self._set(node, "cordoned", cordoned)

    def add_taint(self, node: NodeInfo, taint: Taint) -> None:
        """Add a taint to the node."""
        self._set(node, "taints", [*node.taints, taint])

    def remove_node(self, node: NodeInfo) -> None:
        """Delete the Node object. The caller unbinds its pods."""
        self._set(node, "removed", True)

    def add_node(self, node: NodeInfo) -> None:
        """Add a node whose name is not in use."""
        node.position = len(self.nodes)
        self.nodes[node.name] = node
        self._open(node)
        for selects, nodes in self._selections.values():
            if selects(node):
                nodes.append(node)
        for key in self._domains.keys() & node.labels.keys():
            self._domains[key].setdefault(node.labels[key], []).append(node)
        if self._undo is not None:
            self._undo.append(partial(self._drop_last_node, node))

    def _drop_last_node(self, node: NodeInfo) -> None:
        """Undo `add_node`. Changes are undone in reverse order, so the node is last in each list that has it."""
        node.removed = True  # for the indexes that still have it
        del self.nodes[node.name], self._opened_at[node]
        for _, nodes in self._selections.values():
            if nodes and nodes[-1] is node:
                nodes.pop()
        for key in self._domains.keys() & node.labels.keys():
            domains, value = self._domains[key], node.labels[key]
            domains[value].pop()
            if not domains[value]:
                del domains[value]

    def _set(self, node: NodeInfo, attribute: str, value: object) -> None:
        if self._undo is not None:
            self._undo.append(partial(self._set, node, attribute, getattr(node, attribute)))
        setattr(node, attribute, value)
        self._open(node)

    def _open(self, node: NodeInfo) -> None:
        self.openings += 1
        self._opened_at.pop(node, None)
        self._opened_at[node] = self.openings

    def opened_since(self, openings: int) -> Iterator[NodeInfo]:
        """Yield the nodes that were added, changed or have lost a pod since `openings` had this value."""
        return takewhile(lambda node: self._opened_at[node] > openings, reversed(self._opened_at))

    def nodes_where(self, key: object, new_test: Callable[[], Callable[[NodeInfo], bool]]) -> Sequence[NodeInfo]:
        """Return the nodes, including removed ones, that pass a test of their labels.

        The result is cached under `key`, and `new_test` is called to build the test only the first time.
        """
        if key not in self._selections:
            test = new_test()
            self._selections[key] = test, list(filter(test, self.nodes.values()))
        return self._selections[key][1]

    def _keep_order(self, pods: dict[Pod, Any]) -> None:
        """Make the transaction's rollback restore the present order of this dictionary.

        A rollback binds pods again in another order, which would change the outcome of later simulations. Its steps run
        in reverse, so the dictionary is first cleared and then refilled from the copy.
        """
        if self._undo is not None and id(pods) not in self._order_kept:
            self._order_kept.add(id(pods))
            self._undo += [partial(pods.update, pods.copy()), pods.clear]

    def _index(self, info: PodInfo) -> None:
        """Add a new kind of pod to the indexes by label, by claim and by anti-affinity term.

        An empty namespace or label in a key stands for any. A term is filed under just one of the labels that it
        requires, because every pod that it matches has that label.
        """
        self._bound[info] = {}
        self._namespaces.add(info.namespace)
        self.lowest_priority = min(self.lowest_priority, info.priority)
        for key, value in (("", ""), *info.labels.items()):
            self._by_label[info.namespace, key, value].append(info)
        for claim in info.claims:
            self._by_claim[claim].append(info)
        for term in info.anti_affinity:
            key, value = next(iter(term.required_labels.items()), ("", ""))
            for namespace in term.namespaces if term.namespace_selector is None else ("",):
                self._anti_affinity[namespace, key, value].append((term, info))

    def bound_pods(self, term: Term) -> Iterator[tuple[Pod, NodeInfo]]:
        """Yield the bound pods that the term selects, including terminating ones, each with its node."""
        labels = term.required_labels.items() or [("", "")]
        for namespace in term.namespaces if term.namespace_selector is None else self._namespaces:
            # A selected pod has all required labels, so it is enough to search the pods with the rarest one.
            candidates = min((self._by_label.get((namespace, key, value), ()) for key, value in labels), key=len)
            for info in candidates:
                if term.matches(info):
                    yield from self._bound[info].items()

    def pods_with_claim(self, claim: Claim) -> list[tuple[Pod, NodeInfo]]:
        """Return the bound pods that mount the claim, each with its node."""
        return [bound for info in self._by_claim.get(claim, ()) for bound in self._bound[info].items()]

    def nodes_by_domain(self, topology_key: str) -> dict[str, list[NodeInfo]]:
        """Return the nodes that have this label, by its value."""
        if topology_key not in self._domains:
            grouped = self._domains[topology_key] = {}
            for node in self.nodes.values():
                if topology_key in node.labels:
                    grouped.setdefault(node.labels[topology_key], []).append(node)
        return self._domains[topology_key]

    def domains_that_repel(self, pod: PodInfo) -> set[tuple[str, str]]:
        """Return the (topology key, value) pairs where a bound pod's required anti-affinity forbids such a pod."""
        if not self._anti_affinity:
            return set()
        return {
            (term.topology_key, node.labels[term.topology_key])
            for namespace in (pod.namespace, "")
            for key, value in (("", ""), *pod.labels.items())
            for term, owner in self._anti_affinity.get((namespace, key, value), ())
            if term.matches(pod)
            for node in self._bound[owner].values()
            if term.topology_key in node.labels
        }
