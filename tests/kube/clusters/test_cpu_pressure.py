"""Reading the kernel's CPU pressure stall information."""

from __future__ import annotations

from pathlib import Path

from evenkeel.kube.clusters.pressure import waited_s

PRESSURE_FILE = """some avg10=72.17 avg60=67.03 avg300=68.71 total=22948149828
full avg10=0.00 avg60=0.00 avg300=0.00 total=7
"""


def test_stall_time_is_converted_from_microseconds_to_seconds(tmp_path: Path) -> None:
    (tmp_path / "cpu").write_text(PRESSURE_FILE)
    assert waited_s(tmp_path / "cpu") == 22948.149828


def test_missing_or_empty_pressure_file_gives_none(tmp_path: Path) -> None:
    assert waited_s(tmp_path / "cpu") is None
    (tmp_path / "cpu").write_text("")
    assert waited_s(tmp_path / "cpu") is None
