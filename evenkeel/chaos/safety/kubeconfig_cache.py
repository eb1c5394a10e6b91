"""Keeps a copy of a cluster's kubeconfig in memory, because the file may be edited or deleted before the rollback."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from evenkeel.kube import kubeconfig
from evenkeel.kube.clusters import provider, reopen
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.clusters.kubeconfig import impersonation
from evenkeel.kube.connection import key_files


class KubeconfigCache:
    """Opens clusters as `reopen` does, and falls back to a copy of their context in memory (`key_files`).

    The kubeconfig is read each time, because its credentials may have been renewed. The copy is used once one of its
    files is gone, the context can't be read, or it impersonates someone else.
    """

    def __init__(self) -> None:
        self._copies: dict[tuple[Path, str | None], bytes] = {}

    def __call__(self, reference: Mapping[str, str]) -> Cluster:
        if not provider(reference["provider"]).kubeconfig:
            return reopen(reference)
        key = Path(reference.get("kubeconfig", "")), reference.get("context")
        if copy := _copy(*key, reference.get("as", "")):
            self._copies[key] = copy
        elif key in self._copies:
            return reopen({**reference, "kubeconfig": key_files.store(self._copies[key])})
        return reopen(reference)


def _copy(path: Path, context: str | None, impersonated_user: str) -> bytes | None:
    """Return a self-contained copy of the kubeconfig's context, or None if the context can't be trusted any more."""
    # `path` may list several files, and `absolute` leaves out the missing ones. Without one of its files, the same
    # context may stand for another user.
    if kubeconfig.absolute(path) != path:
        return None
    try:
        _, _, user = kubeconfig.entries(path, context)
        return kubeconfig.flatten(path, context) if impersonation(user) == impersonated_user else None
    except ClusterError, OSError:
        return None
