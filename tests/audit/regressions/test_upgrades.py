"""A change is judged by what `helm upgrade` would do, and a source that was only moved is not new."""

from __future__ import annotations

import pytest

from evenkeel.base.result.model import Verdict
from tests.audit.regressions.test_base import application, change, differences
from tests.sources.conftest import renderers  # noqa: F401

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("renderers")]

CHART = {"web/Chart.yaml": "{apiVersion: v2, name: web, version: 1.0.0}", "web/templates/app.yaml": application()}
WITHOUT_REPLICAS = {"web/templates/app.yaml": application().replace("  replicas: 3\n", "")}
BROKEN = {"pay/Chart.yaml": "{apiVersion: v2, name: pay, version: 1.0.0}", "pay/templates/a.yaml": "{{ .Values.x.y }}"}
DECLARED = {"evenkeel.yaml": "environments: {prod: {sources: [{chart: web}, {chart: pay}]}}"}


def scaler(hook=""):
    annotations = f", annotations: {{helm.sh/hook: '{hook}'}}" if hook else ""
    return (
        "apiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\n"
        f"metadata: {{name: checkout, namespace: shop{annotations} }}\n"
        "spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: checkout},\n"
        "  minReplicas: 3, maxReplicas: 6}\n"
    )


@pytest.mark.parametrize(
    ("file", "text", "fails"),
    [
        ("templates", scaler(), False),
        ("templates", scaler("post-install,post-upgrade"), False),
        ("crds", scaler(), True),
        ("crds", "---\n# Source: web/templates/hpa.yaml\n" + scaler(), True),
        ("templates", scaler("post-install"), True),
        ("templates", scaler("test"), True),
        ("templates", "{{ if .Release.IsInstall }}\n" + scaler() + "{{ end }}", True),
        ("templates", "{{ if eq .Release.Revision 1 }}\n" + scaler() + "{{ end }}", True),
        ("templates", "{{ $n := .Release.Revision }}{{ if lt $n 2 }}\n" + scaler() + "{{ end }}", True),
        ("templates", scaler().replace("{name: checkout,", "{name: 'checkout-{{ .Release.Revision }}',"), False),
    ],
)
def test_only_an_autoscaler_that_an_upgrade_applies_replaces_the_replica_count(file, text, fails):
    result = change(CHART, WITHOUT_REPLICAS | {f"web/{file}/hpa.yaml": text})
    assert (result.verdict is Verdict.FAIL) is fails


def test_an_install_only_object_that_the_base_has_fails_no_change():
    before = CHART | WITHOUT_REPLICAS | {"web/crds/hpa.yaml": scaler()}
    assert change(before, {"web/values.yaml": "unused: 1"}).verdict is Verdict.PASS


def test_an_edit_of_a_chart_that_does_not_render_fails():
    result = change(CHART | BROKEN | DECLARED, {"pay/values.yaml": "replicas: 1"})
    assert [difference.subject for difference in differences(result) if difference.fails] == ["chart pay"]


@pytest.mark.parametrize("files", [BROKEN, {"pay/main.tf": 'resource "helm_release" "x" {}'}])
def test_renaming_a_directory_that_does_not_render_fails_nothing(files):
    moved = {name.replace("pay/", "infra/pay/"): text for name, text in files.items()}
    result = change({"deploy/app.yaml": application()} | files, dict.fromkeys(files) | moved)
    assert not [difference for difference in differences(result) if difference.fails]
