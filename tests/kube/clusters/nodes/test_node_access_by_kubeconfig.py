"""Node access on a cluster that is known only by its kubeconfig, against a fake API server."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from evenkeel.base.profile import Nodes, Power
from evenkeel.kube.clusters import open_cluster, reopen
from evenkeel.kube.clusters.cluster import Capability, Cluster, ClusterError
from tests.chaos.fake_api import FakeApi

PODS = "/api/v1/namespaces/evenkeel-nodes/pods"


class NoPrivilegedPodsApi(FakeApi):
    """A fake API server whose admission webhook rejects privileged pods."""

    def respond(self, method: str, path: str, query: dict[str, list[str]], body: Any) -> tuple[int, Any]:
        if method == "POST" and path == PODS:
            return 403, {"message": "admission webhook no-privileged-pods denied the request"}
        return super().respond(method, path, query, body)


@pytest.fixture
def api() -> Iterator[NoPrivilegedPodsApi]:
    with NoPrivilegedPodsApi() as running:
        running.objects["/api/v1/nodes/master-1"]["status"]["images"] = [{"names": ["registry.k8s.io/pause:3.10"]}]
        yield running


@pytest.fixture
def cluster(api: NoPrivilegedPodsApi, tmp_path: Path) -> Cluster:
    opened = open_cluster("kubeconfig", api.kubeconfig(tmp_path))
    opened.configure_node_access(Nodes(shell="pod"))
    return opened


def test_reading_capabilities_changes_nothing(api: NoPrivilegedPodsApi, cluster: Cluster) -> None:
    assert Capability.NODE_EXEC in cluster.capabilities
    assert cluster.uses_node_pods
    assert "nodes.power" in cluster.unsupported_reason(Capability.NODE_POWER)
    assert "needs the API" in cluster.unsupported_reason(Capability.NODE_CONSOLE)
    assert [node.role for node in cluster.nodes()].count("control-plane") == 3
    assert api.changed == []


def test_rejected_node_pod_error_names_the_webhook(cluster: Cluster) -> None:
    with pytest.raises(
        ClusterError, match=r"refuses a privileged pod in namespace evenkeel-nodes.*no-privileged-pods.*"
    ):
        cluster.check_node_access(read_only=False)


def test_a_dry_run_starts_no_pod(api: NoPrivilegedPodsApi, cluster: Cluster) -> None:
    cluster.dry_run = True
    with pytest.raises(ClusterError, match="a dry run does not start"):
        cluster.exec("master-1", ["true"])
    assert api.changed == []


def test_disconnect_deletes_the_namespace_that_was_created(api: NoPrivilegedPodsApi, cluster: Cluster) -> None:
    with pytest.raises(ClusterError):
        cluster.check_node_access(read_only=False)
    assert "/api/v1/namespaces/evenkeel-nodes" in api.objects
    cluster.disconnect_nodes()
    assert "/api/v1/namespaces/evenkeel-nodes" not in api.objects


def test_reopened_cluster_keeps_nodes_and_power_commands_while_the_api_is_down(
    api: NoPrivilegedPodsApi, cluster: Cluster
) -> None:
    cluster.configure_node_access(
        Nodes(ssh="ssh {name}", power=Power(switch_off="false", switch_on="true", state="echo running"))
    )
    nodes = cluster.nodes()
    reference = cluster.reference()
    api.down = True
    reopened = reopen(reference)
    assert [node.name for node in reopened.nodes()] == [node.name for node in nodes]
    reopened.power_on("master-1")
