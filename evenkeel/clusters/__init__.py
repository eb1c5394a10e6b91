"""The clusters that Evenkeel can test: `open_cluster` by provider, `reopen` from another process."""

from __future__ import annotations

import importlib
import pkgutil
from collections.abc import Mapping
from functools import cache
from pathlib import Path

from evenkeel.clusters import providers
from evenkeel.clusters.cluster import Cluster, ClusterError, ClusterGoneError
from evenkeel.clusters.provider import Provider

BY_KUBECONFIG = "kubeconfig"
"""The provider of whoever names a kubeconfig or a context and no provider."""


@cache
def names() -> tuple[str, ...]:
    """The names of all providers, without importing them."""
    return tuple(sorted(module.name for module in pkgutil.iter_modules(providers.__path__)))


def provider(name: str) -> Provider:
    """Raises ValueError, naming those there are, for an unknown one."""
    if name not in names():
        raise ValueError(f"unknown cluster provider {name!r}; choose from {', '.join(names())}")
    found = importlib.import_module(f"{providers.__name__}.{name}").PROVIDER
    assert isinstance(found, Provider)
    return found


def select(name: str, kubeconfig: object, context: object, *, fallback: str = BY_KUBECONFIG) -> str:
    """Return the provider that `--cluster`, `--kubeconfig` and `--context` select. Every command uses this rule.

    Without any of them it is the kubeconfig's current context, as for kubectl. `fallback` applies only on a machine
    without a kubeconfig.

    Raises:
        ValueError: The provider is unknown, or the options name two different clusters.
    """
    from evenkeel.kube.kubeconfig import default_file, files  # `--help` must not pay for this import

    if not name:
        return BY_KUBECONFIG if kubeconfig or context or files(default_file()) else fallback
    if (kubeconfig or context) and not provider(name).kubeconfig:
        raise ValueError(f"--cluster {name} takes no --kubeconfig or --context: leave out one or the other")
    return name


def open_cluster(name: str, kubeconfig: Path | str | None = None, context: str | None = None) -> Cluster:
    """A cluster that exists already; an empty kubeconfig or context is the default one. Raises ClusterError when it
    can't be found, ValueError for an unknown provider.
    """
    return provider(name).open(Path(kubeconfig) if kubeconfig else None, context or None)


def reopen(reference: Mapping[str, str]) -> Cluster:
    """The same cluster in another process, from `Cluster.reference()`. Raises what `open_cluster` does, `ClusterError`
    when the way there leads to another cluster by now, and `ClusterGoneError` when the lab was taken down."""
    cluster = open_cluster(reference["provider"], reference.get("kubeconfig"), reference.get("context"))
    if reference.get("as", cluster.acts_as) != cluster.acts_as:
        raise ClusterError(
            f"the change was made with the impersonation {reference['as']}, which context {cluster.name!r} no longer "
            "has: restore it in the kubeconfig"
        )
    cluster.confined_to = reference.get("namespace", "")
    cluster.remember(reference)
    known = reference.get("identity")  # journals of earlier versions have none
    if not known or not cluster.identity or known == cluster.identity:
        return cluster
    if cluster.disposable:
        raise ClusterGoneError(
            f"the running {cluster.name} was started after the change: there is nothing to undo in it"
        )
    raise ClusterError(
        f"{cluster.name!r} leads to another cluster than the one that was changed: its certificate authority, or its "
        "address, is not the same. Nothing was done to it"
    )
