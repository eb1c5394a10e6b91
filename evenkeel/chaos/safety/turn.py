"""Makes a run wait, before it measures or saves anything, until no other run is in its way."""

from __future__ import annotations

from contextlib import suppress
from http import HTTPStatus

from evenkeel.base import progress
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.safety import lease, lever, preflight, records, run_namespace, safety_session
from evenkeel.chaos.safety.guard import GuardError
from evenkeel.chaos.safety.journal import JournalError
from evenkeel.chaos.safety.lease import LeaseBusyError
from evenkeel.chaos.safety.state import StateError
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.rest import Rest, RestError

WAIT_S = 300.0  # outlasts the Lease of a dead run whose fault has a timer
POLL_S = 3.0


def wait(cluster: Cluster, *, reserve: bool = False) -> None:
    """Heal dead runs, and wait for live ones. This changes the cluster, so call it only with the user's permission.

    A run that has waited takes the Lease at once, because others may be waiting too. `reserve` takes it in any case.
    The caller must end the safety session. Missing rights and failed requests are left for preflight to report.

    Raises:
        LeaseBusyError: Another run is still in progress after `WAIT_S`.
        ClusterError: The lever is pulled, or a dead run's change could not be rolled back.
    """
    rest = Rest.for_cluster(cluster)
    busy: LeaseBusyError | None = None
    for _ in attempts(WAIT_S, POLL_S):
        try:
            if busy:
                lever.refuse_if_pulled(rest, cluster.confined_to)
                _refuse_if_in_the_way(rest, cluster)
            safety_session.prepare_start(cluster)
            _refuse_if_in_the_way(rest, cluster)
            if reserve or busy:
                _take_lease(rest, cluster)
            return
        except LeaseBusyError as error:
            safety_session.end(cluster)  # a Lease of ours would refuse the other run's next fault
            if busy is None or busy.holder != error.holder:
                progress.report(f"waiting up to {WAIT_S / 60:.0f} min for {error.holder}")
            busy = error
        except RestError as error:
            if busy is None or error.status == HTTPStatus.FORBIDDEN:  # otherwise the other run's fault may cause it
                return
    assert busy is not None
    raise busy


def _refuse_if_in_the_way(rest: Rest, cluster: Cluster) -> None:
    if not safety_session.holds_lease(cluster):
        lease.refuse_if_busy(rest, run_namespace.namespace(cluster))
    lease.refuse_if_overlapping(rest, run_namespace.namespace(cluster), safety_session.holders())


def _take_lease(rest: Rest, cluster: Cluster) -> None:
    home = run_namespace.namespace(cluster)
    needed = [
        *preflight.allow("create get update delete", "leases", "coordination.k8s.io", home),
        *records.permissions(home),
        *(() if cluster.confined_to else run_namespace.permissions(rest)),
    ]
    if not preflight.require_permissions(rest, needed):
        with suppress(GuardError, JournalError, StateError):  # the first experiment meets it again, and reports it
            safety_session.for_cluster(cluster).acquire_lease(rest)
