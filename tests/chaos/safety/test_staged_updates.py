"""No fault releases an update that a colleague holds back."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from tests.chaos.fake_api import PODS, FakeApi


@pytest.mark.parametrize("fault", ["pod-kill", "node-drain"])
@pytest.mark.parametrize(("revision", "is_refused"), [("old", True), ("new", False)])
def test_a_pod_that_on_delete_holds_back_is_not_replaced_despite_consent(
    api: FakeApi, settings: Settings, fault: str, revision: str, is_refused: bool
) -> None:
    workload = {"spec": {"updateStrategy": {"type": "OnDelete"}}, "status": {"updateRevision": "new"}}
    api.objects["/apis/apps/v1/namespaces/reference/statefulsets/web"] = workload
    for pod in api.list_objects(PODS):
        pod["metadata"]["ownerReferences"][0]["kind"] = "StatefulSet"
        pod["metadata"]["labels"]["controller-revision-hash"] = revision
    assert bool(runner.plan(fault, replace(settings, accept_outage=True)).refusals) == is_refused
