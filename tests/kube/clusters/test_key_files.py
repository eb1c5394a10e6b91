"""Private keys are available as files without being written to disk."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from pathlib import Path

from evenkeel.chaos.clients.prober.config import Config
from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.history.probe import Probe
from evenkeel.kube.client import connect
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from evenkeel.kube.connection import key_files
from tests.adversarial.secrets import test_private_key_cleanup as killed
from tests.adversarial.secrets.authority import Authority, kubeconfig, serving


def test_key_is_stored_once_and_readable_by_a_child_process() -> None:
    name = key_files.store(b"secret")
    assert key_files.store(b"secret") == name
    assert subprocess.run(["cat", name], capture_output=True, check=True).stdout == b"secret"


def test_prober_presents_the_client_certificate_of_the_kubeconfig(tmp_path: Path) -> None:
    authority = Authority()
    pair = authority.pair("prober")
    with serving(authority, tmp_path) as (address, client_names):
        file = kubeconfig(tmp_path / "kubeconfig", address, authority, killed.embedded_key_user(*pair, tmp_path))
        tls = connect(KubeconfigCluster.open(file, None)).tls
        probe = Probe(name="api", url=f"{address}/", tls=tls)
        with Prober(Config(probes=[probe], samples=str(tmp_path / "samples"))):
            deadline = time.monotonic() + 5
            while not client_names and time.monotonic() < deadline:
                time.sleep(0.05)
    assert client_names[0] == "prober"


def test_without_memfd_keys_are_in_a_private_temporary_directory(tmp_path: Path) -> None:
    """macOS has no memfd_create."""
    program = (
        "import os, tests.portability.without_linux\n"
        "from evenkeel.kube.connection import key_files\n"
        "name = key_files.store(b'secret')\n"
        "assert open(name, 'rb').read() == b'secret'\n"
        "print(oct(os.stat(os.path.dirname(name)).st_mode & 0o777), oct(os.stat(name).st_mode & 0o777))\n"
    )
    environment = {**os.environ, "TMPDIR": str(tmp_path)}
    root = Path(__file__).resolve().parents[3]
    result = subprocess.run([sys.executable, "-c", program], env=environment, cwd=root, capture_output=True, check=True)
    assert result.stdout == b"0o700 0o600\n"
    assert list(tmp_path.iterdir()) == []
