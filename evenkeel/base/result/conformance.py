"""The result of a conformance run, as it stands in conformance.json and under `conformance` in run.json."""

from __future__ import annotations

from enum import StrEnum
from typing import Annotated, Literal

from msgspec import Meta, Struct

from evenkeel.base.result.base_types import Timestamp


class Result(StrEnum):
    """Whether a cluster conforms. It is `incomplete` if nothing failed, but not everything was shown to pass."""

    CONFORMANT = "conformant"
    NOT_CONFORMANT = "not conformant"
    INCOMPLETE = "incomplete"


class Status(StrEnum):
    """The result of one test. `provider` means that a provider hides what it tests, and is responsible for it."""

    PASSED = "passed"
    FAILED = "failed"
    INCOMPLETE = "incomplete"
    PROVIDER = "provider"


class ConformanceFigure(Struct, kw_only=True, frozen=True, omit_defaults=True):
    """A number that a test compares with a limit."""

    name: Annotated[str, Meta(examples=["outage_s"])]
    measured: Annotated[float | None, Meta(description="null: not measured, or `timed_out`")]
    limit: Annotated[float, Meta(description="the limit in this run; the highest allowed value")]
    is_minimum: Annotated[bool, Meta(description="true: the limit is the lowest allowed value instead")] = False
    timed_out: Annotated[bool, Meta(description="true: what it waited for did not happen within the limit")] = False


class ConformanceTest(Struct, kw_only=True, frozen=True):
    """One test of the core."""

    id: Annotated[str, Meta(examples=["REC-101"])]
    group: str
    requirement: str
    status: Status
    reason: Annotated[str, Meta(description="why it did not pass")] = ""
    figures: list[ConformanceFigure] = []
    bears_on: Annotated[list[str], Meta(description="clauses for which it is evidence; no claim of compliance")] = []


class Conformance(Struct, kw_only=True, frozen=True):
    """Whether a cluster conforms to one version of the core, and how to check that."""

    schema: Literal["evenkeel.conformance/v1"] = "evenkeel.conformance/v1"
    core: Annotated[str, Meta(examples=["HA core"])]
    version: int
    result: Result
    deviations: Annotated[
        list[str], Meta(description="how the run was looser than the core; with any, the result is not the core's")
    ] = []
    problems: Annotated[list[str], Meta(description="what went wrong outside the tests")] = []
    started: Timestamp
    cluster: str
    versions: Annotated[dict[str, str], Meta(description="of Evenkeel, Kubernetes and the tools, by name")]
    application: Annotated[str, Meta(description="as named by `--app`; empty: the reference application")] = ""
    command: Annotated[str, Meta(description="the command that reproduces the run, without secrets")]
    tests: list[ConformanceTest]

    def with_status(self, status: Status) -> list[ConformanceTest]:
        return [test for test in self.tests if test.status is status]
