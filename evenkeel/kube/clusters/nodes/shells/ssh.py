"""Runs scripts on nodes with the local SSH client, using its usual keys, jump hosts and known hosts.

Commands to one node share a connection, so only the first one logs in. The connection closes after 20 seconds without
use or 6 seconds without a response, and the next command opens a new one.
"""

from __future__ import annotations

import hashlib
import os
import shlex
import stat
import tempfile
from collections.abc import Sequence
from pathlib import Path

from msgspec.structs import replace

from evenkeel.kube.clusters.cluster import ClusterError, CommandResult, ProviderNode
from evenkeel.kube.clusters.nodes import program
from evenkeel.kube.clusters.nodes.shells.shell import Shell, wrap_for_stdin

SSH_ERROR_EXIT_CODE = 255  # the exit code of ssh when it cannot connect or log in
MIN_SECRET_LENGTH = 5  # so that the errors of `sudo` on the node stay readable
OPTIONS = ("-T", "-oBatchMode=yes", "-oConnectTimeout=5")
MAX_CONTROL_PATH = 103 - 17  # bytes of a socket's path on macOS, whose $TMPDIR is long, less the suffix that ssh adds
MULTIPLEXING_OPTIONS = (
    "-oControlMaster=auto",
    "-oControlPersist=20",
    "-oServerAliveInterval=2",
    "-oServerAliveCountMax=3",
)


class Ssh(Shell):
    """A shell over SSH.

    `command` comes from the policy, such as `ssh admin@{address} sudo`. A command appended to it must run as root.
    """

    description = "SSH"
    needs_network = True

    def __init__(self, command: str) -> None:
        self._command = command

    def run(self, node: ProviderNode, script: str, timeout_s: float = 30.0) -> CommandResult:
        argv = program.expand(self._command, "nodes.ssh", name=node.name, address=node.address)
        arguments = [each for each in argv[1:] if len(each) >= MIN_SECRET_LENGTH and each in self._command]
        for position, argument in enumerate(argv, 1):
            if argument.rpartition("/")[2] == "ssh":  # perhaps behind `sudo` or `ip netns exec`
                argv[position:position] = [*OPTIONS, *_multiplexing_options(argv)]
                break
        result = program.run([*argv, "sh", "-s"], timeout_s, wrap_for_stdin(script))
        if result.returncode == SSH_ERROR_EXIT_CODE:
            raise ClusterError(
                f"node {node.name} can't be reached by SSH: {program.private_output(result.stderr, argv[0])}; "
                "check the SSH settings in the policy"
            )
        if any(argument in result.stderr for argument in arguments):  # a wrapper of ssh has printed its command line
            return replace(result, stderr=program.private_output(result.stderr, argv[0]))
        return result


def _multiplexing_options(argv: Sequence[str]) -> Sequence[str]:
    """Return the options for connection sharing, or none if there is no private directory for the control socket."""
    folder = Path(tempfile.gettempdir()) / f"evenkeel-ssh-{os.getuid()}"
    try:
        folder.mkdir(mode=0o700, exist_ok=True)
        status = folder.lstat()
    except OSError:
        return ()
    if status.st_uid != os.getuid() or status.st_mode != stat.S_IFDIR | 0o700:
        return ()
    path = folder / hashlib.sha256(shlex.join(argv).encode()).hexdigest()[:16]
    return [*MULTIPLEXING_OPTIONS, f"-oControlPath={path}"] if len(bytes(path)) <= MAX_CONTROL_PATH else ()
