"""The figures on which a test asserts after `chaos.measure` or `chaos.load_test`.

A figure only repeats what the checks of the history have decided, so an assertion on its objective can't contradict a
report or `evenkeel report judge`.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any, Generic, NamedTuple, NoReturn, TypeVar

import pytest

from evenkeel.audit.expect import Expect, NotMeasuredError
from evenkeel.base.result.model import Verdict

T = TypeVar("T")


class Reading(NamedTuple):
    """One judged measurement."""

    subject: str  # as in a control's findings
    verdict: Verdict  # not applicable without an objective
    message: str
    value: float | None


@dataclass(frozen=True)
class Figure:
    """A measured number with its objective in the policy. If it was measured several times, the worst counts.

    Reading a figure that was not measured ends a control as `unknown`, unless it has findings. Any other test fails.
    """

    _readings: Sequence[Reading]
    _collector: Expect | None = field(repr=False)
    _worst: Callable[[Sequence[float]], float] = field(default=max, repr=False)

    @property
    def within_objective(self) -> bool:
        """Whether the policy allows it, given the error of the measurement. In a control, a waiver may do so."""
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
        """The number, for a stricter limit of your own. Durations are in seconds."""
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
class Named(Generic[T]):
    """A read-only attribute that calls a method of its object with the name of a check or figure in run.json."""

    method: Callable[[Any, str], T]
    name: str

    def __get__(self, instance: object, owner: type) -> T:
        __tracebackhide__ = True
        if instance is None:
            raise AttributeError(self.name)
        return self.method(instance, self.name)


def is_accepted(collector: Expect | None, subject: str) -> bool:
    """Return whether the test is a control whose findings on `subject` are all waived."""
    return collector is not None and collector.is_accepted(subject)


def not_measured(collector: Expect | None, subject: str, reason: str = "was not measured") -> NoReturn:
    """End a control so that it can't pass, or fail any other test."""
    __tracebackhide__ = True
    if collector is None:
        pytest.fail(f"{subject}: {reason}")
    raise NotMeasuredError(f"{subject}: {reason}")
