"""The PromQL parser. Its import warns, which would fail the tests of users who turn warnings into errors."""

import warnings

with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
    from promql_parser import (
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
        walk,
    )

__all__ = [
    "AggregateExpr",
    "BinaryExpr",
    "Call",
    "Expr",
    "Function",
    "MatchOp",
    "MatrixSelector",
    "NumberLiteral",
    "ParenExpr",
    "StringLiteral",
    "SubqueryExpr",
    "UnaryExpr",
    "ValueType",
    "VectorSelector",
    "parse",
    "register_extra_functions",
    "walk",
]
