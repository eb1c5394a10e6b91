"""A run that can't read nodes asks the scheduler whether the replacement of a pod would stay Pending."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.steps import injection, preparation
from evenkeel.chaos.safety.preflight import RefusedError
from tests.chaos.fake_api import PODS, FakeApi

pytestmark = pytest.mark.integration(simulated=True)

TIED = {"nodeSelector": {"disk": "ssd"}}


class SchedulingApi(FakeApi):
    """Answers for kube-scheduler, as if the nodes of the application were `is_cordoned`."""

    is_cordoned = False
    has_room = True

    def _delete(self, path, collection):
        if path != PODS:
            return super()._delete(path, collection)
        for name in [name for name in self.objects if name.startswith(PODS) and "/web-" not in name]:
            del self.objects[name]  # only the trial pods have the labels that the request selects
        return 200, {}

    def _create(self, path, body):
        if path == PODS:
            spec = body["spec"]
            if "evenkeel.dev/no-such-node" in spec.get("nodeSelector", {}):
                message = "1 node(s) were unschedulable" if self.is_cordoned else "1 node(s) didn't match"
            else:
                is_large = spec["containers"][0].get("resources") == {"requests": {"cpu": "3"}}
                message = "1 Insufficient cpu" if is_large and not self.has_room else ""
            body["status"] = {"conditions": [{"type": "PodScheduled", "status": str(not message), "message": message}]}
        return super()._create(path, body)


@pytest.fixture
def api():
    with SchedulingApi() as running:
        for pod in running.list_objects(PODS):
            pod["spec"]["containers"][0] |= {"image": "web:1", "resources": {"requests": {"cpu": "3"}}}
        running.objects["/api/v1/namespaces/reference"] = {"metadata": {"name": "reference"}}
        yield running


@pytest.fixture
def is_killed(api, settings):
    """Return a function that says whether a pod with a given spec would be killed."""

    def check(spec, **options):
        for pod in api.list_objects(PODS):
            pod["spec"] |= spec
        confined = replace(settings, namespace="reference", **options)
        experiment, fault = runner.find_experiment("pod-kill", "")
        run = preparation.open_run(experiment, confined, fault)
        run.context.internal_routes = ["service"]
        preparation.start_watchdog(run)
        try:
            injection.prepare(run)
        except RefusedError:
            return False
        finally:
            runner.clean_up(confined)
        return True

    return check


@pytest.mark.parametrize(
    ("spec", "is_cordoned", "has_room", "expected"),
    [({}, False, False, True), ({}, True, True, True), ({}, True, False, False), (TIED, True, True, False)],
)
def test_a_pod_that_fits_only_on_a_cordoned_node_is_not_killed(api, is_killed, spec, is_cordoned, has_room, expected):
    api.is_cordoned, api.has_room = is_cordoned, has_room
    assert is_killed(spec) == expected


@pytest.mark.parametrize(
    ("spec", "accepted", "expected"), [(TIED, False, False), (TIED, True, True), ({}, False, True)]
)
def test_without_a_trial_pod_a_tied_pod_is_killed_only_with_consent(api, is_killed, spec, accepted, expected):
    def admit(method, path, body):
        return (
            "no pods without an owner"
            if (method, path) == ("POST", PODS) and not body["metadata"].get("ownerReferences")
            else ""
        )

    api.admit = admit
    assert is_killed(spec, accept_outage=accepted) == expected
