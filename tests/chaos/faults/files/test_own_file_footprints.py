"""The footprint of a user's file covers every pod that its actions can hit."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from evenkeel.chaos.faults.files.activities import activities
from evenkeel.chaos.faults.files.footprint import footprints
from evenkeel.chaos.safety.blast_radius import Footprint, read_affected
from evenkeel.kube.access import ClusterError
from evenkeel.kube.rest import Rest
from tests.chaos.fake_api import FakeApi, pod
from tests.chaos.own_files import Step, python, terminate

pytestmark = pytest.mark.integration

ALL_SLICES = "/apis/discovery.k8s.io/v1/endpointslices"


class SelectingApi(FakeApi):
    """Also applies a selector of one label, and can refuse to list the EndpointSlices of all namespaces."""

    slices_status = 200

    def respond(self, method: str, path: str, query: dict[str, list[str]], body: Any) -> tuple[int, Any]:
        status, response = super().respond(method, path, query, body)
        for selector in query.get("labelSelector", ()):
            key, _, value = selector.partition("=")
            response["items"] = [item for item in response["items"] if item["metadata"]["labels"].get(key) == value]
        return self.slices_status if path == ALL_SLICES else status, response


@pytest.fixture
def api() -> Iterator[FakeApi]:
    with SelectingApi() as running:
        yield running


@pytest.fixture
def rest(api: FakeApi, tmp_path: Path) -> Rest:
    return Rest.for_cluster(SimpleNamespace(kubeconfig=api.kubeconfig(tmp_path), context="fake"))


def scale(replicas: int) -> Step:
    return python("chaosk8s.deployment.actions.scale_deployment", ns="reference", name="web", replicas=replicas)


def outages(rest: Rest, *method: Step) -> list[str]:
    return [service.name for service in read_affected(rest, footprints(rest, activities({"method": method})))]


def test_an_action_causes_an_outage_if_it_can_take_every_pod(rest: Rest) -> None:
    assert outages(rest, terminate(ns="reference", qty=3)) == []
    assert outages(rest, terminate(ns="reference", all=True)) == ["web"]
    assert outages(rest, terminate(ns="reference", mode="percentage", qty=80)) == ["web"]
    assert outages(rest, scale(1)) == []
    assert outages(rest, scale(0)) == ["web"]
    with pytest.raises(ClusterError):
        outages(rest, python("chaosk8s.deployment.actions.delete_deployment", name="web"))


def test_only_the_selected_pods_count(rest: Rest) -> None:
    assert outages(rest, terminate(ns="reference", all=True, label_selector="app=db")) == []
    assert outages(rest, terminate(ns="reference", all=True, name_pattern="0$")) == []
    assert outages(rest, terminate(ns="reference", mode="percentage", qty=75)) == []
    assert outages(rest, terminate(ns="reference", mode="percentage", qty=75.5)) == ["web"]
    with pytest.raises(ClusterError, match="later"):
        outages(rest, terminate(ns="reference", name_pattern="${later}"))


def test_actions_add_up_and_none_makes_up_for_another(rest: Rest) -> None:
    nodes = [python(f"chaosk8s.node.actions.{name}", name="worker-1") for name in ("cordon_node", "uncordon_node")]
    assert outages(rest, scale(1), *nodes) == []
    assert outages(rest, scale(1), terminate(ns="reference"), scale(9), terminate(ns="reference", qty=-1)) == ["web"]


def test_a_drain_hits_the_selected_nodes_or_all(rest: Rest) -> None:
    drain = "chaosk8s.node.actions.drain_nodes"
    assert outages(rest, python(drain)) == outages(rest, python(drain, name="")) == ["web"]
    assert outages(rest, python(drain, name="worker-1"), scale(4)) == []
    assert outages(rest, python(drain, label_selector="pool=other")) == []


def test_a_drain_hits_no_more_nodes_than_its_count(rest: Rest) -> None:
    one, two = (python("chaosk8s.node.actions.drain_nodes", count=count) for count in (1, 2))
    assert outages(rest, one) == outages(rest, two) == []
    assert outages(rest, one, two) == ["web"]


def test_a_rollout_hits_what_its_strategy_allows(api: FakeApi, rest: Rest) -> None:
    rollout = python("chaosk8s.deployment.actions.rollout_deployment", ns="reference", name="web")
    assert outages(rest, rollout) == []
    api.spec["strategy"] = {"type": "Recreate"}
    assert outages(rest, rollout) == ["web"]


def test_the_pods_of_all_namespaces_are_listed_only_for_a_file_that_names_several(api: FakeApi, rest: Rest) -> None:
    api.objects["/api/v1/namespaces/shop/pods/db-0"] = pod("shop", "db-0", "worker-1")
    owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "controller": True}
    api.objects["/api/v1/namespaces/shop/pods/db-0"]["metadata"]["ownerReferences"] = [owner]
    api.objects["/apis/apps/v1/namespaces/shop/statefulsets/db"] = {"metadata": {}, "spec": {"selector": {}}}
    stop = python("chaosk8s.statefulset.actions.scale_statefulset", ns="shop", name="db", replicas=0)
    assert outages(rest, stop) == outages(rest, terminate(ns="shop")) == ["db"]
    assert ("GET", "/api/v1/pods") not in api.requests
    assert "web" in outages(rest, stop, scale(0))
    assert ("GET", "/api/v1/pods") in api.requests


def test_other_namespaces_services_are_skipped_only_if_confined_or_forbidden(api: SelectingApi, rest: Rest) -> None:
    workers = ["worker-1", "worker-2", "worker-3"]
    within = [Footprint(nodes=workers, namespace="reference")]
    api.slices_status = 400
    [service] = read_affected(rest, within, confined=True)
    assert str(service) == "Service reference/web (4 Ready pods)"
    with pytest.raises(ClusterError):
        read_affected(rest, within)
    api.slices_status = 403
    assert read_affected(rest, within) == [service]
    with pytest.raises(ClusterError):
        read_affected(rest, [Footprint(nodes=workers)])
