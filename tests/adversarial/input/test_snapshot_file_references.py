"""Findings reopen a manifest to locate a field. A file path in an untrusted snapshot must never be opened."""

from __future__ import annotations

import json
import os
from pathlib import Path

from tests.adversarial.input.limited_cli import run


def test_file_named_in_a_snapshot_is_not_opened(tmp_path: Path) -> None:
    os.mkfifo(tmp_path / "pipe")  # opening it blocks forever
    labels = {"app": "web"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "web", "image": "web:1"}]}}
    deployment = {
        "metadata": {"name": "web", "namespace": "shop"},
        "spec": {"replicas": 1, "selector": {"matchLabels": labels}, "template": template},
        "file": str(tmp_path / "pipe"),
        "line": 1,
    }
    content = {
        "schema": "evenkeel.snapshot/v1",
        "taken": "2026-01-01T12:00:00Z",
        "objects": {"Deployment.apps": [deployment]},
    }
    (tmp_path / "snapshot.json").write_text(json.dumps(content))
    process = run("audit", "--snapshot", tmp_path / "snapshot.json", "--output", "json", "--controls", "APP-01")
    (control,) = json.loads(process.stdout)["controls"]
    assert control["verdict"] == "fail"
    assert "file" not in control["findings"][0]
