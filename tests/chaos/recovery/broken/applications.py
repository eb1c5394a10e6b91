"""Applications that can't survive what they should."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

import msgspec

from evenkeel.chaos.faults.etcd import members
from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab
from evenkeel.lab.layout import API_PORT, VIRTUAL_IP
from tests.chaos.recovery.broken.front import followers
from tests.lab.fragile_apps import DeployedApp, FragileApp, deployed

SLOW_S = 8  # longer than any budget for replacing pods
LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"


@contextmanager
def together(lab: Lab) -> Iterator[DeployedApp]:
    """Two replicas that both prefer one node and start slowly."""
    with deployed(lab, FragileApp(node="worker-2", start_s=SLOW_S)) as subject:
        yield subject


@contextmanager
def together_in_the_leaders_zone(lab: Lab) -> Iterator[DeployedApp]:
    """The same, on a worker in the zone of the master that leads etcd."""
    leader = members.leader_node(lab)
    zone = next(n.zone for n in lab.nodes() if n.name == leader)
    worker = next(n.name for n in lab.nodes() if n.zone == zone and n.role == "worker")
    with deployed(lab, FragileApp(node=worker, start_s=SLOW_S)) as subject:
        yield subject


@contextmanager
def unprobed(lab: Lab) -> Iterator[DeployedApp]:
    """Two replicas without a readiness probe."""
    with deployed(lab, FragileApp(probed=False)) as subject:
        yield subject


@contextmanager
def starts_in_75_s(lab: Lab) -> Iterator[DeployedApp]:
    """Two replicas that serve late after every start."""
    with deployed(lab, FragileApp(start_s=75)) as subject:
        yield subject


@contextmanager
def alive_while_the_api_is(lab: Lab) -> Iterator[DeployedApp]:
    """Two replicas whose liveness probe asks the cluster's API through the balancer."""
    with deployed(lab, FragileApp(liveness_address=f"{VIRTUAL_IP}:{API_PORT}", start_s=1)) as subject:
        yield subject


@contextmanager
def alive_while_one_master_is(lab: Lab) -> Iterator[DeployedApp]:
    """The same, but they ask the one API server that somebody wrote down: beside a member of etcd that follows."""
    address = next(n.address for n in lab.nodes() if n.name == followers(lab)[0])
    with deployed(lab, FragileApp(liveness_address=f"{address}:{API_PORT}", start_s=1)) as subject:
        yield subject


@contextmanager
def applied_smaller(lab: Lab) -> Iterator[DeployedApp]:
    """Two replicas whose manifest, as it was applied last, says one: somebody else has set another number since."""
    with deployed(lab, FragileApp()) as subject:
        namespace, name = subject.app.split("/")
        path = f"/apis/apps/v1/namespaces/{namespace}/deployments/{name}"
        rest = Rest.for_cluster(lab)
        now = msgspec.json.decode(rest.request("GET", path))
        manifest = {
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": {"name": name, "namespace": namespace},
            "spec": {**now["spec"], "replicas": 1},
        }
        said = {LAST_APPLIED: msgspec.json.encode(manifest).decode()}
        rest.merge(path, {"metadata": {"annotations": said}})
        yield subject
