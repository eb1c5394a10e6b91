"""A real etcd and kube-apiserver with RBAC on loopback, and the real kubectl. There are no controllers or kubelets.

Starting takes seconds, so use `with apiserver.running() as server` in a fixture of module scope.
"""

from __future__ import annotations

import subprocess
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from benchmarks import apiserver
from tests import programs


@dataclass(frozen=True)
class ApiServer(apiserver.Server):
    """A running server. `token` and `kubeconfig` are an administrator's."""

    kubectl_path: Path

    def kubectl(self, *arguments: str, stdin: str | None = None) -> str:
        """Run kubectl as the administrator, assert that it succeeds, and return its output."""
        options = [f"--kubeconfig={self.kubeconfig}", f"--cache-dir={self.kubeconfig.parent / 'kubectl-cache'}"]
        result = subprocess.run([self.kubectl_path, *options, *arguments], input=stdin, capture_output=True, text=True)
        assert result.returncode == 0, result.stderr
        return result.stdout

    def apply(self, manifests: str) -> None:
        """Apply YAML documents as the administrator."""
        self.kubectl("apply", "--validate=false", "-f", "-", stdin=manifests)

    def service_account_token(self, namespace: str, name: str) -> str:
        """Create a ServiceAccount without any role in an existing namespace, and return a token for it."""
        self.kubectl("-n", namespace, "create", "serviceaccount", name)
        return self.kubectl("-n", namespace, "create", "token", name).strip()

    def write_kubeconfig(
        self, file: Path, user: Mapping[str, Any], *, namespace: str = "", cluster: Mapping[str, Any] | None = None
    ) -> Path:
        """Write a kubeconfig with the context `test`. `cluster` overrides fields of the cluster entry."""
        server = {"server": self.address, "certificate-authority": str(self.authority), **(cluster or {})}
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": "test",
            "clusters": [{"name": "test", "cluster": server}],
            "users": [{"name": "test", "user": dict(user)}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test", "namespace": namespace}}],
        }
        file.write_text(yaml.safe_dump(config))
        return file


@contextmanager
def running(*flags: str) -> Iterator[ApiServer]:
    """Run a server with these extra kube-apiserver flags."""
    binaries = programs.kubernetes_binaries()
    with apiserver.running(flags, binaries) as server:
        yield ApiServer(server.address, server.token, server.authority, server.kubeconfig, binaries / "kubectl")
