"""A ConfigMap whose generator could not read a file is not blamed for the keys that it lacks."""

from __future__ import annotations

import pytest

from evenkeel.audit import catalogue
from evenkeel.base import profile
from evenkeel.base.result.coverage import CoverageGap
from evenkeel.kube.objects.cluster import ConfigMap
from tests.audit.controls.arguments import evaluate_alone
from tests.model.impact.clusters import container, shop_object, snapshot, web


@pytest.mark.parametrize(("directory", "is_finding"), [("shop", False), ("blog", True)])
def test_a_missing_key_is_a_finding_unless_its_kustomization_has_a_gap(directory: str, is_finding: bool) -> None:
    variable = {"name": "LEVEL", "valueFrom": {"configMapKeyRef": {"name": "settings", "key": "level"}}}
    objects = web(2, spec={"containers": [container() | {"env": [variable]}]})
    manifests = snapshot(*objects, shop_object("ConfigMap", "settings"), live=False)
    manifests.list_objects(ConfigMap)[0].file = "shop/kustomization.yaml"
    manifests.gaps.append(CoverageGap(name="settings.env", reason="missing", file=f"{directory}/kustomization.yaml"))
    outcome = evaluate_alone(catalogue.all_controls()["LCM-07"], manifests, profile.load("kubeadm"))
    assert bool(outcome.findings) is is_finding
