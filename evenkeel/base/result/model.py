"""The content of `run.json`, schema `evenkeel.run/v1`.

All reports are rendered from this model. Times are ISO 8601 in UTC with milliseconds
(`2026-01-31T09:30:00.000Z`), durations and latencies are seconds as floats. Unknown fields are ignored when reading, so
that an older reader understands a newer file of the same schema.

The JSON Schema is printed by `evenkeel report schema`; docs/reference/run-json.md is generated from these structs
(`evenkeel/report/reference.py`) and a test keeps it up to date.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable
from datetime import UTC, datetime, timedelta
from enum import StrEnum
from typing import Annotated, Any, Literal

import msgspec
from msgspec import Meta, Struct, field

from evenkeel.base.result import migrations
from evenkeel.base.result.base_types import EnvironmentName, ReportOnly
from evenkeel.base.result.base_types import Seconds as Seconds
from evenkeel.base.result.base_types import Timestamp as Timestamp
from evenkeel.base.result.base_types import Verdict as Verdict
from evenkeel.base.result.conformance import Conformance
from evenkeel.base.result.coverage import Coverage
from evenkeel.base.result.dependency_outcomes import DependencyOutcome
from evenkeel.base.result.loads import Load as Load
from evenkeel.base.result.matrix import Matrix as Matrix
from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import PlanResult
from evenkeel.base.result.reasons import ReasonCode, ReasonCodeField
from evenkeel.base.result.regressions import Inventory, Life, Regression
from evenkeel.base.result.services import ServiceResult

SCHEMA: Literal["evenkeel.run/v1"] = "evenkeel.run/v1"

NEEDS_CLUSTER = "needs access beyond one namespace"
"""The words for `ReasonCode.NEEDS_CLUSTER`."""
TESTS_LAYER = "tests"
"""The layer of a control that stands for a failed pytest test. Its id is the name of the test."""
ENVIRONMENT_LAYER = "environment"
"""The layer of the results that say whether an environment was installed on kind, and tested in full."""

NO_OWNER = "(none)"
"""How what has no owner is shown, and selected with `--owner`. It is not a valid label value."""

RECOVERY_CHECK = "prometheus-recovery"
"""The name of the check by which Prometheus verifies the recovery from a fault."""

BUCKET_S = 0.25
EPISODE_GAP_S = 5.0  # failures further apart are separate episodes

Count = Annotated[int, Meta(ge=0)]


class State(StrEnum):
    """The progress of a run. A run that is `running` but has no process was killed."""

    RUNNING = "running"
    FINISHED = "finished"
    INTERRUPTED = "interrupted"


class Tool(Struct, kw_only=True, frozen=True):
    """The program that produced the run."""

    name: str = "evenkeel"
    version: str = ""


class Origin(Struct, kw_only=True, frozen=True, omit_defaults=True):
    """The provenance of a run: operator, approval, command line and commit of the manifests."""

    operator: Annotated[str, Meta(description="user and machine", examples=["ann@laptop"])] = ""
    approved_by: Annotated[str, Meta(description="as given by `--approved-by`", examples=["change 4711"])] = ""
    command: Annotated[str, Meta(description="the command line, without secrets")] = ""
    commit: Annotated[str, Meta(description="HEAD of the git work tree that contains the manifests")] = ""
    changed: Annotated[bool, Meta(description="true: the manifests have uncommitted changes")] = False


class Node(Struct, kw_only=True, frozen=True):
    """A node of the cluster."""

    name: str
    role: Annotated[str, Meta(examples=["control-plane", "worker"])] = ""
    zone: str = ""
    address: str = ""
    version: Annotated[str, Meta(description="the kubelet's version")] = ""


class Part(Struct, kw_only=True, frozen=True):
    """What a run was narrowed to. The whole input was modelled, but rows, findings and verdict are of this part."""

    owners: Annotated[tuple[str, ...], Meta(description="as given by `--owner`; empty: any")] = ()
    namespace: Annotated[str, Meta(description="as given by `--namespace` for files; empty: any")] = ""

    def __str__(self) -> str:
        owners = f"owner {' or '.join(self.owners)}" if self.owners else ""
        return " in ".join(filter(None, (owners, self.namespace and f"namespace {self.namespace}")))


class Cluster(Struct, kw_only=True, frozen=True):
    """The cluster, snapshot or set of manifests that was evaluated."""

    name: str = ""
    provider: Annotated[str, Meta(examples=["lab", "kubeconfig", "manifests", "snapshot"])] = ""
    distribution: str = ""
    version: Annotated[str, Meta(description="the API server's version")] = ""
    nodes: list[Node] = []
    namespace: Annotated[str, Meta(description="the only namespace that the run covered; empty: all")] = ""
    night: Annotated[
        tuple[str, ...], Meta(description="the namespaces that a night tested; empty: it is no night")
    ] = ()
    part: Annotated[Part | None, Meta(description="what the run was narrowed to; null: nothing is left out")] = None
    environment: Annotated[
        str, Meta(description="the environment, if the repository has several", examples=["overlays/prod"])
    ] = ""
    declared: Annotated[bool, Meta(description="true: the policy declares the environment")] = False
    gates: Annotated[
        bool, Meta(description="false: the policy only reports this environment, which decides no exit code")
    ] = True
    rendered_from: Annotated[
        str, Meta(description="what the sources in the repository are", examples=["charts with default values"])
    ] = ""
    outside: Annotated[
        list[str], Meta(description="the files and directories with manifests that belong to no environment")
    ] = []

    @property
    def label(self) -> str:
        """The name, with any environment, only namespace and part. Runs compare only under the same label."""
        name = f"{self.name} [{self.environment}]" if self.environment else self.name
        name = f"{name}/{self.namespace}" if self.namespace else name
        return f"{name} ({self.part})" if self.part else name


class Profile(Struct, kw_only=True, frozen=True):
    """The thresholds by which the run was evaluated."""

    name: str = ""
    policy: Annotated[str, Meta(description="the user's file; empty: the default", examples=["evenkeel.yaml"])] = ""
    values: Annotated[dict[str, Any], Meta(description="the keys of the policy; a private value is `(hidden)`")] = {}


class Waiver(Struct, kw_only=True, frozen=True):
    """The acceptance of a finding, with its owner and expiry date."""

    justification: str = ""
    owner: str = ""
    expires: Annotated[str, Meta(description="the last day on which it is valid, ISO 8601")] = ""
    ticket: str = ""
    baseline: Annotated[bool, Meta(description="true: it is an entry of the baseline, and so debt")] = False


class Finding(Struct, kw_only=True, frozen=True, omit_defaults=True):
    """A violation of one control by one object, with the evidence."""

    object: Annotated[str, Meta(description="kind, namespace and name", examples=["Deployment shop/cart"])]
    path: Annotated[str, Meta(description="the field that was checked", examples=["spec.replicas"])] = ""
    value: Annotated[Any, Meta(description="the field's value, any JSON value")] = None
    target: Annotated[
        str, Meta(description="what a broken field refers to, such as the host, path and port of a route")
    ] = ""
    message: Annotated[str, Meta(description="what is wrong with it")] = ""
    file: Annotated[str | None, Meta(description="the source file: absolute, or from the working directory")] = None
    line: Annotated[int | None, Meta(description="line in `file`, from 1")] = None
    owner: Annotated[str, Meta(description="the object's owner, from its labels or annotations")] = ""
    waiver: Annotated[Waiver | None, Meta(description="the waiver that covers this finding, if one does")] = None
    advice: Annotated[
        bool,
        Meta(description="true: it affects no scenario that must be survived, or another control reports the same"),
    ] = False
    environment: EnvironmentName = ""
    report_only: ReportOnly = False

    @property
    def field_key(self) -> str:
        """What identifies it among the findings of its control about its object, in this run and in others."""
        return field_key(self.path, self.target)


def field_key(path: str, target: str) -> str:
    """Return what identifies a field. A position in a list is not enough, because another entry can take it."""
    return f"{path}={target}" if target else path


class Doubt(Struct, kw_only=True, frozen=True, omit_defaults=True):
    """An object that a control could not check, or not completely."""

    object: Annotated[str, Meta(description="kind, namespace and name", examples=["Ingress shop/web"])]
    message: Annotated[str, Meta(description="what is not known")]
    unless_unread: Annotated[
        bool, Meta(description="true: it does not work, unless what it refers to is in input that was not read")
    ] = False


class Control(Struct, kw_only=True, frozen=True):
    """The result of one control: a requirement and whether it is met."""

    id: Annotated[str, Meta(examples=["APP-01"])]
    title: Annotated[str, Meta(description="the requirement")]
    layer: Annotated[
        str,
        Meta(
            description="system, application, access, lifecycle, recovery or elasticity; `tests`: the entry is a "
            "pytest test that failed or a file that could not be collected, and `id` is its name; `environment`: "
            "a step of `evenkeel run --environment`"
        ),
    ] = ""
    severity: Annotated[str, Meta(examples=["critical", "high", "medium", "low"])] = ""
    verdict: Verdict
    reason: Annotated[str, Meta(description="the reason for the verdict; for `unknown`, what was missing")] = ""
    reason_code: ReasonCodeField = ReasonCode.NONE
    findings: list[Finding] = []
    doubts: list[Doubt] = []
    partial: Annotated[bool, Meta(description="true: a part of a joined night has no result for it")] = False
    checked: Annotated[
        dict[str, int],
        Meta(
            description='how many objects were checked, by kind: `{"Deployment": 4}`; the empty key counts what is '
            "not a Kubernetes object, such as the cluster as a whole"
        ),
    ] = {}
    duration_s: Seconds = 0.0
    why: Annotated[str, Meta(description="why it matters: what happens when it does not hold")] = ""
    how: Annotated[str, Meta(description="how it is evaluated")] = ""
    remedy: Annotated[str, Meta(description="what to do when it fails")] = ""
    source: Annotated[str, Meta(description="where the requirement comes from")] = ""


class Proof(Struct, kw_only=True, frozen=True):
    """Evidence that the fault took effect: a value that only the fault can change."""

    what: Annotated[str, Meta(description="the value that was compared", examples=["boot id of master-1"])] = ""
    before: Any = None
    after: Any = None
    proven: bool = False


class Phase(Struct, kw_only=True, frozen=True):
    """A step of the recovery: the failure was detected, acted on, or recovered from."""

    kind: Literal["detected", "acted", "recovered"]
    at: Timestamp
    since_injection_s: Seconds
    event: Annotated[
        str,
        Meta(
            description="an identifier of the event that is stable across runs",
            examples=["takeover", "node-not-ready"],
            min_length=1,
        ),
    ]
    subject: Annotated[
        str, Meta(description="the component or probed target, where there are several", examples=["kube-scheduler"])
    ] = ""
    node: Annotated[str, Meta(description="the node, where the event is about one", examples=["master-1"])] = ""
    what: Annotated[str, Meta(description="a description of the event")]


class Window(Struct, kw_only=True, frozen=True):
    """One outage, from the scheduled time of the first failed probe to the start of the next series of successes."""

    start: Timestamp
    end: Timestamp
    duration_s: Seconds
    error_bar_s: Annotated[float, Meta(description="the true duration is within ± this many seconds")] = 0.0
    failed: Annotated[int, Meta(ge=0, description="failed probes in the window")] = 0


class ProbeGap(Struct, kw_only=True, frozen=True):
    """More than 0.25 s in which probes were due but gave no usable result. It may hide an outage."""

    start: Timestamp
    end: Timestamp
    why: Annotated[str, Meta(examples=["no probe was sent", "responses came from a cache"])]


class Quantiles(Struct, kw_only=True, frozen=True):
    """The latency of the successful probes in one period; null when there were none."""

    p50_s: float | None = None
    p99_s: float | None = None
    max_s: float | None = None


class Latency(Struct, kw_only=True, frozen=True):
    """The latency before the injection, between injection and rollback, and after the rollback."""

    before: Quantiles = Quantiles()
    during: Quantiles = Quantiles()
    after: Quantiles = Quantiles()


class Bucket(Struct, frozen=True, array_like=True):
    """The probe results of a 250 ms interval, encoded as an array of four."""

    t_s: Annotated[float, Meta(description="start of the bucket, seconds since the injection (negative: before)")]
    ok: Annotated[int, Meta(ge=0, description="successful probes scheduled in it")]
    failed: Annotated[int, Meta(ge=0, description="failed probes scheduled in it")]
    max_latency_s: Annotated[float | None, Meta(description="slowest successful probe; null when there was none")] = (
        None
    )


class RequestResult(Struct, kw_only=True, frozen=True):
    """An endpoint that was probed during the fault, with its outages and its recovery objective."""

    name: Annotated[str, Meta(examples=["api-write"])]
    kind: Annotated[
        str,
        Meta(
            description="`traffic`: a named request of the user's locustfile",
            examples=["app", "api-read", "api-write", "reference"],
        ),
    ] = ""
    application: Annotated[
        str,
        Meta(description="the workload behind it; empty: the experiment's, or none", examples=["StatefulSet shop/db"]),
    ] = ""
    service: Annotated[str, Meta(description="the Service that was probed, if known", examples=["shop/db-rw"])] = ""
    probe: Annotated[
        str,
        Meta(
            description="what was sent, without query, headers or body; empty: not recorded",
            examples=["TCP connect", "GET /healthz (readiness path)", "POST /orders"],
        ),
    ] = ""
    functional: Annotated[
        bool, Meta(description="true: the application really served it; false: it shows only reachability")
    ] = False
    shows_weakness: Annotated[bool, Meta(description="true: it shows a weakness, even if within its limit")] = False
    by_default: Annotated[bool, Meta(description="true: it is no real request that the user defined")] = False
    budget_s: Annotated[float | None, Meta(description="longest outage allowed; null: observed, not evaluated")] = None
    verdict: Verdict
    reason: Annotated[str, Meta(description="why it is unknown, or why the default limit was used")] = ""
    requests: Annotated[int, Meta(ge=0, description="probes with a usable result; `traffic`: during the fault")] = 0
    failed: Annotated[int, Meta(ge=0, description="probes without a successful response before the timeout")] = 0
    longest_outage_s: Annotated[float, Meta(description="the longest window")] = 0.0
    total_outage_s: Annotated[float, Meta(description="all windows together")] = 0.0
    error_bar_s: Annotated[float, Meta(description="the longest outage is within ± this many seconds")] = 0.0
    outage_lower_bound_s: Annotated[
        float | None, Meta(description="lower bound of the outage; above the limit the verdict is `fail`")
    ] = field(default=None, name="at_least_s")
    partial_outage_s: Annotated[
        float,
        Meta(description="the longest time in which requests kept failing between successes; it has the same limit"),
    ] = 0.0
    partial_share: Annotated[float, Meta(description="the share of the requests that failed in that time")] = 0.0
    cut_short: Annotated[
        bool,
        Meta(description="true: requests still failed at the rollback or at the end, so the outage is a lower bound"),
    ] = False
    outage_windows: list[Window] = field(default_factory=list, name="windows")
    probe_gaps: Annotated[list[ProbeGap], Meta(description="periods without measurements; part of the error bar")] = (
        field(default_factory=list, name="holes")
    )
    latency: Latency = Latency()
    samples: Annotated[str | None, Meta(description="for `--during`, the file with one record per probe")] = None
    timeline: list[Bucket] = []

    @property
    def affected_s(self) -> float:
        """The duration of the longest outage, total or partial, in seconds."""
        return max(self.longest_outage_s, self.partial_outage_s)


class Check(Struct, kw_only=True, frozen=True):
    """An additional assertion of an experiment, such as that no acknowledged write was lost."""

    name: Annotated[str, Meta(examples=["takeover", "acknowledged-writes"])]
    subject: Annotated[
        str, Meta(description="the component, where several checks have one name", examples=["kube-scheduler"])
    ] = ""
    verdict: Verdict
    message: str = ""
    affects_verdict: Annotated[
        bool, Meta(description="false: informational; it does not affect the experiment's verdict")
    ] = field(default=True, name="judged")
    seconds: Annotated[float | None, Meta(description="time since the injection, if the check measures one")] = None
    budget_s: Annotated[float | None, Meta(description="the limit for `seconds`; null: no limit")] = None


class Leadership(Struct, kw_only=True):
    """The leader of a component before and after a control-plane fault. Times are seconds since the injection."""

    component: Annotated[str, Meta(examples=["kube-scheduler", "etcd"])]
    before: Annotated[str, Meta(description="the node", examples=["master-1"])] = ""
    after: str = ""
    takeover_s: Annotated[float | None, Meta(description="when a new leader was observed; null: there was none")] = None
    error_bar_s: Annotated[float, Meta(description="the time since the previous poll")] = 0.0
    lease_expired_s: Annotated[float | None, Meta(description="when the previous leader's Lease expired")] = field(
        default=None, name="ran_out_s"
    )
    lease_s: Annotated[float | None, Meta(description="the Lease's duration")] = None
    transitions: Annotated[
        int | None, Meta(description="leader transitions that the Lease counted during the fault")
    ] = None
    term_before: Annotated[int | None, Meta(description="etcd's Raft term")] = None
    term_after: int | None = None


class PrometheusObservation(Struct, kw_only=True, frozen=True):
    """An observation from Prometheus. Times are seconds since the injection, accurate to ± `resolution_s`."""

    name: Annotated[str, Meta(examples=["targets", "readiness"])]
    verdict: Verdict
    query: Annotated[str, Meta(description="the selector whose raw samples were read", examples=["up"])] = ""
    message: str = ""
    resolution_s: Annotated[
        float | None, Meta(description="twice the time between two scrapes, as measured; null: too few samples")
    ] = None
    first_failure_s: Annotated[float | None, Meta(description="when it was first missing or failing; null: never")] = (
        field(default=None, name="lost_s")
    )
    recovered_s: Annotated[
        float | None, Meta(description="when it had recovered; null: it never failed, or did not recover")
    ] = field(default=None, name="back_s")
    lacks_scrapes: Annotated[bool, Meta(description="true: it is unknown only until further scrapes")] = False


class Corroboration(Struct, kw_only=True, frozen=True):
    """Supporting evidence of the fault from Prometheus. Outages are measured by the prober, not by Prometheus."""

    source: Annotated[str, Meta(description="the server's address; empty: none was queried")] = ""
    reason: Annotated[str, Meta(description="why there are no observations")] = ""
    observations: list[PrometheusObservation] = field(default_factory=list, name="statements")


class Alert(Struct, kw_only=True, frozen=True):
    """An alert that became active during a fault. Times are seconds since the injection."""

    name: Annotated[str, Meta(examples=["TargetDown"])]
    pending_s: Annotated[float | None, Meta(description="when it became pending; null: it was not seen so")] = None
    firing_s: Annotated[float | None, Meta(description="when it fired; null: it did not")] = None


class Experiment(Struct, kw_only=True):
    """The result of one fault, from before its injection until the cluster was healthy again."""

    name: Annotated[str, Meta(examples=["master-power-cut"])]
    fault: Annotated[str, Meta(examples=["F-10"])] = ""
    title: str = ""
    target: Annotated[str, Meta(description="the object that the fault was injected into", examples=["master-1"])] = ""
    variant: Annotated[
        str,
        Meta(description="the kind of target that was selected; stable across runs", examples=["kill"]),
    ] = ""
    driver: Annotated[
        str, Meta(description="the kind of cluster whose driver injected the fault", examples=["lab", "any"])
    ] = ""
    application: Annotated[
        str, Meta(description="the workload that was probed as `app`", examples=["Deployment shop/cart"])
    ] = ""
    verdict: Verdict
    reason: Annotated[str, Meta(description="why it failed or could not be evaluated")] = ""
    reason_code: ReasonCodeField = ReasonCode.NONE
    observed: Annotated[
        list[Scenario] | None,
        Meta(description="if it was only observed, the scenarios for which its harm counts; null: it was injected"),
    ] = None
    blast_radius: Annotated[list[str], Meta(description="the services whose last Ready pod was hit, with consent")] = []
    hit: Annotated[
        list[str] | None,
        Meta(
            description="the workloads under test whose pods were hit, with their Services; null: not recorded",
            examples=[["Deployment shop/cart", "Service shop/cart"]],
        ),
    ] = None
    stop_reason: Annotated[str, Meta(description="the stop condition that ended the fault early, if one did")] = field(
        default="", name="stopped"
    )
    starvation: Annotated[str, Meta(description="how other processes starved the nodes' host, if they did")] = ""
    cpu_wait: Annotated[
        float, Meta(description="the share of the fault's time in which processes of the nodes' host waited for a CPU")
    ] = 0.0
    interference: Annotated[str, Meta(description="what others changed during it, if that may explain a failure")] = ""
    repeated: Annotated[bool, Meta(description="it ran twice, because of starvation or interference at first")] = False
    proof: Proof = Proof()
    started: Annotated[Timestamp | None, Meta(description="preflight began")] = None
    injected: Annotated[Timestamp | None, Meta(description="the fault was injected; null: it never was")] = None
    proven: Annotated[Timestamp | None, Meta(description="the fault was verified")] = None
    healed: Annotated[Timestamp | None, Meta(description="the fault was rolled back")] = None
    healthy: Annotated[Timestamp | None, Meta(description="the cluster was healthy again; null: it never was")] = None
    finished: Annotated[Timestamp | None, Meta(description="the experiment ended")] = None
    phases: list[Phase] = []
    targets: list[RequestResult] = []
    unprobed: Annotated[list[str], Meta(description="applications under test that no probe was sent to")] = []
    services: Annotated[list[ServiceResult], Meta(description="its applications; empty for the fault of a plan")] = []
    checks: list[Check] = []
    leaders: list[Leadership] = []
    dependencies: Annotated[list[DependencyOutcome], Meta(description="one for each edge that the fault hit")] = []
    corroboration: Corroboration = Corroboration()
    alerts: Annotated[list[Alert] | None, Meta(description="those that became active; null: none were read")] = None
    history: Annotated[str | None, Meta(description="the file beside run.json for `evenkeel report judge`")] = None
    test: Annotated[
        str,
        Meta(description="the test whose assertions judged this block, which fills no cell; empty: the policy did"),
    ] = ""
    attachments: Annotated[dict[str, str], Meta(description="a block's Events and logs by title, redacted")] = {}


class Change(Struct, kw_only=True, frozen=True):
    """A change in the impact of a scenario on a service between two runs."""

    service: Annotated[str, Meta(examples=["shop/cart"])]
    scenario: Annotated[Scenario | None, Meta(description="null: the whole service went down, or recovered")] = field(
        default=None, name="loss"
    )
    worse: Annotated[bool, Meta(description="false: it is better now")]


class RunDiff(Struct, kw_only=True, frozen=True):
    """The differences from the earlier runs."""

    run: Annotated[str, Meta(description="the id of the latest earlier run that has one of these tests")]
    started: Timestamp
    matrix_changes: list[Change] = field(default_factory=list, name="losses")
    failed: Annotated[
        list[str], Meta(description="controls that failed in the earlier run and were evaluated again")
    ] = []
    shared: Annotated[int | None, Meta(description="how many tests both runs have; null: not recorded")] = None
    tests: Annotated[
        list[Life] | None,
        Meta(description="those that fail, were fixed, or have lost their result; null: not recorded"),
    ] = None
    regressions: Annotated[list[Regression], Meta(description="what fails now, and passed when it last ran")] = []


class VerdictCounts(Struct, kw_only=True, frozen=True):
    """The number of results with each verdict."""

    passed: int = field(default=0, name="pass")
    fail: int = 0
    unknown: int = 0
    waived: int = 0
    advice: int = 0
    not_applicable: int = field(default=0, name="not-applicable")

    @classmethod
    def from_verdicts(cls, verdicts: Iterable[Verdict]) -> VerdictCounts:
        """Count the given verdicts."""
        return msgspec.convert(Counter(verdict.value for verdict in verdicts), cls)

    def count(self, verdict: Verdict) -> int:
        """Return the number of results with `verdict`."""
        count: int = msgspec.to_builtins(self)[verdict.value]
        return count

    @property
    def total(self) -> int:
        """The number of all results."""
        return sum(msgspec.structs.astuple(self))


class Summary(Struct, kw_only=True, frozen=True):
    """The totals of a run. `exit_code` is null until the run has ended."""

    controls: VerdictCounts = VerdictCounts()
    experiments: VerdictCounts = VerdictCounts()
    verdict: Verdict = Verdict.UNKNOWN
    exit_code: Annotated[
        int | None,
        Meta(description="0 nothing failed, 1 something failed, 4 bad input, 5 inconclusive; 2, 3: as in pytest"),
    ] = None


class EnvironmentResult(Struct, kw_only=True, frozen=True):
    """One environment of a repository, as if it were audited alone. Its findings and rows are in the run's lists."""

    name: Annotated[str, Meta(description="as in `--environment`; empty: it is the only one", examples=["prod"])]
    gates: Annotated[bool, Meta(description="false: it is only reported, and decides no verdict of the run")]
    cluster: Cluster
    verdicts: Annotated[dict[str, Verdict], Meta(description="the verdict of each control that applies, by its id")]
    coverage: Coverage
    problems: Annotated[list[str], Meta(description="what could not be read at all")]
    summary: Summary


class Run(Struct, kw_only=True):
    """One run: the cluster, the profile and all results."""

    schema: Literal["evenkeel.run/v1"] = SCHEMA
    id: Annotated[str, Meta(examples=["20260131T093000Z-4f1c"])]
    state: State = State.RUNNING
    started: Timestamp
    finished: Timestamp | None = None
    tool: Tool = Tool()
    origin: Origin = Origin()
    cluster: Cluster = Cluster()
    environments: Annotated[
        list[EnvironmentResult],
        Meta(description="those of the audited manifests or dumps; empty: a cluster or a snapshot"),
    ] = []
    profile: Profile = Profile()
    inventory: Annotated[
        Inventory,
        Meta(description="by workload, the images and settings that bear on availability; `?`: it could not be read"),
    ] = {}
    timings: Annotated[str, Meta(description="the cluster's timings: default or fast")] = ""
    strict: Annotated[bool, Meta(description="whether an `unknown` control fails the run")] = False
    controls: list[Control] = []
    passed_tests: Annotated[list[str], Meta(description="the names of the user's own pytest tests that passed")] = []
    skipped_tests: Annotated[
        dict[str, str], Meta(description="those that were skipped or failed as expected, each with the reason")
    ] = {}
    deselected_tests: Annotated[list[str], Meta(description="the items of a night that `-k` or `--lf` left out")] = []
    experiments: list[Experiment] = []
    services: Annotated[list[ServiceResult], Meta(description="those of the plan and of all experiments")] = []
    loads: list[Load] = []
    matrix: Annotated[Matrix | None, Meta(description="the failure matrix; null: nothing was read")] = None
    plan: Annotated[PlanResult | None, Meta(description="what `evenkeel prove` tested and left out")] = None
    coverage: Annotated[
        Coverage | None, Meta(description="how much of the input was evaluated; null: a cluster or a snapshot")
    ] = None
    conformance: Annotated[Conformance | None, Meta(description="the result of `--conformance`")] = None
    diff_from_earlier: Annotated[RunDiff | None, Meta(description="what changed since an earlier run")] = field(
        default=None, name="earlier"
    )
    problems: Annotated[
        list[str],
        Meta(description="what could not be read at all, such as a broken manifest; then nothing is a `pass`"),
    ] = []
    private_text: Annotated[
        str, Meta(description="the file on the run's machine with the text of logs and exceptions that is left out")
    ] = ""
    summary: Summary = Summary()


def add_seconds(started: str, seconds: float) -> str:
    """Return the timestamp `seconds` after `started`, regardless of changes to the system clock."""
    return timestamp(parse_timestamp(started) + timedelta(seconds=seconds))


def timestamp(at: datetime | None = None) -> str:
    """Format `at` (default: now) as a run.json timestamp.

    Raises:
        ValueError: `at` has no time zone.
    """
    at = datetime.now(UTC) if at is None else at
    if at.tzinfo is None:
        raise ValueError(f"the timestamp {at.isoformat()} has no time zone: pass a datetime with tzinfo")
    return at.astimezone(UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def parse_timestamp(text: str) -> datetime:
    """Parse a run.json timestamp into an aware datetime.

    Raises:
        ValueError: `text` is not in ISO 8601 format.
    """
    return datetime.fromisoformat(text)


def encode(run: Run) -> bytes:
    """Return the content of run.json.

    Characters that UTF-8 cannot encode, such as lone surrogates from a non-UTF-8 file name, are escaped.
    """
    try:
        return msgspec.json.encode(run) + b"\n"
    except UnicodeEncodeError:
        escaped = map_strings(msgspec.to_builtins(run), lambda text: text.encode("utf-8", "backslashreplace").decode())
        return msgspec.json.encode(escaped) + b"\n"


def map_strings(node: Any, transform: Callable[[str], str]) -> Any:
    """Return a copy of a JSON value with `transform` applied to every string, including keys."""
    if isinstance(node, dict):
        return {transform(key): map_strings(value, transform) for key, value in node.items()}
    if isinstance(node, list):
        return [map_strings(value, transform) for value in node]
    return transform(node) if isinstance(node, str) else node


def decode(raw: bytes) -> Run:
    """Parse the content of run.json.

    Raises:
        msgspec.ValidationError: A field does not match the schema.
        msgspec.DecodeError: `raw` is not valid JSON.
    """
    return migrations.decode(raw, Run)
