"""What belongs to an environment although it lies elsewhere, and what does not although it lies beside it."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.sources.reconcile import DEFINED_TWICE
from tests.sources.test_environments import BUDGET, deployment, overlay, read, replicas, write
from tests.sources.test_proposals import WEB, application, flux_bootstrap, kept, left_out

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("renderers")]


def kustomization(name: str, path: str, fields: str = "") -> str:
    return (
        "---\napiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\n"
        f"metadata: {{name: {name}, namespace: flux-system}}\n"
        f"spec: {{path: {path}, sourceRef: {{kind: GitRepository, name: flux-system}}, {fields}}}\n"
    )


def test_leftover_files_are_not_named_like_the_directory_that_is_installed(tmp_path: Path) -> None:
    files = {
        "clusters/home/sync.yaml": flux_bootstrap("clusters/home") + kustomization("shop", "apps/shop"),
        "apps/shop/kustomization.yaml": "resources: [web.yaml]",
        "apps/shop/web.yaml": WEB,
        "apps/shop/old/old.yaml": deployment("old"),
        "apps/shop/draft/draft.yaml": deployment("draft"),
        "tools/job.yaml": deployment("tool"),
    }
    assert set(left_out(tmp_path, files)) == {"other files in apps/shop", "tools"}


@pytest.mark.parametrize(("directory", "expected"), [("setup", {"web", "db"}), ("clusters/other", {"web"})])
def test_a_flux_cluster_has_the_shared_kustomizations_that_it_depends_on(
    tmp_path: Path, directory: str, expected: set[str]
) -> None:
    files = {
        "clusters/home/shop.yaml": kustomization("shop", "shop", "dependsOn: [{name: storage}]"),
        f"{directory}/storage.yaml": kustomization("storage", "storage"),
        "clusters/edge/shop.yaml": kustomization("shop", "shop"),
        "shop/web.yaml": WEB,
        "storage/db.yaml": deployment("db"),
    }
    assert set(replicas(read(write(tmp_path, files)))["home"]) == expected


def test_a_dependency_gets_the_variables_of_the_dependency_that_installs_it(tmp_path: Path) -> None:
    files = {
        "clusters/home/shop.yaml": kustomization("shop", "shop", "dependsOn: [{name: storage}, {name: system}]"),
        "setup/system.yaml": kustomization("system", "system", "postBuild: {substitute: {SIZE: large}}"),
        "system/storage.yaml": kustomization("storage", "'storage/${SIZE}'"),
        "clusters/edge/shop.yaml": kustomization("shop", "shop"),
        "shop/web.yaml": WEB,
        "storage/large/db.yaml": deployment("db", 3),
    }
    assert replicas(read(write(tmp_path, files)))["home"] == {"web": 1, "db": 3}


@pytest.mark.parametrize(("count", "reasons"), [(1, []), (3, [DEFINED_TWICE])])
def test_substituting_variables_makes_no_second_definition(tmp_path: Path, count: int, reasons: list[str]) -> None:
    files = {
        "cluster/kustomization.yaml": f"{{resources: [sync.yaml, apps], replicas: [{{name: web, count: {count}}}]}}",
        "cluster/sync.yaml": kustomization("apps", "cluster/apps", "postBuild: {substitute: {TAG: v2}}"),
        "cluster/apps/kustomization.yaml": "resources: [web.yaml]",
        "cluster/apps/web.yaml": WEB.replace("web:1", "web:${TAG}"),
    }
    (environment,) = read(write(tmp_path, files))
    assert [gap.reason for gap in environment.snapshot.gaps] == reasons


@pytest.mark.parametrize(("checkout", "reason"), [("shop", "its path does not exist"), ("other", "comes from shop")])
def test_a_missing_path_does_not_make_a_repository_another_one(tmp_path: Path, checkout: str, reason: str) -> None:
    (environment,) = read(write(tmp_path / checkout, {"apps.yaml": application("web", "absent")}))
    (gap,) = environment.snapshot.gaps
    assert gap.reason.startswith(reason)


def test_a_developer_setup_is_not_merged_with_what_the_project_ships(tmp_path: Path) -> None:
    files = {"deploy/web.yaml": WEB, "devel/dependencies/db.yaml": deployment("db")}
    environments = read(write(tmp_path, files))
    assert replicas(kept(environments)) == {"deploy": {"web": 1}}


@pytest.mark.parametrize(("comment", "budgets"), [("#- ../extra", 0), ("# see ../extra", 1)])
def test_a_kustomization_that_is_commented_out_is_not_applied_unless_it_runs_pods(
    tmp_path: Path, comment: str, budgets: int
) -> None:
    files = {
        "default/kustomization.yaml": f"resources:\n- web.yaml\n#- ../db\n{comment}\n",
        "default/web.yaml": WEB,
        "extra/kustomization.yaml": "resources: [budget.yaml]",
        "extra/budget.yaml": BUDGET,
        "db/kustomization.yaml": "resources: [db.yaml]",
        "db/db.yaml": deployment("db"),
    }
    (environment,) = read(write(tmp_path, files))
    assert len(environment.snapshot.list_objects(PodDisruptionBudget)) == budgets
    assert replicas([environment]) == {".": {"web": 1, "db": 1}}


def test_the_overlay_of_one_application_among_others_is_named_after_its_path(tmp_path: Path) -> None:
    files = {
        "packages/web/base/web.yaml": WEB,
        "packages/web/base/kustomization.yaml": "resources: [web.yaml]",
        "packages/web/prod/kustomization.yaml": overlay("../base", "web", 2),
        "packages/web/dev/kustomization.yaml": overlay("../base", "web", 1),
    }
    assert "prod" in replicas(read(write(tmp_path, files)))
    assert "packages/web/prod" in replicas(read(write(tmp_path, {"packages/db/db.yaml": deployment("db")})))
