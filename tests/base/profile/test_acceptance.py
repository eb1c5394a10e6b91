"""Waivers and the baseline accept weaknesses, and an audit leaves these entries alone."""

from __future__ import annotations

from datetime import date, timedelta
from pathlib import Path

import pytest
from msgspec.structs import replace

from evenkeel.base import profile as profiles
from evenkeel.base.profile import ProfileError, baseline
from evenkeel.base.profile.acceptance import accepted_by, baseline_line
from evenkeel.base.profile.baseline_runs import Audit, prune
from evenkeel.base.result.model import Verdict
from evenkeel.base.result.plan import Weakness, WeaknessKind
from tests.base.profile.shop import audit, evenkeel, service, write

POLICY, BASELINE = Path("evenkeel.yaml"), Path("evenkeel-baseline.yaml")
LAST_DAY = date(2999, 1, 1)
STUCK = Weakness(WeaknessKind.NO_RECOVERY, "shop/web", "shop/db", "still fails", workload="Deployment shop/web")
WAIVER = f"""
waivers:
- {{control: no-recovery, selector: {{name: web, labels: {{a: b}}}}, justification: j, owner: o, expires: {LAST_DAY}}}
"""


def write_baseline(weakness: Weakness) -> None:
    POLICY.write_text(f"baseline: {BASELINE}\n")
    BASELINE.write_text(f"version: 1\nfindings:\n{baseline_line(weakness, LAST_DAY)}\n")


def test_a_waiver_accepts_one_kind_in_the_workloads_that_it_selects_until_its_last_day() -> None:
    POLICY.write_text(WAIVER)
    profile, labels = profiles.load(policy=POLICY), {"a": "b"}
    assert accepted_by(profile, STUCK, labels, LAST_DAY) == "waiver 1 of no-recovery"
    assert not accepted_by(profile, STUCK, labels, LAST_DAY + timedelta(days=1))
    assert not accepted_by(profile, STUCK, {}, LAST_DAY)
    assert not accepted_by(profile, replace(STUCK, kind=WeaknessKind.RESTARTS), labels, LAST_DAY)
    assert not accepted_by(profile, replace(STUCK, workload="Deployment shop/cart"), labels, LAST_DAY)


@pytest.mark.parametrize("dependency", ["shop/db", "", "db.example.com:5432", "a}\n  - {b: 'c"])
def test_the_line_of_a_weakness_accepts_only_that_one_until_its_last_day(dependency: str) -> None:
    weakness = replace(STUCK, dependency=dependency)
    write_baseline(weakness)
    profile = profiles.load(policy=POLICY)
    assert accepted_by(profile, weakness, {}, LAST_DAY) == "the baseline"
    assert not accepted_by(profile, weakness, {}, LAST_DAY + timedelta(days=1))
    assert not accepted_by(profile, replace(weakness, dependency="shop/pay"), {}, LAST_DAY)


def test_a_missing_baseline_is_an_error() -> None:
    POLICY.write_text(f"baseline: {BASELINE}\n")
    with pytest.raises(ProfileError, match=BASELINE.name):
        accepted_by(profiles.load(policy=POLICY), STUCK, {}, LAST_DAY)


def test_an_audit_neither_reports_nor_prunes_the_entries_of_weaknesses() -> None:
    write({"web.yaml": service("web")})
    write_baseline(STUCK)
    POLICY.write_text(POLICY.read_text() + WAIVER)
    before, run = baseline.read(BASELINE), audit()
    assert next(control.verdict for control in run.controls if control.id == "LCM-25") is Verdict.PASS
    assert prune(before, Audit("", run, {})) == before  # as for a cluster
    assert "not pruned: 1 weakness" in evenkeel("init", "--prune", ".").output
    assert baseline.read(BASELINE) == before


def test_a_misspelled_kind_in_a_waiver_is_an_input_error() -> None:
    write({"web.yaml": service("web")})
    POLICY.write_text(WAIVER.replace("no-recovery", "no-recovry"))
    result = evenkeel("audit", ".")
    assert result.exit_code == 4
    assert "no-recovery" in result.output


def test_the_line_of_an_environment_accepts_the_weakness_only_there() -> None:
    BASELINE.write_text(f"version: 1\nfindings:\n{baseline_line(STUCK, LAST_DAY, 'staging')}\n")
    POLICY.write_text(f"baseline: {BASELINE}\n")
    profile = profiles.load(policy=POLICY)
    assert [name for name in ("staging", "prod", "") if accepted_by(profile, STUCK, {}, LAST_DAY, name)] == ["staging"]


def test_the_line_of_an_outage_accepts_no_other_scenario_and_no_much_longer_one() -> None:
    outage = replace(STUCK, kind=WeaknessKind.LIMIT_EXCEEDED, outages={"rollout": 12.0})
    BASELINE.write_text(f"version: 1\nfindings:\n{baseline_line(outage, LAST_DAY)}\n")
    POLICY.write_text(f"baseline: {BASELINE}\n")
    later = [replace(outage, outages=outages) for outages in ({"rollout": 20.0}, {"rollout": 60.0}, {"node": 12.0})]
    profile = profiles.load(policy=POLICY)
    assert [bool(accepted_by(profile, later_outage, {}, LAST_DAY)) for later_outage in later] == [True, False, False]
