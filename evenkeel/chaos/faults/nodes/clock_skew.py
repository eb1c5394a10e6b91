"""F-22: only what a component believes the time of day to be is wrong: the node's clock, and how fast time passes, stay
as they are. Candidates count from when they *saw* a renewal, so its timestamp may say anything: the leader goes on
leading, and nobody else begins."""

from __future__ import annotations

import re
from collections.abc import Mapping
from datetime import UTC, datetime
from email.utils import parsedate_to_datetime

import msgspec

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import elections
from evenkeel.chaos.faults.fault import Evidence, Fault, Observation, Step, Victim
from evenkeel.chaos.faults.static_pods import API_SERVER
from evenkeel.chaos.observing.observer import LEASES
from evenkeel.chaos.result import Check, checked
from evenkeel.clusters.cluster import Capability, Cluster, ClusterError
from evenkeel.safety.preflight import Refusal
from evenkeel.safety.undo import Undo, rollback, undoes

TOLERANCE_S = 30  # of what is reported, which is as old as the last renewal, or as a busy machine's answer
MANAGER, SCHEDULER = elections.LEADERS
SKEWS: Mapping[str, tuple[str, int]] = {
    "leader-ahead": (MANAGER, 3600),
    "leader-behind": (MANAGER, -3600),
    "scheduler-ahead": (SCHEDULER, 3600),
    "api-server": (API_SERVER, -600),
}


class ClockSkew(Fault):
    """The clock of a component is wrong.

    The leading controller-manager or scheduler, or an API server, believes that it is another time of day. Whoever
    leads must go on leading, nobody else may begin, and no client may notice.
    """

    id = "F-22"
    title = "let a component's clock be wrong"
    targets = {
        "leader-ahead": "the leading controller-manager, by an hour ahead",
        "leader-behind": "the leading controller-manager, by an hour behind",
        "scheduler-ahead": "the leading scheduler, by an hour ahead",
        "api-server": "the API server beside the leading controller-manager, by ten minutes behind",
    }
    observe_s = (15, 60)
    healthy_within_s = 60
    needs = {Capability.CLOCK, Capability.NODE_EXEC}
    watches_leaders = True
    claims_by = (LEASES,)
    permissions = (elections.PERMISSION,)

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        """Nobody has to recover, because nothing may break: the victim counts no leaders."""
        component, _ = SKEWS[target]
        leader = elections.leader(context, MANAGER if component == API_SERVER else component)
        why = f"{self.targets[target]}, on {leader.node}"
        return msgspec.structs.replace(leader, name=component, why=why, leads=(), target=target)

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        """Whoever can't bear it must have somebody who takes over."""
        return elections.no_successor(context, victim.name, victim.node)

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        text = f"set the clock of {victim.name} on {victim.node} right"
        return rollback(set_right, text, context.cluster, {"node": victim.node, "process": victim.name})

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """By how much the component's own words are off: a renewal's timestamp, an answer's date."""
        if victim.name == API_SERVER:
            who, said = f"date of {victim.name} on {victim.node}", _date(context, victim.node)
        else:
            lease = context.lease(victim.name).spec
            who, said = f"renewal by {lease.holder_identity}", datetime.fromisoformat(lease.renew_time or "")
        return {f"seconds that the {who} is off": round((said - datetime.now(UTC)).total_seconds())}

    def proven(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """The same component (a new leader is another key) is off now by what was asked for, and was not before."""
        keys = before.keys() & after.keys()
        return bool(keys) and all(
            abs(before[key]) <= TOLERANCE_S and any(abs(after[key] - s) <= TOLERANCE_S for _, s in SKEWS.values())
            for key in keys
        )

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        context.cluster.skew_clock(victim.node, victim.name, SKEWS[victim.target][1])
        if not any(context.cluster.clock_skew(victim.node, victim.name).values()):
            raise ClusterError(f"node {victim.node} runs no process {victim.name}; is {victim.uid!r} on another node?")

    def steps(self, seen: Observation) -> list[Step]:
        return elections.takeovers(seen)

    def claims(self, seen: Observation) -> list[Check]:
        """Whoever led before leads on: a wrong clock alone is no reason to take over."""
        taken = ", ".join(component for component in elections.LEADERS if elections.takeover(seen, component))
        said = f"{taken} changed hands although only a clock was wrong" if taken else "no leader changed"
        return [checked("leader-stays", not taken, said)]


def _date(context: ExperimentContext, node: str) -> datetime:
    """Asked of that very API server, on its node: the balanced address may lead to any. Raises `ClusterError`."""
    argv = ["kubectl", "--server=https://127.0.0.1:6443", "--request-timeout=4s", "get", "--raw=/readyz", "--v=8"]
    done = context.cluster.exec(node, argv, timeout_s=8.0)
    date = re.search(r"\bDate: (.* GMT)", done.stderr)
    if date is None:
        raise ClusterError(f"the API server on {node} says no date: {(done.stderr or done.stdout).strip()[-200:]}")
    return parsedate_to_datetime(date[1])


@undoes
def set_right(cluster: Cluster, node: str, process: str) -> None:
    """Let the process see the right time; one that ended, or whose node is off, has nothing to mend."""
    if not cluster.is_off(node):
        cluster.skew_clock(node, process, 0)
