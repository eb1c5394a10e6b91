"""A rehearsal claims nothing about a workload that its copy lacks."""

from __future__ import annotations

import pytest

from evenkeel.audit.rehearsal.api import RehearsalError
from evenkeel.audit.rehearsal.exclusions import find_exclusions
from evenkeel.audit.rehearsal.matrix import Comparison
from evenkeel.audit.rehearsal.outcome import RehearsedDisruption, Result
from evenkeel.audit.rehearsal.runner import Rehearsal
from evenkeel.base import profile
from evenkeel.base.result.matrix import Matrix, Scenario
from evenkeel.cli import rehearse_text
from tests.model.impact.clusters import snapshot
from tests.model.simulation.builders import app, nodes

WEB = "Deployment shop/web"


def rehearsal_without_web() -> Rehearsal:
    source = snapshot(*nodes("a1 b1"), *app("web", "a1"))
    exclusions = find_exclusions(source, {("Pod", "shop", "web-0"): "forbidden"}, [])
    return Rehearsal(source, profile.load("kubeadm"), Matrix(), exclusions=exclusions)


@pytest.mark.parametrize(
    ("node", "expected"),
    [("a1", f"unknown, because not rehearsed: {WEB}"), ("b1", "no rehearsed service is interrupted or stuck")],
)
def test_a_drain_is_not_called_harmless_when_a_workload_of_its_node_was_not_copied(node: str, expected: str) -> None:
    rehearsal = rehearsal_without_web()
    drain = RehearsedDisruption(Scenario.DRAIN, (node,), f"Node {node}")
    rehearsal.results.append(Result(disruption=drain, services={}, workloads={}))
    section = rehearse_text.render(rehearsal, Comparison(Matrix())).partition("\n\n")[0]
    assert section.split() == f"Drain of Node {node}: {expected}".split()


@pytest.mark.parametrize(("scenario", "target"), [(Scenario.ROLLOUT, WEB), (Scenario.POD, "shop/web-0")])
def test_disrupting_a_workload_that_was_not_copied_is_an_error(scenario: Scenario, target: str) -> None:
    with pytest.raises(RehearsalError, match="Pod web-0 could not be copied"):
        rehearsal_without_web().check_target(RehearsedDisruption(scenario, (target,), WEB))
