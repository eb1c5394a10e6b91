"""A fault that has ended before its rollback is noticed."""

from __future__ import annotations

import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.plugin import EXPERIMENT_REPORT_PROPERTY
from evenkeel.testing import Chaos
from tests.chaos.fake_api import FakeApi

# Their rollbacks repair or clean up after something that has happened once.
EVENTS = {
    *("control-plane-loss", "endpoint-loss", "etcd-member-loss", "etcd-restore", "node-reboot"),
    *("rolling-update", "surplus-pod", "terminate-pods", "whole-cluster-power-cut"),
}


def test_every_fault_with_a_rollback_is_an_event_or_can_tell_whether_it_lasts() -> None:
    unchecked = {
        catalogue.name_of(fault)
        for fault in catalogue.all_faults().values()
        if type(fault).rollback is not Fault.rollback and fault.persistence is None
    }
    assert unchecked == EVENTS


@pytest.mark.integration(simulated=True)
def test_a_drain_is_unknown_if_somebody_else_uncordons_the_node(
    api: FakeApi, settings: Settings, request: pytest.FixtureRequest
) -> None:
    with pytest.raises(pytest.fail.Exception), Chaos(settings, request).fault("node-drain") as drain:
        api.objects[f"/api/v1/nodes/{drain.nodes[0]}"]["spec"]["unschedulable"] = False
    result = dict(request.node.user_properties)[EXPERIMENT_REPORT_PROPERTY]
    assert (result["verdict"], result["proof"]["proven"]) == ("unknown", True)
