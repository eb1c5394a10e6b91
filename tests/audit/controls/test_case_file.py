"""A case consists of common objects and its changes. An error in a case file is reported with its line."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests.audit.controls import case_file
from tests.audit.controls.case_file import CaseError

FILE = """\
objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: web
    namespace: shop
    annotations: {example.com/applied: '{"replicas": 2}'}
  spec: {replicas: 2, containers: [{name: web}, {name: proxy}]}
- {apiVersion: v1, kind: Node, metadata: {name: a}}

cases:
  passes-two: {}

  fails-one:
    change:
      Deployment shop/web spec.replicas: 1
    finds: Deployment shop/web spec.replicas
"""


WEB = {"name": "web"}
PROXY = {"name": "proxy"}


def write_case_file(folder: Path, text: str) -> Path:
    file = folder / "APP-01.yaml"
    file.write_text(text)
    return file


def all_objects(file: Path) -> list[Any]:
    return [case.objects() for case in case_file.read(file)]


def objects_after(folder: Path, change: str) -> dict[str, Any]:
    """The objects of a case with one change, by kind."""
    file = write_case_file(folder, FILE.replace("Deployment shop/web spec.replicas: 1", change))
    return {manifest["kind"]: manifest for manifest in case_file.read(file)[1].objects()}


def test_empty_case_has_the_common_objects(tmp_path: Path) -> None:
    case = case_file.read(write_case_file(tmp_path, FILE))[0]
    assert (str(case), case.verdict, case.line) == ("APP-01/passes-two", "pass", 12)
    assert [manifest["kind"] for manifest in case.objects()] == ["Deployment", "Node"]


@pytest.mark.parametrize(
    ("change", "spec"),
    [
        ("spec.replicas: 1", {"replicas": 1, "containers": [WEB, PROXY]}),
        ("spec.replicas: null", {"containers": [WEB, PROXY]}),
        ("spec.containers[0].image: web:1", {"replicas": 2, "containers": [{**WEB, "image": "web:1"}, PROXY]}),
        ("spec.containers[0]: null", {"replicas": 2, "containers": [PROXY]}),
        ("spec.containers[2]: {name: logs}", {"replicas": 2, "containers": [WEB, PROXY, {"name": "logs"}]}),
    ],
)
def test_a_change_sets_or_removes_one_field(tmp_path: Path, change: str, spec: dict[str, Any]) -> None:
    assert objects_after(tmp_path, f"Deployment shop/web {change}")["Deployment"]["spec"] == spec


def test_change_does_not_affect_other_cases(tmp_path: Path) -> None:
    first, second = case_file.read(write_case_file(tmp_path, FILE))
    assert second.objects()[0]["spec"]["replicas"] == 1
    assert first.objects()[0]["spec"]["replicas"] == 2


def test_change_can_edit_a_json_annotation(tmp_path: Path) -> None:
    objects = objects_after(tmp_path, "Deployment shop/web metadata.annotations[example.com/applied].replicas: 3")
    assert objects["Deployment"]["metadata"]["annotations"] == {"example.com/applied": '{"replicas": 3}'}


def test_an_object_is_removed_by_null(tmp_path: Path) -> None:
    assert list(objects_after(tmp_path, "Node a: null")) == ["Deployment"]


@pytest.mark.parametrize(
    ("change", "message"),
    [
        (("finds:", "find:"), "14: fails-one: the object contains unknown field find"),
        (("cases:", "case:"), "1: the object contains unknown field case"),
        (("fails-one", "one"), "14: one: a case's name begins with passes-, fails-, skips-, unknown-"),
        (("fails-one", "passes-two"), "14: passes-two: there is another one in line 12"),
        (("web spec.replicas: 1", "wbe spec.replicas: 1"), "14: fails-one: change: no object Deployment shop/wbe"),
        (("spec.replicas: 1", "spec.replica: null"), "14: fails-one: change: Deployment shop/web has no spec.replica"),
        (("replicas: 1", "containers[3]: {}"), "14: fails-one: change: Deployment shop/web has no spec.containers[3]"),
        (("web spec.replicas: 1", "web: 1"), "14: fails-one: change: Deployment shop/web: say which field"),
        (("    finds:", "    objects: []\n    finds:"), "14: fails-one: has its own objects"),
        (("{name: a}", "{name: a"), "11: broken YAML"),
    ],
)
def test_error_is_one_line_with_file_line_and_case(tmp_path: Path, change: tuple[str, str], message: str) -> None:
    file = write_case_file(tmp_path, FILE.replace(*change))
    with pytest.raises(CaseError) as error:
        all_objects(file)
    assert str(error.value).startswith(f"{file}:{message}")
    assert "\n" not in str(error.value)
