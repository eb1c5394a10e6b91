"""Implements the marker `under_fault`.

The main thread runs the test repeatedly, while another thread injects the fault, waits for the recovery and rolls the
fault back.
"""

from __future__ import annotations

import contextvars
import math
import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import NoReturn

import pytest

from evenkeel.base.confidentiality import free_text
from evenkeel.base.timing import clock
from evenkeel.chaos.clients.addresses.process import measured
from evenkeel.chaos.clients.figures import STEADY_S
from evenkeel.chaos.clients.outages import compute_outage
from evenkeel.chaos.clients.traffic import outages
from evenkeel.chaos.experiment.runner import UsageError
from evenkeel.chaos.history import path_gaps
from evenkeel.chaos.history.calls import Call, CallHistory
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.testing.api import Chaos
from evenkeel.testing.clients import Client, running
from evenkeel.testing.fault_block import FaultBlock
from evenkeel.testing.marker import Mark

INTERVAL_S = 0.1  # the least time from the start of one run to that of the next
SLOWDOWN = 2  # a run may take this many times as long as the undisturbed first run
JITTER_S = 2.0  # extra time for a run, which allows for a busy machine or a retransmitted packet


class _Runs(Client):
    """The runs of a test, as the calls of a client."""

    def __init__(self, name: str, test: Callable[[], None], max_outage_s: float) -> None:
        super().__init__(name, self, patience_s=0.0)
        self._test = test
        self.timeout_s = JITTER_S + max_outage_s  # `start` adds `SLOWDOWN` times the first run's duration
        self.calls: list[Call] = []
        self.first_failure: BaseException | None = None
        self.latest_start = math.inf

    def run_once(self) -> None:
        """A run that is skipped or too slow counts as failed."""
        __tracebackhide__ = True
        start = self.latest_start = clock.now()
        failure: BaseException | None = None
        try:
            self._test()
        except pytest.exit.Exception:
            raise
        except (pytest.skip.Exception, pytest.xfail.Exception) as skip:  # such as "the service is unreachable"
            failure = AssertionError(f"skipped under the fault: {skip}").with_traceback(skip.__traceback__)
        except (Exception, pytest.fail.Exception) as error:
            failure = error
        duration_s = clock.now() - start
        # The test passed, but its own retries or long timeouts may have hidden an outage.
        if failure is None and duration_s > self.timeout_s:
            failure = TimeoutError(f"a run took {duration_s:.1f} s, and may take {self.timeout_s:.1f} s")
        if failure is None:
            self.calls.append(Call(self.name, start, duration_s))
        else:
            self.calls.append(
                Call(self.name, start, max(duration_s, INTERVAL_S), free_text.describe(failure, self.name))
            )
            if self.first_failure is None:
                self.first_failure = failure
        clock.sleep(max(0.0, INTERVAL_S - duration_s))

    def start(self) -> None:
        __tracebackhide__ = True
        start = clock.now()
        self._test()
        self.timeout_s += SLOWDOWN * (clock.now() - start)

    def history(self, start: float) -> CallHistory:
        return measured(CallHistory(tuple(self.calls), start, clock.now()))

    def stop(self) -> None:
        """Nothing runs in the background."""

    def _start(self, *, disturbed: bool) -> float:
        __tracebackhide__ = True
        self.start()
        return clock.now()

    def _finish(self) -> CallHistory:
        return self._recorded()


def run(name: str, test: Callable[[], None], mark: Mark, chaos: Chaos) -> None:
    """Run `test` once, and then throughout the mark's fault. Raise its first failure unless the mark tolerates it."""
    __tracebackhide__ = True
    with running(_Runs(name, test, mark.max_outage_s), chaos._clients) as runs:
        try:
            block = chaos.fault(mark.name, app=mark.app, on=mark.on, target=mark.variant, start=False)
        except (UsageError, pytest.UsageError, ClusterError, ValueError) as error:
            raise pytest.fail.Exception(f"under_fault: {error}", pytrace=False) from None
        problems = []
        try:
            with block as fault:
                _run_throughout(fault, runs, mark.max_outage_s)
        except pytest.fail.Exception as error:
            problems = [str(error), *getattr(error, "__notes__", ())]
        history = runs._recorded()
        if problems or compute_outage(history.calls).proven_s > mark.max_outage_s:
            _fail(runs, mark, problems)
        if history.unmeasured:  # Evenkeel's own relay to the cluster was slow or broken during some runs
            pytest.fail(f"not measured under {mark.name}: {path_gaps.describe(history.unmeasured)}; repeat the test")


def _run_throughout(fault: FaultBlock, runs: _Runs, max_outage_s: float) -> None:
    """Repeat the test while another thread takes the fault from its injection to its rollback.

    Return when the cluster is healthy and a later run has passed, or when the runs have failed for more than
    `max_outage_s` seconds.
    """
    __tracebackhide__ = True
    recovered, may_stop = threading.Event(), threading.Event()
    ended: Future[None] = Future()

    def drive() -> None:
        try:
            fault.start()
            try:
                fault.wait_for_recovery()
                recovered.set()
                while not clock.wait(may_stop, INTERVAL_S):
                    if clock.now() > runs.latest_start + runs.timeout_s + INTERVAL_S:
                        break
            finally:
                fault._steps.stop()  # a run may hang until the rollback
        except BaseException as error:
            ended.set_exception(error)
        else:
            ended.set_result(None)

    threading.Thread(target=contextvars.copy_context().run, args=[drive], name="under-fault", daemon=True).start()
    try:
        while not ended.done():
            # Read this before the run, so that one whole run happens under the fault, however long the test takes.
            has_recovered = recovered.is_set()
            runs.run_once()
            # Keep the fault until the runs pass despite it, or have failed for longer than the limit. An earlier
            # rollback would cut the outage short, so that the test could pass wrongly.
            is_failing = outages.is_failing(runs.calls, clock.now(), STEADY_S)
            if has_recovered and (not is_failing or compute_outage(runs.calls).proven_s > max_outage_s):
                may_stop.set()
    finally:
        may_stop.set()
    ended.result()
    runs.run_once()
    while runs.calls[-1].error and compute_outage(runs.calls).proven_s <= max_outage_s:
        runs.run_once()


def _fail(runs: _Runs, mark: Mark, problems: list[str]) -> NoReturn:
    __tracebackhide__ = True
    failure = runs.first_failure
    if failure is None:
        pytest.fail("\n".join(problems), pytrace=False)
    failed = sum(bool(call.error) for call in runs.calls)
    failure.add_note(f"Under {mark.name}, {failed} of {len(runs.calls)} runs failed; this is the first.")
    failure.add_note(
        f"They failed for {compute_outage(runs.calls).proven_s:.1f} s; max_outage_s is {mark.max_outage_s:g}."
    )
    for problem in problems:
        failure.add_note(problem)
    raise failure
