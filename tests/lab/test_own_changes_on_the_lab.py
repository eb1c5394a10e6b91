"""`chaos.patched` and `chaos.observe` with real controllers and kubelets."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from msgspec.structs import replace

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.kube.selectors import matches
from evenkeel.lab.lab import Lab
from evenkeel.testing import Chaos
from tests.lab.example import kubectl

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="experiments"), pytest.mark.usefixtures("broken_workload")]

WEB = resource_path("apps/v1/deployments", "reference", "web")
SLEEPERS = """
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: sleepers, namespace: reference}
spec:
  replicas: 2
  selector: {matchLabels: {app: sleepers}}
  serviceName: sleepers
  template:
    metadata: {labels: {app: sleepers}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsUser: 1000}
      terminationGracePeriodSeconds: 1
      containers: [{name: sleeper, image: "IMAGE", args: [pause]}]
"""


@pytest.fixture(scope="module")
def _sleepers(lab: Lab) -> Iterator[None]:
    image = kubectl(lab, "get", "-nreference", "deployment/web", "-ojsonpath={.spec.template.spec.containers[0].image}")
    kubectl(lab, "apply", manifest=SLEEPERS.replace("IMAGE", image))
    try:
        kubectl(lab, "rollout", "status", "-nreference", "sts/sleepers", "--timeout=120s")
        yield
    finally:
        kubectl(lab, "delete", "--cascade=foreground", manifest=SLEEPERS)


@pytest.fixture
def chaos(lab: Lab, request: pytest.FixtureRequest) -> Iterator[Chaos]:
    settings = replace(runner.settings_for(lab, allow_disruption=True), accept_outage=True)
    yield Chaos(settings, request)
    runner.clean_up(settings)


@pytest.fixture
def as_editor(editor: Settings, request: pytest.FixtureRequest) -> Chaos:
    return Chaos(replace(editor, accept_outage=True), request)


def readiness(rest: Rest) -> dict[str, bool]:
    selector = rest.get(WEB, Deployment).spec.selector
    pods = rest.items(resource_path("pods", "reference"), Pod)
    return {pod.name: pod.ready for pod in pods if matches(selector, pod.labels) and not pod.finished}


def test_a_workload_has_no_pod_while_it_is_patched_to_zero(lab: Lab, as_editor: Chaos) -> None:
    rest = Rest.for_cluster(lab)
    replicas = sum(readiness(rest).values())
    with as_editor.patched("deployment/reference/web", {"spec": {"replicas": 0}}):
        assert readiness(rest) == {}
    assert sum(readiness(rest).values()) == replicas


def test_an_observed_rollout_is_over_when_its_block_ends(lab: Lab, as_editor: Chaos) -> None:
    rest = Rest.for_cluster(lab)
    for version in ("2", None):  # the second change restores the template
        old = readiness(rest)
        with as_editor.observe(app="reference/web"):
            rest.merge(WEB, {"spec": {"template": {"metadata": {"annotations": {"version": version}}}}})
        new = readiness(rest)
        assert new.keys().isdisjoint(old)
        assert sum(new.values()) == sum(old.values())


@pytest.mark.usefixtures("_sleepers")
@pytest.mark.parametrize(
    ("namespace", "workload"),
    [("reference", "deployment/web"), ("reference", "sts/sleepers"), ("kube-system", "ds/kube-proxy")],
)
def test_a_patched_template_reaches_every_pod_and_leaves_no_revision(
    lab: Lab, chaos: Chaos, namespace: str, workload: str
) -> None:
    def revisions() -> str:
        return kubectl(lab, "get", "replicasets,controllerrevisions", f"-n{namespace}", "-oname")

    before = revisions()
    template = {"metadata": {"annotations": {"version": "patched"}}}
    with chaos.patched(workload.replace("/", f"/{namespace}/"), {"spec": {"template": template}}):
        assert revisions() != before
    assert revisions() == before
    assert "patched" not in kubectl(lab, "get", "pods", f"-n{namespace}", "-ojsonpath={..annotations.version}")


def test_a_bad_release_gets_stuck_and_leaves_no_revision(lab: Lab, as_editor: Chaos) -> None:
    before = kubectl(lab, "get", "replicasets", "-nreference", "-oname")
    template = {"spec": {"containers": [{"name": "web", "image": "localhost/absent:1", "imagePullPolicy": "Never"}]}}
    with as_editor.patched("deployment/reference/web", {"spec": {"template": template}}, stuck=True):
        pass
    assert kubectl(lab, "get", "replicasets", "-nreference", "-oname") == before


def test_a_good_release_is_not_stuck_however_short_its_block(as_editor: Chaos) -> None:
    template = {"metadata": {"annotations": {"version": "good"}}}
    release = as_editor.patched("deployment/reference/web", {"spec": {"template": template}}, stuck=True)
    with pytest.raises(pytest.fail.Exception, match="has finished despite stuck=True"), release:
        pass
