"""All that happened in one test, as plain data. Checks turn it into a result, now or in a later process.

A history has no secret, header value or body.
"""

from __future__ import annotations

import zlib
from collections.abc import Mapping, Sequence
from pathlib import PurePath
from typing import Any

import msgspec
from msgspec import Struct, field
from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.base.profile.fields import Stop, Traffic
from evenkeel.base.result.services import ServiceResult
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.context.edges import EdgeObservation, ResolvedEdge
from evenkeel.chaos.history.calls import Call, CallHistory
from evenkeel.chaos.history.client_limits import ClientLimits
from evenkeel.chaos.history.fault_times import FaultTimes, WallClock
from evenkeel.chaos.history.leases import Election
from evenkeel.chaos.history.leases import Leadership as Raft
from evenkeel.chaos.history.locust_recording import LocustRun
from evenkeel.chaos.history.metrics import Metrics, NoMetrics, Reading
from evenkeel.chaos.history.poll_history import NEVER, PollHistory
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.record import Decision, ExperimentRecord
from evenkeel.chaos.history.recovery_step import RecoveryStep
from evenkeel.chaos.history.sample import ProbeRecording, Sample
from evenkeel.chaos.history.writes import ApiWrites, DataWrites
from evenkeel.chaos.result import Result
from evenkeel.kube.clusters.pressure import CpuUsage


class ClusterEvents(Struct, frozen=True, kw_only=True):
    """What the cluster did, and when it could be read."""

    steps: Sequence[RecoveryStep] = ()  # of the recovery, also those that were not seen
    polls: Mapping[str, PollHistory] = {}
    until: float = NEVER
    elections: Sequence[Election] = ()
    etcd_leadership: tuple[Raft | None, Raft | None] = (None, None)  # before and after
    cpu_usage: Sequence[CpuUsage | None] = ()  # of the machine that the nodes share, between the phases

    def polls_of(self, kind: str) -> PollHistory:
        return self.polls.get(kind, PollHistory(kind=kind))


class RecordedPod(Struct, frozen=True, kw_only=True):
    """The samples from one probe pod."""

    node: str
    recording: ProbeRecording
    log_problem: str  # why some may be missing
    clock_error_s: float
    was_hit: bool  # the fault disrupted its node


class RecordedProbes(Struct, frozen=True, kw_only=True):
    """The samples from the start of the baseline until the probers were stopped."""

    since: float = NEVER  # `NEVER` if the block had no probes, or ended before they were read
    until: float = NEVER
    outside: ProbeRecording | None = None  # from this machine; None: they could not be read
    pods: Sequence[RecordedPod] = ()
    required: Sequence[Probe] = ()  # those of the policy that a pod must send
    unprobed_reasons: Sequence[str] = ()  # what was not measured from inside, and why


class SavedCalls(Struct, frozen=True):
    """A `CallHistory` in a form that can be saved and decoded again.

    The calls of a probe are stored separately in `probes`, because a `Sample` has more fields than a `Call`.
    """

    others: CallHistory
    probes: Sequence[Sample]

    @classmethod
    def of(cls, history: CallHistory) -> SavedCalls:
        probes = [
            replace(call, **{name: round(getattr(call, name), 4) for name in ("scheduled", "start", "duration_s")})
            for call in history.calls
            if isinstance(call, Sample)
        ]
        others = [] if probes else [Call(call.name, call.start, call.duration_s, call.error) for call in history.calls]
        return cls(replace(history, calls=others, faults=()), probes)

    @property
    def history(self) -> CallHistory:
        return replace(self.others, calls=self.probes or self.others.calls)


class EdgeEvents(Struct, frozen=True, kw_only=True):
    """What a fault on dependencies did. Any other fault has no `edges`."""

    edges: Sequence[ResolvedEdge] = ()
    observations: Sequence[EdgeObservation] = ()  # one for each edge, if the fault ran to its end
    connections_reset: float = NEVER


class History(Struct, frozen=True, kw_only=True, tag_field="format", tag="evenkeel.history/v2"):
    """What the cluster, the clients and Prometheus have seen of a fault, a load test or an observation.

    Users keep these files. If a key of the JSON changes, at any depth, add a step to `migrations`.
    """

    experiment: Result  # its names, proof and timestamps
    record: ExperimentRecord = ExperimentRecord()  # with the checks that had to read the cluster
    policy: Profile  # as `judging_keys` returns it
    client_keys: Mapping[str, int] = {}  # as `client_keys` returns them
    limits: ClientLimits = ClientLimits("", frozenset(), {})
    applications: Sequence[Application] = ()
    hits_application: bool = False

    clock: WallClock
    times: FaultTimes = field(default_factory=FaultTimes)
    healthy_within_s: float = NEVER
    has_rollback: bool = False
    recovered: bool = False  # without the rollback, as far as the fault lets anything recover
    cut_short: bool = False  # the observation ended before a recovery could be seen

    cluster: ClusterEvents = ClusterEvents()
    edges: EdgeEvents = EdgeEvents()
    probes: RecordedProbes = RecordedProbes()
    clients: Sequence[SavedCalls] = ()
    test: Decision | None = None  # the outcome of its assertions
    locust: LocustRun | None = None
    services: Sequence[tuple[Application, ServiceResult]] = ()
    objectives: Mapping[str, Reading] = {}  # by query
    metrics: Metrics | NoMetrics | None = None
    api_writes: ApiWrites | None = None
    data_writes: DataWrites | None = None

    section: Any = None  # a tagged struct with what only `prove`, a load test or `--during` records


def judging_keys(policy: Profile) -> Profile:
    """Return the part of a policy that checks read, which has no secret. `extends` is its built-in profile."""
    return Profile(
        extends=policy.extends or policy.name,
        tiers=policy.tiers,
        budgets=policy.budgets,
        recovery_budget_s=policy.recovery_budget_s,
        stock_timings=policy.stock_timings,
        accept_untested=policy.accept_untested,
        traffic=Traffic(max_outage_s=policy.traffic.max_outage_s, observe_only=policy.traffic.observe_only),
        inside=policy.inside,
        objectives=policy.objectives,
        corroboration=policy.corroboration,
        alerts=policy.alerts,
    )


def client_keys(policy: Profile) -> dict[str, int]:
    """Return a checksum for each setting of a policy that decides which requests are sent, or when a run stops.

    Judging a saved history again can't apply a change to such a setting. `unapplied` uses the checksums to notice one.
    """
    keys: dict[str, object] = {f"probes of {service}": probes for service, probes in policy.probes.items()}
    keys |= {f"journey {PurePath(journey).name}": None for journey in policy.journeys}
    if policy.stop != Stop():
        keys["stop conditions"] = policy.stop
    traffic = replace(policy.traffic, locustfile=PurePath(policy.traffic.locustfile).name)
    for name in ("locustfile", "users", "timeout_s"):
        if getattr(traffic, name) != getattr(Traffic(), name):
            keys[f"traffic.{name}"] = getattr(traffic, name)
    # With so few bits, a checksum can't confirm the guess of a secret.
    return {name: zlib.crc32(msgspec.json.encode(value)) & 0xFFFF for name, value in keys.items()}


def unapplied(recorded: Mapping[str, int], policy: Profile) -> list[str]:
    """Describe the requests that `policy` asks for, and that a run with these `client_keys` has not sent."""
    changed = [name for name, checksum in client_keys(policy).items() if recorded.get(name) != checksum]
    return [f"the run did not have this policy's {', '.join(changed)}; run it again"] if changed else []
