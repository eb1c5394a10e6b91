"""The shortcuts that make the simulation fast never change its result."""

from __future__ import annotations

from pathlib import Path

import pytest

from benchmarks.oracle import recording
from evenkeel.base import profile
from evenkeel.base.result.matrix import Scenario
from evenkeel.model.impact.assessment import read_timeline
from evenkeel.model.impact.columns import SCENARIOS
from evenkeel.model.simulation.builders.cluster import build_clusters
from evenkeel.model.simulation.model import Cluster
from evenkeel.model.simulation.scenarios.pod import PodFailure
from evenkeel.model.simulation.simulate import Disruption, simulate

RECORDING = Path(__file__).parents[1] / "oracle" / "recordings" / "handwritten.json.gz"


@pytest.fixture(scope="module")
def cluster() -> Cluster:
    [built] = build_clusters(recording.load(RECORDING).snapshot(), profile.load("kubeadm"))
    built.state.lowest_priority = float("inf")  # no shortcut is taken for pods that can preempt
    return built


def effects(cluster: Cluster, disruption: Disruption, scenario: Scenario, *, exhaustive: bool) -> dict[str, str]:
    timeline = simulate(cluster, disruption, exhaustive=exhaustive)
    return {key: impact.overall.effect for key, impact in read_timeline(timeline, cluster, scenario, "").items()}


@pytest.mark.parametrize("scenario", [Scenario.NODE, Scenario.ZONE, Scenario.DRAIN, Scenario.ROLLOUT])
def test_simulating_everything_gives_the_same_effects(cluster: Cluster, scenario: Scenario) -> None:
    for disruption in SCENARIOS[scenario].disruptions(cluster):
        shortened = effects(cluster, disruption, scenario, exhaustive=False)
        complete = effects(cluster, disruption, scenario, exhaustive=True)
        assert shortened.keys() == complete.keys(), disruption.target
        # Which of several rivals wins depends on the random numbers that were drawn before.
        assert sorted(shortened.values()) == sorted(complete.values()), disruption.target


def test_the_pod_failures_that_are_not_simulated_affect_no_service(cluster: Cluster) -> None:
    all_failures = {PodFailure(pod) for owner in cluster.owners for pod in owner.pods}
    skipped = all_failures.difference(SCENARIOS[Scenario.POD].disruptions(cluster))
    assert skipped
    assert not any(effects(cluster, failure, Scenario.POD, exhaustive=True) for failure in skipped)
