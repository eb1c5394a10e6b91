"""All conditions of a shared staging cluster at once, with the real Istio, NetworkPolicy enforcement and autoscaler."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from evenkeel.base.result.plan import WeaknessKind
from evenkeel.lab import image_import
from evenkeel.lab.lab import Lab
from tests.chaos.advice import advised_policies
from tests.lab.incidents import IMAGE
from tests.lab.reference_systems import installed_system
from tests.staging.applications import UID, admission_rule
from tests.staging.namespace import Staging

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="staging")]

CASE = Path(__file__).parent / "incidents" / "ready-before-warm-up"
CONDITIONS = Path(__file__).with_name("shared_staging.yaml")
UID_RULE = f"object.spec.containers.all(c, c.name == 'istio-proxy' || c.securityContext.runAsUser == {UID})"
KINDS = "deployments,replicasets,services,configmaps,secrets,leases,networkpolicies,hpa,pdb,quota,limits,pods"


@pytest.fixture
def staging(lab: Lab, tmp_path: Path) -> Iterator[Staging]:
    image_import.load_images(lab.spec, [IMAGE], lambda _: None)
    with (
        installed_system(lab, "network-policy"),
        installed_system(lab, "istio"),
        Staging(lab, "staging", tmp_path).created() as namespace,
    ):
        yield namespace


def deploy(staging: Staging, variant: str) -> None:
    staging.deploy(*yaml.safe_load_all((CASE / f"{variant}.yaml").read_text()))


def contents(staging: Staging) -> dict[tuple[str, str], Any]:
    """Return the objects without what controllers decide: their status, their replicas and the names of those."""
    found = {}
    for item in json.loads(staging.kubectl("get", KINDS, "-ojson"))["items"]:
        metadata = item["metadata"]
        spec = None if item["kind"] == "Pod" else {**item.get("spec", {}), "replicas": None}
        if "deletionTimestamp" not in metadata:
            name = metadata.get("generateName", metadata["name"])
            found[item["kind"], name] = spec, item.get("data")
    return found


def test_the_role_edit_finds_the_weakness_passes_its_fix_and_leaves_nothing_behind(staging: Staging) -> None:
    node = next(node.name for node in staging.cluster.nodes() if node.role == "control-plane")
    staging.cleanup.callback(staging.kubectl, "uncordon", node)
    staging.kubectl("cordon", node)
    staging.kubectl("label", "namespace", staging.name, "istio-injection=enabled")
    staging.apply(*admission_rule(staging.name, UID_RULE, "runAsUser is outside the range"), cluster_wide=True)
    staging.apply(*yaml.safe_load_all(CONDITIONS.read_text()))
    deploy(staging, "broken")
    as_administrator = staging.prove(f"{staging.name}/c08-web", "--scenario=pod", "--dry-run")
    staging.use_role()
    options = f"-n{staging.name}", "--allow-disruption"

    before = contents(staging)
    blocked = staging.prove(*options)
    assert (blocked.code, blocked.run.experiments) == (5, []), blocked.output
    assert contents(staging) == before
    assert advised_policies(as_administrator.output) == advised_policies(blocked.output), "both probe from the mesh"
    staging.apply(*advised_policies(blocked.output))

    broken = staging.prove(*options, "--scenario=pod")
    assert broken.code == 1, broken.output
    assert {weakness.kind for weakness in broken.plan.weaknesses} == {WeaknessKind.READY_TOO_EARLY}

    deploy(staging, "fixed")
    staging.kubectl("wait", "hpa/c08-web", "--for=condition=ScalingActive", "--timeout=150s")
    before = contents(staging)
    # JSON in response to the default request could be a login page. That can show a weakness, but can't pass.
    probes = {f"{staging.name}/c08-web": [{"path": "/", "expect_text": "invoice", "timeout_s": 2}]}
    fixed = staging.prove(*options, policy={"probes": probes})
    assert fixed.code == 0, fixed.output
    assert {test.test.column for test in fixed.plan.tested} >= {"pod", "rollout"}
    assert contents(staging) == before
