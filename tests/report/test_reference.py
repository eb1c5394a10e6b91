"""docs/reference/run-json.md is up to date with the result model."""

from __future__ import annotations

from pathlib import Path

from evenkeel.base.result.model import Verdict
from evenkeel.report import reference

DOCUMENT = Path(__file__).parents[2] / "docs" / "reference" / "run-json.md"


def test_the_document_is_what_the_model_generates() -> None:
    assert DOCUMENT.read_text() == reference.markdown(), (
        "run: python -m evenkeel.report.reference > docs/reference/run-json.md"
    )


def test_every_verdict_is_documented() -> None:
    assert all(f"`{verdict.value}`" in reference.markdown() for verdict in Verdict)
