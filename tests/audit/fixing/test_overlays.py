"""A fix goes into the right layer of a kustomization."""

from __future__ import annotations

from functools import partial
from pathlib import Path
from unittest.mock import Mock

import pytest

from evenkeel.cli.fix import run_audit
from evenkeel.sources import kustomize
from tests.audit.fixing.repositories import application, changed, effects, fix
from tests.sources.files import write
from tests.sources.test_gating import DEV_IS_REPORTED

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("renderers")]

HEAD = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\n"
REPLACE = "{op: replace, path: /spec/replicas, value: 1}\n"


def overlays(root: Path, replicas: int = 1, **fields: str) -> None:
    write(root, {"base/kustomization.yaml": "resources:\n- web.yaml\n", "base/web.yaml": application("web", replicas)})
    for name, text in fields.items():
        common = f"namespace: {name}\nnamePrefix: {name}-\ncommonLabels: {{env: {name}}}\n"
        write(root, {f"overlays/{name}/kustomization.yaml": f"resources:\n- ../../base\n{common}{text}"})


def test_a_problem_of_all_environments_is_fixed_in_the_base_without_their_labels(tmp_path: Path) -> None:
    overlays(tmp_path, east="", west="")
    proposal = fix(tmp_path)
    assert changed(proposal) == {"base/web.yaml", "base/web-pdb.yaml", "base/kustomization.yaml"}
    assert effects(proposal, "drain") == {"ok"}
    assert not any(b"env:" in change.new for change in proposal.changes)


def test_a_report_only_environment_is_fixed_only_if_it_is_selected(tmp_path: Path) -> None:
    write(tmp_path, {"repo/dev/web.yaml": application(), "repo/prod/web.yaml": application()})
    write(tmp_path, {"repo/evenkeel.yaml": f"environments: {DEV_IS_REPORTED}"})
    audit = partial(run_audit, arguments=["--controls=APP-36"])
    proposal = fix(tmp_path / "repo", audit=audit)
    assert ({name.partition("/")[0] for name in changed(proposal)}, proposal.report_only) == ({"prod"}, ["dev"])
    assert {name.partition("/")[0] for name in changed(fix(tmp_path / "repo", ".", audit, ["dev"]))} == {"dev"}


def test_a_problem_of_one_environment_is_fixed_in_its_overlay(tmp_path: Path) -> None:
    overlays(tmp_path, dev="replicas:\n- {name: web, count: 0}\n", prod="")
    proposal = fix(tmp_path)
    assert {name.rpartition("/")[0] for name in changed(proposal)} == {"overlays/prod"}
    assert (tmp_path / "overlays/prod/kustomization.yaml").read_text().count("path:") == 1
    assert effects(proposal, "drain") == {"ok"}
    assert not fix(tmp_path).changes


@pytest.mark.parametrize(("path", "environments"), [("overlays/prod", ()), (".", ["prod"])])
def test_fixing_one_environment_leaves_the_base_alone(tmp_path: Path, path: str, environments: list[str]) -> None:
    overlays(tmp_path, dev="", prod="")
    proposal = fix(tmp_path, path, environments=environments)
    assert {name.rpartition("/")[0] for name in changed(proposal)} == {"overlays/prod"}


def test_a_base_is_not_changed_for_an_overlay_outside_the_path_without_the_problem(tmp_path: Path) -> None:
    overlays(tmp_path, dev="replicas:\n- {name: web, count: 0}\n")
    proposal = fix(tmp_path, "base")
    assert not proposal.changes
    assert "also used by" in next(iter(proposal.rejected.values()))


@pytest.mark.parametrize(
    "setter",
    [
        "replicas:\n- name: web\n  count: 1\n",
        "patches:\n- patch: |\n" + "".join(f"    {line}\n" for line in (HEAD + "spec: {replicas: 1}").split("\n")),
        "patches:\n- target: {kind: Deployment, name: web}\n  patch: |\n    - " + REPLACE,
        "patchesStrategicMerge:\n- one.yaml\n",
    ],
    ids=["replicas", "inline patch", "JSON patch", "file"],
)
def test_what_sets_the_field_is_edited(tmp_path: Path, setter: str) -> None:
    overlays(tmp_path, replicas=3, prod=setter)
    write(tmp_path, {"overlays/prod/one.yaml": HEAD + "spec: {replicas: 1}\n"} if "one.yaml" in setter else {})
    assert effects(fix(tmp_path), "pod") == {"ok"}
    assert "replicas: 3" in (tmp_path / "base/web.yaml").read_text()
    overlay = "".join(file.read_text() for file in (tmp_path / "overlays/prod").iterdir())
    assert (overlay.count(": 1"), overlay.count(": 2")) == (0, 1)


def test_a_base_that_one_environment_includes_twice_is_fixed_once(tmp_path: Path) -> None:
    overlays(tmp_path, a="", b="")
    write(tmp_path, {"kustomization.yaml": "resources: [overlays/a, overlays/b]\n"})
    assert changed(fix(tmp_path)) == {"base/web.yaml", "base/web-pdb.yaml", "base/kustomization.yaml"}


def test_a_patch_for_many_objects_is_overridden_and_not_edited(tmp_path: Path) -> None:
    overlays(tmp_path, prod="patches:\n- target: {kind: Deployment}\n  patch: |\n    - " + REPLACE)
    assert effects(fix(tmp_path), "pod") == {"ok"}
    assert REPLACE in (tmp_path / "overlays/prod/kustomization.yaml").read_text()
    assert "replicas: 1" in (tmp_path / "base/web.yaml").read_text()


def test_a_workload_whose_labels_all_come_from_its_kustomization_is_fixed(tmp_path: Path) -> None:
    labelled = ("  selector:\n    matchLabels: {app: web}\n", "    metadata:\n      labels: {app: web}\n")
    unlabelled = application().replace(labelled[0], "").replace(labelled[1], "")
    write(tmp_path, {"web.yaml": unlabelled, "kustomization.yaml": "commonLabels: {app: web}\nresources: [web.yaml]\n"})
    assert effects(fix(tmp_path), "drain") == {"ok"}


def test_a_base_is_built_by_itself_only_once_for_all_rounds_of_fixes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    build = Mock(wraps=kustomize.build)
    monkeypatch.setattr("evenkeel.audit.fixing.placement.kustomize", Mock(build=build))
    overlays(tmp_path, east="")
    assert len(fix(tmp_path).applied) > 2
    assert build.call_count == 1


@pytest.mark.parametrize(("chosen", "directory"), [([], "base"), (["e"], "overlays/east")])
def test_a_shared_base_is_fixed_only_for_all_its_declared_environments(
    tmp_path: Path, chosen: list[str], directory: str
) -> None:
    overlays(tmp_path, east="", west="")
    write(tmp_path, {"evenkeel.yaml": "environments: {e: {kustomize: overlays/east}, w: {kustomize: overlays/west}}"})
    assert {name.rpartition("/")[0] for name in changed(fix(tmp_path, environments=chosen))} == {directory}
