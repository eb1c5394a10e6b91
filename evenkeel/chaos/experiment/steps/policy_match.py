"""Keeps a fault from running under a policy whose entries for the tested namespaces match nothing."""

from __future__ import annotations

from collections.abc import Collection

from evenkeel.audit import selectors
from evenkeel.base.profile import Profile, on_kind
from evenkeel.chaos.context.settings import Settings
from evenkeel.kube.snapshot.snapshot import Snapshot

_matched: set[tuple[str, ...]] = set()  # a later fault may be nested in one that has removed an object


def require_all(settings: Settings, profile: Profile, snapshot: Snapshot) -> None:
    """Raise `ProfileError` if an entry matches nothing in the cluster of `snapshot`."""
    if _applies(settings, profile):
        selectors.require_matches(profile, snapshot)
        _matched.add(_key(settings, profile, ""))


def require(settings: Settings, profile: Profile, namespaces: Collection[str]) -> None:
    """Raise `ProfileError` if an entry for one of the namespaces matches nothing. A test may deploy into others later.

    Raises:
        ClusterError: The cluster can't be read.
    """
    unchecked = [name for name in namespaces if _key(settings, profile, name) not in _matched]
    if unchecked and _applies(settings, profile) and _key(settings, profile, "") not in _matched:
        selectors.require_matches(profile, settings.read_snapshot(), unchecked)
        _matched.update(_key(settings, profile, name) for name in unchecked)


def _applies(settings: Settings, profile: Profile) -> bool:
    """A copy on kind may lack what its environment has. The audit of the manifests has checked the policy."""
    return selectors.has_selectors(profile) and not on_kind.applies(settings.cluster, settings.environment)


def _key(settings: Settings, profile: Profile, namespace: str) -> tuple[str, ...]:
    return settings.cluster, settings.kubeconfig, settings.context, settings.namespace, profile.source.file, namespace
