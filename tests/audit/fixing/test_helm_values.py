"""A Helm value is set only if a render proves that it has the wanted effect and no other."""

from __future__ import annotations

from pathlib import Path
from typing import cast

import pytest
import yaml
from typer.testing import CliRunner

from evenkeel.audit.fixing import verification
from evenkeel.audit.fixing.model import Audited
from evenkeel.base.result.model import Run
from evenkeel.cli import fix as command
from evenkeel.cli.fix_text import explain, yaml_to_paste
from evenkeel.sources.environments import read_environments
from evenkeel.sources.repository import RenderOptions
from tests.audit.fixing.repositories import application, changed, effects, fix
from tests.sources.files import write

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("renderers")]

TEMPLATE = (
    application("web", "{{ .Values.server.replicas }}")
    .replace("{app: web}", "{app: web, release: {{ .Release.Name }} }")
    .replace("        ports:\n", "        lifecycle: {{ toJson .Values.lifecycle }}\n        ports:\n")
    .replace(
        "    spec:\n", "    spec:\n      topologySpreadConstraints: {{ toJson .Values.topologySpreadConstraints }}\n"
    )
)
CHART = {
    "chart/Chart.yaml": "apiVersion: v2\nname: web\nversion: 1.0.0\n",
    "chart/values.yaml": "replicaCount: 1  # unused\nserver:\n  replicas: 1\ntopologySpreadConstraints: []\n",
    "chart/templates/web.yaml": TEMPLATE,
    "chart/templates/secret.yaml": "apiVersion: v1\nkind: Secret\nmetadata: {name: a}\n"
    "stringData: {key: a{{ randAlpha 20 }} }\n",
}
BUDGET = """\
{{ if .Values.pdb.create }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec: {maxUnavailable: 1, selector: {matchLabels: {app: web}}}
{{ end }}
"""


def test_the_values_that_have_the_effect_are_set_despite_random_output(tmp_path: Path) -> None:
    values = CHART["chart/values.yaml"] + "pdb: {create: false}\n"
    write(tmp_path, CHART | {"chart/values.yaml": values, "chart/templates/pdb.yaml": BUDGET})
    proposal = fix(tmp_path)
    assert changed(proposal) == {"chart/values.yaml"}
    assert effects(proposal, "drain") == {"ok"}
    values = (tmp_path / "chart/values.yaml").read_text()
    assert values.startswith("replicaCount: 1  # unused\nserver:\n  replicas: 2\n")
    assert "pdb: {create: true}" in values
    assert "release" not in values  # the name of the release was a guess


@pytest.mark.parametrize("field", ["topologySpreadConstraints", "affinity"])
def test_values_have_no_field_that_an_old_cluster_rejects(tmp_path: Path, field: str) -> None:
    old = "apiVersion: policy/v1beta1\nkind: PodSecurityPolicy\nmetadata: {name: old}\n"
    template = TEMPLATE.replace("topologySpreadConstraints", field)
    write(tmp_path, CHART | {"chart/templates/web.yaml": template, "chart/templates/old.yaml": old})
    fix(tmp_path)
    values = (tmp_path / "chart/values.yaml").read_text()
    assert "topologyKey" in values
    assert "matchLabelKeys" not in values


def test_a_values_file_is_edited_and_not_the_chart(tmp_path: Path) -> None:
    write(tmp_path, CHART | {"mine.yaml": "# mine\n"})
    assert changed(fix(tmp_path, "chart", values=["mine.yaml"])) == {"mine.yaml"}


def test_a_value_with_another_effect_is_not_set(tmp_path: Path) -> None:
    database = application("db", "{{ .Values.server.replicas }}", "postgres:17")
    write(tmp_path, CHART | {"chart/templates/db.yaml": database})
    proposal = fix(tmp_path)
    assert not proposal.changes
    assert "also changes Deployment db" in next(iter(proposal.rejected.values()))


def test_an_existing_template_is_never_edited(tmp_path: Path) -> None:
    write(tmp_path, CHART | {"chart/templates/web.yaml": application()})
    proposal = fix(tmp_path, scale=())
    assert not proposal.changes
    assert "its chart pins one replica" in explain(proposal, written=False)


def test_a_pinned_workload_that_scale_names_gets_yaml_to_paste_and_no_question(tmp_path: Path) -> None:
    write(tmp_path, CHART | {"chart/templates/web.yaml": application()})
    proposal = fix(tmp_path, scale=["web"])
    assert not proposal.changes
    assert "pins one replica" not in explain(proposal, written=False)
    assert "spec:\n  replicas: 2" in yaml_to_paste(proposal)


def test_the_values_of_a_helm_release_are_set_in_the_overlay_that_overrides_them(tmp_path: Path) -> None:
    head = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: web, namespace: flux-system}\n"
    source = "sourceRef: {kind: GitRepository, name: flux-system}"
    files = {
        "base/kustomization.yaml": "resources: [release.yaml]\n",
        "base/release.yaml": f"{head}spec:\n  chart:\n    spec: {{chart: ./chart, {source}}}\n",
        "overlays/prod/kustomization.yaml": "resources: [../../base]\npatches:\n- path: values.yaml\n",
        "overlays/prod/values.yaml": head + "spec:\n  values:\n    server: {replicas: 1}\n",
    }
    write(tmp_path, CHART | files)
    proposal = fix(tmp_path, "overlays/prod")
    assert changed(proposal) == {"overlays/prod/values.yaml"}
    assert effects(proposal, "drain") == {"ok"}


@pytest.mark.parametrize("values", ["values: |\n        replicaCount: 1", "valuesObject:\n        replicaCount: 1"])
def test_the_values_of_an_application_are_set(tmp_path: Path, values: str) -> None:
    manifest = f"""\
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {{name: web, namespace: argocd}}
spec:
  destination: {{server: "https://kubernetes.default.svc", namespace: shop}}
  source:
    repoURL: https://git.example/team/{tmp_path.name}.git
    path: chart
    helm:
      {values}
"""
    write(tmp_path, CHART | {"apps/web.yaml": manifest})
    proposal = fix(tmp_path)
    assert changed(proposal) == {"apps/web.yaml", "chart/templates/pdb.yaml"}
    assert effects(proposal, "pod") == {"ok"}
    assert len(yaml.safe_load((tmp_path / "apps/web.yaml").read_text())["spec"]["source"]["helm"]) == 1


@pytest.mark.parametrize(
    ("chart", "needs_release"),
    [
        ("chart: web, version: 1.0.0, sourceRef: {kind: HelmRepository, name: own}", True),
        ("chart: ./chart, sourceRef: {kind: GitRepository, name: flux-system}", True),
        ("chart: ./chart, sourceRef: {kind: GitRepository, name: flux-system}, reconcileStrategy: Revision", False),
    ],
    ids=["published", "Git", "each revision"],
)
def test_an_edit_of_a_chart_that_is_installed_by_version_is_said_to_need_a_release(
    tmp_path: Path, chart: str, needs_release: bool
) -> None:
    manifests = f"""\
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {{name: web, namespace: flux-system}}
spec:
  chart:
    spec: {{{chart}}}
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata: {{name: own, namespace: flux-system}}
spec: {{url: "https://charts.example"}}
"""
    write(tmp_path, CHART | {"apps/web.yaml": manifests})
    proposal = fix(tmp_path)
    assert "chart/templates/pdb.yaml" in changed(proposal)
    assert ("until you raise the version in chart/Chart.yaml" in explain(proposal, written=True)) is needs_release


AFFINITY_TEMPLATE = TEMPLATE.replace("topologySpreadConstraints", "affinity")


@pytest.mark.parametrize(
    ("template", "replicas", "is_fixed"),
    [
        (AFFINITY_TEMPLATE, 2, True),
        (AFFINITY_TEMPLATE, 6, True),
        (AFFINITY_TEMPLATE.replace("app: web, ", "").replace("{app: web}", "{release: chart}"), 2, False),
    ],
    ids=["two pods", "more pods than nodes", "no label of its own"],
)
def test_a_preferred_anti_affinity_replaces_a_spread_constraint(
    tmp_path: Path, template: str, replicas: int, is_fixed: bool
) -> None:
    values = f"server: {{replicas: {replicas}}}\naffinity: {{}}\n"
    write(tmp_path, CHART | {"chart/values.yaml": values, "chart/templates/web.yaml": template})
    fix(tmp_path)
    assert ("preferredDuringScheduling" in (tmp_path / "chart/values.yaml").read_text()) is is_fixed
    assert "required" not in (tmp_path / "chart/values.yaml").read_text()


def adding_a_selector(labels: str) -> dict[str, str]:
    """Return a chart of two pods whose template appends a selector to each spread constraint."""
    constraints = f"""
      {{{{- range .Values.topologySpreadConstraints }}}}
      - {{{{ toYaml . | nindent 8 | trim }}}}
        labelSelector: {{matchLabels: {labels} }}
        matchLabelKeys: [pod-template-hash]
      {{{{- end }}}}"""
    template = TEMPLATE.replace(" {{ toJson .Values.topologySpreadConstraints }}", constraints)
    values = "server: {replicas: 2}\ntopologySpreadConstraints: []\n"
    return CHART | {"chart/values.yaml": values, "chart/templates/web.yaml": template}


def test_a_value_leaves_out_the_keys_that_the_chart_adds(tmp_path: Path) -> None:
    files = adding_a_selector("{app: web, release: {{ $.Release.Name }} }")
    files["chart/templates/old.yaml"] = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {b: c, b: c}\n"
    write(tmp_path, files)
    fix(tmp_path)
    constraints = yaml.safe_load((tmp_path / "chart/values.yaml").read_text())["topologySpreadConstraints"]
    assert constraints
    assert all({"labelSelector", "matchLabelKeys"}.isdisjoint(constraint) for constraint in constraints)


def test_no_value_is_set_if_the_chart_adds_another_selector(tmp_path: Path) -> None:
    write(tmp_path, adding_a_selector("{app: other}"))
    proposal = fix(tmp_path)
    assert "topologySpreadConstraints: []" in (tmp_path / "chart/values.yaml").read_text()
    assert any("without rendering a key twice" in reason for reason in proposal.rejected.values())


def test_verification_rejects_a_key_that_is_now_rendered_twice(tmp_path: Path) -> None:
    repeated = "{{ if and .Values.extra (gt (int .Values.server.replicas) 1) }}, b: c{{ end }}"
    extra = f"apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: a}}\ndata: {{b: c{repeated} }}\n"
    write(tmp_path, CHART | {"chart/templates/extra.yaml": extra, "one.yaml": "extra: true\n"})
    write(tmp_path, {"two.yaml": "extra: true\nserver: {replicas: 2}\n"})
    before, after = (
        {"a": Audited(environment, cast(Run, None))}
        for name in ("one.yaml", "two.yaml")
        for environment in read_environments([tmp_path / "chart"], RenderOptions(values=(tmp_path / name,)))
    )
    assert next(verification.regressions(before, after)).message.endswith("would have the key b twice")


@pytest.mark.parametrize(
    ("expression", "values"),
    [
        (".Values.replicaCount.web", "replicaCount: {web: %d, backend: 1}\n"),
        ('index .Values.replicas "web"', "replicas: {backend: 1, web: %d}\n"),
        (".Values.scale.front | default 1", "scale: {front: %d}\n"),
    ],
)
def test_a_value_is_found_whatever_its_last_key(tmp_path: Path, expression: str, values: str) -> None:
    template = application("web", f"{{{{ {expression} }}}}")
    write(tmp_path, CHART | {"chart/values.yaml": values % 1, "chart/templates/web.yaml": template})
    fix(tmp_path)
    assert (tmp_path / "chart/values.yaml").read_text() == values % 2


@pytest.mark.parametrize(
    ("spread", "limit", "said"),
    [
        ("affinity", "minAvailable: 1", "podAntiAffinity"),
        ("affinity", "maxUnavailable: 50%", "podAntiAffinity"),
        ("topologySpreadConstraints", "maxUnavailable: 1", "topologySpreadConstraint"),
    ],
)
def test_the_explanation_says_what_the_values_do(tmp_path: Path, spread: str, limit: str, said: str) -> None:
    files = {
        "chart/values.yaml": f"server: {{replicas: 2}}\n{spread}: null\npdb: {{create: false}}\n",
        "chart/templates/web.yaml": TEMPLATE.replace("topologySpreadConstraints", spread),
        "chart/templates/pdb.yaml": BUDGET.replace("maxUnavailable: 1", limit),
    }
    write(tmp_path, CHART | files)
    changes = explain(fix(tmp_path), written=False).partition("Changes\n")[2].partition("\n\n")[0]
    assert f"budget with {limit.replace(':', '')}:" in changes
    assert {word for word in ("podAntiAffinity", "topologySpreadConstraint") if word in changes} == {said}


def test_what_a_refused_second_pod_needs_is_given_as_yaml_to_paste(tmp_path: Path) -> None:
    write(tmp_path, CHART | {"chart/templates/web.yaml": application("web", "{{ .Values.server.replicas }}")})
    result = CliRunner().invoke(command.app, [str(tmp_path), "--scale=web"])
    assert not result.stdout
    assert "topologySpreadConstraints:" in result.stderr.partition("To paste")[2]
