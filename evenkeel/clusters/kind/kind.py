"""A kind cluster: the one that there is, or one made for a run by the `kind` command."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import yaml

from evenkeel.clusters.cluster import Cluster, ClusterError
from evenkeel.clusters.kubeconfig import KubeconfigCluster
from evenkeel.clusters.nodes import engine, program
from evenkeel.clusters.provider import NotPossible, Say
from evenkeel.kube.kubeconfig import contexts, default_file
from evenkeel.lab import addons

PREFIX = "kind-"  # of every context that kind writes
MADE = "evenkeel"  # the name of the clusters made here, to be broken
READY_S = 300.0
PULLED_S = 3600.0  # with its images, where the network is slow
CONFIGURATION = Path(__file__).with_name("cluster.yaml")
# Of a dead node, seconds: by default its pods are replaced after five minutes, which nobody wants to watch.
TOLERATED = [
    {"key": f"node.kubernetes.io/{taint}", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 30}
    for taint in ("not-ready", "unreachable")
]


class KindCluster(KubeconfigCluster):
    provider = "kind"


def find(kubeconfig: Path | None, context: str | None) -> KindCluster:
    """The cluster of this context; without one, the current context if it is kind's, else the only one that is. Raises
    ClusterError."""
    kubeconfig = kubeconfig or default_file()
    if context is None:
        current, known = contexts(kubeconfig)
        ours = [name for name in known if name.startswith(PREFIX)]
        if current not in ours and len(ours) != 1:
            found = f"there are several: {', '.join(ours)}; name one with --context" if ours else "none was found"
            raise ClusterError(
                f"which kind cluster? {found}. `evenkeel run --cluster kind` creates one if there is none"
            )
        context = current if current in ours else ours[0]
    opened = KindCluster.open(kubeconfig, context)
    opened.disposable = context == f"{PREFIX}{MADE}"
    return opened


@contextmanager
def during(timings: str, keep: bool, say: Say) -> Iterator[str]:
    """A cluster for one run; where there is one already, it is used and stays. Raises NotPossible, ClusterError."""
    if known := _contexts():
        say(f"using a kind cluster that is there ({', '.join(known)})")
        yield "default"
        return
    _make(say)
    try:
        yield "default"
    finally:
        if keep:
            say(f"the cluster keeps running; remove it with `kind delete cluster --name {MADE}`")
        else:
            _kind("delete", "cluster", "--name", MADE)


def _contexts() -> list[str]:
    try:
        return [name for name in contexts(default_file())[1] if name.startswith(PREFIX)]
    except ClusterError:
        return []


def _make(say: Say) -> None:
    """Three masters and three workers in three zones, and the reference application on them."""
    runs = any(map(shutil.which, engine.PROGRAMS))
    if shutil.which("kind") is None or not runs:
        lacks = "kind (https://kind.sigs.k8s.io)" if runs else "Docker or Podman"
        raise NotPossible(f"there is no kind cluster, and to make one {lacks} must be installed")
    if MADE in _kind("get", "clusters").split():
        raise ClusterError(
            f"kind has a cluster named {MADE!r}, but the kubeconfig has no context for it: run `kind export kubeconfig "
            f"--name {MADE}` to use it, or `kind delete cluster --name {MADE}` to remove it"
        )
    say("making a kind cluster of three masters and three workers: some minutes where its images have to be pulled")
    try:
        _kind("create", "cluster", "--name", MADE, "--config", str(CONFIGURATION), "--wait", f"{READY_S:.0f}s")
        cluster = find(None, f"{PREFIX}{MADE}")
        install(cluster)
        _spread_dns(cluster)
    except BaseException:
        _kind("delete", "cluster", "--name", MADE)
        raise


def samples() -> str:
    """The manifests of a metrics API and the reference application, for a cluster that pulls their images."""
    documents = list(yaml.safe_load_all(addons.manifest(names=("metrics-server", "reference"))))
    for one in documents:
        if (one["kind"], one["metadata"]["name"]) == ("Deployment", "web"):
            one["spec"]["template"]["spec"]["tolerations"] = TOLERATED
        elif (one["kind"], one["metadata"]["name"]) == ("Service", "web"):
            one["spec"]["externalTrafficPolicy"] = "Cluster"  # nobody looks for the nodes that have a pod of it
    return yaml.safe_dump_all(documents)


def install(cluster: Cluster) -> None:
    """Apply the samples and wait until they run. There already is fine. Raises ClusterError."""
    _kubectl(cluster, "apply", "-f", "-", stdin=samples())
    for namespace, deployment in (("reference", "web"), ("kube-system", "metrics-server")):
        _rolled_out(cluster, namespace, deployment)


def _spread_dns(cluster: Cluster) -> None:
    """kind starts both DNS pods on the first master, when there is no other node yet: nobody would survive its loss."""
    _kubectl(cluster, "apply", "-f", "-", stdin=addons.manifest(names=("coredns",)))
    _kubectl(cluster, "-n", "kube-system", "rollout", "restart", "deployment/coredns")
    _rolled_out(cluster, "kube-system", "coredns")


def _rolled_out(cluster: Cluster, namespace: str, deployment: str) -> None:
    _kubectl(cluster, "-n", namespace, "rollout", "status", f"deployment/{deployment}", f"--timeout={READY_S:.0f}s")


def _kubectl(cluster: Cluster, *words: str, stdin: str | None = None) -> None:
    """That of a master, which is always there."""
    node = next(node.name for node in cluster.nodes() if node.role == "control-plane")
    program.output(cluster.exec(node, ["kubectl", *words], READY_S + 60, stdin=stdin), f"kubectl {' '.join(words[:4])}")


def _kind(*words: str) -> str:
    return program.output(program.run(["kind", *words], PULLED_S), f"kind {' '.join(words[:2])}")
