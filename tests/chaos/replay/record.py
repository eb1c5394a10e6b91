"""Records the run that test_replay.py judges again: `python -m tests.chaos.replay.record`. It needs the lab."""

from __future__ import annotations

import gzip
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from evenkeel.base.result import model
from evenkeel.report import runs

RECORDING = Path(__file__).with_name("recording")
PACKED_RUN = f"{runs.RUN_FILE}.gz"
CONTROLS = ("REC-01", "REC-04", "REC-10")  # a pod, a node and a control-plane node


def record(directory: Path) -> None:
    """Run the controls in `directory`, and keep only their faults: the rest of a run names the machine."""
    options = ["--cluster=lab", "--allow-disruption", "--complete", "--app-rate=10", f"--controls={','.join(CONTROLS)}"]
    subprocess.run([sys.executable, "-m", "evenkeel", "run", *options, f"--run-dir={directory}"], check=False)
    live = runs.read_run(directory / runs.RUN_FILE)
    run = model.Run(id="recording", state=live.state, started=live.started, experiments=live.experiments)
    shutil.rmtree(RECORDING, ignore_errors=True)
    RECORDING.mkdir()
    (RECORDING / PACKED_RUN).write_bytes(gzip.compress(model.encode(run)))
    for name in runs.sample_files(run, directory):
        shutil.copyfile(directory / name, RECORDING / name)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        record(Path(temporary))
