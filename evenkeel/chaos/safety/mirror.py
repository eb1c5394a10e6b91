"""Keeps a run's records in the cluster up to date with its journal."""

from __future__ import annotations

import logging
import threading
from http import HTTPStatus

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.safety import lease, portable, records
from evenkeel.chaos.safety.guard import GuardError
from evenkeel.chaos.safety.journal import Journal
from evenkeel.chaos.safety.lease import LeaseBusyError, RunLease
from evenkeel.chaos.safety.records import Record, Step
from evenkeel.kube.rest import Rest, RestError

logger = logging.getLogger("evenkeel.journal")

WRITE_TIMEOUT_S = 10.0  # for an API server that is changing over


class Mirror:
    def __init__(self, rest: Rest, journal: Journal, run_lease: RunLease) -> None:
        self._rest = rest
        self._journal = journal
        self._lease = run_lease
        self._written: dict[str, Record] = {}  # by namespace
        self._lock = threading.Lock()

    def add(self, *, anew: bool = False) -> None:
        """Record what the cluster lacks. `anew` writes everything, in case that a fault has deleted a record.

        No request is sent if nothing is new, so this may be called while a fault keeps the API down.

        Raises:
            GuardError: A record can't be written.
        """
        with self._lock:
            for namespace, record in self._wanted().items():
                written = None if anew else self._written.get(namespace)
                is_current = written is not None and written.others == record.others
                if not (written and is_current and all(step in written.steps for step in record.steps)):
                    self._write_patiently(namespace, record)

    def prune(self) -> None:
        """Remove the steps that were rolled back. Errors are ignored, because to repeat a rollback does no harm."""
        with self._lock:
            try:
                for namespace, record in self._wanted().items():
                    if record != self._written.get(namespace):
                        self._write(namespace, record)
            except (RestError, LeaseBusyError) as error:
                logger.debug("the record in the cluster is out of date: %s", error)

    def _wanted(self) -> dict[str, Record]:
        """Return the records by namespace. The home is first, because the others are found through it."""
        if not self._lease.taken:
            return {}
        home = self._lease.namespace
        steps: dict[str, list[Step]] = {namespace: [] for namespace in (home, *self._written)}
        for entry in reversed(self._journal.pending()):
            for namespace, step in portable.steps(entry, home):
                steps.setdefault(namespace, []).append(step)
        others = sorted(steps.keys() - {home})
        return {
            namespace: Record(
                holder=self._lease.holder, home=home, steps=listed, others=others if namespace == home else []
            )
            for namespace, listed in steps.items()
        }

    def _write_patiently(self, namespace: str, record: Record) -> None:
        for _ in attempts(WRITE_TIMEOUT_S, every_s=0.5):
            try:
                return self._write(namespace, record)
            except LeaseBusyError as error:
                raise GuardError(f"{error}, so nothing more is changed") from error
            except RestError as error:
                failure = error
                if 0 < error.status < HTTPStatus.TOO_MANY_REQUESTS:
                    break
        raise GuardError(
            f"the rollback can't be recorded in Secret {namespace}/{records.SECRET_NAME}, so nothing more is changed: "
            f"{failure}. Allow that Secret; `evenkeel cluster role` prints the permissions"
        ) from failure

    def _write(self, namespace: str, record: Record) -> None:
        is_home = namespace == record.home
        if is_home:
            self._lease.set_duration(max(map(_lease_duration_s, record.steps), default=lease.DURATION_S))
        records.write(self._rest, namespace, self._journal.path.stem, record if is_home or record.steps else None)
        self._written[namespace] = record


def _lease_duration_s(step: Step) -> int:
    """A change of a whole node, or an unknown one, may take the API away from a run that is still alive."""
    if step.action not in ("", portable.START_INSTANCE):
        return lease.DURATION_S
    return lease.DURATION_WITH_TIMER_S if step.has_timer else lease.DURATION_WITHOUT_API_S
