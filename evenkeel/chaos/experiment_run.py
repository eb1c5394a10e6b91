"""One run of an experiment: the state that its steps share."""

from __future__ import annotations

import secrets
import time
from pathlib import Path

import msgspec

from evenkeel.chaos.checks.seen_meanwhile import Known
from evenkeel.chaos.clients.client import Client
from evenkeel.chaos.clients.defined import Defined
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.experiment import Experiment
from evenkeel.chaos.faults.etcd.etcd import Leadership as Raft
from evenkeel.chaos.faults.fault import Evidence, Fault, Observation, Victim
from evenkeel.chaos.node_replacement import VictimNodes
from evenkeel.chaos.observing.observer import Observer
from evenkeel.chaos.observing.sight import NEVER
from evenkeel.chaos.result import Check, timestamp
from evenkeel.chaos.settings import Settings
from evenkeel.chaos.stopping.monitor import Monitor
from evenkeel.chaos.watch import Watch
from evenkeel.clusters.pressure import CpuUsage
from evenkeel.data.writer import Writer
from evenkeel.prober.prober import Prober
from evenkeel.profile import Profile
from evenkeel.safety.guard import GuardError

NOBODY = Victim("", "")


class Clock:
    """The monotonic clock everything is judged by, and one wall-clock anchor to print it with."""

    def __init__(self) -> None:
        self._ahead = time.time() - time.monotonic()

    def now(self) -> float:
        return time.monotonic()

    def wall(self, monotonic_s: float) -> float:
        """Unix time of a monotonic reading."""
        return monotonic_s + self._ahead

    def text(self, monotonic_s: float) -> str:
        return timestamp(self.wall(monotonic_s))


class ExperimentRun(msgspec.Struct):
    """One experiment on one cluster: what its steps share. There is one at a time: the Lease allows one per cluster.

    Times are readings of the monotonic clock, infinite for what has not happened.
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
    steady_since: float = NEVER  # every probe was good from here to the injection
    injected: float = NEVER  # the injection has begun
    in_place: float = NEVER  # it has ended
    proven: float = NEVER
    healing: float = NEVER  # healing has begun
    healed: float = NEVER
    healthy: float = NEVER
    probed_until: float = NEVER
    cut_short: bool = False  # the prober or a stop condition ended the observation before the recovery
    interrupted: bool = False  # by a signal, so nobody waited for the recovery
    recovered: bool = False  # without the rollback, as far as the fault lets anything recover
    cpu_usage: list[CpuUsage | None] = []  # read between the phases
    monitor: Monitor = msgspec.field(default_factory=Monitor)
    blast_radius: list[str] = []  # the accepted outages

    victim: Victim = NOBODY
    victim_nodes: VictimNodes = msgspec.field(default_factory=VictimNodes)
    before: Evidence = {}
    after: Evidence = {}
    known: dict[str, Known] = {}  # by control: what it had found before the fault
    entry: int | None = None  # in the undo journal

    troubles: list[str] = []  # why the verdict can't be pass, in the order met
    refused: list[str] = []
    not_applicable: str = ""
    checks: list[Check] = []

    watch: Watch | None = None
    defined: Defined = msgspec.field(default_factory=Defined)  # the profile's probes
    prober: Prober | None = None
    clients: list[Client] = []  # that probe from inside the cluster
    unprobed: list[str] = []  # what is not measured from inside, and why
    writer: Writer | None = None  # to the user's own database or queue
    raft: tuple[Raft | None, Raft | None] = (None, None)  # etcd's leadership before and after

    def __post_init__(self) -> None:
        when = time.strftime("%Y%m%dT%H%M%S", time.gmtime())
        self.id = f"{self.experiment.name}-{when}-{secrets.token_hex(3)}"

    @property
    def samples_path(self) -> Path:
        return self.settings.samples_directory() / f"{self.id}.samples"

    @property
    def guarded(self) -> Watch:
        """The running watchdog. Raises `GuardError` if there is none: then nothing may be changed."""
        if self.watch is None:
            raise GuardError("no watchdog is running for this experiment; nothing is changed")
        return self.watch

    @property
    def probing(self) -> Prober:
        """Raises `LookupError` when none was started."""
        if self.prober is None:
            raise LookupError("nothing is probed")
        return self.prober

    @property
    def observed(self) -> Observation:
        """What the fault is judged by while it lasts."""
        return Observation(self.context, self.victim, self.observer.changes, self.injected)

    def read_cpu_usage(self) -> None:
        """Record the CPU counters of the machine that the nodes share, if they share one."""
        self.cpu_usage.append(self.context.cluster.cpu_usage())
