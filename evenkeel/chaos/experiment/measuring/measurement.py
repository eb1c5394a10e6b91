"""The live clients of a measured block, and what they have read so far."""

from __future__ import annotations

from collections.abc import Mapping

import msgspec

from evenkeel.chaos.clients.data.workload import DataWorkload
from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.clients.probes.client import Client
from evenkeel.chaos.clients.probes.probe_pods import ProbePods
from evenkeel.chaos.clients.probes.service_requests import Choice
from evenkeel.chaos.clients.probes.user_probes import ProfileProbes
from evenkeel.chaos.clients.traffic.objectives import Objectives
from evenkeel.chaos.clients.traffic.user_traffic import UserTraffic
from evenkeel.chaos.context.edges import EdgeObservation
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.live_controls import ControlBaseline
from evenkeel.chaos.history.client_limits import ClientLimits
from evenkeel.chaos.history.leases import Leadership as Raft
from evenkeel.chaos.history.metrics import Reading
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.writes import ApiWrites
from evenkeel.kube.clusters.pressure import CpuUsage
from evenkeel.model.impact.outage_limit import ServiceNames


class Measurement(msgspec.Struct):
    """The state that the measuring steps share. Times are seconds on the monotonic clock, or `NEVER`."""

    profile_probes: ProfileProbes = msgspec.field(default_factory=ProfileProbes)  # the policy's probes
    pages: Choice = msgspec.field(default_factory=Choice)  # `GET /` to applications without a probe in the policy
    has_other_clients: bool = False  # the caller's own clients measure the applications instead of the probes
    is_beside_traffic: bool = False  # other clients send the same requests
    is_refused: bool = False  # the fault was refused because nothing would measure the application
    # These are read before the injection, because the fault may take the API down.
    service_names: Mapping[str, Mapping[str, ServiceNames]] = {}
    replicated: frozenset[str] = frozenset()
    prober: Prober | None = None
    pods: ProbePods | None = None
    clients: list[Client] = []  # the probe pods that have started
    unprobed_reasons: list[str] = []  # what is not measured from inside, and why
    writer: DataWorkload | None = None  # writes to the user's own database or queue
    traffic: UserTraffic | None = None  # the user's own locustfile
    objectives: Objectives | None = None

    steady_since: float = NEVER  # every probe succeeded between this time and the injection
    # When the connections of a fault on edges were reset. A delay resets none, and this is the end of its observation.
    connections_reset: float = NEVER
    probed_until: float = NEVER

    api_writes: ApiWrites | None = None
    objective_readings: Mapping[str, Reading] = {}
    cpu_usage: list[CpuUsage | None] = []  # read between the phases
    edge_observations: list[EdgeObservation] = []  # for each of the victim's edges, if the fault ran to its end
    control_baselines: dict[str, ControlBaseline] = {}  # by control id: its findings before the fault
    etcd_leadership: tuple[Raft | None, Raft | None] = (None, None)  # before and after

    @property
    def active_prober(self) -> Prober:
        """The experiment's prober. Raises `LookupError` if none was started."""
        if self.prober is None:
            raise LookupError(
                "can't measure availability: the process that sends this experiment's probe requests was not started"
            )
        return self.prober

    def limits(self, run: ExperimentRun) -> ClientLimits:
        """Return the longest outages that the probes and the locustfile's requests may have."""
        stopped, settings = frozenset(run.fault.disruption.stopped_probes), run.settings
        return ClientLimits(
            run.fault.id, stopped, self.service_names, settings.must_survive, settings.max_outage_s, self.replicated
        )

    def read_cpu_usage(self, run: ExperimentRun) -> None:
        """Record the CPU counters of the machine that the nodes share, if they share one."""
        self.cpu_usage.append(run.context.cluster.cpu_usage())

    def stop(self) -> None:
        """Stop all clients. A second call does nothing."""
        for client in (self.traffic, self.prober):
            if client is not None:
                client.stop()
        if self.writer is not None:
            self.writer.stop()
        if self.pods is not None:
            self.pods.close()
