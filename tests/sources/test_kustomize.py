"""Kustomizations are built by the real Kustomize, which gets no path, URL or plugin from the repository."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path
from typing import Any

import pytest

from evenkeel.sources import kustomize
from evenkeel.sources.kustomize import remote
from evenkeel.sources.model import HelmValues, Location, Overlay, Rendered, SourceError
from tests.sources.conftest import FileServer
from tests.sources.files import chart, deployment, replicas, write

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("renderers")]

BASE = {
    "base/kustomization.yaml": "resources: [all.yaml]",
    "base/all.yaml": f"# Two services\n{deployment('web')}---\n\n{deployment('web-api')}",
}


def build(root: Path, fields: dict[str, Any], files: dict[str, Any] | None = None, *, fetch: bool = False) -> Rendered:
    """Build an overlay `prod` of `BASE`."""
    overlay = json.dumps(fields | {"resources": ["../base", *fields.get("resources", [])]}, indent=1)
    repository = write(root, {**BASE, **(files or {}), "prod/kustomization.yaml": overlay}, fetch=fetch)
    return kustomize.build(repository, root / "prod")


def test_a_renamed_object_keeps_its_line_and_its_overlays(tmp_path: Path) -> None:
    erases_origin = json.dumps([{"op": "add", "path": "/metadata/annotations", "value": {"a": "b"}}])
    fields = {
        "namePrefix": "prod-",
        "components": ["../ha"],
        "patches": [{"target": {"name": "web-api"}, "patch": erases_origin}],
        "configMapGenerator": [
            {"name": "values", "files": ["../values.yaml"], "options": {"disableNameSuffixHash": True}}
        ],
    }
    files = {"ha/kustomization.yaml": "kind: Component\npatches: [path: p.yaml]", "ha/p.yaml": deployment("web", 3)}
    rendered = build(tmp_path, fields, files | {"values.yaml": "a: 1\n"})
    documents = {document.name: document for document in rendered.documents}
    assert replicas(rendered) == {"prod-web": 3, "prod-web-api": 1}
    assert documents["prod-web"].content["metadata"] == {"name": "prod-web"}
    for name, line in {"prod-web": 2, "prod-web-api": 10}.items():
        assert documents[name].location == Location(tmp_path / "base/all.yaml", line)
        assert documents[name].layers == (Overlay(tmp_path / "base"), Overlay(tmp_path / "prod"))
    assert documents["prod-values"].content["data"] == {"values.yaml": "a: 1\n"}
    assert documents["prod-values"].location.file == tmp_path / "prod/kustomization.yaml"
    repository = write(tmp_path, {})
    assert kustomize.inputs(repository, tmp_path / "prod") == rendered.inputs - {tmp_path / "prod"}
    assert kustomize.is_component(repository, tmp_path / "ha")


def test_a_directory_without_a_kustomization_is_built_with_overrides_as_in_flux(tmp_path: Path) -> None:
    repository = write(tmp_path, BASE | {"base/unused.yaml": deployment("unused"), "a/b/db.yml": deployment("db")})
    rendered = kustomize.build(repository, tmp_path, {"namespace": "shop", "replicas": [{"name": "db", "count": 2}]})
    assert replicas(rendered) == {"web": 1, "web-api": 1, "db": 2}
    assert {document.namespace for document in rendered.documents} == {"shop"}
    patched = kustomize.transform(repository, rendered, {"namePrefix": "x-", "commonAnnotations": {"a": "on"}})
    assert {f"x-{item.name}": (item.location, item.layers) for item in rendered.documents} == {
        item.name: (item.location, item.layers) for item in patched.documents
    }
    assert patched.documents[0].content["metadata"]["annotations"] == {"a": "on"}


def test_remote_resources_are_gaps_and_edits_of_their_objects_are_skipped(
    tmp_path: Path, file_server: FileServer
) -> None:
    addresses = [
        f"{file_server.url}/install.yaml",
        f"git::{file_server.url}/a/b.git//c?ref=v1",
        "github.com/a/b/c",
        "git@example.com:a/b.git",
        "ssh://git@example.com/a/b",
        f"file://{tmp_path}//base",
        "https://user:hunter2@example.com/a/b?token=hunter2",
    ]
    fields = {
        "resources": addresses,
        "patches": [{"patch": f"{deployment('remote', 2)}---\n{deployment('web', 2)}"}],
        "replicas": [{"name": "remote", "count": 2}, {"name": "web-api", "count": 3}],
        "configMapGenerator": [{"name": "remote", "behavior": "merge", "literals": ["a=b"]}],
    }
    rendered = build(tmp_path, fields)
    assert replicas(rendered) == {"web": 2, "web-api": 3}
    assert [gap.reason for gap in rendered.gaps] == [remote.NOT_FETCHED] * len(addresses)
    assert "hunter2" not in repr(rendered.gaps)
    assert file_server.requests == []


def test_remote_files_and_bases_are_fetched_but_cannot_read_this_machine(
    tmp_path: Path, file_server: FileServer
) -> None:
    kustomization = f"resources: [db.yaml, link.yaml, {tmp_path}/base]"
    served = {"q.yaml": deployment("queue"), "r.git/db/db.yaml": deployment("db")}
    write(file_server.directory, served | {"r.git/db/kustomization.yaml": kustomization})
    (file_server.directory / "r.git/db/link.yaml").symlink_to(tmp_path / "base/all.yaml")
    for command in ("init -q -b v1", "add .", "-c user.name=a -c user.email=a@example.com commit -qm a"):
        subprocess.run(["git", *command.split()], cwd=file_server.directory / "r.git", check=True)
    addresses = [f"{file_server.url}/q.yaml", f"{file_server.url}/r.git//db?ref=v1"]
    rendered = build(tmp_path, {"resources": addresses}, fetch=True)
    lines = {item.name: item.location.line for item in rendered.documents if item.location.file.parent.name == "prod"}
    assert lines == {"queue": 4, "db": 5}
    assert ["outside the repository" in gap.reason for gap in rendered.gaps] == [True, True]


def builtin(kind: str, **fields: Any) -> str:
    return json.dumps({"apiVersion": "builtin", "kind": kind, "metadata": {"name": "a"}, **fields})


@pytest.mark.parametrize("target", ["../../private.yaml", "ABSOLUTE", "link.yaml", "URL"])
def test_no_field_reads_a_file_outside_the_repository(tmp_path: Path, file_server: FileServer, target: str) -> None:
    write(tmp_path, {"private.yaml": deployment("private")})
    root = write(tmp_path / "repository", {"prod/README": ""}).root
    (root / "prod/link.yaml").symlink_to(tmp_path / "private.yaml")
    path = {"ABSOLUTE": str(tmp_path / "private.yaml"), "URL": f"{file_server.url}/a.yaml"}.get(target, target)
    reason = "--fetch" if target == "URL" else "outside the repository"
    changing_other_objects: list[dict[str, Any]] = [
        *({name: [path]} for name in ("components", "crds", "configurations", "patchesStrategicMerge", "transformers")),
        *({name: [{"PATH": path}]} for name in ("Patches", "patchesJson6902", "replacements")),
        {"openapi": {"path": path}},
        {"transformers": [builtin("PatchTransformer", path=path)]},
        {"transformers": [builtin("PatchStrategicMergeTransformer", paths=[path])]},
        {"transformers": [builtin("ReplacementTransformer", replacements=[{"path": path}])]},
        {"transformers": [builtin("ValueAddTransformer", targetFilePath=path)]},
    ]
    for fields in changing_other_objects:
        with pytest.raises(SourceError, match=reason):
            build(root, fields)
    adding_objects = {
        "resources": [path],
        "bases": [path],
        "configMapGenerator": [{"name": "b", "files": [f"key={path}"], "env": path}],
        "secretGenerator": [{"name": "b", "envs": [path]}],
        "generators": [path, builtin("ConfigMapGenerator", files=[path])],
    }
    rendered = build(root, adding_objects)
    assert [reason in gap.reason for gap in rendered.gaps] == [True] * 7
    assert "private" not in repr([document.content for document in rendered.documents])
    assert file_server.requests == []


def test_plugins_are_never_run_and_only_generators_can_be_left_out(tmp_path: Path) -> None:
    annotations = {"config.kubernetes.io/function": "exec: {path: /bin/false}"}
    plugin = {"apiVersion": "example.com/v1", "kind": "ksops", "metadata": {"name": "a", "annotations": annotations}}
    rendered = build(tmp_path, {"generators": [json.dumps(plugin), builtin("HelmChartInflationGenerator")]})
    assert (len(rendered.documents), len(rendered.gaps)) == (2, 2)
    with pytest.raises(SourceError, match="plugin Scaler is not run"):
        build(tmp_path, {"transformers": [json.dumps(plugin | {"kind": "Scaler"})]})


def test_built_in_transformers_come_from_files_and_directories(tmp_path: Path) -> None:
    files = {
        "names/kustomization.yaml": "resources: [prefix.yaml]",
        "names/prefix.yaml": builtin("PrefixTransformer", prefix="x-", fieldSpecs=[{"path": "metadata/name"}]),
        "prod/patch.yaml": deployment("web", 2),
        "prod/transformer.yaml": builtin("PatchTransformer", path="patch.yaml"),
    }
    assert replicas(build(tmp_path, {"transformers": ["transformer.yaml", "../names"]}, files)) == {
        "x-web": 2,
        "x-web-api": 1,
    }


def test_a_broken_base_or_an_encrypted_file_costs_only_that_part(tmp_path: Path) -> None:
    files = {
        "broken/kustomization.yaml": "resources: [a.yaml]",
        "broken/a.yaml": "a: b: c",
        "cycle/kustomization.yaml": "resources: [../cycle]",
        "typo/kustomization.yaml": "components: [../edit]",
        "edit/kustomization.yaml": "kind: Component\npatches: [patch: 'a: b']",
        "prod/secret.env": b"\0GITCRYPT\0\xff",
    }
    fields = {
        "resources": ["../broken", "../cycle", "../typo"],
        "secretGenerator": [{"name": "a", "envs": ["secret.env"]}],
    }
    rendered = build(tmp_path, fields, files)
    assert set(replicas(rendered)) == {"web", "web-api"}
    reasons = {gap.name: gap.reason for gap in rendered.gaps}
    assert set(reasons) == {"broken", "cycle", "typo", "prod/secret.env"}
    assert reasons["broken"].startswith("kustomize failed at broken/a.yaml: yaml: mapping values")


@pytest.mark.parametrize(
    "fields",
    [
        {"patches": [{"patch": "password: hunter2"}]},
        {"patches": [{"patch": deployment("misspelled", "hunter2")}]},
        {"secretGenerator": [{"name": "a", "literals": ["password=hunter2", "hunter2"]}]},
    ],
)
def test_a_mistake_is_one_line_that_quotes_no_secret(tmp_path: Path, fields: dict[str, Any]) -> None:
    with pytest.raises(SourceError, match=r"^kustomize failed at prod/kustomization.yaml: .+$") as error:
        build(tmp_path, fields)
    assert "hunter2" not in str(error.value)


def test_bases_that_multiply_each_other_are_stopped(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("EVENKEEL_RENDER_FILES", "200")
    files = {f"{level}/kustomization.yaml": f"resources: [../{level + 1}, ../{level + 1}]" for level in range(40)}
    with pytest.raises(SourceError, match="EVENKEEL_RENDER_FILES"):
        build(tmp_path, {"resources": ["../0"]}, files)


def test_helm_charts_are_rendered_and_can_be_patched(tmp_path: Path) -> None:
    hook = "apiVersion: v1\nkind: Pod\nmetadata: {name: smoke, annotations: {helm.sh/hook: test}}"
    entries = [
        {"name": "db", "valuesFile": "values.yaml", "valuesInline": {"replicas": 3}},
        {"name": "cache", "repo": "https://charts.example", "version": "1.0.0"},
    ]
    files = chart("prod/charts/db") | {"prod/charts/db/templates/test.yaml": hook, "prod/values.yaml": "replicas: 2"}
    rendered = build(tmp_path, {"nameSuffix": "-1", "helmCharts": entries, "patches": [{"patch": hook}]}, files)
    assert replicas(rendered) == {"web-1": 1, "web-api-1": 1, "db-1": 3}
    assert [gap.name for gap in rendered.gaps] == ["chart cache of prod"]
    [database] = [document for document in rendered.documents if not document.name.startswith("web")]
    overlay = tmp_path / "prod"
    values = HelmValues(
        Location(overlay / "kustomization.yaml"), overlay / "charts/db", ("helmCharts", 0, "valuesInline")
    )
    assert database.location == Location(overlay / "charts/db/templates/app.yaml")
    assert database.layers == (values, Overlay(overlay))


DEFINITION = """\
kind: CustomResourceDefinition
apiVersion: apiextensions.k8s.io/v1
metadata: {name: carts.shop.example}
spec:
  versions:
  - schema:
      openAPIV3Schema:
        description: |
          A cart.

        type: object
    name: v1
"""


def test_the_schema_of_a_definition_is_built_only_if_a_patch_names_it(tmp_path: Path) -> None:
    def versions(**fields: Any) -> Any:
        rendered = build(tmp_path, {"resources": ["crd.yaml"], **fields}, {"prod/crd.yaml": DEFINITION})
        return next(
            document.content["spec"]["versions"] for document in rendered.documents if document.kind != "Deployment"
        )

    assert versions() == [{"name": "v1", "schema": {"openAPIV3Schema": {}}}]
    patch = json.dumps([{"op": "remove", "path": "/spec/versions/0/schema/openAPIV3Schema/description"}])
    [version] = versions(patches=[{"target": {"kind": "CustomResourceDefinition"}, "patch": patch}])
    assert version["schema"] == {"openAPIV3Schema": {"type": "object"}}
