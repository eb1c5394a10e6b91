"""After `evenkeel init` the audit passes, and anything new or worse fails."""

from __future__ import annotations

from datetime import timedelta
from pathlib import Path

import pytest

from evenkeel.audit import waivers
from evenkeel.base import profile as profiles
from evenkeel.base.profile import baseline
from evenkeel.base.result.model import Verdict
from tests.base.profile.shop import audit, evenkeel, failing_services, failures, service, write
from tests.sources.test_environments import deployment

POLICY, BASELINE = Path("evenkeel.yaml"), Path("evenkeel-baseline.yaml")
QUICK_EVICTION = [
    {"key": f"node.kubernetes.io/{taint}", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 30}
    for taint in ("not-ready", "unreachable")
]


@pytest.fixture
def adopted() -> None:
    """A repository with one fragile service, after `init`."""
    write({"web.yaml": service("web"), "cart.yaml": service("cart", 1, tolerations=QUICK_EVICTION)})
    assert evenkeel("init", ".").exit_code == 0


@pytest.mark.usefixtures("adopted")
def test_debt_passes_and_stays_visible_with_its_owner_and_expiry() -> None:
    run = audit()
    (finding,) = next(control.findings for control in run.controls if control.id == "APP-01")
    expires = (waivers.today() + timedelta(days=90)).isoformat()
    assert (run.summary.verdict, run.summary.exit_code) == (Verdict.PASS, 0)
    assert finding.waiver is not None
    assert (finding.waiver.baseline, finding.waiver.owner, finding.waiver.expires) == (True, "cart-team", expires)
    assert f"Debt in the baseline: 1 finding (cart-team 1), due from {expires}." in evenkeel("audit", ".").output


@pytest.mark.usefixtures("adopted")
def test_a_lowered_replica_count_fails_and_nothing_else_does() -> None:
    write({"web.yaml": service("web", 1)})
    run = audit()
    assert failures(run) == {("APP-01", "Deployment shop/web")}
    assert failing_services(run) == {"shop/web"}


@pytest.mark.usefixtures("adopted")
def test_a_longer_outage_of_a_service_in_the_baseline_fails() -> None:
    write({"cart.yaml": service("cart", 1)})
    run = audit()
    assert failures(run) == {("APP-36", "Deployment shop/cart")}
    assert failing_services(run) == {"shop/cart"}


@pytest.mark.usefixtures("adopted")
def test_a_new_caller_of_a_service_in_the_baseline_fails() -> None:
    write({"web.yaml": service("web", calls="cart")})
    run = audit()
    assert run.summary.exit_code == 1
    assert failing_services(run) == {"shop/web"}


@pytest.mark.usefixtures("adopted")
def test_debt_fails_after_its_last_day(monkeypatch: pytest.MonkeyPatch) -> None:
    last_day = baseline.read(BASELINE).findings[0].expires
    monkeypatch.setattr(waivers, "today", lambda: last_day)
    assert audit().summary.exit_code == 0
    monkeypatch.setattr(waivers, "today", lambda: last_day + timedelta(days=1))
    assert failures(audit()) == {("APP-01", "Deployment shop/cart")}


def test_the_debt_of_one_environment_excuses_no_other() -> None:
    write({"clusters/eu/web.yaml": service("web", 1), "clusters/us/web.yaml": service("web")})
    assert evenkeel("init", ".").exit_code == 0
    assert audit().summary.exit_code == 0
    write({"clusters/us/web.yaml": service("web", 1)})
    assert audit().summary.exit_code == 1


@pytest.mark.usefixtures("adopted")
def test_prune_removes_what_is_fixed_so_that_it_cannot_return_and_adds_nothing() -> None:
    fragile = Path("cart.yaml").read_text()
    write({"cart.yaml": service("cart"), "web.yaml": service("web", 1)})
    assert "evenkeel init --prune" in evenkeel("audit", ".", "--advice").output
    assert evenkeel("init", "--prune", ".").exit_code == 0
    assert not baseline.read(BASELINE).entries
    write({"cart.yaml": fragile})
    assert failing_services(audit()) == {"shop/cart", "shop/web"}


def test_prune_records_an_improvement_and_keeps_the_rest() -> None:
    write({"cart.yaml": service("cart", 1)})
    evenkeel("init", ".")
    before = BASELINE.read_text()
    evenkeel("init", "--prune", ".")
    assert BASELINE.read_text() == before
    write({"cart.yaml": service("cart", 1, tolerations=QUICK_EVICTION)})
    evenkeel("init", "--prune", ".")
    assert audit().summary.exit_code == 0
    write({"cart.yaml": service("cart", 1)})
    assert audit().summary.exit_code == 1


def test_an_unreadable_file_is_debt_but_never_a_pass_and_another_one_is_an_error() -> None:
    write({"web.yaml": service("web"), "old.yaml": "apiVersion: v1\nkind: Service\nmetadata: [\n"})
    assert audit().summary.exit_code == 4
    assert evenkeel("init", ".").exit_code == 0
    run = audit()
    assert (run.summary.verdict, run.summary.exit_code) == (Verdict.UNKNOWN, 0)
    write({"new.yaml": Path("old.yaml").read_text()})
    assert audit().summary.exit_code == 4


@pytest.mark.usefixtures("adopted")
def test_fix_repairs_what_is_in_the_baseline() -> None:
    write({"cart.yaml": service("cart", 1, image="nginx", tolerations=QUICK_EVICTION)})
    assert "+  replicas: 2" in evenkeel("fix", ".").stdout


def test_guesses_are_proposals_with_reasons_and_evidence_turns_them_off() -> None:
    write({"prod/web.yaml": service("web", calls="kibana"), "examples/web.yaml": service("web", 1)})
    write({"prod/grafana.yaml": service("grafana", 1), "prod/kibana.yaml": service("kibana", 1)})
    assert evenkeel("init", ".").exit_code == 0
    profile = profiles.load(policy=POLICY)
    assert [(environment.files, environment.gate) for environment in profile.environments.values()] == [
        ("prod", True),
        ("examples", False),
    ]
    assert profile.tiers["best-effort"].match == ("shop/grafana",)
    assert "shop/grafana  # proposed: its image is a console" in POLICY.read_text()
    assert "# - shop/kibana" in POLICY.read_text()
    assert audit().summary.exit_code == 0


@pytest.mark.parametrize("existing", [POLICY, BASELINE])
def test_no_file_is_overwritten(existing: Path) -> None:
    write({"web.yaml": service("web", 1), existing.name: "# mine\n"})
    assert evenkeel("init", ".").exit_code == 4
    assert {file.name for file in Path().iterdir()} == {"web.yaml", existing.name}
    assert existing.read_text() == "# mine\n"


def test_a_link_in_place_of_a_file_is_not_followed() -> None:
    write({"web.yaml": service("web", 1)})
    BASELINE.symlink_to("target.yaml")
    assert evenkeel("init", ".").exit_code == 4
    assert not Path("target.yaml").exists()


@pytest.mark.usefixtures("adopted")
def test_a_deleted_baseline_is_recorded_again_under_the_edited_policy() -> None:
    edited = POLICY.read_text().replace("match: []", "match: [shop/cart]")
    POLICY.write_text(edited)
    BASELINE.unlink()
    assert evenkeel("init", ".").exit_code == 0
    assert POLICY.read_text() == edited
    assert not baseline.read(BASELINE).entries


def test_nothing_is_written_if_no_service_was_evaluated() -> None:
    write({"config.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}"})
    assert evenkeel("init", ".").exit_code == 5
    assert [file.name for file in Path().iterdir()] == ["config.yaml"]


def test_what_was_evaluated_gates_if_production_cannot_be_rendered() -> None:
    remote = "resources: [https://example.invalid/base]"
    write({"examples/web.yaml": service("web", 1), "clusters/prod/kustomization.yaml": remote})
    assert "proposes to only report" not in evenkeel("audit", ".").output
    result = evenkeel("init", ".")
    assert result.exit_code == 0
    assert "WARNING: no service could be evaluated in prod" in " ".join(result.output.split())
    run = audit()
    assert (run.summary.verdict, run.summary.exit_code) == (Verdict.UNKNOWN, 0)


def test_an_audit_does_not_recommend_init_if_that_would_refuse() -> None:
    write({f"{name}/kustomization.yaml": "resources: [https://example.invalid/a]" for name in ("prod", "examples")})
    assert "evenkeel init" not in evenkeel("audit", ".").output
    assert evenkeel("init", ".").exit_code == 5


def test_an_environment_that_cannot_be_rendered_is_debt_and_another_one_is_not() -> None:
    remote = "resources: [https://example.invalid/base]"
    write({"clusters/eu/web.yaml": service("web"), "clusters/us/kustomization.yaml": remote})
    assert audit().summary.exit_code == 5
    assert evenkeel("init", ".").exit_code == 0
    run = audit()
    assert (run.summary.verdict, run.summary.exit_code) == (Verdict.UNKNOWN, 0)
    write({"clusters/ap/kustomization.yaml": remote.replace("base", "other")})
    POLICY.write_text(POLICY.read_text().replace("environments:", "environments:\n  ap: {kustomize: clusters/ap}"))
    assert audit().summary.exit_code == 5


@pytest.mark.usefixtures("adopted")
def test_a_service_that_is_scaled_to_zero_is_down_and_its_debt_is_not_fixed() -> None:
    write({"cart.yaml": service("cart", 0)})
    run = audit()
    assert run.matrix is not None
    assert run.summary.exit_code == 1
    assert {row.name: row.down_reason for row in run.matrix.rows} == {
        "shop/cart": "it is scaled to zero",
        "shop/web": "",
    }


def route_to(backend: str) -> str:
    return f"""
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {{name: web, namespace: shop}}
spec:
  rules:
    - http: {{paths: [{{path: /, pathType: Prefix, backend: {{service: {{name: {backend}, port: {{number: 80}}}}}}}}]}}
"""


def test_debt_for_a_broken_route_does_not_cover_the_same_mistake_on_another_path() -> None:
    write({"web.yaml": service("web"), "route.yaml": route_to("gone").replace("path: /,", "path: /old,")})
    assert (evenkeel("init", ".").exit_code, audit().summary.exit_code) == (0, 0)
    write({"route.yaml": route_to("gone")})
    assert ("ACC-06", "Ingress shop/web") in failures(audit())


def test_debt_for_a_service_that_no_request_reaches_covers_its_row() -> None:
    write({"web.yaml": service("web"), "route.yaml": route_to("web").replace("number: 80", "number: 81")})
    assert failures(audit()) == {("ACC-06", "Ingress shop/web")}
    assert (evenkeel("init", ".").exit_code, audit().summary.exit_code) == (0, 0)


def test_debt_for_one_broken_route_does_not_cover_another_in_its_place() -> None:
    write({"web.yaml": service("web"), "route.yaml": route_to("gone")})
    assert (evenkeel("init", ".").exit_code, audit().summary.exit_code) == (0, 0)
    write({"route.yaml": route_to("wbe")})
    assert ("ACC-06", "Ingress shop/web") in failures(audit())


def test_a_worker_is_proposed_for_a_tier_in_which_one_pod_is_enough() -> None:
    write({"web.yaml": service("web"), "mailer.yaml": deployment("mailer")})
    assert evenkeel("init", ".").exit_code == 0
    assert profiles.load(policy=POLICY).tiers["single-pod"].match == ("default/mailer",)
    assert "APP-01" not in {entry.control for entry in baseline.read(BASELINE).findings}
