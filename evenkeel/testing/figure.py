"""The figures on which a test asserts after `chaos.measure` or `chaos.load_test`.

A figure only repeats what the checks of the history have decided, so an assertion on its objective can't contradict a
report or `evenkeel report judge`.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple, NoReturn

import pytest

from evenkeel.audit.expect import Expect, NotMeasuredError
from evenkeel.base.result.model import Verdict


class Reading(NamedTuple):
    subject: str  # as in a control's findings
    verdict: Verdict  # not applicable without an objective
    message: str
    value: float | None


@dataclass(frozen=True)
class Figure:
    """A measured number, together with its objective in the policy.

    If the number was measured several times, the worst measurement counts. If a control reads a figure that was not
    measured, the control ends as `unknown`, unless it already has findings. Any other test that reads such a figure
    fails.
    """

    _readings: Sequence[Reading]
    _collector: Expect | None = field(repr=False)
    _worst: Callable[[Sequence[float]], float] = field(default=max, repr=False)

    @property
    def within_objective(self) -> bool:
        """Whether the number meets the policy's objective, taking the error of the measurement into account.

        In a control, this is also True if a waiver accepts the missed objective.
        """
        __tracebackhide__ = True
        failed = [reading for reading in self._readings if reading.verdict == Verdict.FAIL]
        if not all(is_accepted(self._collector, reading.subject) for reading in failed):
            return False
        for reading in self._readings:
            if reading.verdict in (Verdict.UNKNOWN, Verdict.NOT_APPLICABLE):
                not_measured(self._collector, reading.subject, f"has no verdict: {reading.message}")
        return True

    @property
    def value(self) -> float:
        """The measured number, which you can compare with a stricter limit of your own. Durations are in seconds."""
        __tracebackhide__ = True
        values = []
        for reading in self._readings:
            if reading.value is None or reading.verdict == Verdict.UNKNOWN:
                not_measured(self._collector, reading.subject, f"has no value: {reading.message}")
            values.append(reading.value)
        return self._worst(values)

    def __bool__(self) -> NoReturn:
        raise TypeError("a figure is neither true nor false: assert its `within_objective`, or compare its `value`")


@dataclass(frozen=True)
class Named[T]:
    """A descriptor that gives a readable attribute name to a probe, check or figure of run.json.

    For example, with `api_reads = Named(probes, "api-read")`, reading `outcome.api_reads` calls
    `outcome.probes("api-read")`.
    """

    method: Callable[[Any, str], T]
    name: str

    def __get__(self, instance: object, owner: type) -> T:
        __tracebackhide__ = True
        if instance is None:
            raise AttributeError(self.name)
        return self.method(instance, self.name)


def is_accepted(collector: Expect | None, subject: str) -> bool:
    return collector is not None and collector.is_accepted(subject)


def not_measured(collector: Expect | None, subject: str, reason: str = "was not measured") -> NoReturn:
    __tracebackhide__ = True
    if collector is None:
        pytest.fail(f"{subject}: {reason}")
    raise NotMeasuredError(f"{subject}: {reason}")
