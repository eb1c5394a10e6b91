"""Checks the settings of Prometheus and Grafana before a run starts."""

from __future__ import annotations

from typing import TYPE_CHECKING

from evenkeel.base.profile import Profile
from evenkeel.prometheus.client import Prometheus, PrometheusError

if TYPE_CHECKING:
    from evenkeel.kube.client import Client

GRAFANA_TOKEN_VARIABLE = "GRAFANA_TOKEN"


class MonitoringConfigError(Exception):
    """Prometheus or Grafana can't be used. The message names the option."""


def check(profile: Profile, prometheus_url: str, grafana_url: str, cluster: Client | None) -> None:
    """Check the servers given as options, with the policy's TLS settings and credentials.

    Prometheus must respond to a query. Grafana may be down, so only its settings are checked.

    Raises:
        MonitoringConfigError: A setting is invalid, or Prometheus does not respond.
    """
    if prometheus_url:
        try:
            Prometheus(profile.prometheus.with_url(prometheus_url), cluster).clock()
        except PrometheusError as error:
            raise MonitoringConfigError(f"--prometheus-url: {error}") from error
    if grafana_url:
        from evenkeel.prometheus import transport  # requests is slow to import

        try:
            transport.open_session(profile.grafana.with_url(grafana_url), GRAFANA_TOKEN_VARIABLE, cluster)
        except transport.ConfigError as error:
            raise MonitoringConfigError(f"--grafana-url: {error}") from error
