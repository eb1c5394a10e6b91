"""One run of an experiment: the live resources and the progress that its steps share."""

from __future__ import annotations

import secrets
import time
from pathlib import Path

import msgspec

from evenkeel.base.profile import Profile
from evenkeel.chaos.checks.audit_detection import ControlBaseline
from evenkeel.chaos.checks.outage_limit import ClientLimits, ServiceClasses
from evenkeel.chaos.clients.data.writer import Writer
from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.clients.probes.client import Client
from evenkeel.chaos.clients.probes.user_probes import ProfileProbes
from evenkeel.chaos.clients.traffic.objectives import Objectives
from evenkeel.chaos.clients.traffic.user_traffic import UserTraffic
from evenkeel.chaos.context.edges import EdgeObservation
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.faults.etcd.etcd import Leadership as Raft
from evenkeel.chaos.faults.experiment import Experiment
from evenkeel.chaos.faults.fault import Evidence, Fault
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.node_replacement import VictimNodes
from evenkeel.chaos.history.observer import Observer
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.result import Check, timestamp
from evenkeel.chaos.safety.guard import GuardError
from evenkeel.chaos.safety.monitor import Monitor
from evenkeel.chaos.safety.safety_session import SafetySession
from evenkeel.kube.clusters.pressure import CpuUsage

NO_VICTIM = Victim("", "")


class Clock:
    """The monotonic clock that all measurements use, with a fixed offset to the wall clock for display."""

    def __init__(self) -> None:
        self._offset = time.time() - time.monotonic()

    def now(self) -> float:
        """Return the monotonic time in seconds."""
        return time.monotonic()

    def to_unix_time(self, monotonic_s: float) -> float:
        """Convert a monotonic time to Unix time."""
        return monotonic_s + self._offset

    def format_timestamp(self, monotonic_s: float) -> str:
        """Format a monotonic time as a timestamp for run.json."""
        return timestamp(self.to_unix_time(monotonic_s))


class ExperimentRun(msgspec.Struct):
    """The state that the steps of one experiment share. The run's Lease allows one experiment per cluster at a time.

    Times are seconds on the monotonic clock, and `NEVER` (infinity) for events that have not happened. No verdict is
    taken from this object: `conclusion.collection.collect` freezes what it has measured into an `ExperimentRecord`.
    """

    experiment: Experiment
    fault: Fault
    settings: Settings
    context: ExperimentContext
    profile: Profile
    observer: Observer
    id: str = ""
    clock: Clock = msgspec.field(default_factory=Clock)
    started: float = msgspec.field(default_factory=time.monotonic)
    steady_since: float = NEVER  # every probe succeeded between this time and the injection
    injected: float = NEVER  # when the injection started
    injection_finished: float = NEVER  # when the injection finished
    proven: float = NEVER
    connections_reset: float = NEVER  # of a fault on edges; for a delay, when its observation ended
    rollback_started: float = NEVER  # also set for a fault that needs no rollback
    rollback_finished: float = NEVER
    healthy: float = NEVER
    probed_until: float = NEVER
    cut_short: bool = False  # the prober or a stop condition ended the observation before the recovery
    interrupted: bool = False  # by a signal, so nobody waited for the recovery
    recovered: bool = False  # without the rollback, as far as the fault lets anything recover
    cpu_usage: list[CpuUsage | None] = []  # read between the phases
    monitor: Monitor = msgspec.field(default_factory=Monitor)
    blast_radius: list[str] = []  # the accepted outages
    hit: list[str] | None = None  # as in the result

    victim: Victim = NO_VICTIM
    victim_nodes: VictimNodes = msgspec.field(default_factory=VictimNodes)
    before: Evidence = {}
    after: Evidence = {}
    edge_observations: list[EdgeObservation] = []  # for each of the victim's edges, if the fault ran to its end
    control_baselines: dict[str, ControlBaseline] = {}  # by control id: its findings before the fault
    journal_entry: int | None = None  # the id of the fault's rollback in the journal

    problems: list[str] = []  # reasons why the verdict can't be a pass, in order of occurrence
    refusals: list[str] = []
    not_applicable: str = ""
    checks: list[Check] = []

    session: SafetySession | None = None
    profile_probes: ProfileProbes = msgspec.field(default_factory=ProfileProbes)  # the policy's probes
    service_classes: ServiceClasses = {}  # read in preflight, because the fault may take the API down
    prober: Prober | None = None
    clients: list[Client] = []  # the probe pods inside the cluster
    unprobed_reasons: list[str] = []  # what is not measured from inside, and why
    writer: Writer | None = None  # writes to the user's own database or queue
    traffic: UserTraffic | None = None  # the user's own locustfile
    objectives: Objectives | None = None
    objective_checks: list[Check] = []
    etcd_leadership: tuple[Raft | None, Raft | None] = (None, None)  # etcd's leadership before and after

    def __post_init__(self) -> None:
        start_time = time.strftime("%Y%m%dT%H%M%S", time.gmtime())
        self.id = f"{self.experiment.name}-{start_time}-{secrets.token_hex(3)}"

    @property
    def tests_control_plane(self) -> bool:
        """Whether the control plane is the subject of the experiment."""
        return self.experiment.target in self.fault.control_plane_targets

    @property
    def limits(self) -> ClientLimits:
        """The longest outages that the probes and the locustfile's requests may have."""
        stopped = self.fault.disruption.stopped_probes
        return ClientLimits(self.profile, self.settings, self.fault.id, stopped, self.service_classes)

    @property
    def samples_path(self) -> Path:
        """The file to which the prober writes its samples."""
        return self.settings.samples_directory() / f"{self.id}.samples"

    @property
    def active_session(self) -> SafetySession:
        """The session with the journal and the watchdog. Raises `GuardError` if there is none."""
        if self.session is None:
            raise GuardError(
                "refusing to change the cluster: the watchdog process that would roll the change back is not running"
            )
        return self.session

    @property
    def active_prober(self) -> Prober:
        """The experiment's prober. Raises `LookupError` if none was started."""
        if self.prober is None:
            raise LookupError(
                "can't measure availability: the process that sends this experiment's probe requests was not started"
            )
        return self.prober

    @property
    def observed(self) -> Observation:
        """The state transitions observed so far, from which the fault is evaluated."""
        return Observation(self.context, self.victim, self.observer.changes, self.injected)

    def read_cpu_usage(self) -> None:
        """Record the CPU counters of the machine that the nodes share, if they share one."""
        self.cpu_usage.append(self.context.cluster.cpu_usage())
