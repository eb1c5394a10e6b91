"""The PromQL parser accepts what Prometheus accepts, rejects the rest, and never crashes the process."""

from __future__ import annotations

import contextlib
import subprocess
import sys

import pytest
from hypothesis import given
from hypothesis import strategies as st

from evenkeel.audit.lifecycle.watched_metrics import (
    MAX_OPERATORS_PER_EXPRESSION,
    InvalidExpression,
    parse_expression,
    required_metrics,
)
from evenkeel.kube.snapshot.snapshot import Unreadable

VALID = [
    "up == 0",
    "1",
    'rate(http_requests_total{status=~"5.."}[5m]) > 0.01',
    "sum by (job) (rate(x[5m])) / sum(rate(y[5m])) without (a) > bool 2",
    "histogram_quantile(0.99, sum(rate(a_bucket[5m])) by (le)) > 1",
    "max_over_time(deriv(rate(d[5m])[1h:])[5m:1m])",
    "-up + 2 ^ 3 ^ 2",
    "a and on(x) b unless ignoring(y) c",
    "x * on(a) group_left(b) y",
    "up == on() group_left up",
    '{__name__="foo",a!~"b"}',
    '{"foo.bar", x="y"}',
    "time() - y > 3600",
    'absent(up{job="a"})',
    "foo offset 5m @ start()",
    "quantile_over_time(0.9, x[1h])",
    'count_values("v", x)',
    'x{a="}"}  # a comment\n > 1',
    "predict_linear(x[6h], 24*60*60) < 0",
    "sum(x) by (a, b,)",
    'label_replace(up, "a", "$1", "b", "(.*)")',
    "a:b:c > 1",
    "rate(x[300])",
    "x > 1_000",
    "holt_winters(x[1h], 0.5, 0.5)",
]
INVALID = [
    "rate(x)",
    "rate(x[5m]",
    "x[5m]",
    "foo[5m] offset 1d",
    "sum(",
    "up = 0",
    "foo{a=b}",
    "nofunc(x)",
    "x >",
    "sum(x[5m])",
    "(x + 1)[5m]",
    "{}",
    "x y",
    "x > > 1",
    "rate(x[five])",
    "a + x[5m]",
    "abs(x[5m])",
    "x + bool 1",
    "rate()",
    '"a" + x',
    "",
    "x{a='b'",
    "((((x)))",
    "rate(rate(x[5m])[5m])",
    'x{a="b" or c="d"}',
]


@pytest.mark.parametrize("expression", VALID)
def test_a_valid_expression_is_parsed(expression: str) -> None:
    parse_expression(expression)


@pytest.mark.parametrize("expression", INVALID)
def test_an_invalid_expression_is_rejected(expression: str) -> None:
    with pytest.raises(InvalidExpression):
        parse_expression(expression)


_PARTS = st.sampled_from(
    ["up", "rate", "sum", "(", ")", "[5m]", "{", "}", ",", "by", "+", ">", "1", '"a"', "a=", "offset", "@"]
)


@given(st.one_of(st.text(max_size=40), st.lists(_PARTS, max_size=20).map(" ".join)))
def test_arbitrary_input_is_parsed_or_rejected(expression: str) -> None:
    with contextlib.suppress(InvalidExpression, Unreadable):
        parse_expression(expression)


@pytest.mark.parametrize(
    "expression",
    ["rate(x[1e400])", "x offset 99999999999999999999", "x offset -Inf", "x offset NaN", "x[5m:0x7fffffffffffffff]"],
)
def test_an_overflowing_duration_is_rejected_without_a_backtrace(
    expression: str, capfd: pytest.CaptureFixture[str]
) -> None:
    """The parser panics on such durations, and Rust would write a backtrace directly to standard error."""
    with pytest.raises(InvalidExpression, match="longer than PromQL allows"):
        parse_expression(expression)
    assert capfd.readouterr().err == ""


def test_durations_in_strings_and_comments_are_ignored() -> None:
    parse_expression("""x{path="offset 1e400", other='[1e400]'} # offset 1e400""")


@pytest.mark.parametrize(
    "expression", ['"(" * 10_000 + "x" + ")" * 10_000', '"x + " * 10_000 + "x"', '"-" * 10_000 + "x"']
)
def test_deep_nesting_is_unreadable_and_does_not_crash(expression: str) -> None:
    """The parser runs in a subprocess, because a stack overflow would kill the test process."""
    program = f"""
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.audit.lifecycle.watched_metrics import parse_expression
try:
    parse_expression({expression})
except Unreadable:
    print("unreadable")
"""
    process = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, timeout=60)
    assert process.stdout == "unreadable\n", process.stderr


def test_metrics_are_extracted_from_the_longest_allowed_expression() -> None:
    assert required_metrics(parse_expression("x + " * MAX_OPERATORS_PER_EXPRESSION + "y")) == {"x", "y"}
