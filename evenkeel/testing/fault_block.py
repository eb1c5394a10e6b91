"""The object that `chaos.fault` yields, and how the end of its block reaches the test."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager

import pytest
from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.result.model import Verdict
from evenkeel.chaos.experiment.block import Block, StepError
from evenkeel.chaos.faults.observers import recovery_steps
from evenkeel.chaos.faults.restarts import pod_changes
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.safety.interrupt import MESSAGE, Interrupted
from evenkeel.testing.clients import Client, await_samples
from evenkeel.testing.outcome import Outcome


class FaultBlock:
    """A fault that is in place, or prepared, within a `with` statement. `Chaos.fault` yields it."""

    def __init__(self, block: Block, clients: Sequence[Client] = ()) -> None:
        self._block = block
        self._clients = clients
        self._run = block.run

    def __repr__(self) -> str:
        return f"<{self._run.experiment.name} of {self._run.victim}>"

    @property
    def pods(self) -> list[str]:
        """The names of the pods that were chosen. It is empty for a fault on anything else, such as a node."""
        victim = self._run.victim
        return list(victim.names) if victim.kind in ("Pod", "Pods") else []

    @property
    def nodes(self) -> list[str]:
        """The names of the nodes that were chosen, or of those that run the chosen pods."""
        return list(self._run.victim.nodes)

    @property
    def times(self) -> FaultTimes:
        """When each step happened, as readings of `time.monotonic`."""
        return self._run.times

    @property
    def restarts(self) -> int:
        """How often containers of the application's pods have restarted since the injection.

        For a fault on dependencies, that is the first caller. The test fails if the block has no application.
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
        """What was measured with `probes=True`. Reading it within the block, or without probes, fails the test."""
        __tracebackhide__ = True
        result = self._block.conclusion().result()
        if not result.targets:
            pytest.fail(f"{self} has no measurements: pass probes=True, and read them after the block")
        if result.verdict != Verdict.PASS:
            pytest.fail(_problem(self._block))
        return Outcome(result)

    def start(self) -> None:
        """Inject a fault that was prepared with `start=False`, and return when it is proven.

        The blast radius is checked again first. The test fails if that refuses the fault, or if it can't be proven.

        Raises:
            RuntimeError: The fault was started or stopped before.
        """
        __tracebackhide__ = True
        if min(self.times.injected, self.times.rollback_started) < NEVER:
            raise RuntimeError(f"{self} can't start twice or after its end; pass start=False to choose the moment")
        self._block.recheck()
        _inject(self._block)

    def wait_for_recovery(self, *, within_s: float | None = None) -> None:
        """Wait until Kubernetes has done what it can while the fault lasts: replace pods, or finish a rollout or drain.

        The test fails if that takes longer than `within_s` seconds from the injection; each fault has a default.
        For a blocked drain, which goes on when the test lets it, they count from this call.

        Raises:
            RuntimeError: The fault is not in place.
        """
        __tracebackhide__ = True
        run = self._run
        if self.times.proven == NEVER or self.times.rollback_started < NEVER:
            raise RuntimeError(f"{self} is not in place; wait for the recovery within its block, after its start")
        limits = run.experiment.observe_s
        shortest_s, timeout_s = limits if within_s is None else (0, within_s)
        is_held_up = run.experiment.target in run.fault.retried_targets
        since = self.times.injection_finished if within_s is None else self.times.injected
        deadline = (run.clock.now() if is_held_up else since) + timeout_s
        run.experiment = replace(run.experiment, observe_s=(shortest_s, deadline - self.times.injection_finished))
        self._block.wait_for_recovery()
        run.experiment = replace(run.experiment, observe_s=limits)
        steps = recovery_steps(run.fault.observers, run.observed)
        missing = [step.description for step in steps if step.poller and (step.at or NEVER) > deadline]
        # Without a step that has a time, nothing shows that the recovery came before this call.
        seen = self.times.injection_finished if any(step.poller for step in steps) else run.clock.now()
        if missing or not run.recovered or (within_s is not None and seen > deadline):
            awaited = "; ".join(missing) or "Kubernetes' reaction, such as a failed probe or a finished rollout"
            pytest.fail(f"no recovery from {self} within {timeout_s:g} s; not seen in time: {awaited}")

    def stop(self) -> None:
        """Roll the fault back and wait for a healthy cluster now, instead of at the end of the block."""
        __tracebackhide__ = True
        _complete(self._block, self._clients)
        self._block.stop()


@contextmanager
def entered(
    block: Block,
    clients: Sequence[Client],
    *,
    start: bool,
    recording: AbstractContextManager[None],
    session: pytest.Session,
) -> Iterator[FaultBlock]:
    """Run a test's code within `block`, and fail the test unless the fault was proven and has ended well.

    An exception of that code comes first, and gets the block's own problems as a note. `recording` encloses the block.
    """
    __tracebackhide__ = True
    block.run.has_test_code = True
    try:
        with recording, block.opened():
            block.prepare()
            block.require_sustainable()
            if start:
                _inject(block)
            yield FaultBlock(block, clients)
            _complete(block, clients)
    except (pytest.skip.Exception, pytest.xfail.Exception):
        # A skip must not hide what went wrong, such as a rollback that failed.
        if not (block.run.problems or block.run.trigger or block.conclusion().result().verdict == Verdict.FAIL):
            raise
    except BaseException as error:
        if problem := _problem(block):
            error.add_note(problem)
        raise
    finally:
        progress.report(f"{block.run.experiment.name} has ended")
    if session.exitstatus == pytest.ExitCode.INTERRUPTED:
        return  # a fixture is being torn down, and an exception would keep pytest from tearing down the others
    if block.clients.has_limits:  # the test can read the outcome
        block.verify_recovery()
    if block.run.interrupted:
        raise Interrupted(MESSAGE)
    if problem := _problem(block):
        pytest.fail(problem, pytrace=False)


def _inject(block: Block) -> None:
    block.start()
    if block.run.times.proven == NEVER:
        raise StepError(block, "; ".join(block.run.problems))
    progress.report(f"{block.run.experiment.name} is in place")


def _complete(block: Block, clients: Sequence[Client]) -> None:
    """Keep the rollback from ending a rollout that has only begun, or an outage that is yet to be measured."""
    __tracebackhide__ = True
    run = block.run
    if not run.times.proven < run.times.rollback_started == NEVER:
        return
    if not run.fault.is_transient:
        await_samples(clients, run.times)
    if run.recovered:
        return
    if run.settings.must_survive:
        block.wait_for_recovery()
    elif run.fault.is_gradual:
        FaultBlock(block).wait_for_recovery()


def _problem(block: Block) -> str:
    result = block.conclusion().result()
    return "" if result.verdict == Verdict.PASS else f"{result.name}: {result.reason}"
