"""The interface that a client needs to reach a cluster, and the base class of cluster errors."""

from __future__ import annotations

from pathlib import Path
from typing import Protocol


class ClusterAccess(Protocol):
    """A kubeconfig and the context to use (None for its current context). Every `Cluster` implements this."""

    @property
    def kubeconfig(self) -> Path: ...

    @property
    def context(self) -> str | None: ...


class ClusterError(Exception):
    """An operation on a cluster failed. The message names the object, the observed value and what to do next."""


def is_list_forbidden(message: str) -> bool:
    """Return whether an error message means that RBAC denied a LIST, as opposed to a server failure."""
    return " cannot list resource " in message
