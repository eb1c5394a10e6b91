"""A spike to `--peak` for `--spike` seconds, in the middle of `--hold` seconds at `--base`."""

from __future__ import annotations

from loadtests.option import option
from loadtests.rate import RateShape

option("--spike", 5.0, "seconds that the spike lasts")


class Spike(RateShape):
    """A load shape whose request rate has one short peak."""

    def hold_rate(self, t: float) -> float:
        options = self.options
        return options.peak if abs(t - options.hold / 2) <= options.spike / 2 else options.base
