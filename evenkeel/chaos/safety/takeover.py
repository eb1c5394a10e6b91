"""Finishes the rollbacks of dead runs from their records in the cluster, on a machine that lacks their journals.

A run is dead when its Lease is no longer renewed. The healer then takes that Lease, which keeps out new runs and other
healers.
"""

from __future__ import annotations

import copy
import secrets
import socket
import tempfile
from collections.abc import Collection, Iterable, Mapping
from contextlib import suppress
from pathlib import Path

import msgspec

from evenkeel.base import progress
from evenkeel.base.timing import clock
from evenkeel.chaos.safety import lease, portable, records, run_namespace
from evenkeel.chaos.safety.heal import heal
from evenkeel.chaos.safety.journal import HEAL_ROLE, Journal
from evenkeel.chaos.safety.lease import Holder, RunLease
from evenkeel.chaos.safety.leftovers import HealedRun, State
from evenkeel.chaos.safety.records import Record, Step
from evenkeel.chaos.safety.run_namespace import NAMESPACE
from evenkeel.kube.clusters.cluster import Capability, Cluster, ClusterError
from evenkeel.kube.clusters.nodes import timer
from evenkeel.kube.rest import Rest, RestError

BY_HAND = "only the machine that ran it has what this needs: run `evenkeel cluster heal` there, or undo it by hand"
NEEDS_CLOUD = "a record may not use cloud credentials: heal with --policy and a policy that sets nodes.power.cloud"
NOT_ALLOWED = "a record in namespace {} may not ask for this, so it was not run; find out who wrote it"


class RecordedRun(msgspec.Struct, frozen=True):
    run: str
    home: str
    parts: dict[str, Record]

    @property
    def steps(self) -> list[tuple[str, Step]]:
        steps = [(namespace, step) for namespace, record in self.parts.items() for step in record.steps]
        return sorted(steps, key=lambda found: found[1].id)

    @property
    def entry_ids(self) -> dict[str, str]:
        """The pending changes, by the RUN:ENTRY id that `dismiss` takes."""
        return {f"{self.run}:{step.id}": step.text for _, step in self.steps}

    @property
    def holders(self) -> set[str]:
        return {record.holder for record in self.parts.values()}

    @property
    def needs_a_person(self) -> bool:
        """Whether only steps are left that can't be run from a record."""
        return bool(self.steps) and not any(
            step.has_timer or portable.is_allowed(step, namespace) for namespace, step in self.steps
        )


def find(rest: Rest, confined_to: str, *, everywhere: bool = False) -> list[RecordedRun]:
    """Return the runs with records in the namespace `confined_to`, or else the cluster-wide runs.

    `everywhere` adds the runs that were confined to any namespace, if this account may list Secrets.
    """
    first = confined_to or NAMESPACE
    found = {first: records.read(rest, first)}
    if not confined_to:
        others = {namespace for record in found[first].values() for namespace in record.others}
        for namespace in sorted(others.union(records.namespaces(rest) if everywhere else ()) - {first}):
            try:
                found[namespace] = records.read(rest, namespace)
            except RestError as error:
                if error.status != 403:
                    raise
                unread = [Step(0, f"what is recorded in Secret {namespace}/{records.SECRET_NAME}, which is forbidden")]
                found[namespace] = {
                    run: Record(holder=record.holder, home=first, steps=unread)
                    for run, record in found[first].items()
                    if namespace in record.others
                }
    runs: dict[tuple[str, str], RecordedRun] = {}
    for namespace, by_run in found.items():
        for run, record in by_run.items():
            if everywhere or confined_to or record.home == first:
                runs.setdefault((run, record.home), RecordedRun(run, record.home, {})).parts[namespace] = record
    return sorted(runs.values(), key=lambda recorded: recorded.run, reverse=True)


def roll_back(
    cluster: Cluster, home: str, runs: Collection[str], timeout_s: float, *, everywhere: bool = False
) -> list[HealedRun]:
    """Roll back those of `runs` that have their Lease in `home` and are dead. `everywhere` is as in `find`.

    To tell that a run is dead takes up to the duration of a Lease, in addition to `timeout_s`. So does the wait for a
    fault that only its node's timer can end.
    """
    rest = Rest.for_cluster(cluster)

    def current() -> list[RecordedRun]:
        found = find(rest, cluster.confined_to, everywhere=everywhere)
        return [recorded for recorded in found if recorded.home == home and recorded.run in runs]

    own = RunLease(rest, f"heal-{secrets.token_hex(3)} on {socket.gethostname()}", home)
    deadline = clock.now() + timeout_s + lease.DURATION_S
    while found := current():
        progress.report(f"watching the Lease in namespace {home}, to see whether {found[0].run} is alive")
        try:
            holder = own.take_over()
        except RestError as error:
            return [_unhealed(recorded, f"its Lease can't be taken over: {error}") for recorded in found]
        if holder is None:
            try:
                return [_heal(cluster, recorded, timeout_s, own.abandoned_at) for recorded in current()]
            finally:
                with suppress(RestError):  # it expires
                    own.release()
        is_a_recorded_run = any(holder.identity in recorded.holders for recorded in find(rest, cluster.confined_to))
        if is_a_recorded_run or any(holder.identity in run.holders for run in found) or clock.now() > deadline:
            return [_left_to(holder, recorded) for recorded in found]
        # Another healer is at work, or the run has just ended.
    return []


def _left_to(holder: Holder, recorded: RecordedRun) -> HealedRun:
    name = records.printable(holder.identity)
    if holder.expires_in_s:
        return _unhealed(
            recorded,
            f"{name} has not renewed its Lease, but its fault may keep it from the API; "
            f"retry in {holder.expires_in_s:.0f} s",
        )
    if holder.identity in recorded.holders:
        advice = f"{name} is running and undoes its own changes. To stop it: `evenkeel cluster stop`"
        return HealedRun(run=recorded.run, state=State.RUNNING, advice=advice)
    return _unhealed(recorded, f"{name} is using the cluster; retry when it has ended")


def _unhealed(recorded: RecordedRun, advice: str) -> HealedRun:
    changes = list(recorded.entry_ids.values())
    return HealedRun(run=recorded.run, state=State.ELSEWHERE, failed=changes, advice=f"{recorded.run}: {advice}")


def _heal(cluster: Cluster, recorded: RecordedRun, timeout_s: float, abandoned_at: float) -> HealedRun:
    """Run the allowed steps of a dead run through a temporary journal, and remove them from its records.

    A step with a timer that does not succeed here is waited for. The run renewed its Lease last at `abandoned_at`.
    """

    def confined(reference: Mapping[str, str]) -> Cluster:
        handle = copy.copy(cluster)
        handle.confined_to = "" if reference["namespace"] == NAMESPACE else reference["namespace"]
        return handle

    is_on_nodes = any(step.action in portable.NEED_NODE_ACCESS for _, step in recorded.steps)
    has_nodes = is_on_nodes and recorded.home == NAMESPACE and _has_node_access(cluster)
    refused, attempted = [], {}
    with tempfile.TemporaryDirectory(prefix="evenkeel-heal-") as folder:
        journal = Journal(Path(folder, "journal"))
        for number, (namespace, step) in enumerate(recorded.steps):
            if step.action == portable.START_INSTANCE and not cluster.uses_cloud:
                refused.append(f"{step.text}: {NEEDS_CLOUD}")
            elif portable.is_allowed(step, namespace) and (has_nodes or step.action not in portable.NEED_NODE_ACCESS):
                change = portable.to_rollback(step, namespace, Path(folder, str(number)))
                attempted[journal.record(recorded.run, change)] = step
            elif not step.has_timer:
                is_valid = not step.action or portable.is_allowed(step, namespace)
                refused.append(f"{step.text}: {BY_HAND if is_valid else NOT_ALLOWED.format(namespace)}")
        result = heal(journal, HEAL_ROLE, timeout_s=timeout_s, open_cluster=confined)
        undone = [step for entry_id, step in attempted.items() if journal.undone_by(entry_id)]
    if has_nodes:
        with suppress(ClusterError):  # the next run does it otherwise
            cluster.disconnect_nodes()
    timed = [step for _, step in recorded.steps if step.has_timer and step not in undone]
    remaining_s = abandoned_at + lease.RENEW_INTERVAL_S + timer.ROLLBACK_TIMEOUT_S - clock.now()
    if timed and remaining_s > 0:
        progress.report(f"waiting {remaining_s:.0f} s for the node's timer to {timed[0].text}")
        clock.sleep(remaining_s)
    _close(Rest.for_cluster(cluster), recorded, undone + timed)
    advice = [f"left to the node's timer, which has run out: {step.text}" for step in timed]
    failed = [text for text in result.failed if not text.startswith(tuple(f"{step.text}: " for step in timed))]
    if recorded.home not in recorded.parts and cluster.confined_to:
        advice.append(f"{recorded.run} covered the whole cluster: also heal it without --namespace")
    return HealedRun(
        run=recorded.run,
        state=State.DEAD,
        undone=list(dict.fromkeys(result.undone)),
        failed=failed + result.incomplete + refused,
        advice="\n".join(advice),
    )


def _has_node_access(cluster: Cluster) -> bool:
    try:
        if cluster.unsupported_reason(Capability.NODE_EXEC):
            return False
        cluster.check_node_access(read_only=False)
    except ClusterError:
        return False
    return True


def _close(rest: Rest, recorded: RecordedRun, closed: Collection[Step]) -> None:
    """Remove steps from a run's records. The home record goes last, because the others are found through it."""
    is_finished = all(step in closed for _, step in recorded.steps)
    for namespace in sorted(recorded.parts, key=lambda namespace: namespace == recorded.home):
        if is_finished:
            records.write(rest, namespace, recorded.run, None)
        elif any(step in closed for step in recorded.parts[namespace].steps):
            records.remove_steps(rest, namespace, recorded.run, closed.__contains__)


def dismiss(cluster: Cluster, runs: Iterable[RecordedRun], ids: Collection[str]) -> list[HealedRun]:
    """Remove the steps that `ids` name, each as RUN:ENTRY or RUN, from the records.

    Raises:
        ClusterError: One of the runs is alive, or a request failed.
    """
    rest = Rest.for_cluster(cluster)
    outcomes = []
    for recorded in runs:
        named = [step for _, step in recorded.steps if recorded.run in ids or f"{recorded.run}:{step.id}" in ids]
        if not named:
            continue
        if lease.current_holder(rest, recorded.home) in recorded.holders - {""}:
            raise ClusterError(f"--dismiss: {recorded.run} may still be running; heal without --dismiss first")
        _close(rest, recorded, named)
        dismissed = list(dict.fromkeys(step.text for step in named))
        outcomes.append(HealedRun(run=recorded.run, state=State.DEAD, dismissed=dismissed))
    return outcomes


def remove_run_namespace(cluster: Cluster) -> None:
    """Delete Evenkeel's namespace and its pods on nodes, as the dead run would have. The next run does it otherwise."""
    if run_namespace.namespace(cluster) == NAMESPACE:
        with suppress(ClusterError):
            lease.delete_run_namespace(cluster)
