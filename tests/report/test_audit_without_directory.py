"""`evenkeel audit` produces the same run whether or not it writes a run directory."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import msgspec

from evenkeel.base.result.model import Run
from evenkeel.cli.suite_runner import audit

DEPLOYMENT = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: "example.org/web:1.2.3"}]}
"""


def test_an_audit_without_a_run_directory_produces_the_same_run(tmp_path: Path) -> None:
    (tmp_path / "web.yaml").write_text(DEPLOYMENT)
    options = [f"--manifests={tmp_path / 'web.yaml'}", "--controls=APP-01,APP-02", "--strict-verdicts"]
    on_disk = audit(options, tmp_path / "run")
    in_memory = audit(options)
    assert on_disk.exit_code == in_memory.exit_code == 1
    assert without_times(on_disk.run) == without_times(in_memory.run)
    assert in_memory.run is not None
    assert in_memory.run.strict
    assert {c.id for c in in_memory.run.controls} == {"APP-01", "APP-02"}


def test_invalid_options_produce_no_run(tmp_path: Path) -> None:
    assert audit([f"--manifests={tmp_path / 'nothing.yaml'}"]).run is None


def without_times(run: Run | None) -> Any:
    def strip(part: Any) -> Any:
        if isinstance(part, dict):
            return {k: strip(v) for k, v in part.items() if k not in ("id", "started", "finished", "duration_s")} | (
                {"control": part["id"]} if "verdict" in part and "id" in part else {}
            )
        return [strip(value) for value in part] if isinstance(part, list) else part

    return strip(msgspec.to_builtins(run))
