"""The class `Block`, which takes every fault through these steps.

    preflight → record the rollback → inject → verify → [the caller's code] → roll back → wait for health

Blocks can be nested. An inner block treats the pods and nodes that the other open blocks have hit as unavailable. It
rolls back only its own changes, and waits only until its applications are as healthy as they were when it began. The
enclosing block later waits for full health.

Each block keeps its state in a *run* (`ExperimentRun`). A time in `run.times` is `NEVER`, which is infinity, until its
event happens, so `run.times.injected < NEVER` means that the fault was injected.
"""

from __future__ import annotations

import logging
import threading
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager, nullcontext, suppress
from dataclasses import dataclass, field
from functools import partial

from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.crash import raise_if_crash, reporting_crashes
from evenkeel.base.timing import clock
from evenkeel.chaos.checks.judge import judge
from evenkeel.chaos.checks.summary import Conclusion
from evenkeel.chaos.clients.addresses import relay
from evenkeel.chaos.context.experiment_context import OtherFaults
from evenkeel.chaos.experiment.block_clients import BlockClients
from evenkeel.chaos.experiment.conclusion import collection
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring import metrics
from evenkeel.chaos.experiment.measuring.clients import affected_nodes
from evenkeel.chaos.experiment.steps import (
    injection,
    interference,
    new_pods,
    preparation,
    recovery,
    stop_conditions,
    sustaining,
)
from evenkeel.chaos.faults.fault_checks import Ending, by_type
from evenkeel.chaos.history.history import History
from evenkeel.chaos.history.outside_changes import ChangeWatcher, OwnWrites
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.safety import safety_session
from evenkeel.chaos.safety.interrupt import Interrupted, graceful_shutdown
from evenkeel.chaos.safety.monitor import Monitor, StopCondition, Stopped

logger = logging.getLogger("evenkeel.experiments")


class StepError(Exception):
    """A step of a block was refused or has failed. The block's conclusion reports the same reason."""

    def __init__(self, block: Block, reason: str) -> None:
        super().__init__(reason)
        self.block = block


@dataclass
class _Stack:
    """The blocks that are open on one cluster, outermost first, and what they share."""

    blocks: list[Block] = field(default_factory=list)
    runs: list[ExperimentRun] = field(default_factory=list)  # includes the runs of blocks that have ended
    monitor: Monitor = field(default_factory=Monitor)
    step_lock: threading.RLock = field(default_factory=threading.RLock)
    own_writes: OwnWrites = field(default_factory=OwnWrites)
    signals: Sequence[str] = ()  # the names of the signals, such as SIGINT, that this process has received


_stacks: dict[tuple[str, ...], _Stack] = {}


def runs_in_effect() -> list[ExperimentRun]:
    """Return the runs of the open blocks whose fault was injected and whose cluster is not yet healthy again."""
    runs = [block.run for stack in _stacks.values() for block in stack.blocks]
    return [run for run in runs if run.times.injected < NEVER and run.times.healthy == NEVER]


class Block:
    """One fault, from its preflight until the cluster is healthy again.

        with block.opened():
            block.prepare()
            block.start()
            ...
        block.conclusion().result()

    A caller that causes the disruption itself calls `begin` instead of `prepare` and `start`. If it changes the cluster
    through Evenkeel, it must call `guard` before `begin`. A block on which neither `guard` nor `prepare` is called only
    reads from the cluster.

    The steps may be called from any thread, and run one at a time. A step raises `StepError` if it fails, `Stopped` if
    a stop condition triggers, and `InternalError` if Evenkeel crashes. `conditions` are stop conditions in addition to
    those of the clients and of Prometheus.
    """

    def __init__(
        self, run: ExperimentRun, conditions: Sequence[StopCondition] = (), clients: BlockClients | None = None
    ) -> None:
        self.run = run
        self.clients = clients or BlockClients(run)
        self.clean_up_timeout_s = safety_session.ROLLBACK_TIMEOUT_S
        self._history: History | None = None
        self._own_conditions = conditions
        self._stack = _Stack()
        self._watching = ExitStack()
        self._sustainer = sustaining.Sustainer(run)
        # The ids of the journal entries that belong to enclosing blocks, and that this block must not roll back.
        self._earlier_entries: frozenset[int] = frozenset()
        # The runs of finished inner blocks whose return to health this block must wait for.
        self._inner_runs: list[ExperimentRun] = []
        self._aborted = False  # if True, no further step may run, apart from the rollback
        # The name of an exception, such as KeyboardInterrupt, that ended the block without a wait for the recovery.
        self._ended_by = ""
        self._stopped = False
        self._endings = [  # the fault's own last steps that have not run yet
            ending
            for ending in by_type(run.fault.checks, Ending)
            if not ending.targets or run.experiment.target in ending.targets
        ]

    @contextmanager
    def opened(self) -> Iterator[None]:
        """Open the block for a `with` statement, and roll everything back at the end, however the statement ends.

        A failed step, a stop condition, SIGINT and SIGTERM end the statement without an exception. The block's
        `conclusion` reports them instead. If a rollback fails, the watchdog keeps trying.
        """
        with self._on_stack():
            record = partial(interference.record, self.run)
            self._changes = ChangeWatcher(self.run.context.rest, self._stack.own_writes, record)
            try:
                with suppress(Interrupted), self._stopping():
                    yield
            except BaseException:
                self._close(evaluate=not self._aborted)
                raise
            self._close(evaluate=True)

    def guard(self) -> None:
        """Run the preflight checks, and start the watchdog."""
        run = self.run
        with self._step():
            progress.report(f"{run.experiment.name}: preflight and baseline")
            self._account_for_others()
            preparation.check(run)
            self.clients.check()
            # A nested block shares the enclosing block's watchdog and journal. It notes which journal entries exist
            # already, so that its own clean-up leaves them in place.
            if sessions := [other.session for other in self._other_runs() if other.session is not None]:
                run.session = sessions[0]
                self._earlier_entries = frozenset(entry.id for entry in run.session.journal.entries())
            preparation.start_watchdog(run)

    def begin(self) -> None:
        """Start the clients, and record the present time as the start of a disruption that the caller causes."""
        with self._step():
            self.clients.start()
            self.run.times.injected = self.run.times.proven = clock.now()

    def prepare(self) -> None:
        """Call `guard`, start the clients, choose the victim and record its rollback."""
        with self._stack.step_lock:
            self.guard()
            self._choose_victim()

    def _choose_victim(self) -> None:
        """Start the observer and the clients, choose the victim, record its rollback, and watch it for changes."""
        run = self.run
        with self._step():
            preparation.start_observer(run)
            self._changes.watch(interference.workloads(run))
            self.clients.start()
            injection.prepare(run)
            runs = (run, *self._other_runs())
            # Keep the relay pod, which carries the test's connections to Services, off the nodes that any block hits.
            relay.avoid(run.context.cluster, {node for hit in runs for node in affected_nodes(hit.fault, hit.victim)})
            self.clients.before_injection()
            # Also watch the fields that the fault will edit, in case somebody else overwrites them.
            self._changes.watch(dict.fromkeys(run.victim.paths, run.victim.fields))

    def require_sustainable(self) -> None:
        """Refuse the prepared fault if it would end by itself, possibly before the caller's code has finished."""
        with self._step():
            if reason := sustaining.why_not_sustainable(self.run):
                raise preparation.NotStartedError(reason)

    def recheck(self) -> None:
        """Check that the victim may still be hit. Call this if time has passed since `prepare`."""
        with self._step():
            self._account_for_others()
            injection.recheck(self.run)

    def start(self) -> None:
        """Inject the prepared fault, and wait for the proof that it took effect.

        If the proof does not come, this method still returns, and `run.times.proven` stays `NEVER`.

        The fault is refused if a stop condition is met already. Otherwise the stop conditions are watched from now on,
        and the `Sustainer` checks in the background that the fault stays in place.
        """
        with self._step():
            # Another thread has stopped the block, so nothing would roll back a fault that is injected now.
            if self._stopped:
                raise preparation.NotStartedError("not started: its block had ended")
            recovery.note_ended_effects(self._stack.runs)
            injection.read_evidence(self.run)
            conditions = [*self.clients.conditions(), *self._own_conditions, *stop_conditions.on_prometheus(self.run)]
            conditions += new_pods.stop_condition(self.run, is_alone=lambda: len(self._stack.runs) == 1)
            stop_conditions.require_clear(conditions)
            self._watching.enter_context(self.run.monitor.watching(conditions, self._roll_back_for_caller))
            self._sustainer.start()
            with self._writing():
                injection.inject(self.run)
            # Read the fields that the fault has just edited, so that later changes are compared with its values.
            if self.run.victim.fields:
                self._changes.read()
            with self.clients.verifying():
                injection.verify(self.run)

    def run_to_end(self) -> None:
        """Run the fault's own last steps (its `Ending`) now, as part of the injection, and not at the block's end."""
        with self._step():
            while self._endings:
                recovery.take_ending(self.run, self._endings.pop())
                self.run.times.injection_finished = clock.now()

    def wait_for_recovery(self, meanwhile: Callable[[], None] | None = None) -> None:
        """Wait until the cluster and the clients have recovered as far as they can while the fault is in place.

        Afterwards, `run.recovered` says whether they did. `meanwhile` is called at each poll until the cluster has
        recovered.
        """
        with self._step():
            recovery.observe(self.run, self.clients.status, meanwhile)
            self.clients.after_observation()

    def stop(self) -> None:
        """Roll the fault back and wait for a healthy cluster. A second call does nothing.

        Before the rollback, the fault completes its proof, is checked to be still in place, and runs its own last
        steps.
        """
        run = self.run
        with self._step():
            recovery.finish(run, self._stack.runs)
        with run.monitor.uninterrupted(), self._step():
            if self._stopped:
                return
            self._stopped = True
            recovery.note_ended_effects(self._inner_runs)
            self._sustainer.confirm()
            if run.victim.fields and run.monitor.trigger is None:
                # Read the edited fields now. After the rollback, a field that somebody else has removed would look as
                # if it had been rolled back.
                self._changes.read()
            self._end_fault()
            self._watching.close()
            if run.monitor.trigger is not None:
                run.cut_short = True
                progress.report(f"stop condition: {run.monitor.trigger.message}")
            with interference.yielding_quota(run):
                self._roll_back()
            if run.times.injected < NEVER and run.awaits_health:
                self._await_health()

    @property
    def history(self) -> History:
        """The record of what has happened in the block.

        It includes the clients' calls only after the block has closed, and only if the block was not aborted by an
        exception.
        """
        if self._history is not None:
            return self._history
        history = collection.of_block(self.run, self.clients.measurement)
        return replace(history, record=replace(history.record, needs_limit=self.clients.has_limits))

    def verify_recovery(self, *, next_fault: float = NEVER, max_wait_s: float = metrics.MAX_SCRAPE_WAIT_S) -> None:
        """Read from Prometheus the series that show the recovery, and add them to the history of the closed block.

        This does nothing if the history has them already, if nothing was injected, or if the run was interrupted. The
        arguments are those of `metrics.read`.
        """
        history, until = self._history, self.clients.measurement.probed_until
        if history is not None and history.record.injected and history.metrics is None and not self.run.interrupted:
            with reporting_crashes():
                series = metrics.read(self.run, probed_until=until, next_fault=next_fault, max_wait_s=max_wait_s)
            self._history = replace(history, metrics=series)

    def conclusion(self) -> Conclusion:
        """Judge the history. Without probes, a block passes if its fault was proven and the cluster is healthy."""
        with reporting_crashes():
            return judge(history := self.history, history.policy)

    def _clean_up(self) -> None:
        """Stop the background threads, and roll back the journal entries that don't belong to enclosing blocks."""
        run = self.run
        run.observer.stop()
        self._sustainer.close()
        if run.session is not None:
            failed = run.session.clean_up(self.clean_up_timeout_s, keep=self._earlier_entries).failed
            run.problems += [f"not undone: {text}; run `evenkeel cluster heal`" for text in failed]

    @contextmanager
    def _step(self) -> Iterator[None]:
        """Run the enclosed code as one step, under the lock that all nested blocks share.

        Any exception other than `Stopped` aborts the block. An ordinary error is recorded and raised as `StepError`.
        """
        with self._stack.step_lock:
            if self._aborted:
                raise StepError(self, f"{self.run.experiment.name} has ended early")
            try:
                yield
            except Stopped:
                raise
            except BaseException as error:
                self._aborted = True
                if isinstance(error, Exception):
                    raise StepError(self, self._record(error)) from error
                raise

    def _record(self, error: Exception) -> str:
        """Record why the block can't pass, and return that text. Raises `InternalError` for a crash."""
        raise_if_crash(error)
        logger.info("a step of %s has failed", self.run.id, exc_info=error)
        reasons = self.run.refusals if isinstance(error, preparation.NotStartedError) else self.run.problems
        text = str(error) or type(error).__name__
        if text not in reasons:
            reasons.append(text)
        return text

    @contextmanager
    def _stopping(self) -> Iterator[None]:
        """Call `stop` after the enclosed code, even after a failed assertion, unless the block was aborted.

        `stop` is also skipped after a signal, because it waits for a healthy cluster and the process is about to end.
        `Stopped` and this block's own `StepError` are swallowed, because the conclusion reports them.
        """
        try:
            with suppress(Stopped):
                yield
        except StepError as error:
            if error.block is not self or not (self.run.problems or self.run.refusals):
                raise
        except (KeyboardInterrupt, SystemExit, GeneratorExit) as error:
            self._aborted = True
            self._ended_by = type(error).__name__
            raise
        finally:
            if not (self._aborted or self._stack.signals):
                with suppress(StepError, Stopped):
                    self.stop()

    def _close(self, *, evaluate: bool) -> None:
        """Roll back what is left, stop the clients and clean up. No further step of the block can run afterwards.

        After a signal or an exception such as KeyboardInterrupt, the run is marked as interrupted and can't pass. With
        `evaluate`, this also reads the final evidence and stores the complete history.
        """
        run = self.run
        with run.monitor.uninterrupted():
            if self._stack.signals:
                run.monitor.cancel()  # ends a step in another thread
            if cause := next(iter(self._stack.signals), self._ended_by):
                run.interrupted = run.cut_short = True
                run.problems.append(f"interrupted by {cause}")
            with self._stack.step_lock:
                self._aborted = True
                self._watching.close()
                try:
                    self._try(self._roll_back)
                    if evaluate:
                        self._try(self.clients.read_evidence)
                        self._try(partial(interference.record_deleted_pods, run, self._stack.runs))
                finally:
                    self._try(self._changes.stop)
                    try:
                        self._try(self.clients.stop)
                    finally:
                        self._try(self._clean_up)
            run.trigger = run.monitor.trigger
        if evaluate:
            with reporting_crashes():
                self._history = self.clients.history()

    def _try(self, step: Callable[[], None]) -> None:
        """Call `step`, and record its error instead of raising it, so that the later steps of a clean-up still run."""
        try:
            step()
        except Exception as error:
            self._record(error)

    def _end_fault(self) -> None:
        """Run the fault's own last steps (its `Ending`), which count as the start of the rollback.

        The stop conditions are still watched during these steps.
        """
        run = self.run
        with suppress(Stopped):
            while self._endings and run.times.injection_finished < NEVER:
                run.monitor.check()
                run.times.rollback_started = min(run.times.rollback_started, clock.now())
                recovery.take_ending(run, self._endings.pop())

    def _roll_back(self) -> None:
        """Roll back the faults of the inner blocks that are still in place, innermost first, and then this fault."""
        blocks = self._stack.blocks
        for inner in reversed(blocks[blocks.index(self) + 1 :]):
            if inner.run.times.rollback_started == NEVER:
                inner.run.problems.append(f"it was rolled back early, with the enclosing {self.run.experiment.name}")
                inner._aborted = True
                inner._try(inner._roll_back)
        with self._writing():
            recovery.roll_back(self.run)

    @contextmanager
    def _writing(self) -> Iterator[None]:
        """Mark the enclosed edits as Evenkeel's own, so that no open block reports them as somebody else's changes."""
        edits_objects = bool(self.run.victim.fields) or self.run.fault.restores_values
        with self._stack.own_writes.writing() if edits_objects else nullcontext():
            yield

    def _roll_back_for_caller(self) -> None:
        """Roll back the faults of all open blocks, innermost first.

        The monitor calls this from its own thread if the caller's code keeps running after a stop condition has
        triggered.
        """
        with self._stack.step_lock:
            for block in reversed(self._stack.blocks):
                block._try(block._roll_back)

    @contextmanager
    def _on_stack(self) -> Iterator[None]:
        """Register this block as open on its cluster. The outermost block also installs the signal handlers."""
        key = safety_session.cluster_key(self.run.context.cluster)
        stack = self._stack = _stacks.setdefault(key, self._stack)
        self.run.monitor = stack.monitor
        with ExitStack() as scope:
            if not stack.blocks:
                scope.callback(_stacks.pop, key)
                stack.signals = scope.enter_context(graceful_shutdown())
                scope.enter_context(stack.monitor.interrupting())
            stack.blocks.append(self)
            stack.runs.append(self.run)
            scope.callback(stack.blocks.remove, self)
            yield

    def _other_runs(self) -> list[ExperimentRun]:
        return [block.run for block in self._stack.blocks if block is not self]

    def _account_for_others(self) -> None:
        """Record in the context which pods and nodes the other blocks have hit, or are prepared to hit."""
        ended_unrecovered = [
            run for block in self._stack.blocks for run in block._inner_runs if run.times.healthy == NEVER
        ]
        open_unrecovered = [run for run in self._other_runs() if run.times.healthy == NEVER]
        self.run.context.other_faults = _faults_of(open_unrecovered + ended_unrecovered)

    def _others_in_place(self) -> list[Block]:
        """Return the other open blocks whose fault was injected and is not yet being rolled back."""
        others = (block for block in self._stack.blocks if block is not self)
        return [
            block for block in others if block.run.times.injected < NEVER and block.run.times.rollback_started == NEVER
        ]

    def _await_health(self) -> None:
        """Wait for a healthy cluster after the rollback, and record when the fault's effects ended.

        The fault of another block may still be in place and keep the applications unhealthy. In that case, the
        innermost such block takes over the wait for them.
        """
        context = self.run.context
        in_place = self._others_in_place()
        context.other_faults = _faults_of([block.run for block in in_place])
        problem = recovery.wait_healthy(self.run, self.clients.status)
        # A nested block reports an unhealthy cluster only if the policy's limits apply to its clients. Otherwise it
        # leaves that to the enclosing block, which waits for health again.
        if problem and (self.clients.has_limits or not self.run.is_nested):
            self.run.problems.append(problem)
        if not self.run.is_ending_early:
            self.clients.after_recovery()
        # `_inner_runs` are inner blocks that have already handed their wait over to this one.
        runs = [self.run, *self._inner_runs]
        applications = context.all_applications
        if self.run.times.healthy < NEVER and not any(map(context.is_hit_by_others, applications)):
            for run in runs:
                run.times.effects_ended = min(run.times.effects_ended, clock.now())
        elif in_place:
            in_place[-1]._inner_runs += runs
            in_place[-1].run.context.take_over(context)
            recovery.note_ended_effects(runs)


def _faults_of(runs: Sequence[ExperimentRun]) -> OtherFaults | None:
    """Return the pods, nodes and applications that the faults of these runs hit, or None if there are no runs."""
    if not runs:
        return None
    return OtherFaults(
        footprints=[footprint for run in runs for footprint in run.injection.footprints],
        nodes=frozenset(node for run in runs for node in run.disrupted_nodes),
        applications=frozenset(str(app) for run in runs for app in run.context.applications),
    )
