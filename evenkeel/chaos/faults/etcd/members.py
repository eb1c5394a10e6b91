"""etcd as it is seen on its members' own nodes: without the API, and without a quorum.

Each member is asked for its own view only, through its own endpoint: what another one would have to forward hangs when
that one is dead.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Collection, Mapping
from functools import partial
from typing import Any, TypeVar

import msgspec

from evenkeel.audit.system.etcd import Member
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.etcd import etcd
from evenkeel.chaos.faults.etcd.etcd import ETCDCTL, EtcdSilentError, Leadership, Status
from evenkeel.chaos.faults.etcd.etcd import NOBODY as NOBODY
from evenkeel.chaos.faults.fault import Fault, NoVictimError, Observation, Victim
from evenkeel.chaos.observing.observer import Watched
from evenkeel.clusters.cluster import CONTROL_PLANE, Cluster, ClusterError, Unsupported
from evenkeel.safety.preflight import Refusal, quorum
from evenkeel.timing.waiting import attempts

LEADER = "etcd/leader"  # subject of the observer's changes
WATCHED = "etcd-leader"  # and the name of the looks that show them
ANSWER_S = 10.0
FLAGS = ETCDCTL[1:]
RESTART_S = 60.0
T = TypeVar("T")


class MemberHit(Fault):
    """A fault of one member: the one that leads, or the first that follows."""

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        led_by = leading(context.cluster)
        pods = sorted((p for p in context.cluster_state().component("etcd") if p.ready), key=lambda p: p.name)
        wanted = [p for p in pods if (p.spec.node_name == led_by) == (target == "leader")]
        if not wanted:
            raise NoVictimError(f"etcd is led by {led_by!r}; no Ready pod of etcd in kube-system is the {target}")
        leads = target == "leader"
        why = "leads etcd" if leads else "follows in etcd"
        return Victim.of(wanted[0], container="etcd", why=why, leads=("etcd",) if leads else ())

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        return quorum(context.cluster_state(), victim.nodes)


class Reign(msgspec.Struct, frozen=True):
    """Who leads, as a member knows it. One term has one leader at most; each election is of a later one."""

    leader: int  # 0: nobody
    term: int


def masters(cluster: Cluster) -> list[str]:
    """The control-plane nodes that are on."""
    return sorted(n.name for n in cluster.nodes() if n.role == CONTROL_PLANE and n.power == "on")


def ctl(cluster: Cluster, node: str, *command: str) -> Any:
    """etcdctl's answer on a node, decoded. Raises `EtcdSilentError` with what it said instead."""
    said = tell(cluster, node, *command)
    try:
        return msgspec.json.decode(said) if said.strip() else {}
    except msgspec.DecodeError as error:
        raise EtcdSilentError(f"{node}: etcdctl {command[0]}: {error}") from error


def tell(cluster: Cluster, node: str, *command: str, timeout_s: float = ANSWER_S) -> str:
    """etcdctl's answer on a node, as it is. Raises `EtcdSilentError`."""
    try:
        done = cluster.exec(node, [*ETCDCTL, *command], timeout_s=timeout_s)
    except (ClusterError, Unsupported) as error:
        raise EtcdSilentError(f"{node}: {error}") from error
    if done.returncode:
        said = done.stderr.strip().splitlines() or [f"exit {done.returncode}"]  # the last line: its client logs in JSON
        raise EtcdSilentError(f"{node}: etcdctl {command[0]}: {said[-1][-200:]}")
    return done.stdout


def view(cluster: Cluster, node: str) -> Status:
    """What the node's member says; it answers without a quorum too. Raises `EtcdSilentError`."""
    return etcd.status(partial(ctl, cluster, node))


def listed(cluster: Cluster, node: str) -> list[Member]:
    """The members as a node's member knows them. Raises `EtcdSilentError`."""
    return etcd.listed(partial(ctl, cluster, node))


def ask_any(cluster: Cluster, question: Callable[[str], T], avoid: Collection[str] = ()) -> T:
    """The first answer that a member gives. Raises `EtcdSilentError` with what each said."""
    nodes = (node for node in cluster.control_planes() if node not in avoid and not cluster.is_off(node))
    return etcd.first_answer(nodes, question, "no control-plane node is on")


def leadership(cluster: Cluster, avoid: Collection[str] = ()) -> Leadership:
    """The leader, by one member that lives."""
    return ask_any(cluster, lambda node: etcd.known_by(partial(ctl, cluster, node)), avoid)


def leading(cluster: Cluster) -> str:
    """The node that leads. Raises `EtcdSilentError` when none does."""
    leader = leadership(cluster).leader
    if leader == NOBODY:
        raise EtcdSilentError("etcd has no leader at the moment")
    return leader


def process(cluster: Cluster, node: str, program: str = "etcd") -> str:
    """The pid of a program on a node, as the node counts; `none` when it does not run."""
    done = cluster.exec(node, ["sh", "-c", 'grep -slx "$1" /proc/[0-9]*/comm', "-", program[:15]])
    return " ".join(path.split("/")[2] for path in done.stdout.split()) or NOBODY


def await_restart(cluster: Cluster, node: str, old: str) -> None:
    """Wait until another process of etcd runs on a node and takes part. Raises `ClusterError`."""
    said = "its process is still the old one"
    for _ in attempts(RESTART_S, every_s=0.2):
        if process(cluster, node) not in (old, NOBODY):
            try:
                if view(cluster, node).leader:
                    return
                said = "it knows no leader"
            except EtcdSilentError as error:
                said = str(error)
    raise ClusterError(f"etcd on {node} did not come back within {RESTART_S:.0f} s: {said}")


def watched(context: ExperimentContext) -> Watched:
    """Who leads, a `Reign` of subject `LEADER`. Whoever answered last without leading is asked first: leaders are what
    dies."""
    order = deque(masters(context.cluster))

    def look() -> Mapping[str, Any]:
        for _ in range(len(order)):
            try:
                seen = view(context.cluster, order[0])
            except EtcdSilentError:
                order.rotate(-1)
                continue
            if seen.leader == seen.header.member_id:
                order.rotate(-1)
            return {LEADER: Reign(seen.leader, seen.term)}
        raise EtcdSilentError("no member of etcd answers")

    return Watched(WATCHED, look)


def elected(seen: Observation) -> float | None:
    """When a leader of a later term than that of the injection was first seen. It may be the same member: a process
    that is back before the others miss it can be elected again, as was seen 1.3 s after a SIGKILL."""
    changes = seen.of(LEADER)
    return seen.first(LEADER, lambda reign: reign.leader and reign.term > changes[0].old.term)
