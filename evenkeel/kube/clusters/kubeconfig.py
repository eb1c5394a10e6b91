"""Clusters that are reached by a kubeconfig."""

from __future__ import annotations

import hashlib
import json
from base64 import b64decode
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, Self

from evenkeel.kube import kubeconfig as file
from evenkeel.kube.clusters.nodes.operations import NodeOperations


class KubeconfigCluster(NodeOperations):
    """A cluster that is defined by one context of a kubeconfig."""

    provider = "kubeconfig"

    def __init__(self, kubeconfig: Path, context: str, server: Mapping[str, Any]) -> None:
        super().__init__()
        self.kubeconfig = file.absolute(kubeconfig)  # processes with another working directory must find it too
        self.context = self.name = context
        self.identity = _identity(server)

    @classmethod
    def open(cls, kubeconfig: Path | None, context: str | None) -> Self:
        """Return the cluster of a context, by default the current one, without contacting it.

        Raises:
            ClusterError: The kubeconfig cannot be read or is invalid.
        """
        kubeconfig = kubeconfig or file.default_file()
        name, server, user = file.entries(kubeconfig, context)
        cluster = cls(kubeconfig, name, server)
        cluster.impersonated_user = impersonation(user)
        return cluster


def impersonation(user: Mapping[str, Any]) -> str:
    """Return whom a kubeconfig's user impersonates, as text to compare and to show; empty for nobody."""
    fields = {field: user[field] for field in ("as", "as-uid", "as-groups", "as-user-extra") if user.get(field)}
    return json.dumps(fields, sort_keys=True, default=str) if fields else ""


def _identity(server: Mapping[str, Any]) -> str:
    """Return a fingerprint of the API server's address and certificate authority.

    Neither suffices: a recreated cluster keeps its address, and clusters behind one gateway share an authority.
    """
    fingerprinted = f"{str(server['server']).rstrip('/')} {server.get('tls-server-name', '')} ".encode()
    with suppress(OSError, ValueError):  # the first connection reports this error
        if data := server.get("certificate-authority-data"):
            fingerprinted += b64decode(data)
        elif authority := server.get("certificate-authority"):
            fingerprinted += Path(authority).read_bytes()
    return hashlib.sha256(fingerprinted).hexdigest()[:16]
