"""Every command finds a provider that another distribution registers in an entry point."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.integration


MODULE = '''
"""Clusters of a cloud of our own."""
from contextlib import contextmanager
from types import SimpleNamespace

import typer

from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.provider import Provider


@contextmanager
def create(timings, keep, log):
    raise ClusterError(f"our cloud has no machines left for {timings} timings")
    yield


CLUSTER = SimpleNamespace(disposable=False)
PROVIDER = Provider(description="our cloud", open=lambda *_: CLUSTER, profile="managed", provision=create)

app = typer.Typer(help="Manage our cloud.")


@app.command()
def regions():
    typer.echo("north")
'''
ENTRY_POINTS = """
[evenkeel.providers]
ours = our_cloud:PROVIDER

[evenkeel.commands]
ours = our_cloud:app
"""


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """Return a directory in which the distribution `our-cloud` is installed."""
    (tmp_path / "our_cloud.py").write_text(MODULE)
    metadata = tmp_path / "our_cloud-1.0.dist-info"
    metadata.mkdir()
    (metadata / "METADATA").write_text("Metadata-Version: 2.1\nName: our-cloud\nVersion: 1.0\n")
    (metadata / "entry_points.txt").write_text(ENTRY_POINTS)
    return tmp_path


def python(folder: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    environment = os.environ | {"COLUMNS": "200", "PYTHONPATH": str(folder)}
    return subprocess.run([sys.executable, *arguments], env=environment, capture_output=True, text=True, check=False)


def evenkeel(folder: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    return python(folder, "-m", "evenkeel", *arguments)


@pytest.mark.parametrize("command", [("run",), ("audit",), ("prove",), ("cluster", "snapshot")])
def test_help_lists_the_provider(folder: Path, command: tuple[str, ...]) -> None:
    assert "kubeconfig, lab, ours" in evenkeel(folder, *command, "--help").stdout


def test_run_provisions_a_cluster_with_the_provider(folder: Path) -> None:
    result = evenkeel(folder, "run", "--cluster=ours", "--context=north")
    assert (result.returncode, result.stderr) == (1, "ERROR: our cloud has no machines left for fast timings\n")


def test_provider_sets_the_default_profile(folder: Path) -> None:
    code = "from evenkeel.chaos.context.settings import Settings; print(Settings(cluster='ours').load_profile().name)"
    assert python(folder, "-c", code).stdout == "managed\n"


def test_provider_commands_are_listed_and_run(folder: Path) -> None:
    assert "Manage our cloud." in evenkeel(folder, "--help").stdout
    assert evenkeel(folder, "ours", "regions").stdout == "north\n"


def test_the_engine_works_without_any_entry_point(tmp_path: Path) -> None:
    code = """
import importlib.metadata, sys
importlib.metadata.entry_points = lambda **_: ()
sys.modules["evenkeel.lab"] = None  # importing it fails
from evenkeel.cli.main import main
main()
"""
    for arguments in (["--help"], ["explain"], ["cluster", "role", "--fault=api"]):
        result = python(tmp_path, "-c", code, *arguments)
        assert result.returncode == 0, result.stderr
