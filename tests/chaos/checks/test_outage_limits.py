"""The matrix, probes, Locust, observations and tests have the same limit for an outage."""

from __future__ import annotations

from typing import Any

import pytest
import yaml

from evenkeel.base import profile as profiles
from evenkeel.base.profile import Profile
from evenkeel.base.result.matrix import Cell, Effect, Row, Scenario
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.experiment.conclusion.disruptions import observed_limit
from evenkeel.chaos.experiment.measuring import service_names
from evenkeel.chaos.faults.catalogue import all_faults
from evenkeel.chaos.history.client_limits import ClientLimits
from evenkeel.chaos.history.probe import REFERENCE, Probe
from evenkeel.kube.snapshot import manifests
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.impact.matrix import estimate_matrix
from evenkeel.model.impact.outage_limit import OutageLimit, ServiceClass, ServiceNames, allowed_outage
from evenkeel.model.simulation.builders.model import build_model

CHECKOUT = Application("Deployment", "shop", "checkout-v2")
CART = Application("StatefulSet", "shop", "cart")
SERVICES = {CHECKOUT: "shop/checkout", CART: "shop/cart"}
WORKLOAD = """
apiVersion: apps/v1
kind: {app.kind}
metadata: {{name: {app.name}, namespace: shop}}
spec:
  replicas: 3
  selector: {{matchLabels: {{app: {app.name}}}}}
  template:
    metadata: {{labels: {{app: {app.name}}}}}
    spec:
      containers: [{{name: main, {program}, readinessProbe: {{tcpSocket: {{port: 80}}, periodSeconds: 1}}}}]
"""
SERVICE = """
apiVersion: v1
kind: Service
metadata: {{name: {name}, namespace: shop}}
spec: {{selector: {{app: {app.name}}}, ports: [{{port: 80}}]}}
"""


@pytest.fixture(scope="module")
def shop(tmp_path_factory: pytest.TempPathFactory) -> Snapshot:
    documents = [
        WORKLOAD.format(app=CHECKOUT, program="image: 'checkout:2'"),
        WORKLOAD.format(app=CART, program="image: 'mongo:7.0', args: [--replSet, rs0]"),
        SERVICE.format(app=CHECKOUT, name="checkout"),
        SERVICE.format(app=CHECKOUT, name="checkout-public"),
        SERVICE.format(app=CART, name="cart"),
    ]
    file = tmp_path_factory.mktemp("shop") / "shop.yaml"
    file.write_text("---".join(documents))
    return manifests.read([file])


def policy(text: str) -> Profile:
    return profiles.from_dict(yaml.safe_load(f"{{{text}}}"))


def limits(shop: Snapshot, profile: Profile, fault: str, **asserted: Any) -> ClientLimits:
    backends = build_model(shop, profile).cluster.backends
    names = {str(app): service_names.in_model(backends, app) for app in SERVICES}
    return ClientLimits(fault, frozenset(all_faults()[fault].disruption.stopped_probes), names, **asserted)


def probe(application: object = "", service: str = "", kind: str = "app") -> Probe:
    return Probe(name=kind, url="", kind=kind, application=str(application), service=service)


def of_clients(profile: Profile, limits: ClientLimits, app: Application) -> list[float | None]:
    """Return the seconds for a probe of the Service, for one of --app-url, and for Locust."""
    of_probes = [limits.of_probe(profile, probe(app, service)).seconds for service in (SERVICES[app], "")]
    return [*of_probes, limits.of_traffic(profile, app).seconds]


@pytest.mark.parametrize(
    ("text", "app", "scenario", "seconds"),
    [
        ("", CHECKOUT, Scenario.POD, 5),
        ("recovery_budget_s: 7", CHECKOUT, Scenario.POD, 7),
        ("budgets: {F-01: {app: 3}}", CHECKOUT, Scenario.POD, 3),
        ("tiers: {critical: {match: [shop/checkout]}}", CHECKOUT, Scenario.POD, 0),
        ("tiers: {critical: {match: [shop/checkout-v2]}}", CHECKOUT, Scenario.NODE, 0),
        ("tiers: {critical: {match: [shop/checkout-public]}}", CHECKOUT, Scenario.ROLLOUT, 0),
        ("tiers: {critical: {match: [shop/cart]}}", CHECKOUT, Scenario.POD, 5),
        ("tiers: {best-effort: {match: [shop/checkout-public]}}", CHECKOUT, Scenario.POD, 5),
        ("tiers: {best-effort: {match: [shop/checkout]}}", CHECKOUT, Scenario.POD, 5),
        ("tiers: {best-effort: {match: [shop/checkout, shop/checkout-public]}}", CHECKOUT, Scenario.POD, None),
        ("tiers: {standard: {survive: [node]}}", CHECKOUT, Scenario.POD, None),
        ("tiers: {standard: {max_outage: 30s}}, budgets: {F-08: {app: 3}}", CHECKOUT, Scenario.DRAIN, 30),
        ("budgets: {F-27: {mongodb: 2}}", CART, Scenario.POD, 2),
        ("budgets: {F-46: {mongodb: 20}}", CART, Scenario.NODE, 20),
    ],
)
def test_all_who_judge_an_outage_agree(
    shop: Snapshot, text: str, app: Application, scenario: Scenario, seconds: float | None
) -> None:
    profile = policy(text)
    [row] = [row for row in estimate_matrix(shop, profile).rows if row.name == SERVICES[app]]
    [cell] = [cell for cell in row.cells if cell.scenario is scenario]
    assert cell.allowed_s == observed_limit(profile, row, [scenario]).seconds == seconds
    assert of_clients(profile, limits(shop, profile, cell.fault), app) == [seconds] * 3
    asserted = limits(shop, profile, cell.fault, must_survive=True)
    assert of_clients(profile, asserted, app) == [5 if seconds is None else seconds] * 3


@pytest.mark.parametrize(("tier", "seconds"), [("best-effort", 5), ("critical", 0)])
def test_an_assertion_of_survival_has_a_limit_in_every_fault(shop: Snapshot, tier: str, seconds: float) -> None:
    profile = policy(f"tiers: {{{tier}: {{match: [shop/checkout]}}}}")
    for fault in all_faults():
        assert of_clients(profile, limits(shop, profile, fault, must_survive=True), CHECKOUT) == [seconds] * 3, fault


@pytest.mark.parametrize("seconds", [0, 60])
def test_the_argument_of_a_test_overrides_the_policy_only_for_its_application(shop: Snapshot, seconds: float) -> None:
    profile = policy("tiers: {standard: {max_outage: 9s}}, traffic: {max_outage_s: 3}")
    assert of_clients(profile, limits(shop, profile, "F-01"), CHECKOUT) == [9, 9, 3]
    asserted = limits(shop, profile, "F-01", must_survive=True, max_outage_s=seconds)
    assert of_clients(profile, asserted, CHECKOUT) == [seconds] * 3
    others = probe("Deployment other/web"), probe(kind="api-write"), probe(kind=REFERENCE)
    assert [asserted.of_probe(profile, probe).seconds for probe in others] == [9, 5, None]


@pytest.mark.parametrize(("fault", "seconds"), [("F-04", 0), ("F-02", 0), ("F-46", 0), ("F-21", 5)])
def test_a_tier_applies_to_the_faults_that_count_for_its_cells(fault: str, seconds: float) -> None:
    assert allowed_outage(policy(""), fault, ServiceClass("critical")).seconds == seconds


def test_recognizing_a_product_does_not_lift_the_limit_of_a_fault(shop: Snapshot) -> None:
    profile = policy("budgets: {F-01: {app: 1}}")
    assert of_clients(profile, limits(shop, profile, "F-01"), CART) == [1, 1, 1]


def test_an_excused_estimate_does_not_excuse_an_observed_outage() -> None:
    row = Row(name="shop/web", cells=[Cell(scenario=Scenario.NODE, effect=Effect.PART, allowed_s=None)])
    assert observed_limit(policy(""), row, [Scenario.NODE]).seconds == 5


def test_an_observed_drain_has_a_limit_in_a_tier_that_must_only_survive_upgrades() -> None:
    profile = policy("tiers: {standard: {survive: [upgrade], max_outage: 2s}}")
    assert observed_limit(profile, Row(name="shop/web"), [Scenario.DRAIN, Scenario.UPGRADE]).seconds == 2


def test_a_request_has_the_limit_of_its_service_and_else_the_strictest() -> None:
    profile = policy("tiers: {best-effort: {match: [shop/ro]}, critical: {match: [shop/rw]}}")
    names = {name: ServiceNames([name], ["shop/db"]) for name in ("shop/ro", "shop/rw", "shop/any")}
    of_roles = ClientLimits("F-01", frozenset(), {str(CART): names})
    assert [of_roles.of_probe(profile, probe(CART, name)).seconds for name in (*names, "")] == [None, 0, 5, 0]
    by_service = Application(CART.kind, CART.namespace, CART.name, "any")
    assert [of_roles.of_traffic(profile, app).seconds for app in (by_service, CART)] == [5, 0]


def test_a_workload_without_a_service_has_the_tier_of_its_name() -> None:
    profile = policy("tiers: {critical: {match: [shop/cart]}}")
    bare = ClientLimits("F-01", frozenset(), {str(CART): {}})
    assert bare.of_probe(profile, probe(CART)) == OutageLimit(0, "max_outage of the tier critical")


def test_only_the_outages_that_a_fault_intends_have_no_limit() -> None:
    profile = policy("budgets: {F-01: {api-read: 2}}")
    stopping = ClientLimits("F-01", frozenset({"app", "api-write"}), {str(CART): {}})
    probes = probe(CART), probe(kind="api-write"), probe(kind="api-read")
    assert [stopping.of_probe(profile, probe).seconds for probe in probes] == [None, None, 2]


@pytest.mark.parametrize(("scenario", "seconds"), [(Scenario.ZONE, 20), (Scenario.SPOT, 20), (Scenario.BALANCER, 3)])
def test_a_scenario_without_its_own_entry_has_that_of_the_nearest_fault(scenario: Scenario, seconds: float) -> None:
    profile = policy("budgets: {F-46: {mongodb: 20}, F-20: {app: 3}}")
    assert allowed_outage(profile, scenario, ServiceClass(system="mongodb")) == OutageLimit(seconds)
