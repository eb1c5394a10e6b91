"""A measurement is compared with its estimate by state, share of failed requests and duration."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from evenkeel.report import html, junit, markdown, text
from evenkeel.report.measurement import worst_measurement
from evenkeel.result.matrix import Cell, Effect, Row, Scenario
from evenkeel.result.model import Experiment, ProbeGap, Proof, Run, Target, Verdict
from tests.reports.measurements import CART, ONE_THIRD, buckets, experiment, target

OK = Cell(scenario=Scenario.NODE, fault="F-04", effect=Effect.OK)
OUT = replace(OK, effect=Effect.OUT, seconds=358, worst_case_target="Node a")
PROBE_GAP = ProbeGap(start="2026-01-31T09:30:00Z", end="2026-01-31T09:30:09Z", why="no probe was sent")
PARTIAL_THEN_TOTAL = target(0, timeline=[*buckets(0, 45, 1 / 3), *buckets(45, 8, 1)])


@pytest.mark.parametrize(
    ("cell", "probed", "impact", "agreement"),
    [
        (OK, target(0), "ok", "as estimated"),
        (OK, target(0.5), "ok", "as estimated"),
        (OK, target(6), "OUT 6 s", "refuted"),
        (OK, target(50, 1 / 6), "17% fail 50 s", "refuted"),
        (OK, target(30, probe_gaps=[PROBE_GAP]), "OUT 21 s", "refuted"),
        (ONE_THIRD, target(47, 1 / 3), "33% fail 47 s", "as estimated"),
        (ONE_THIRD, target(129), "OUT 129 s", "refuted"),
        (ONE_THIRD, target(129, 1 / 3), "33% fail 129 s", "refuted"),
        (ONE_THIRD, target(50, 2 / 3), "67% fail 50 s", "refuted"),
        (ONE_THIRD, target(3, 1 / 3), "33% fail 3 s", "refuted"),
        (ONE_THIRD, PARTIAL_THEN_TOTAL, "OUT 8 s", "refuted"),
        (ONE_THIRD, target(20, cut_short=True), "OUT at least 20 s", "refuted"),
        (ONE_THIRD, target(50, 1 / 3, cut_short=True), "33% fail at least 50 s", "inconclusive"),
        (OUT, target(350), "OUT 350 s", "as estimated"),
        (OUT, target(0), "ok", "refuted"),
        (OUT, target(60, cut_short=True), "OUT at least 60 s", "inconclusive"),
        (replace(OUT, seconds=4), target(60), "OUT 60 s", "refuted"),
        (replace(OUT, possible=True), target(0), "ok", "inconclusive"),
        (replace(OUT, worst_case_target="Node b"), target(0), "ok", "inconclusive"),
        (replace(OK, effect=Effect.STUCK), target(60), "OUT 60 s", "refuted"),
        (replace(OK, effect=Effect.UNKNOWN), target(0), "ok", "inconclusive"),
    ],
)
def test_a_measurement_agrees_with_or_refutes_its_estimate(
    cell: Cell, probed: Target, impact: str, agreement: str
) -> None:
    measurement = worst_measurement(CART, cell, [experiment(probed)])
    assert measurement is not None
    assert (str(measurement.impact), measurement.agreement) == (impact, agreement)


def test_the_worst_probe_of_the_worst_experiment_counts() -> None:
    measurement = worst_measurement(CART, OK, [experiment(target(2)), experiment(target(0), target(9))])
    assert measurement is not None
    assert (measurement.impact.seconds, measurement.experiment_number) == (9, 2)


@pytest.mark.parametrize(
    "result",
    [
        experiment(target(0), proof=Proof(proven=False)),
        experiment(target(0), application="Deployment shop/web"),
        experiment(target(0), stop_reason="an alert fired"),
        experiment(target(0), target(0, verdict=Verdict.UNKNOWN)),
        experiment(target(0, probe_gaps=[PROBE_GAP])),
        experiment(target(0, kind="api-read")),
    ],
)
def test_an_incomplete_experiment_does_not_confirm_ok(result: Experiment) -> None:
    assert worst_measurement(CART, OK, [result]) is None


def test_a_leader_kill_counts_only_for_the_workload_whose_leader_was_killed() -> None:
    redis = Row(name="shop/redis", workloads=["StatefulSet shop/redis"])
    killed = experiment(target(0), target(3, kind="redis", application="StatefulSet shop/redis"), fault="F-46")
    measurement = worst_measurement(redis, OK, [killed])
    assert measurement is not None
    assert measurement.refuted
    assert worst_measurement(CART, OK, [killed]) is None
    assert worst_measurement(Row(name="API", shared=True, probed_as="app"), OK, [killed]) is None


def test_every_report_gives_an_outage_that_the_rollback_ended_as_a_lower_bound(run: Run) -> None:
    dns = target(133, longest_outage_s=133.1, budget_s=5, cut_short=True, verdict=Verdict.FAIL)
    run.experiments = [experiment(dns, verdict=Verdict.FAIL)]
    for render in (html.render, markdown.render, text.render, junit.render):
        assert "at least 2 min 13 s" in render(run)
