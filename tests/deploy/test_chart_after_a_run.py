"""The real Helm installs the chart on a real API server, in which a run has created the namespace `evenkeel`."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from evenkeel.chaos.context.application import parse
from evenkeel.chaos.experiment import role
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.safety import lease, run_namespace
from evenkeel.kube import managed_namespace
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from tests import apiserver
from tests.apiserver import ApiServer
from tests.deploy import helm

pytestmark = pytest.mark.integration

NIGHT = "--set=chaos.enabled=true,policy.night.namespaces={default},reports.volume.storageClass=any"


@pytest.fixture
def server() -> Iterator[ApiServer]:
    """A server for each test, because nothing here finishes the deletion of a namespace."""
    with apiserver.running() as running:
        yield running


@pytest.fixture
def cluster(server: ApiServer, tmp_path: Path) -> KubeconfigCluster:
    return KubeconfigCluster.open(server.write_kubeconfig(tmp_path / "admin", {"token": server.token}), None)


def install(cluster: KubeconfigCluster, namespace: str = "default") -> subprocess.CompletedProcess[str]:
    command = f"upgrade --install evenkeel --namespace={namespace} --kubeconfig={cluster.kubeconfig}"
    return helm.run(helm.program(), command, NIGHT)


def uninstall(cluster: KubeconfigCluster) -> None:
    command = [helm.program(), "uninstall", "evenkeel", "--namespace=default", f"--kubeconfig={cluster.kubeconfig}"]
    subprocess.run(command, check=True, capture_output=True)


def has_namespace(cluster: KubeconfigCluster) -> bool:
    found = managed_namespace.find(cluster.rest(), run_namespace.NAMESPACE)
    return found is not None and not found.metadata.deletion_timestamp


def test_the_chart_and_a_running_run_leave_each_other_alone(cluster: KubeconfigCluster) -> None:
    rest = cluster.rest()
    run_namespace.create(rest)
    running = lease.RunLease(rest, "running")
    running.take()
    for _ in ("install", "upgrade"):
        assert (done := install(cluster)).returncode == 0, done.stderr
    assert lease.is_held_by(rest, "running")
    assert run_namespace.permissions(rest) == (), "the chart's night may not create or delete namespaces"
    running.release()
    lease.delete_run_namespace(cluster)
    assert has_namespace(cluster)

    uninstall(cluster)
    assert has_namespace(cluster)
    lease.delete_run_namespace(cluster)
    assert not has_namespace(cluster)
    assert "kubectl wait --for=delete namespace/evenkeel" in install(cluster).stderr


def test_no_run_deletes_a_release_in_the_namespace_that_a_run_has_created(cluster: KubeconfigCluster) -> None:
    run_namespace.create(cluster.rest())
    assert (done := install(cluster, run_namespace.NAMESPACE)).returncode == 0, done.stderr
    lease.delete_run_namespace(cluster)
    assert has_namespace(cluster)


def test_an_upgrade_keeps_the_namespace_that_the_chart_has_created(cluster: KubeconfigCluster) -> None:
    for _ in ("install", "upgrade"):
        assert (done := install(cluster)).returncode == 0, done.stderr
        assert has_namespace(cluster)


def test_no_run_deletes_a_printed_role_that_was_applied_after_a_run(
    server: ApiServer, cluster: KubeconfigCluster
) -> None:
    run_namespace.create(cluster.rest())
    server.apply(role.manifests([catalogue.fault("F-01")], parse("default/web")))
    lease.delete_run_namespace(cluster)
    assert has_namespace(cluster)
    assert run_namespace.permissions(cluster.rest()) == ()
