"""The result of `evenkeel prove`: the tests that ran, the tests that were left out, and the weaknesses found."""

from __future__ import annotations

from enum import StrEnum
from math import inf
from typing import Annotated

from msgspec import Meta, Struct, field

from evenkeel.base.result.base_types import Timestamp, Verdict
from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.services import ServiceResult

ADVICE = "advice"
"""The `accepted_by` of a design choice that harms no request beyond the fault itself."""


class Stage(StrEnum):
    """A fault that has no column in the failure matrix. All but the last three happen to a service's dependency."""

    BLACKHOLE = "silent"  # its packets are dropped, and then its connections are reset
    SLOW = "slow"
    GONE = "gone"  # a pod disappears without closing its connections, and its replacement has another address
    AWAY_AT_START = "away-at-start"  # its Service has no endpoint while a pod of the caller starts
    RESTARTED = "restarted"  # in the place of `gone` for a prerequisite on kind: its container restarts in its pod
    LOST_RESPONSES = "lost-responses"  # it does the work, but the connection dies silently before its response
    CRASH = "crash"  # a container of the service is killed without warning, and restarts in its pod
    PROCESS = "process"  # a child process in a container is killed, as by the OOM killer
    DNS = "dns"  # the pods of the service get no response to their lookups


class PlannedTest(Struct, frozen=True, omit_defaults=True):
    """A cell of the failure matrix, or a further fault on a service or its dependency."""

    service: Annotated[str, Meta(examples=["shop/cart"])]
    scenario: Annotated[Scenario | None, Meta(description="null: it has a `stage`")] = None
    dependency: Annotated[str, Meta(description="what the service calls", examples=["shop/db"])] = ""
    stage: Annotated[Stage | None, Meta(description="what happens to the dependency, or else to the service")] = None
    workload: Annotated[
        str, Meta(description="the one that is hit, if a Service has several", examples=["Deployment shop/cart-canary"])
    ] = ""

    @property
    def kind(self) -> Scenario | Stage:
        """The kind of fault that tests it."""
        return self.scenario or self.stage or Stage.BLACKHOLE

    @property
    def column(self) -> str:
        """The name that selects it in `--scenario`."""
        if self.stage and not self.dependency:
            return self.stage.value
        return "dependency" if self.scenario is None else self.scenario.label

    def __str__(self) -> str:
        workload = f" ({self.workload})" if self.workload else ""
        if self.dependency:
            return f"{self.service} -> {self.dependency} {self.kind}{workload}"
        return f"{self.service} {self.column}{workload}"


class Tested(Struct, kw_only=True, frozen=True):
    """A subject that a fault has tested. Later runs read this to decide what is due."""

    test: PlannedTest = field(name="subject")
    at: Timestamp
    verdict: Verdict
    revision: Annotated[str, Meta(description="a hash of the workloads; the result expires when it changes")]
    experiments: Annotated[tuple[int, ...], Meta(description="the indexes in `experiments` of its faults")] = ()


class Omission(StrEnum):
    """Why a subject was not tested."""

    UNSUPPORTED = "unsupported"  # no fault can test it for this service
    NOT_APPLICABLE = "not-applicable"  # this cluster, or the access to it, does not offer the fault
    REFUSED = "refused"
    NO_TIME = "no-time"  # within the limit that the user has set
    NOT_MEASURED = "not-measured"

    @property
    def prevents_pass(self) -> bool:
        """Whether the run should have tested the subject."""
        return self in (Omission.REFUSED, Omission.NOT_MEASURED)


class Untested(Struct, frozen=True):
    """A subject that no fault of the run has tested."""

    test: PlannedTest = field(name="subject")
    omission: Omission
    reason: str
    experiments: Annotated[tuple[int, ...], Meta(description="the indexes of the faults that tried to test it")] = ()


class Invariant(StrEnum):
    """What must hold for every request and journey in every fault. The order is that of the harm if it does not."""

    INTEGRITY = "integrity"  # what was accepted is still right
    RECOVERY = "recovery"  # everything works again without help
    BOUNDED_WAITING = "bounded-waiting"  # calls end soon after the fault does
    ISOLATION = "isolation"  # only what needs the fault's target is harmed
    AVAILABILITY = "availability"  # outages stay within their limit


class WeaknessKind(StrEnum):
    """The name of a violation or of advice: its cause if the evidence shows one, and otherwise its symptom."""

    NEW_PODS_FAIL = "new-pods-fail"
    READY_TOO_EARLY = "ready-too-early"
    CUT_AT_SHUTDOWN = "cut-at-shutdown"
    KILLED_AT_SHUTDOWN = "killed-at-shutdown"
    STATE_LOST = "state-lost"
    WORK_LOST = "work-lost"
    NO_RECOVERY = "no-recovery"
    MISSING_TIMEOUT = "missing-timeout"
    SLOW_FALLBACK = "slow-fallback"
    COUPLED_READINESS = "coupled-readiness"
    COUPLED_LIVENESS = "coupled-liveness"
    COUPLED_START = "coupled-start"
    RESTARTS = "restarts"
    HIDDEN_DEPENDENCY = "hidden-dependency"
    NOT_ISOLATED = "not-isolated"
    FAILED_REQUESTS = "failed-requests"
    LIMIT_EXCEEDED = "limit-exceeded"


class Weakness(Struct, frozen=True, omit_defaults=True):
    """A defect of a service that a fault has revealed."""

    kind: WeaknessKind
    service: Annotated[str, Meta(examples=["shop/cart"])]
    dependency: Annotated[str, Meta(description="empty: it concerns the service's own pods", examples=["shop/db"])]
    evidence: Annotated[str, Meta(description="what was measured")]
    workload: Annotated[str, Meta(description="the object to change", examples=["Deployment shop/cart"])] = ""
    fault: Annotated[str, Meta(description="what reveals it", examples=["roll out shop/cart"])] = ""
    experiments: Annotated[list[int], Meta(description="the indexes in `experiments` of those that showed it")] = []
    doubt: Annotated[str, Meta(description="why it is not confirmed")] = ""
    accepted_by: Annotated[str, Meta(description="a waiver, the baseline or `advice`, if it fails no run")] = ""
    test_file: Annotated[str, Meta(description="the path of its test, relative to run.json")] = ""
    test: Annotated[str, Meta(description="the content of that file, which fails until the weakness is fixed")] = ""
    outages: Annotated[
        dict[str, float | None],
        Meta(description="for `limit-exceeded`, the seconds in each scenario; null: it did not end"),
    ] = {}
    timeline: Annotated[list[str], Meta(description="what the pods and the calls did in one of its faults")] = []
    output: Annotated[list[str], Meta(description="the new Events and log lines, or the file with them")] = []
    is_incurable: Annotated[bool, Meta(description="no restart cured it, so its fault was not repeated")] = False
    invariant: Annotated[Invariant | None, Meta(description="the one that it violates; null: a design choice")] = None
    shares_service: Annotated[bool, Meta(description="`workload` is one of several behind the Service")] = False
    was_killed: Annotated[bool, Meta(description="its pods had to be killed at the end of their grace period")] = False

    @property
    def culprit(self) -> str:
        """The name by which it is reported: that of the service, or the workload if the service has several."""
        return self.workload if self.shares_service else self.service

    @property
    def is_advice(self) -> bool:
        """Whether it fails no run because it is only a design choice."""
        return self.accepted_by == ADVICE

    @property
    def is_excused(self) -> bool:
        """Whether a waiver or the baseline accepts it."""
        return bool(self.accepted_by) and not self.is_advice

    def outage_s(self, scenario: str) -> float:
        """Return the length of its outage in a scenario: 0 without one, and infinite if that did not end by itself."""
        seconds = self.outages.get(scenario, 0.0)
        return inf if seconds is None else seconds

    @property
    def key(self) -> tuple[WeaknessKind, str, str]:
        """What identifies it across faults and runs."""
        return self.kind, self.service, self.dependency


class PlanResult(Struct, kw_only=True, frozen=True):
    """The outcome of a planned run."""

    tested: list[Tested] = []
    untested: list[Untested] = []
    gaps: Annotated[list[str], Meta(description="the autoscalers and objectives that were not tested, and why")] = []
    services: list[ServiceResult] = []
    weaknesses: Annotated[list[Weakness], Meta(description="those that are confirmed, normally by a second fault")] = []
    unconfirmed: Annotated[list[Weakness], Meta(description="those that were seen once")] = []
    notes: Annotated[list[str], Meta(description="limits of the run, and estimates that were wrong")] = []
    left_broken: Annotated[list[str], Meta(description="those of the notes that say what could not be repaired")] = []

    @property
    def complete(self) -> bool:
        """Whether nothing was left out that the run should have tested, and nothing was left open or broken."""
        is_missing = any(skipped.omission.prevents_pass for skipped in self.untested)
        return not is_missing and not self.unconfirmed and not self.left_broken
