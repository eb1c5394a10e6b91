"""What the environments of a repository are called, and which of them are proposed as report-only."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.base.profile.environments import DeclaredSource
from evenkeel.sources.directory_names import is_pre_production
from evenkeel.sources.model import Environment, Purpose
from evenkeel.sources.proposals import propose_report_only
from evenkeel.sources.repository import RenderOptions
from tests.sources.test_environments import CHART, deployment, overlay, read, replicas, write

WEB = deployment("web")
BASE = {"base/web.yaml": WEB, "base/kustomization.yaml": "resources: [web.yaml]"}


def left_out(root: Path, files: dict[str, str]) -> dict[str, Purpose]:
    environments = read(write(root, files))
    assert len(environments) > 1
    return {
        environment.name: environment.guess.purpose
        for environment in environments
        if environment not in kept(environments)
    }


def kept(environments: list[Environment]) -> list[Environment]:
    proposed = {proposal.name for proposal in propose_report_only(environments)}
    return [environment for environment in environments if environment.name not in proposed]


def in_namespace(name: str, namespace: str, count: int = 1) -> str:
    return deployment(name, count).replace(f"\n  name: {name}\n", f"\n  name: {name}\n  namespace: {namespace}\n")


def application(name: str, path: str) -> str:
    source = f"{{path: {path}, repoURL: 'https://example.com/shop'}}"
    return (
        f"---\napiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {{name: {name}}}\n"
        f"spec: {{destination: {{name: in-cluster, namespace: {name}}}, source: {source}}}\n"
    )


def flux_bootstrap(path: str) -> str:
    return (
        "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\n"
        "metadata: {name: flux-system, namespace: flux-system}\n"
        f"spec: {{path: {path}, sourceRef: {{kind: GitRepository, name: flux-system}}}}\n"
    )


@pytest.mark.parametrize("name", ["dev", "eks-dev", "qa2", "local-kind", "preprod", "non-prod", "products/staging"])
def test_a_name_says_pre_production(name: str) -> None:
    assert is_pre_production(name)


@pytest.mark.parametrize("name", ["prod-test", "euprod/qa", "prd/dev", "devops", "latest", "shop.dev", "home.local"])
def test_a_name_does_not_say_pre_production(name: str) -> None:
    assert not is_pre_production(name)


@pytest.mark.parametrize("deployed", ["prod", "clusters/home"])
def test_pre_production_is_proposed_beside_a_deployed_environment(tmp_path: Path, deployed: str) -> None:
    files = {f"{deployed}/web.yaml": WEB, "dev/web.yaml": deployment("dev-web"), "dev/db.yaml": deployment("db")}
    assert left_out(tmp_path, files) == {"dev": Purpose.PRE_PRODUCTION}


@pytest.mark.parametrize("other", ["tools/shell.yaml", "prod/shell.yaml", "examples/shell.yaml"])
def test_a_utility_is_not_the_production_of_the_real_content(tmp_path: Path, other: str) -> None:
    files = {f"{stage}/{name}.yaml": deployment(name) for stage in ("dev", "staging") for name in ("web", "db")}
    assert left_out(tmp_path, files | {other: deployment("shell")}).keys().isdisjoint({"dev", "staging"})


@pytest.mark.parametrize(
    ("directory", "name"), [("apps/docs", "site"), ("docs", "docs-site"), ("dev-portal", "portal")]
)
def test_an_application_is_kept_whatever_it_is_called(tmp_path: Path, directory: str, name: str) -> None:
    files = {"prod/web.yaml": WEB, "dev/web.yaml": WEB, f"{directory}/all.yaml": deployment(name)}
    assert left_out(tmp_path, files) == {"dev": Purpose.PRE_PRODUCTION}


@pytest.mark.parametrize("directory", ["examples", "docs", "e2e", "archive", "_template", "templates", "tests-shop"])
def test_a_sample_is_proposed(tmp_path: Path, directory: str) -> None:
    files = {"prod/web.yaml": WEB, "clusters/east/web.yaml": WEB, f"{directory}/web.yaml": WEB}
    assert left_out(tmp_path, files) == {directory: Purpose.SAMPLE}


@pytest.mark.parametrize("directory", ["demos", "slides", "workshop"])
def test_a_presentation_is_a_sample_unless_it_is_a_cluster_or_an_application(tmp_path: Path, directory: str) -> None:
    files = {f"{parent}/{directory}/web.yaml": WEB for parent in (".", "clusters", "apps")}
    assert list(left_out(tmp_path, files).values()) == [Purpose.SAMPLE]


def test_templates_are_kept_if_they_are_the_real_content(tmp_path: Path) -> None:
    assert left_out(tmp_path, {"templates/web.yaml": WEB, "tools/shell.yaml": deployment("shell")}) == {}


def test_test_is_an_environment_beside_others(tmp_path: Path) -> None:
    assert left_out(tmp_path, {"k8s/dev/web.yaml": WEB, "k8s/test/web.yaml": WEB}) == {}


def test_samples_are_kept_if_there_is_nothing_else(tmp_path: Path) -> None:
    assert left_out(tmp_path, {"examples/a/web.yaml": WEB, "examples/b/web.yaml": WEB}) == {}


def test_a_cluster_named_like_pre_production_is_kept_if_only_it_runs_a_production_namespace(tmp_path: Path) -> None:
    files = {"clusters/home/web.yaml": WEB, "clusters/dev/web.yaml": in_namespace("web", "shop-prod")}
    assert left_out(tmp_path, files) == {}


def test_a_proposal_has_its_reason(tmp_path: Path) -> None:
    files = {f"{directory}/web.yaml": WEB for directory in ("prod", "dev", "examples")}
    assert dict(propose_report_only(read(write(tmp_path, files)))) == {
        "dev": "it looks like a pre-production copy of another environment",
        "examples": "it is below examples/",
    }


@pytest.mark.parametrize("directory", ["prod/docs", "prod/lab-tests", "tests/prod"])
def test_nothing_below_a_production_directory_is_proposed(tmp_path: Path, directory: str) -> None:
    assert left_out(tmp_path, {"prod/api/web.yaml": WEB, f"{directory}/web.yaml": WEB}) == {}


@pytest.mark.parametrize("directory", ["photo-qa", "clusters/photo-qa"])
def test_a_namesake_with_another_image_is_no_copy(tmp_path: Path, directory: str) -> None:
    files = {"clusters/shop/api.yaml": in_namespace("api", "shop")}
    files[f"{directory}/api.yaml"] = in_namespace("api", "photo-qa").replace("web:1", "checker:1")
    assert propose_report_only(read(write(tmp_path, files))) == []


def test_prod_and_production_are_one_environment_unless_they_conflict(tmp_path: Path) -> None:
    files = {"web/prod/all.yaml": WEB, "db/production/all.yaml": deployment("db"), "web/dev/all.yaml": WEB}
    assert replicas(read(write(tmp_path, files))) == {"production": {"web": 1, "db": 1}, "dev": {"web": 1}}
    environments = read(write(tmp_path, {"v2/prod/all.yaml": WEB}))
    assert {environment.name for environment in environments} == {"production", "web (prod)", "v2 (prod)", "dev"}


def test_what_no_environment_holds_is_named_after_its_directories(tmp_path: Path) -> None:
    files = {"prod/a.yaml": WEB, "dev/a.yaml": WEB, "logs/a.yaml": deployment("logs"), "dns/a.yaml": deployment("dns")}
    assert {environment.name for environment in read(write(tmp_path, files))} == {"prod", "dev", "dns+logs"}


def test_namespaces_with_the_same_workloads_are_stages(tmp_path: Path) -> None:
    workloads = [in_namespace("web", "shop-dev"), in_namespace("web", "shop", 3), in_namespace("git", "dev-tools")]
    environments = read(write(tmp_path, {"k8s/all.yaml": "---\n".join(workloads)}))
    assert replicas(environments) == {"k8s": {"web": 3, "git": 1}, "dev": {"web": 1}}
    assert [environment.name for environment in kept(environments)] == ["k8s"]


def declared_sources(root: Path, files: dict[str, str]) -> list[DeclaredSource]:
    declarations = (environment.declare() for environment in read(write(root, files)))
    return [source for declaration in declarations if declaration for source in declaration.sources]


@pytest.mark.parametrize(
    ("text", "is_declared"),
    [
        ("apiVersion: kind.x-k8s.io/v1alpha4\nkind: Cluster\nnodes: [{role: worker}]", False),
        ("apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration", False),
        ("apiVersion: example.com/v1\nkind: Cluster\nmetadata: {name: db}", True),
        ("apiVersion: example.com/v1\nkind: Cluster\nspec: {replicas: 1}", True),
        (deployment("bot"), True),
    ],
)
def test_the_settings_of_a_tool_are_not_declared_as_manifests(tmp_path: Path, text: str, is_declared: bool) -> None:
    sources = declared_sources(tmp_path, {"deploy/web.yaml": WEB, ".github/a.yaml": text})
    assert any(source.files == ".github" for source in sources) is is_declared


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
class TestRendering:
    def test_values_that_nothing_applies_are_declared_with_their_chart(self, tmp_path: Path) -> None:
        files = dict.fromkeys(["a/ci/x-values.yaml", "b/ci/x-values.yaml", "b/ci/y-values.yaml"], "replicas: 2")
        for chart in "ab":
            files |= {f"{chart}/Chart.yaml": CHART, f"{chart}/values.yaml": "replicas: 1"}
            files[f"{chart}/templates/web.yaml"] = deployment(chart)
        assert {(source.chart, source.release, *source.values) for source in declared_sources(tmp_path, files)} == {
            ("a", ""),
            ("b", ""),
            ("a", "", "a/ci/x-values.yaml"),
            ("b", "ci-x-values", "b/ci/x-values.yaml"),
            ("b", "ci-y-values", "b/ci/y-values.yaml"),
        }

    @pytest.mark.parametrize(
        ("values", "expected"), [("prod", {"default-values": Purpose.SAMPLE}), ("dev", {"dev": Purpose.PRE_PRODUCTION})]
    )
    def test_the_defaults_of_a_chart_are_production_unless_other_values_are(
        self, tmp_path: Path, values: str, expected: dict[str, Purpose]
    ) -> None:
        files = {"Chart.yaml": CHART, "templates/web.yaml": WEB, f"values-{values}.yaml": "a: 1"}
        assert left_out(tmp_path, files) == expected

    @pytest.mark.parametrize(
        "output",
        [
            "# Source: shop/templates/web.yaml\n" + deployment("my-web"),
            deployment("my-web").replace("  name: my-web", "  name: my-web\n  labels: {helm.sh/chart: shop-1.0.0}"),
        ],
    )
    @pytest.mark.parametrize(("directory", "workload"), [("manifests", "my-web"), ("examples", "web")])
    def test_a_chart_and_its_committed_output_are_kept_once(
        self, tmp_path: Path, output: str, directory: str, workload: str
    ) -> None:
        files = {"shop/Chart.yaml": CHART, "shop/templates/web.yaml": WEB, f"{directory}/web.yaml": output}
        files["shop/values-test.yaml"] = "a: 1"
        environments = kept(read(write(tmp_path, files)))
        assert list(replicas(environments).values()) == [{workload: 1}]

    def test_a_chart_is_kept_if_its_committed_output_lacks_a_workload(self, tmp_path: Path) -> None:
        files = {"shop/Chart.yaml": CHART, "shop/templates/web.yaml": WEB, "shop/templates/db.yaml": deployment("db")}
        files["manifests/web.yaml"] = "# Source: shop/templates/web.yaml\n" + deployment("my-web")
        assert propose_report_only(read(write(tmp_path, files))) == []

    def test_values_for_linting_do_not_stand_in_for_those_that_a_chart_requires(self, tmp_path: Path) -> None:
        template = deployment("web", '{{ required "set count" .Values.count }}')
        files = {"Chart.yaml": CHART, "templates/web.yaml": template, "values.lint.yaml": "count: 1"}
        assert left_out(tmp_path, files) == {"lint": Purpose.SAMPLE}

    def test_a_cluster_keeps_its_name_if_another_one_syncs_its_directory(self, tmp_path: Path) -> None:
        files = {"clusters/prod/web.yaml": WEB}
        for name in ("demo", "prod"):
            files[f"clusters/{name}/flux-system/gotk-sync.yaml"] = flux_bootstrap("./clusters/prod")
            files[f"clusters/{name}/flux-system/kustomization.yaml"] = "resources: [gotk-sync.yaml]"
        assert left_out(tmp_path, files) == {"demo": Purpose.PRE_PRODUCTION}
        assert replicas(read(tmp_path))["prod"] == {"web": 1}

    def test_a_test_does_not_replace_the_production_that_it_extends(self, tmp_path: Path) -> None:
        files = {
            "overlays/prod/kustomization.yaml": overlay("../../base", "web", 1),
            "tests/overlays/big/kustomization.yaml": overlay("../../../overlays/prod", "web", 3),
        }
        assert replicas(kept(read(write(tmp_path, BASE | files)))) == {"prod": {"web": 1}}

    def test_a_base_that_no_overlay_uses_is_proposed(self, tmp_path: Path) -> None:
        files = {
            "overlays/prod/kustomization.yaml": "resources: [../../base/web]",
            "overlays/east/kustomization.yaml": "resources: [../../base/web]",
        }
        for name in ("web", "old"):
            files |= {f"base/{name}/a.yaml": deployment(name), f"base/{name}/kustomization.yaml": "resources: [a.yaml]"}
        assert left_out(tmp_path, files) == {"base/old": Purpose.SAMPLE}

    def test_the_applications_of_one_cluster_are_told_apart_by_their_overlays(self, tmp_path: Path) -> None:
        files = {
            "argo/all.yaml": application("a", "overlays/dev") + application("b", "overlays/prod"),
            "overlays/dev/kustomization.yaml": overlay("../../base", "web", 1),
            "overlays/prod/kustomization.yaml": overlay("../../base", "web", 3),
        }
        assert left_out(tmp_path, BASE | files) == {"dev": Purpose.PRE_PRODUCTION}
        assert replicas(read(tmp_path)) == {"prod": {"web": 3}, "dev": {"web": 1}}

    def test_an_example_is_kept_if_nothing_else_evaluates_what_it_installs(self, tmp_path: Path) -> None:
        files = {"examples/app.yaml": application("a", "base"), "tools/shell.yaml": deployment("shell")}
        assert left_out(tmp_path, BASE | files) == {}

    def test_clusters_that_share_a_bootstrap_are_rendered_before_what_they_install(self, tmp_path: Path) -> None:
        files = {"web/east/kustomization.yaml": "resources: [web.yaml]", "web/east/web.yaml": WEB}
        for name in ("east", "west"):
            files[f"clusters/{name}/sync.yaml"] = flux_bootstrap("'./clusters/${SITE}'")
            files[f"clusters/{name}/web.yaml"] = flux_bootstrap("./web/east").replace(
                "{name: flux-system,", "{name: a,"
            )
        rendered: list[str] = []
        read(write(tmp_path, files), RenderOptions(progress=rendered.append))
        assert "Kustomization flux-system/a" in rendered
        assert not any(name.endswith("kustomization web/east") for name in rendered)

    def test_what_terraform_installs_beside_flux_is_kept(self, tmp_path: Path) -> None:
        files = {
            "clusters/home/sync.yaml": flux_bootstrap("./clusters/home"),
            "clusters/home/web.yaml": WEB,
            "old/db.yaml": deployment("db"),
            "terraform/main.tf": 'resource "helm_release" "db" {}',
        }
        assert left_out(tmp_path, files) == {"old": Purpose.NOT_INSTALLED}

    def test_a_cluster_directory_shows_what_flux_installs_without_a_bootstrap(self, tmp_path: Path) -> None:
        files = {
            "clusters/east/apps.yaml": flux_bootstrap("./tenants/dev").replace("{name: flux-system,", "{name: a,"),
            "tenants/dev/web.yaml": WEB,
            "tenants/prod/web.yaml": WEB,
            "old/db.yaml": deployment("db"),
        }
        environments = read(write(tmp_path, files))
        assert {environment.name: environment.rendered_from for environment in kept(environments)} == {
            "east": "Flux cluster",
            "prod": "plain manifests",
        }

    def test_applications_that_install_the_same_workload_for_two_stages_are_two_clusters(self, tmp_path: Path) -> None:
        files = {
            f"argo/shop-{stage}.yaml": application(stage, f"values/{size}").replace(
                f"namespace: {stage}", "namespace: a"
            )
            for stage, size in (("dev", "small"), ("prod", "large"))
        }
        files |= {"values/small/web.yaml": deployment("web", 1), "values/large/web.yaml": deployment("web", 3)}
        assert replicas(read(write(tmp_path, files))) == {"dev": {"web": 1}, "prod": {"web": 3}}

    def test_an_application_that_another_installs_is_not_evaluated_again(self, tmp_path: Path) -> None:
        files = {
            "root.yaml": application("root", "web, directory: {include: app.yaml}"),
            "web/app.yaml": application("web", "web"),
            "web/web.yaml": WEB,
            "web/kustomization.yaml": "resources: [web.yaml]",
        }
        assert list(replicas(read(write(tmp_path, files))).values()) == [{"web": 1}]

    def test_a_chart_is_described_with_its_values(self, tmp_path: Path) -> None:
        files = {"Chart.yaml": CHART, "templates/web.yaml": WEB, "values-large.yaml": "a: 1"}
        assert {environment.rendered_from for environment in read(write(tmp_path, files))} == {
            "chart with default values",
            "chart with the values of that name",
        }

    def test_production_is_kept_if_flux_installs_only_staging(self, tmp_path: Path) -> None:
        files = {
            "clusters/staging/sync.yaml": flux_bootstrap("./clusters/staging"),
            "clusters/staging/web.yaml": WEB,
            "deploy/prod/web.yaml": WEB,
        }
        assert left_out(tmp_path, files) == {"staging": Purpose.PRE_PRODUCTION}
