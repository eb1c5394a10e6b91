"""A killed process cannot clean up, but must still leave no client private key on disk."""

from __future__ import annotations

import json
import subprocess
import sys
from base64 import b64encode
from pathlib import Path
from typing import Any

import pytest

from tests.adversarial.secrets.authority import Authority, kubeconfig, serving

ROOT = Path(__file__).resolve().parents[3]
CLIENT_SCRIPT = """
import sys, time
from pathlib import Path
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from evenkeel.kube.client import connect

cluster = KubeconfigCluster.open(Path(sys.argv[1]), None)
assert connect(cluster).request("GET", "/version", {}, (5, 5)).status == 200
print("answered", flush=True)
time.sleep(60)
"""


def embedded_key_user(certificate: bytes, key: bytes, folder: Path) -> dict[str, Any]:
    return {
        "client-certificate-data": b64encode(certificate).decode(),
        "client-key-data": b64encode(key).decode(),
    }


def exec_plugin_user(certificate: bytes, key: bytes, folder: Path) -> dict[str, Any]:
    """Return a kubeconfig user whose exec credential plugin prints the certificate and key."""
    version = "client.authentication.k8s.io/v1"
    status = {"clientCertificateData": certificate.decode(), "clientKeyData": key.decode()}
    credential = json.dumps({"apiVersion": version, "kind": "ExecCredential", "status": status})
    command = {"command": sys.executable, "args": ["-c", f"print({credential!r})"]}
    return {"exec": {"apiVersion": version, "interactiveMode": "Never", **command}}


@pytest.mark.parametrize("user", [embedded_key_user, exec_plugin_user])
def test_killed_run_leaves_no_private_key_on_disk(user: Any, tmp_path: Path) -> None:
    authority = Authority()
    pair = authority.pair("auditor")
    temporary = tmp_path / "temporary"
    temporary.mkdir()
    with serving(authority, tmp_path) as (address, client_names):
        file = kubeconfig(tmp_path / "kubeconfig", address, authority, user(*pair, tmp_path))
        run = subprocess.Popen(
            [sys.executable, "-c", CLIENT_SCRIPT, str(file)],
            cwd=ROOT,
            env={"TMPDIR": str(temporary), "HOME": str(tmp_path)},
            stdout=subprocess.PIPE,
        )
        try:
            assert run.stdout is not None
            assert run.stdout.readline() == b"answered\n"
        finally:
            run.kill()
            run.wait()
    assert client_names == ["auditor"], "the certificate was shown"
    key_files = [path for path in temporary.rglob("*") if path.is_file() and b"PRIVATE KEY" in path.read_bytes()]
    assert key_files == []
