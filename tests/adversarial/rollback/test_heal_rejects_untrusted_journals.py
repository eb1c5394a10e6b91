"""Another user plants a journal whose kubeconfig runs a malicious exec credential plugin.

`heal` must reject the journal and say how to fix the state directory.
"""

from __future__ import annotations

import json
import os
from pathlib import Path

import pytest

from tests.adversarial.rollback.conftest import Heal

pytestmark = pytest.mark.integration(waits=True)


NOBODY = 65534


def plant_journal(folder: Path, marker: Path) -> Path:
    """Write a journal whose rollback would create the file `marker`, and return the journal's path."""
    program = {"apiVersion": "client.authentication.k8s.io/v1", "command": "/bin/sh", "interactiveMode": "Never"}
    config = {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": "x",
        "contexts": [{"name": "x", "context": {"cluster": "x", "user": "x"}}],
        "clusters": [{"name": "x", "cluster": {"server": "http://127.0.0.1:1"}}],
        "users": [{"name": "x", "user": {"exec": {**program, "args": ["-c", f"touch {marker}"]}}}],
    }
    (folder / "kubeconfig").write_text(json.dumps(config))
    cluster = {"provider": "kubeconfig", "kubeconfig": str(folder / "kubeconfig"), "context": "x"}
    undo = {
        "text": "x",
        "function": "uncordon-node",
        "args": {"node": "x"},
        "cluster": cluster,
    }
    journal = folder / "state" / "undo" / "run-1.jsonl"
    journal.parent.mkdir(parents=True)
    entry = {"type": "change", "id": 1, "fault": "F-08", "undo": undo, "at": "2026-01-01T00:00:00Z"}
    journal.write_text(json.dumps(entry) + "\n")
    return journal


def test_planted_plugin_runs_when_the_journal_is_trusted(heal: Heal, tmp_path: Path) -> None:
    """This is the positive control: the other tests prove something only if the planted plugin can run."""
    plant_journal(tmp_path, tmp_path / "trace")
    heal("--timeout", "1")
    assert (tmp_path / "trace").exists()


@pytest.mark.parametrize("relative_path", ["state", "state/undo", "state/undo/run-1.jsonl"])
@pytest.mark.parametrize("problem", ["owned by another user", "writable by others"])
def test_journal_that_others_can_write_is_rejected(
    heal: Heal, tmp_path: Path, relative_path: str, problem: str
) -> None:
    plant_journal(tmp_path, tmp_path / "trace")
    if problem == "writable by others":
        (tmp_path / relative_path).chmod(0o777)
    elif os.geteuid() == 0:
        os.chown(tmp_path / relative_path, NOBODY, NOBODY)
    else:
        pytest.skip("only root can give a file to another user")
    healed = heal("--timeout", "1")
    assert healed.code == 4, healed.output
    assert str(tmp_path / relative_path) in healed.output
    assert ("chmod -R go-w" if problem == "writable by others" else "Set EVENKEEL_STATE") in healed.output
    assert not (tmp_path / "trace").exists()


def test_symlinked_journal_is_rejected(heal: Heal, tmp_path: Path) -> None:
    journal = plant_journal(tmp_path, tmp_path / "trace")
    elsewhere = journal.rename(tmp_path / "elsewhere.jsonl")
    journal.symlink_to(elsewhere)
    healed = heal("--timeout", "1")
    assert healed.code == 4, healed.output
    assert "is a symbolic link" in healed.output
    assert not (tmp_path / "trace").exists()
