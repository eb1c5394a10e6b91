"""Control results for examples/delivery. A lab test deploys the example."""

from __future__ import annotations

from evenkeel.audit import catalogue
from tests.examples.evaluation import evaluate


def test_a_pinned_self_healing_release_passes_the_gitops_control() -> None:
    assert evaluate("delivery", catalogue.all_controls()["LCM-01"]).verdict == "pass"
