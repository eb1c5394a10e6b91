"""The description of a cluster provider.

Another distribution registers its `Provider` in the entry point group `evenkeel.providers`, as the lab does. A built-in
provider is a module in `providers/` with a `PROVIDER`.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from evenkeel.kube.clusters.cluster import Cluster

if TYPE_CHECKING:
    from evenkeel.kube.clusters.systems import LeaderBasedSystem

ProgressCallback = Callable[[str], None]


class ProviderUnavailableError(Exception):
    """The provider cannot run on this machine or with these options. The message says what to do instead."""


@dataclass(frozen=True, kw_only=True)
class Addon:
    """Software, such as KEDA, that a test installs in a disposable cluster and removes afterwards."""

    namespace: str
    images: Sequence[str]
    objects: Callable[[], list[dict[str, Any]]]  # returns the Kubernetes objects; call it once the images are loaded


@dataclass(frozen=True, kw_only=True)
class Provider:
    """A kind of cluster that `--cluster NAME` selects.

    Most commands load every provider, so a provider's module should import slow dependencies inside its functions.
    """

    description: str  # a few words for --help
    open: Callable[[Path | None, str | None], Cluster]
    """Return the existing cluster of a kubeconfig and a context (None for the defaults), or raise `ClusterError`."""
    kubeconfig: bool = True  # False if the provider finds its cluster without --kubeconfig and --context
    profile: str = "kubeadm"  # the default profile for its clusters
    waivers: Path | None = None  # a policy with waivers for the controls that its clusters cannot pass
    provision: Callable[[str, bool, ProgressCallback], AbstractContextManager[str]] | None = None
    """Create a cluster for `evenkeel run` unless one exists, and afterwards delete what was created.

    The arguments are the requested timings, whether to keep the cluster, and a progress callback. The context manager
    yields the timings in effect, and raises `ProviderUnavailableError` or `ClusterError`.
    If this is None, the cluster must exist.
    """
    systems: Callable[[], Mapping[str, LeaderBasedSystem]] = dict
    """Return the systems with an elected leader that the provider can deploy, by name."""
    addon: Callable[[str], Addon | None] | None = None
    """Return the add-on with the given name, or None if the provider does not have it ready to install."""
