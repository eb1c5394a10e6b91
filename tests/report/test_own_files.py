"""Evenkeel replaces and deletes its own files, and leaves every other file with its content and its mode."""

import shutil

import pytest
from msgspec.structs import replace
from typer.testing import CliRunner

from evenkeel.base.result.model import Origin, State
from evenkeel.base.result.plan import PlanResult
from evenkeel.cli.report import app
from evenkeel.kube.snapshot import manifests, saved
from evenkeel.report import formats, runs
from evenkeel.report.writer import RunWriter
from tests.report import example_plan
from tests.report.example_run import example
from tests.sources.files import write

ALL = formats.FORMATS | formats.EXPORT_FORMATS
NAMES = {output.name: name for name, kind in ALL.items() for output in kind.outputs if "*" not in output.name}


def report(*arguments):
    return CliRunner().invoke(app, list(map(str, arguments))).exit_code


def files_in(directory):
    return {str(file.relative_to(directory)) for file in directory.rglob("*") if file.is_file()}


def finish(directory, run=None):
    writer = RunWriter(directory, Origin())
    writer.run = run or writer.run
    writer.mark_as_latest()
    writer.finish(State.FINISHED, 0)
    assert writer.errors == []
    return writer.run


@pytest.fixture
def run(tmp_path):
    finish(tmp_path / "run", example())
    return tmp_path / "run"


def test_every_format_can_be_written_again_even_into_a_copy(run, tmp_path):
    assert report("show", run, "-o", ",".join(ALL), "--out", tmp_path / "site") == 0
    shutil.copytree(tmp_path / "site", tmp_path / "copy")
    assert report("show", run, "-o", ",".join(ALL), "--out", tmp_path / "copy") == 0


@pytest.mark.parametrize("name", NAMES)
def test_a_report_is_refused_before_anything_is_written(run, tmp_path, name):
    site = write(tmp_path / "site", {name: "mine"}).root
    assert report("show", run, "-o", ",".join(ALL), "--out", site) == 4
    assert (files_in(site), (site / name).read_text()) == ({name}, "mine")


def test_a_shared_report_changes_no_other_mode(run, tmp_path):
    site = write(tmp_path / "site", {"faults/private.svg": "<svg/>"}).root
    modes = {site: 0o710, site / "faults": 0o700, site / "faults/private.svg": 0o600}
    for path, mode in modes.items():
        path.chmod(mode)
    assert report("show", run, "-o", "svg", "--out", site) == 0
    assert {path: path.stat().st_mode & 0o777 for path in modes} == modes


def test_a_replaced_run_leaves_only_the_files_of_others(run, tmp_path):
    assert report("show", run, "-o", ",".join(ALL)) == 0
    shutil.copy(run / "results.csv", run / "monday.csv")
    write(run, {"openreports.yaml": "mine"})
    finish(run)
    finish(tmp_path / "fresh")
    assert files_in(run) - files_in(tmp_path / "fresh") == {"monday.csv", "openreports.yaml"}


def test_a_run_that_is_killed_has_no_report_of_the_run_before(run):
    writer = RunWriter(run, Origin())
    writer.save()
    writer.mark_as_latest()
    assert files_in(run) == {runs.RUN_FILE}


def test_a_truncated_run_is_replaced(run):
    (run / runs.RUN_FILE).write_bytes((run / runs.RUN_FILE).read_bytes()[:200])
    assert finish(run).id == runs.read_run(run / runs.RUN_FILE).id


@pytest.mark.parametrize("target", ["run/summary.md", "missing"])
def test_a_link_is_not_replaced(run, tmp_path, target):
    (tmp_path / "summary.md").symlink_to(target)
    with pytest.raises(FileExistsError):
        finish(tmp_path)


def test_a_file_put_into_a_run_is_not_taken_for_its_report(run, tmp_path):
    write(run, {"summary.md": "mine"})
    finish(tmp_path / "part")
    assert report("show", run, "-o", "markdown") == report("join", tmp_path / "part", "--out", run) == 4
    assert (run / "summary.md").read_text() == "mine"


def test_the_page_of_a_history_replaces_only_such_a_page(run, tmp_path):
    assert [report("history", run, "--out", tmp_path / "history.html") for _ in range(2)] == [0, 0]
    assert [report("history", run, "--out", run / name) for name in ("run.json", "report.html")] == [4, 4]


def test_a_snapshot_replaces_only_a_snapshot_and_keeps_a_link_to_it(tmp_path):
    write(tmp_path, {"notes": "mine", "empty": ""})
    (tmp_path / "link").symlink_to("empty")
    with pytest.raises(FileExistsError):
        saved.save(manifests.read([]), tmp_path / "notes")
    for name in ("empty", "empty", "link"):
        saved.save(manifests.read([]), tmp_path / name)
    assert (tmp_path / "link").is_symlink()


def test_a_link_named_latest_that_leads_to_no_run_stays(tmp_path):
    (tmp_path / "latest").symlink_to("v2")
    runs.update_latest_link(runs.new_run_directory(tmp_path))
    assert str((tmp_path / "latest").readlink()) == "v2"


def with_tests(**tests):
    weaknesses = [replace(example_plan.CUT, test_file=f"tests/{name}.py", test=text) for name, text in tests.items()]
    return replace(example(), plan=PlanResult(weaknesses=weaknesses))


def test_a_generated_test_is_replaced_or_deleted_unless_it_was_edited(tmp_path):
    finish(tmp_path, with_tests(again="1", fixed="1", edited="1", edited_and_fixed="1"))
    write(tmp_path, {"tests/edited.py": "1 # mine", "tests/edited_and_fixed.py": "mine"})
    later = finish(tmp_path, with_tests(again="2", edited="2"))
    left = {file.stem: file.read_text() for file in tmp_path.glob("tests/*")}
    assert left == {"again": "2", "edited": "1 # mine", "edited_and_fixed": "mine"}
    assert [note.split()[0] for note in later.plan.notes] == ["tests/edited.py"]


def test_a_run_of_the_generated_tests_does_not_delete_them(tmp_path):
    finish(tmp_path, with_tests(test_web="1"))
    finish(tmp_path, replace(example(), plan=None))
    assert (tmp_path / "tests/test_web.py").exists()
