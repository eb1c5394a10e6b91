"""Analyzes PromQL expressions: which metrics they use, whether they count errors, and their thresholds."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.prometheus.syntax import (
    AggregateExpr,
    BinaryExpr,
    Call,
    Expr,
    Function,
    MatchOp,
    MatrixSelector,
    NumberLiteral,
    ParenExpr,
    StringLiteral,
    SubqueryExpr,
    UnaryExpr,
    ValueType,
    VectorSelector,
    parse,
    register_extra_functions,
)

COMPARISON_OPERATORS = ("==", "!=", "<=", "<", ">=", ">")
STATUS_CODE_LABELS = frozenset(
    {"status", "code", "status_code", "response_code", "http_status", "http_status_code", "http_code"}
)
_SERVER_ERROR = re.compile(r"^\^?\(?(?:\?:)?5")
_FAILED_REQUESTS = re.compile(r"(request|http|grpc|rpc|response)s?_.*(error|fail)")
METRICS_BY_ALERT_SUBJECT = {
    "node": ("kube_node_status_condition", "kube_node_spec_taint", "kube_node_status_ready"),
    "etcd-leader": ("etcd_server_has_leader", "etcd_server_leader_changes_seen_total", "etcd_server_is_leader"),
    "autoscaler-at-max": ("kube_horizontalpodautoscaler_spec_max_replicas", "kube_hpa_spec_max_replicas"),
}
"""The metrics by which an alert on each subject is recognized."""

MAX_OPERATORS_PER_EXPRESSION = 500
"""The most operators and brackets in an expression that is parsed.

The parser is recursive: 2000 levels of nesting overflow a stack of 1 MB, which ends the process.
"""
_OPERATOR = re.compile(r"[-+*/%^<>=(]|\b(?:and|or|unless|atan2)\b", re.IGNORECASE)
_NUMBER = re.compile(r"(?<![\w:])\d[\d_]+")
_STRING_OR_COMMENT = re.compile(r"""(["'])(?:[^\\]|\\.)*?\1|`[^`]*`|#[^\n]*""")
_DURATION = re.compile(
    r"(?:\[|:|\boffset\b)\s*[-+]?\s*(nan|inf|0x[\da-f]+|\d+(?:\.\d*)?(?:e[-+]?\d+)?)(?![\w.])", re.IGNORECASE
)
"""Matches a duration without a unit, which is in seconds."""
MAX_DURATION_S = 2**63 / 1e9
"""The longest duration in seconds: 64 bits of nanoseconds. Beyond it the parser fails and floods standard error."""

# Prometheus 2 has it, and the parser knows it only by its name in Prometheus 3, double_exponential_smoothing
_HOLT_WINTERS_ARGUMENTS = [ValueType.Matrix, ValueType.Scalar, ValueType.Scalar]
register_extra_functions([Function("holt_winters", _HOLT_WINTERS_ARGUMENTS, ValueType.Vector)])


class InvalidExpression(ValueError):
    """Prometheus would reject the expression. The message says why."""


def parse_expression(expression: str) -> Expr:
    """Return the syntax tree of a rule's PromQL expression.

    Raises:
        InvalidExpression: Prometheus would reject the expression.
        Unreadable: The expression is too large, or the parser failed on it.
    """
    if len(_OPERATOR.findall(expression)) > MAX_OPERATORS_PER_EXPRESSION:
        raise Unreadable(
            f"the PromQL expression is too large to parse: over {MAX_OPERATORS_PER_EXPRESSION} operators and brackets"
        )
    # the parser does not know that digits may be grouped: 1_000
    expression = _NUMBER.sub(lambda number: number[0].replace("_", ""), expression)
    for duration in _DURATION.findall(_STRING_OR_COMMENT.sub("", expression)):
        if not _parse_number(duration) < MAX_DURATION_S:
            raise InvalidExpression(f"the duration {duration} s is longer than PromQL allows")
    try:
        tree = parse(expression)
    except ValueError as error:
        raise InvalidExpression(str(error)) from error
    except BaseException as error:
        if type(error).__name__ != "PanicException":  # a panic in Rust; the class can't be imported
            raise
        raise Unreadable("the PromQL parser failed on the expression") from error
    if isinstance(_unwrap(tree), MatrixSelector | SubqueryExpr | StringLiteral):
        raise InvalidExpression("the result of a rule must be an instant vector or a number")
    if any(isinstance(part, VectorSelector) and part.matchers.or_matchers for part in _walk(tree)):
        raise InvalidExpression("PromQL does not allow `or` between the labels of a selector")
    return tree


def _parse_number(text: str) -> float:
    return int(text, 16) if text[:2] in ("0x", "0X") else float(text)


def metric_name(selector: VectorSelector) -> str:
    """Return the metric name of a selector, or "" if it selects only by other labels."""
    names = (
        matcher.value
        for matcher in selector.matchers.matchers
        if matcher.name == "__name__" and matcher.op == MatchOp.Equal
    )
    return selector.name or next(names, "")


def _operands(tree: Expr) -> list[Expr]:
    match tree:
        case BinaryExpr():
            return [tree.lhs, tree.rhs]
        case Call():
            return tree.args
        case AggregateExpr():
            return [tree.expr, tree.param] if tree.param else [tree.expr]
        case MatrixSelector():
            return [tree.vector_selector]
        case ParenExpr() | UnaryExpr() | SubqueryExpr():
            return [tree.expr]
    return []


def _walk(tree: Expr, recorded: Mapping[str, Expr] | None = None) -> Iterator[Expr]:
    """Yield every node of an expression and of the recording rules that it uses.

    The library's `walk` copies the tree at each step, which takes 17 s for 500 operators.
    """
    unvisited_records = dict(recorded or {})
    stack = [tree]
    while stack:
        node = stack.pop()
        yield node
        stack += _operands(node)
        if isinstance(node, VectorSelector) and (record := unvisited_records.pop(metric_name(node), None)):
            stack.append(record)


def _unwrap(tree: Expr) -> Expr:
    while isinstance(tree, ParenExpr | UnaryExpr):
        tree = tree.expr
    return tree


def required_metrics(tree: Expr) -> set[str]:
    """Return the metrics without which the expression returns nothing.

    Metrics inside `absent()`, after `unless`, or on only one side of `or` are not required.
    """
    if isinstance(tree, VectorSelector):
        return {metric_name(tree)} - {""}
    if isinstance(tree, Call) and tree.func.name.startswith("absent"):
        return set()
    if isinstance(tree, BinaryExpr) and str(tree.op) == "or":
        return required_metrics(tree.lhs) & required_metrics(tree.rhs)
    if isinstance(tree, BinaryExpr) and str(tree.op) == "unless":
        return required_metrics(tree.lhs)
    names: set[str] = set()
    for operand in _operands(tree):
        names |= required_metrics(operand)
    return names


def _counts_errors(node: Expr) -> bool:
    """Return whether the node selects failed requests, by a 5xx status or by the metric's name."""
    if not isinstance(node, VectorSelector):
        return False
    positive_matchers = [matcher for matcher in node.matchers.matchers if matcher.op in (MatchOp.Equal, MatchOp.Re)]
    selects_5xx = any(
        matcher.name in STATUS_CODE_LABELS and _SERVER_ERROR.match(matcher.value) for matcher in positive_matchers
    )
    return selects_5xx or _FAILED_REQUESTS.search(metric_name(node)) is not None


def absolute_error_thresholds(tree: Expr, recorded: Mapping[str, Expr]) -> Iterator[str]:
    """Yield each comparison of failed requests per second with a constant, such as "> 5".

    Unlike a ratio, such a threshold suits only one level of traffic. Zero is accepted, because it means any failure.
    """
    for comparison in _walk(tree):
        if not isinstance(comparison, BinaryExpr) or str(comparison.op) not in COMPARISON_OPERATORS:
            continue
        for side, other in ((comparison.lhs, comparison.rhs), (comparison.rhs, comparison.lhs)):
            threshold = _unwrap(other)
            if not isinstance(threshold, NumberLiteral) or threshold.val == 0:
                continue
            nodes = list(_walk(side, recorded))
            divided = any(isinstance(node, BinaryExpr) and str(node.op) == "/" for node in nodes)
            rates = [node for node in nodes if isinstance(node, Call) and node.func.name in ("rate", "irate")]
            if not divided and any(_counts_errors(inner) for rate in rates for inner in _walk(rate)):
                yield f"{comparison.op} {threshold.val:g}"


def alert_subjects(tree: Expr, recorded: Mapping[str, Expr]) -> set[str]:
    """Return the subjects that an alert covers: "node", "etcd-leader", "autoscaler-at-max" or "errors"."""
    selectors = [part for part in _walk(tree, recorded) if isinstance(part, VectorSelector)]
    names = {metric_name(selector) for selector in selectors}
    covered = {subject for subject, metrics in METRICS_BY_ALERT_SUBJECT.items() if names.intersection(metrics)}
    jobs = [
        m.value
        for selector in selectors
        if metric_name(selector) == "up"
        for m in selector.matchers.matchers
        if m.name == "job"
    ]
    if any("kubelet" in job or "node" in job for job in jobs):
        covered.add("node")
    if any(map(_counts_errors, selectors)):
        covered.add("errors")
    return covered
