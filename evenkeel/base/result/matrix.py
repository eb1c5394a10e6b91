"""The failure matrix in run.json: the impact of each scenario on each service."""

from __future__ import annotations

from enum import StrEnum
from math import inf
from typing import Annotated, Any, NamedTuple, Self

from msgspec import Meta, Struct, field
from msgspec.structs import replace

from evenkeel.base.result.base_types import EnvironmentName, ReportOnly, Seconds
from evenkeel.base.result.cause_codes import TERMINATION_RACES, CauseCode
from evenkeel.base.result.reasons import ReasonCode, ReasonCodeField

MATRIX_CONTROL = "APP-36"
"""The id of the control through which the failure matrix counts for the verdict of a run."""
SINGLE_NODE_CONTROL = "SYS-19"
"""The id of the control that reports a cluster whose pods all run on one node."""
STANDARD_TIER = "standard"
"""The tier of every service that no other tier of the policy matches."""


class ScenarioTraits(NamedTuple):
    """How reports speak of a scenario, and what all commands need to know about it."""

    title: str  # above its column
    condition: str  # after "if"
    separate_event: str = ""  # its noun if each service has its own worst case, so that they need not be down together
    maintenance: str = ""  # its noun if it is planned, and can therefore be blocked
    headline_rank: int = 100  # of two equal impacts, the headline names the one with the lower rank
    hits_one_workload: bool = False  # and no node
    may_affect_api: bool = False  # `impact.control_plane` estimates it


class Scenario(StrEnum):
    """A disruption: an unplanned failure or planned maintenance."""

    traits: ScenarioTraits

    # The order is that of the columns. Each scenario that is simulated has a module in `simulation/scenarios/`.
    POD = (
        "pod",
        ScenarioTraits(
            "pod dies",
            "a pod dies",
            separate_event="the failure of a pod",
            headline_rank=2,
            hits_one_workload=True,
            may_affect_api=True,
        ),
    )
    NODE = (
        "node",
        ScenarioTraits(
            "node dies", "a node dies", separate_event="the failure of a node", headline_rank=1, may_affect_api=True
        ),
    )
    ZONE = (
        "zone",
        ScenarioTraits(
            "zone dies", "a zone dies", separate_event="the failure of a zone", headline_rank=5, may_affect_api=True
        ),
    )
    CONTROL_PLANE = (
        "master",
        ScenarioTraits(
            "control-plane node dies",
            "a control-plane node dies",
            separate_event="the failure of a control-plane node",
            headline_rank=6,
            may_affect_api=True,
        ),
    )
    BALANCER = (
        "balancer",
        ScenarioTraits(
            "balancer dies",
            "a load balancer dies",
            separate_event="the failure of a load balancer",
            headline_rank=9,
            may_affect_api=True,
        ),
    )
    SPOT = "spot", ScenarioTraits("spot nodes reclaimed", "all spot nodes are reclaimed", headline_rank=7)
    DRAIN = (
        "drain",
        ScenarioTraits(
            "node drained",
            "a node is drained",
            separate_event="the drain of a node",
            maintenance="a drain",
            headline_rank=3,
            may_affect_api=True,
        ),
    )
    ROLLOUT = (
        "rollout",
        ScenarioTraits(
            "new version",
            "a new version is rolled out",
            separate_event="a rollout",
            maintenance="a rollout",
            headline_rank=4,
            hits_one_workload=True,
        ),
    )
    UPGRADE = (
        "upgrade",
        ScenarioTraits(
            "cluster upgraded",
            "the cluster is upgraded, node by node",
            maintenance="an upgrade",
            headline_rank=8,
            may_affect_api=True,
        ),
    )

    def __new__(cls, value: str, *traits: ScenarioTraits) -> Self:
        member = str.__new__(cls, value)
        member._value_ = value
        (member.traits,) = traits
        return member

    @property
    def label(self) -> str:
        """The name in column headings and on the command line."""
        return "control-plane" if self is Scenario.CONTROL_PLANE else self.value


LEADER_FAULTS = {Scenario.POD: "F-27", Scenario.NODE: "F-46"}
"""The id of the fault that applies each scenario to the leader of a system, which is the worst case."""
RELATED_FAULTS = {
    Scenario.POD: ("F-02", LEADER_FAULTS[Scenario.POD], "F-60", "F-62"),
    Scenario.DRAIN: ("F-61",),
    Scenario.NODE: ("F-05", LEADER_FAULTS[Scenario.NODE]),
}
"""Further faults that are a case of each scenario. Harm from them counts for its cells, also for those of callers."""
ROLLOUT_KINDS = ("Deployment", "Rollout")
"""The kinds of workloads of which a planned fault rolls out a test revision."""
FAULT_KINDS = (*ROLLOUT_KINDS, "StatefulSet", "Cluster")
"""The kinds of workloads that planned faults target."""


class Effect(StrEnum):
    """The impact that clients notice, ordered from none to the worst."""

    OK = "ok"
    UNKNOWN = "unknown"
    PART = "part"
    OUT = "out"
    STUCK = "stuck"


_EFFECT_RANKS = {Effect.OK: 0, Effect.UNKNOWN: 1, Effect.PART: 2, Effect.OUT: 4, Effect.STUCK: 5}
_UNKNOWN_OUTAGE_RANK = 3


class Severity(NamedTuple):
    """The place of an impact in the order of all impacts: the greater value is the worse one.

    `seconds` is `math.inf` if someone must intervene, and `share` is the fraction of requests that fail, from 0 to 1.
    """

    over_limit: bool
    rank: int
    lasting_outage: bool
    seconds: float
    certain: bool
    share: float

    @classmethod
    def of(
        cls,
        effect: Effect,
        *,
        over_limit: bool = False,
        blocked: bool = False,
        possible: bool = False,
        seconds: float = 0,
        share: float = 0,
    ) -> Severity:
        """Return the severity of an impact. An unknown one in which all requests may fail ranks above `part`."""
        rank = _UNKNOWN_OUTAGE_RANK if effect is Effect.UNKNOWN and share == 1 else _EFFECT_RANKS[effect]
        return cls(over_limit, rank, effect is Effect.STUCK and not blocked, seconds, not possible, share)

    @property
    def kind(self) -> tuple[int, bool]:
        """The part of the order that says what happens, whatever its limit, duration and certainty."""
        return self.rank, self.lasting_outage


class Basis(StrEnum):
    """How a cell was obtained, from the weakest evidence to the strongest."""

    ESTIMATED = "estimated"
    REHEARSED = "rehearsed"
    MEASURED = "measured"


class Strength(StrEnum):
    """How much a service needs another: `hard` and `soft` are declared or certain, `inferred` is a likely `hard`."""

    HARD = "hard"
    INFERRED = "inferred"
    SOFT = "soft"


class Dependency(Struct, kw_only=True, frozen=True, omit_defaults=True):
    """An edge of the dependency graph, from the row that lists it to the service that it needs."""

    service: Annotated[
        str, Meta(description="the name of the needed service; it has no row if out of scope", examples=["shop/db"])
    ]
    strength: Strength
    evidence: Annotated[str, Meta(description="the field that shows it", examples=["Deployment shop/web: env DB_HOST"])]
    external_only: Annotated[
        bool, Meta(description="true: only requests from outside the cluster need it, like an ingress controller")
    ] = False


class TargetImpact(Struct, kw_only=True, frozen=True, omit_defaults=True):
    """The impact on a service when one particular node or zone is disrupted."""

    effect: Effect
    possible: Annotated[bool, Meta(description="as in the cell")] = False
    seconds: Annotated[float | None, Meta(description="estimated duration; null: until manual intervention")] = None
    share: Annotated[float | None, Meta(description="fraction of requests that fail, for `part`")] = None


class Patch(Struct, kw_only=True, frozen=True, omit_defaults=True):
    """A remedy that can be applied without editing."""

    manifest: Annotated[
        dict[str, Any],
        Meta(description="a merge patch for `kubectl patch` or kustomize, or a complete new object"),
    ]
    new: Annotated[bool, Meta(description="true: a complete object that does not exist yet")] = False


class Cause(Struct, kw_only=True, frozen=True):
    """A reason for the impact of a scenario, with the change that would fix it."""

    object: Annotated[str, Meta(description="kind, namespace and name", examples=["Deployment shop/cart"])]
    what: Annotated[str, Meta(examples=["runs one pod"])]
    code: Annotated[CauseCode, Meta(description="the kind of the cause; unlike `what`, it is stable")]
    remedy: Annotated[str, Meta(description="what to change", examples=["set spec.replicas to 2"])] = ""
    controls: Annotated[list[str], Meta(description="ids of the controls that detect it", examples=[["APP-01"]])] = []
    owner: Annotated[str, Meta(description="the owner, from the labels or annotations of the workload")] = ""
    patch: Annotated[Patch | None, Meta(description="null: no change to a single object fixes it")] = None


class FixEstimate(Struct, kw_only=True, frozen=True):
    """What became of a failing cell when patches were applied and the matrix was estimated again."""

    changes: Annotated[list[Cause], Meta(description="the causes whose patches were applied, in that order")]
    clears: Annotated[bool, Meta(description="true: together they bring the cell within its limit")]


class Measured(Struct, kw_only=True, frozen=True, omit_defaults=True):
    """The origin of a measured cell, and the estimate that it replaced."""

    experiment: Annotated[int, Meta(ge=0, description="the index in `experiments`")]
    over_limit: Annotated[bool, Meta(description="true: it exceeds the limit by more than its error bar")]
    cut_short: Annotated[bool, Meta(description="true: the cell's `seconds` is a lower bound")] = False
    failed: Annotated[int, Meta(ge=0, description="the requests that failed because of a weakness")] = 0
    estimate: Cell


class Cell(Struct, kw_only=True, frozen=True, omit_defaults=True):
    """The worst-case impact of one scenario on one service, over all pods, nodes or zones that could fail."""

    scenario: Scenario = field(name="loss")
    effect: Effect
    possible: Annotated[
        bool,
        Meta(description="true: it depends on pod placement, on who leads, or on behavior that no manifest shows"),
    ] = False
    seconds: Annotated[float | None, Meta(description="estimated duration; null: until manual intervention")] = None
    share: Annotated[float | None, Meta(description="fraction of requests that fail, for `part`")] = None
    worst_case_target: Annotated[str, Meta(description="what fails in the worst case", examples=["Node worker-2"])] = (
        field(default="", name="worst")
    )
    allowed_s: Annotated[
        Seconds | None, Meta(description="the longest outage that the policy allows; null: no limit")
    ] = None
    fault: Annotated[str, Meta(description="id of the fault that tests it", examples=["F-04"])] = ""
    reason: Annotated[str, Meta(description="why it is unknown")] = ""
    reason_code: ReasonCodeField = ReasonCode.NONE
    causes: Annotated[
        list[Cause],
        Meta(description="why it is `part`, `out` or `stuck`, also within its limit; the first is the root"),
    ] = []
    dns_out: Annotated[
        bool, Meta(description="true: `ok` only for requests that resolve no name, because cluster DNS may be down")
    ] = False
    basis: Annotated[Basis, Meta(description="whether it is estimated, rehearsed or measured")] = field(
        default_factory=lambda: Basis.ESTIMATED  # unlike a plain default, this is written to run.json
    )
    chain: Annotated[
        list[str],
        Meta(
            description="if a dependency causes it: the services from this one to the one that fails",
            examples=[["shop/web", "shop/orders", "shop/postgres"]],
        ),
    ] = []
    blocked: Annotated[
        bool, Meta(description="true, for `stuck`: the drain or rollout never ends, but the service keeps serving")
    ] = False
    by_target: Annotated[
        dict[str, TargetImpact] | None,
        Meta(
            description="the impact by node or zone, such as `Node a`; those not listed are `ok`; null: not recorded, "
            "as for `ok` cells, manifests and large clusters"
        ),
    ] = None
    measured: Annotated[Measured | None, Meta(description="set if a measurement has replaced the estimate")] = None
    fix: Annotated[
        FixEstimate | None,
        Meta(description="null: it does not fail, there is no harmless patch, or the input is too large to try one"),
    ] = None
    waived: Annotated[bool, Meta(description="true: it exceeds its limit, but a waiver or the baseline accepts it")] = (
        False
    )

    @property
    def estimate(self) -> Cell:
        """The cell as it was before a measurement replaced it."""
        return self if self.measured is None else replace(self.measured.estimate, waived=self.waived)

    @property
    def fails(self) -> bool:
        """Whether the impact exceeds the policy's limit, and no waiver covers it."""
        return self.exceeds_limit and not self.waived

    @property
    def severity(self) -> Severity:
        """The key that orders cells from the best to the worst. `cell_comparison.compare` judges a change by it."""
        if self.effect in (Effect.OK, Effect.UNKNOWN):
            return Severity.of(self.effect)
        return Severity.of(
            self.effect,
            over_limit=self.exceeds_limit,
            blocked=self.blocked,
            possible=self.possible,
            seconds=inf if self.seconds is None else self.seconds,
            share=self.share or 1,
        )

    @property
    def is_termination_race(self) -> bool:
        """Whether the cell would be `ok` if no deleted pod stopped too early. Only requests show that, not pods."""
        return (
            self.effect is Effect.PART and self.possible and any(c.code in TERMINATION_RACES for c in self.causes[:1])
        )

    @property
    def is_outage(self) -> bool:
        """Whether no request is served."""
        return self.effect in (Effect.OUT, Effect.STUCK) and not self.blocked

    @property
    def exceeds_limit(self) -> bool:
        """Whether the impact exceeds the policy's limit."""
        if self.effect in (Effect.OK, Effect.UNKNOWN) or self.allowed_s is None:
            return False
        if self.measured is not None:
            return self.measured.over_limit
        return self.seconds is None or self.seconds > self.allowed_s


class Row(Struct, kw_only=True, frozen=True, omit_defaults=True):
    """The impact of all scenarios on one service, as seen by its clients."""

    name: Annotated[str, Meta(examples=["shop/cart"])]
    environment: EnvironmentName = ""
    report_only: ReportOnly = False
    backend_summary: Annotated[str, Meta(description="a summary of its backends", examples=["3 pods"])] = field(
        default="", name="about"
    )
    workloads: Annotated[
        list[str], Meta(description="the workloads that own its pods", examples=[["Deployment shop/cart"]])
    ] = []
    probed_as: Annotated[str, Meta(description="the kind of the probe targets that measure it", examples=["app"])] = (
        "app"
    )
    shares_workload: Annotated[
        bool, Meta(description="true: other rows have other pods of its workload, so only its own Service measures it")
    ] = False
    tier: Annotated[str, Meta(description="its tier in the policy, which sets the limits of its cells")] = STANDARD_TIER
    owner: Annotated[str, Meta(description="the owner, from the labels or annotations of its workloads")] = ""
    down_reason: Annotated[str, Meta(description="why it is down now; if set, there are no cells")] = field(
        default="", name="down"
    )
    down_cause: Annotated[Cause | None, Meta(description="what stops its requests, if its pods are not to blame")] = (
        None
    )
    impaired: Annotated[str, Meta(description="which of its requests fail now, if only some do")] = ""
    waived: Annotated[bool, Meta(description="true: it is down now, but a waiver or the baseline accepts that")] = False
    shared: Annotated[bool, Meta(description="true: all other services depend on it, like the API and DNS")] = False
    gap: Annotated[bool, Meta(description="true: no service, but input that was not rendered or read")] = False
    entry_point: Annotated[
        bool, Meta(description="true: clients outside the cluster reach it, by a route, load balancer or node port")
    ] = False
    depends_on: Annotated[list[Dependency], Meta(description="the services that it needs")] = []
    cells: Annotated[
        list[Cell], Meta(description="scenarios that do not apply or cannot be observed have no cell")
    ] = []


class WhatIf(Struct, kw_only=True, frozen=True):
    """The failure matrix as it would be after a hypothetical change (`evenkeel audit --if`)."""

    changes: Annotated[list[str], Meta(examples=[["shop/web replicas=3"]])]
    rows: list[Row] = []
    reason: Annotated[str, Meta(description="why there are no rows")] = ""


class Matrix(Struct, kw_only=True, frozen=True):
    """The impact of each scenario on each service."""

    rows: list[Row] = []
    assumed_defaults: Annotated[
        list[str], Meta(description="settings that could not be read, for which Kubernetes defaults were assumed")
    ] = field(default_factory=list, name="assumed")
    reason: Annotated[str, Meta(description="why there are no rows")] = ""
    reason_code: ReasonCodeField = ReasonCode.NONE
    evaluated: Annotated[
        bool, Meta(description=f"false: the run's verdict leaves the matrix out, because {MATRIX_CONTROL} did not run")
    ] = True
    outside_part: Annotated[int, Meta(ge=0, description="the rows of services that `cluster.part` leaves out")] = 0
    without_owner: Annotated[int, Meta(ge=0, description="those of them that have no owner, with `--owner`")] = 0
    what_if: Annotated[WhatIf | None, Meta(description="the what-if matrix, if a change was given")] = field(
        default=None, name="supposed"
    )

    @property
    def has_no_workload(self) -> bool:
        """Whether there are no rows because nothing runs pods, although everything could be read."""
        return self.reason_code is ReasonCode.NO_WORKLOAD

    @property
    def estimate_failed(self) -> bool:
        """Whether there are no rows because the input could not be read or simulated."""
        return bool(self.reason) and not self.has_no_workload

    @property
    def has_evaluated_service(self) -> bool:
        """Whether the impact on any service is known, at least in part. A run without one does not exit with 0."""
        return any(row.down_reason or any(cell.effect is not Effect.UNKNOWN for cell in row.cells) for row in self.rows)
