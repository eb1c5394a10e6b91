"""A program that should have logged the user in prints a token and fails. Whoever reads the error or the log must not
find the token there.
"""

from __future__ import annotations

import logging
import sys
from pathlib import Path
from typing import Any

import pytest

from evenkeel.clusters.cluster import ClusterError
from evenkeel.clusters.kubeconfig import KubeconfigCluster
from evenkeel.kube.client import connect
from tests.lies.secrets.authority import Authority, kubeconfig

TOKEN = "kJ8s2Lq0pZ7v"
SAYS = f"import sys; sys.exit('login failed: Authorization: Bearer {TOKEN} at https://u:{TOKEN}@idp/?code={TOKEN}')"


def test_a_failing_plugin_puts_its_token_into_no_message(tmp_path: Path, caplog: Any) -> None:
    version = "client.authentication.k8s.io/v1"
    user = {"exec": {"apiVersion": version, "command": sys.executable, "args": ["-c", SAYS]}}
    file = kubeconfig(tmp_path / "kubeconfig", "https://127.0.0.1:1", Authority(), user)
    caplog.set_level(logging.DEBUG)
    with pytest.raises(ClusterError, match="login failed") as refused:
        connect(KubeconfigCluster.open(file, None))
    assert TOKEN not in f"{refused.value}{caplog.text}"
