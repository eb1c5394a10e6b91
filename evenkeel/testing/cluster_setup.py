"""Chooses and connects to the cluster for a project's tests.

The cluster may exist already, or a provider such as kind or one of the project's fixtures may create it.
"""

from __future__ import annotations

from contextlib import ExitStack

import pytest

from evenkeel.audit.plugin import get_session
from evenkeel.audit.session import ClusterNotFoundError
from evenkeel.base.wording import one_line
from evenkeel.chaos import plugin
from evenkeel.chaos.context.settings import Settings
from evenkeel.kube import clusters
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.provider import Provider, ProviderUnavailableError
from evenkeel.testing import terminal


def choose(config: pytest.Config) -> bool:
    """Choose the cluster without contacting it. Return False if it is yet to be created.

    Raises:
        pytest.UsageError: The cluster is ambiguous, or it does not exist and the options do not name it.
    """
    plugin.refuse_xdist(config)
    try:
        get_session(config).choose_cluster()
    except ClusterNotFoundError:
        if not (awaits_fixture(config) or _creator(config)):
            raise
        return False
    return True


def awaits_fixture(config: pytest.Config) -> bool:
    """Return whether a fixture must create the cluster: `--context` names one that was missing when pytest started."""
    session = get_session(config)
    return session.choice is None and bool(session.option("context"))


def connect(config: pytest.Config) -> Settings:
    """Connect, and return the settings for faults. A cluster that this function creates is deleted when pytest ends.

    Raises:
        pytest.UsageError: An option is invalid, or the cluster is missing, ambiguous, unreachable or busy.
    """
    session = get_session(config)
    if session.choice is None and (provider := _creator(config)):
        _create(provider, config)
    try:
        return plugin.prepare(config)
    except ClusterNotFoundError as error:
        if not awaits_fixture(config):
            raise
        raise pytest.UsageError(
            f"{error}. A fixture that creates the cluster must come before `chaos`: "
            "give it scope='session' and autouse=True"
        ) from None


def _creator(config: pytest.Config) -> Provider | None:
    """Return the provider that `--cluster` names if it can create the cluster, and otherwise None."""
    option = get_session(config).option
    if not option("cluster") or option("kubeconfig") or option("context"):
        return None
    provider = clusters.provider(option("cluster"))
    return None if provider.provision is None else provider


def _create(provider: Provider, config: pytest.Config) -> None:
    assert provider.provision is not None
    write = terminal.line_writer(config)
    lifetime = ExitStack()
    config.add_cleanup(lifetime.close)
    try:
        lifetime.enter_context(provider.provision(get_session(config).option("timings") or "fast", False, write))
    except (ProviderUnavailableError, ClusterError) as error:
        raise pytest.UsageError(one_line(str(error))) from error
