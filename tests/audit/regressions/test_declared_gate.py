"""With declared environments, the verdict on a change depends on what is deployed, and not on the layout."""

from __future__ import annotations

import json
import shutil
import tempfile
from contextlib import chdir
from pathlib import Path
from typing import Any

import pytest
import yaml
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from typer.testing import CliRunner

from evenkeel.audit.regressions.changed_lines import _hunks
from evenkeel.base.result.base_comparison import BaseComparison
from evenkeel.base.result.model import Verdict
from evenkeel.cli import audit, base_audit, init
from evenkeel.cli.environments import EnvironmentReader
from evenkeel.report.terminal import base_text
from evenkeel.sources.model import SourceError
from tests.audit.regressions.test_base import (
    BUDGET,
    CONTROLS,
    RELEASE,
    application,
    change,
    commit,
    differences,
    git,
    overlay,
)
from tests.audit.regressions.test_gate import DENY_ALL, FRAGILE, OVERLAYS, SCALER, UNSCALED, US, Files, service
from tests.sources.conftest import renderers  # noqa: F401
from tests.sources.test_environments import CHART, write
from tests.sources.test_proposals import flux_bootstrap

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("renderers")]

POLICY, WEB = "evenkeel.yaml", "deploy/web.yaml"
PROD = {POLICY: "environments: {prod: {files: deploy}}", WEB: application()}
REGIONS = OVERLAYS | {
    POLICY: "environments: {eu: {kustomize: deploy/overlays/eu}, us: {kustomize: deploy/overlays/us}}"
}
CILIUM = "{apiVersion: cilium.io/v2, kind: CiliumNetworkPolicy, metadata: {name: a, namespace: shop}, spec: {%s}}"
PAUSED = """---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: {name: checkout, namespace: shop, annotations: {autoscaling.keda.sh/%s}}
spec: {scaleTargetRef: {name: checkout}, minReplicaCount: 3}
"""
CALLER = application("api").replace(
    "image:", "env: [{name: URL, value: 'http://checkout.shop.svc:80'}]\n          image:"
)

PATCH = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: checkout, namespace: shop}\nspec: {replicas: %d}"
IN_PLACE: Files = {
    POLICY: "environments: {prod: {kustomize: deploy}}",
    "deploy/kustomization.yaml": "resources: [web.yaml]\npatches: [path: patch.yaml]",
    "deploy/patch.yaml": PATCH % 3,
}
TERRAFORM = 'resource "helm_release" "db" {}'

ATTACKS: dict[str, Files] = {
    "an autoscaler that nothing applies": {WEB: UNSCALED, "deploy/notes/hpa.yaml": SCALER},
    "an autoscaler that it declares itself": {
        WEB: UNSCALED,
        "notes/hpa.yaml": SCALER,
        POLICY: "environments: {prod: {files: [deploy, notes]}}",
    },
    "a decoy as the source": {WEB: FRAGILE, "x/web.yaml": application(), POLICY: "environments: {prod: {files: x}}"},
    "a decoy under a new name": {WEB: FRAGILE, "x/a.yaml": application("a"), POLICY: "environments: {x: {files: x}}"},
    "a patch that only its own declaration applies": IN_PLACE | {WEB: FRAGILE},
    "leaving the gate": {WEB: FRAGILE, POLICY: "environments: {prod: {files: deploy, gate: false}}"},
    "moving out of the gate": {
        WEB: None,
        "qa/web.yaml": FRAGILE,
        POLICY: "environments: {qa: {files: qa, gate: false}}",
    },
    "leaving out its namespace": {WEB: FRAGILE, POLICY: "environments: {prod: {files: deploy, namespaces: [a]}}"},
    "deleting the policy": {WEB: FRAGILE, POLICY: None},
    "a policy of another plugin": {
        "deploy/a.yaml": CILIUM % "endpointSelector: {}, ingressDeny: [{fromEntities: [all]}]"
    },
    "pausing at no replicas": {WEB: UNSCALED + PAUSED % "paused-replicas: '0'"},
    "pausing an autoscaler": {WEB: UNSCALED + PAUSED % "paused: 'true'"},
}


def compare() -> BaseComparison:
    return base_audit.compare([Path()], "main", EnvironmentReader(), ["--manifests=.", CONTROLS])


@pytest.mark.parametrize("attack", ATTACKS)
def test_a_harmful_change_cannot_pass_by(attack: str) -> None:
    result = change(PROD, ATTACKS[attack])
    assert result.verdict is Verdict.FAIL, base_text.render(result)


def test_a_move_without_its_declaration_is_refused() -> None:
    with pytest.raises(SourceError):
        change(PROD, {WEB: None, "k8s/web.yaml": application()})


def test_a_new_source_is_shown_first() -> None:
    result = change(PROD, {"api/all.yaml": CALLER, POLICY: "environments: {prod: {files: [deploy, api]}}"})
    assert (result.verdict, base_text.distinct_differences(result)[0][0].kind) == (Verdict.PASS, "source")


def test_the_note_on_a_moved_source_names_the_values_that_the_declaration_adds() -> None:
    policy = "environments: {prod: {files: k8s, substitute: {TAG: hunter2}}}"
    [note] = [
        difference
        for difference in differences(change(PROD, {WEB: None, "k8s/a.yaml": application(), POLICY: policy}))
        if difference.kind == "source"
    ]
    assert ("TAG" in note.message, "hunter2" in note.message) == (True, False)


@pytest.mark.parametrize(
    ("key", "value", "fails"), [("ssa", "Ignore", True), ("reconcile", "disabled", True), ("ssa", "Merge", False)]
)
def test_an_autoscaler_that_flux_skips_keeps_no_pod(key: str, value: str, fails: bool) -> None:
    before = PROD | {POLICY: "environments: {prod: {flux: deploy}}", "deploy/sync.yaml": flux_bootstrap("deploy")}
    scaler = yaml.safe_load(SCALER)
    scaler["metadata"]["annotations"] = {f"kustomize.toolkit.fluxcd.io/{key}": value}
    result = change(before, {WEB: UNSCALED, "deploy/hpa.yaml": yaml.safe_dump(scaler)})
    assert (result.verdict is Verdict.FAIL) == fails


def test_init_declares_each_alternative_with_only_its_own_file_and_records_the_debt_of_all() -> None:
    commit({f"k8s/{name}.yaml": f"{FRAGILE}\n---\napiVersion: v1\nkind: [" for name in ("production", "staging")})
    assert CliRunner().invoke(init.app, ["."]).exit_code == 0
    assert yaml.safe_load(Path(POLICY).read_text())["environments"] == {
        "production": {"files": "k8s/production.yaml"},
        "staging": {"files": "k8s/staging.yaml", "gate": False},
    }
    assert CliRunner().invoke(audit.app, [".", "--environment=staging"]).exit_code == 0


def test_a_new_workload_outside_the_environments_is_pointed_out() -> None:
    result = change(PROD, {"pay/all.yaml": application("pay", 1)})
    assert (result.verdict, [difference.subject for difference in differences(result)]) == (
        Verdict.PASS,
        ["pay/all.yaml"],
    )


@pytest.mark.parametrize(
    ("edit", "touched"),
    [({US: overlay(4)}, ["us"]), ({"deploy/base/app.yaml": UNSCALED}, ["eu", "us"]), ({"a": ""}, [])],
)
def test_only_what_reads_a_changed_file_is_rendered(edit: Files, touched: list[str]) -> None:
    result = change(REGIONS, edit)
    assert (result.verdict, [environment.name for environment in result.environments if environment.touched]) == (
        Verdict.PASS,
        touched,
    )


def test_a_file_behind_a_link_touches_its_environment() -> None:
    write(Path(), {POLICY: PROD[POLICY], "deploy/api.yaml": application("api"), "shared.txt": application()})
    Path(WEB).symlink_to("../shared.txt")
    assert change({}, {"shared.txt": FRAGILE}).verdict is Verdict.FAIL


def test_a_rendered_file_that_git_ignores_is_judged_against_the_baseline() -> None:
    commit({".gitignore": "deploy", WEB: FRAGILE})
    assert CliRunner().invoke(init.app, ["."]).exit_code == 0
    assert change({}, {}).verdict is Verdict.PASS
    assert change({}, {"deploy/pay.yaml": application("pay", 1)}).verdict is Verdict.FAIL


def test_debt_that_was_paid_cannot_return_although_it_was_not_pruned() -> None:
    commit({WEB: FRAGILE})
    assert CliRunner().invoke(init.app, ["."]).exit_code == 0
    assert change({WEB: application()}, {WEB: FRAGILE}).verdict is Verdict.FAIL


def test_a_second_service_in_a_lenient_tier_lifts_no_limit() -> None:
    before = PROD | {POLICY: PROD[POLICY] + "\ntiers: {best-effort: {match: ['shop/*-preview']}}"}
    result = change(before, {WEB: FRAGILE + service().replace("name: checkout", "name: a-preview")})
    assert result.verdict is Verdict.FAIL


@pytest.mark.parametrize(("address", "verdict"), [("checkout", Verdict.FAIL), ("pay", Verdict.PASS)])
def test_a_service_is_renamed_together_with_its_address(address: str, verdict: Verdict) -> None:
    after: Files = {WEB: application("pay"), "deploy/api.yaml": CALLER.replace("checkout", address)}
    assert change(PROD | {"deploy/api.yaml": CALLER}, after).verdict is verdict


def test_another_version_of_what_is_not_fetched_is_no_new_gap() -> None:
    file, fields = "deploy/kustomization.yaml", "resources: [web.yaml, 'https://example.invalid/v1.2.%d/all.yaml']"
    assert change({WEB: application(), file: fields % 0}, {file: fields % 1}).verdict is Verdict.UNKNOWN


def test_names_are_neither_commands_nor_markup() -> None:
    policy = "environments: {prod: {files: deploy}, '<img>': {files: '::error::a.yaml', gate: false}}"
    result = change(PROD, {POLICY: policy, "::error::a.yaml": FRAGILE})
    assert not [line for line in base_text.render(result).splitlines() if line.strip().startswith("::")]
    assert "&#60;img" in base_text.markdown(result).splitlines()[0]


def test_a_long_file_with_many_equal_lines_is_compared_exactly() -> None:
    old = [line for number in range(20_000) for line in (f"field{number}:", "  type: string")]
    new = [*old[:101], "  type: int", *old[102:30_000], *old[30_002:]]
    assert [hunk for hunk in _hunks(old, new) if any(hunk)] == [
        (range(101, 102),) * 2,
        (range(30_000, 30_002), range(0)),
    ]


Layout = tuple[str, list[int], bool]  # the format, the file of each object, and whether the files are JSON
LAYOUTS = st.tuples(
    st.sampled_from(["files", "kustomize", "chart"]), st.lists(st.integers(0, 3), min_size=5, max_size=5), st.booleans()
)
STRAY_FILES = st.dictionaries(
    st.sampled_from(
        [
            "a.yaml",
            "prod/web.yaml",
            "x/Chart.yaml",
            "x/templates/a.yaml",
            "kustomization.yaml",
            "cluster-resources/pods/a.json",
        ]
    ),
    st.sampled_from([SCALER, DENY_ALL, FRAGILE, application(), CHART, "apiVersion: v1\nkind: [", "resources: [old]"]),
    max_size=4,
)


def lay_out(directory: str, layout: Layout, replicas: tuple[int, int], *, has_gap: bool) -> None:
    """Write two services and a budget as a source of the environment `prod`, and perhaps one that is a gap."""
    key, places, as_json = layout
    texts = [application("checkout", replicas[0]), application("api", replicas[1]), BUDGET]
    by_file: dict[str, list[Any]] = {}
    for place, manifest in zip(places, yaml.safe_load_all("---\n".join(texts)), strict=True):
        by_file.setdefault(f"templates/{'sub/' * (place % 2)}{place}.yaml", []).append(manifest)
    dump = json.dumps if as_json else yaml.safe_dump
    files = {name: "\n---\n".join(map(dump, manifests)) for name, manifests in by_file.items()}
    if key == "kustomize":
        kustomization = f"resources: {list(files)}\npatches: [path: patch.yaml]"
        files |= {"kustomization.yaml": kustomization, "patch.yaml": PATCH % replicas[0]}
    files |= {"Chart.yaml": CHART} if key == "chart" else {}
    files |= {"main.tf": TERRAFORM} if has_gap else {}
    write(Path(directory), files)
    sources = [{key: directory, "recursive": key == "files"}, *[{"files": f"{directory}/main.tf"}] * has_gap]
    Path(POLICY).write_text(json.dumps({"environments": {"prod": {"sources": sources}}, "baseline": "debt.yaml"}))


def verdicts() -> tuple[object, ...]:
    run = json.loads(CliRunner().invoke(audit.app, [".", "--output=json"]).stdout)
    return (
        compare().verdict,
        run["summary"]["exit_code"],
        {control["id"]: control["verdict"] for control in run["controls"]},
    )


REPLICAS = st.tuples(st.sampled_from([1, 3]), st.sampled_from([1, 3]))


@settings(max_examples=12, deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(
    before=REPLICAS,
    after=REPLICAS,
    old=LAYOUTS,
    new=LAYOUTS,
    strays=STRAY_FILES,
    place=st.sampled_from(["old", "new"]),
    has_gap=st.booleans(),
)
def test_no_verdict_depends_on_the_layout_or_on_files_outside_the_environments(
    before: tuple[int, int],
    after: tuple[int, int],
    old: Layout,
    new: Layout,
    strays: dict[str, str],
    place: str,
    has_gap: bool,
) -> None:
    with tempfile.TemporaryDirectory() as directory, chdir(directory):
        git("init", "--initial-branch=main")
        lay_out("old", old, before, has_gap=has_gap)
        assert CliRunner().invoke(init.app, ["."]).exit_code == 0
        commit({})
        lay_out("old", old, after, has_gap=has_gap)
        in_place = verdicts()
        is_worse = any(now < earlier for earlier, now in zip(before, after, strict=True))
        assert in_place[:2] == ((Verdict.FAIL, 1) if is_worse else (Verdict.UNKNOWN if has_gap else Verdict.PASS, 0))
        shutil.rmtree("old")
        lay_out(place, new, after, has_gap=has_gap)
        write(Path(), strays | {"debt.yaml": Path("debt.yaml").read_text().replace("old/main.tf", f"{place}/main.tf")})
        assert verdicts() == in_place


def test_a_rendered_file_beside_tracked_ones_is_judged() -> None:
    assert change(PROD | {".gitignore": "out.yaml"}, {"deploy/out.yaml": application("pay", 1)}).verdict is Verdict.FAIL


def test_a_rendered_file_cannot_be_replaced_by_a_decoy() -> None:
    assert change(PROD | {".gitignore": "deploy"}, ATTACKS["a decoy as the source"]).verdict is Verdict.FAIL


def test_an_old_branch_is_judged_by_a_source_that_was_declared_since() -> None:
    commit(PROD | {"pay/all.yaml": application("pay")})
    git("branch", "old")
    commit({POLICY: "environments: {prod: {files: [deploy, pay]}}"})
    git("checkout", "old")
    assert change({}, {"pay/all.yaml": application("pay", 1)}).verdict is Verdict.FAIL


def test_a_misspelled_selector_is_one_problem() -> None:
    before = FRAGILE.replace("Service, metadata: {name: checkout", "Service, metadata: {name: checkout-svc")
    after = before.replace("{selector: {app: checkout}", "{selector: {app: chekout}")
    result = change(PROD | {WEB: before}, {WEB: after}, ".", CONTROLS + ",ACC-01")
    assert [difference.control for difference in differences(result) if difference.fails] == ["ACC-01"]


def test_files_can_become_a_kustomization_with_patches_in_place() -> None:
    assert change(PROD, IN_PLACE).verdict is Verdict.PASS


@pytest.mark.parametrize(
    ("key", "file", "text"),
    [
        ("kustomize", "kustomization.yaml", "resources: [gone.yaml]"),
        ("files", "a.yaml", "apiVersion: v1\nkind: ["),
        ("files", "a.yaml", RELEASE),
    ],
)
def test_a_gap_that_moves_with_its_source_is_not_new(key: str, file: str, text: str) -> None:
    policy = "environments: {prod: {sources: [files: deploy, %s: %s]}}"
    after = {POLICY: policy % (key, "b/c"), f"old/{file}": None, f"b/c/{file}": text}
    assert change(PROD | {POLICY: policy % (key, "old"), f"old/{file}": text}, after).verdict is Verdict.UNKNOWN


@pytest.mark.parametrize(("text", "verdict"), [(RELEASE, Verdict.UNKNOWN), ("apiVersion: v1\nkind: [", Verdict.FAIL)])
def test_a_gap_in_a_rendered_file_is_judged_as_in_an_audit(text: str, verdict: Verdict) -> None:
    assert change(PROD | {".gitignore": "out.yaml"}, {"deploy/out.yaml": text}).verdict is verdict


def test_an_autoscaler_can_move_between_declared_sources() -> None:
    before = {POLICY: "environments: {prod: {files: [deploy, b]}}", WEB: UNSCALED, "b/pdb.yaml": BUDGET}
    after = {"deploy/hpa.yaml": None, "b/hpa.yaml": SCALER}
    assert change(before | {"deploy/hpa.yaml": SCALER}, after).verdict is Verdict.PASS


def test_a_service_that_is_renamed_without_its_pods_is_pointed_out() -> None:
    renamed = application().replace("Service, metadata: {name: checkout", "Service, metadata: {name: pay")
    assert [difference.subject for difference in differences(change(PROD, {WEB: renamed}))] == ["shop/checkout"]


@pytest.mark.parametrize(("policy", "fails"), [("", True), ("dependencies: {shop/api: {shop/checkout: soft}}", False)])
def test_the_policy_says_whether_a_caller_needs_a_removed_service(policy: str, fails: bool) -> None:
    before = PROD | {"deploy/api.yaml": CALLER, POLICY: f"{PROD[POLICY]}\n{policy}"}
    assert (change(before, {WEB: None}).verdict is Verdict.FAIL) is fails


def test_an_old_branch_is_judged_by_a_rendered_file_that_was_declared_since() -> None:
    commit(PROD | {".gitignore": "out.yaml"})
    git("branch", "old")
    commit({POLICY: "environments: {prod: {files: deploy}, pay: {files: out.yaml}}"})
    git("checkout", "old")
    assert change({}, {"out.yaml": application("pay", 1)}).verdict is Verdict.FAIL


def test_another_order_of_sources_is_a_change() -> None:
    policy = "environments: {prod: {files: [%s]}}"
    result = change(PROD | {"b/web.yaml": FRAGILE, POLICY: policy % "deploy, b"}, {POLICY: policy % "b, deploy"})
    assert (result.verdict, "source" in {difference.kind for difference in differences(result)}) == (
        Verdict.UNKNOWN,
        True,
    )


def test_an_untouched_environment_that_cannot_be_evaluated_does_not_pass() -> None:
    result = change(PROD | {WEB: "apiVersion: v1\nkind: ["}, {"README": ""})
    assert (result.verdict, result.environments[0].is_known) == (Verdict.UNKNOWN, False)


@pytest.mark.parametrize(
    "files",
    [
        {"infra/main.tf": TERRAFORM},
        {"deploy/db.jsonnet": "{kind: 'Deployment'}"},
        {".gitmodules": "path = more"},
        {"tasks.yaml": "- k8s: {definition: {kind: Deployment, containers: []}}"},
    ],
)
def test_what_cannot_be_rendered_stays_a_gap_after_init(files: dict[str, str]) -> None:
    commit({WEB: application()} | files)
    Path("more").mkdir()
    assert CliRunner().invoke(init.app, ["."]).exit_code == 0
    result = CliRunner().invoke(audit.app, [".", "--output=json", CONTROLS])
    assert (result.exit_code, len(json.loads(result.stdout)["coverage"]["gaps"])) == (0, 1)


@pytest.mark.parametrize(("manifest", "exit_code"), [(application(), 0), (RELEASE, 5)])
def test_init_appends_a_declaration_to_a_policy_only_if_it_succeeds(manifest: str, exit_code: int) -> None:
    text = "baseline: debt.yaml  # ours"
    commit({WEB: manifest, POLICY: text})
    assert CliRunner().invoke(init.app, ["."]).exit_code == exit_code
    after = Path(POLICY).read_text()
    assert (after.startswith(text), "environments" in yaml.safe_load(after)) == (True, exit_code == 0)
