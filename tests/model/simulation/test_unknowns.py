"""A cell that rests on something that is not modelled, or was not read, is unknown and says why."""

from __future__ import annotations

import pytest

from evenkeel.base import profile
from evenkeel.base.result.matrix import Matrix
from evenkeel.kube.kinds import by_key
from evenkeel.model.impact.matrix import estimate_matrix
from tests.model.impact.clusters import Manifest, snapshot
from tests.model.simulation.builders import ZONE, apart, app, budget, cell_of, estimate, nodes, outcome, state

NODES = nodes("a1 b1 c1")


@pytest.mark.parametrize(
    "spec",
    [
        {"schedulerName": "volcano"},
        {"schedulingGates": [{"name": "example.com/quota"}]},
        {"resourceClaims": [{"name": "gpu", "resourceClaimTemplateName": "gpu"}]},
        {"tolerations": [{"key": "uptime", "operator": "Gt", "value": "950"}]},
    ],
    ids=lambda spec: next(iter(spec)),
)
@pytest.mark.parametrize("live", [True, False])
def test_an_unmodelled_field_is_named(spec: Manifest, live: bool) -> None:
    web = NODES + app("web", "a1 a1", spec) if live else app("web", 2, spec)
    for scenario in ("drain", "rollout"):
        cell = estimate(scenario, *web, budget(maxUnavailable=1), live=live)
        assert state(cell) == "unknown"
        assert next(iter(spec)) in cell.reason


def test_an_unmodelled_field_does_not_hide_an_outage() -> None:
    assert state(estimate("pod", *NODES, *app("web", "a1", {"schedulerName": "volcano"}))) == "out"


def without(kind: str) -> Matrix:
    partial = snapshot(*NODES, *app("web", "a1 a1"), budget(maxUnavailable=1))
    partial.objects.pop(by_key(kind).model, None)
    partial.unreadable[by_key(kind).model] = "forbidden"
    return estimate_matrix(partial, profile.load("kubeadm"))


@pytest.mark.parametrize(
    ("kind", "scenarios"),
    [
        ("PodDisruptionBudget.policy", "drain upgrade"),
        ("Node", "zone drain rollout upgrade"),
        ("ResourceQuota", "drain rollout"),
        ("PriorityClass.scheduling.k8s.io", "drain rollout"),
        ("ValidatingWebhookConfiguration.admissionregistration.k8s.io", "drain rollout"),
    ],
)
def test_a_cell_that_needs_an_unreadable_kind_is_unknown(kind: str, scenarios: str) -> None:
    matrix = without(kind)
    assert state(cell_of(matrix, "pod")) == "ok"
    for scenario in scenarios.split():
        cell = cell_of(matrix, scenario)
        assert state(cell) == "unknown", scenario
        assert "forbidden" in cell.reason


@pytest.mark.parametrize("kind", ["Pod", "Service", "Deployment.apps"])
def test_without_a_basic_kind_the_matrix_says_why_it_is_empty(kind: str) -> None:
    matrix = without(kind)
    assert not matrix.rows
    assert "forbidden" in matrix.reason


def test_no_share_of_failed_requests_is_given_for_pods_that_need_more_zones_than_are_simulated() -> None:
    assert outcome("zone", *app("web", 3, apart(ZONE)), live=False) == "part"
    assert outcome("zone", *app("web", 6, apart(ZONE)), live=False) == "unknown"
