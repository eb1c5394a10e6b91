"""A corrupt line in the ledger of acknowledged operations is an error, because skipping it could hide a lost write."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.chaos.load.operations import LedgerError, read


def test_corrupt_ledger_line_raises_an_error(tmp_path: Path) -> None:
    ledger = tmp_path / "ledger"
    ledger.write_text('{"key": "a", "acknowledged": true}\n{"key": "b", "ackn{"key": "c", "acknowledged": true}\n\n')
    with pytest.raises(LedgerError, match="line 2 of 3"):
        read(ledger)
