"""What could not be evaluated in the base is not new in a change."""

from __future__ import annotations

from evenkeel.audit.regressions.gaps import split_by_age
from evenkeel.base.result.coverage import CoverageGap


def test_an_error_that_lists_the_same_things_in_another_order_is_not_new() -> None:
    old, reordered, other = (
        [CoverageGap(name="chart web", reason=f"helm failed: properties {names} not allowed")]
        for names in ("'a', 'b'", "'b', 'a'", "'a', 'c'")
    )
    assert split_by_age(old, reordered) == ([], reordered)
    assert split_by_age(old, other) == (other, [])
