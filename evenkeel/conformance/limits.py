"""The limits of the core in one run, and the ways in which a policy is looser than the core."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from types import SimpleNamespace

from evenkeel.base.profile import Profile
from evenkeel.base.result import ha_core
from evenkeel.base.wording import did_you_mean


class Limit(float):
    """The highest allowed value of a figure. `figure <= limit` also keeps the figure for the report."""

    measured: float | None = None

    def __ge__(self, figure: float) -> bool:
        self.measured = figure if self.measured is None else max(figure, self.measured)
        return figure <= float(self)


class Limits(SimpleNamespace):
    """The limits of one test, each as an attribute with the name of its figure."""

    def __init__(self, values: Mapping[str, float]) -> None:
        super().__init__({name: Limit(value) for name, value in values.items()})


def in_force(profile: Profile) -> dict[str, Limits]:
    """Return the limits of each test by its id. Raises `ValueError` if the policy names an unknown test or figure."""
    known = [f"{test.id}.{name}" for test in ha_core.TESTS for name in test.limits]
    for key in (f"{test}.{name}" for test, values in profile.conformance.items() for name in values):
        if key not in known:
            raise ValueError(
                f"the policy's conformance.{key} is no limit of the {ha_core.NAME}{did_you_mean(key, known)}; "
                "docs/reference/ha-core.md lists them"
            )
    return {test.id: Limits({**test.limits, **profile.conformance.get(test.id, {})}) for test in ha_core.TESTS}


def looser_settings(profile: Profile) -> Iterator[str]:
    """Describe each setting of the policy that lets a test pass which would fail in the core."""
    for test in ha_core.TESTS:
        for name, value in profile.conformance.get(test.id, {}).items():
            if value > test.limits[name]:
                yield f"conformance.{test.id}.{name} is {value:g}, but the core allows {test.limits[name]:g}"
    if profile.min_replicas < ha_core.MIN_REPLICAS:
        yield f"min_replicas is {profile.min_replicas}, but the core needs {ha_core.MIN_REPLICAS}"
    if profile.etcd.max_applied_lag > ha_core.MAX_ETCD_LAG:
        yield f"etcd.max_applied_lag is {profile.etcd.max_applied_lag}, but the core allows {ha_core.MAX_ETCD_LAG}"
