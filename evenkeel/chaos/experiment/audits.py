"""Audits a live cluster before and after each fault of a run, so that none is blamed for an earlier one's damage."""

from __future__ import annotations

from collections.abc import Callable, Collection

from evenkeel.base.crash import raise_if_crash
from evenkeel.base.profile import Profile
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.checks.audits import CHECK_NAME, AuditSummary, check, has_settled, summarize
from evenkeel.chaos.result import Check, checked
from evenkeel.kube.client import connect
from evenkeel.kube.clusters import discovery
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.snapshot import live

SETTLE_TIMEOUT_S = 40.0  # endpoints and conditions follow the pods; a metrics-server is Ready after two scrapes
POLL_S = 0.5


class Audits:
    """The audit after one fault is also the audit before the next."""

    def __init__(self, audit: Callable[[], AuditSummary]) -> None:
        self._audit = audit
        self._before: AuditSummary | None = None
        self._error = ""

    def before(self) -> None:
        """Audit before a fault, unless the audit after the previous fault was complete. `after` reports any error."""
        if self._before is None or not self._before.complete:
            self._before = self._try_audit()

    def after(self, hit: Collection[str] | None = None, changed: Collection[str] = ()) -> Check:
        """Audit until there are no new findings or `SETTLE_TIMEOUT_S` is over. The arguments are those of `check`."""
        started = clock.now()
        before = self._before
        self._before = None
        current = None
        for _ in attempts(SETTLE_TIMEOUT_S, POLL_S):
            current = self._try_audit()
            if before is None or current is None or not current.evaluated or has_settled(before, current, hit, changed):
                break
        if before is None or current is None or not current.evaluated:
            return checked(
                CHECK_NAME, None, f"the audits could not run: {self._error or 'no control could be evaluated'}"
            )
        self._before = current
        return check(before, current, hit, changed, clock.now() - started)

    def _try_audit(self) -> AuditSummary | None:
        try:
            return self._audit()
        except Exception as error:  # a failed audit must not discard the experiment's measurements
            raise_if_crash(error)
            self._error = f"{type(error).__name__}: {error}"
            return None


def for_cluster(cluster: Cluster, profile: Profile) -> Audits:
    """Leave out evidence other than objects, such as metrics: it takes seconds to collect, and rates vary."""
    client = connect(cluster)

    def audit() -> AuditSummary:
        return summarize(live.read(client, discovery.read_facts(cluster, client)), profile)

    return Audits(audit)
