"""Pairs a node with a shell. All operations on nodes run their scripts through this class."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from dataclasses import dataclass

from evenkeel.kube.clusters.cluster import CommandResult, ProviderNode
from evenkeel.kube.clusters.nodes.program import checked_output
from evenkeel.kube.clusters.nodes.shells.shell import Shell

# Programs are looked up in the PATH of process 1 and in the usual directories. etcd's tools come from its image, which
# is unpacked on the disk of every node that runs a member.
_ENVIRONMENT_SCRIPT = """\
init_path=$(tr '\\0' '\\n' < /proc/1/environ 2> /dev/null | sed -n 's/^PATH=//p')
PATH="${init_path:+$init_path:}/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
HOME=/root KUBECONFIG=/etc/kubernetes/admin.conf
export PATH HOME KUBECONFIG
"""
_FIND_ETCD_TOOLS = """\
if ! command -v %s > /dev/null; then
  for file in /var/lib/containerd/*overlayfs/snapshots/*/fs/usr/local/bin/etcdctl \\
      /var/lib/containerd/*.native/snapshots/*/usr/local/bin/etcdctl \\
      /var/lib/containers/storage/overlay/*/diff/usr/local/bin/etcdctl \\
      /var/lib/docker/overlay2/*/diff/usr/local/bin/etcdctl /proc/[0-9]*/root/usr/local/bin/etcdctl; do
    if [ -x "$file" ]; then PATH="$PATH:${file%%/*}"; break; fi
  done
fi
"""


@dataclass(frozen=True)
class Machine:
    """A node that commands can be run on."""

    node: ProviderNode
    shell: Shell

    @property
    def name(self) -> str:
        """The node's name."""
        return self.node.name

    def run(self, script: str, timeout_s: float = 30.0) -> CommandResult:
        """Run a shell script on the node, and return its result whatever its exit code.

        Raises:
            ClusterError: The script could not be started, or timed out.
        """
        return self.shell.run(self.node, _ENVIRONMENT_SCRIPT + script, timeout_s)

    def check_output(self, script: str, timeout_s: float = 30.0) -> str:
        """Run a shell script on the node, and return its standard output.

        Raises:
            ClusterError: The script could not be started, timed out, or failed.
        """
        return checked_output(self.run(script, timeout_s), f"node {self.name}")

    def run_disruptive(self, script: str, *, disconnects: bool) -> None:
        """Run a script that may break the connection to the node.

        If `disconnects` is set, the script runs in the background 0.2 seconds later, so that the response arrives
        first.
        """
        self.check_output(
            f"{{ sleep 0.2\n{script}\n}} < /dev/null > /dev/null 2>&1 &\nexit 0" if disconnects else script
        )

    def exec(self, argv: Sequence[str], timeout_s: float, stdin: str | None) -> CommandResult:
        """Run one command, with `stdin` as its standard input. If it mentions etcd, etcdctl is put on PATH first."""
        command = " ".join(map(shlex.quote, argv))
        etcd_setup = _FIND_ETCD_TOOLS % "etcdctl" if "etcd" in command else ""
        pipe = "" if stdin is None else f"printf %s {shlex.quote(stdin)} | "
        return self.run(f"{etcd_setup}{pipe}{command}", timeout_s)
