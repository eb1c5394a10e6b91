"""Codes decide and texts explain: rewording a reason, a cause or a remedy changes no verdict and no branch."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
PROSE = re.compile(r"(\w+_)?(reason|remedy|message|summary)|what|risk|doubt")
SEARCHES = ("startswith", "endswith", "removeprefix", "removesuffix", "find", "index", "count")
KUBERNETES_CODE = re.compile(r"([A-Z]+[a-z]+)+")  # the `reason` of a condition, such as CrashLoopBackOff
NOT_OUR_PROSE = {
    "health.py": {"container.state.waiting.reason"},
    # Other programs have no code for these.
    "bounded_yaml.py": {"message"},
    "programs.py": {"message"},
    "access.py": {"message"},
    "raw.py": {"message"},
    "grpc.py": {"message"},
    "control_plane.py": {"error.reason"},
    "defects.py": {"condition.message"},
    "helm.py": {"message"},
    "interference.py": {"condition.message", "event.message"},
    "pod_lives.py": {"event.message"},
    "gcp.py": {"error.message"},
    "images.py": {"message", "reason"},
    "hosting.py": {"status.state.waiting.reason"},
    "crashes.py": {"waiting.reason"},
    # These are labels from a closed set, which the same constants write and read.
    "probe_results.py": {"hole.reason"},
    "configuration.py": {"soft_reason"},
    "rolling_update.py": {"mark.what"},
}


def name_of(node: ast.expr) -> str:
    match node:
        case ast.Attribute(attr=name) | ast.Name(id=name) | ast.Subscript(slice=ast.Constant(value=str(name))):
            return name
    return ""


def is_fixed_text(node: ast.expr) -> bool:
    match node:
        case ast.Constant(value=str(text)):
            return " " in text or (text != "" and not KUBERNETES_CODE.fullmatch(text))
        case ast.Tuple(elts=items) | ast.Set(elts=items) | ast.List(elts=items):
            return any(map(is_fixed_text, items))
    return isinstance(node, ast.JoinedStr) or name_of(node).isupper()


def inspected_texts(source: str) -> Iterator[ast.expr]:
    """Yield each text for readers that the source compares with, or searches for, a fixed text."""
    for node in ast.walk(ast.parse(source)):
        match node:
            case ast.Compare(left=left, comparators=others):
                operands = [left, *others]
            case ast.Call(func=ast.Attribute(value=text, attr=method), args=[first, *_]) if method in SEARCHES:
                operands = [text, first]
            case _:
                continue
        if any(map(is_fixed_text, operands)):
            yield from (operand for operand in operands if PROSE.fullmatch(name_of(operand)))


@pytest.mark.parametrize(
    "source",
    [
        "ANNOTATION in cell.reason",
        "matrix.reason not in ('', NO_WORKLOAD)",
        "control['reason'].endswith(NEEDS_CLUSTER)",
        "risk.startswith(singletons.UNKNOWN)",
        "cause.what == 'runs one pod'",
    ],
)
def test_a_branch_on_a_text_is_found(source: str) -> None:
    assert list(inspected_texts(source))


def test_no_branch_depends_on_the_wording_of_a_text() -> None:
    found = [
        f"{name}:{text.lineno}: {ast.unparse(text)}"
        for file in (*ROOT.glob("evenkeel/**/*.py"), *ROOT.glob("suites/**/*.py"))
        for name in [file.relative_to(ROOT).as_posix()]
        for text in inspected_texts(file.read_text())
        if ast.unparse(text) not in NOT_OUR_PROSE.get(file.name, ())
    ]
    assert not found, "decide by a ReasonCode or a CauseCode instead"
