"""A disk that fills up during a run prevents the report but does not stop the run."""

from __future__ import annotations

import json
from pathlib import Path

from tests.cli.scheduled import small_disk
from tests.cli.scheduled.test_adverse_conditions import MANIFESTS, command, last_line


@small_disk.needs_root
def test_verdicts_are_printed_and_the_last_line_reports_the_full_disk(tmp_path: Path) -> None:
    disk, kept = tmp_path / "reports", tmp_path / "kept.json"
    audit = command("audit", MANIFESTS, "--run-dir", disk / "tonight")
    done = small_disk.run("48k", disk, *audit, after=f'cp "{disk}/tonight/run.json" "{kept}"')
    assert done.returncode == 1, "controls failed, and that is worse"
    assert "APP-04" in done.stdout
    assert last_line(done) == f"ERROR: the report could not be written: {disk}/tonight: No space left on device"
    assert json.loads(kept.read_text())["state"] == "running", "whole, as it was when there was still room"
