"""No fault runs under a policy whose entry for the application's namespace matches nothing."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from evenkeel.chaos.experiment import runner
from tests.chaos.fake_api import PODS, FakeApi

pytestmark = pytest.mark.integration(simulated=True)

LISTED = ("services", "statefulsets", "daemonsets", "replicasets", "replicationcontrollers", "jobs", "cronjobs")


class ListingApi(FakeApi):
    """It also lists workloads and Services in all namespaces, as a snapshot does."""

    def respond(self, method, path, query, body):
        if path == "/apis/apps/v1/deployments":
            return 200, {"metadata": {}, "items": [self._web()]}
        if "/namespaces/" not in path and path.endswith(LISTED):
            return 200, {"metadata": {}, "items": []}
        return super().respond(method, path, query, body)


@pytest.fixture
def api():
    with ListingApi() as running:
        yield running


@pytest.mark.parametrize(("name", "runs"), [("reference/web", True), ("reference/wbe", False), ("later/api", True)])
def test_a_misspelled_tier_keeps_the_fault_from_running(api, settings, tmp_path, name, runs):
    policy = tmp_path / "policy.yaml"
    policy.write_text(f"extends: lab\ntiers: {{gold: {{match: [{name}], max_outage: 9s}}}}")
    result = runner.run("pod-kill", replace(settings, policy=str(policy)))
    assert any(change.startswith(f"DELETE {PODS}/") for change in api.changed) is runs
    assert ("policy.yaml:2" in result.reason) is not runs
