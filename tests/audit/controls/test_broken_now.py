"""What is broken now, or disables a way to recover, gives exit code 1 although no cell exceeds its limit."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from evenkeel.base.result.model import Run, Verdict
from evenkeel.cli import suite_runner
from evenkeel.sources.environments import read_environments
from evenkeel.sources.repository import RenderOptions
from tests.model.impact.clusters import Manifest, shop_object

WELL_BUILT = Path(__file__).parents[3] / "examples" / "tutorial" / "web-fixed.yaml"
ISTIO = "networking.istio.io/v1"


def well_built(*, pod: Manifest | None = None, service: Manifest | None = None, **spec: object) -> list[Manifest]:
    """Return the tutorial's service with an autoscaler. The arguments extend the specs of its objects."""
    deployment, web_service, budget = yaml.safe_load_all(WELL_BUILT.read_text())
    del deployment["spec"]["replicas"]
    deployment["spec"] |= spec
    deployment["spec"]["template"]["spec"] |= pod or {}
    web_service["spec"] |= service or {}
    return [deployment, web_service, budget, autoscaler("web")]


def autoscaler(name: str, target: str = "web", maximum: int = 6) -> Manifest:
    reference = {"apiVersion": "apps/v1", "kind": "Deployment", "name": target}
    spec = {"scaleTargetRef": reference, "minReplicas": 3, "maxReplicas": maximum}
    return shop_object("HorizontalPodAutoscaler", name, "autoscaling/v2", spec=spec)


def destination_rule(**policy: object) -> Manifest:
    return shop_object("DestinationRule", "web", ISTIO, spec={"host": "web", "trafficPolicy": policy})


def audit(directory: Path, objects: list[Manifest]) -> Run:
    (directory / "all.yaml").write_text(yaml.safe_dump_all(objects))
    (environment,) = read_environments([directory], RenderOptions())
    run = suite_runner.audit_environment(environment, ()).run
    assert run is not None
    return run


def failed(run: Run) -> set[str]:
    return {control.id for control in run.controls if control.verdict is Verdict.FAIL}


SIDECAR = {"name": "proxy", "image": "registry.example/proxy:1", "restartPolicy": "Always"}
STRAY_BUDGET = {"maxUnavailable": 1, "selector": {"matchLabels": {"app": "wbe"}}}
BROKEN: dict[str, tuple[str, list[Manifest]]] = {
    "two autoscalers": ("APP-23", [*well_built(), autoscaler("second")]),
    "an autoscaler without a target": ("APP-23", [*well_built(), autoscaler("other", target="wbe")]),
    "an autoscaler that cannot scale": ("APP-23", [*well_built()[:-1], autoscaler("web", maximum=3)]),
    "an autoscaler without its metric": ("APP-23", well_built(pod={"initContainers": [SIDECAR]})),
    "no revision to roll back to": ("APP-34", well_built(revisionHistoryLimit=0)),
    "killed during the preStop sleep": ("APP-20", well_built(pod={"terminationGracePeriodSeconds": 4})),
    "pods that never leave a failed node": ("APP-21", well_built(pod={"tolerations": [{"operator": "Exists"}]})),
    "readiness is ignored": ("ACC-05", well_built(service={"publishNotReadyAddresses": True})),
    "most nodes drop the traffic": ("ACC-04", well_built(service={"internalTrafficPolicy": "Local"})),
    "a budget for nothing": (
        "APP-15",
        [*well_built(), shop_object("PodDisruptionBudget", "other", "policy/v1", spec=STRAY_BUDGET)],
    ),
    "no endpoint can be ejected": ("ACC-26", [*well_built(), destination_rule(outlierDetection={"interval": "5s"})]),
    "a misspelt policy": ("ACC-32", [*well_built(), destination_rule(outlierDetecton={})]),
}


def test_a_well_built_service_passes_although_it_gets_advice(tmp_path: Path) -> None:
    run = audit(tmp_path, [*well_built(), destination_rule(outlierDetection={"maxEjectionPercent": 50})])
    assert (run.summary.exit_code, failed(run)) == (0, set())
    assert any(control.verdict is Verdict.ADVICE for control in run.controls)


@pytest.mark.parametrize("name", BROKEN)
def test_what_is_broken_now_fails_the_audit(name: str, tmp_path: Path) -> None:
    control, objects = BROKEN[name]
    run = audit(tmp_path, objects)
    assert run.summary.exit_code == 1
    assert control in failed(run)
