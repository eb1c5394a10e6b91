"""The kind cluster on which the jobs run, and their namespaces."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest import mock

from benchmarks.speed.commands import BenchmarkError, log
from evenkeel.kube.clusters.cluster import CONTROL_PLANE, Cluster, ProviderNode
from evenkeel.kube.clusters.kind import kind
from evenkeel.kube.clusters.kind.size import Size
from evenkeel.kube.clusters.nodes import program

NAME = "benchmark"  # not `kind.CLUSTER_NAME`, in which `prove` takes liberties that a staging cluster does not allow
SIZE = Size(control_planes=1)  # on two cores, three idle control planes already keep processes waiting half of the time


def run_kind(*arguments: str | Path) -> str:
    result = program.run(["kind", *map(str, arguments)], kind.COMMAND_TIMEOUT_S)
    return program.checked_output(result, f"kind {arguments[0]}")


def kubectl(cluster: Cluster, *arguments: str, stdin: str | None = None) -> str:
    return program.checked_output(kind.kubectl(cluster, *arguments, stdin=stdin), f"kubectl {' '.join(arguments)}")


def workers(cluster: Cluster) -> list[ProviderNode]:
    return [node for node in cluster.nodes() if node.role != CONTROL_PLANE] or list(cluster.nodes())


def require_no_cluster() -> None:
    if others := run_kind("get", "clusters").split():
        raise BenchmarkError(f"the kind cluster {others[0]} would slow a new one down; delete it, or pass --context")


@contextmanager
def opened(context: str) -> Iterator[Cluster]:
    """Yield the cluster of `context`. Without one, create a cluster, and delete it afterwards."""
    if context:
        if not context.startswith(kind.CONTEXT_PREFIX):
            raise BenchmarkError(f"--context {context}: name a kind cluster, such as kind-kind")
        yield kind.find(None, context)
        return
    require_no_cluster()
    with TemporaryDirectory() as directory, mock.patch.dict(os.environ, KUBECONFIG=f"{directory}/kubeconfig"):
        configuration = Path(directory, "cluster.yaml")
        configuration.write_text(SIZE.configuration())
        try:
            log(f"creating a kind cluster of {SIZE}")
            wait = f"{kind.READY_TIMEOUT_S:.0f}s"
            run_kind("create", "cluster", "--name", NAME, "--config", configuration, "--wait", wait)
            yield kind.find(None, kind.CONTEXT_PREFIX + NAME)
        finally:
            log("deleting the cluster")
            run_kind("delete", "cluster", "--name", NAME)


@contextmanager
def namespace(cluster: Cluster, name: str) -> Iterator[None]:
    """Create a namespace, and delete it afterwards. One that exists already is an error, and is left alone."""
    kubectl(cluster, "create", "namespace", name)
    try:
        yield
    finally:
        log(f"deleting the namespace {name}")
        kubectl(cluster, "delete", "namespace", name)


def await_workloads(cluster: Cluster, name: str) -> None:
    for workload in kubectl(cluster, "get", "deployments,statefulsets", f"-n{name}", "-oname").split():
        kubectl(cluster, "rollout", "status", workload, f"-n{name}", f"--timeout={kind.READY_TIMEOUT_S:.0f}s")
