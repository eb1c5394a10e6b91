"""Reports reveal a cluster's weaknesses, so only their owner may read a run's files, even with umask 022."""

from __future__ import annotations

import os
import stat
from collections.abc import Iterator
from pathlib import Path

import pytest
from typer.testing import CliRunner

from evenkeel.chaos.clients.prober.config import Config
from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.history.probe import Probe
from evenkeel.cli.report import app
from evenkeel.cli.suite_runner import audit
from evenkeel.kube.snapshot import manifests, saved
from tests.chaos.clients.prober.local_server import LocalServer

MANIFEST = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings, namespace: shop}\n"


@pytest.fixture(autouse=True)
def usual_umask() -> Iterator[None]:
    before = os.umask(0o022)
    yield
    os.umask(before)


def open_to_others(folder: Path) -> list[str]:
    """Return the paths under `folder`, including itself, that grant any permission to group or others."""
    paths = [folder, *folder.rglob("*")]
    return [str(p) for p in paths if not p.is_symlink() and stat.S_IMODE(p.stat().st_mode) & 0o077]


@pytest.fixture
def run(tmp_path: Path) -> Path:
    (tmp_path / "settings.yaml").write_text(MANIFEST)
    audit([f"--manifests={tmp_path / 'settings.yaml'}", "--controls=APP-35"], tmp_path / "run")
    return tmp_path / "run"


def test_run_directory_is_private(run: Path) -> None:
    assert (run / "allure-results").is_dir()
    assert open_to_others(run) == []


def test_samples_file_in_an_existing_directory_is_private(tmp_path: Path) -> None:
    with LocalServer() as server:
        file = tmp_path / "run.samples"
        with Prober(Config(probes=[Probe(name="app", url=server.url)], samples=str(file))):
            assert open_to_others(file) == []


def test_snapshot_that_replaces_a_world_readable_file_is_private(tmp_path: Path) -> None:
    file = tmp_path / "cluster.snapshot.json.gz"
    saved.save(manifests.read([]), file)
    file.chmod(0o644)
    saved.save(manifests.read([]), file)
    assert open_to_others(file) == []


def test_reports_rendered_with_out_are_world_readable(run: Path, tmp_path: Path) -> None:
    result = CliRunner().invoke(
        app, ["show", str(run), "-o", "html,junit,markdown,allure,svg", "--out", str(tmp_path / "public")]
    )
    assert result.exit_code == 0, result.output
    for path in (tmp_path / "public").rglob("*"):
        assert stat.S_IMODE(path.stat().st_mode) == (0o755 if path.is_dir() else 0o644), path
