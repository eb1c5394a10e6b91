"""Keeps a fault in place for as long as its block lasts.

The block can't pass if the fault ends early, or if something escapes it, such as a new pod that has no packet filter.
"""

from __future__ import annotations

import logging
import threading
from collections.abc import Callable

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts, run_concurrently
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.faults.fault import EscapeWatch, Persistence
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.nodes import timer

logger = logging.getLogger("evenkeel.experiments")

RENEW_INTERVAL_S = timer.ROLLBACK_TIMEOUT_S / 6  # so that a few renewals may fail
# A fault must be absent for this long to count as gone. A single reading can mislead: a frozen process runs for a
# moment when it is killed.
ABSENCE_S = 1.0
READ_TIMEOUT_S = 10.0
POLL_S = 0.2
ESCAPE_POLL_S = 1.0


class Sustainer:
    """Renews the rollback timers of one fault on its nodes, and checks that the fault is still in place.

    Such a timer makes a node undo the fault by itself unless it is renewed. No renewal starts after the rollback has
    begun. The rollback does not wait for a renewal in flight, because that renewal will find no timer to renew.
    """

    def __init__(self, run: ExperimentRun) -> None:
        self._run = run
        self._closed = threading.Event()
        self._threads: list[threading.Thread] = []
        self._escapes: EscapeWatch | None = None

    def start(self) -> None:
        run = self._run
        self._in_thread(self._sustain)
        if run.fault.persistence and run.fault.persistence.escapes:
            escapes = self._escapes = run.fault.persistence.escapes(run.context, run.victim)
            self._in_thread(lambda: self._watch(escapes))

    def confirm(self) -> None:
        """Check one last time, before the rollback, that the fault is in place. A stop condition ends the wait."""
        thread = self._in_thread(self._confirm)
        while thread.is_alive() and self._run.monitor.trigger is None:
            thread.join(POLL_S)

    def close(self) -> None:
        """Wait for commands in flight, which could otherwise start a node access pod after the clean-up."""
        self._closed.set()
        for thread in self._threads:
            thread.join()

    def _in_thread(self, function: Callable[[], None]) -> threading.Thread:
        thread = threading.Thread(target=function, daemon=True)
        thread.start()
        self._threads.append(thread)
        return thread

    def _is_over(self) -> bool:
        return self._run.times.rollback_started < NEVER or self._run.monitor.trigger is not None

    def _sustain(self) -> None:
        run = self._run
        while not (clock.wait(self._closed, RENEW_INTERVAL_S) or self._is_over()):
            try:
                if self._may_prolong():
                    run_concurrently(run.context.cluster.renew_timers, run.victim.nodes)
            except Exception as error:  # if a timer fires because of this, a check finds the fault gone
                logger.info("the timers of %s were not renewed: %s", run.id, error)
            self._check(final=False)

    def _may_prolong(self) -> bool:
        """A fault that keeps this run from its Lease must end before that expires, unless it keeps everybody out."""
        run = self._run
        return run.session is None or run.session.lease.outlasts_timers or bool(run.fault.disruption.total_loss)

    def _watch(self, escapes: EscapeWatch) -> None:
        while not (clock.wait(self._closed, ESCAPE_POLL_S) or self._is_over()):
            try:
                escapes.poll()
            except Exception as error:  # any request can fail in a disrupted cluster; the last poll must succeed
                logger.info("what escapes %s could not be read: %s", self._run.id, error)

    def _confirm(self) -> None:
        run = self._run
        self._check(final=True)
        problem = ""
        for _ in attempts(READ_TIMEOUT_S, POLL_S):
            if run.times.proven == NEVER or run.problems or run.cut_short or self._is_over():
                return
            try:
                problem = self._escape() or self._await_effect()
                break
            except Exception as error:  # any request can fail in a disrupted cluster
                problem = f"is not known to have been complete: {error}"
        if problem:
            run.problems.append(f"the fault on {run.victim} {problem}")

    def _escape(self) -> str:
        if self._escapes is None:
            return ""
        self._escapes.poll()
        escaped = self._escapes.describe()
        return escaped and f"was not in place for {escaped}"

    def _await_effect(self) -> str:
        """Wait until a fault that needs traffic has had an effect, and return an empty string.

        If it has had none within its `verify_timeout_s`, withdraw its proof and return the reason. An effect on only
        some of its edges is recorded as `partial_effect`.
        """
        run, fault = self._run, self._run.fault
        if fault.persistence is None or fault.persistence.why_no_effect is None:
            return ""
        deadline = run.times.injection_finished + fault.timing.verify_timeout_s
        while True:
            evidence = fault.evidence(run.context, run.victim)
            if self._is_over():
                return ""
            run.injection.after = evidence
            reason, has_any_effect = fault.persistence.why_no_effect(run.victim, evidence)
            if not reason:
                return ""
            if clock.now() >= deadline or clock.wait(self._closed, POLL_S):
                if has_any_effect:
                    run.injection.partial_effect = reason
                    return ""
                run.times.proven = NEVER
                return reason

    def _check(self, *, final: bool) -> None:
        """Record a problem if the fault has been absent for `ABSENCE_S`. Only the `final` check minds an unreadable
        cluster.
        """
        run = self._run
        persistence = run.fault.persistence
        if persistence is None or run.times.proven == NEVER or run.problems or run.cut_short:
            return
        absent_since = NEVER
        problem = ""
        for _ in attempts(READ_TIMEOUT_S, POLL_S):
            try:
                if self._is_over() or persistence.ends_by_itself(run.context, run.victim) or _lasts(run, persistence):
                    return
            except Exception as error:  # any request can fail in a disrupted cluster
                if not final:
                    return
                problem = f"is not known to have lasted until its rollback: {error}"
                continue
            absent_since = min(absent_since, clock.now())
            problem = (
                f"was no longer in place {absent_since - run.times.injected:.0f} s after the injection, before its "
                "rollback: it has expired, or something else has changed it. Shorten the block, or pause what did that"
            )
            if clock.now() - absent_since >= ABSENCE_S:
                break
        if not (self._is_over() or run.problems):
            run.problems.append(f"the fault on {run.victim} {problem}")


def why_not_sustainable(run: ExperimentRun) -> str:
    persistence = run.fault.persistence
    if persistence is None or not persistence.ends_by_itself(run.context, run.victim):
        return ""
    return f"the fault on {run.victim} would end by itself, before the block does; run it with `assert_survives`"


def _lasts(run: ExperimentRun, persistence: Persistence) -> bool:
    """Return whether the fault is still in place, or its nodes have been removed from the cluster.

    The removal of a failed node is a recovery, so it does not count as an early end of the fault.
    """
    context, fault, victim = run.context, run.fault, run.victim
    try:
        if persistence.is_in_place is None:
            in_place = fault.verify(victim, run.injection.before, fault.evidence(context, victim))
        else:
            in_place = persistence.is_in_place(context, victim)
    except ClusterError:
        if _are_nodes_gone(run):
            return True
        raise
    return in_place or _are_nodes_gone(run)


def _are_nodes_gone(run: ExperimentRun) -> bool:
    nodes = run.victim.nodes
    return bool(nodes and run.fault.requirements.capabilities) and all(map(run.context.cluster.is_gone, nodes))
