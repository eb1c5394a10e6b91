"""Commands that write several reports into one directory keep other files, and leave no contradicting report."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from tests.sources.files import write

pytestmark = pytest.mark.integration

MANIFEST = Path(__file__).parents[2] / "examples" / "tutorial" / "web-fixed.yaml"
POLICY = "environments: {prod: {files: prod}, staging: {files: staging}}"


@pytest.fixture
def repository(tmp_path: Path) -> Path:
    """A Git repository with two environments that pass the audit."""
    manifest = MANIFEST.read_text()
    write(tmp_path, {"evenkeel.yaml": POLICY, "prod/web.yaml": manifest, "staging/web.yaml": manifest})
    git = ["git", "-c", "user.name=Ann", "-c", "user.email=ann@example.com"]
    for command in (["init"], ["add", "."], ["commit", "--message=first"]):
        subprocess.run([*git, *command], cwd=tmp_path, check=True, capture_output=True)
    return tmp_path


def exit_code(repository: Path, command: str) -> int:
    return subprocess.call([sys.executable, "-m", "evenkeel", *command.split()], cwd=repository)


@pytest.mark.parametrize(("options", "name"), [("", "summary.md"), ("--base=HEAD", "changes.md")])
def test_an_audit_replaces_its_own_report_and_no_other_file(repository: Path, options: str, name: str) -> None:
    write(repository, {f"notes/{name}": "mine"})
    assert exit_code(repository, f"audit . --run-dir=notes {options}") == 4
    assert (repository / "notes" / name).read_text() == "mine"
    assert [exit_code(repository, f"audit . --run-dir=out {options}") for _ in range(2)] == [0, 0]


def test_a_run_is_not_replaced_by_its_join(repository: Path) -> None:
    assert exit_code(repository, "audit . --environment=prod --run-dir=out") == 0
    assert exit_code(repository, "report join out --out=out") == 4


def test_an_audit_leaves_no_run_of_an_environment_that_it_did_not_audit(repository: Path) -> None:
    def runs_after(options: str) -> set[str]:
        assert exit_code(repository, f"audit . --run-dir=out {options}") == 0
        return {file.parent.name for file in repository.glob("out/**/junit.xml")}

    assert exit_code(repository, "audit . --environment=prod --run-dir=out/last-week") == 0
    assert runs_after("--environment=prod") == {"out", "last-week"}
    assert runs_after("") == {"prod", "staging", "last-week"}
    write(repository, {"evenkeel.yaml": POLICY.replace("staging:", "test:"), "out/prod/notes.txt": "mine"})
    assert runs_after("") == {"prod", "test", "last-week"}
    assert runs_after("--environment=prod") == {"out", "last-week"}
    assert [file.name for file in repository.glob("out/prod/*")] == ["notes.txt"]
