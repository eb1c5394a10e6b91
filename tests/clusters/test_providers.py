"""A new provider is one module: every command then knows it."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

MODULE = '''
"""Clusters of a cloud of our own."""
from contextlib import contextmanager

from evenkeel.clusters.cluster import ClusterError
from evenkeel.clusters.provider import Provider


@contextmanager
def during(timings, keep, say):
    raise ClusterError(f"our cloud has no machines left for {timings} timings")
    yield


PROVIDER = Provider(about="our cloud", open=lambda kubeconfig, context: None, profile="managed", during=during)
'''
PROGRAM = """
import sys
from evenkeel.clusters import providers
providers.__path__.append(sys.argv.pop(1))
from evenkeel.cli.main import main
main()
"""


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    (tmp_path / "ours.py").write_text(MODULE)
    return tmp_path


def evenkeel(folder: Path, *words: str) -> subprocess.CompletedProcess[str]:
    environment = os.environ | {"COLUMNS": "200"}
    command = [sys.executable, "-c", PROGRAM, str(folder), *words]
    return subprocess.run(command, env=environment, capture_output=True, text=True, check=False)


@pytest.mark.parametrize("command", [("run",), ("audit",), ("chaos", "run"), ("load", "run"), ("snapshot", "save")])
def test_help_names_it(folder: Path, command: tuple[str, ...]) -> None:
    assert "kubeconfig or lab or ours" in evenkeel(folder, *command, "--help").stdout


def test_a_run_brings_its_cluster_up(folder: Path) -> None:
    done = evenkeel(folder, "run", "--cluster=ours", "--context=north")
    assert (done.returncode, done.stderr) == (1, "ERROR: our cloud has no machines left for fast timings\n")


def test_its_clusters_are_judged_by_its_profile(folder: Path) -> None:
    code = "from evenkeel.clusters import providers; providers.__path__.append(sys.argv[1])\n"
    code += "from evenkeel.chaos.settings import Settings; print(Settings(cluster='ours').load_profile().name)"
    done = subprocess.run(
        [sys.executable, "-c", f"import sys\n{code}", str(folder)], capture_output=True, text=True, check=True
    )
    assert done.stdout == "managed\n"
