"""A step from `--base` to `--peak` for `--hold` seconds, and back."""

from __future__ import annotations

from loadtests.rate import RateShape


class Step(RateShape):
    """A load shape whose request rate jumps to the peak and back."""

    def hold_rate(self, t: float) -> float:
        return self.options.peak
