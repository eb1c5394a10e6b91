"""A unit test gets the same result on a machine that has Helm as on a fresh one."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from evenkeel.artifacts import renderers

pytestmark = pytest.mark.integration

TESTS = """
import shutil, pytest
from evenkeel.artifacts import renderers

@pytest.fixture(scope="module")
def found_by_a_fixture():
    return renderers.find("helm")

def test_unit(found_by_a_fixture):
    assert [found_by_a_fixture, renderers.find("kustomize"), shutil.which("kubectl")] == [None] * 3
    assert shutil.which("neighbour")

@pytest.mark.integration
def test_integration():
    assert renderers.find("helm") and renderers.find("kustomize") and shutil.which("kubectl")
"""


def test_only_unit_tests_lack_the_programs_on_the_path_and_in_the_cache(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("EVENKEEL_CACHE", str(tmp_path / "cache"))
    monkeypatch.setenv("PATH", f"{tmp_path / 'bin'}{os.pathsep}{os.environ['PATH']}")
    on_path = [tmp_path / "bin" / name for name in ("helm", "kubectl", "neighbour")]
    for program in (*on_path, renderers.PACKAGES["kustomize"].home / "bin" / "kustomize"):
        program.parent.mkdir(parents=True, exist_ok=True)
        program.touch(mode=0o755)
    (tmp_path / "test_it.py").write_text(TESTS)
    options = ["-p", "tests.conftest", "-p", "no:cacheprovider", "-c", "pyproject.toml", f"--rootdir={tmp_path}"]
    command = [sys.executable, "-m", "pytest", *options, str(tmp_path / "test_it.py")]
    done = subprocess.run(command, cwd=Path(__file__).parents[1], capture_output=True, text=True, check=False)
    assert " 2 passed" in done.stdout, done.stdout + done.stderr
