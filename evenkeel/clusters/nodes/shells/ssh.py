"""SSH, by the machine's own client and its settings: keys, jump hosts and known hosts are where they always are.

Commands to one node share a connection, so that only the first one has to log in. The connection ends when it was not
used for 20 s, or when the node was silent for 6 s: then the next command makes a new one.
"""

from __future__ import annotations

import hashlib
import os
import shlex
import stat
import tempfile
from collections.abc import Sequence
from pathlib import Path

from evenkeel.clusters.cluster import ClusterError, Completed, Node
from evenkeel.clusters.nodes import program
from evenkeel.clusters.nodes.shells.shell import Shell, complete

FAILED = 255  # ssh itself: no connection, no login
OPTIONS = ("-T", "-oBatchMode=yes", "-oConnectTimeout=5")
MAX_CONTROL_PATH = 103 - 17  # bytes of a socket's path on macOS, whose $TMPDIR is long, less the suffix that ssh adds
SHARED = ("-oControlMaster=auto", "-oControlPersist=20", "-oServerAliveInterval=2", "-oServerAliveCountMax=3")


class Ssh(Shell):
    """`command` is what the profile says, such as `ssh admin@{address} sudo`: it must end where a command of root's can
    follow."""

    by = "SSH"
    by_network = True

    def __init__(self, command: str) -> None:
        self._words = shlex.split(command)

    def run(self, node: Node, script: str, timeout_s: float = 30.0) -> Completed:
        words = [word.format(name=node.name, address=node.address) for word in self._words]
        for number, word in enumerate(words, 1):
            if word.rpartition("/")[2] == "ssh":  # perhaps behind `sudo` or `ip netns exec`
                words[number:number] = [*OPTIONS, *_shared(words)]
                break
        done = program.run([*words, "sh", "-s"], timeout_s, complete(script))
        if done.returncode == FAILED:
            raise ClusterError(f"node {node.name} can't be reached by SSH: {program.last_line(done.stderr)}")
        return done


def _shared(words: Sequence[str]) -> Sequence[str]:
    """Options that let equal commands share a connection. None where the folder for it can't be made, or where other
    users could reach it."""
    folder = Path(tempfile.gettempdir()) / f"evenkeel-ssh-{os.getuid()}"
    try:
        folder.mkdir(mode=0o700, exist_ok=True)
        about = folder.lstat()
    except OSError:
        return ()
    if about.st_uid != os.getuid() or about.st_mode != stat.S_IFDIR | 0o700:
        return ()
    path = folder / hashlib.sha256(shlex.join(words).encode()).hexdigest()[:16]
    return [*SHARED, f"-oControlPath={path}"] if len(bytes(path)) <= MAX_CONTROL_PATH else ()
