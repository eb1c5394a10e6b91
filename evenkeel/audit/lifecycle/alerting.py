"""Alert and recording rules, from PrometheusRules and ConfigMaps."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Any

from evenkeel.audit.lifecycle.watched_metrics import InvalidExpression, parse_expression
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.objects.observability import PrometheusRule
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.unstructured import mappings, parse_embedded_yaml, text
from evenkeel.prometheus.syntax import Expr

SYNTHETIC_METRICS = frozenset({"up", "ALERTS", "ALERTS_FOR_STATE"})  # Prometheus makes them itself

_LOG_PIPELINE = re.compile(r"""["`]\s*\}\s*\|[=~ >]""")
"""A stream selector followed by a filter. Loki's rule files look like those of Prometheus, but hold LogQL."""


@dataclass(frozen=True)
class ParsedRule:
    """An alerting or recording rule, and the object that contains it.

    `text` is its expression. If there is no `syntax_tree`, `error` is an `InvalidExpression` if Prometheus would reject
    the rule, or an `Unreadable` if the parser failed.
    """

    object: PrometheusRule | ConfigMap
    path: str
    alert: str
    record: str
    text: str
    syntax_tree: Expr | None = None
    error: Exception | None = None

    @property
    def name(self) -> str:
        """The name of the alert, or of the recorded metric."""
        return self.alert or self.record


def all_rules(snapshot: Snapshot) -> list[ParsedRule]:
    """Return the rules of all PrometheusRules and of the rule files in ConfigMaps."""
    parsed = [
        rule
        for resource in snapshot.list_objects(PrometheusRule)
        for rule in _parse_groups(resource, resource.spec, "spec")
    ]
    for config in snapshot.list_objects(ConfigMap):
        for key, content in (config.data or {}).items():
            if "groups:" in content and "expr:" in content and not _LOG_PIPELINE.search(content):
                for document in parse_embedded_yaml(content):
                    parsed.extend(_parse_groups(config, document, f"data[{key}]"))
    return parsed


def _parse_groups(subject: PrometheusRule | ConfigMap, document: Any, path: str) -> Iterator[ParsedRule]:
    for group in mappings(document, "groups"):
        for index, entry in enumerate(mappings(group, "rules")):
            if "expr" not in entry and "data" in entry:
                continue  # Grafana provisions its own rules in files of the same shape
            expr_path = f"{path}.groups[{text(group, 'name')}].rules[{index}].expr"
            rule = ParsedRule(subject, expr_path, text(entry, "alert"), text(entry, "record"), text(entry, "expr"))
            try:
                yield replace(rule, syntax_tree=parse_expression(rule.text))
            except (InvalidExpression, Unreadable) as error:
                yield replace(rule, error=error)
