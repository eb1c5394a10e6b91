"""Fixtures with a synthetic run, for the tests of the report renderers."""

from __future__ import annotations

import runpy
from collections.abc import Callable
from pathlib import Path

import pytest

from evenkeel.base.result.model import Run


@pytest.fixture
def example() -> Callable[..., Run]:
    """Return the function `example(findings=…)` from tests/report/example_run.py."""
    build_run = runpy.run_path(str(Path(__file__).with_name("example_run.py")))["example"]
    assert callable(build_run)
    return build_run


@pytest.fixture
def run(example: Callable[..., Run]) -> Run:
    return example()


HOSTILE = (
    "</script><img src=x onerror=alert(1)>\"'&{{7*7}}{% raw %}]]>\x00\x1b[31m\u202egnp.exe\ud800 | `x`"
    " [a](javascript:b) @all"
)
"""A malicious name that attempts injection into every output format at once."""


@pytest.fixture
def hostile(run: Run) -> Run:
    """Return the example run with the malicious name in every field that holds text from a cluster."""
    return _with_malicious_text(run)


def _with_malicious_text(run: Run) -> Run:
    import msgspec

    times = {"started", "finished", "injected", "proven", "healed", "healthy", "at", "start", "end", "zero"}
    keep = {
        "schema",
        "id",
        "state",
        "layer",
        "verdict",
        "severity",
        "kind",
        "loss",
        "effect",
        "basis",
        "strength",
        "code",
        "status",
        "reason_code",
    } | times

    def poison(part: object, key: str = "") -> object:
        if isinstance(part, dict):
            return {f"{k} {HOSTILE}" if key == "checked" else k: poison(v, k) for k, v in part.items()}
        if isinstance(part, list):
            return [poison(v, key) for v in part]
        if isinstance(part, str) and (key not in keep or (key == "kind" and part not in PHASE_KINDS)):
            return f"{part} {HOSTILE}"
        return part

    poisoned = msgspec.convert(poison(msgspec.to_builtins(run)), Run)
    poisoned.problems = [HOSTILE]
    return poisoned


PHASE_KINDS = {"detected", "acted", "recovered"}
