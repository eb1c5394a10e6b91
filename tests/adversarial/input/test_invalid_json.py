"""A file that is not valid JSON, or is nested too deeply, is refused by each reader."""

from __future__ import annotations

import gzip
import json
from pathlib import Path

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from evenkeel.audit.registry.client import Availability, check_images
from evenkeel.base import profile
from evenkeel.base.inputs import bounded_json
from evenkeel.base.inputs.limits import LimitError
from evenkeel.base.result.model import encode
from evenkeel.chaos.faults.files import custom
from evenkeel.chaos.history import history_file, sample
from evenkeel.chaos.load import operations
from evenkeel.chaos.safety.journal import Journal
from evenkeel.kube.snapshot import saved
from evenkeel.model.impact import what_if
from evenkeel.report import runs
from evenkeel.report.history import index, stores
from evenkeel.sources import plain
from evenkeel.sources.environments import read_environments
from evenkeel.sources.repository import RenderOptions, Repository
from tests.report.example_run import example
from tests.sources.test_dumps import application, as_list, node

SERVICE = '{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": {"ports": [{"port": 80}]}}'
NOT_JSON = {
    "comma": SERVICE[:-1] + ",}",
    "comment": f"# a comment\n{SERVICE}",
    "quotes": SERVICE.replace('"', "'"),
    "nan": SERVICE[:-1] + ', "a": NaN}',
    "yaml": "apiVersion: v1\nkind: Service\nmetadata: {name: web}",
}
each_depth = pytest.mark.parametrize("depth", [2_000, 200_000])


def nested(depth: int) -> bytes:
    return b"[" * depth + b"]" * depth


@pytest.mark.parametrize("mistake", NOT_JSON)
def test_a_manifest_that_is_named_as_json_is_not_read_as_yaml(mistake: str, tmp_path: Path) -> None:
    (file := tmp_path / "web.json").write_text(NOT_JSON[mistake])
    [environment] = read_environments([file], RenderOptions())
    assert (len(environment.snapshot), [each.file for each in environment.snapshot.problems]) == (0, [str(file)])
    rendered = plain.read_file(Repository(tmp_path), file)
    assert (rendered.documents, [gap.invalid for gap in rendered.gaps]) == ([], [True])
    with pytest.raises(what_if.WhatIfError, match="broken JSON"):
        what_if._read_patches(file)


def test_a_stream_of_objects_is_read_beside_the_lenient_json_of_another_tool(tmp_path: Path) -> None:
    (tmp_path / "web.json").write_text(SERVICE + SERVICE.replace("web", "db"))
    (tmp_path / "tsconfig.json").write_text('{"strict": true,}')
    [environment] = read_environments([tmp_path], RenderOptions())
    assert (len(environment.snapshot), environment.snapshot.problems) == (2, [])


@pytest.mark.parametrize("name", ["dump.json", "dump.txt", "dump.yaml"])
def test_a_dump_with_a_trailing_comma_is_not_audited_as_manifests(name: str, tmp_path: Path) -> None:
    text = json.dumps(as_list([node("a"), node("b"), *application("web", "shop", "a", "b")]), indent=1)
    (tmp_path / name).write_text(text)
    assert read_environments([tmp_path / name], RenderOptions())[0].rendered_from == "cluster dump"
    (tmp_path / name).write_text(text.removesuffix("\n}") + ",\n}")
    with pytest.raises(OSError, match=rf"{name}:\d+: broken JSON"):
        read_environments([tmp_path / name], RenderOptions())


def test_settings_that_are_named_as_json_must_be_json(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (file := tmp_path / "config.json").write_text('{\n"min_replicas": 3,\n}')
    with pytest.raises(profile.ProfileError, match=r"config\.json:2: broken JSON"):
        profile.load(policy=file)
    with pytest.raises(custom.NotAnExperimentError, match="trailing comma"):
        custom.read(file)
    monkeypatch.setenv("DOCKER_CONFIG", str(tmp_path))
    [answer] = check_images(["127.0.0.1:1/web:1"]).values()
    assert (answer.availability, str(file) in answer.reason) == (Availability.UNKNOWN, True)


def test_a_chaos_mesh_file_is_refused_as_a_kubernetes_object(tmp_path: Path) -> None:
    (tmp_path / "kill.yaml").write_text("{apiVersion: chaos-mesh.org/v1alpha1, kind: PodChaos, spec: {mode: one}}")
    with pytest.raises(custom.NotAnExperimentError, match=r"Kubernetes object \(PodChaos of chaos-mesh"):
        custom.read(tmp_path / "kill.yaml")


@pytest.mark.parametrize("policy", ["", "environments: {prod: {files: [a, b]}}"])
def test_the_limit_on_objects_holds_for_manifests(policy: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in "ab":
        (tmp_path / name).mkdir()
        (tmp_path / name / "web.json").write_text(SERVICE.replace("web", name))
    (tmp_path / "evenkeel.yaml").write_text(policy)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("EVENKEEL_OBJECTS", "2")
    assert sum(len(each.snapshot) for each in read_environments([tmp_path], RenderOptions())) == 2
    monkeypatch.setenv("EVENKEEL_OBJECTS", "1")
    with pytest.raises(LimitError, match="EVENKEEL_OBJECTS"):
        read_environments([tmp_path], RenderOptions())


@given(st.text('[]{}"\\a'), st.integers(bounded_json.MAX_DEPTH - 1, bounded_json.MAX_DEPTH + 1))
def test_only_the_brackets_outside_strings_count_as_depth(text: str, depth: int) -> None:
    value: object = text
    for level in range(depth):
        value = [text, value] if level % 2 else {text: value}
    if depth <= bounded_json.MAX_DEPTH:
        assert bounded_json.decode(json.dumps(value).encode(), object) == value
    else:
        with pytest.raises(msgspec.DecodeError, match="nested"):
            bounded_json.decode(json.dumps(value).encode(), object)


@each_depth
def test_a_deep_run_is_refused_and_spares_the_history_and_the_next_run(depth: int, tmp_path: Path) -> None:
    good, later = example(), msgspec.structs.replace(example(), started="2099-01-01T00:00:00.000Z")
    runs.write_run(good, runs.new_run_directory(tmp_path))
    bad = runs.new_run_directory(tmp_path) / runs.RUN_FILE
    bad.write_bytes(encode(good).replace(b'"values":{', b'"values":{"x":%b,' % nested(depth), 1))
    (tmp_path / "other.json").write_bytes(nested(depth))
    for read in (runs.read_run, runs.read_header):
        with pytest.raises(runs.NoRunError, match="nested"):
            read(bad)
    with index.open_index(stores.Folder(tmp_path)) as history:
        assert (len(history.runs()), len(history.problems())) == (1, 2)
    assert [run.id for run in runs.earlier_runs(tmp_path / "next" / runs.RUN_FILE, later)] == [good.id]


@each_depth
def test_each_other_stored_format_refuses_deep_json(depth: int, tmp_path: Path) -> None:
    file, deep = tmp_path / "file", b'{"x":%b}\n' % nested(depth)
    readers = [
        (history_file.load, gzip.compress(deep), history_file.HistoryError),
        (saved.load, deep, saved.SnapshotFileError),
        (sample.read, deep, sample.SamplesError),
        (lambda path: list(sample.stream(path)), deep, sample.SamplesError),
        (operations.read, deep * 2, operations.LedgerError),
    ]
    for read, content, error in readers:
        file.write_bytes(content)
        with pytest.raises(error):
            read(file)


@each_depth
def test_a_deep_line_of_a_journal_hides_no_other_line(depth: int, tmp_path: Path) -> None:
    Journal(tmp_path / "journal").open("runner")
    with (tmp_path / "journal").open("ab") as file:
        file.write(b'{"x":%b}\n' % nested(depth))
    assert [opened.role for opened in Journal(tmp_path / "journal").opened()] == ["runner"]
