"""docs/reference/python-api.md describes what `evenkeel.testing` exports."""

from __future__ import annotations

from pathlib import Path

from evenkeel import testing
from evenkeel.testing import reference

DOCUMENT = Path(__file__).parents[2] / "docs" / "reference" / "python-api.md"


def test_the_page_is_what_the_code_generates() -> None:
    assert DOCUMENT.read_text() == reference.markdown(), (
        "run: python -m evenkeel.testing.reference > docs/reference/python-api.md"
    )


def test_type_checkers_see_the_names_that_can_be_imported() -> None:
    assert sorted(testing.__all__) == sorted(testing.MODULES)
