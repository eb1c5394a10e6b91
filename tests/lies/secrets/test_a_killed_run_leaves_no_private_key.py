"""A process that is killed can't tidy up. Whatever it had to write for its TLS library, the private key of the user
must not be found on a disk afterwards.
"""

from __future__ import annotations

import json
import subprocess
import sys
from base64 import b64encode
from pathlib import Path
from typing import Any

import pytest

from tests.lies.secrets.authority import Authority, kubeconfig, serving

ROOT = Path(__file__).resolve().parents[3]
RUN = """
import sys, time
from pathlib import Path
from evenkeel.clusters.kubeconfig import KubeconfigCluster
from evenkeel.kube.client import connect

cluster = KubeconfigCluster.open(Path(sys.argv[1]), None)
assert connect(cluster).ask("GET", "/version", {}, (5, 5)).status == 200
print("answered", flush=True)
time.sleep(60)
"""


def by_file(certificate: bytes, key: bytes, folder: Path) -> dict[str, Any]:
    return {
        "client-certificate-data": b64encode(certificate).decode(),
        "client-key-data": b64encode(key).decode(),
    }


def by_plugin(certificate: bytes, key: bytes, folder: Path) -> dict[str, Any]:
    """A program that hands out the pair, as cloud providers' do. Its own memory is a pipe."""
    version = "client.authentication.k8s.io/v1"
    status = {"clientCertificateData": certificate.decode(), "clientKeyData": key.decode()}
    said = json.dumps({"apiVersion": version, "kind": "ExecCredential", "status": status})
    command = {"command": sys.executable, "args": ["-c", f"print({said!r})"]}
    return {"exec": {"apiVersion": version, "interactiveMode": "Never", **command}}


@pytest.mark.parametrize("user", [by_file, by_plugin])
def test_a_killed_run_leaves_no_private_key(user: Any, tmp_path: Path) -> None:
    authority = Authority()
    pair = authority.pair("auditor")
    temporary = tmp_path / "temporary"
    temporary.mkdir()
    with serving(authority, tmp_path) as (address, seen):
        file = kubeconfig(tmp_path / "kubeconfig", address, authority, user(*pair, tmp_path))
        run = subprocess.Popen(
            [sys.executable, "-c", RUN, str(file)],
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
    assert seen == ["auditor"], "the certificate was shown"
    left = [found for found in temporary.rglob("*") if found.is_file() and b"PRIVATE KEY" in found.read_bytes()]
    assert left == []
