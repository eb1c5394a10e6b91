"""Turns ServiceMonitors, PodMonitors and prometheus.io annotations into scrape jobs. Nothing here needs a cluster.

Targets get the labels that the Prometheus Operator gives them, or for annotations the community's chart `prometheus`.

Source: Prometheus Operator API reference, and Prometheus documentation, "kubernetes_sd_config".
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from ipaddress import IPv4Network
from typing import Any

from evenkeel.audit.lifecycle.monitoring import Monitor, endpoint_port, monitor_kind, selected_namespaces
from evenkeel.kube.objects.observability import ServiceMonitor
from evenkeel.kube.unstructured import mapping, mappings, text, texts

INTERVAL_S = 5  # whatever a monitor says, because a fault may be shorter than its interval
SCRAPE_ANNOTATION = "prometheus.io/scrape"
_META = "__meta_kubernetes_"
_UNSUPPORTED = ("proxyUrl", "oauth2", "bearerTokenFile")  # they name other systems, or files of a real Prometheus

Rule = dict[str, Any]  # an entry of `relabel_configs`
SecretReader = Callable[[Mapping[str, Any]], str]  # returns the value for a SecretKeySelector


class UnsupportedError(Exception):
    """An endpoint of a monitor can't be scraped on kind."""


@dataclass(frozen=True)
class Job:
    name: str
    role: str
    rules: Sequence[Rule]
    settings: Mapping[str, Any] = field(repr=False)

    def configuration(self, discovery: Sequence[Mapping[str, Any]], networks: Collection[str]) -> dict[str, Any]:
        """Return the job's entry of Prometheus' `scrape_configs`.

        A final relabeling rule drops every target outside the IPv4 `networks`, so that a monitor's own rules can't
        direct Prometheus to another address.
        """
        inside = "|".join(pattern for network in networks for pattern in _address_patterns(IPv4Network(network)))
        return {
            **self.settings,
            "job_name": self.name,
            "scrape_interval": f"{INTERVAL_S}s",
            "scrape_timeout": f"{INTERVAL_S}s",
            "follow_redirects": False,
            "tls_config": {"insecure_skip_verify": True},
            "kubernetes_sd_configs": discovery,
            "relabel_configs": [
                _filter("drop", "pod_phase", "Pending|Succeeded|Failed"),
                *(_copy(source, source.removesuffix("_name")) for source in ("namespace", "pod_name")),
                *self.rules,
                {"action": "keep", "source_labels": ["__address__"], "regex": rf"({inside})(:\d+)?"},
            ],
        }


def of_annotations(kind: str, namespaces: Collection[str]) -> Job:
    annotation = f"{kind}_annotation_prometheus_io"
    rules = [
        _filter("keep", "namespace", _any_of(namespaces)),
        _filter("keep", f"{annotation}_scrape", "true"),
        _copy(f"{annotation}_scheme", "__scheme__") | {"regex": "(https?)"},
        _copy(f"{annotation}_path", "__metrics_path__"),
        _set("__address__", "$1:$2")
        | {"source_labels": ["__address__", f"{_META}{annotation}_port"], "regex": r"([\d.]+)[:\d]*;(\d+)"},
        {"action": "labelmap", "regex": f"{_META}{annotation}_param_(.+)", "replacement": "__param_$1"},
        {"action": "labelmap", "regex": f"{_META}{kind}_label_(.+)"},
        _copy("service_name", "service"),
        _copy("pod_node_name", "node"),
    ]
    name, role = ("kubernetes-pods", "pod") if kind == "pod" else ("kubernetes-service-endpoints", "endpoints")
    return Job(name, role, rules, {"honor_labels": True})


def endpoints(monitor: Monitor) -> dict[str, dict[str, Any]]:
    found = mappings(monitor.spec, "endpoints" if isinstance(monitor, ServiceMonitor) else "podMetricsEndpoints")
    prefix = f"{monitor_kind(monitor)}/{monitor.namespace}/{monitor.name}"
    return {f"{prefix}/{index}": endpoint for index, endpoint in enumerate(found)}


def of_monitor(monitor: Monitor, name: str, read_secret: SecretReader) -> Job:
    """Return the job for one of the monitor's `endpoints`. Raises `UnsupportedError`."""
    endpoint = endpoints(monitor)[name]
    if unsupported := [key for key in _UNSUPPORTED if endpoint.get(key)]:
        raise UnsupportedError(f"{', '.join(unsupported)} is not supported on kind")
    kind, role = ("service", "endpoints") if isinstance(monitor, ServiceMonitor) else ("pod", "pod")
    rules = [
        *_selection(monitor, kind),
        *_port(endpoint, kind),
        *_labels(monitor, kind),
        *_own_rules(endpoint, "relabelings"),
    ]
    settings = {
        "metrics_path": text(endpoint, "path") or "/metrics",
        "scheme": text(endpoint, "scheme").lower() or "http",
        "params": mapping(endpoint, "params"),
        "honor_labels": endpoint.get("honorLabels") is True,
        "honor_timestamps": endpoint.get("honorTimestamps") is not False,
        "metric_relabel_configs": _own_rules(endpoint, "metricRelabelings"),
    }
    return Job(name, role, rules, settings | _credentials(endpoint, read_secret))


def _selection(monitor: Monitor, kind: str) -> Iterator[Rule]:
    if (namespaces := selected_namespaces(monitor)) is not None:
        yield _filter("keep", "namespace", _any_of(namespaces))
    for key, value in mapping(monitor.spec, "selector.matchLabels").items():
        yield _filter("keep", f"{kind}_labelpresent_{key}", "true")
        yield _filter("keep", f"{kind}_label_{key}", _any_of([text(value)]))
    for requirement in mappings(monitor.spec, "selector.matchExpressions"):
        key, operator = text(requirement, "key"), text(requirement, "operator")
        action = "keep" if operator in ("In", "Exists") else "drop"
        if operator in ("In", "NotIn"):
            yield _filter(action, f"{kind}_label_{key}", _any_of(texts(requirement, "values")))
        else:
            yield _filter(action, f"{kind}_labelpresent_{key}", "true")


def _port(endpoint: Mapping[str, Any], kind: str) -> Iterator[Rule]:
    key, port = endpoint_port(endpoint)
    if port:
        of_container = "pod_container_port_number" if port.isdigit() else "pod_container_port_name"
        is_service_port = (kind, key) == ("service", "port")
        yield _filter("keep", "endpoint_port_name" if is_service_port else of_container, port)
        yield _set("endpoint", port)


def _labels(monitor: Monitor, kind: str) -> Iterator[Rule]:
    yield _copy("service_name", "service")
    yield _copy("pod_container_name", "container")
    yield from (_copy(f"service_label_{key}", key) for key in texts(monitor.spec, "targetLabels"))
    yield from (_copy(f"pod_label_{key}", key) for key in texts(monitor.spec, "podTargetLabels"))
    yield _copy("service_name", "job") if kind == "service" else _set("job", f"{monitor.namespace}/{monitor.name}")
    if key := text(monitor.spec, "jobLabel"):
        yield _copy(f"{kind}_label_{key}", "job")


def _own_rules(endpoint: Mapping[str, Any], key: str) -> list[Rule]:
    renamed = {"sourceLabels": "source_labels", "targetLabel": "target_label"}
    return [{renamed.get(name, name): value for name, value in rule.items()} for rule in mappings(endpoint, key)]


def _credentials(endpoint: Mapping[str, Any], read_secret: SecretReader) -> dict[str, Any]:
    if basic := mapping(endpoint, "basicAuth"):
        return {"basic_auth": {key: read_secret(mapping(basic, key)) for key in ("username", "password")}}
    token = mapping(endpoint, "authorization.credentials") or mapping(endpoint, "bearerTokenSecret")
    if not text(token, "name"):
        return {}
    scheme = text(endpoint, "authorization.type") or "Bearer"
    return {"authorization": {"type": scheme, "credentials": read_secret(token)}}


def _address_patterns(network: IPv4Network) -> list[str]:
    if network.prefixlen > 24:
        return [re.escape(str(address)) for address in network]
    return [re.escape(str(subnet).removesuffix("0/24")) + r"\d+" for subnet in network.subnets(new_prefix=24)]


def _filter(action: str, source: str, regex: str) -> Rule:
    return {"action": action, "source_labels": [_label_name(_META + source)], "regex": regex}


def _copy(source: str, target: str) -> Rule:
    return {"source_labels": [_label_name(_META + source)], "regex": "(.+)", "target_label": _label_name(target)}


def _set(target: str, value: str) -> Rule:
    return {"target_label": target, "replacement": value}


def _any_of(values: Collection[str]) -> str:
    return "|".join(map(re.escape, sorted(values)))


def _label_name(key: str) -> str:
    return re.sub(r"[^a-zA-Z0-9_]", "_", key)
