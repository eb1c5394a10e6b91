"""A failing exec credential plugin prints a token. Neither the error nor the log may contain it."""

from __future__ import annotations

import logging
import sys
from pathlib import Path
from typing import Any

import pytest

from evenkeel.kube.client import connect
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from tests.adversarial.secrets.authority import Authority, kubeconfig

TOKEN = "kJ8s2Lq0pZ7v"
PLUGIN_SCRIPT = (
    f"import sys; sys.exit('login failed: Authorization: Bearer {TOKEN} at https://u:{TOKEN}@idp/?code={TOKEN}')"
)


def test_token_printed_by_a_failing_exec_plugin_is_redacted(tmp_path: Path, caplog: Any) -> None:
    version = "client.authentication.k8s.io/v1"
    user = {"exec": {"apiVersion": version, "command": sys.executable, "args": ["-c", PLUGIN_SCRIPT]}}
    file = kubeconfig(tmp_path / "kubeconfig", "https://127.0.0.1:1", Authority(), user)
    caplog.set_level(logging.DEBUG)
    with pytest.raises(ClusterError, match="login failed") as raised:
        connect(KubeconfigCluster.open(file, None))
    assert TOKEN not in f"{raised.value}{caplog.text}"
