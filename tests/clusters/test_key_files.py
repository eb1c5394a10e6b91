"""Keys as files that no disk sees."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from pathlib import Path

from evenkeel.clusters.kubeconfig import KubeconfigCluster
from evenkeel.kube import key_files
from evenkeel.kube.client import connect
from evenkeel.prober.config import Config, Target
from evenkeel.prober.prober import Prober
from tests.lies.secrets import test_a_killed_run_leaves_no_private_key as killed
from tests.lies.secrets.authority import Authority, kubeconfig, serving


def test_a_file_is_kept_once_and_read_by_a_child() -> None:
    name = key_files.kept(b"secret")
    assert key_files.kept(b"secret") == name
    assert subprocess.run(["cat", name], capture_output=True, check=True).stdout == b"secret"


def test_a_prober_shows_the_certificate_of_the_kubeconfig(tmp_path: Path) -> None:
    authority = Authority()
    pair = authority.pair("prober")
    with serving(authority, tmp_path) as (address, seen):
        file = kubeconfig(tmp_path / "kubeconfig", address, authority, killed.by_file(*pair, tmp_path))
        tls = connect(KubeconfigCluster.open(file, None)).tls
        one = Target(name="api", url=f"{address}/", tls=tls)
        with Prober(Config(targets=[one], samples=str(tmp_path / "samples"))):
            deadline = time.monotonic() + 5
            while not seen and time.monotonic() < deadline:
                time.sleep(0.05)
    assert seen[0] == "prober"


def test_without_files_in_memory_they_are_in_a_directory_of_the_owner_alone(tmp_path: Path) -> None:
    """macOS has no memfd_create."""
    program = (
        "import os, tests.portability.without_linux\n"
        "from evenkeel.kube import key_files\n"
        "name = key_files.kept(b'secret')\n"
        "assert open(name, 'rb').read() == b'secret'\n"
        "print(oct(os.stat(os.path.dirname(name)).st_mode & 0o777), oct(os.stat(name).st_mode & 0o777))\n"
    )
    environment = {**os.environ, "TMPDIR": str(tmp_path)}
    root = Path(__file__).resolve().parents[2]
    done = subprocess.run([sys.executable, "-c", program], env=environment, cwd=root, capture_output=True, check=True)
    assert done.stdout == b"0o700 0o600\n"
    assert list(tmp_path.iterdir()) == []
