"""Fixes of plain manifests, and their verification."""

from __future__ import annotations

import json
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

import pytest
import yaml
from msgspec.structs import replace
from typer.testing import CliRunner

from evenkeel.audit.fixing.model import FixError
from evenkeel.audit.fixing.proposal import propose
from evenkeel.base.inputs.limits import Limit
from evenkeel.base.result.matrix import Effect
from evenkeel.base.result.model import Control, Finding, Run, Verdict
from evenkeel.cli import fix as command
from evenkeel.cli.fix_text import explain, yaml_to_paste
from evenkeel.kube.objects.workload import Deployment
from evenkeel.sources.model import Environment
from evenkeel.sources.repository import RenderOptions
from tests.audit.fixing.repositories import CALLER, application, changed, effects, fix, simulate
from tests.sources.files import write

INGRESS = """\
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec:
  defaultBackend:
    service: {name: web, port: {number: 8080}}
"""


@pytest.mark.integration
def test_the_command_fixes_a_fragile_application_once(tmp_path: Path) -> None:
    fragile = application().replace("        readinessProbe:\n          httpGet: {path: /, port: 8080}\n", "") + INGRESS
    write(tmp_path, {"web.yaml": fragile})
    first = CliRunner().invoke(command.app, [str(tmp_path), "--write", "--scale=web"])
    assert first.exit_code == 0, first.output
    assert [line for line in first.stdout.splitlines() if line.startswith("-")] == ["--- a/web.yaml", "-  replicas: 1"]
    for field in ("replicas: 2", "topologySpreadConstraints", "PodDisruptionBudget", "readinessProbe", "preStop"):
        assert field in (tmp_path / "web.yaml").read_text()
    assert "pod OUT 5 s → ok" in " ".join(first.stderr.split())
    assert "evenkeel prove NAMESPACE/web --scenario pod,node," in first.stderr
    assert "needs Kubernetes 1.30" in " ".join(first.stderr.split())
    assert "verified" not in first.stderr.lower()
    assert CliRunner().invoke(command.app, [str(tmp_path)]).stdout == ""


@pytest.mark.integration
def test_an_old_cluster_gets_no_sleep_action(tmp_path: Path) -> None:
    write(tmp_path, {"web.yaml": application(replicas=2) + INGRESS})
    result = CliRunner().invoke(command.app, [str(tmp_path), "--kubernetes-version=1.29"])
    assert "topologySpreadConstraints" in result.stdout
    assert "preStop" not in result.stdout
    assert "needs the program sleep in the image" in " ".join(result.stderr.split())


def old_object(api_version: str, kind: str) -> str:
    return f"---\napiVersion: {api_version}\nkind: {kind}\nmetadata: {{name: old}}\n"


SHELL_APPLICATION = application(replicas=2).replace("        ports:", "        command: [sh, run]\n        ports:")


@pytest.mark.parametrize("file", ["prod/old.yaml", "staging/old.yaml"])
def test_a_removed_api_in_any_environment_limits_the_fixes_to_a_version_that_serves_it(
    tmp_path: Path, file: str
) -> None:
    old = old_object("policy/v1beta1", "PodSecurityPolicy")
    write(tmp_path, {"prod/web.yaml": SHELL_APPLICATION, "staging/web.yaml": SHELL_APPLICATION, file: old})
    proposal = fix(tmp_path)
    written = (tmp_path / "prod/web.yaml").read_text()
    assert all(fragment in written for fragment in ("sleep 5", "topologySpreadConstraints", "PodDisruptionBudget"))
    assert not any(fragment in written for fragment in ("sleep:", "matchLabelKeys", "unhealthyPodEvictionPolicy"))
    assert "for Kubernetes 1.24, the last version that serves the policy/v1beta1" in explain(proposal, written=True)
    assert "They need at least 1.21" in explain(proposal, written=True)


def test_a_budget_is_held_back_for_a_cluster_that_lacks_its_api(tmp_path: Path) -> None:
    write(tmp_path, {"web.yaml": SHELL_APPLICATION})
    proposal = propose([tmp_path], RenderOptions(root=tmp_path), simulate, kubernetes_version="1.17")
    assert not any(word in change.new for change in proposal.changes for word in (b"policy/v1", b"topologySpread"))
    assert "(its patch needs Kubernetes 1.21)" in explain(proposal, written=False)


def test_a_declared_version_overrides_what_the_objects_suggest(tmp_path: Path) -> None:
    write(tmp_path, {"web.yaml": SHELL_APPLICATION + old_object("policy/v1beta1", "PodSecurityPolicy")})
    [change] = propose([tmp_path], RenderOptions(root=tmp_path), simulate, kubernetes_version="1.33").changes
    assert b"sleep:" in change.new


@pytest.mark.parametrize(("image", "advice"), [("shop/web:1", "strategy RollingUpdate"), ("redis:8", "keep strategy")])
def test_recreate_is_not_its_own_reason_to_be_kept(tmp_path: Path, image: str, advice: str) -> None:
    manifest = application(image=image).replace("  replicas: 1\n", "  replicas: 1\n  strategy: {type: Recreate}\n")
    write(tmp_path, {"web.yaml": manifest})
    proposal = fix(tmp_path)
    [rollout] = [
        cell for matrix in proposal.before.values() for cell in matrix.rows[0].cells if cell.scenario == "rollout"
    ]
    assert advice in rollout.causes[0].remedy
    assert not proposal.changes


def test_spreading_never_leaves_a_pod_pending(tmp_path: Path) -> None:
    write(tmp_path, {"web.yaml": application()})
    assert effects(fix(tmp_path), "node") == {"part"}
    assert "DoNotSchedule" not in (tmp_path / "web.yaml").read_text()


def test_a_possible_failure_within_its_limit_gets_a_sleep(tmp_path: Path) -> None:
    write(tmp_path, {"web.yaml": application(replicas=2)})
    proposal = fix(tmp_path)
    [rollout] = [
        cell for matrix in proposal.before.values() for cell in matrix.rows[0].cells if cell.scenario == "rollout"
    ]
    assert rollout.possible
    assert not rollout.fails
    assert "preStop" in (tmp_path / "web.yaml").read_text()
    assert effects(proposal, "rollout") == effects(proposal, "drain") == {"ok"}


@pytest.mark.integration
def test_a_waived_cause_is_left_alone(tmp_path: Path) -> None:
    expiry = datetime.now(UTC).date() + timedelta(days=7)
    waiver = f"- {{control: APP-01, selector: {{name: web}}, justification: a demo, owner: me, expires: {expiry}}}\n"
    write(tmp_path, {"in/web.yaml": application(), "waivers.yaml": "waivers:\n" + waiver})
    audit = partial(command.run_audit, arguments=[f"--policy={tmp_path}/waivers.yaml"])
    assert not fix(tmp_path, "in", audit).changes


def test_proposing_changes_no_file(tmp_path: Path) -> None:
    write(tmp_path, {"web.yaml": application()})
    assert propose([tmp_path / "web.yaml"], RenderOptions(), simulate, scale=["web"]).changes
    assert (tmp_path / "web.yaml").read_text() == application()


def test_test_data_is_fixed_only_if_it_is_named(tmp_path: Path) -> None:
    write(tmp_path, {"testdata/web.yaml": application()})
    assert not fix(tmp_path).changes
    assert fix(tmp_path, "testdata").changes


def test_a_database_gets_no_second_pod(tmp_path: Path) -> None:
    write(tmp_path, {"db.yaml": application("db", image="postgres:17"), "web.yaml": application()})
    assert changed(fix(tmp_path)) == {"web.yaml"}


def test_a_caller_is_fixed_although_the_patch_of_its_database_is_left_out(tmp_path: Path) -> None:
    write(tmp_path, {"db.yaml": application("db", image="postgres:17"), "web.yaml": CALLER})
    assert changed(fix(tmp_path)) == {"web.yaml"}


def test_the_outage_of_a_database_does_not_hide_that_its_caller_needs_a_sleep(tmp_path: Path) -> None:
    database = application("db", image="postgres:17").replace("Deployment", "StatefulSet")
    write(tmp_path, {"db.yaml": database, "web.yaml": CALLER})
    assert "rollout fails only with db" in explain(fix(tmp_path), written=True)
    assert "preStop" in (tmp_path / "web.yaml").read_text()


@pytest.mark.parametrize("suffix", ["yaml", "json"])
def test_items_of_a_list_are_fixed(tmp_path: Path, suffix: str) -> None:
    items = list(yaml.safe_load_all(application("a") + "---\n" + application("ab")))
    dump = yaml.safe_dump if suffix == "yaml" else partial(json.dumps, indent=4)
    write(tmp_path, {f"all.{suffix}": dump({"apiVersion": "v1", "kind": "List", "items": items})})
    assert effects(fix(tmp_path), "drain") == {"ok"}
    load = yaml.safe_load if suffix == "yaml" else json.loads
    assert len(load((tmp_path / f"all.{suffix}").read_text())["items"]) == 6


def test_a_budget_is_not_loosened_so_that_a_drain_stops_the_only_pod(tmp_path: Path) -> None:
    budget = "---\napiVersion: policy/v1\nkind: PodDisruptionBudget\nmetadata: {name: db}\n"
    budget += "spec: {minAvailable: 1, selector: {matchLabels: {app: db}}}\n"
    write(tmp_path, {"db.yaml": application("db", image="postgres:17") + budget})
    assert not fix(tmp_path).changes


@pytest.mark.parametrize(
    "header", ["# Code generated by a tool. DO NOT EDIT.\n", "---\n# Source: a/templates/b.yaml\n"]
)
def test_a_generated_file_is_not_edited(tmp_path: Path, header: str) -> None:
    write(tmp_path, {"web.yaml": header + application()})
    proposal = fix(tmp_path)
    assert not proposal.changes
    assert "is generated" in next(iter(proposal.rejected.values()))


@pytest.mark.parametrize(
    ("name", "attributes", "source"),
    [
        ("prod.generated.yaml", "", "what it is generated from"),
        ("web_generated.yaml", "", "what it is generated from"),
        ("gotk-components.yaml", "", "a patch in the kustomization.yaml"),
        ("out/web.yaml", "out/** linguist-generated\n", "what it is generated from"),
        ("out/web.yaml", "web.* linguist-generated=true\n", "what it is generated from"),
    ],
)
def test_a_file_is_known_as_generated_without_a_header(tmp_path: Path, name: str, attributes: str, source: str) -> None:
    write(tmp_path, {name: application(), ".gitattributes": attributes})
    proposal = fix(tmp_path)
    assert not proposal.changes
    assert f"is generated; make the change in {source}" in next(iter(proposal.rejected.values()))


def test_a_file_that_git_attributes_exempt_from_being_generated_is_edited(tmp_path: Path) -> None:
    attributes = "*.yaml linguist-generated\nweb.yaml -linguist-generated\n"
    write(tmp_path, {"web.yaml": application(), ".gitattributes": attributes})
    assert fix(tmp_path).changes


@pytest.mark.parametrize("harm", ["finding", "worse", "unknown", "vanished"])
def test_only_the_fix_that_harms_another_service_is_left_out(tmp_path: Path, harm: str) -> None:
    def audit(environment: Environment) -> Run:
        run = simulate(environment)
        culprit = environment.snapshot.get_object(Deployment, "default", "c")
        assert run.matrix is not None
        assert culprit is not None
        if culprit.spec.replicas == 1:
            return run
        *rows, victim = run.matrix.rows
        if harm == "finding":
            run.controls = [Control(id="APP-33", title="", verdict=Verdict.FAIL, findings=[Finding(object="Node n")])]
        elif harm != "vanished":
            effect = Effect.STUCK if harm == "worse" else Effect.UNKNOWN
            victim = replace(victim, cells=[replace(cell, effect=effect) for cell in victim.cells])
        run.matrix = replace(run.matrix, rows=rows if harm == "vanished" else [*rows, victim])
        return run

    write(tmp_path, {f"{name}.yaml": application(name) for name in "ac"})
    write(tmp_path, {"z.yaml": application("z", image="postgres:17")})
    proposal = fix(tmp_path, audit=audit)
    assert changed(proposal) == {"a.yaml"}
    assert {key.subject.reference for key in proposal.rejected if "two pods" in key.remedy} == {"Deployment default/c"}


def test_what_has_no_source_is_an_error(tmp_path: Path) -> None:
    with pytest.raises(FixError, match="standard input has no source"):
        propose([Path("-")], RenderOptions(), simulate)
    with pytest.raises(FixError, match="dump has no source"):
        propose([Path(__file__).parents[2] / "sources/cases/dump-counts-twice/in"], RenderOptions(), simulate)


@pytest.mark.parametrize(("annotations", "is_fixed"), [("{}", False), ("{evenkeel.dev/state: none}", True)])
def test_a_worker_gets_a_second_pod_only_if_its_owner_says_so(tmp_path: Path, annotations: str, is_fixed: bool) -> None:
    worker = application("consumer").partition("---")[0]
    write(tmp_path, {"worker.yaml": worker.replace("metadata:\n", f"metadata:\n  annotations: {annotations}\n", 1)})
    fix(tmp_path, scale=())
    assert ("replicas: 2" in (tmp_path / "worker.yaml").read_text()) is is_fixed


def test_the_probe_avoids_a_port_that_may_be_closed(tmp_path: Path) -> None:
    manifest = application().replace("        readinessProbe:\n          httpGet: {path: /, port: 8080}\n", "")
    manifest = manifest.replace("        - containerPort", "        - containerPort: 5005\n        - containerPort")
    write(tmp_path, {"web.yaml": manifest + "    name: http\n  - {name: debug, port: 5005}\n"})
    fix(tmp_path)
    assert "tcpSocket: port: 8080" in " ".join((tmp_path / "web.yaml").read_text().split())


@pytest.mark.parametrize(("pods", "replicas"), [(1, 1), (3, 2)])
def test_a_second_pod_must_fit_into_the_quota(tmp_path: Path, pods: int, replicas: int) -> None:
    quota = f"---\napiVersion: v1\nkind: ResourceQuota\nmetadata: {{name: all}}\nspec: {{hard: {{pods: {pods}}}}}\n"
    write(tmp_path, {"web.yaml": application() + quota})
    fix(tmp_path)
    assert f"replicas: {replicas}" in (tmp_path / "web.yaml").read_text()


def test_the_search_ends_at_its_time_limit_and_says_so(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("evenkeel.audit.fixing.search.FIX_SEARCH_S", Limit("EVENKEEL_FIX_S", 0, "s"))
    write(tmp_path, {"web.yaml": application(), "api.yaml": application("api")})
    proposal = fix(tmp_path, scale=["web"])
    assert not proposal.changes
    text = explain(proposal, written=False)
    assert "Not all fixes were tried" in text
    assert "Not done: the time ran out" in text
    assert text.endswith("No file changes, because the time ran out before a fix was verified.")


def test_a_search_that_runs_out_of_time_keeps_the_fixes_that_were_not_objected_to(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    audits = []

    def slow_audit(environment: Environment) -> Run:
        """Object to each change of `api`."""
        audits.append(environment)
        api = next(
            deployment for deployment in environment.snapshot.list_objects(Deployment) if deployment.name == "api"
        )
        spec = api.spec.template.spec
        is_changed = spec.topology_spread_constraints or any(container.lifecycle for container in spec.containers or ())
        findings = [Finding(object=api.reference, message="no")] if is_changed else []
        control = Control(id="X-01", title="", verdict=Verdict.FAIL, findings=findings)
        return replace(simulate(environment), controls=[control])

    monkeypatch.setattr("evenkeel.audit.fixing.search.FIX_SEARCH_S", Limit("EVENKEEL_FIX_S", 1, "s"))
    monkeypatch.setattr("evenkeel.audit.fixing.search.Search._elapsed_s", lambda _: 0.4 * (len(audits) - 1))
    write(tmp_path, {"web.yaml": application(replicas=2), "api.yaml": application("api", replicas=2)})
    proposal = fix(tmp_path, audit=slow_audit)
    assert proposal.timed_out
    assert changed(proposal) == {"web.yaml"}


@pytest.mark.parametrize(
    ("replicas", "snippet"),
    [
        ("1", {"spec": {"replicas": 2}}),
        ("'${{REPLICAS}}'", {"parameters": [{"name": "REPLICAS", "value": "2"}]}),
    ],
)
def test_an_openshift_template_gets_yaml_to_paste_that_keeps_its_parameters(
    tmp_path: Path, replicas: str, snippet: object
) -> None:
    template = {
        "apiVersion": "template.openshift.io/v1",
        "kind": "Template",
        "metadata": {"name": "web"},
        "parameters": [{"name": "REPLICAS", "value": "1"}],
        "objects": list(yaml.safe_load_all(application(replicas=replicas))),
    }
    write(tmp_path, {"web.yaml": yaml.safe_dump(template)})
    proposal = fix(tmp_path)
    assert not proposal.changes
    assert "web.yaml is an OpenShift Template" in explain(proposal, written=False)
    snippets = list(yaml.safe_load_all(yaml_to_paste(proposal).partition("\n")[2]))
    assert [pasted for pasted in snippets if "replicas" in str(pasted).lower()] == [snippet]
