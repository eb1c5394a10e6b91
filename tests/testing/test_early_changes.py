"""A test's threads may change its application at any time of a block."""

import pytest

from evenkeel.base.timing import clock
from evenkeel.chaos.experiment.steps import injection
from evenkeel.testing import Chaos

pytestmark = pytest.mark.integration(simulated=True)


def test_a_change_before_the_proof_does_not_fail_a_block(api, settings, request, monkeypatch):
    inject, web, changes = injection.inject, api._web, []

    def change_and_inject(run):
        api.spec = api.spec | {"minReadySeconds": 1}
        inject(run)
        clock.sleep(2)
        changes.extend(run.interference)

    monkeypatch.setattr(api, "_web", lambda: web() | {"kind": "Deployment"})
    monkeypatch.setattr(injection, "inject", change_and_inject)
    with Chaos(settings, request).fault("pod-kill"):
        pass
    assert [change.influence for change in changes] == ["disturbs"]
