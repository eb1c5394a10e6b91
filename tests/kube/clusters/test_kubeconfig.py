"""A kubeconfig either opens a cluster or gives a one-line error that names the problem."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from evenkeel.kube.client import connect
from evenkeel.kube.clusters import open_cluster, reopen
from evenkeel.kube.clusters.cluster import Capability, ClusterError, Unsupported

VALID_KUBECONFIG = {
    "current-context": "prod",
    "contexts": [
        {"name": "prod", "context": {"cluster": "one", "user": "me"}},
        {"name": "lost", "context": {"cluster": "gone"}},
    ],
    "clusters": [{"name": "one", "cluster": {"server": "https://127.0.0.1:1"}}],
    "users": [{"name": "me", "user": {}}],
}


@pytest.fixture
def file(tmp_path: Path) -> Path:
    path = tmp_path / "config"
    path.write_text(yaml.safe_dump(VALID_KUBECONFIG))
    return path


def test_current_context_is_the_default(file: Path) -> None:
    cluster = open_cluster("kubeconfig", file)
    assert (cluster.context, connect(cluster).host) == ("prod", "https://127.0.0.1:1")


def test_unknown_context_error_lists_the_choices(file: Path) -> None:
    with pytest.raises(ClusterError, match=r"no context 'staging'; choose from prod, lost"):
        open_cluster("kubeconfig", file, "staging")


def test_context_without_a_cluster_is_an_error(file: Path) -> None:
    with pytest.raises(ClusterError, match=r"context 'lost' names no cluster"):
        open_cluster("kubeconfig", file, "lost")


@pytest.mark.parametrize(("text", "message"), [("a: [", "is not YAML"), ("just words", "is not a kubeconfig")])
def test_invalid_kubeconfig_error_names_the_file(tmp_path: Path, text: str, message: str) -> None:
    path = tmp_path / "broken"
    path.write_text(text)
    with pytest.raises(ClusterError, match=f"{path}.*{message}"):
        open_cluster("kubeconfig", path)


def test_missing_kubeconfig_error_names_the_file(tmp_path: Path) -> None:
    with pytest.raises(ClusterError, match="nowhere"):
        open_cluster("kubeconfig", tmp_path / "nowhere")


def test_another_process_reopens_the_same_cluster(file: Path) -> None:
    cluster = reopen(open_cluster("kubeconfig", file, "prod").reference())
    assert (cluster.kubeconfig, cluster.context) == (file, "prod")


def test_unsupported_operation_error_names_the_missing_capability(file: Path) -> None:
    cluster = open_cluster("kubeconfig", file)
    assert Capability.LOAD_BALANCER not in cluster.capabilities
    with pytest.raises(Unsupported, match=r"load-balancer on cluster 'prod': what balances its API servers"):
        cluster.balancers()
