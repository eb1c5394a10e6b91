"""The nodes' connection tracking shows exactly the calls of the sample store, also those that no manifest names."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.chaos import runner
from evenkeel.chaos.dependency_observation import observe_cluster
from evenkeel.lab.lab import Lab
from evenkeel.lab.systems import store
from tests.lab.reference_systems import installed_system

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="dependencies")]

CALLS = {
    "frontend": ("catalog", "recommendations"),
    "checkout": ("catalog", "payments", "tax"),
    "cart": ("sessions", "recommendations"),
    "catalog": ("tax",),
}


def test_every_call_of_the_store_is_observed_and_no_other(lab: Lab, tmp_path: Path) -> None:
    settings = runner.settings_for(
        lab,
        allow_disruption=True,
        profile=str(store.PROFILE),
        app=",".join(f"store/{name}" for name in CALLS),
        run_directory=str(tmp_path),
    )
    with installed_system(lab, "store"):
        try:
            observations = observe_cluster(settings)
        finally:
            runner.clean_up(settings)
    assert {(edge.source, edge.target) for edge in observations.edges if " store/" in edge.source} == {
        (f"Deployment store/{caller}", f"Service store/{name}") for caller, names in CALLS.items() for name in names
    }
