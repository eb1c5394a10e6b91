"""The `upgrade` cells predict what the real Karpenter did. benchmarks/oracle/karpenter makes the recordings."""

from __future__ import annotations

from pathlib import Path

import pytest

from benchmarks.oracle import recording
from benchmarks.oracle.karpenter import comparison
from benchmarks.oracle.karpenter.recording import Rotation

RECORDINGS = sorted(Path(__file__).with_name("recorded_rotations").glob(f"*{recording.SUFFIX}"))


@pytest.mark.parametrize("path", RECORDINGS, ids=lambda path: path.name)
def test_no_cell_is_contradicted(path: Path) -> None:
    cells = [cell for cell in comparison.compare(recording.load_as(path, Rotation)) if cell.is_tested]
    wrong = [cell for cell in cells if cell.is_disagreement]
    assert not wrong, "\n".join(map(comparison.describe, wrong))
    assert any(not cell.estimate.possible for cell in cells), "a model that is never certain would pass too"
