"""`FaultBlock`, which `chaos.fault` yields, and the context manager that turns a block's problems into failures."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager

import pytest
from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.result.model import Verdict
from evenkeel.base.timing import clock
from evenkeel.chaos.context import container_starts
from evenkeel.chaos.experiment.block import StepError
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring import metrics
from evenkeel.chaos.faults.observers import recovery_steps
from evenkeel.chaos.faults.restarts import pod_changes
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.safety.interrupt import MESSAGE, Interrupted
from evenkeel.testing.block_record import BlockRecord
from evenkeel.testing.clients import Client, await_samples
from evenkeel.testing.outcome import Outcome


class FaultBlock:
    """A fault that is in place, or prepared, within a `with` statement. `Chaos.fault` yields it."""

    def __init__(self, record: BlockRecord, clients: Sequence[Client] = ()) -> None:
        self._record = record
        self._steps = record.measured or record.block
        self._clients = clients
        self._run = record.run

    def __repr__(self) -> str:
        return f"<{self._run.experiment.name} of {self._run.victim}>"

    @property
    def pods(self) -> list[str]:
        """The names of the pods that the fault hits. The list is empty if it hits something else, such as a node."""
        victim = self._run.victim
        return list(victim.names) if victim.kind in ("Pod", "Pods") else []

    @property
    def nodes(self) -> list[str]:
        """The names of the nodes that the fault hits, or of the nodes that run the pods that it hits."""
        return list(self._run.victim.nodes)

    @property
    def times(self) -> FaultTimes:
        """The time of each step of the fault, such as `injected` and `proven`, in seconds of `time.monotonic`.

        The time of a step that has not happened is infinity.
        """
        return self._run.times

    @property
    def restarts(self) -> int:
        """The number of container restarts in the application's pods since the injection.

        For a fault on dependencies, the application is the first caller. The test fails if the block has no
        application.
        """
        __tracebackhide__ = True
        if not self._run.context.applications:
            pytest.fail(f"{self} follows no pods: name an application with app=")
        restarts = 0
        for change in pod_changes(self._run.observed):
            before = {pod.uid: pod.restarts for pod in change.old or ()}
            restarts += sum(pod.restarts - before.get(pod.uid, 0) for pod in change.new or ())
        return restarts

    @property
    def outcome(self) -> Outcome:
        """The measurements of a fault with `probes=True`, which are available after the block.

        The test fails if it reads this property within the block, or if the fault had no probes.
        """
        __tracebackhide__ = True
        result = self._record.result()
        if not result.targets:
            pytest.fail(f"{self} has no measurements: pass probes=True, and read them after the block")
        if result.verdict != Verdict.PASS:
            pytest.fail(_problem(self._record))
        return Outcome(result)

    def start(self) -> None:
        """Inject a fault that was prepared with `start=False`, and return when it is proven.

        Evenkeel first checks the blast radius again, because the cluster may have changed. The test fails if the fault
        is now refused, or if it can't be proven.

        Raises:
            RuntimeError: The fault was started or stopped before.
        """
        __tracebackhide__ = True
        if min(self.times.injected, self.times.rollback_started) < NEVER:
            raise RuntimeError(f"{self} can't start twice or after its end; pass start=False to choose the moment")
        self._steps.recheck()
        self._inject()

    def wait_for_recovery(self, *, within_s: float | None = None) -> None:
        """Wait until Kubernetes has recovered as far as it can while the fault is in place.

        Depending on the fault, this means that pods were replaced, or that a rollout or a drain has finished. The test
        fails if the recovery takes longer than `within_s` seconds from the injection. Each fault has its own default
        for that limit. For a blocked drain, which continues only when the test unblocks it, the time counts from this
        call.

        Raises:
            RuntimeError: The fault is not in place.
        """
        __tracebackhide__ = True
        run = self._run
        is_in_place = self.times.proven < NEVER and self.times.rollback_started == NEVER
        if not is_in_place:
            raise RuntimeError(f"{self} is not in place; wait for the recovery within its block, after its start")
        default_limits = run.experiment.observe_s
        shortest_s, timeout_s = default_limits if within_s is None else (0, within_s)
        waits_for_test = run.experiment.variant in run.fault.retried_variants  # such as a blocked drain
        since = self.times.injection_finished if within_s is None else self.times.injected
        deadline = (clock.now() if waits_for_test else since) + timeout_s
        # The block reads its shortest and longest wait from the experiment, so they are replaced for this one call.
        run.experiment = replace(run.experiment, observe_s=(shortest_s, deadline - self.times.injection_finished))
        self._steps.wait_for_recovery()
        run.experiment = replace(run.experiment, observe_s=default_limits)
        # A step of the recovery, such as a Ready replacement, is required if a poller watches for it.
        required_steps = [step for step in recovery_steps(run.fault.observers, run.observed) if step.poller]
        late_steps = [step.description for step in required_steps if (step.at or NEVER) > deadline]
        # Two more things can exceed `within_s`: the injection itself can end after the deadline, and without required
        # steps, the recovery is only known to have happened by now.
        confirmed_at = self.times.injection_finished if required_steps else clock.now()
        is_seen_too_late = within_s is not None and confirmed_at > deadline
        if late_steps or not run.recovered or is_seen_too_late:
            awaited = "; ".join(late_steps) or "Kubernetes' reaction, such as a failed probe or a finished rollout"
            pytest.fail(f"no recovery from {self} within {timeout_s:g} s; not seen in time: {awaited}")

    def wait_for_new_pods(self, *, within_s: float = container_starts.START_TIMEOUT_S) -> None:
        """Wait until the pods that replace the fault's victims have started their containers, or an init container.

        They need not be Ready. The test fails if they have not started after `within_s` seconds.
        """
        __tracebackhide__ = True
        run = self._run
        if not container_starts.await_replacements(run.context, run.victim.uids, within_s, run.monitor.check):
            pytest.fail(f"no new pod has started within {within_s:g} s of {self}; see the Events of the Pending pods")

    def stop(self) -> None:
        """Roll the fault back and wait for a healthy cluster now, instead of at the end of the block."""
        __tracebackhide__ = True
        self._complete()
        self._steps.stop()
        _require_every_edge(self._run)

    def _inject(self) -> None:
        run = self._run
        self._steps.start()
        if run.times.proven == NEVER:
            raise StepError(self._record.block, "; ".join(run.problems))
        progress.report(f"{run.experiment.name} is in place")

    def _complete(self) -> None:
        """Wait until a rollback would no longer end the disruption before it was measured."""
        __tracebackhide__ = True
        run = self._run
        if run.times.proven == NEVER or run.times.rollback_started < NEVER:
            return
        if not run.fault.is_transient:
            await_samples(self._clients, run.times)
        if run.recovered:
            return
        if run.settings.must_survive:
            self._steps.wait_for_recovery()
        elif run.fault.is_gradual:
            self.wait_for_recovery()  # this one also fails the test if the recovery does not come in time


@contextmanager
def entered(
    record: BlockRecord,
    clients: Sequence[Client],
    *,
    start: bool,
    recording: AbstractContextManager[None],
    session: pytest.Session,
) -> Iterator[FaultBlock]:
    """Run a test's code within a block, and fail the test unless the fault was proven and has ended without problems.

    If the test's code raises an exception, that is the failure, and the block's own problems are added to it as a note.
    """
    __tracebackhide__ = True
    block, measured, run = record.block, record.measured, record.run
    fault = FaultBlock(record, clients)
    block.expect_changes()  # the test may have threads or processes running already
    try:
        with recording, block.guarded(), ExitStack() as stack:
            stack.callback(_require_every_edge, run)
            if measured is not None:
                stack.enter_context(measured.clients_running())
            with block.opened():
                fault._steps.prepare()
                block.require_sustainable()
                if start:
                    fault._inject()
                yield fault
                fault._complete()
                if measured is not None:
                    measured.stop()
    except pytest.skip.Exception, pytest.xfail.Exception:
        # A skip must not hide a failed rollback or a stop condition. Drop it then, to fail the test below.
        if not (run.problems or run.trigger or record.result().verdict == Verdict.FAIL):
            raise
    except BaseException as error:
        if problem := _problem(record):
            error.add_note(problem)
        raise
    finally:
        progress.report(f"{run.experiment.name} has ended")
    if session.exitstatus == pytest.ExitCode.INTERRUPTED:
        # After Ctrl-C, pytest is tearing down a fixture. An exception would keep it from tearing down the others.
        return
    if run.settings.must_survive:  # the test may read `outcome` next
        metrics.verify_recovery(run)
    if run.interrupted:
        raise Interrupted(MESSAGE)
    if problem := _problem(record):
        pytest.fail(problem, pytrace=False)


def _require_every_edge(run: ExperimentRun) -> None:
    """Withdraw the proof of a fault that has missed some of its edges, because assertions judge it as a whole."""
    if run.injection.partial_effect and run.times.proven < NEVER:
        run.times.proven = NEVER
        run.problems.append(f"the fault on {run.victim} {run.injection.partial_effect}")


def _problem(record: BlockRecord) -> str:
    result = record.result()
    return "" if result.verdict == Verdict.PASS else f"{result.name}: {result.reason}"
