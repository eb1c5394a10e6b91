"""The client for Prometheus: queries, alerting rules, scrape targets, and raw samples with their scrape times.

`metric[10m]` asked as an instant query gives the samples as they are stored. A range query would fill gaps of up to
five minutes with the last value it finds, and put all of them on a grid of its own.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

import msgspec

from evenkeel.confidentiality import redact
from evenkeel.profile.fields import MonitoringServer
from evenkeel.prometheus.series import Series

if TYPE_CHECKING:
    from requests import Response

    from evenkeel.kube.client import Client

TOKEN = "PROMETHEUS_TOKEN"  # the variable's name
TIMEOUT_S = 5.0  # the library's own default is to wait for ever


class PrometheusError(Exception):
    """No answer, or one that is no Prometheus'; the text names the address (never a password) and what it said."""


class Clock(msgspec.Struct, frozen=True):
    """How far the server's clock is ahead of this machine's, and how well that is known."""

    ahead_s: float
    error_s: float


class InstantSample(msgspec.Struct, frozen=True):
    """One element of an instant vector. A scalar has no labels. The value may be NaN or infinite."""

    labels: dict[str, str]
    value: float


class AlertRule(msgspec.Struct, frozen=True):
    """An alerting rule. `health` is "ok", "err" (its last evaluation failed) or "unknown" (not evaluated yet)."""

    name: str
    health: str
    firing: bool = False


class Prometheus:
    """A client for one server. Every method raises `PrometheusError` for a failed request or a partial response."""

    def __init__(self, config: MonitoringServer, cluster: Client | None = None, timeout_s: float = TIMEOUT_S) -> None:
        """Prepare the connection without sending a request.

        `cluster` is used only if the URL is below its server. `timeout_s` applies to connecting and to each read, and
        a failed request is retried once.

        Raises:
            PrometheusError: The URL is invalid, or a certificate or secret can't be read.
        """
        from prometheus_api_client import PrometheusConnect  # slow to import, as is requests

        from evenkeel.prometheus import transport

        try:
            self.address, self._session = transport.open_session(config, TOKEN, cluster)
        except transport.ConfigError as error:
            raise PrometheusError(f"can't connect to Prometheus: {error}") from error
        self._timeout_s = timeout_s
        self._session.hooks["response"].append(self._reject_partial)
        self._connection: Any = PrometheusConnect(url=self.address, session=self._session, timeout=timeout_s)
        del self._session.adapters[self.address]  # the library mounts its own adapter over ours

    def instant(self, query: str) -> list[InstantSample]:
        """Evaluate an expression now. An empty vector is an empty list, and a scalar is one sample.

        Raises:
            PrometheusError: The request failed, the response is partial, or the result has another type.
        """
        with self._translating_errors(query):
            data = self._get("query", {"query": query})
            kind, result = data["resultType"], data["result"]
            if kind == "scalar":
                return [InstantSample({}, float(result[1]))]
            if kind != "vector" or any("histogram" in element for element in result):
                raise PrometheusError(f"{query} must return a scalar or an instant vector of numbers")
            return [InstantSample(dict(element["metric"]), float(element["value"][1])) for element in result]

    def alert_rules(self) -> list[AlertRule]:
        """Return the alerting rules of all groups. Several rules may have the same name."""
        with self._translating_errors("the list of rules"):
            groups = self._get("rules", {"type": "alert"})["groups"]
            rules = [rule for group in groups for rule in group["rules"] if rule["type"] == "alerting"]
            return [
                AlertRule(rule["name"], rule.get("health") or "unknown", rule["state"] == "firing") for rule in rules
            ]

    def active_targets(self) -> list[dict[str, Any]]:
        """Return the scrape targets as the `activeTargets` of /api/v1/targets lists them."""
        with self._translating_errors("the list of targets"):
            return msgspec.convert(self._connection.get_targets(state="active")["activeTargets"], list[dict[str, Any]])

    def metric_names(self) -> list[str]:
        """Return the names of all stored metrics."""
        with self._translating_errors("the list of metrics"):
            return msgspec.convert(self._connection.get_label_values("__name__"), list[str])

    def clock(self) -> Clock:
        """Compare clocks; also how to find out whether there is a Prometheus at all. Raises `PrometheusError`."""
        before = time.time()
        said = self._query("time()")
        after = time.time()
        try:
            there = float(said[1])
        except (LookupError, TypeError, ValueError) as error:
            raise PrometheusError(f"{self.address} answers, but not as a Prometheus does") from error
        return Clock(ahead_s=there - (before + after) / 2, error_s=(after - before) / 2)

    def samples(self, selector: str, at: float, over_s: float) -> list[Series]:
        """What was stored for a selector in the `over_s` seconds before `at`, by the server's clock.

        Raises `PrometheusError`.
        """
        found = self._query(f"{selector}[{max(1, round(over_s))}s]", at)
        try:
            return [
                Series(
                    labels={k: v for k, v in one["metric"].items() if k != "__name__"},
                    times=[float(t) for t, _ in one["values"]],
                    values=[float(v) for _, v in one["values"]],
                )
                for one in found
            ]
        except (LookupError, TypeError, ValueError, AttributeError) as error:
            raise PrometheusError(f"{self.address}: {selector} is not a selector of samples") from error

    def value(self, query: str, at: float) -> float | None:
        """The one value of an expression; None when it has none. Raises `PrometheusError`."""
        found = self._query(query, at)
        try:
            return float(found[0]["value"][1]) if found else None
        except (LookupError, TypeError, ValueError) as error:
            raise PrometheusError(f"{self.address}: {query} gives no single value") from error

    def _query(self, query: str, at: float | None = None) -> Any:
        with self._translating_errors(query):
            return self._connection.custom_query(query, params={} if at is None else {"time": f"{at:.3f}"})

    def _get(self, endpoint: str, parameters: dict[str, str]) -> Any:
        """Return a response's `data`. The library has no call for rules, and drops the type of a query's result."""
        response = self._session.get(f"{self.address}/api/v1/{endpoint}", params=parameters, timeout=self._timeout_s)
        return response.json()["data"]

    def _reject_partial(self, response: Response, **_: Any) -> None:
        """A server that can't reach some of its storage still responds with 200, and with the series it has."""
        envelope = msgspec.json.decode(response.content, type=_Envelope)
        # Some versions list hints about a query's style as warnings. Those results are complete.
        warnings = [warning for warning in envelope.warnings or () if not warning.startswith("PromQL info:")]
        if "/api/v1/label/" in response.url:  # remote read never lists label values, even when it works
            warnings = [warning for warning in warnings if warning != "not implemented"]
        if warnings or envelope.is_partial or envelope.status != "success":
            reason = redact.message("; ".join(warnings))[:200] or "no reason given"
            raise PrometheusError(f"{self.address} returned a partial response: {reason}")

    @contextmanager
    def _translating_errors(self, request: str) -> Iterator[None]:
        from requests import HTTPError, RequestException

        from evenkeel.prometheus import transport

        try:
            yield
        except transport.ConfigError as error:
            raise PrometheusError(f"can't connect to Prometheus: {error}") from error
        except HTTPError as error:
            unauthorized = error.response is not None and error.response.status_code == 401
            hint = "; check the credentials and tenant in the profile's prometheus section" if unauthorized else ""
            raise PrometheusError(f"{self.address} refused {request}: {error}{hint}") from error
        except RequestException as error:
            reason = transport.describe(error, "prometheus")
            raise PrometheusError(f"no answer from {self.address}: {reason}") from error
        except (msgspec.MsgspecError, ValueError, LookupError, TypeError, RecursionError) as error:
            raise PrometheusError(f"{self.address} answers, but not as a Prometheus does") from error


class _Envelope(msgspec.Struct, rename="camel"):
    status: str = "success"
    warnings: list[str] | None = None
    is_partial: bool = False  # VictoriaMetrics
