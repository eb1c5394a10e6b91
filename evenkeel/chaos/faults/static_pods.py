"""Static pods: how their processes are ended, kept from starting, and started with another manifest.

Where the manifest changes, the kubelet is stopped for it. Taking a manifest away instead would be the obvious way, and
costs more than a minute: the kubelet then deletes the pod's mirror through its own node's API server, which waits for
the very etcd that has just been stopped, and the kubelet does nothing else until that has timed out (measured: an etcd
whose manifest was back did not run 60 s later; docs/decisions/0017).

Where they are only to stay down, the container runtime is stopped and the kubelet goes on. A kubelet that starts has no
mirrors in mind yet and creates them before it looks at containers, again through its own node's API server: where most
members of etcd are gone that costs a minute for each pod.
"""

from __future__ import annotations

import re
from collections.abc import Callable

from evenkeel.chaos.faults.fault import Victim
from evenkeel.clusters.cluster import Capability, Cluster, ClusterError
from evenkeel.timing.waiting import attempts

ETCD = "/etc/kubernetes/manifests/etcd.yaml"
KUBELET = "kubelet"
RUNTIME = "containerd"
API_SERVER = "kube-apiserver"
QUIET_LOOKS = 3  # in a row that found no process
BOUND_S = 10.0
NEEDS = {Capability.NODE_CONSOLE, Capability.NODE_EXEC, Capability.NODE_SERVICES}  # of whoever holds them


def kill(cluster: Cluster, victim: Victim, program: str) -> None:
    """SIGKILL to the process of a static pod, which its kubelet starts again. Raises `ClusterError` when there is
    none."""
    if not cluster.kill(victim.node, program):
        raise ClusterError(f"node {victim.node} runs no process {program}; did it end by itself?")


def hold(cluster: Cluster, node: str, *programs: str, by: str = KUBELET) -> None:
    """End these programs of a node, and keep them from being started again: `by` is the service that is stopped for it,
    `KUBELET` or `RUNTIME`. Raises `ClusterError`."""
    cluster.stop_service(node, by)
    for program in programs:
        end(cluster, node, program)


def end(cluster: Cluster, node: str, program: str) -> None:
    """SIGKILL until none runs any more: one may just have been started."""
    quiet = 0
    for _ in attempts(BOUND_S, every_s=0.05):
        quiet = 0 if cluster.kill(node, program) else quiet + 1
        if quiet == QUIET_LOOKS:
            return
    raise ClusterError(f"node {node} still starts {program} {BOUND_S:.0f} s after what starts it was stopped")


def restart(cluster: Cluster, node: str, change: Callable[[], None]) -> None:
    """Start etcd anew after `change`. The node's API server goes with it: it can do nothing without its etcd but let
    clients wait, and one that is not there is left out by the balancer at once."""
    try:
        hold(cluster, node, API_SERVER, "etcd")
        change()
    finally:
        cluster.start_service(node, KUBELET)


def with_flag(manifest: str, flag: str, value: str) -> str:
    """The manifest with one flag of its first command set to another value, or added. Raises `ClusterError`."""
    line = f"--{flag}={value}"
    changed, count = re.subn(rf"(?m)^( *- )--{re.escape(flag)}=.*$", rf"\g<1>{line}", manifest)
    if not count:
        command = r"(?m)^( *)- command:\n *- \S+$"
        changed, count = re.subn(command, rf"\g<0>\n\g<1>  - {line}", manifest, count=1)
    if not count:
        raise ClusterError("the manifest has no command in kubeadm's form; was it written by hand?")
    return changed
