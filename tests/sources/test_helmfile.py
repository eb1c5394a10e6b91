"""Helmfiles, rendered by the real helmfile."""

from __future__ import annotations

import os
import shutil
import time
from pathlib import Path

import pytest
from typer.testing import CliRunner, Result

from evenkeel.artifacts.renderers import HELMFILE
from evenkeel.cli.main import build_app
from evenkeel.kube.objects.workload import Deployment
from evenkeel.sources.environments import read_environments
from evenkeel.sources.helmfile.outline import Outline, read_outline
from evenkeel.sources.model import Environment
from evenkeel.sources.repository import RenderOptions
from tests.programs import conda_program
from tests.sources.files import chart, deployment, write

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("renderers", "helmfile")]
CASES = Path(__file__).with_name("cases")
RELEASE = "releases:\n- name: web\n  chart: ./web\n"


@pytest.fixture
def helmfile(monkeypatch: pytest.MonkeyPatch) -> None:
    directory = Path(conda_program("helmfile", HELMFILE).path).parent
    monkeypatch.setenv("PATH", f"{directory}{os.pathsep}{os.environ['PATH']}")


def read(root: Path, text: str, *, allowed: bool = True) -> list[Environment]:
    write(root, chart("web") | {"helmfile.yaml.gotmpl": text})
    return read_environments([root], RenderOptions(allow_helmfile=allowed))


def run(*arguments: str) -> Result:
    return CliRunner().invoke(build_app(list(arguments)), arguments, catch_exceptions=False)


def replicas(environment: Environment) -> list[int | None]:
    return [workload.spec.replicas for workload in environment.snapshot.list_objects(Deployment)]


def test_without_consent_nothing_runs_and_the_defaults_are_not_judged(tmp_path: Path) -> None:
    text = f'{RELEASE}  values: [{{x: "{{{{ exec "touch" (list "{tmp_path}/ran") }}}}"}}]\n'
    (environment,) = read(tmp_path / "in", text, allowed=False)
    (gap,) = environment.snapshot.gaps
    assert "--allow-helmfile" in gap.reason
    assert not replicas(environment)
    assert not (tmp_path / "ran").exists()
    read(tmp_path / "in", text)
    assert (tmp_path / "ran").exists()


def everything(root: Path, files: dict[str, str], *, allowed: bool = False) -> tuple[set[str], set[str]]:
    """Return the names of the Deployments and of the gaps, in all environments."""
    write(root, chart("web") | files)
    snapshots = [
        environment.snapshot for environment in read_environments([root], RenderOptions(allow_helmfile=allowed))
    ]
    names = {obj.name for snapshot in snapshots for obj in snapshot.list_objects(Deployment)}
    return names, {gap.name for snapshot in snapshots for gap in snapshot.gaps}


@pytest.mark.parametrize(
    "files",
    [
        {"helmfile.yaml": "releases: []\n# chart: ./web api.yaml"},
        {"helmfile.yaml": "releases: []\n{{- /*\n- chart: ./web\n*/ -}}"},
        {"helmfile.yaml": "bases: [api.yaml]"},
        {"helmfile.yaml": "releases: []\nx: api.yaml", "api.yaml": '"' + deployment("api").replace(":", '":', 1)},
        {"api.yaml": "", "helmfile.yaml": deployment("api") + "# {{"},
        {"api.yaml": "", "helmfile.d/api.yaml": deployment("api")},
    ],
)
def test_a_helmfile_hides_no_manifest_and_its_comments_no_chart(tmp_path: Path, files: dict[str, str]) -> None:
    assert everything(tmp_path, {"api.yaml": deployment("api")} | files)[0] == {"api", "web"}


@pytest.mark.parametrize(
    "files",
    [
        {"x/kustomization.yaml": "configMapGenerator: [{name: x, files: [../a/helmfile.yaml]}]"},
        {
            "b/b/helmfile.yaml": "bases: [../../c/c/c/helmfile.yaml]",
            "c/c/c/helmfile.yaml": "bases: [../../../a/*.yaml]",
        },
    ],
)
def test_a_helmfile_stays_a_gap_unless_an_audited_helmfile_includes_it(tmp_path: Path, files: dict[str, str]) -> None:
    gaps = everything(tmp_path, {"a/helmfile.yaml": "bases: [../b/b/helmfile.yaml]"} | files)[1]
    assert "Helmfile a/helmfile.yaml" in gaps


def test_without_consent_nothing_outside_the_repository_is_read(tmp_path: Path) -> None:
    repository = write(tmp_path / "in", {"helmfile.yaml": "bases: [../out/a.yaml, link/*.yaml, link/a.yaml]"})
    write(tmp_path / "out", {"a.yaml": "environments:\n  outside: {}"})
    (tmp_path / "in/link").symlink_to(tmp_path / "out")
    file = repository.root / "helmfile.yaml"
    assert read_outline(repository, file) == Outline(states={file})


@pytest.mark.parametrize(
    "line", ["[" * 300_000, "path:" * 60_000 + " x", "{{/*" * 100_000], ids=["list", "path", "comment"]
)
def test_a_long_line_takes_no_quadratic_time(tmp_path: Path, line: str) -> None:
    repository = write(tmp_path, {"helmfile.yaml": f"helmfiles:\n {line}"})
    start_s = time.process_time()
    read_outline(repository, repository.root / "helmfile.yaml")
    assert time.process_time() - start_s < 5


def test_values_that_no_environment_applies_are_still_judged(tmp_path: Path) -> None:
    write(tmp_path, {"web/values-prod.yaml": "replicas: 7", "web/values-eu.yaml": "replicas: 8"})
    text = "environments:\n  eu: {}\n---\n" + RELEASE + "  values: [web/values-{{ .Environment.Name }}.yaml]\n"
    assert sorted(count for environment in read(tmp_path, text) for count in replicas(environment) if count) == [7, 8]


def test_each_environment_has_its_own_values_and_hooks_do_not_run(tmp_path: Path) -> None:
    text = "environments:\n  dev: {values: [{pods: 2}]}\n  prod: {values: [{pods: 5}]}\n---\n"
    text += f"hooks: [{{events: [prepare], command: touch, args: [{tmp_path}/ran]}}]\n"
    text += RELEASE + "  set:\n  - name: replicas\n    value: {{ .Values.pods }}\n"
    assert {environment.name: replicas(environment) for environment in read(tmp_path / "in", text)} == {
        "dev": [2],
        "prod": [5],
    }
    assert not (tmp_path / "ran").exists()


def test_a_release_that_needs_a_download_is_a_gap_by_itself(tmp_path: Path) -> None:
    text = RELEASE + "- {name: db, chart: 'oci://127.0.0.1:1/db', version: 1.0.0}\n"
    (environment,) = read(tmp_path, text + "- {name: old, chart: ./web, installed: false}\n")
    assert replicas(environment) == [1]
    assert [gap.name for gap in environment.snapshot.gaps] == ["release db"]


def test_patches_of_a_release_apply(tmp_path: Path) -> None:
    patch = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 4}}"
    (environment,) = read(tmp_path, f"{RELEASE}  strategicMergePatches: [{patch}]\n")
    assert replicas(environment) == [4]


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        ('host: {{ requiredEnv "UNSET_NAME" }}', [1]),
        ('replicas: {{ requiredEnv "UNSET_NAME" }}', []),
        ('replicas: {{ if eq (requiredEnv "UNSET_NAME") "prod" }}1{{ else }}3{{ end }}', []),
    ],
)
def test_an_unset_variable_is_a_gap_where_it_matters(tmp_path: Path, value: str, expected: list[int]) -> None:
    (environment,) = read(tmp_path, f"{RELEASE}  values:\n  - {value}\n")
    assert replicas(environment) == expected
    assert bool(environment.snapshot.gaps) != bool(expected)


def test_a_release_is_judged_by_its_values() -> None:
    result = run("audit", str(CASES / "helmfile-defaults-are-counted/in"), "--allow-helmfile")
    assert result.exit_code == 0, result.output


def test_init_proposes_that_values_which_no_release_uses_do_not_gate(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(shutil.copytree(CASES / "vendored-sample-values-exit-4/in", tmp_path / "in"))
    for command in ("init", "audit"):
        result = run(command, ".", "--allow-helmfile")
        assert result.exit_code == 0, result.output
    assert "not with these values" in Path("evenkeel.yaml").read_text()


@pytest.mark.parametrize(("allowed", "expected"), [(True, ([4], 0)), (False, ([], 1))])
def test_a_declared_helmfile_gets_its_environment_but_no_consent(
    tmp_path: Path, allowed: bool, expected: object
) -> None:
    write(tmp_path, {"evenkeel.yaml": "environments: {p: {helmfile: helmfile.yaml.gotmpl, environment: big}}"})
    environments = "environments:\n  default:\n    values: [count: 2]\n  big:\n    values: [count: 4]\n---\n"
    [declared] = read(tmp_path, environments + RELEASE + "  values: [replicas: {{ .Values.count }}]\n", allowed=allowed)
    assert (replicas(declared), len(declared.snapshot.gaps)) == expected
