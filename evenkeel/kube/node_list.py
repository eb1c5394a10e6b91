"""Lists nodes for callers that ask often, at a cost that does not grow with the cluster."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterable, Mapping
from itertools import batched
from math import inf

from evenkeel.base.timing import clock
from evenkeel.kube.objects.cluster import Node

NODES_PATH = "/api/v1/nodes"
HOSTNAME_LABEL = "kubernetes.io/hostname"
SMALL_CLUSTER = 20  # with up to this many nodes, all are read each time
NODES_PER_S = 10.0  # a larger cluster is listed so rarely that this many nodes are read a second
MAX_AGE_S = 60.0
NAMES_PER_REQUEST = 50  # proxies limit the length of a URL

Fetch = Callable[[Mapping[str, str]], list[Node]]
"""Sends a LIST request for nodes with this query."""


class NodeList:
    """All nodes. Only those that are `followed`, unhealthy or no workers are sure to be current."""

    def __init__(self, followed: set[str] | None = None) -> None:
        self.followed = set() if followed is None else followed
        self._lock = threading.Lock()
        self._nodes: dict[str, Node] = {}
        self._hostnames: dict[str, str] = {}  # also of deleted nodes, which may come back
        self._sought: set[str] = set()  # the nodes that were followed at the last full list
        self._expires = -inf

    def follow(self, names: Iterable[str]) -> None:
        self.followed.update(names)

    def expire(self) -> None:
        """Make the next `read` list all nodes."""
        self._expires = -inf

    def read(self, fetch: Fetch) -> list[Node]:
        """Raises what `fetch` raises."""
        with self._lock:
            followed = self.followed.copy()
            watched = (node for node in self._nodes.values() if not node.is_worker or not _is_in_service(node))
            names = sorted({node.name for node in watched} | (followed & self._hostnames.keys()))
            hostnames = [self._hostnames[name] for name in names]
            has_new_name = bool(followed - self._hostnames.keys() - self._sought)
            if clock.now() < self._expires and not has_new_name and all(hostnames):
                batches = batched(hostnames, NAMES_PER_REQUEST, strict=False)
                selectors = (f"{HOSTNAME_LABEL} in ({','.join(batch)})" for batch in batches)
                current = {node.name: node for selector in selectors for node in fetch({"labelSelector": selector})}
                gone = set(names) - current.keys()
                self._nodes = {name: node for name, node in (self._nodes | current).items() if name not in gone}
                self._hostnames |= {name: node.labels.get(HOSTNAME_LABEL, "") for name, node in current.items()}
                return list(self._nodes.values())
        nodes = fetch({})  # without the lock, so that the threads of a small cluster never wait for each other
        with self._lock:
            self._nodes = {node.name: node for node in nodes}
            self._hostnames |= {node.name: node.labels.get(HOSTNAME_LABEL, "") for node in nodes}
            self._sought = followed
            is_small = len(nodes) <= SMALL_CLUSTER
            self._expires = -inf if is_small else clock.now() + min(MAX_AGE_S, len(nodes) / NODES_PER_S)
        return nodes


def _is_in_service(node: Node) -> bool:
    return node.ready and not node.spec.unschedulable
