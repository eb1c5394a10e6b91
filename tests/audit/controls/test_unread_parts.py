"""A part of the input that was not read makes unknown only what it could affect."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from evenkeel.audit import catalogue
from evenkeel.base import profile
from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.impact.matrix import estimate_matrix
from evenkeel.sources.environments import read_environments
from evenkeel.sources.repository import RenderOptions
from tests.audit.controls.arguments import evaluate_alone
from tests.audit.controls.test_broken_now import ISTIO, audit, failed, well_built
from tests.model.impact.clusters import Manifest, pdb, shop_object, web

DESTINATION = {"destination": {"host": "web", "subset": "v2"}}
ROUTE = shop_object("VirtualService", "web", ISTIO, spec={"hosts": ["web"], "http": [{"route": [DESTINATION]}]})


def elsewhere(kind: str, version: str, namespace: str, **spec: object) -> Manifest:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": "other", "namespace": namespace}, "spec": spec}


def release(namespace: str, **spec: object) -> Manifest:
    chart = {"spec": {"chart": "other", "sourceRef": {"kind": "HelmRepository", "name": "missing"}}}
    return elsewhere("HelmRelease", "helm.toolkit.fluxcd.io/v2", namespace, chart=chart, **spec)


def kustomization(**spec: object) -> Manifest:
    source = {"kind": "OCIRepository", "name": "missing"}
    return elsewhere("Kustomization", "kustomize.toolkit.fluxcd.io/v1", "flux-system", sourceRef=source, **spec)


def application(namespace: str) -> Manifest:
    source = {"repoURL": "https://example.com/other.git", "path": "deploy", "plugin": {}}
    destination = {"server": "https://kubernetes.default.svc", "namespace": namespace}
    return elsewhere("Application", "argoproj.io/v1alpha1", "argocd", source=source, destination=destination)


def read(directory: Path, *objects: Manifest) -> Snapshot:
    (directory / "all.yaml").write_text(yaml.safe_dump_all(objects))
    (environment,) = read_environments([directory], RenderOptions())
    assert environment.snapshot.gaps or environment.snapshot.problems
    return environment.snapshot


UNREAD: dict[str, tuple[Manifest, str]] = {
    "a release in another namespace": (release("mail"), "fail"),
    "a release in the same namespace": (release("shop"), "unknown"),
    "a release in the root namespace": (release("istio-system"), "unknown"),
    "a release that targets the namespace": (release("mail", targetNamespace="shop"), "unknown"),
    "a release whose values name the namespace": (release("mail", values={"namespaceOverride": "shop"}), "unknown"),
    "a release whose target is a variable": (release("mail", targetNamespace="${TARGET}"), "unknown"),
    "a kustomization with another target": (kustomization(targetNamespace="mail"), "fail"),
    "a kustomization without a target": (kustomization(), "unknown"),
    "an application with another target": (application("mail"), "fail"),
    "an application of applications": (application("argocd"), "unknown"),
    "an object of another kind": (elsewhere("Deployment", "apps/v1", "shop", replicas="${N}"), "fail"),
    "an undecodable rule": (elsewhere("DestinationRule", ISTIO, "shop") | {"spec": []}, "unknown"),
    "an undecodable rule elsewhere": (elsewhere("DestinationRule", ISTIO, "mail") | {"spec": []}, "fail"),
}


@pytest.mark.parametrize("name", UNREAD)
def test_a_missing_subset_is_unknown_only_if_the_unread_part_could_hold_it(name: str, tmp_path: Path) -> None:
    unread, verdict = UNREAD[name]
    snapshot = read(tmp_path, *web(2), ROUTE, unread)
    assert evaluate_alone(catalogue.all_controls()["ACC-22"], snapshot, profile.load("kubeadm")).verdict == verdict


def test_an_unread_release_in_another_namespace_does_not_change_the_exit_code(tmp_path: Path) -> None:
    run = audit(tmp_path, [*well_built(), ROUTE, release("mail")])
    assert (run.summary.exit_code, failed(run)) == (1, {"ACC-22"})


def test_a_drain_is_not_ok_while_a_budget_of_its_namespace_depends_on_a_variable(tmp_path: Path) -> None:
    budget = pdb(minAvailable="${N}") | {"metadata": {"name": "second", "namespace": "shop"}}
    row = estimate_matrix(read(tmp_path, *well_built(), budget, release("mail")), profile.load("kubeadm")).rows[0]
    effects = {cell.scenario: cell.effect for cell in row.cells}
    assert (effects[Scenario.DRAIN], effects[Scenario.ROLLOUT]) == (Effect.UNKNOWN, Effect.OK)
