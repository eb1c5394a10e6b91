"""What Evenkeel adds to a build or leaves out of it does not change what Kustomize makes of the rest."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from evenkeel.sources.model import SourceError
from tests.sources.files import deployment, replicas
from tests.sources.test_kustomize import DEFINITION, build, builtin

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("renderers")]


@pytest.mark.parametrize(
    ("fields", "reason"),
    [
        ({"replicas": [{"name": "web", "count": 1}], "Replicas": [{"name": "web", "count": 3}]}, "two spellings"),
        ({"patches": [{"path": "a.yaml", "Path": "b.yaml"}]}, "two spellings"),
        ({"helmCharts": [{"name": "a", "valuesInline": {"a": 1}, "ValuesInline": {"a": 3}}]}, "two spellings"),
        ({"namePre\N{LATIN SMALL LIGATURE FI}x": "a-"}, "unknown field"),
        ({"replicas": 0}, "wrong type"),
        ({"resources": [None]}, "list of strings"),
        ({"helmCharts": [{"name": "a", "values": {}}]}, "unknown field"),
    ],
)
def test_a_field_that_kustomize_reads_differently_is_refused(
    tmp_path: Path, fields: dict[str, Any], reason: str
) -> None:
    with pytest.raises(SourceError, match=reason):
        build(tmp_path, fields)


def test_only_the_first_document_of_a_kustomization_counts(tmp_path: Path) -> None:
    rendered = build(tmp_path, {}, {"base/kustomization.yaml": "---\n---\nresources: [all.yaml]"})
    assert (rendered.documents, [gap.name for gap in rendered.gaps]) == ([], ["base"])


def test_a_directory_with_two_kustomization_files_is_refused(tmp_path: Path) -> None:
    with pytest.raises(SourceError, match="several kustomization files"):
        build(tmp_path, {}, {"prod/kustomization.yml": "resources: [../base]"})


@pytest.mark.parametrize("entry", ["missing.yaml", "{apiVersion: a/v1, kind: Checker, metadata: {name: a}}"])
def test_a_validator_that_is_not_run_is_a_gap_without_workloads(tmp_path: Path, entry: str) -> None:
    rendered = build(tmp_path, {"validators": [entry]})
    assert set(replicas(rendered)) == {"web", "web-api"}
    assert [gap.kinds for gap in rendered.gaps] == [("KustomizeValidator",)]


def test_a_built_in_validator_can_stop_the_build(tmp_path: Path) -> None:
    with pytest.raises(SourceError, match="validator"):
        build(tmp_path, {"validators": [builtin("PatchTransformer", patch=deployment("web", 2))]})


REMOTE = "https://example.com/install.yaml"
DANGLING = {"replicas": [{"name": "misspelled", "count": 2}]}


@pytest.mark.parametrize(
    "gap", [{"secretGenerator": [{"name": "a", "envs": ["missing.env"]}]}, {"validators": ["missing.yaml"]}]
)
def test_a_gap_that_holds_no_object_excuses_no_dangling_edit(tmp_path: Path, gap: dict[str, Any]) -> None:
    with pytest.raises(SourceError, match="misspelled"):
        build(tmp_path, gap | DANGLING)


def test_a_gap_excuses_only_the_edits_that_could_reach_its_objects(tmp_path: Path) -> None:
    files = {
        "sibling/kustomization.yaml": json.dumps(DANGLING),
        "component/kustomization.yaml": json.dumps({"kind": "Component"} | DANGLING),
    }
    rendered = build(tmp_path, {"resources": [REMOTE, "../sibling"], "components": ["../component"]}, files)
    assert set(replicas(rendered)) == {"web", "web-api"}
    assert [gap.name for gap in rendered.gaps] == [REMOTE, "sibling"]


@pytest.mark.parametrize("other", [("name: web", "name: web\n  namespace: remote"), ("apps/v1", "example.com/v1")])
def test_a_dangling_patch_takes_no_namesake_with_it(tmp_path: Path, other: tuple[str, str]) -> None:
    patches = [{"patch": deployment("web", 0)}, {"patch": deployment("web", 3).replace(*other)}]
    assert replicas(build(tmp_path, {"resources": [REMOTE], "patches": patches}))["web"] == 0


ORIGIN = "config.kubernetes.io/origin"
SCALE = json.dumps([{"op": "replace", "path": "/spec/replicas", "value": 3}])


@pytest.mark.parametrize(
    "fields",
    [
        {"patches": [{"target": {"annotationSelector": ORIGIN}, "patch": SCALE}]},
        {"patches": [{"target": {"annotationSelector": f"!{ORIGIN}"}, "patch": SCALE}]},
        {"transformers": [builtin("PatchTransformer", target={"annotationSelector": ORIGIN}, patch=SCALE)]},
        {"patches": [{"target": {"name": "web"}, "path": "escaped.yaml"}]},
    ],
)
def test_no_object_may_depend_on_the_origin_annotation(tmp_path: Path, fields: dict[str, Any]) -> None:
    escaped = r'- {op: copy, from: "/metadata/\x61nnotations", path: /spec/selector}'
    with pytest.raises(SourceError, match=f"depend on {ORIGIN}"):
        build(tmp_path, fields, {"prod/escaped.yaml": escaped})


def test_other_annotations_can_be_selected(tmp_path: Path) -> None:
    annotated = deployment("db").replace("name: db", "name: db\n  annotations: {scale: up}")
    fields = {"resources": ["db.yaml"], "patches": [{"target": {"annotationSelector": "scale=up"}, "patch": SCALE}]}
    assert replicas(build(tmp_path, fields, {"prod/db.yaml": annotated})) == {"web": 1, "web-api": 1, "db": 3}


BUDGET = "{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: z}, spec: {maxUnavailable: 0}}"


@pytest.mark.parametrize(
    "text",
    [
        (
            'apiVersion: v1\nkind: List\nitems: [{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {a: "\n'
            f'kind: CustomResourceDefinition\n openAPIV3Schema:\n  "}}}}, {BUDGET},'
            ' {apiVersion: v1, kind: ConfigMap, metadata: {name: b}, data: {a: "\n"}}]\n'
        ),
        DEFINITION.replace("type: object", "type: object\rhidden: PodDisruptionBudget"),
    ],
    ids=["in a string", "after a carriage return"],
)
def test_nothing_but_a_schema_is_cut_from_a_resource(tmp_path: Path, text: str) -> None:
    text = text.replace("\n    name: v1", "")
    rendered = build(tmp_path, {"resources": ["x.yaml"]}, {"prod/x.yaml": text})
    assert "PodDisruptionBudget" in repr([document.content for document in rendered.documents])


def test_a_patch_that_names_a_schema_with_escapes_gets_all_of_it(tmp_path: Path) -> None:
    patch = r'- {op: copy, from: "/spec/versions/0/schema/openAPIV3\x53chema", path: /copy}'
    fields = {"resources": ["crd.yaml"], "patches": [{"target": {"name": "carts.shop.example"}, "patch": patch}]}
    rendered = build(tmp_path, fields, {"prod/crd.yaml": DEFINITION})
    assert [document.content["copy"]["type"] for document in rendered.documents if document.kind != "Deployment"] == [
        "object"
    ]
