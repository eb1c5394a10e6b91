"""Which parts of a repository are rendered, and which of them are evaluated together."""

from __future__ import annotations

import io
import shutil
from dataclasses import replace
from pathlib import Path

import pytest
import yaml

from evenkeel.audit.regressions.pairing import objects_by_reference
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.objects.workload import Deployment
from evenkeel.sources.declared import rendering
from evenkeel.sources.declared.declaration import Declaration
from evenkeel.sources.environments import read_environments
from evenkeel.sources.model import Environment
from evenkeel.sources.repository import RenderOptions
from evenkeel.sources.root import open_repository

BUDGET = "{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web}, spec: {maxUnavailable: 1}}"
CHART = "{apiVersion: v2, name: shop, version: 1.0.0}"


def deployment(name: str, replicas: int | str = 1, app: str = "") -> str:
    labels = {"app": app or name}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "main", "image": "web:1"}]}}
    spec = {"replicas": "REPLICAS", "selector": {"matchLabels": labels}, "template": template}
    manifest = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec}
    return yaml.safe_dump(manifest).replace("REPLICAS", str(replicas))


def service(name: str, app: str) -> str:
    spec = f"{{ports: [{{port: 80}}], selector: {{app: {app}}}}}"
    return f"---\n{{apiVersion: v1, kind: Service, metadata: {{name: {name}}}, spec: {spec}}}\n"


def overlay(base: str, name: str, replicas: int) -> str:
    return f"{{resources: [{base}], replicas: [{{name: {name}, count: {replicas}}}]}}"


def write(root: Path, files: dict[str, str]) -> Path:
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    return root


def read(path: Path, options: RenderOptions | None = None) -> list[Environment]:
    """Return the environments, after checking that the declaration which `init` would write renders the same."""
    options = options or RenderOptions()
    environments = read_environments([path], options)
    declared = {environment.name: own for environment in environments if (own := environment.declare())}
    declaration = Declaration(open_repository(path, replace(options, progress=lambda _: None)), declared)
    for found in (
        environment
        for environment in environments
        if objects_by_reference(environment) and path.is_dir() and not environment.snapshot.live
    ):
        [again] = rendering.render(declaration, [found.name])
        assert objects_by_reference(again).keys() == objects_by_reference(found).keys(), declared[found.name]
        assert replicas([again]) == replicas([found])
    return environments


def replicas(environments: list[Environment]) -> dict[str, dict[str, int | None]]:
    return {e.name: {d.name: d.spec.replicas for d in e.snapshot.list_objects(Deployment)} for e in environments}


def test_directories_that_do_not_conflict_are_one_environment(tmp_path: Path) -> None:
    write(tmp_path, {"web/all.yaml": deployment("web"), "prod/db.yaml": deployment("db")})
    assert replicas(read(tmp_path)) == {".": {"web": 1, "db": 1}}


def test_directories_that_define_the_same_workload_stay_apart_with_their_subdirectories(tmp_path: Path) -> None:
    files = {"v1/pods/web.yaml": deployment("web"), "v1/budgets/web.yaml": BUDGET, "v2/web.yaml": deployment("web", 2)}
    first, second = read(write(tmp_path, files))
    assert replicas([first, second]) == {"v1": {"web": 1}, "v2": {"web": 2}}
    assert first.snapshot.list_objects(PodDisruptionBudget)
    assert not second.snapshot.list_objects(PodDisruptionBudget)


def test_a_fixture_that_is_named_like_an_environment_is_not_part_of_it(tmp_path: Path) -> None:
    files = {"prod/web.yaml": deployment("web"), "tests/fixtures/overlays/prod/probe.yaml": deployment("probe")}
    write(tmp_path, files | {"dev/web.yaml": deployment("web")})
    assert replicas(read(tmp_path)) == {"dev": {"web": 1}, "prod": {"web": 1}, "tests/prod": {"probe": 1}}


def test_a_service_gets_no_replicas_from_an_unrelated_directory(tmp_path: Path) -> None:
    write(
        tmp_path,
        {"a/all.yaml": deployment("a", app="web") + service("a", "web"), "b/b.yaml": deployment("b", app="web")},
    )
    assert replicas(read(tmp_path)) == {"a": {"a": 1}, "b": {"b": 1}}


def test_the_syntax_errors_of_files_that_are_no_manifests_are_ignored(tmp_path: Path) -> None:
    write(tmp_path, {"web.yaml": deployment("web"), "tsconfig.json": "{// a comment", "broken.yaml": "kind: [Service"})
    (environment,) = read(tmp_path)
    assert [Path(problem.file).name for problem in environment.snapshot.problems] == ["broken.yaml"]


def test_a_link_that_leaves_the_repository_is_a_gap(tmp_path: Path) -> None:
    write(tmp_path, {"outside.yaml": deployment("secret"), "repository/web.yaml": deployment("web")})
    (tmp_path / "repository/link.yaml").symlink_to(tmp_path / "outside.yaml")
    (environment,) = read(tmp_path / "repository")
    assert replicas([environment]) == {".": {"web": 1}}
    assert "outside the repository" in environment.snapshot.gaps[0].reason


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("helmfile.yaml", "releases: []"),
        ("modules.tf", 'provider "helm" {}'),
        ("main.tf", 'resource "helm_release" "db" {}'),
        ("db.yaml.j2", deployment("db", "{{ count }}")),
        ("db.yaml.template", deployment("db", "$COUNT")),
        ("overlay.yaml", '#@ load("@ytt:overlay", "overlay")'),
        ("db-1.0.0.tgz", ""),
        ("tasks.yaml", "- k8s: {definition: {kind: Deployment, spec: {template: {spec: {containers: []}}}}}"),
    ],
)
def test_a_tool_that_is_not_rendered_is_a_gap(tmp_path: Path, name: str, text: str) -> None:
    (environment,) = read(write(tmp_path, {"web.yaml": deployment("web"), name: text, "dns.tf": "# no workload"}))
    assert [Path(gap.file).name for gap in environment.snapshot.gaps] == [name]


def test_a_directory_that_is_not_entered_is_a_gap(tmp_path: Path) -> None:
    files = {".gitmodules": '[submodule "a"]\n\tpath = apps\n', "helmfile.d/db.yaml": "releases: []"}
    root = write(tmp_path / "repository", files)
    (root / "apps").mkdir()
    (root / "empty").mkdir()
    (root / "inside").symlink_to("empty")
    (root / "outside").symlink_to(tmp_path)
    (environment,) = read(root)
    assert {Path(gap.file).name for gap in environment.snapshot.gaps} == {"apps", "helmfile.d", "outside"}


def test_files_that_define_the_same_workload_are_alternatives(tmp_path: Path) -> None:
    files = {"web-dev.yaml": deployment("web", 3), "web-prod.yaml": deployment("web"), "db.yaml": deployment("db")}
    prod, dev = read(write(tmp_path, files | {"budget-dev.yaml": BUDGET}))
    assert replicas([dev, prod]) == {"dev": {"web": 3, "db": 1}, "prod": {"web": 1, "db": 1}}
    assert not prod.snapshot.list_objects(PodDisruptionBudget)


def test_alternatives_without_the_name_of_an_environment_are_named_after_their_files(tmp_path: Path) -> None:
    write(tmp_path, {"full.yaml": deployment("web", 3), "quickstart.yaml": deployment("web")})
    assert replicas(read(tmp_path)) == {"full.yaml": {"web": 3}, "quickstart.yaml": {"web": 1}}


def test_the_replicas_of_two_definitions_in_one_file_are_not_added_up(tmp_path: Path) -> None:
    (environment,) = read(write(tmp_path, {"all.yaml": f"{deployment('web', 3)}---\n{deployment('web')}"}))
    assert [d.spec.replicas for d in environment.snapshot.list_objects(Deployment)] == [1]
    assert "defined twice" in environment.snapshot.gaps[0].reason


@pytest.mark.parametrize(
    ("right", "wrong"), [("apps/v1", "extensions/v1beta1"), ("Deployment", "deployment"), ("apiVersion", "apiversion")]
)
def test_a_workload_of_the_wrong_type_does_not_vanish(tmp_path: Path, right: str, wrong: str) -> None:
    (environment,) = read(write(tmp_path, {"web.yaml": deployment("web").replace(right, wrong)}))
    assert environment.snapshot.gaps or environment.snapshot.problems


def test_the_name_of_a_directory_cannot_stall_the_audit(tmp_path: Path) -> None:
    assert len(read(write(tmp_path, {f"prod{'_a' * 100}!/web.yaml": deployment("web")}))) == 1


def test_the_values_of_a_chart_from_elsewhere_are_a_gap(tmp_path: Path) -> None:
    (environment,) = read(write(tmp_path, {"web.yaml": deployment("web"), "redis/values.yaml": "replicaCount: 1"}))
    assert [gap.name for gap in environment.snapshot.gaps] == ["file redis/values.yaml"]


def test_helm_values_without_a_chart_are_refused(tmp_path: Path) -> None:
    with pytest.raises(OSError, match="no Chart"):
        read(write(tmp_path, {"web.yaml": deployment("web")}), RenderOptions(set_values=("a=b",)))


def test_files_in_an_archive_are_named_after_it(tmp_path: Path) -> None:
    write(tmp_path, {"shop/web.yaml": deployment("web")})
    archive = shutil.make_archive(str(tmp_path / "shop"), "gztar", tmp_path, "shop")
    (environment,) = read(Path(archive))
    assert [d.file for d in environment.snapshot.list_objects(Deployment)] == [f"{archive}/shop/web.yaml"]


def test_standard_input_is_read(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(deployment("web").encode())))
    assert replicas(read_environments(["-"], RenderOptions())) == {".": {"web": 1}}


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
class TestRendering:
    def test_overlays_of_the_same_name_are_one_environment_and_bases_are_none(self, tmp_path: Path) -> None:
        for app in ("web", "db"):
            files = {
                "base/all.yaml": deployment(app, 5),
                "base/kustomization.yaml": "resources: [all.yaml]",
                "overlays/blue/kustomization.yaml": overlay("../../base", app, 1),
                "overlays/green/kustomization.yaml": overlay("../../base", app, 3),
            }
            write(tmp_path / app, files)
        assert replicas(read(tmp_path)) == {"blue": {"db": 1, "web": 1}, "green": {"db": 3, "web": 3}}
        assert replicas(read(tmp_path / "web/overlays/green")) == {".": {"web": 3}}

    def test_a_budget_that_the_kustomization_leaves_out_does_not_count(self, tmp_path: Path) -> None:
        files = {"web.yaml": deployment("web"), "budget.yaml": BUDGET, "kustomization.yaml": "resources: [web.yaml]"}
        (environment,) = read(write(tmp_path, files))
        assert not environment.snapshot.list_objects(PodDisruptionBudget)

    def test_a_base_outside_the_work_tree_is_not_read(self, tmp_path: Path) -> None:
        files = {
            "base/web.yaml": deployment("web"),
            "base/kustomization.yaml": "resources: [web.yaml]",
            "repository/.git/HEAD": "",
            "repository/kustomization.yaml": "resources: [../base]",
        }
        (environment,) = read(write(tmp_path, files) / "repository")
        assert replicas([environment]) == {".": {}}
        assert environment.snapshot.gaps

    def test_each_values_file_of_a_chart_is_an_environment_unless_the_user_gives_one(self, tmp_path: Path) -> None:
        files = {
            "Chart.yaml": CHART,
            "values.yaml": "replicas: 3",
            "values-prod.yaml": "replicas: 1",
            "templates/web.yaml": deployment("web", "{{ .Values.replicas }}"),
        }
        write(tmp_path, files)
        assert replicas(read(tmp_path)) == {"default-values": {"web": 3}, "prod": {"web": 1}}
        assert replicas(read(tmp_path, RenderOptions(values=(tmp_path / "values-prod.yaml",)))) == {".": {"web": 1}}

    def test_a_value_from_the_command_line_adds_to_each_values_file(self, tmp_path: Path) -> None:
        files = {
            "Chart.yaml": CHART,
            "values.yaml": "replicas: 3",
            "values-prod.yaml": "replicas: 1",
            "templates/web.yaml": deployment("NAME", "{{ .Values.replicas }}").replace(
                "NAME", "{{ .Values.app.name }}"
            ),
        }
        environments = read(write(tmp_path, files), RenderOptions(set_values=("app.name=web",)))
        assert replicas(environments) == {"default-values": {"web": 3}, "prod": {"web": 1}}

    def test_a_broken_chart_costs_only_itself(self, tmp_path: Path) -> None:
        files = {"bad/Chart.yaml": CHART, "bad/templates/web.yaml": "{{ end }}", "web.yaml": deployment("web")}
        (environment,) = read(write(tmp_path, files))
        assert replicas([environment]) == {".": {"web": 1}}
        assert [gap.name for gap in environment.snapshot.gaps] == ["chart bad"]

    @pytest.mark.parametrize(("parent", "evaluated"), [("shop", []), ("examples", ["db"])])
    def test_a_subchart_is_not_judged_without_the_values_of_its_broken_parent(
        self, tmp_path: Path, parent: str, evaluated: list[str]
    ) -> None:
        dependencies = "dependencies: [{name: db, version: 1.0.0, repository: 'file://../db'}]"
        files = {
            f"{parent}/Chart.yaml": CHART.replace("}", f", {dependencies}}}"),
            f"{parent}/templates/web.yaml": '{{ fail "broken" }}',
            "db/Chart.yaml": CHART.replace("shop", "db"),
            "db/templates/db.yaml": deployment("db"),
        }
        environments = read(write(tmp_path, files))
        (gap,) = (gap for environment in environments for gap in environment.snapshot.gaps)
        assert [name for counts in replicas(environments).values() for name in counts] == evaluated
        assert gap.reason.endswith("also not evaluated: its subcharts db") == (not evaluated)

    def test_an_environment_that_another_one_extends_is_still_evaluated(self, tmp_path: Path) -> None:
        files = {
            "overlays/base/web.yaml": deployment("web", 5),
            "overlays/base/kustomization.yaml": "resources: [web.yaml]",
            "overlays/prod/kustomization.yaml": overlay("../base", "web", 1),
            "overlays/load/kustomization.yaml": overlay("../prod", "web", 3),
        }
        assert replicas(read(write(tmp_path, files))) == {"load": {"web": 3}, "prod": {"web": 1}}

    def test_an_example_does_not_replace_the_kustomization_that_it_extends(self, tmp_path: Path) -> None:
        files = {
            "deploy/web.yaml": deployment("web"),
            "deploy/kustomization.yaml": "resources: [web.yaml]",
            "examples/kustomization.yaml": overlay("../deploy", "web", 3),
        }
        assert replicas(read(write(tmp_path, files))) == {"deploy": {"web": 1}, "examples": {"web": 3}}

    def test_kustomizations_that_include_each_other_are_a_gap(self, tmp_path: Path) -> None:
        files = {"a/kustomization.yaml": "resources: [../b]", "b/kustomization.yaml": "resources: [../a]"}
        (environment,) = read(write(tmp_path, files))
        assert "includes itself" in environment.snapshot.gaps[0].reason

    def test_a_chart_in_the_root_does_not_hide_the_rest_of_the_repository(self, tmp_path: Path) -> None:
        files = {".git/HEAD": "", "Chart.yaml": CHART, "templates/web.yaml": deployment("web")}
        write(tmp_path, files | {"k8s/db.yaml": deployment("db")})
        assert replicas(read(tmp_path)) == {".": {"web": 1, "db": 1}}

    def test_a_chart_hides_its_data_but_no_chart_or_values_below_it(self, tmp_path: Path) -> None:
        files = {
            "shop/Chart.yaml": CHART,
            "shop/resources/web.yaml": deployment("web", "{{ .Values.replicas }}"),
            "shop/config/prod/values.yaml": "replicas: 1",
            "shop/extra/Chart.yaml": CHART,
            "shop/extra/templates/db.yaml": deployment("db"),
        }
        (environment,) = read(write(tmp_path, files))
        assert [d.name for d in environment.snapshot.list_objects(Deployment)] == ["db"]
        assert [gap.name for gap in environment.snapshot.gaps] == [
            "file shop/resources/web.yaml",
            "file shop/config/prod/values.yaml",
        ]
        assert not environment.snapshot.problems

    def test_braces_in_a_string_do_not_hide_a_manifest_beside_a_chart(self, tmp_path: Path) -> None:
        manifest = deployment("db").replace("image: ", "args: ['{{ x }}']\n        image: ")
        assert replicas(read(write(tmp_path, {"shop/Chart.yaml": CHART, "shop/db.yaml": manifest}))) == {
            "shop": {"db": 1}
        }

    def test_values_outside_a_chart_are_a_gap_until_the_user_applies_them(self, tmp_path: Path) -> None:
        files = {"shop/Chart.yaml": CHART, "shop/templates/web.yaml": deployment("web"), "prod.yaml": "replicas: 1"}
        (environment,) = read(write(tmp_path, files))
        assert [gap.name for gap in environment.snapshot.gaps] == ["file prod.yaml"]
        (environment,) = read(tmp_path, RenderOptions(values=(tmp_path / "prod.yaml",)))
        assert not environment.snapshot.gaps

    def test_values_that_no_application_uses_are_still_an_environment(self, tmp_path: Path) -> None:
        source = "{path: charts/shop, repoURL: 'https://example.com/shop', helm: {valueFiles: [values-dev.yaml]}}"
        files = {
            "argo/shop.yaml": "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: shop}\n"
            f"spec: {{destination: {{name: in-cluster}}, source: {source}}}",
            "charts/shop/Chart.yaml": CHART,
            "charts/shop/templates/web.yaml": deployment("web", "{{ .Values.replicas }}"),
            "charts/shop/values-dev.yaml": "replicas: 3",
            "charts/shop/prod.yaml": "replicas: 1",
        }
        assert replicas(read(write(tmp_path, files))) == {"dev": {"web": 3}, "prod": {"web": 1}}
