"""Basic types shared by all parts of run.json."""

from __future__ import annotations

from enum import StrEnum
from typing import Annotated

from msgspec import Meta

Timestamp = Annotated[
    str,
    Meta(
        pattern=r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,9})?(Z|\+00:00)$",
        description="ISO 8601, UTC",
        examples=["2026-01-31T09:30:00.000Z"],
    ),
]
Seconds = Annotated[float, Meta(description="seconds")]
EnvironmentName = Annotated[str, Meta(description="its entry in the run's `environments`, if there are several")]
ReportOnly = Annotated[bool, Meta(description="true: its environment does not gate, so it decides no verdict")]


class Verdict(StrEnum):
    """The result of a control, experiment, target or run. What could not be evaluated is never `pass`."""

    PASS = "pass"
    FAIL = "fail"
    UNKNOWN = "unknown"
    WAIVED = "waived"
    ADVICE = "advice"
    NOT_APPLICABLE = "not-applicable"
