"""The settings of an experiment: which cluster, which profile, and whether disruption is permitted.

Chaos Toolkit's `chaos run` takes them from the environment.
"""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from functools import cache
from pathlib import Path
from typing import Any

import msgspec

from evenkeel import clusters
from evenkeel import profile as profiles
from evenkeel.chaos import application
from evenkeel.chaos.application import Application
from evenkeel.clusters import detection, reach
from evenkeel.clusters.cluster import Cluster
from evenkeel.clusters.namespace import select_namespace
from evenkeel.kube.client import connect
from evenkeel.profile import Profile
from evenkeel.snapshot import live
from evenkeel.snapshot.snapshot import Snapshot

YES = ("1", "yes", "true", "on")


class Settings(msgspec.Struct, frozen=True, kw_only=True):
    """All of it plain data, so that it can travel in a configuration."""

    cluster: str = "kubeconfig"  # EVENKEEL_CLUSTER: provider
    kubeconfig: str = ""  # KUBECONFIG
    context: str = ""  # EVENKEEL_CONTEXT
    namespace: str = ""  # EVENKEEL_NAMESPACE: as requested; `Cluster.confined_to` has the one in force
    confirmed: bool = False  # whether the context was named by hand: then it may be broken
    profile: str = ""  # EVENKEEL_PROFILE: name or file; empty: detected from the cluster
    allow_disruption: bool = False  # EVENKEEL_ALLOW_DISRUPTION: without it nothing is changed
    accept_outage: bool = False  # EVENKEEL_ACCEPT_OUTAGE: a fault may hit the last Ready pod of a service
    stop_after_outage: float = 0.0  # EVENKEEL_STOP_AFTER_OUTAGE: seconds; 0 sets no limit
    stop_on_query: Sequence[str] = ()  # EVENKEEL_STOP_ON_QUERY: PromQL; the variable holds one expression
    stop_on_alert: Sequence[str] = ()  # EVENKEEL_STOP_ON_ALERT: globs of alert names; the variable holds one
    run_directory: str = ""  # EVENKEEL_RUN_DIR: samples are kept there; empty: kept beside the undo journals
    app: str = "reference/web"  # EVENKEEL_APP: what is watched, with commas between several; faults hit the first
    load_peak: float = 100.0  # requests a second at a service of the user's
    load_base: float = 20.0  # before and after the peak
    load_path: str = "/"  # what is asked for
    app_url: str = ""  # EVENKEEL_APP_URL: where it is reached; empty: what the provider says
    app_header: list[str] = []  # EVENKEEL_APP_HEADER: for app_url, "Name: value" or "@FILE"
    app_ca: str = ""  # EVENKEEL_APP_CA: file with the CA of app_url; empty: the machine's trust store
    app_expect: str = ""  # EVENKEEL_APP_EXPECT: text that a good answer of it contains; empty: any will do
    app_rate: float = 20.0  # EVENKEEL_APP_RATE: requests a second on new connections, and on kept ones
    prometheus_url: str = ""  # EVENKEEL_PROMETHEUS_URL: asked what it saw; empty: the provider's, if it has one
    grafana_url: str = ""  # EVENKEEL_GRAFANA_URL: is given each fault's window; empty: nobody
    data: str = ""  # EVENKEEL_DATA: URL of a system that is written to during each fault; it may hold a password
    data_rate: float = 100.0  # writes a second

    def __repr__(self) -> str:
        """Tracebacks show arguments, and some of the addresses may hold a password."""
        return f"Settings(cluster={self.cluster!r}, context={self.context!r}, app={self.app!r})"

    @property
    def applications(self) -> tuple[Application, ...]:
        """Raises ValueError when they are not named as they should be."""
        return application.parse(self.app, self.namespace)

    def load_profile(self) -> Profile:
        """Return the requested profile, or the one detected for the cluster.

        Raises:
            ClusterError: The cluster can't be reached to detect its distribution.
            ProfileError: The requested profile is invalid.
        """
        return _load_profile(self.profile, self.cluster, self.kubeconfig, self.context).for_namespace(self.namespace)

    def read_snapshot(self) -> Snapshot:
        """Read the cluster's objects as they are now, without evidence such as etcd's status.

        Raises:
            ClusterError: The cluster can't be reached.
        """
        cluster = self.open_cluster()
        client = connect(cluster)
        return live.read(client, reach.facts(cluster, client), evidence=False)

    def open_cluster(self) -> Cluster:
        """The cluster that they name, its nodes reached as the profile says. Raises `ClusterError`, `ProfileError`."""
        found = clusters.open_cluster(self.cluster, self.kubeconfig, self.context)
        found.confined_to = _select_namespace(self.namespace, self.cluster, self.kubeconfig, self.context)
        if self.profile:  # no built-in profile has `nodes`, so this needs no detection and works while the API is down
            found.reach_nodes_by(profiles.load(self.profile).nodes)
        return found

    def samples_directory(self) -> Path:
        from evenkeel.safety.state import state_directory

        # The prober that writes them works in another directory.
        return Path(self.run_directory).absolute() if self.run_directory else state_directory() / "samples"


@cache
def _select_namespace(requested: str, provider: str, kubeconfig: str, context: str) -> str:
    """Cached, so that a run keeps its scope to the end, also while the API is down."""
    return select_namespace(clusters.open_cluster(provider, kubeconfig, context), requested)


@cache
def _load_profile(requested: str, provider: str, kubeconfig: str, context: str) -> Profile:
    """Cached, so that all experiments of a process have the same limits."""
    if requested in profiles.names() or provider != clusters.BY_KUBECONFIG:
        return detection.select_profile(requested, {"provider": provider})
    cluster = clusters.open_cluster(provider, kubeconfig, context)
    return detection.select_profile(requested, reach.facts(cluster, connect(cluster)))


def from_environment(environment: Mapping[str, str] = os.environ) -> Settings:
    """As plain `chaos run` finds them: most variables are named as the field."""
    variables = {field: f"EVENKEEL_{field.upper()}" for field in Settings.__struct_fields__}
    variables |= {"kubeconfig": "KUBECONFIG", "run_directory": "EVENKEEL_RUN_DIR"}
    given: dict[str, Any] = {field: environment[name] for field, name in variables.items() if name in environment}
    # $KUBECONFIG is a default, not a choice: it does not contradict EVENKEEL_CLUSTER=lab.
    given["cluster"] = clusters.select(given.get("cluster", ""), None, given.get("context"))
    given["app_header"] = given.get("app_header", "").splitlines()
    given["confirmed"] = bool(given.get("context"))
    for switch in ("allow_disruption", "accept_outage"):
        given[switch] = given.get(switch, "").lower() in YES
    for repeatable in ("stop_on_query", "stop_on_alert"):
        given[repeatable] = [given[repeatable]] if given.get(repeatable) else []
    return msgspec.convert(given, Settings, strict=False)
