"""The cluster of a pytest run. It is chosen once, and whatever suggests that the project means another is an error.

An option under its full name, such as `--evenkeel-context`, says which cluster is Evenkeel's in a project with several.
"""

from __future__ import annotations

import re
from contextlib import suppress
from pathlib import Path

import pytest

from evenkeel.audit.pytest_options import foreign_options, full_flag, is_given, short_flag
from evenkeel.base.confidentiality import redact
from evenkeel.kube import clusters, kubeconfig
from evenkeel.kube.clusters.cluster import Cluster, ClusterError

_KUBE = "(kube|k8s)"
_TARGET_FLAGS = {
    "kubeconfig": rf"{_KUBE}.*(config|conf|cfg)",
    "context": rf"^--context$|{_KUBE}.*(context|ctx)",
    "cluster": r"^--cluster$",
    "namespace": rf"^--namespace$|{_KUBE}.*namespace$",
}
"""Patterns for the flags with which others choose a cluster or a part of it, by Evenkeel's option for the same."""
_LIMITS = ("app", "policy", "stop_after_outage", "stop_on_query", "stop_on_alert")
_POSSIBLE_TARGET_FLAGS = {
    "context": rf"((?<!--cov-)context|ctx|cluster)(.name|.id)?$|api.?server$|{_KUBE}.*(server|host|url|provider)$",
    **{name: f"^{short_flag(name)}$" for name in _LIMITS},
}
"""The same for flags whose default says nothing, such as the name of a cluster that a plugin could create."""


def check_options(config: pytest.Config) -> None:
    """Raise `pytest.UsageError` if an option of the project or of a plugin names another target than Evenkeel's.

    A run that only reads is refused only for the cluster's options that were given, not for their defaults.
    """
    disrupts = config.getoption("evenkeel_allow_disruption")
    for flag, value in foreign_options(config).items():
        given = is_given(config, flag)
        patterns = [
            *(_TARGET_FLAGS.items() if given or disrupts else ()),
            *(_POSSIBLE_TARGET_FLAGS.items() if given and disrupts else ()),
        ]
        name = next((name for name, pattern in patterns if re.search(pattern, flag, re.IGNORECASE)), None)
        if name and value and not _is_explicit(config, name) and not _agrees(config, name, value):
            raise pytest.UsageError(
                f"the target is ambiguous: {flag} belongs to the project or to another plugin, so Evenkeel would "
                f"ignore its {'value' if given else 'default'}. Give Evenkeel its own with {full_flag(name)}=VALUE"
            )


def _is_explicit(config: pytest.Config, name: str) -> bool:
    """Return whether an option under its full name decides what the option `name` selects."""
    if is_given(config, full_flag(name)):
        return True
    if name in ("kubeconfig", "context") and is_given(config, full_flag("cluster")):
        return _has_own_kubeconfig(config)
    return name == "cluster" and is_given(config, full_flag("context"))


def _has_own_kubeconfig(config: pytest.Config) -> bool:
    provider = config.getoption("evenkeel_cluster")
    return provider in clusters.names() and not clusters.provider(provider).kubeconfig


def _agrees(config: pytest.Config, name: str, value: object) -> bool:
    ours = config.getoption(f"evenkeel_{name}")
    if name != "kubeconfig" or _has_own_kubeconfig(config):
        return bool(value == ours)
    return kubeconfig.absolute(Path(str(value))) == kubeconfig.absolute(Path(ours or kubeconfig.default_file()))


class ClusterChoice:
    """The cluster that the options select when pytest starts. Nothing here contacts it.

    Raises:
        ClusterError: The cluster can't be found.
    """

    def __init__(self, config: pytest.Config, provider: str) -> None:
        self._config = config
        self._provider = provider
        self._named_file = config.getoption("evenkeel_kubeconfig")
        self._named_context = config.getoption("evenkeel_context")
        self._default_file = kubeconfig.default_file()
        self._current_identity = _identity(clusters.BY_KUBECONFIG)
        self._cluster = clusters.open_cluster(provider, self._named_file, self._named_context)
        context, server, _ = kubeconfig.entries(self._cluster.kubeconfig, self._cluster.context)
        address = redact.address(str(server["server"]))
        self.description = f"kubeconfig {self._cluster.kubeconfig}, context {context}, server {address}"

    def check_unchanged(self, connected: Cluster) -> None:
        """Raise `pytest.UsageError` if $KUBECONFIG, a kubeconfig or its current context now means another cluster."""
        # The absolute path is used where possible, because tests may change the working directory.
        same_file = self._named_file or kubeconfig.default_file() == self._default_file
        identities = {
            connected.identity,
            _identity(self._provider, connected.kubeconfig, connected.context),
            _identity(self._provider, self._cluster.kubeconfig if same_file else None, self._named_context),
        }
        current = _identity(clusters.BY_KUBECONFIG)
        if current not in (None, self._current_identity) and not _is_explicit(self._config, "context"):
            identities.add(current)
        if identities != {self._cluster.identity}:
            raise pytest.UsageError(
                f"the target is ambiguous: the run began with {self.description}, but $KUBECONFIG, the file or its "
                "current context has changed since. Name a file that does not change, and its context, with "
                f"{full_flag('kubeconfig')} and {full_flag('context')}"
            )


def _identity(provider: str, location: Path | None = None, context: str | None = None) -> str | None:
    with suppress(ClusterError):
        return clusters.open_cluster(provider, location, context).identity
    return None
