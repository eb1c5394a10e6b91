"""The tutorial on kind, followed with the released wheel. This runs before the shared cluster is created."""

from __future__ import annotations

import os
import shlex
import subprocess
from pathlib import Path

import pytest
from uv import find_uv_bin

from evenkeel.artifacts import renderers
from evenkeel.base.result import model
from evenkeel.base.result.plan import WeaknessKind
from tests import programs
from tests.documentation import tutorial
from tests.packaging.wheels import build_wheel, check_output, user_environment

pytestmark = pytest.mark.kind

COMPILERS = ("cc", "gcc", "clang", "go", "zig")


@pytest.fixture
def environment(tmp_path_factory: pytest.TempPathFactory) -> dict[str, str]:
    """The variables of a user who has the released wheel and Helm, an empty cache, and no working compiler."""
    wheel = build_wheel(tmp_path_factory.mktemp("source"), EVENKEEL_BUILD_PROBER="1")
    home = tmp_path_factory.mktemp("home")
    check_output(find_uv_bin(), "venv", "venv", cwd=home)
    commands = home / "venv" / "bin"
    for compiler in COMPILERS:
        (commands / compiler).symlink_to("/bin/false")
    helm = Path(programs.conda_program("helm", renderers.PACKAGES["helm"]).path)
    variables = {
        "PATH": os.pathsep.join([str(commands), os.environ["PATH"], str(helm.parent)]),
        "EVENKEEL_CACHE": str(home / "cache"),
        "EVENKEEL_STATE": str(home / "state"),
    }
    check_output(
        find_uv_bin(), "pip", "install", "--no-cache", "--python", commands / "python", wheel, cwd=home, **variables
    )
    return user_environment() | variables


def test_the_tutorial_leads_from_a_weakness_to_a_green_run(environment: dict[str, str], tmp_path: Path) -> None:
    for step in tutorial.steps("first-weakness.md"):
        if isinstance(step, tutorial.File):
            step.save(tmp_path)
            continue
        exit_code = subprocess.call(shlex.split(step.line), cwd=tmp_path, env=environment)
        assert f"exit code {exit_code}" == step.outcome, step.line

    before = model.decode((tmp_path / "before" / "run.json").read_bytes())
    assert before.plan
    assert [weakness.kind for weakness in before.plan.weaknesses] == [WeaknessKind.READY_TOO_EARLY]
    assert not list(Path(environment["EVENKEEL_CACHE"]).rglob("prober.*")), "the prober was compiled"
