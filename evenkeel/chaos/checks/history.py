"""All that happened in one experiment, as plain data. `judge` turns it into a result, now or in a later process.

Times are seconds on the monotonic clock of the machine that ran it, and `NEVER` for what did not happen. A history has
no secret, header value or body.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from msgspec import Struct

from evenkeel.base.profile import Profile
from evenkeel.base.profile.fields import Traffic
from evenkeel.base.result.services import ServiceResult
from evenkeel.chaos.checks.outage_limit import ClientLimits
from evenkeel.chaos.checks.record import ExperimentRecord
from evenkeel.chaos.clients.prober.config import Target
from evenkeel.chaos.clients.prober.sample import Recording
from evenkeel.chaos.clients.traffic.objectives import Reading
from evenkeel.chaos.clients.traffic.recording import LocustRun
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.context.edges import EdgeObservation, ResolvedEdge
from evenkeel.chaos.faults.etcd.etcd import Leadership as Raft
from evenkeel.chaos.faults.observation import Step
from evenkeel.chaos.history.fault_times import Clock, FaultTimes
from evenkeel.chaos.history.leases import Election
from evenkeel.chaos.history.metrics import Metrics, NoMetrics
from evenkeel.chaos.history.poll_history import PollHistory
from evenkeel.chaos.history.writes import ApiWrites, DataWrites
from evenkeel.chaos.result import Result
from evenkeel.kube.clusters.pressure import CpuUsage


class ClusterEvents(Struct, frozen=True, kw_only=True):
    """What the cluster did, and when it could be read."""

    steps: Sequence[Step]  # of the recovery, also those that were not seen
    polls: Mapping[str, PollHistory]
    until: float
    elections: Sequence[Election]
    etcd_leadership: tuple[Raft | None, Raft | None]  # before and after
    cpu_usage: Sequence[CpuUsage | None]  # of the machine that the nodes share, between the phases

    def polls_of(self, kind: str) -> PollHistory:
        """Return the polls of one kind of object. There are none if it was not observed."""
        return self.polls.get(kind, PollHistory(kind=kind))


class ProbePod(Struct, frozen=True, kw_only=True):
    """The probes from one pod in the cluster."""

    node: str
    recording: Recording
    log_problem: str  # why some may be missing
    clock_error_s: float
    was_hit: bool  # the fault disrupted its node


class Probes(Struct, frozen=True, kw_only=True):
    """The probes from the start of the baseline until the probers were stopped."""

    since: float
    until: float
    outside: Recording | None  # from this machine; None: they could not be read
    pods: Sequence[ProbePod]
    required: Sequence[Target]  # those of the policy that a pod must send
    unprobed_reasons: Sequence[str]  # what was not measured from inside, and why


class EdgeEvents(Struct, frozen=True, kw_only=True):
    """What a fault on dependencies did. Any other fault has no `edges`."""

    edges: Sequence[ResolvedEdge]
    observations: Sequence[EdgeObservation]  # one for each edge, if the fault ran to its end
    connections_reset: float


class History(Struct, frozen=True, kw_only=True, tag_field="format", tag="evenkeel.history/v1"):
    """One fault that was injected, with what the cluster, the clients and Prometheus have seen of it."""

    experiment: Result  # its names, proof and timestamps
    record: ExperimentRecord  # what the block itself has shown, with the checks that had to read the cluster
    policy: Profile  # as `judging_keys` returns it
    limits: ClientLimits
    applications: Sequence[Application]
    hits_application: bool

    clock: Clock
    times: FaultTimes
    healthy_within_s: float
    has_rollback: bool
    recovered: bool  # without the rollback, as far as the fault lets anything recover
    cut_short: bool  # the observation ended before a recovery could be seen

    cluster: ClusterEvents
    edges: EdgeEvents
    probes: Probes
    locust: LocustRun | None
    services: Sequence[tuple[Application, ServiceResult]]
    objectives: Mapping[str, Reading]  # by query
    metrics: Metrics | NoMetrics | None
    api_writes: ApiWrites | None = None
    data_writes: DataWrites | None = None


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
        objectives=policy.objectives,
        corroboration=policy.corroboration,
    )
