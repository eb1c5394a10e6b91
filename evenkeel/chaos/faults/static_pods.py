"""Kills the processes of static pods, keeps them down, and restarts them with another manifest.

To change a manifest, the kubelet is stopped. Removing the manifest instead costs more than a minute: the kubelet then
deletes the mirror pod through its own node's API server, which waits for the etcd member that was just stopped, and
the kubelet does nothing else until that request times out.

To keep a pod down without a change, the container runtime is stopped and the kubelet keeps running. A restarted kubelet
creates its mirror pods before it starts containers, again through its own node's API server. Without an etcd quorum
that costs a minute for each pod.
"""

from __future__ import annotations

import re
from collections.abc import Callable

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.faults.victim import Victim
from evenkeel.kube.clusters.cluster import Capability, Cluster, ClusterError

ETCD_MANIFEST = "/etc/kubernetes/manifests/etcd.yaml"
KUBELET = "kubelet"
CONTAINER_RUNTIME = "containerd"
API_SERVER = "kube-apiserver"
POLLS_UNTIL_STOPPED = 3  # consecutive polls without a process, after which a program counts as stopped
KILL_TIMEOUT_S = 10.0
REQUIRED_CAPABILITIES = frozenset({Capability.NODE_CONSOLE, Capability.NODE_EXEC, Capability.NODE_SERVICES})


def kill(cluster: Cluster, victim: Victim, program: str) -> None:
    """Send SIGKILL to the process of a static pod on the victim's node. The kubelet restarts it."""
    if not cluster.kill(victim.node, program):
        raise ClusterError(f"process {program} is not running on node {victim.node}; check whether it has crashed")


def keep_down(cluster: Cluster, node: str, *programs: str, service: str = KUBELET) -> None:
    """Stop `service` (`KUBELET` or `CONTAINER_RUNTIME`) on a node so that nothing restarts `programs`, then kill them.

    Raises:
        ClusterError: The service could not be stopped, or a program keeps restarting.
    """
    cluster.stop_service(node, service)
    for program in programs:
        kill_until_gone(cluster, node, program)


def kill_until_gone(cluster: Cluster, node: str, program: str) -> None:
    """Send SIGKILL to a program repeatedly, because a new process may have just been started.

    Raises:
        ClusterError: The program is still being restarted after `KILL_TIMEOUT_S`.
    """
    empty_polls = 0
    for _ in attempts(KILL_TIMEOUT_S, every_s=0.05):
        empty_polls = 0 if cluster.kill(node, program) else empty_polls + 1
        if empty_polls == POLLS_UNTIL_STOPPED:
            return
    raise ClusterError(
        f"node {node} still restarts {program} {KILL_TIMEOUT_S:.0f} s after its kubelet or runtime was stopped; check "
        "what else manages the process"
    )


def restart_etcd(cluster: Cluster, node: str, change: Callable[[], None]) -> None:
    """Stop a node's etcd member, call `change`, and let the kubelet start the member again.

    The node's API server is stopped too. Without its member it would only keep clients waiting, whereas the load
    balancer removes a stopped server at once.
    """
    try:
        keep_down(cluster, node, API_SERVER, "etcd")
        change()
    finally:
        cluster.start_service(node, KUBELET)


def with_flag(manifest: str, flag: str, value: str) -> str:
    """Return the text of a static pod manifest with `--flag=value` set in, or added to, its first command.

    Raises:
        ClusterError: The manifest has no command in the form that kubeadm writes.
    """
    line = f"--{flag}={value}"
    changed, count = re.subn(rf"(?m)^( *- )--{re.escape(flag)}=.*$", rf"\g<1>{line}", manifest)
    if not count:
        command = r"(?m)^( *)- command:\n *- \S+$"
        changed, count = re.subn(command, rf"\g<0>\n\g<1>  - {line}", manifest, count=1)
    if not count:
        raise ClusterError(
            f"cannot add --{flag} to the control-plane component: its static pod manifest has no `command` list "
            "with one flag per line, as kubeadm writes it; skip this fault"
        )
    return changed
