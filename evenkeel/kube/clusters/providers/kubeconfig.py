"""`--cluster kubeconfig`: any cluster that has a kubeconfig."""

from __future__ import annotations

from pathlib import Path

from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.clusters.provider import Provider


def _open(kubeconfig: Path | None, context: str | None) -> Cluster:
    from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster  # slow to import, and not needed for manifests

    return KubeconfigCluster.open(kubeconfig, context)


PROVIDER = Provider(description="the cluster of a kubeconfig", open=_open)
