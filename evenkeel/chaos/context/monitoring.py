"""Selects the Prometheus server of an experiment."""

from __future__ import annotations

from evenkeel.base.profile import Profile, on_kind
from evenkeel.chaos.context.settings import Settings
from evenkeel.kube.client import connect
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.prometheus import config_check
from evenkeel.prometheus.client import TIMEOUT_S, Prometheus, PrometheusError


def check_options(settings: Settings) -> None:
    """Check `--prometheus-url` and `--grafana-url` before the first experiment.

    Raises:
        MonitoringConfigError: A setting is invalid, or Prometheus does not respond.
        ClusterError: The kubeconfig can't be used.
        ProfileError: The profile is invalid.
    """
    if settings.prometheus_url or settings.grafana_url:
        client = connect(settings.open_cluster())
        config_check.check(settings.load_profile(), settings.prometheus_url, settings.grafana_url, client)


def named_url(settings: Settings, profile: Profile) -> str:
    """Return the URL of the Prometheus that the user named, or an empty string.

    If the user has named a Prometheus, no experiment passes while that server can't be queried.
    """
    if on_kind.applies(settings.cluster, settings.environment):
        return ""  # only the Prometheus that Evenkeel starts beside kind monitors this cluster
    return settings.prometheus_url or profile.prometheus.url


def prometheus_for(
    settings: Settings, profile: Profile, cluster: Cluster, timeout_s: float = TIMEOUT_S
) -> Prometheus | None:
    """Return a client for the run's Prometheus, or None if none is known. No request is sent.

    Raises `PrometheusError` if the URL is invalid, or a certificate, a secret or the kubeconfig can't be read.
    """
    url = named_url(settings, profile) or cluster.external_urls().prometheus
    if not url:
        return None
    try:
        return Prometheus(profile.prometheus.with_url(url), connect(cluster), timeout_s)
    except ClusterError as error:
        raise PrometheusError(str(error)) from error
