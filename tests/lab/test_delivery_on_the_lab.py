"""examples/delivery with a real Argo CD: releases and repairs come from Git, and services go on without it."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest

from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import RestError
from evenkeel.lab import readiness
from evenkeel.lab.lab import Lab
from evenkeel.lab.systems.argocd import NAMESPACE
from evenkeel.lab.systems.second_cluster import NAME as SECOND
from evenkeel.lab.systems.system import NAMESPACE as REFERENCE
from evenkeel.lab.systems.system import Place
from tests.lab.added import added
from tests.lab.example import asked, kubectl, running, status

pytestmark = [pytest.mark.lab, pytest.mark.nightly]

EXAMPLE = Path(__file__).parents[2] / "examples" / "delivery" / "orders.yaml"
SETTINGS = EXAMPLE.with_name("settings.yaml")
NODE_PORT = 30116
APPLICATION = f"/apis/argoproj.io/v1alpha1/namespaces/{NAMESPACE}/applications/orders"
DEPLOYMENT = "/apis/apps/v1/namespaces/orders/deployments/orders"
DELIVERED_S = 120.0
REPAIRED_S = 30.0
BACK_S = 300.0  # it compares every 2 minutes, and its first attempt may come before its own objects can be read
OF_ARGO_CD = ["LCM-01", "LCM-02", "LCM-21"]


@pytest.fixture(scope="module")
def orders(lab: Lab) -> Iterator[tuple[Place, str]]:
    """The example, delivered, and the URL of its service."""
    with running(lab, "argocd", EXAMPLE, undelivered) as place:
        yield place, f"http://{place.address(NODE_PORT)}/hostname"


@pytest.fixture(scope="module")
def clusters(lab: Lab, orders: tuple[Place, str]) -> Iterator[Place]:
    """Argo CD delivers the same settings to the lab and to a second cluster."""
    with added(lab, "etcd"), added(lab, "second-cluster"):
        kubectl(lab, "apply", manifest=SETTINGS.read_text())
        try:
            yield orders[0]
        finally:
            # Argo CD also removes the settings, as long as it reaches the clusters.
            kubectl(lab, "delete", "--cascade=foreground", manifest=SETTINGS.read_text())


def kubectl_there(place: Place, *command: str) -> str:
    """What kubectl says in the second cluster. Raises `RestError`."""
    service = place.rest.get(f"/api/v1/namespaces/{REFERENCE}/services/{SECOND}", dict)
    server = {"server": f"https://{service['spec']['clusterIP']}", "insecure-skip-tls-verify": True}
    access = {
        "clusters": [{"name": SECOND, "cluster": server}],
        "users": [{"name": SECOND, "user": {"token": place.secret(SECOND, "token")}}],
        "contexts": [{"name": SECOND, "context": {"cluster": SECOND, "user": SECOND}}],
        "current-context": SECOND,
    }
    # Nodes reach the Service. The token only goes through a pipe.
    argv = ["kubectl", "--kubeconfig=/dev/stdin", "--request-timeout=10s", *command]
    done = place.cluster.exec("master-1", argv, 30, stdin=json.dumps(access))
    if done.returncode:
        raise RestError(f"kubectl {command[0]} in {SECOND}: {done.stderr.strip()[-300:]}")
    return done.stdout


def releases(place: Place) -> tuple[str, str]:
    """Of the settings in both clusters; empty where there are none, or where nobody answers."""
    found = []
    for ask in (partial(kubectl, place.cluster), partial(kubectl_there, place)):
        try:
            found.append(ask("get", "configmap", "settings", "--namespace=orders", "--output=jsonpath={.data.release}"))
        except (AssertionError, RestError):
            found.append("")
    return found[0], found[1]


def unsettled(place: Place, *wanted: str) -> list[str]:
    found = releases(place)
    return [] if found == wanted else [f"the clusters have settings {found}"]


def undelivered(place: Place, release: str = "v1") -> list[str]:
    """What is still missing until the release runs and Argo CD says so."""
    said = place.rest.get(APPLICATION, dict).get("status", {})
    state = said.get("sync", {}).get("status"), said.get("health", {}).get("status")
    if state != ("Synced", "Healthy"):
        return [f"the Application is {state}"]
    labels = place.rest.get(DEPLOYMENT, dict)["spec"]["template"]["metadata"]["labels"]
    if labels["release"] != release:
        return [f"release {labels['release']} runs"]
    return readiness.workload_missing(place.rest, DEPLOYMENT)


def unrepaired(place: Place) -> list[str]:
    replicas = place.rest.get(DEPLOYMENT, dict)["spec"]["replicas"]
    return [] if replicas == 2 else [f"replicas are {replicas}"]


def verdicts(place: Place, folder: Path) -> dict[str, str]:
    options = ["--cluster=lab", f"--controls={','.join(OF_ARGO_CD)}", f"--run-dir={folder}"]
    subprocess.run([sys.executable, "-m", "evenkeel", "audit", *options], check=False, capture_output=True)
    run = json.loads((folder / "run.json").read_bytes())
    return {control["id"]: control["verdict"] for control in run["controls"] if control["id"] in OF_ARGO_CD}


def test_what_is_changed_by_hand_is_changed_back(lab: Lab, orders: tuple[Place, str]) -> None:
    place, _ = orders
    kubectl(lab, "scale", "--namespace=orders", "--replicas=1", "deployment/orders")
    readiness.wait_for("the repair", lambda: unrepaired(place), REPAIRED_S)


def test_controls_pass_and_fail_with_the_real_objects(lab: Lab, orders: tuple[Place, str], tmp_path: Path) -> None:
    place, _ = orders
    readiness.wait_for("the delivery", lambda: undelivered(place), DELIVERED_S)
    assert verdicts(place, tmp_path / "good") == dict.fromkeys(OF_ARGO_CD, "pass")
    server = ("--namespace=argocd", "deployment/argocd-repo-server")
    kubectl(lab, "scale", "--replicas=1", *server)
    place.rest.merge(APPLICATION, {"spec": {"source": {"targetRevision": "HEAD"}, "syncPolicy": None}})
    try:
        # The Application was changed by hand, too: that is what LCM-21 finds.
        assert verdicts(place, tmp_path / "bad") == dict.fromkeys(OF_ARGO_CD, "fail")
    finally:
        kubectl(lab, "scale", "--replicas=2", *server)
        kubectl(lab, "apply", manifest=EXAMPLE.read_text())


def test_another_release_is_delivered_without_a_failed_request(orders: tuple[Place, str]) -> None:
    place, url = orders
    readiness.wait_for("the delivery", lambda: undelivered(place), DELIVERED_S)
    with asked(url) as answers:
        place.rest.merge(APPLICATION, {"spec": {"source": {"targetRevision": "v2"}}})
        readiness.wait_for("release v2", lambda: undelivered(place, "v2"), DELIVERED_S)
    assert answers.keys() == {200}, answers


def test_services_go_on_without_argo_cd_and_drift_is_mended_when_it_is_back(
    lab: Lab, orders: tuple[Place, str]
) -> None:
    place, url = orders
    path = f"/api/v1/namespaces/{NAMESPACE}/pods"
    with asked(url) as answers:
        killed = place.rest.items(path, Pod)
        for pod in killed:
            place.rest.delete(f"{path}/{pod.name}", body={"gracePeriodSeconds": 0})
        kubectl(lab, "scale", "--namespace=orders", "--replicas=1", "deployment/orders")
        assert unrepaired(place), "Argo CD mended it although all of its pods had just been killed"
        readiness.wait_for("the repair", lambda: unrepaired(place), BACK_S)
    assert len(killed) >= 13
    assert answers.keys() == {200}, answers
    assert status(url) == 200


def test_settings_are_delivered_to_both_clusters_and_repaired_there(clusters: Place) -> None:
    readiness.wait_for("the settings", lambda: unsettled(clusters, "v1", "v1"), DELIVERED_S)
    kubectl_there(clusters, "delete", "configmap", "settings", "--namespace=orders")
    readiness.wait_for("the repair", lambda: unsettled(clusters, "v1", "v1"), REPAIRED_S)


def test_a_cluster_gets_its_settings_although_the_other_one_is_away(lab: Lab, clusters: Place) -> None:
    servers = ("--namespace=reference", "deployment/second-cluster")
    kubectl(lab, "scale", "--replicas=0", *servers)
    try:
        readiness.wait_for("the second cluster to be away", lambda: unsettled(clusters, "v1", ""), DELIVERED_S)
        kubectl(lab, "apply", manifest=SETTINGS.read_text().replace("targetRevision: v1", "targetRevision: v2"))
        readiness.wait_for("release v2", lambda: unsettled(clusters, "v2", ""), DELIVERED_S)
    finally:
        kubectl(lab, "scale", "--replicas=2", *servers)
    readiness.wait_for("release v2 in both", lambda: unsettled(clusters, "v2", "v2"), BACK_S)
