"""Runs an OpenSSH server as a service on each lab node, so that it restarts after a reboot."""

from __future__ import annotations

import shlex
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from evenkeel.base.timing.waiting import attempts
from evenkeel.lab.lab import Lab
from evenkeel.lab.machines import fabric, node
from tests import programs

SERVICE = "evenkeel/services/sshd"
FILES = "evenkeel/sshd"  # both in a node's /etc
ANSWERS_WITHIN_S = 30.0

CONFIG = f"""\
HostKey /etc/{FILES}/host
AuthorizedKeysFile /etc/{FILES}/allowed
StrictModes no
PidFile none
SetEnv PATH={node.PATH}
"""
RUN = """\
#!/bin/sh
exec >> /var/log/sshd.log 2>&1
mkdir -p /run/sshd
grep -q ^sshd: /etc/passwd || echo sshd:x:74:65534::/run/sshd:/usr/sbin/nologin >> /etc/passwd
# Bash would read this machine's .bashrc for each command, which may take longer than the command.
sed -i 's|^\\(root:.*:\\)/bin/bash$|\\1/bin/sh|' /etc/passwd
export LD_LIBRARY_PATH={libraries}
exec {path} -D -e -f /etc/{files}/config
"""


@contextmanager
def served(lab: Lab, folder: Path) -> Iterator[str]:
    """Every node has a server for as long as the block lasts. Yields the command that reaches one, as a profile has it:
    the lab's network can only be entered by root, so it begins with `nsenter`."""
    client = programs.program(["ssh"], "openssh-client", "usr/bin/ssh")
    keygen = programs.program(["ssh-keygen"], "openssh-client", "usr/bin/ssh-keygen")
    server = programs.program([], "openssh-server", "usr/sbin/sshd")
    for name in ("host", "key"):
        words = [keygen.path, "-q", "-t", "ed25519", "-N", "", "-f", str(folder / name)]
        subprocess.run(words, env=keygen.environment, check=True)
    files = {
        f"{FILES}/config": CONFIG,
        f"{FILES}/host": (folder / "host").read_text(),
        f"{FILES}/allowed": (folder / "key.pub").read_text(),
        f"{SERVICE}/run": RUN.format(libraries=server.libraries, path=server.path, files=FILES),
    }
    client.link(folder / "ssh")
    words = ["nsenter", f"--net={fabric.path()}", str(folder / "ssh"), "-i", str(folder / "key")]
    words += ["-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null", "-o", "LogLevel=ERROR"]
    words += ["-o", "BatchMode=yes", "-o", "ConnectTimeout=5"]
    command = f"{shlex.join(words)} root@{{address}}"
    try:
        for one in lab.nodes():
            _install(lab, one.name, files)
        for one in lab.nodes():
            _wait(command.format(address=one.address))
        yield command
    finally:
        for one in lab.nodes():
            _remove(lab, one.name)


def _install(lab: Lab, name: str, files: dict[str, str]) -> None:
    """Install the server's files on the running node and in the /etc that it gets at boot."""
    for path, text in files.items():
        mode = 0o700 if path.endswith("run") else 0o600
        kept = lab.spec.node(name).etc / path
        kept.parent.mkdir(parents=True, exist_ok=True)
        kept.write_text(text)
        kept.chmod(mode)
        access = f"/etc/{path}"
        write = f"mkdir -p {Path(access).parent} && cat > {access} && chmod {mode:o} {access}"
        assert lab.exec(name, ["sh", "-c", write], stdin=text).returncode == 0
    assert lab.exec(name, ["cp", "-R", f"/etc/{SERVICE}", "/run/service/"]).returncode == 0


def _remove(lab: Lab, name: str) -> None:
    for path in (SERVICE, FILES):
        shutil.rmtree(lab.spec.node(name).etc / path, ignore_errors=True)
    end = f"sv -w 5 force-shutdown /run/service/sshd; rm -rf /run/service/sshd /etc/{SERVICE} /etc/{FILES}"
    lab.exec(name, ["sh", "-c", end])


def _wait(command: str) -> None:
    error = ""
    for _ in attempts(ANSWERS_WITHIN_S, every_s=0.5):
        done = subprocess.run([*shlex.split(command), "true"], capture_output=True, text=True, check=False)
        if done.returncode == 0:
            return
        error = done.stderr.strip()
    raise AssertionError(f"no answer by SSH within {ANSWERS_WITHIN_S:.0f} s: {error}")
