"""What `evenkeel audit --base` reports, where, and when it fails. The repositories are made with the real Git."""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path

import pytest
import yaml
from typer.testing import CliRunner

from evenkeel.audit.regressions.base_tree import export_merge_base
from evenkeel.base.inputs.git_history import HistoryError
from evenkeel.base.result.base_comparison import BaseComparison, Difference
from evenkeel.base.result.cell_comparison import Direction
from evenkeel.base.result.model import Verdict
from evenkeel.cli import base_audit
from evenkeel.cli.audit import app
from evenkeel.cli.environments import EnvironmentReader
from evenkeel.report.terminal import base_text
from tests.sources.conftest import renderers  # noqa: F401
from tests.sources.test_environments import CHART, write
from tests.sources.test_gating import DEV_IS_REPORTED, policy

pytestmark = pytest.mark.integration

CONTROLS = "--controls=APP-01,APP-13,APP-19,APP-33,APP-36"  # the others would only take time
APP = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: NAME, namespace: shop}
spec:
  selector: {matchLabels: {app: NAME}}
  replicas: REPLICAS
  template:
    metadata: {labels: {app: NAME}}
    spec:
      topologySpreadConstraints:
        - {topologyKey: kubernetes.io/hostname, SPREAD}
        - {topologyKey: topology.kubernetes.io/zone, SPREAD}
      containers:
        - name: main
          image: web:1
          readinessProbe: {httpGet: {path: /, port: 80}}
          lifecycle: {preStop: {sleep: {seconds: 10}}}
          resources: {requests: {cpu: 100m, memory: 64Mi}}
---
{apiVersion: v1, kind: Service, metadata: {name: NAME, namespace: shop}, spec: {selector: {app: NAME}, ports: [PORT]}}
"""
SPREAD = "maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: NAME}}"
BUDGET = """\
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: checkout, namespace: shop}
spec: {maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow, selector: {matchLabels: {app: checkout}}}
"""
RELEASE = """\
apiVersion: helm.cattle.io/v1
kind: HelmChart
metadata: {name: cache, namespace: shop}
spec: {repo: "https://charts.example", chart: no-such-chart, set: {replicas: 3}}
"""


def application(name: str = "checkout", replicas: int | str = 3) -> str:
    text = APP.replace("SPREAD", SPREAD).replace("PORT", "{port: 80}")
    return text.replace("NAME", name).replace("REPLICAS", str(replicas))


def overlay(replicas: int) -> str:
    return f"resources: [../../base]\nreplicas:\n  - name: checkout\n    count: {replicas}\n"


def git(*arguments: str, stdin: str = "") -> str:
    environment = {"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1"}
    command = ["git", "-c", "user.name=test", "-c", "user.email=test@example.com", *arguments]
    return subprocess.run(command, env=environment, input=stdin, capture_output=True, text=True, check=True).stdout


def commit(files: dict[str, str]) -> None:
    write(Path.cwd(), files)
    git("add", "--all")
    git("commit", "--allow-empty", "--message=change")


def change(before: dict[str, str], after: dict[str, str | None], path: str = ".", *options: str) -> BaseComparison:
    """Commit `before`, and compare it with `after`, which stays uncommitted. None deletes a file."""
    commit(before)
    write(Path.cwd(), {name: text for name, text in after.items() if text is not None})
    for name in (name for name, text in after.items() if text is None):
        Path(name).unlink()
    return base_audit.compare([Path(path)], "main", EnvironmentReader(), [f"--manifests={path}", CONTROLS, *options])


def differences(result: BaseComparison) -> list[Difference]:
    return [difference for environment in result.environments for difference in environment.differences]


def failures(result: BaseComparison) -> set[str]:
    return {
        f"{difference.source.file}:{difference.source.line}"
        for difference in differences(result)
        if difference.fails and difference.source
    }


def test_only_the_new_failure_is_reported_at_the_line_that_causes_it() -> None:
    before = application("legacy", 1) + "---\n" + application()
    after = "# moved down\n" + application("legacy", 1) + "---\n" + application(replicas=1).replace("web:1", "web:2")
    result = change({"all.yaml": before}, {"all.yaml": after})
    assert result.verdict is Verdict.FAIL
    assert failures(result) == {"all.yaml:28"}
    text = base_text.render(result)
    assert "legacy" not in text
    assert "spec.replicas: 3 → 1" in text
    assert max(map(len, text.splitlines())) <= 80


STAGES = {"dev/app.yaml": application(), "prod/app.yaml": application()}


def test_a_change_to_any_environment_fails_by_default() -> None:
    assert change(STAGES, {"dev/app.yaml": application(replicas=1)}).verdict is Verdict.FAIL


def test_a_change_to_a_report_only_environment_is_reported_but_does_not_fail() -> None:
    options = policy(Path(), DEV_IS_REPORTED)
    result = change(STAGES, {"dev/app.yaml": application(replicas=1)}, ".", *options)
    assert {difference.direction for difference in differences(result)} == {Direction.WORSE}
    assert base_text.headline(result) == "PASS: this change adds no failure where it counts, but see dev."


def test_a_finding_that_needs_several_pods_is_not_fixed_by_running_one() -> None:
    unspread = application().replace("topologySpreadConstraints", "unused")
    result = change({"app.yaml": unspread}, {"app.yaml": unspread.replace("replicas: 3", "replicas: 1")})
    assert {difference.direction for difference in differences(result)} == {Direction.WORSE}


def test_a_second_replica_passes_although_it_is_not_spread_yet() -> None:
    deployment, service, *_ = yaml.safe_load_all(application(replicas=1))
    del deployment["spec"]["template"]["spec"]["topologySpreadConstraints"]
    single = yaml.safe_dump_all([deployment, service])
    result = change({"app.yaml": single}, {"app.yaml": single.replace("replicas: 1", "replicas: 2")})
    assert [difference.direction for difference in differences(result) if difference.kind == "service"] == [
        Direction.BETTER
    ]
    assert not failures(result)


def test_an_improvement_passes_beside_old_failures() -> None:
    before = {"a.yaml": application("legacy", 1), "b.yaml": application(replicas=1)}
    result = change(before, {"b.yaml": application(), "budget.yaml": BUDGET})
    assert result.verdict is Verdict.PASS
    assert {difference.direction for difference in differences(result)} == {Direction.BETTER}
    assert result.environments[0].known_failures


def test_a_deleted_budget_is_blamed_and_not_the_new_image() -> None:
    unspread = application().replace("topologySpreadConstraints", "unused")
    unspread = unspread.replace("readinessProbe: {", "readinessProbe: {initialDelaySeconds: 30, ")
    after = {"budget.yaml": None, "app.yaml": unspread.replace("web:1", "web:2")}
    result = change({"app.yaml": unspread, "budget.yaml": BUDGET}, after)
    assert failures(result) == {"budget.yaml:1"}
    assert "PodDisruptionBudget shop/checkout was removed" in base_text.render(result)


@pytest.mark.usefixtures("renderers")
def test_an_overlay_is_blamed_for_its_own_environment_even_if_it_is_renamed() -> None:
    before = {"base/app.yaml": application(), "base/kustomization.yaml": "resources: [app.yaml]"}
    before |= {"overlays/dev/kustomization.yaml": overlay(1), "overlays/prod/kustomization.yaml": overlay(3)}
    after = {"overlays/dev/kustomization.yaml": None, "overlays/test/kustomization.yaml": overlay(1)}
    result = change(before, after | {"overlays/prod/kustomization.yaml": overlay(1)})
    assert failures(result) == {"overlays/prod/kustomization.yaml:4"}
    renamed = next(environment for environment in result.environments if environment.name != environment.base_name)
    assert not renamed.differences


@pytest.mark.usefixtures("renderers")
def test_the_value_of_the_affected_component_is_blamed() -> None:
    templates = {f"templates/{n}.yaml": application(n, f"{{{{ .Values.{n}.replicaCount }}}}") for n in ("cart", "pay")}
    values = "cart:\n  replicaCount: {0}\npay:\n  replicaCount: {0}\n"
    before = templates | {"Chart.yaml": CHART, "values.yaml": values.format(3)}
    result = change(before, {"values.yaml": values.format(1)})
    lines = {
        difference.subject: difference.source.line
        for difference in differences(result)
        if difference.source and difference.kind == "service"
    }
    assert lines == {"shop/cart": 2, "shop/pay": 4}


@pytest.mark.usefixtures("renderers")
def test_the_parameter_of_an_argo_cd_application_is_blamed() -> None:
    resource = (
        "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: shop}\nspec:\n  source:\n"
        "    repoURL: https://git.example/acme/shop\n    path: app\n    helm:\n      parameters:\n"
        "        - name: pods\n          value: '3'\n"
    )
    before = {"app/Chart.yaml": CHART, "app/templates/app.yaml": application(replicas="{{ .Values.pods }}")}
    result = change(before | {"argocd/shop.yaml": resource}, {"argocd/shop.yaml": resource.replace("'3'", "'1'")})
    assert failures(result) == {"argocd/shop.yaml:11"}


@pytest.mark.usefixtures("renderers")
def test_breaking_a_fragile_chart_is_no_improvement() -> None:
    before = {"Chart.yaml": CHART, "templates/app.yaml": application(replicas=1)}
    result = change(before, {"templates/app.yaml": application(replicas="{{ broken }}")})
    assert [difference.kind for difference in differences(result)] == ["gap"]
    assert failures(result) == {"templates/app.yaml:6"}


def test_breaking_a_fragile_manifest_is_no_improvement() -> None:
    result = change({"a.yaml": application(replicas=1)}, {"a.yaml": application(replicas="[")})
    assert result.verdict is Verdict.FAIL
    assert {difference.direction for difference in differences(result)} == {Direction.UNKNOWN}


def test_a_change_to_an_old_gap_neither_fails_nor_passes() -> None:
    result = change({"app.yaml": application(), "cache.yaml": RELEASE}, {"cache.yaml": RELEASE.replace("3}", "1}")})
    assert result.verdict is Verdict.UNKNOWN
    assert "was changed, but can't be evaluated" in differences(result)[0].message


def test_a_workload_that_may_have_moved_into_an_old_gap_fails() -> None:
    before = {"app.yaml": application(replicas=1), "cache.yaml": RELEASE}
    result = change(before, {"app.yaml": None, "cache.yaml": RELEASE.replace("3}", "1}")})
    assert result.verdict is Verdict.FAIL


def test_everything_in_a_path_that_the_base_lacks_is_new() -> None:
    result = change({"README": ""}, {"deploy/app.yaml": application(replicas=1)}, "deploy")
    assert result.verdict is Verdict.FAIL
    assert result.environments[0].base_name is None


def test_the_command_annotates_the_line_and_writes_the_summary(tmp_path: Path) -> None:
    commit({"app.yaml": application()})
    Path("app.yaml").write_text(application(replicas=1))
    command = [".", "--base=main", CONTROLS, f"--run-dir={tmp_path / 'run'}"]
    github = CliRunner().invoke(app, [*command, "--output=github"])
    assert github.exit_code == 1
    assert "\n::error file=app.yaml,line=6," in github.stdout
    assert json.loads((tmp_path / "run/changes.json").read_text())["verdict"] == "fail"
    assert (tmp_path / "run/changes.md").read_text().startswith("## FAIL")
    issue = json.loads(CliRunner().invoke(app, [*command, "--output=gitlab"]).stdout)[0]
    assert issue["location"] == {"path": "app.yaml", "lines": {"begin": 6}}


def test_the_exit_code_is_not_zero_without_a_workload() -> None:
    commit({"a.yaml": yaml.safe_dump({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}})})
    assert CliRunner().invoke(app, [".", "--base=main", CONTROLS]).exit_code == 5


def test_what_happened_on_the_base_branch_since_is_not_part_of_the_change(tmp_path: Path) -> None:
    commit({"file": "at the branch point"})
    git("worktree", "add", str(tmp_path / "feature"))
    commit({"file": "later"})
    with export_merge_base([tmp_path / "feature"], "main") as tree:
        assert (tree.root / "file").read_text() == "at the branch point"
    assert not tree.root.exists()


def test_the_export_ignores_filters_attributes_and_configuration(tmp_path: Path) -> None:
    commit({"file": "stored", ".gitattributes": "file filter=evil export-ignore"})
    program = f"touch {tmp_path / 'ran'}"
    for setting in ("filter.evil.smudge", "filter.evil.clean", "core.fsmonitor", "core.pager"):
        git("config", setting, program)
    git("config", "core.repositoryformatversion", "99")  # Git refuses to work if it reads this
    with export_merge_base([Path()], "HEAD") as tree:
        assert (tree.root / "file").read_text() == "stored"
    assert not (tmp_path / "ran").exists()


@pytest.mark.parametrize("name", ["..", "link"])
def test_a_crafted_commit_cannot_write_outside_the_export(tmp_path: Path, name: str) -> None:
    blob = git("hash-object", "-w", "--stdin", stdin=str(tmp_path)).strip()
    subtree = git("mktree", stdin=f"100644 blob {blob}\tescaped\n").strip()
    tree = git("mktree", stdin=f"120000 blob {blob}\tlink\n040000 tree {subtree}\t{name}\n").strip()
    git("update-ref", "HEAD", git("commit-tree", tree, "-m", "crafted").strip())
    with pytest.raises((HistoryError, FileExistsError)), export_merge_base([Path()], "HEAD"):
        pass
    assert not (tmp_path / "escaped").exists()


def test_the_base_gets_the_dependencies_that_were_built_in_the_work_tree() -> None:
    commit({"Chart.yaml": CHART})
    write(Path.cwd(), {"charts/redis-1.0.0.tgz": "archive"})
    with export_merge_base([Path()], "HEAD") as tree:
        assert (tree.root / "charts/redis-1.0.0.tgz").exists()


@pytest.mark.parametrize("reference", ["absent", "--output=file", "HEAD:file"])
def test_a_bad_reference_is_one_clear_error(reference: str) -> None:
    commit({"file": ""})
    with pytest.raises(HistoryError, match="no such commit"), export_merge_base([Path()], reference):
        pass


@pytest.mark.parametrize(("option", "advice"), [("--depth=1", "--unshallow"), ("--filter=blob:none", "--filter")])
def test_an_incomplete_clone_says_how_to_complete_it(tmp_path: Path, option: str, advice: str) -> None:
    commit({"file": "old"})
    commit({"file": "new"})
    git("config", "uploadpack.allowFilter", "true")
    git("clone", option, Path.cwd().as_uri(), str(tmp_path / "clone"))
    with pytest.raises(HistoryError, match=advice), export_merge_base([tmp_path / "clone"], "HEAD~1"):
        pass


def test_scaling_to_zero_behind_a_service_fails() -> None:
    other = {"cart.yaml": application("cart")}
    result = change(other | {"checkout.yaml": application()}, {"checkout.yaml": application(replicas=0)})
    assert failures(result) == {"checkout.yaml:6"}
    assert "shop/checkout is down: it is scaled to zero" in base_text.render(result)


def test_a_service_that_loses_its_pods_is_not_better() -> None:
    mistyped = application().replace("selector: {app: checkout}", "selector: {app: typo}")
    result = change({"checkout.yaml": application()}, {"checkout.yaml": mistyped})
    assert Direction.BETTER not in {difference.direction for difference in differences(result)}


MEASURED = """\
version: 1
dependencies:
- {caller: Deployment shop/checkout, dependency: Service shop/tax, strength: hard, response: fails, recovers: 'yes',
   date: 2026-01-31, workload_digest: ''}
"""


@pytest.mark.parametrize("directory", [".", "deploy"])
@pytest.mark.parametrize("edited", [None, "version: 1\n"], ids=["deleted", "emptied"])
def test_a_change_cannot_excuse_a_caller_by_editing_the_measured_dependencies(
    directory: str, edited: str | None
) -> None:
    file = f"{directory}/evenkeel-dependencies.yaml"
    manifests = {"deploy/checkout.yaml": application(), "deploy/tax.yaml": application("tax")}
    result = change({**manifests, file: MEASURED}, {file: edited, "deploy/tax.yaml": application("tax", 1)}, "deploy")
    assert "shop/checkout" in {difference.subject for difference in differences(result) if difference.fails}
    assert [difference.subject for difference in differences(result) if difference.kind == "setting"] == [
        str(Path(file))
    ]


def test_measured_dependencies_in_the_audited_directory_pass_an_outage_on_to_the_caller() -> None:
    files = {"deploy/checkout.yaml": application(), "deploy/tax.yaml": application("tax")}
    after: dict[str, str | None] = {"deploy/tax.yaml": application("tax", replicas=1)}
    result = change({**files, "deploy/evenkeel-dependencies.yaml": MEASURED}, after, "deploy")
    assert {difference.subject for difference in differences(result) if difference.kind == "service"} == {
        "shop/checkout",
        "shop/tax",
    }


def test_parts_with_one_reason_share_a_paragraph_and_each_has_its_own_line() -> None:
    releases = [RELEASE.replace("cache", f"cache-{number}") for number in range(4)]
    edited = [*(release.replace("replicas: 3", "replicas: 1") for release in releases[:3]), releases[3]]
    result = change({"all.yaml": "---\n".join(releases)}, {"all.yaml": "---\n".join(edited)})
    assert [
        (difference.subject[-7:], difference.source and difference.source.line) for difference in differences(result)
    ] == [
        ("cache-0", 4),
        ("cache-1", 9),
        ("cache-2", 14),
    ]
    assert base_text.render(result).count("was changed, but") == 1
