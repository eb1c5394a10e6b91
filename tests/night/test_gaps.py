"""What a night has not tested is listed."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.base.profile.fields import Objective, Profile
from evenkeel.base.result.loads import Load
from evenkeel.base.result.model import Check, Experiment, Verdict
from evenkeel.night import gaps
from evenkeel.sources.declared import installation
from tests.cli.test_environment_run import WEB, plan


def scaler(name: str, kind: str = "Deployment") -> str:
    return (
        f"\n---\n{{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {{name: {name}, namespace: a}},"
        f" spec: {{maxReplicas: 3, scaleTargetRef: {{kind: {kind}, name: {name}}}}}}}"
    )


def test_every_autoscaler_that_was_not_driven_is_listed(tmp_path: Path) -> None:
    on_kind = WEB + scaler("driven") + scaler("idle") + scaler("custom", "Rollout")
    files = {"kind.yaml": on_kind, "real.yaml": on_kind + scaler("left-out")}
    planned = plan(tmp_path, "{files: real.yaml, kind: {sources: [{files: kind.yaml}]}}", files)
    loads = [
        Load(name="", variant="probes", target=f"deployment/a/{name}", verdict=verdict)
        for name, verdict in {"driven": Verdict.FAIL, "idle": Verdict.NOT_APPLICABLE}.items()
    ]
    policy = Profile(accept_untested=("a/*", "a/custom autoscaler"))
    lines = gaps.undriven_autoscalers(installation.autoscaled(planned, "staging"), loads, policy)
    assert [line.split(":")[0] for line in lines] == ["a/idle autoscaler", "a/left-out autoscaler"]


@pytest.mark.parametrize(
    ("verdicts", "is_listed"), [([], True), (["pass", "unknown"], True), (["pass", "fail"], False)]
)
def test_an_objective_is_listed_unless_every_fault_has_judged_it(verdicts: list[str], is_listed: bool) -> None:
    checks = [Check(name="objective", subject="up", verdict=Verdict(verdict), message="") for verdict in verdicts]
    faults = [Experiment(name="pod-kill", verdict=Verdict.PASS, checks=[check]) for check in checks]
    assert bool(gaps.unjudged_objectives([Objective("up", "up", min=1)], faults)) == is_listed
