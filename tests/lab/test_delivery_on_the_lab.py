"""Argo CD delivers and self-heals examples/delivery, and services keep running without it."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest
from msgspec.structs import replace

from evenkeel.base.result.model import Verdict
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.run import run as run_experiment
from evenkeel.kube.clusters.systems import NAMESPACE as REFERENCE
from evenkeel.kube.clusters.systems import SystemAccess
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import RestError
from evenkeel.lab import readiness
from evenkeel.lab.lab import Lab
from evenkeel.lab.systems.argocd import NAMESPACE
from evenkeel.lab.systems.second_cluster import NAME as SECOND
from tests.lab.example import continuous_requests, kubectl, running, status
from tests.lab.reference_systems import installed_system

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="platform")]

EXAMPLE = Path(__file__).parents[2] / "examples" / "delivery" / "orders.yaml"
SETTINGS = EXAMPLE.with_name("settings.yaml")
NODE_PORT = 30116
APPLICATION = f"/apis/argoproj.io/v1alpha1/namespaces/{NAMESPACE}/applications/orders"
DEPLOYMENT = "/apis/apps/v1/namespaces/orders/deployments/orders"
DELIVERY_TIMEOUT_S = 120.0
SELF_HEAL_TIMEOUT_S = 30.0
RECOVERY_TIMEOUT_S = 300.0  # the members of its Redis start one after another
ARGO_CD_CONTROLS = ["LCM-01", "LCM-02", "LCM-21"]


@pytest.fixture(scope="module")
def orders(lab: Lab) -> Iterator[tuple[SystemAccess, str]]:
    """The example, delivered, and the URL of its service."""
    with running(lab, "argocd", EXAMPLE, delivery_problems) as access:
        yield access, f"http://{access.address(NODE_PORT)}/hostname"


@pytest.fixture(scope="module")
def clusters(lab: Lab, orders: tuple[SystemAccess, str]) -> Iterator[SystemAccess]:
    """Argo CD delivers the same settings to the lab and to a second cluster."""
    with installed_system(lab, "etcd"), installed_system(lab, "second-cluster"):
        kubectl(lab, "apply", manifest=SETTINGS.read_text())
        try:
            yield orders[0]
        finally:
            # Argo CD also removes the settings, as long as it reaches the clusters.
            kubectl(lab, "delete", "--cascade=foreground", manifest=SETTINGS.read_text())


def kubectl_in_second_cluster(access: SystemAccess, *command: str) -> str:
    """Run kubectl against the second cluster and return its output. Raises `RestError`."""
    service = access.rest.get(f"/api/v1/namespaces/{REFERENCE}/services/{SECOND}", dict)
    server = {"server": f"https://{service['spec']['clusterIP']}", "insecure-skip-tls-verify": True}
    kubeconfig = {
        "clusters": [{"name": SECOND, "cluster": server}],
        "users": [{"name": SECOND, "user": {"token": access.secret(SECOND, "token")}}],
        "contexts": [{"name": SECOND, "context": {"cluster": SECOND, "user": SECOND}}],
        "current-context": SECOND,
    }
    # Nodes reach the Service. The token only goes through a pipe.
    argv = ["kubectl", "--kubeconfig=/dev/stdin", "--request-timeout=10s", *command]
    done = access.cluster.exec("master-1", argv, 30, stdin=json.dumps(kubeconfig))
    if done.returncode:
        raise RestError(f"kubectl {command[0]} in {SECOND}: {done.stderr.strip()[-300:]}")
    return done.stdout


def releases(access: SystemAccess) -> tuple[str, str]:
    """Return the release of the settings in each cluster; empty if they are missing or the cluster is down."""
    versions = []
    for run_kubectl in (partial(kubectl, access.cluster), partial(kubectl_in_second_cluster, access)):
        try:
            versions.append(
                run_kubectl("get", "configmap", "settings", "--namespace=orders", "--output=jsonpath={.data.release}")
            )
        except AssertionError, RestError:
            versions.append("")
    return versions[0], versions[1]


def settings_problems(access: SystemAccess, *wanted: str) -> list[str]:
    versions = releases(access)
    return [] if versions == wanted else [f"the clusters have settings {versions}"]


def shutdown_problems(access: SystemAccess) -> list[str]:
    """Return nothing once the second cluster has no pod, and does not respond."""
    return [f"{pod.name} still exists" for pod in access.pods(SECOND)] or settings_problems(access, "v1", "")


def delivery_problems(access: SystemAccess, release: str = "v1") -> list[str]:
    """Return what is missing until the release runs and Argo CD reports it as synced and healthy."""
    app_status = access.rest.get(APPLICATION, dict).get("status", {})
    state = app_status.get("sync", {}).get("status"), app_status.get("health", {}).get("status")
    if state != ("Synced", "Healthy"):
        return [
            f"the Application is {state}",
            *(condition["message"] for condition in app_status.get("conditions", ())),
        ]
    labels = access.rest.get(DEPLOYMENT, dict)["spec"]["template"]["metadata"]["labels"]
    if labels["release"] != release:
        return [f"release {labels['release']} runs"]
    return readiness.workload_missing(access.rest, DEPLOYMENT)


def drift_problems(access: SystemAccess) -> list[str]:
    replicas = access.rest.get(DEPLOYMENT, dict)["spec"]["replicas"]
    return [] if replicas == 2 else [f"replicas are {replicas}"]


def verdicts(access: SystemAccess, folder: Path) -> dict[str, str]:
    policy = folder.with_suffix(".yaml")
    policy.write_text("extends: lab\nlifecycle: {required: [gitops]}")  # otherwise a manual sync is only advice
    options = ["--cluster=lab", f"--policy={policy}", f"--controls={','.join(ARGO_CD_CONTROLS)}"]
    options.append(f"--run-dir={folder}")
    subprocess.run([sys.executable, "-m", "evenkeel", "audit", *options], check=False, capture_output=True)
    run = json.loads((folder / "run.json").read_bytes())
    return {control["id"]: control["verdict"] for control in run["controls"] if control["id"] in ARGO_CD_CONTROLS}


def test_argo_cd_reverts_a_manual_change(lab: Lab, orders: tuple[SystemAccess, str]) -> None:
    access, _ = orders
    kubectl(lab, "scale", "--namespace=orders", "--replicas=1", "deployment/orders")
    readiness.wait_for("the repair", lambda: drift_problems(access), SELF_HEAL_TIMEOUT_S)


def test_controls_pass_and_fail_with_the_real_objects(
    lab: Lab, orders: tuple[SystemAccess, str], tmp_path: Path
) -> None:
    access, _ = orders
    readiness.wait_for("the delivery", lambda: delivery_problems(access), DELIVERY_TIMEOUT_S)
    assert verdicts(access, tmp_path / "good") == dict.fromkeys(ARGO_CD_CONTROLS, "pass")
    server = ("--namespace=argocd", "deployment/argocd-repo-server")
    kubectl(lab, "scale", "--replicas=1", *server)
    access.rest.merge(APPLICATION, {"spec": {"source": {"targetRevision": "HEAD"}, "syncPolicy": None}})
    try:
        # The Application was changed by hand, too: that is what LCM-21 finds.
        assert verdicts(access, tmp_path / "bad") == {"LCM-01": "fail", "LCM-02": "fail", "LCM-21": "advice"}
    finally:
        kubectl(lab, "scale", "--replicas=2", *server)
        kubectl(lab, "apply", manifest=EXAMPLE.read_text())


@pytest.mark.parametrize(("fault", "is_drift"), [("F-26", False), ("F-62", True)], ids=["rollout", "scale-down"])
def test_a_fault_that_argo_cd_heals_is_unknown_and_another_passes(
    lab: Lab, orders: tuple[SystemAccess, str], fault: str, is_drift: bool
) -> None:
    """The test revision only adds an annotation, which Argo CD does not count as drift."""
    access, url = orders
    readiness.wait_for("the delivery", lambda: delivery_problems(access), DELIVERY_TIMEOUT_S)
    before = access.rest.get(DEPLOYMENT, dict)["spec"]
    settings = replace(runner.settings_for(lab, allow_disruption=True), app="orders/orders", app_url=url)
    experiment, definition = runner.find_experiment(fault, "")
    if is_drift:  # Argo CD backs off between repairs, and the observation ends with the first one
        experiment = replace(experiment, observe_s=(DELIVERY_TIMEOUT_S, DELIVERY_TIMEOUT_S))
    try:
        result = run_experiment(experiment, settings, definition, may_repeat=False)
    finally:
        runner.clean_up(settings)
    assert result.verdict is (Verdict.UNKNOWN if is_drift else Verdict.PASS), result.reason
    assert all(word in result.interference for word in ("argocd", "spec.replicas", "orders/orders")) == is_drift
    assert access.rest.get(DEPLOYMENT, dict)["spec"] == before


def test_another_release_is_delivered_without_a_failed_request(orders: tuple[SystemAccess, str]) -> None:
    access, url = orders
    readiness.wait_for("the delivery", lambda: delivery_problems(access), DELIVERY_TIMEOUT_S)
    with continuous_requests(url) as responses:
        access.rest.merge(APPLICATION, {"spec": {"source": {"targetRevision": "v2"}}})
        readiness.wait_for("release v2", lambda: delivery_problems(access, "v2"), DELIVERY_TIMEOUT_S)
    assert responses.keys() == {200}, responses


def test_services_survive_an_argo_cd_outage_and_drift_is_fixed_afterwards(
    lab: Lab, orders: tuple[SystemAccess, str]
) -> None:
    access, url = orders
    path = f"/api/v1/namespaces/{NAMESPACE}/pods"
    with continuous_requests(url) as responses:
        killed = access.rest.items(path, Pod)
        for pod in killed:
            access.rest.delete(f"{path}/{pod.name}", body={"gracePeriodSeconds": 0})
        kubectl(lab, "scale", "--namespace=orders", "--replicas=1", "deployment/orders")
        assert drift_problems(access), "Argo CD mended it although all of its pods had just been killed"
        readiness.wait_for("the repair", lambda: drift_problems(access), RECOVERY_TIMEOUT_S)
    assert len(killed) >= 13
    assert responses.keys() == {200}, responses
    assert status(url) == 200


def test_settings_are_delivered_to_both_clusters_and_repaired_there(clusters: SystemAccess) -> None:
    readiness.wait_for("the settings", lambda: settings_problems(clusters, "v1", "v1"), DELIVERY_TIMEOUT_S)
    kubectl_in_second_cluster(clusters, "delete", "configmap", "settings", "--namespace=orders")
    readiness.wait_for("the repair", lambda: settings_problems(clusters, "v1", "v1"), SELF_HEAL_TIMEOUT_S)


def test_cluster_gets_its_settings_while_the_other_cluster_is_down(lab: Lab, clusters: SystemAccess) -> None:
    servers = ("--namespace=reference", "deployment/second-cluster")
    kubectl(lab, "scale", "--replicas=0", *servers)
    try:
        # Argo CD 3.2.11 panics, and never retries, if a sync's connection times out, as one to a terminating pod may.
        readiness.wait_for("the second cluster to be down", lambda: shutdown_problems(clusters), DELIVERY_TIMEOUT_S)
        kubectl(lab, "apply", manifest=SETTINGS.read_text().replace("targetRevision: v1", "targetRevision: v2"))
        readiness.wait_for("release v2", lambda: settings_problems(clusters, "v2", ""), DELIVERY_TIMEOUT_S)
    finally:
        kubectl(lab, "scale", "--replicas=2", *servers)
    readiness.wait_for("release v2 in both", lambda: settings_problems(clusters, "v2", "v2"), RECOVERY_TIMEOUT_S)
