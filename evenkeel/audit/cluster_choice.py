"""Chooses the cluster of a pytest run once, and stops the run if the project seems to mean a different cluster.

Signs of that are an option of the project or of another plugin that names another cluster, a kubeconfig that changes
during the run, and a Kubernetes client that is configured for another server. A project that uses several clusters can
say which is Evenkeel's by giving an option under its full name, such as `--evenkeel-context`.
"""

from __future__ import annotations

import re
import sys
from contextlib import suppress
from pathlib import Path

import pytest

from evenkeel.audit.options import OPTIONS
from evenkeel.audit.pytest_options import foreign_options, full_flag, ini_defaults, is_given
from evenkeel.base.confidentiality import redact
from evenkeel.kube import clusters, kubeconfig
from evenkeel.kube.clusters.cluster import Cluster, ClusterError

_KUBE = "(kube|k8s)"
_TARGET_NAMES = {
    "kubeconfig": rf"{_KUBE}.*(config|conf|cfg)",
    "context": rf"^context$|{_KUBE}.*(context|ctx)",
    "cluster": r"^cluster$",
    "namespace": rf"^namespace$|{_KUBE}.*namespace$",
}
"""Patterns for the options with which others choose a cluster or a part of it, by Evenkeel's option for the same."""
_POSSIBLE_CONTEXT = rf"((?<!cov_)context|ctx|cluster)(_?name|_?id)?$|api_?server$|{_KUBE}.*(server|host|url|provider)$"
_UNUSED_DEFAULTS = {"--k8s-cluster-name"}  # pytest-kubernetes has it even if no test creates that cluster
_SAFE_TO_IGNORE = {
    *("allow_disruption", "accept_outage"),  # without consent, less is disrupted
    *("manifests", "environment", "helm_values", "helm_set", "fetch", "allow_helmfile", "root", "snapshot", "if"),
    *("owner", "run_dir", "since", "approved_by", "grafana_url", "timings", "check_images", "complete", "pod_logs"),
}
"""Every other option of Evenkeel's is taken to affect a fault or its verdict."""
_CLIENT_MODULES = ("kubernetes.client.configuration", "kubernetes_asyncio.client.configuration")


def check_options(config: pytest.Config) -> None:
    """Raise `pytest.UsageError` if an option of the project or of a plugin contradicts Evenkeel's for the same.

    A run that only reads is refused only for the cluster's options that were given, not for their defaults.
    """
    for flag, value in foreign_options(config).items():
        if name := _counterpart(config, flag):
            _check_option(config, name, flag, value, given=is_given(config, flag))
    for key, default in ini_defaults(config).items():
        if name := _counterpart(config, key):
            value = config.getini(key)
            _check_option(config, name, f"the ini option {key}", value, given=value != default)


def _counterpart(config: pytest.Config, foreign: str) -> str | None:
    """Return the name of Evenkeel's option that seems to mean the same as a `foreign` flag or ini option, or None.

    Names that clearly select a cluster or a namespace always match. A run that may disrupt the cluster is stricter: it
    also matches names that might select a context, and Evenkeel's own names for options that affect a fault.
    """
    spelling = foreign.lstrip("-").replace("-", "_").lower()
    target = next((name for name, pattern in _TARGET_NAMES.items() if re.search(pattern, spelling)), None)
    if target or not config.getoption("evenkeel_allow_disruption"):
        return target
    if re.search(_POSSIBLE_CONTEXT, spelling):
        return "context"
    return spelling if spelling in OPTIONS.keys() - _SAFE_TO_IGNORE else None


def _check_option(config: pytest.Config, name: str, foreign: str, value: object, *, given: bool) -> None:
    """Raise `pytest.UsageError` if the `value` of a `foreign` option contradicts Evenkeel's option `name`.

    The foreign option belongs to the project or to another plugin. `given` is false if `value` is only its default.
    A default counts only if it selects the target (a cluster or a namespace) of a run that may disrupt it. Nothing is
    raised if the user has also given Evenkeel's option under its full name.
    """
    is_target = name in _TARGET_NAMES
    default_counts = is_target and config.getoption("evenkeel_allow_disruption") and foreign not in _UNUSED_DEFAULTS
    if not (value and (given or default_counts)) or _is_explicit(config, name):
        return
    if isinstance(value, int) and isinstance(OPTIONS[name].default, str):
        return  # a switch or a count, such as --keep-cluster, names nothing
    if not all(_agrees(config, name, item) for item in (value if isinstance(value, list) else [value])):
        ours = full_flag(name) + ("" if OPTIONS[name].default is False else "=VALUE")
        raise pytest.UsageError(
            f"{'the target' if is_target else 'an option'} is ambiguous: {foreign} belongs to the project or to "
            f"another plugin, so Evenkeel would ignore its {'value' if given else 'default'}. "
            f"Give Evenkeel its own with {ours}"
        )


def _is_explicit(config: pytest.Config, name: str) -> bool:
    """Return whether the user has settled the option `name` with a flag that starts with `--evenkeel-`.

    That can be the flag of a related option. A context settles the cluster, and a cluster provider that brings its own
    kubeconfig settles the kubeconfig and the context.
    """
    # An empty value, as from an unset variable, names no cluster.
    names_nothing = name in ("kubeconfig", "context") and not config.getoption(f"evenkeel_{name}")
    if is_given(config, full_flag(name)) and not names_nothing:
        return True
    if name in ("kubeconfig", "context") and is_given(config, full_flag("cluster")):
        return _has_own_kubeconfig(config)
    return name == "cluster" and _is_explicit(config, "context")


def _has_own_kubeconfig(config: pytest.Config) -> bool:
    provider = config.getoption("evenkeel_cluster")
    return provider in clusters.names() and not clusters.provider(provider).kubeconfig


def _agrees(config: pytest.Config, name: str, value: object) -> bool:
    """Return whether `value` equals that of Evenkeel's option `name`. Kubeconfigs are compared as absolute paths."""
    ours = config.getoption(f"evenkeel_{name}")
    if name != "kubeconfig" or _has_own_kubeconfig(config):
        return bool(value == ours)
    return kubeconfig.absolute(Path(str(value))) == kubeconfig.absolute(Path(ours or kubeconfig.default_file()))


class Origin:
    """What `--kubeconfig` and the current context meant when pytest started, before a fixture could change either."""

    def __init__(self, config: pytest.Config) -> None:
        named = config.getoption("evenkeel_kubeconfig")
        self.named_file = kubeconfig.absolute(Path(named).expanduser()) if named else None
        self.current_identity = _identity(clusters.BY_KUBECONFIG)


class ClusterChoice:
    """The cluster that the options select when pytest starts, or once it has been created. Nothing here contacts it.

    Raises:
        ClusterError: The cluster can't be found.
    """

    def __init__(self, config: pytest.Config, provider: str, origin: Origin) -> None:
        self._config = config
        self._provider = provider
        self._named_file = origin.named_file
        self._named_context = config.getoption("evenkeel_context")
        self._default_file = kubeconfig.default_file()
        self._current_identity = origin.current_identity
        self._cluster = clusters.open_cluster(provider, self._named_file, self._named_context)
        context, server, _ = kubeconfig.entries(self._cluster.kubeconfig, self._cluster.context)
        self._server = str(server["server"]).rstrip("/")
        address = redact.address(self._server)
        self.description = f"kubeconfig {self._cluster.kubeconfig}, context {context}, server {address}"

    def check_unchanged(self, connected: Cluster) -> None:
        """Raise `pytest.UsageError` if $KUBECONFIG, a kubeconfig or its current context now means another cluster."""
        # Look the cluster up again in each possible way; all must give the original one. Unless $KUBECONFIG has
        # changed, use the absolute path from the start of the run, because tests may change the working directory.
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
                f"{full_flag('kubeconfig')}=FILE and {full_flag('context')}=NAME"
            )

    def check_clients(self) -> None:
        """Raise `pytest.UsageError` if the project has configured its Kubernetes client for another server."""
        others = _default_servers() - {self._server}
        if others and not _is_explicit(self._config, "context"):
            raise pytest.UsageError(
                f"the target is ambiguous: the run began with {self.description}, but the project's Kubernetes client "
                f"uses {redact.address(min(others))}. Name Evenkeel's cluster with "
                f"{full_flag('kubeconfig')}=FILE and {full_flag('context')}=NAME"
            )


def _default_servers() -> set[str]:
    """Return the servers that calls such as `load_kube_config` have set in this process."""
    modules = filter(None, map(sys.modules.get, _CLIENT_MODULES))
    defaults = filter(None, (module.Configuration._default for module in modules))
    return {default.host.rstrip("/") for default in defaults} - {"http://localhost"}  # that of an unconfigured client


def _identity(provider: str, location: Path | None = None, context: str | None = None) -> str | None:
    with suppress(ClusterError):
        return clusters.open_cluster(provider, location, context).identity
    return None
