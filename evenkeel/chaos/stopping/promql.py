"""The stop conditions that Prometheus evaluates: an expression, and a firing alert."""

from __future__ import annotations

import math
from fnmatch import fnmatchcase

from promql_parser import BinaryExpr, Call, Expr, ParenExpr, parse

from evenkeel.prometheus.client import Prometheus, PrometheusError
from evenkeel.wording import few

COMPARISONS = ("==", "!=", "<", "<=", ">", ">=")


def expression_holds(prometheus: Prometheus, query: str) -> str:
    """Describe the result of `query` if it holds, or return an empty string.

    A comparison holds when it returns a series, as in an alerting rule. Any other expression holds when it is not 0.

    Raises:
        ValueError: The query is not valid PromQL.
        PrometheusError: The query failed, or has no data to work on. A misspelt metric and a lost scrape target both
            give an empty result, which must not be taken for good news.
    """
    operands = _compared_operands(parse(query))
    if operands is None:
        values = [value for value in _values(prometheus, query) if value]
    else:
        values = [sample.value for sample in prometheus.instant(query)]
    if values:
        return f"its value is {few([f'{value:g}' for value in values])}"
    for operand in operands or ():
        _values(prometheus, str(operand).replace("\\", "\\\\"))  # the parser prints strings without their escapes
    return ""


def alert_firing(prometheus: Prometheus, pattern: str) -> str:
    """Name the firing alerts that match the glob `pattern`, or return an empty string if none fires.

    Raises:
        PrometheusError: A query failed, no alerting rule matches, or Prometheus fails to evaluate one that does.
    """
    # The series ALERTS would do, but Prometheus does not write it during its first evaluations after a restart.
    rules = [rule for rule in prometheus.alert_rules() if fnmatchcase(rule.name, pattern)]
    if firing := sorted({rule.name for rule in rules if rule.firing}):
        return f"{few(firing)} is firing"
    if not rules:
        raise PrometheusError(f"{prometheus.address} has no alerting rule of this name")
    if broken := [rule.name for rule in rules if rule.health != "ok"]:
        raise PrometheusError(f"{prometheus.address} has not evaluated the rule {few(broken)} successfully")
    return ""


def _values(prometheus: Prometheus, query: str) -> list[float]:
    values = [sample.value for sample in prometheus.instant(query) if not math.isnan(sample.value)]
    if not values:
        raise PrometheusError(f"{query} has no data; if that is normal, write it as `(… or vector(0))`")
    return values


def _compared_operands(expression: Expr) -> list[Expr] | None:
    """Return the operands that need data if `expression` is a filter, or None if it computes a value."""
    if isinstance(expression, ParenExpr):
        return _compared_operands(expression.expr)
    if isinstance(expression, Call) and expression.func.name.startswith("absent"):
        return []
    if not isinstance(expression, BinaryExpr) or (expression.modifier and expression.modifier.return_bool):
        return None
    operator = str(expression.op)
    if operator in COMPARISONS:
        return [expression.lhs, expression.rhs]
    left = _compared_operands(expression.lhs)
    right = _compared_operands(expression.rhs)
    if operator == "unless":
        return left
    if operator == "or" and left is not None and right is not None:
        return [*left, *right]
    if operator == "and" and (left is not None or right is not None):
        return [*([expression.lhs] if left is None else left), *([expression.rhs] if right is None else right)]
    return None
