"""The base class of load shapes in requests per second. The number of users follows from `--per-user`."""

from __future__ import annotations

import math
from typing import Any

from locust import LoadTestShape

from loadtests.option import option

option("--base", 20.0, "requests per second before and after the peak")
option("--peak", 100.0, "requests per second at the peak")
option("--warm", 10.0, "seconds of warm-up at the base rate")
option("--hold", 60.0, "seconds of the shape's main period")
option("--cool", 10.0, "seconds of cooldown at the base rate")


class RateShape(LoadTestShape):
    """A shape with the base rate for `--warm` seconds, `hold_rate` for `--hold`, and the base rate for `--cool`."""

    abstract = True

    @property
    def options(self) -> Any:
        """Return Locust's parsed command-line options."""
        return self.runner.environment.parsed_options

    def hold_rate(self, t: float) -> float:
        """Return the requests per second at `t` seconds into the `--hold` period."""
        raise NotImplementedError

    def rate(self, t: float) -> float:
        """Return the requests per second at `t` seconds after the start."""
        t -= self.options.warm
        return self.hold_rate(t) if 0 <= t < self.options.hold else self.options.base

    def tick(self) -> tuple[int, float] | None:
        """Return the number of users and the spawn rate for Locust, or None to end the test."""
        options = self.options
        t = self.get_run_time()
        if t >= options.warm + options.hold + options.cool:
            return None
        users = math.ceil(self.rate(t) / options.per_user)
        return users, max(users, 100)
