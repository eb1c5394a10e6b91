"""Every workload of the namespace is a target, also one that the failure matrix has no row for."""

from __future__ import annotations

import pytest

from evenkeel.base import profile
from evenkeel.base.result.matrix import Scenario
from evenkeel.chaos.prove.survey import survey
from tests.chaos.prove.applications import plan
from tests.model.impact.clusters import node, pods, snapshot, web


@pytest.mark.parametrize(("namespace", "kinds"), [("shop", [Scenario.ROLLOUT, Scenario.POD]), ("other", [])])
def test_a_daemon_set_without_a_service_is_rolled_out_and_loses_a_pod(namespace: str, kinds: list[Scenario]) -> None:
    daemon_set, _ = web(2, "DaemonSet")
    cluster = snapshot(node("a"), node("b"), daemon_set, *pods("a", "b", kind="DaemonSet"))
    assert [fault.kind for fault in plan(survey(cluster, profile.load("kubeadm"), [], namespace)).faults] == kinds
