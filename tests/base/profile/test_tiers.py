"""Tiers set the limits of services, and change no fact."""

from __future__ import annotations

import msgspec
import pytest

from evenkeel.base import profile as profiles
from evenkeel.base.result.model import Run, Verdict
from tests.base.profile.shop import audit, evenkeel, failing_services, failures, service, write


def tier_of(tiers: dict[str, object], services: list[str], workloads: list[str]) -> str:
    return profiles.from_dict({"tiers": tiers}).tier_of(services, workloads)


@pytest.mark.parametrize(
    ("matches", "expected"),
    [
        ({}, "standard"),
        ({"best-effort": "shop/web"}, "standard"),  # its pods have another Service
        ({"best-effort": "shop/web-*"}, "best-effort"),  # all its workloads
        ({"best-effort": "*/*-canary"}, "standard"),
        ({"best-effort": "*/*-debug"}, "standard"),
        ({"critical": "*/*-canary"}, "critical"),
        ({"best-effort": "shop/*", "critical": "shop/web"}, "critical"),
        ({"best-effort": "shop/*", "critical": "shop/w*"}, "critical"),
    ],
)
def test_a_pattern_for_a_part_of_a_service_can_only_tighten_its_limit(matches: dict[str, str], expected: str) -> None:
    tiers: dict[str, object] = {name: {"match": [pattern]} for name, pattern in matches.items()}
    assert tier_of(tiers, ["shop/web", "shop/web-debug"], ["shop/web-stable", "shop/web-canary"]) == expected


def test_a_name_that_is_written_out_is_an_exception_to_a_pattern() -> None:
    tiers: dict[str, object] = {"critical": {"match": ["shop/*"]}, "best-effort": {"match": ["shop/docs"]}}
    assert tier_of(tiers, ["shop/docs"], ["shop/docs"]) == "best-effort"


def test_a_tier_has_the_objective_of_standard_unless_it_says_otherwise() -> None:
    profile = profiles.from_dict({"tiers": {"standard": {"max_outage": "2m"}, "gold": {}, "critical": {}}})
    assert profile.tier("gold").max_outage_s == 120
    assert profile.tier("gold").has_objective
    assert profile.tier("critical").max_outage_s == 0


def facts(run: Run) -> list[object]:
    assert run.matrix is not None
    # Only a cell that fails its limit gets a fix.
    return [msgspec.structs.replace(cell, allowed_s=None, fix=None) for row in run.matrix.rows for cell in row.cells]


def test_best_effort_lifts_the_limit_but_changes_no_fact() -> None:
    write({"all.yaml": f"{service('web')}---\n{service('docs', 1)}"})
    default = audit()
    write({"evenkeel.yaml": "tiers: {best-effort: {match: [shop/docs]}}"})
    declared = audit()
    assert (default.summary.exit_code, declared.summary.exit_code) == (1, 0)
    assert facts(declared) == facts(default)
    assert declared.matrix is not None
    assert {row.name: row.tier for row in declared.matrix.rows} == {"shop/docs": "best-effort", "shop/web": "standard"}


def test_a_service_keeps_its_limit_for_the_outage_of_a_best_effort_dependency() -> None:
    write({"web.yaml": service("web", calls="cart"), "cart.yaml": service("cart", 1)})
    write({"evenkeel.yaml": "tiers: {best-effort: {match: [shop/cart]}}"})
    run = audit()
    assert failing_services(run) == {"shop/web"}
    assert ("APP-01", "Deployment shop/cart") in failures(run)


def test_a_declared_limit_counts_what_the_cluster_causes_as_one_finding() -> None:
    write({"web.yaml": service("web"), "cart.yaml": service("cart")})
    assert audit().summary.verdict is Verdict.PASS
    write({"evenkeel.yaml": "tiers: {critical: {match: [shop/*], survive: [node]}}"})
    run = audit()
    assert failing_services(run) == {"shop/web", "shop/cart"}
    assert failures(run) == {("APP-36", "the control plane")}


def test_a_longer_limit_accepts_only_outages_within_it() -> None:
    write({"web.yaml": service("web", 1), "evenkeel.yaml": "tiers: {standard: {max_outage: 1m}}"})
    run = audit()
    assert run.matrix is not None
    assert [cell.scenario.label for cell in run.matrix.rows[0].cells if cell.fails] == ["node"]


def test_the_owner_label_names_the_owner_of_rows_causes_and_findings() -> None:
    write({"web.yaml": service("web", 1), "evenkeel.yaml": "owner_label: squad"})
    run = audit()
    assert run.matrix is not None
    (row,) = run.matrix.rows
    findings = next(control.findings for control in run.controls if control.id == "APP-01")
    assert {row.owner, row.cells[0].causes[0].owner, findings[0].owner} == {"web-team"}


@pytest.mark.parametrize(
    ("policy", "message"),
    [
        ("tiers:\n  critical:\n    match:\n      - shop/wbe", "did you mean shop/web"),
        ("\n\nscope:\n  include: [shop, paymnets]", "matches no namespace"),
        ("\n\napplication:\n  critical: [shop/wbe]", "did you mean shop/web"),
        ("\n\nprobes:\n  shop/wbe: [{path: /}]", "did you mean shop/web"),
        ("\n\ntiers:\n  critcal: {match: [shop/web]}", "did you mean critical"),
        ("tiers:\n  critical: {match: [shop/*], survive: [pod]}\n\n  best-effort: {match: [shop/w*]}", "tier critical"),
    ],
)
def test_a_selector_that_matches_nothing_fails_with_its_line(policy: str, message: str) -> None:
    write({"web.yaml": service("web"), "evenkeel.yaml": policy})
    result = evenkeel("audit", ".")
    output = " ".join(result.output.split())
    assert result.exit_code == 1
    assert "evenkeel.yaml:4" in output
    assert message in output


@pytest.mark.parametrize(("content", "code"), [("tiers: {critical: {match: [shop/web]}}", 4), ("jobs: {}", 0)])
def test_a_policy_with_the_suffix_yml_is_not_ignored(content: str, code: int) -> None:
    write({"web.yaml": service("web"), "evenkeel.yml": content})
    assert evenkeel("audit", ".").exit_code == code


def test_the_suffix_of_a_manifest_may_be_in_capitals() -> None:
    write({"web.yaml": service("web"), "cart.YAML": service("cart", 1)})
    assert failing_services(audit()) == {"shop/cart"}


def test_a_selector_may_match_in_any_environment_or_outside_the_audited_part() -> None:
    write({"prod/web.yaml": service("web"), "dev/web.yaml": service("web"), "dev/docs.yaml": service("docs", 1)})
    write({"evenkeel.yaml": "tiers: {best-effort: {match: [shop/docs]}}"})
    assert audit().summary.verdict is Verdict.PASS
    part = audit("prod")
    assert (part.summary.verdict, part.summary.exit_code) == (Verdict.UNKNOWN, 0)
    assert "evenkeel.yaml:1" in next(control.reason for control in part.controls if control.id == "LCM-25")
