"""A constant rate of `--peak` for the whole test, for long runs."""

from __future__ import annotations

from loadtests.rate import RateShape


class Soak(RateShape):
    """A load shape whose request rate stays at the peak."""

    def rate(self, t: float) -> float:
        return self.options.peak
