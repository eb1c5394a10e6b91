"""A measurement is compared with its estimate by state, share of failed requests and duration."""

from __future__ import annotations

from itertools import product
from typing import Any

import pytest
from msgspec.structs import replace

from evenkeel.base.result import model
from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Basis, Cause, Cell, Effect, Matrix, Row, Scenario, TargetImpact
from evenkeel.base.result.measurement import measured_cell, with_measurements, worst_measurement
from evenkeel.base.result.model import Experiment, ProbeGap, Proof, RequestResult, Run, Verdict
from evenkeel.chaos.prove.judge.findings import Findings
from evenkeel.report import comparison, html, junit, markdown, matrix
from evenkeel.report.terminal import text
from tests.report.measurements import CART, ONE_THIRD, buckets, experiment, target

OK = Cell(scenario=Scenario.NODE, fault="F-04", effect=Effect.OK)
OUT = replace(OK, effect=Effect.OUT, seconds=358, worst_case_target="Node a")
LONG = TargetImpact(effect=Effect.OUT, seconds=358)
LIMITED = replace(OUT, allowed_s=5, by_target={"Node a": LONG})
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
        (ONE_THIRD, PARTIAL_THEN_TOTAL, "OUT 53 s", "refuted"),
        (replace(OUT, seconds=8), PARTIAL_THEN_TOTAL, "OUT 53 s", "refuted"),
        (ONE_THIRD, target(20, cut_short=True), "OUT at least 20 s", "refuted"),
        (ONE_THIRD, target(50, 1 / 3, cut_short=True), "33% fail at least 50 s", "inconclusive"),
        (replace(OUT, seconds=3), target(0.5), "ok", "as estimated"),
        (replace(OUT, seconds=3), target(0), "ok", "refuted"),
        (replace(OUT, worst_case_target="Node b", by_target={"Node b": LONG}), target(0), "ok", "as estimated"),
        (replace(OUT, worst_case_target="Node b", by_target={"Node b": LONG}), target(350), "OUT 350 s", "refuted"),
        (replace(OUT, effect=Effect.STUCK, seconds=None, blocked=True), target(0), "ok", "inconclusive"),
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
    cell: Cell, probed: RequestResult, impact: str, agreement: str
) -> None:
    measurement = worst_measurement(CART, cell, [experiment(probed)])
    assert measurement is not None
    assert (str(measurement.impact), measurement.agreement) == (impact, agreement)


def test_the_block_of_a_test_fills_no_cell() -> None:
    unhurt = experiment(target(0))
    assert measured_cell(CART, LIMITED, [unhurt]).effect is Effect.OK
    assert measured_cell(CART, LIMITED, [replace(unhurt, test="test_it.py::test_it")]) == LIMITED


def test_a_measurement_settles_a_race_at_termination() -> None:
    cause = Cause(object="Deployment shop/cart", what="may stop too early", code=CauseCode.NO_SHUTDOWN_DELAY)
    race = replace(ONE_THIRD, scenario=Scenario.DRAIN, fault="F-08", seconds=2, possible=True, causes=[cause])
    race = replace(
        race, allowed_s=0, by_target={"Node a": TargetImpact(effect=Effect.PART, possible=True, seconds=2, share=0.5)}
    )
    drains = [experiment(target(0), fault="F-08")]
    measurement = worst_measurement(CART, race, drains)
    assert measurement is not None
    assert measurement.agreement == "as estimated"
    assert measured_cell(CART, race, drains).effect is Effect.OK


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


@pytest.mark.parametrize(
    ("cell", "result", "label", "basis"),
    [
        (OK, experiment(target(0)), "ok", Basis.MEASURED),
        (OK, experiment(target(60)), "OUT 60 s", Basis.MEASURED),
        (OK, experiment(target(60, cut_short=True)), "OUT ≥ 60 s", Basis.MEASURED),
        (OK, experiment(target(60), verdict=Verdict.UNKNOWN, starvation="starved"), "OUT 60 s", Basis.MEASURED),
        (LIMITED, experiment(target(3), verdict=Verdict.UNKNOWN, starvation="starved"), "OUT 6 min", Basis.ESTIMATED),
        (LIMITED, experiment(target(3)), "OUT 3 s", Basis.MEASURED),
        (LIMITED, experiment(target(0), target="Node b"), "OUT 6 min", Basis.ESTIMATED),
        (LIMITED, experiment(target(60, cut_short=True)), "OUT 6 min", Basis.ESTIMATED),
        (replace(LIMITED, by_target={"Node a": LONG, "Node b": LONG}), experiment(target(3)), "OUT 6 min", "estimated"),
        (replace(LIMITED, by_target=None), experiment(target(3)), "OUT 6 min", Basis.ESTIMATED),
        (replace(LIMITED, chain=["a", "b"]), experiment(target(0, functional=False)), "OUT 6 min", Basis.ESTIMATED),
        (replace(LIMITED, effect=Effect.STUCK, blocked=True), experiment(target(0)), "STUCK", Basis.ESTIMATED),
        (replace(LIMITED, effect=Effect.UNKNOWN), experiment(target(0)), "?", Basis.ESTIMATED),
        (
            replace(LIMITED, scenario=Scenario.ROLLOUT, fault="F-26", worst_case_target="", by_target=None),
            experiment(target(0), fault="F-26", variant="bad", target="Deployment shop/cart"),
            "OUT 6 min",
            Basis.ESTIMATED,
        ),
    ],
)
def test_a_measurement_replaces_the_estimate_unless_that_could_hide_a_worse_case(
    cell: Cell, result: Experiment, label: str, basis: Basis
) -> None:
    measured = measured_cell(CART, cell, [result])
    assert (matrix.format_cell(measured), measured.basis) == (label, basis)
    assert measured.estimate == cell


@pytest.mark.parametrize("allowed_s", [None, 0, 30])
@pytest.mark.parametrize(
    ("scenario", "own_fault", "fault"),
    [
        *((Scenario.POD, "F-01", fault) for fault in ("F-01", "F-02", "F-27")),
        *((Scenario.NODE, "F-04", fault) for fault in ("F-04", "F-05", "F-46")),
        (Scenario.ROLLOUT, "F-26", "F-26"),
        (Scenario.DRAIN, "F-08", "F-08"),
    ],
)
def test_no_cell_is_better_than_a_measurement_of_it(
    scenario: Scenario, own_fault: str, fault: str, allowed_s: float | None
) -> None:
    ok = Cell(scenario=scenario, fault=own_fault, effect=Effect.OK, allowed_s=allowed_s)
    cells = [ok, replace(ok, effect=Effect.OUT, seconds=2, possible=True), replace(ok, effect=Effect.PART, seconds=3)]
    doubts: list[dict[str, Any]] = [
        {},
        {"verdict": Verdict.UNKNOWN, "starvation": "starved"},
        {"stop_reason": "an alert fired"},
        {"application": "Deployment shop/db", "hit": ["Deployment shop/db", "Service shop/db"]},  # cart is a caller
        {"application": "Deployment shop/db", "hit": None},
    ]
    harmed = target(20, 1 / 2, application="Deployment shop/cart")
    for cell, doubt in product(cells, doubts):
        row = replace(CART, cells=[cell])
        experiments = [experiment(target(0), fault=fault), experiment(harmed, fault=fault, **doubt)]
        of_run = with_measurements(Matrix(rows=[row]), experiments)
        of_prove = Findings(_results=experiments).with_measurements(Matrix(rows=[row]))
        for result in (of_run, of_prove):
            assert matrix.format_cell(result.rows[0].cells[0]) == "½ fail 20 s", (cell, doubt)


def test_a_node_that_earlier_faults_may_have_emptied_does_not_clear_its_estimate() -> None:
    experiments = [experiment(fault="F-26"), experiment(target(0))]
    assert measured_cell(CART, LIMITED, experiments).exceeds_limit
    assert not measured_cell(CART, LIMITED, experiments, current=True).exceeds_limit


@pytest.mark.parametrize(("seconds", "verdict"), [(5.25, Verdict.PASS), (5.25, Verdict.FAIL), (0.5, Verdict.FAIL)])
def test_a_measured_cell_exceeds_its_limit_exactly_if_its_fault_failed(seconds: float, verdict: Verdict) -> None:
    limit_s = seconds - 0.25
    probed = target(seconds, budget_s=limit_s, verdict=verdict, longest_outage_s=seconds)
    cell = measured_cell(CART, replace(OK, allowed_s=limit_s), [experiment(probed)])
    assert cell.exceeds_limit == (verdict is Verdict.FAIL)


def test_killing_an_application_pod_does_not_measure_the_loss_of_an_api_server_pod() -> None:
    api = Row(name="API", shared=True, probed_as="api-write")
    cell = Cell(scenario=Scenario.POD, fault="F-01", effect=Effect.OK)
    assert worst_measurement(api, cell, [experiment(target(0, kind="api-write"), fault="F-01")]) is None


def with_cell(run: Run, cell: Cell, *experiments: Experiment) -> Run:
    measured = with_measurements(
        Matrix(rows=[replace(CART, cells=[cell, replace(OK, scenario=Scenario.POD, fault="")])]), experiments
    )
    return replace(run, matrix=measured, experiments=list(experiments))


def test_every_report_says_which_cells_are_measured(run: Run) -> None:
    measured = with_cell(run, LIMITED, experiment(target(3)))
    for render in (text.render, markdown.render):
        assert "OUT 3 s (m)" in render(measured)
    for render in (text.render, markdown.render, html.render):
        assert "2 cells: 1 estimated, 1 measured" in render(measured)
    assert "<small>measured; estimated OUT 6 min</small>" in html.render(measured)
    assert b'"basis":"estimated"' in model.encode(with_cell(run, OK))
    assert model.decode(model.encode(measured)).matrix == measured.matrix


@pytest.mark.parametrize(
    ("before", "after", "worse"),
    [
        ([], [experiment(target(3))], []),
        ([experiment(target(0.5))], [experiment(target(2))], []),
        ([experiment(target(0))], [experiment(target(60), target="Node b")], []),  # the leader moved
        ([experiment(target(0))], [experiment(target(60))], [True]),
        ([experiment(target(60))], [experiment(target(0))], [False]),
    ],
)
def test_only_measurements_of_the_same_target_are_compared(
    run: Run, before: list[Experiment], after: list[Experiment], worse: list[bool]
) -> None:
    cell = replace(OK, allowed_s=5)
    differences = comparison.matrix_changes(with_cell(run, cell, *before), with_cell(run, cell, *after))
    assert [change.worse for change in differences] == worse


@pytest.mark.parametrize(
    ("after", "worse"),
    [
        (replace(LIMITED, worst_case_target="Node b", by_target={"Node b": LONG}), []),
        (replace(OK, basis=Basis.REHEARSED), []),
        (replace(OK, effect=Effect.UNKNOWN), [True]),
        (replace(LIMITED, effect=Effect.STUCK, blocked=True), [True]),
    ],
)
def test_another_target_or_basis_is_no_change_but_becoming_unknown_is_worse(
    run: Run, after: Cell, worse: list[bool]
) -> None:
    differences = comparison.matrix_changes(with_cell(run, LIMITED), with_cell(run, after))
    assert [change.worse for change in differences] == worse


@pytest.mark.parametrize(
    ("responses", "share", "agreement"),
    [
        ("xx.xx.xxx", 1 / 2, "as estimated"),
        ("xxxxxxxx", 1 / 2, "inconclusive"),
        ("xxxxxxxxxx", 1 / 2, "refuted"),
        ("xxxxxxxxxx", 7 / 8, "as estimated"),
        ("..........", 1 / 2, "inconclusive"),
    ],
)
def test_the_chance_outcome_of_a_few_requests_does_not_refute_a_share(
    responses: str, share: float, agreement: str
) -> None:
    """The probe sends two requests a second, and `x` is one that fails."""
    timeline = [
        model.Bucket(n / 2, int(response == "."), int(response == "x"), None) for n, response in enumerate(responses)
    ]
    cell = replace(ONE_THIRD, seconds=5, share=share)
    measurement = worst_measurement(CART, cell, [experiment(target(0, timeline=timeline))])
    assert measurement is not None
    assert measurement.agreement == agreement
