"""Opens Evenkeel's own clients around a block, and takes the readings that the fault's checks need.

with block.guarded(), measured.clients_running(), block.opened():
    measured.prepare()
    measured.start()
    measured.wait_for_recovery()
    measured.stop()
measured.history
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, suppress
from functools import partial

from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.crash import reporting_crashes
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.context.aim import NamedNode, NamedZone
from evenkeel.chaos.experiment.block import Block, StepError
from evenkeel.chaos.experiment.conclusion import probe_history
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring import (
    detection,
    edge_faults,
    final_checks,
    own_traffic,
    probe_plan,
    probe_status,
    services,
)
from evenkeel.chaos.experiment.measuring.clients import Clients
from evenkeel.chaos.experiment.measuring.probe_plan import ProbePlan
from evenkeel.chaos.experiment.steps import injection, recovery, selection, stop_conditions
from evenkeel.chaos.faults.etcd import etcd
from evenkeel.chaos.faults.fault_checks import SingleLeader, Stage, by_type
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.history import EdgeEvents, History
from evenkeel.chaos.history.leases import Leadership
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.writes import ApiWrites
from evenkeel.chaos.safety.preflight import RefusedError
lazy from evenkeel.chaos.experiment.live_controls import ControlBaseline

LONG_INJECTION_S = 10.0  # the CPU usage of a shorter injection is not read: a short burst is no overload
LAST_PROBES_S = 2.0  # the longest wait for a request after the rollback, without which writes can't be judged


class MeasuredBlock:
    """The steps of `block`, each with what the clients add to it. `plan` chooses their requests."""

    def __init__(self, block: Block, plan: Callable[[ExperimentRun], ProbePlan] = probe_plan.of_applications) -> None:
        self.block, self.run = block, block.run
        self._plan = plan
        self._clients: Clients | None = None
        self._is_unmeasured = self._has_recovered = False
        self._unhealthy = ""
        self._controls: Mapping[str, ControlBaseline] = {}
        self._edges: EdgeEvents | None = None
        self._etcd_leadership: tuple[Leadership | None, Leadership | None] = (None, None)
        self._api_writes: ApiWrites | None = None
        self._history: History | None = None

    @property
    def clients(self) -> Clients:
        assert self._clients is not None
        return self._clients

    @contextmanager
    def clients_running(self, *, meanwhile: Callable[[], None] = lambda: None) -> Iterator[None]:
        """Run the clients during a `with` statement, unless the block would be refused. The block must be guarded.

        `meanwhile` is called once, while the probes measure their baseline.
        """
        block, run = self.block, self.run
        try:
            self._start_clients(meanwhile)
            block.conditions += stop_conditions.on_outage(run, partial(probe_status.outage_over, self.clients))
            try:
                yield
            except BaseException:
                if not block.is_aborted:
                    self._finish()
                raise
            self._finish()
        finally:
            with run.monitor.uninterrupted():
                if self._clients is not None:
                    block.attempt(self._clients.stop)
                block.attempt(run.await_cpu_usage)

    def _start_clients(self, meanwhile: Callable[[], None]) -> None:
        block, run = self.block, self.run
        try:
            block.check()
            with block.step():
                plan = self._plan(run)
                probe_plan.build_prober(run, plan)
            block.guard()
            block.observe()
            with block.step():
                if _must_hit(run):
                    _require_hit(run, selection.select(run.context, run.fault))
                run.begin_reading_cpu_usage()  # other work on the machine is easiest to detect before the fault
                if by_type(run.fault.checks, SingleLeader):
                    self._etcd_leadership = etcd.leadership_or_none(run.context), None
                self._clients = Clients(run, plan)
                self._clients.start(meanwhile)
        except StepError as error:
            self._is_unmeasured = isinstance(error.__cause__, services.UnmeasuredError)
            raise

    def prepare(self) -> None:
        """Choose the victim, and wait for a new baseline if that has made a probe fail."""
        self.block.choose_victim()
        with self.block.step():
            if _must_hit(self.run):  # its pods may have moved during the baseline
                _require_hit(self.run, self.run.victim)
            self._controls = detection.read_baselines(self.run)
            self.run.read_cpu_usage()
            self.clients.await_baseline()
            detection.audit(self.run, self._controls, Stage.BEFORE_INJECTION)

    def recheck(self) -> None:
        """Check that the victim may still be hit, and that this still tests the application."""
        self.block.recheck()
        if _must_hit(self.run):
            with self.block.step():
                _require_hit(self.run, self.run.victim)

    def start(self) -> None:
        """Inject the fault, and check that the audit notices it before and after its proof."""
        block, run = self.block, self.run
        with block.step():
            block.inject()
            if clock.now() - run.times.injected >= LONG_INJECTION_S:  # a drain already starts replacement pods
                run.read_cpu_usage()
            detection.audit(run, self._controls, Stage.BEFORE_EFFECT)
            block.verify()
            detection.audit(run, self._controls, Stage.IN_EFFECT)

    def wait_for_recovery(self, *, meanwhile: Callable[[], None] = lambda: None) -> None:

        holds = probe_status.recovery_condition(self.clients)

        def poll() -> None:
            nonlocal holds
            holds = probe_status.recovery_condition(self.clients)  # the cluster may have relapsed
            self.run.cut_short |= bool(self.clients.prober.ended_early)
            meanwhile()

        self.block.wait_for_recovery(until=lambda: holds(), meanwhile=poll)
        with self.block.step():
            self.run.begin_reading_cpu_usage()
            if self.run.injection.rollback is not None:  # its load must not count as that of the fault
                self.run.await_cpu_usage()
            self._edges = edge_faults.finish(self.run) or self._edges

    def stop(self) -> None:
        if self.block.roll_back():
            self._recover(self.block.wait_until_healthy)

    def _recover(self, wait_healthy: Callable[..., str]) -> None:
        run, clients = self.run, self.clients
        self._has_recovered = True
        with run.monitor.uninterrupted(), self.block.step():
            unsteady = partial(probe_status.unsteady, clients)
            self._unhealthy = wait_healthy(unsteady, partial(probe_status.last_api_failure, clients))
            if run.is_ending_early:
                return
            if self._edges is not None:
                edge_faults.await_reconnections(run, self._edges)
            if run.times.healthy < NEVER:
                self._cool_down()
                if problems := run.context.health_problems():
                    run.problems.append(f"became unhealthy again after the recovery: {'; '.join(problems)}")
            end = clock.now()
            if clients.traffic is not None:
                clients.traffic.wait_until_conclusive(run.times.injected)
            run.objectives = own_traffic.read_objectives(clients.objectives, run.times.injected, end)
            if run.times.effects_ended < NEVER:
                run.times.effects_ended = clock.now()

    def _cool_down(self) -> None:
        """Keep probing after the recovery. The time since it counts if it is known to have been calm."""
        run, clients = self.run, self.clients
        cooldown_s = run.experiment.cooldown_s

        def has_been_calm() -> bool:
            return clock.now() >= max(recovery.replaced_since(run), probe_status.last_failure(clients)) + cooldown_s

        if clients.traffic is None and clients.writer is None and recovery.replaced_since(run) < NEVER:
            wait_until(has_been_calm, cooldown_s)
        else:
            clock.sleep(cooldown_s)
        wait_until(lambda: probe_status.all_succeeded_since(clients, run.times.rollback_finished), LAST_PROBES_S)

    def _finish(self) -> None:
        """Read the last evidence. A block that ended early has waited only for the cluster."""
        run = self.run
        if run.times.injected == NEVER:
            return
        if not (self._has_recovered or self.block.is_aborted or run.interrupted):
            with suppress(StepError):
                self._recover(partial(recovery.wait_healthy, run) if run.times.healthy < NEVER else lambda *_: "")
        with run.monitor.uninterrupted():
            self.block.attempt(self._read_evidence)

    def _read_evidence(self) -> None:
        run, clients = self.run, self.clients
        if clients.traffic is not None:
            clients.traffic.stop()
        if (before := self._etcd_leadership[0]) is not None:
            self._etcd_leadership = before, etcd.leadership_or_none(run.context)
        final_checks.of_restarts(run)
        if clients.writer is not None:
            clients.writer.finish()
        run.requests_ended = clock.now()
        clients.prober.stop()
        run.begin_reading_cpu_usage()  # only now, because entering the nodes can disturb the probes
        clients.probes.read_back(run.requests_ended)
        self._api_writes = final_checks.read_api_writes(run, clients.prober)
        final_checks.of_cluster(run)

    @property
    def history(self) -> History:
        """The block's history. Once it is closed, this has the clients' calls too."""
        history = self.block.history
        if self._history is None and self.block.is_closed:
            with reporting_crashes():
                self._history = self._with_clients(history)
            self.run.samples_path.unlink(missing_ok=True)
        return replace(self._history or history, metrics=history.metrics)

    def _with_clients(self, history: History) -> History:
        run, clients = self.run, self._clients
        problems = dict.fromkeys(filter(None, (*history.record.problems, self._unhealthy)))
        history = replace(history, record=replace(history.record, needs_limit=True, problems=tuple(problems)))
        if clients is None:
            return replace(history, services=services.results(run, [], None) if self._is_unmeasured else ())
        history = replace(history, limits=clients.plan.limits, applications=clients.plan.applications)
        if history.applications and (history.record.proven or self._is_unmeasured or clients.probes.pods):
            history = replace(history, services=services.results(run, clients.sent(), clients.traffic))
        if not history.record.injected:
            return history
        progress.report("evaluating")
        return replace(
            probe_history.add(history, clients),
            cluster=replace(history.cluster, etcd_leadership=self._etcd_leadership),
            edges=self._edges or history.edges,
            api_writes=self._api_writes,
        )


def _must_hit(run: ExperimentRun) -> bool:
    """A block accepts a named node without the application's pods, but surviving its loss would show nothing."""
    return run.settings.must_survive and isinstance(run.context.on, NamedNode | NamedZone)


def _require_hit(run: ExperimentRun, victim: Victim) -> None:
    if refusals := injection.misses(run, victim):
        raise RefusedError(refusals)
