"""`container-kill` kills the application, and not a sidecar."""

from __future__ import annotations

import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.steps import preparation
from tests.chaos.fake_api import PODS, FakeApi

pytestmark = pytest.mark.integration


@pytest.mark.parametrize(("annotated", "killed"), [("", "web"), ("worker", "worker"), ("absent", "web")])
def test_the_victim_is_the_container_that_kubectl_uses(
    api: FakeApi, settings: Settings, annotated: str, killed: str
) -> None:
    names = ["web", "exporter", "worker"]
    pod = api.objects[f"{PODS}/web-0"]
    pod["metadata"]["annotations"] = {"kubectl.kubernetes.io/default-container": annotated}
    pod["spec"]["containers"] = [{"name": name} for name in names]
    pod["status"]["containerStatuses"] = [{"name": name, "containerID": f"cri://{name}"} for name in sorted(names)]
    experiment, fault = runner.find_experiment("container-kill")
    context = preparation.open_run(experiment, settings, fault).context
    assert fault.select(context, experiment.variant).container == killed
