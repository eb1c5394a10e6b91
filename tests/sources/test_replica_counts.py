"""Workloads whose number of pods is not their `spec.replicas`, or that could be overlooked."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.base import profile
from evenkeel.base.result.matrix import Effect, Row, Scenario
from evenkeel.cli import environment_audits
from evenkeel.model.impact.matrix import estimate_matrix
from evenkeel.report.terminal import short_text
from evenkeel.sources import discovery
from evenkeel.sources.directory_names import is_pre_production
from evenkeel.sources.environments import read_environments
from evenkeel.sources.repository import RenderOptions
from tests.sources.files import chart, write
from tests.sources.test_environments import deployment

TARGET = "{apiVersion: apps/v1, kind: Deployment, name: web}"


def rows(root: Path, api_version: str, kind: str, spec: str, replicas: int = 1) -> list[Row]:
    resource = f"apiVersion: {api_version}\nkind: {kind}\nmetadata: {{name: other}}\nspec: {{{spec}}}\n"
    write(root, {"web.yaml": deployment("web", replicas), "other.yaml": resource})
    (environment,) = read_environments([root], RenderOptions())
    return estimate_matrix(environment.snapshot, profile.load("kubeadm")).rows


@pytest.mark.parametrize(
    ("api_version", "kind", "spec"),
    [
        ("example.com/v1", "Forecast", f"scaleTargetRef: {TARGET}, minReplicas: 3"),
        ("example.com/v1", "PodAutoscaler", f"targetRef: {TARGET}, constraints: {{minReplicas: 3}}"),
        ("autoscaling/v2beta1", "HorizontalPodAutoscaler", f"scaleTargetRef: {TARGET}, minReplicas: 3"),
        ("extensions/v1beta1", "HorizontalPodAutoscaler", f"scaleRef: {TARGET}, minReplicas: 3"),
        ("keda.sh/v1alpha1", "ScaledObject", "scaleTargetRef: {name: web}, minReplicaCount: 3"),
        ("keda.k8s.io/v1alpha1", "ScaledObject", "scaleTargetRef: {deploymentName: web}, minReplicaCount: 3"),
        ("http.keda.sh/v1alpha1", "HTTPScaledObject", "scaleTargetRef: {name: web}, replicas: {min: 3}"),
    ],
)
def test_the_minimum_of_any_autoscaler_counts(tmp_path: Path, api_version: str, kind: str, spec: str) -> None:
    (row,) = rows(tmp_path, api_version, kind, spec)
    assert row.backend_summary.startswith("3 pods")


@pytest.mark.parametrize("replicas", [0, 1, 3])
def test_a_scaler_without_a_minimum_makes_the_impact_unknown(tmp_path: Path, replicas: int) -> None:
    (row,) = rows(tmp_path, "flagger.app/v1beta1", "Canary", f"targetRef: {TARGET}", replicas)
    assert {cell.effect for cell in row.cells} == {Effect.UNKNOWN}


@pytest.mark.parametrize("kind", ["VerticalPodAutoscaler", "RetryPolicy", "ImageUpdater"])
def test_other_resources_neither_scale_a_workload_nor_are_one(tmp_path: Path, kind: str) -> None:
    (row,) = rows(tmp_path, "example.com/v1", kind, f"targetRef: {TARGET}, images: [{{imageName: web}}]")
    assert next(cell.effect for cell in row.cells if cell.scenario is Scenario.NODE) is Effect.OUT


@pytest.mark.integration
def test_the_first_lines_say_what_is_scaled_to_zero(tmp_path: Path) -> None:
    write(tmp_path, {"clusters/prod/web.yaml": deployment("web", 0), "clusters/edge/web.yaml": deployment("web")})
    results = environment_audits.audit_all(read_environments([tmp_path], RenderOptions()), [])
    words = " ".join(short_text.render([result.run for result in results if result.run is not None], width=80).split())
    assert "Scaled to zero: 1 in prod." in words
    assert "prod (plain manifests): It has workloads that are scaled to zero" in words


def test_manifests_in_the_directory_of_a_chart_are_read_unless_the_chart_reads_them(tmp_path: Path) -> None:
    files = chart("apps") | {f"apps/{name}.yaml": deployment("web") for name in ("beside", "tool/web", "extra/web")}
    files["apps/templates/extra.yaml"] = '{{ .Files.Get "extra/web.yaml" }}'
    inventory = discovery.search(write(tmp_path, files), tmp_path)
    assert inventory.files == [tmp_path / "apps/beside.yaml", tmp_path / "apps/tool/web.yaml"]


@pytest.mark.parametrize("name", ["local-k8s", "kind", "alpha", "aws-dev", "previews", "end-to-end-tests"])
def test_clusters_for_trying_and_testing_are_named_like_pre_production(name: str) -> None:
    assert is_pre_production(name)
