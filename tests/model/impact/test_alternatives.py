"""Several simulations of one disruption are combined into their worst case."""

from __future__ import annotations

from itertools import permutations

import pytest

from evenkeel.base.result.matrix import Effect
from evenkeel.model.impact.assessment import Impact, combine_alternatives
from evenkeel.model.impact.estimate import Estimate


@pytest.mark.parametrize("durations_s", list(permutations([3.0, 60.0])))
def test_the_longest_outage_counts_whichever_simulation_had_it(durations_s: tuple[float, ...]) -> None:
    outages = [Estimate(Effect.OUT, duration_s, failed_fraction=1.0) for duration_s in durations_s]
    combined = combine_alternatives([{"web": Impact(outage, outage)} for outage in outages])
    assert combined["web"].overall.duration_s == 60
