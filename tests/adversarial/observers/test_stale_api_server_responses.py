"""A partitioned API server serves stale objects. Behind a load balancer, it must not make a lost node look Ready."""

from __future__ import annotations

from typing import Any, cast

import msgspec
import pytest

from evenkeel.kube.cached import CachedList
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.rest import Rest, RestError


class ScriptedRest:
    """A stub REST client that returns the given responses in order."""

    def __init__(self, *responses: dict[str, Any]) -> None:
        self._responses = iter(responses)

    def request(self, *_: object, **__: object) -> bytes:
        return msgspec.json.encode(next(self._responses))


def node(version: int, ready: str, name: str = "worker-1") -> dict[str, Any]:
    metadata = {"name": name, "uid": f"uid-of-{name}", "resourceVersion": str(version)}
    return {"metadata": metadata, "status": {"conditions": [{"type": "Ready", "status": ready}]}}


def nodes(version: int, *items: dict[str, Any]) -> dict[str, Any]:
    return {"metadata": {"resourceVersion": str(version)}, "items": list(items)}


def cached_nodes(*responses: dict[str, Any]) -> CachedList[Node]:
    return CachedList(cast("Rest", ScriptedRest(*responses)), "/api/v1/nodes", Node)


def test_stale_list_does_not_make_a_lost_node_ready() -> None:
    cache = cached_nodes(nodes(10, node(9, "True")), nodes(20, node(20, "Unknown")), nodes(10, node(9, "True")))
    assert [n.ready for n in cache.read() + cache.read()] == [True, False]
    with pytest.raises(RestError, match="older than an earlier one"):
        cache.read()


def test_stale_list_does_not_bring_back_a_deleted_node() -> None:
    other = node(5, "True", "worker-2")
    cache = cached_nodes(nodes(10, node(9, "True"), other), nodes(20, other), nodes(10, node(9, "True"), other))
    assert len(cache.read()) == 2
    assert len(cache.read()) == 1
    with pytest.raises(RestError, match="older than an earlier one"):
        cache.read()


def test_restarted_api_server_does_not_make_other_responses_stale() -> None:
    """A restarted API server reports a higher resourceVersion for a list in which nothing changed."""
    cache = cached_nodes(nodes(10, node(9, "True")), nodes(500, node(9, "True")), nodes(10, node(9, "True")))
    assert [cache.read()[0].ready for _ in range(3)] == [True, True, True]


def test_objects_restored_from_an_etcd_snapshot_are_accepted() -> None:
    """Restored objects have their old resourceVersions, in a list that is newer than any earlier one."""
    cache = cached_nodes(nodes(10, node(9, "True")), nodes(20), nodes(1_000_000, node(9, "True")))
    assert [len(cache.read()) for _ in range(3)] == [1, 0, 1]
