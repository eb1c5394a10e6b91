"""A journey is judged in every kind of fault, also when all probes succeed."""

from __future__ import annotations

from datetime import date
from pathlib import Path

import pytest
from msgspec.structs import replace

from evenkeel.base.profile import baseline
from evenkeel.base.profile.acceptance import Acceptance, baseline_line
from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.base.result.measurement import worst_measurement
from evenkeel.base.result.plan import Weakness
from evenkeel.chaos.prove.judge.trial import Requests
from tests.chaos.prove.applications import application, cell, service
from tests.chaos.prove.trials import Failing, Rehearsal, health_checks, interrupted, journey, requests, trial

WEB = "shop/web"


def exit_code(scenario: Scenario, *sent: Requests) -> int:
    shop = application(service(WEB, cell(scenario, allowed_s=8)))
    return Rehearsal(shop, scenario).run(lambda fault: trial(fault, *sent)).exit_code


@pytest.mark.parametrize(
    ("outage", "code"),
    [(Failing(1, 5), 0), (Failing(1, 15), 1), (Failing(17, 21), 5)],
    ids=["within the limit", "over it", "ended by the rollback"],
)
@pytest.mark.parametrize("scenario", [Scenario.NODE, Scenario.CONTROL_PLANE])
def test_a_journey_has_the_limit_of_the_cell(scenario: Scenario, outage: Failing, code: int) -> None:
    assert exit_code(scenario, requests(WEB), journey(outage)) == code


@pytest.mark.parametrize(
    ("scenario", "probes", "gap", "code"),
    [
        (Scenario.NODE, requests(WEB), (1, 12), 0),
        (Scenario.NODE, requests(WEB), (1, 19), 5),
        (Scenario.NODE, requests(WEB), (35, 41), 5),
        (Scenario.CONTROL_PLANE, health_checks(WEB), (1, 3), 0),
        (Scenario.CONTROL_PLANE, health_checks(WEB), (1, 12), 5),
        (Scenario.CONTROL_PLANE, health_checks(WEB), (17, 21), 5),
        (Scenario.POD, health_checks(WEB), (1, 3), 5),
        (Scenario.POD, requests(WEB), (1, 12), 5),
    ],
)
def test_a_gap_of_the_relay_blames_nobody_and_passes_only_if_it_is_bridged_or_within_the_limit(
    scenario: Scenario, probes: Requests, gap: tuple[float, float], code: int
) -> None:
    assert exit_code(scenario, probes, interrupted(*gap)) == code


@pytest.mark.parametrize(
    ("scenario", "outage", "effect", "failed"),
    [(Scenario.NODE, Failing(1, 5), Effect.OUT, 0), (Scenario.DRAIN, Failing(1, 1.25), Effect.OK, 1)],
)
def test_a_cell_shows_the_failures_of_a_journey_although_all_probes_succeed(
    scenario: Scenario, outage: Failing, effect: Effect, failed: int
) -> None:
    web = service(WEB, cell(scenario, allowed_s=8), replicas=2)
    run = Rehearsal(application(web), scenario).run(lambda fault: trial(fault, requests(WEB), journey(outage)))
    measured = worst_measurement(web.row, web.row.cells[0], run.findings.experiments)
    assert measured is not None
    assert (measured.impact.effect, measured.impact.failed) == (effect, failed)


def test_no_finite_entry_of_the_baseline_accepts_an_outage_that_only_the_rollback_ended(tmp_path: Path) -> None:
    shop = application(service(WEB, cell(Scenario.NODE, allowed_s=8)))
    run = Rehearsal(shop, Scenario.NODE).run(lambda fault: trial(fault, requests(WEB), journey(Failing(1, 22))))
    [endless] = run.findings.weaknesses.confirmed

    def accepts(recorded: Weakness) -> bool:
        (file := tmp_path / "baseline.yaml").write_text(f"version: 1\nfindings:\n{baseline_line(recorded, date.max)}")
        acceptance = Acceptance(recorded=baseline.read(file))
        return bool(acceptance.of_weakness(endless, {}))

    assert (accepts(replace(endless, outages={"node": 600})), accepts(endless)) == (False, True)
