"""The waivers of a policy: their format, and the findings for expired or unused entries."""

from __future__ import annotations

from datetime import date
from pathlib import Path

import pytest

from evenkeel.audit import catalogue
from evenkeel.audit.expect import Finding
from evenkeel.audit.fixtures import fixture_values
from evenkeel.audit.verdict import evaluate_control
from evenkeel.audit.waivers import Waivers
from evenkeel.base import profile as profiles
from evenkeel.kube.snapshot.snapshot import Snapshot

GOOD = """waivers:
- control: APP-12
  selector: {kind: Deployment, namespace: shop, name: "web*"}
  justification: being replaced by the new shop
  owner: shop team
  expires: 2027-03-31
  ticket: SHOP-7
"""
WEB = Finding("Deployment shop/web-2", "", None, "no budget")


def write_waivers(tmp_path: Path, text: str) -> Path:
    file = tmp_path / "evenkeel.yaml"
    file.write_text(text)
    return file


def read_waivers(file: Path, today: date = date.min) -> Waivers:
    return Waivers(profiles.load(policy=file).waivers, today=today)


def verdict_of(waivers: Waivers) -> tuple[str, list[str]]:
    control = catalogue.all_controls()["LCM-25"]
    snapshot = Snapshot({}, source="manifests")
    outcome = evaluate_control(control, snapshot, fixture_values(snapshot, profiles.load(), waivers=waivers))
    return outcome.verdict, [finding.message for finding in outcome.open_findings]


def test_all_fields_of_a_waiver_are_read(tmp_path: Path) -> None:
    (waiver,) = read_waivers(write_waivers(tmp_path, GOOD)).waivers
    assert (waiver.control, waiver.owner, waiver.expires, waiver.ticket) == (
        "APP-12",
        "shop team",
        date(2027, 3, 31),
        "SHOP-7",
    )


@pytest.mark.parametrize(
    ("change", "message"),
    [
        (("owner: shop team", "owner:"), ":5: waivers.0.owner: expected str"),
        (("justification", "justifcation"), ":4: unknown key 'waivers.0.justifcation' (did you mean justification?)"),
        (("2027-03-31", "soon"), ":6: waivers.0.expires: expected a date"),
        (
            ("namespace: shop", "namspace: shop"),
            ":3: unknown key 'waivers.0.selector.namspace' (did you mean namespace",
        ),
        (("waivers:", "waiver:"), ":1: unknown key 'waiver' (did you mean waivers"),
        (("- control", "- - control"), "broken YAML"),
    ],
)
def test_error_is_one_line_that_names_file_and_line(tmp_path: Path, change: tuple[str, str], message: str) -> None:
    file = write_waivers(tmp_path, GOOD.replace(*change))
    with pytest.raises(profiles.ProfileError) as error:
        read_waivers(file)
    assert message in str(error.value)
    assert str(file) in str(error.value)
    assert "\n" not in str(error.value)


def test_matched_and_unexpired_waiver_passes(tmp_path: Path) -> None:
    waivers = read_waivers(write_waivers(tmp_path, GOOD), today=date(2027, 3, 31))
    assert waivers.find("APP-12", WEB) is not None
    waivers.evaluated_controls.add("APP-12")
    assert verdict_of(waivers) == ("pass", [])


def test_an_expired_waiver_is_a_finding_and_waives_nothing(tmp_path: Path) -> None:
    waivers = read_waivers(write_waivers(tmp_path, GOOD), today=date(2027, 4, 1))
    assert waivers.find("APP-12", WEB) is None
    waivers.evaluated_controls.add("APP-12")
    assert verdict_of(waivers) == ("fail", ["expired on 2027-03-31"])


def test_a_waiver_that_matches_no_finding_is_a_finding(tmp_path: Path) -> None:
    waivers = read_waivers(write_waivers(tmp_path, GOOD), today=date(2027, 1, 1))
    waivers.evaluated_controls.add("APP-12")
    assert verdict_of(waivers) == ("fail", ["no finding matches this waiver any more"])


def test_waiver_of_a_control_that_did_not_run_is_no_finding(tmp_path: Path) -> None:
    waivers = read_waivers(write_waivers(tmp_path, GOOD), today=date(2027, 1, 1))
    assert verdict_of(waivers) == ("pass", [])


def test_without_waivers_the_control_is_not_applicable() -> None:
    assert verdict_of(Waivers())[0] == "not-applicable"
