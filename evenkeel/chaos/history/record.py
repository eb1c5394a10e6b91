"""The frozen record of a finished experiment: everything that its verdict depends on, as plain data."""

from __future__ import annotations

from enum import StrEnum
from typing import NamedTuple

import msgspec

from evenkeel.base.result.dependency_outcomes import DependencyOutcome
from evenkeel.chaos.result import Check, RequestResult, Verdict


class Decision(NamedTuple):
    verdict: Verdict
    reason: str


class Stop(msgspec.Struct, frozen=True, kw_only=True):
    message: str
    met: bool  # False: it could not be evaluated
    since_injection_s: float | None  # None: it triggered before the injection


class Influence(StrEnum):
    """How much a change by somebody else can affect an experiment. Each level includes the ones listed before it."""

    DELAYS = "delays"  # it may delay the recovery of the pods, but failed requests count as usual
    DISTURBS = "disturbs"  # it may explain any failure, but a pass counts
    INVALIDATES = "invalidates"  # the fault or its victim is no longer the one that was to be tested


class Interference(msgspec.Struct, frozen=True):
    """A change by somebody else during an experiment."""

    text: str  # with the object, the field and the field manager
    influence: Influence
    reference: str = msgspec.field(default="", name="subject")  # the object that was edited: "Deployment shop/web"


class SetAside(msgspec.Struct, frozen=True):
    """Why `evenkeel prove` does not count the result of one of its faults against the application."""

    reason: str
    is_repeated: bool  # another fault takes its place
    is_overload: bool = False


class Assertions(msgspec.Struct, frozen=True):
    """The outcome of the tests that relied on a block, and the calls of their clients during its fault."""

    outcome: Decision
    calls: int
    failed: int


class ExperimentRecord(msgspec.Struct, frozen=True, kw_only=True):
    """What happened in one attempt at an experiment. The defaults describe one in which nothing happened."""

    not_applicable: str = ""  # why this cluster cannot have the fault
    refusals: tuple[str, ...] = ()  # why it was not started
    problems: tuple[str, ...] = ()  # reasons why it can't pass, in order of occurrence
    injected: bool = False  # the injection began
    proven: bool = False  # the evidence showed the fault
    healthy: bool = False  # the cluster was seen healthy again
    awaited_health: bool = True  # False: that is left to an enclosing block, or to a load test
    interrupted: bool = False  # by a signal, so nobody waited for the recovery
    lost_access: bool = False  # the credentials failed for a while after the injection
    hit_unprobed: bool = False  # the fault hit the applications under test, and one of them was not probed
    unmeasured: tuple[str, ...] = ()  # the applications that must survive, and that no client measured
    starvation: str = (
        ""  # how other work starved the nodes' machine; `request_results` and `checks` already allow for it
    )
    needs_limit: bool = True  # False where a test's own assertions judge the outages
    interference: tuple[Interference, ...] = ()
    stop: Stop | None = None
    request_results: tuple[RequestResult, ...] = msgspec.field(default=(), name="targets")
    checks: tuple[Check, ...] = ()
    dependencies: tuple[DependencyOutcome, ...] = ()
    audit: Check | None = None  # the comparison of the audits before and after the fault, if they ran
    assertions: Assertions | None = None

    # What a plan knows about its fault.
    inner: tuple[ExperimentRecord, ...] = ()  # the blocks within this one
    weaknesses: tuple[Check, ...] = ()  # each is `fail` if confirmed, `waived` if accepted, and otherwise `unknown`
    has_explained_outages: bool = False  # the application's outages count through those weaknesses
    has_explained_health: bool = False  # the pods that stayed unhealthy count through those weaknesses
    set_aside: SetAside | None = None
