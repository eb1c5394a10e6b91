"""A finding points to the line of its field, however the manifest is formatted."""

from __future__ import annotations

import io
from pathlib import Path

import pytest

from evenkeel.audit.expect import Finding
from evenkeel.kube.kubernetes_yaml import Loader
from evenkeel.kube.objects.base import Object
from evenkeel.kube.snapshot import field_lines, manifests

TWO_DOCUMENTS = """\
# a comment
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data:
  a.yaml: |
    one: 1
    --- not a document
    two: 2
  b: x
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  annotations:
    argocd.argoproj.io/sync-wave: "x"
spec:
  replicas: 1
  template:
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: zone
      containers:
        - name: side
          image: side:1
        - name: app
          image: app:latest
          ports: [{containerPort: 80}]
          env:
            - name: HOST
              value: 10.0.0.1
"""
WEB = "Deployment default/web"


@pytest.fixture
def file(tmp_path: Path) -> str:
    path = tmp_path / "all.yaml"
    path.write_text(TWO_DOCUMENTS)
    return str(path)


@pytest.mark.parametrize(
    ("path", "line"),
    [
        ("spec.replicas", 19),
        ("spec.template.spec.containers[0].image", 28),
        ("spec.template.spec.containers[1].image", 30),
        ("spec.template.spec.containers[1].env[0].value", 34),
        ("spec.template.spec.containers[1].env[HOST]", 33),
        ("spec.template.spec.containers[app].image", 30),
        ("spec.template.spec.containers[1].ports[0].containerPort", 31),
        ("spec.template.spec.affinity.podAntiAffinity.required[0]", 25),
        ("metadata.annotations[argocd.argoproj.io/sync-wave]", 17),
    ],
)
def test_a_field_is_found(file: str, path: str, line: int) -> None:
    assert field_lines.field_line(file, 12, path) == line


@pytest.mark.parametrize(
    ("path", "line"),
    [
        ("spec.template.spec.containers[1].readinessProbe", 29),
        ("spec.template.spec.containers[1].env[PORT]", 32),
        ("spec.template.spec.containers[7]", 26),
        ("spec.strategy.rollingUpdate.maxUnavailable", 18),
        ("status.readyReplicas", 12),
        ("endpoints", 12),
        ("", 12),
    ],
)
def test_a_missing_field_maps_to_the_line_of_its_nearest_parent(file: str, path: str, line: int) -> None:
    assert field_lines.field_line(file, 12, path) == line


def test_dashes_in_a_block_scalar_do_not_start_a_document(file: str) -> None:
    assert field_lines.field_line(file, 2, "data[a.yaml] two") == 6
    assert field_lines.field_line(file, 2, "data[b]") == 10


def test_the_objects_of_a_list_have_lines_of_their_own(tmp_path: Path) -> None:
    path = tmp_path / "list.yaml"
    path.write_text(
        "apiVersion: v1\nkind: List\nitems:\n"
        "- apiVersion: v1\n  kind: Service\n  metadata: {name: a, namespace: shop}\n  spec:\n    type: NodePort\n"
        "- apiVersion: v1\n  kind: Service\n  metadata: {name: b, namespace: shop}\n  spec:\n    type: NodePort\n"
    )
    assert field_lines.field_line(str(path), 1, "spec.type", "Service shop/b") == 13
    assert field_lines.field_line(str(path), 1, "nothing", "Service shop/b") == 9
    assert field_lines.field_line(str(path), 1, "spec.type", "Service shop/c") == 1


def test_the_items_of_a_typed_list_have_its_kind(tmp_path: Path) -> None:
    path = tmp_path / "list.yaml"
    path.write_text("apiVersion: v1\nkind: ServiceList\nitems:\n- metadata: {name: a}\n  spec: {type: NodePort}\n")
    assert field_lines.field_line(str(path), 1, "spec.type", "Service a") == 5


def test_json_has_lines_too(tmp_path: Path) -> None:
    path = tmp_path / "one.json"
    path.write_text('{\n  "apiVersion": "v1",\n  "kind": "Service",\n  "spec": {\n    "type": "NodePort"\n  }\n}\n')
    assert field_lines.field_line(str(path), 1, "spec.type") == 5


def test_a_deleted_file_falls_back_to_the_line_of_the_object(tmp_path: Path) -> None:
    assert field_lines.field_line(str(tmp_path / "gone.yaml"), 7, "spec.type") == 7


ALIAS_BOMB = "a0: &a0 [x, x]\n" + "".join(f"a{n}: &a{n} [{', '.join([f'*a{n - 1}'] * 9)}]\n" for n in range(1, 12))


@pytest.mark.parametrize(
    "text", ["a: &all\n  b: *all\n", ALIAS_BOMB, f"a: {'[' * 100_000}"], ids=["itself", "aliases", "brackets"]
)
def test_a_document_over_the_limits_falls_back_to_the_line_of_the_object(tmp_path: Path, text: str) -> None:
    path = tmp_path / "bad.yaml"
    path.write_text(f"kind: ConfigMap\n{text}")
    assert field_lines.field_line(str(path), 1, "a") == 1


def test_each_document_is_read_once_however_many_there_are(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = tmp_path / "many.yaml"
    path.write_text("---\n".join(f"kind: ConfigMap\ndata:\n  n: {n}\n" for n in range(100)))
    loaded: list[str] = []

    class Counted(Loader):
        def __init__(self, text: str) -> None:
            loaded.append(text)
            super().__init__(text)

    monkeypatch.setattr(field_lines, "new_loader", Counted)
    for _ in range(3):  # as one control after another does
        assert [field_lines.field_line(str(path), 1 + 4 * n, "data.n") for n in range(100)] == [
            3 + 4 * n for n in range(100)
        ]
    assert len(loaded) == 100


def test_the_cache_is_bounded(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = tmp_path / "many.yaml"
    path.write_text("---\n".join(["kind: ConfigMap\ndata: {a: 1}\n"] * 100))
    monkeypatch.setattr(field_lines, "MAX_CACHED_FIELDS", field_lines._index_cache.fields + 10)
    before = len(field_lines._index_cache)
    assert [field_lines.field_line(str(path), 1 + 3 * n, "data") for n in range(100)] == [2 + 3 * n for n in range(100)]
    assert len(field_lines._index_cache) - before < 10


def test_field_lines_work_for_standard_input() -> None:
    snapshot = manifests.read(["-"], io.BytesIO(TWO_DOCUMENTS.encode()))
    web = next(obj for objects in snapshot.objects.values() for obj in objects if obj.kind == "Deployment")
    assert Finding(WEB, "spec.replicas", 1, "too few", web).line == 19


def test_field_lines_are_computed_lazily(monkeypatch: pytest.MonkeyPatch, file: str) -> None:
    monkeypatch.setattr(field_lines, "_cached_index", lambda *_: pytest.fail("lines were worked out"))
    snapshot = manifests.read([file])
    assert [obj.line for objects in snapshot.objects.values() for obj in objects if isinstance(obj, Object)] == [2, 12]


def test_a_template_that_reads_as_a_mapping_with_complex_keys_has_no_fields(tmp_path: Path) -> None:
    (tmp_path / "cron.yaml").write_text("{{ if .Values.enabled }}\n")
    assert field_lines.field_line(str(tmp_path / "cron.yaml"), 1, "spec.schedule") == 1
