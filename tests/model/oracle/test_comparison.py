"""How benchmarks/oracle scores an estimate against the runs on a real control plane."""

from __future__ import annotations

from collections.abc import Sequence

import pytest

from benchmarks.oracle.comparison import CellComparison, Verdict, describe, summarize
from benchmarks.oracle.recording import ObservedImpact, Run
from evenkeel.base.result.matrix import Cell, Effect, Scenario

SERVICE = "shop/web"


def compared(estimate: str, first: Sequence[str], repeats: Sequence[str] = (), *, may: bool = False) -> CellComparison:
    runs = [
        Run(
            scenario=Scenario.DRAIN,
            targets=[f"node-{number}"],
            outcomes={SERVICE: ObservedImpact(Effect(effect), "Insufficient cpu")},
            repeat=repeat,
        )
        for repeat, effects in ((False, first), (True, repeats))
        for number, effect in enumerate(effects)
    ]
    return CellComparison("seed-1", SERVICE, Cell(scenario=Scenario.DRAIN, effect=Effect(estimate), possible=may), runs)


@pytest.mark.parametrize(
    ("estimate", "observed", "verdict"),
    [
        ("out", ["ok", "out", "part"], Verdict.AGREE),
        ("ok", ["ok", "part"], Verdict.FALSE_OK),
        ("out", ["out", "stuck"], Verdict.TOO_MILD),
        ("stuck", ["ok", "out"], Verdict.TOO_HARSH),
        ("part", ["ok"], Verdict.FALSE_ALARM),
        ("unknown", ["ok"], Verdict.UNKNOWN),
    ],
)
def test_an_estimate_is_compared_with_the_worst_run(estimate: str, observed: list[str], verdict: Verdict) -> None:
    assert compared(estimate, observed).verdict is verdict


def test_may_agrees_only_once_its_effect_was_observed() -> None:
    assert compared("stuck", ["out"], ["out"], may=True).verdict is Verdict.TOO_HARSH
    assert compared("stuck", ["out"], ["stuck"], may=True).verdict is Verdict.AGREE


def test_a_repeat_refutes_a_certain_estimate_but_does_not_confirm_it() -> None:
    assert compared("ok", ["ok"], ["stuck"]).verdict is Verdict.FALSE_OK
    assert compared("stuck", ["out"], ["stuck"]).verdict is Verdict.TOO_HARSH


def test_a_disagreement_names_the_target_and_the_reason_of_kubernetes() -> None:
    assert "Kubernetes: stuck; node-1; Insufficient cpu" in describe(compared("ok", ["ok", "stuck"]))


def test_the_summary_counts_unknown_as_a_disagreement() -> None:
    assert "1 of 2 cells, 50.00 %" in summarize([compared("ok", ["ok"]), compared("unknown", ["ok"])])
