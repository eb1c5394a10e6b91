"""A workload's pods are those that it owns, whatever the labels of other pods."""

from __future__ import annotations

from typing import Any

import pytest
from msgspec.structs import replace

from evenkeel.chaos.context import application
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.faults.network.edge_resolution import caller_pods
from evenkeel.chaos.load import sampler
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest
from evenkeel.testing import Chaos
from tests.chaos.fake_api import PODS, TEMPLATE, FakeApi, pod

pytestmark = pytest.mark.integration(simulated=True)

APPS = "/apis/apps/v1/namespaces/reference"
WEB = Application("Deployment", "reference", "web")
SERVICE = Application("Service", "reference", "web")
OWN = ["web-0", "web-1", "web-2", "web-3"]
STRANGERS = {
    "a Job": "batch/Job/backup",
    "a Job of the same name": "batch/Job/web",
    "a StatefulSet of the same name": "apps/StatefulSet/web",
    "a DaemonSet": "apps/DaemonSet/web",
    "another Deployment": "apps/ReplicaSet/web-canary-abc",
    "a ReplicaSet": "apps/ReplicaSet/legacy",
    "an operator": "example.com/Database/web",
    "nothing": "",
}


@pytest.fixture
def context(settings: Settings) -> ExperimentContext:
    cluster = settings.open_cluster()
    return ExperimentContext(cluster, Rest.for_cluster(cluster), [WEB])


def controlled_by(owner: str) -> list[dict[str, Any]]:
    group, kind, name = owner.split("/")
    return [{"apiVersion": f"{group}/v1", "kind": kind, "name": name, "controller": True}]


def add_pod(api: FakeApi, name: str, owner: str) -> dict[str, Any]:
    """Add a Ready pod with the labels of `web`. `owner` is GROUP/KIND/NAME."""
    added = api.objects[f"{PODS}/{name}"] = pod("reference", name, "worker-1")
    added["metadata"]["labels"] = {"app": "web", "pod-template-hash": "abc"}
    added["metadata"]["ownerReferences"] = controlled_by(owner) if owner else []
    return added


def add_stateful_set(api: FakeApi, replicas: int) -> None:
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": "web"}}, "template": TEMPLATE}
    api.objects[f"{APPS}/statefulsets/web"] = {"metadata": {"name": "web", "namespace": "reference"}, "spec": spec}
    api.objects["/api/v1/namespaces/reference/services/web"] = {
        "metadata": {"name": "web", "namespace": "reference"},
        "spec": {"selector": {"app": "web"}},
    }


@pytest.mark.parametrize("owner", STRANGERS.values(), ids=STRANGERS)
def test_a_pod_with_the_same_labels_is_neither_hit_nor_counted(
    api: FakeApi, settings: Settings, context: ExperimentContext, owner: str
) -> None:
    add_pod(api, "a-stranger", owner)
    for listed in api.list_objects(PODS):
        listed["status"]["podIP"] = "127.0.0.1"
    experiment, fault = runner.find_experiment("pod-kill")
    assert fault.select(context, experiment.variant).names == ("web-0",)
    assert context.ready_count(WEB) == len(OWN)
    assert sorted(caller.name for caller in caller_pods(context, WEB)) == OWN
    sample = sampler.sample_workload(context.rest, sampler.SampledDeployment(namespace="reference", deployment="web"))
    assert sorted(sampled.name for sampled in sample.pods) == OWN


def test_a_stateful_set_does_not_own_the_pods_of_a_deployment(api: FakeApi, context: ExperimentContext) -> None:
    add_stateful_set(api, replicas=1)
    add_pod(api, "own-0", "apps/StatefulSet/web")
    add_pod(api, "kruise-0", "apps.kruise.io/StatefulSet/web")
    assert [own.name for own in context.about(replace(WEB, kind="StatefulSet")).app_pods()] == ["own-0"]


def test_a_deployment_owns_the_pods_of_a_replica_set_that_it_has_adopted(
    api: FakeApi, context: ExperimentContext
) -> None:
    add_pod(api, "adopted", "apps/ReplicaSet/former-name-abc")
    metadata = {"name": "former-name-abc", "ownerReferences": controlled_by("apps/Deployment/web")}
    api.objects[f"{APPS}/replicasets/former-name-abc"] = {"metadata": metadata}
    assert sorted(own.name for own in context.app_pods()) == ["adopted", *OWN]
    assert application.owner_of(context.rest, context.rest.get(f"{PODS}/adopted", Pod)) == WEB


def test_a_fault_on_a_service_with_two_workloads_says_how_to_name_each(
    api: FakeApi, context: ExperimentContext
) -> None:
    add_stateful_set(api, replicas=1)
    with pytest.raises(ClusterError, match="name deployment/reference/web or statefulset/reference/web;"):
        application.resolve(context.rest, SERVICE)


def test_a_workload_without_replicas_is_not_behind_its_service(api: FakeApi, context: ExperimentContext) -> None:
    add_stateful_set(api, replicas=0)
    assert application.resolve(context.rest, SERVICE) == replace(WEB, service="web")


def test_the_restarts_of_a_service_are_those_of_all_its_workloads_and_of_no_job(
    api: FakeApi, settings: Settings, request: pytest.FixtureRequest
) -> None:
    add_stateful_set(api, replicas=1)
    pods = api.objects[f"{PODS}/web-0"], add_pod(api, "own-0", "apps/StatefulSet/web"), add_pod(api, "j", "batch/Job/j")
    for restarts, restarted in zip((1, 10, 100), pods, strict=True):
        restarted["status"]["containerStatuses"] = [{"name": "web", "restartCount": restarts}]
    assert Chaos(settings, request).restarts("service/reference/web") == 11
