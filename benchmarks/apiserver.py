"""A real kube-apiserver and etcd from the lab's binaries, on loopback and in a temporary directory.

There are no controllers or kubelets, so objects stay as they were created and a pod costs only its API object.
"""

from __future__ import annotations

import secrets
import subprocess
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import urllib3
import yaml
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa

from evenkeel.base.ports import free_ports

START_TIMEOUT_S = 300  # an idle machine needs about 5 s
# These need controllers (for tokens and quota usage) or add defaults that the corpus already contains.
DISABLED_ADMISSION_PLUGINS = (
    "ServiceAccount",
    "ResourceQuota",
    "LimitRanger",
    "DefaultTolerationSeconds",
    "TaintNodesByCondition",
)


@dataclass(frozen=True)
class Server:
    """The server's URL, an administrator's token and kubeconfig, and the CA file that verifies the server."""

    address: str
    token: str
    authority: Path
    kubeconfig: Path


@contextmanager
def running(flags: Sequence[str] = (), binaries: Path | None = None) -> Iterator[Server]:
    """Run the server with extra kube-apiserver `flags`. The binaries default to the lab's, from `make setup`.

    Raises:
        RuntimeError: The server exited or did not become ready.
    """
    from evenkeel.lab.artifacts import prepare

    binaries = binaries or prepare(lambda text: None).binaries
    with tempfile.TemporaryDirectory(prefix="evenkeel-apiserver-") as folder:
        home = Path(folder)
        etcd_port, peer_port, port = free_ports(3)
        (home / "service-accounts.key").write_bytes(_signing_key())
        token = secrets.token_hex(16)
        (home / "tokens.csv").write_text(f"{token},benchmark,1,system:masters\n")
        programs = {
            "etcd": _etcd_flags(home, etcd_port, peer_port),
            "kube-apiserver": [*_apiserver_flags(home, etcd_port, port), *flags],
        }
        processes: dict[str, subprocess.Popen[bytes]] = {}
        try:
            for name, arguments in programs.items():
                processes[name] = _start(home, [f"{binaries}/{name}", *arguments])
            server = _write_kubeconfig(home, port, token)
            _wait_until_ready(server, processes)
            yield server
        finally:
            for process in processes.values():
                process.kill()  # its data is discarded anyway
                process.wait()


def _etcd_flags(home: Path, port: int, peer_port: int) -> list[str]:
    return [
        f"--data-dir={home / 'etcd'}",
        "--unsafe-no-fsync",
        f"--quota-backend-bytes={8 << 30}",
        *(f"--{kind}-client-urls=http://127.0.0.1:{port}" for kind in ("listen", "advertise")),
        *(f"--{kind}-urls=http://127.0.0.1:{peer_port}" for kind in ("listen-peer", "initial-advertise-peer")),
        f"--initial-cluster=default=http://127.0.0.1:{peer_port}",
    ]


def _apiserver_flags(home: Path, etcd_port: int, port: int) -> list[str]:
    key = home / "service-accounts.key"
    return [
        f"--etcd-servers=http://127.0.0.1:{etcd_port}",
        "--bind-address=127.0.0.1",
        f"--secure-port={port}",
        f"--cert-dir={home}",
        f"--token-auth-file={home / 'tokens.csv'}",
        "--authorization-mode=RBAC",
        "--service-account-issuer=https://benchmark.example",
        f"--service-account-key-file={key}",
        f"--service-account-signing-key-file={key}",
        "--service-cluster-ip-range=10.96.0.0/12",
        f"--disable-admission-plugins={','.join(DISABLED_ADMISSION_PLUGINS)}",
        "--enable-priority-and-fairness=false",
    ]


def _start(home: Path, command: list[str]) -> subprocess.Popen[bytes]:
    with (home / f"{Path(command[0]).name}.log").open("wb") as log:
        return subprocess.Popen(command, stdout=log, stderr=log, stdin=subprocess.DEVNULL)


def _write_kubeconfig(home: Path, port: int, token: str) -> Server:
    address = f"https://127.0.0.1:{port}"
    authority = home / "apiserver.crt"
    file = home / "kubeconfig"
    content = {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": "benchmark",
        "clusters": [{"name": "benchmark", "cluster": {"server": address, "certificate-authority": str(authority)}}],
        "users": [{"name": "benchmark", "user": {"token": token}}],
        "contexts": [{"name": "benchmark", "context": {"cluster": "benchmark", "user": "benchmark"}}],
    }
    file.write_text(yaml.safe_dump(content))
    return Server(address, token, authority, file)


def _wait_until_ready(server: Server, processes: Mapping[str, subprocess.Popen[bytes]]) -> None:
    deadline = time.monotonic() + START_TIMEOUT_S
    while True:
        if problem := _start_problem(processes, deadline):
            logs = "\n".join(log.read_text()[-500:] for log in server.kubeconfig.parent.glob("*.log"))
            raise RuntimeError(f"{problem}:\n{logs}")
        try:
            with urllib3.PoolManager(ca_certs=str(server.authority), retries=False, timeout=2) as pool:
                headers = {"Authorization": f"Bearer {server.token}"}
                if pool.request("GET", f"{server.address}/readyz", headers=headers).status == 200:
                    return
        except urllib3.exceptions.HTTPError, OSError:
            pass
        time.sleep(0.2)


def _start_problem(processes: Mapping[str, subprocess.Popen[bytes]], deadline: float) -> str:
    for name, process in processes.items():
        if process.poll() is not None:
            return f"{name} exited with status {process.returncode}"
    return f"the API server did not come up within {START_TIMEOUT_S} s" if time.monotonic() > deadline else ""


def _signing_key() -> bytes:
    key = rsa.generate_private_key(public_exponent=65537, key_size=2048)
    no_encryption = serialization.NoEncryption()
    return key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.TraditionalOpenSSL, no_encryption)
