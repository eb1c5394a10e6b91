"""No fault releases an update that a colleague holds back."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from msgspec.structs import replace

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from tests.chaos import own_files
from tests.chaos.fake_api import PODS, FakeApi

STATEFUL_SET = "/apis/apps/v1/namespaces/reference/statefulsets/web"


def run_revision(api: FakeApi, revision: str) -> None:
    spec = {"replicas": 4, "updateStrategy": {"type": "OnDelete"}, "template": api.template}
    api.objects[STATEFUL_SET] = {"spec": spec, "status": {"updateRevision": "new"}}
    for pod in api.list_objects(PODS):
        pod["metadata"]["ownerReferences"][0]["kind"] = "StatefulSet"
        pod["metadata"]["labels"]["controller-revision-hash"] = revision


@pytest.mark.parametrize("fault", ["pod-kill", "node-drain", "unknown-effect.json"])
@pytest.mark.parametrize(("revision", "is_refused"), [("old", True), ("new", False)])
def test_a_pod_that_on_delete_holds_back_is_not_replaced_despite_consent(
    api: FakeApi, settings: Settings, tmp_path: Path, fault: str, revision: str, is_refused: bool
) -> None:
    if runner.names_file(fault):
        provider = {"type": "process", "path": "true"}
        method = [{"type": "action", "name": "disrupt", "provider": provider}]
        fault = str(tmp_path / fault)
        Path(fault).write_text(json.dumps({"title": "own", "description": "own", "method": method}))
    run_revision(api, revision)
    settings = replace(settings, app="statefulset/reference/web", accept_outage=True)
    settings = own_files.with_disposable_data(settings, tmp_path)
    assert bool(runner.plan(fault, settings).refusals) == is_refused


def test_no_consent_lets_a_pod_be_replaced_whose_statefulset_is_unreadable(api: FakeApi, settings: Settings) -> None:
    run_revision(api, "new")
    api.unreadable.add(STATEFUL_SET)
    assert runner.plan("pod-kill", replace(settings, app="statefulset/reference/web", accept_outage=True)).refusals
