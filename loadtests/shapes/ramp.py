"""A linear ramp from `--base` to `--peak` over `--hold` seconds."""

from __future__ import annotations

from loadtests.rate import RateShape


class Ramp(RateShape):
    """A load shape whose request rate rises linearly."""

    def hold_rate(self, t: float) -> float:
        options = self.options
        return options.base + (options.peak - options.base) * t / options.hold
