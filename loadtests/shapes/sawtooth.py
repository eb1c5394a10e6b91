"""A linear rise from `--base` to `--peak` and a sudden drop, repeated `--teeth` times in `--hold` seconds."""

from __future__ import annotations

from loadtests.option import option
from loadtests.rate import RateShape

option("--teeth", 3, "number of rises and drops")


class Sawtooth(RateShape):
    """A load shape whose request rate repeatedly rises linearly and drops at once."""

    def hold_rate(self, t: float) -> float:
        options = self.options
        return options.base + (options.peak - options.base) * (t * options.teeth / options.hold % 1.0)
