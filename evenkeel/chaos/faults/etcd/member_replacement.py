"""Taking a member of etcd its data, and giving the cluster a new member in its place.

Everything here may be called again after it was cut off anywhere: where it stands is read from the node and from the
other members, never remembered.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

import msgspec

from evenkeel.audit.system.etcd import Member
from evenkeel.chaos.aftermath import Aftermath
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import aside, static_pods
from evenkeel.chaos.faults.aside import shell
from evenkeel.chaos.faults.etcd import members
from evenkeel.chaos.faults.etcd.etcd import EtcdSilentError
from evenkeel.chaos.faults.fault import Evidence, NoVictimError, Victim
from evenkeel.chaos.faults.static_pods import ETCD, KUBELET
from evenkeel.chaos.result import Check, checked
from evenkeel.clusters.cluster import Cluster, ClusterError
from evenkeel.safety.undo import UndoError, undoes
from evenkeel.timing.waiting import attempts

JOINS_WITHIN_S = 60.0
HEALTHY_WITHIN_S = 20.0
SERVES_WITHIN_S = 1
PAUSE_S = 0.3


class MemberLost(members.MemberHit):
    """A fault that loses a member for good. The victim's UID is that of the member, its mark the URLs of its peer."""

    watches_leaders = True

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        victim = super().choose(context, target)
        listed = members.listed(context.cluster, victim.node)
        member = next((m for m in listed if m.name == victim.node), None)
        if member is None:
            raise NoVictimError(f"no member of etcd is called {victim.node}, but {[m.name for m in listed]}")
        return msgspec.structs.replace(victim, uid=member.hex, mark=",".join(member.peers))

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """As the others know it."""
        ids = [
            m.hex for m in by_others(context.cluster, victim.node) if victim.mark in m.peers or m.name == victim.node
        ]
        return {f"member id of etcd on {victim.node}": ", ".join(ids) or members.NOBODY}

    def examine(self, context: ExperimentContext, victim: Victim, aftermath: Aftermath) -> list[Check]:
        """As many voting members as before, the lost one's place taken by a new one."""
        listed = by_others(context.cluster)
        good = all(m.name for m in listed) and any(
            m.name == victim.node and m.hex != victim.uid and m.votes for m in listed
        )
        told = ", ".join(f"{m.name or 'not started'} {m.hex}{' (learner)' if m.learner else ''}" for m in listed)
        return [checked("member-replaced", good, f"{victim.uid} was lost; members now: {told}")]


def arguments(victim: Victim) -> dict[str, Any]:
    """Of the functions that bring a lost member back."""
    return {"node": victim.node, "lost": victim.uid, "peers": victim.mark.split(",")}


def data_directory(cluster: Cluster, node: str) -> str:
    """As the node's manifest names it. Raises `ClusterError`."""
    found = re.search(r"--data-dir=(\S+)", aside.original(cluster, node, ETCD))
    if found is None:
        raise ClusterError(f"node {node}: the manifest of etcd names no --data-dir")
    return found[1].strip("\"'")


def taken(data: str) -> str:
    """Where lost data is kept until it is replaced: beside it, on the same file system."""
    return f"{data}.evenkeel-lost"


def inode(cluster: Cluster, node: str) -> str:
    """Which directory a member's log is in; `none` when there is none."""
    done = cluster.exec(node, ["stat", "-c", "%i", f"{data_directory(cluster, node)}/member"])
    return done.stdout.strip() if done.returncode == 0 else members.NOBODY


def lose(cluster: Cluster, node: str) -> None:
    """Take an ended member its data. Lost already is fine: then what is there now is worth nothing."""
    data = data_directory(cluster, node)
    away = taken(data)
    command = f"if [ -e {away} ]; then rm -rf {data}/member; else mkdir {away} && mv {data}/member {away}/member; fi"
    shell(cluster, node, command)


def give_back(cluster: Cluster, node: str) -> None:
    """Put lost data back where it was, instead of whatever is there now."""
    data = data_directory(cluster, node)
    away = taken(data)
    command = f"if [ -e {away}/member ]; then rm -rf {data}/member && mv {away}/member {data}/member; fi; rm -rf {away}"
    shell(cluster, node, command)


def is_lost(cluster: Cluster, node: str) -> bool:
    return cluster.exec(node, ["test", "-e", f"{taken(data_directory(cluster, node))}/member"]).returncode == 0


@undoes
def replace_member(cluster: Cluster, node: str, lost: str, peers: Sequence[str]) -> None:
    """Bring the node's member back: as it was when its data is still there, else as a new member. Raises `UndoError`,
    `ClusterError`, `EtcdSilentError`: called again it goes on where it stands."""
    if is_lost(cluster, node):
        forget(cluster, node, lost)
        join(cluster, node, peers)
    cluster.start_service(node, KUBELET)
    await_voting(cluster, node)
    # It stays told to join a cluster that exists, as kubeadm's own join leaves it: its data is there now, so that has
    # no meaning any more, and taking it back would restart the member once more.
    aside.drop(cluster, node, ETCD)
    tidy(cluster, node)


def tidy(cluster: Cluster, node: str, *files: str) -> None:
    """Remove lost data that has been replaced, and these files."""
    shell(cluster, node, f"rm -rf {' '.join([taken(data_directory(cluster, node)), *files])}")


def forget(cluster: Cluster, node: str, lost: str) -> None:
    """Have the other members forget the lost one, if they still know it."""
    if any(m.hex == lost for m in by_others(cluster, node)):
        members.ask_any(cluster, lambda one: members.tell(cluster, one, "member", "remove", lost), avoid=[node])


def join(cluster: Cluster, node: str, peers: Sequence[str]) -> None:
    """Add the node's member anew and wait until it votes. One added earlier that does not run is removed first."""
    known = next((m for m in by_others(cluster, node) if set(m.peers) & set(peers)), None)
    if known is not None and not runs(cluster, node, known):
        forget(cluster, node, known.hex)
        known = None
    if known is None:
        static_pods.hold(cluster, node, static_pods.API_SERVER, "etcd")
        lose(cluster, node)
        known = add(cluster, node, peers)
        aside.replace(cluster, node, ETCD, _manifest(cluster, node))
    cluster.start_service(node, KUBELET)
    promote(cluster, node, known)


def add(cluster: Cluster, node: str, peers: Sequence[str]) -> Member:
    """Announce a new member, which does not vote before it has caught up. etcd takes none before all of the others have
    been connected for a few seconds. Raises `EtcdSilentError` when it still doesn't."""
    command = ("member", "add", node, "--learner", f"--peer-urls={','.join(peers)}")
    refused = ""
    for _ in attempts(HEALTHY_WITHIN_S, PAUSE_S):
        try:
            said = members.ask_any(cluster, lambda one: members.ctl(cluster, one, *command), avoid=[node])
            return msgspec.convert(said["member"], Member)
        except EtcdSilentError as error:
            refused = str(error)
    raise EtcdSilentError(refused)


def _manifest(cluster: Cluster, node: str) -> str:
    """The node's own, told to join a cluster that exists."""
    urls = ",".join(f"{m.name or node}={url}" for m in by_others(cluster, node) for url in m.peers)
    text = static_pods.with_flag(aside.original(cluster, node, ETCD), "initial-cluster-state", "existing")
    return static_pods.with_flag(text, "initial-cluster", urls)


def promote(cluster: Cluster, node: str, member: Member) -> None:
    """Make a learner a voter, which etcd refuses until it has caught up, and see to it that it serves. Raises
    `UndoError`."""
    said = "it has not started"
    for _ in attempts(JOINS_WITHIN_S, PAUSE_S):
        try:
            if not any(m.id == member.id and m.votes for m in by_others(cluster, node)):
                members.ask_any(
                    cluster, lambda one: members.tell(cluster, one, "member", "promote", member.hex), [node]
                )
            break
        except EtcdSilentError as error:
            said = str(error)
    else:
        raise UndoError(f"the new member of etcd on {node} does not vote after {JOINS_WITHIN_S:.0f} s: {said[-300:]}")
    _serve(cluster, node)


def _serve(cluster: Cluster, node: str) -> None:
    """End a member that votes and serves nobody; its kubelet starts it again.

    A new member announces its address through the others, and serves clients when it sees that applied. Where the
    leader sends it a snapshot that holds the announcement already, it never does, and tries again only after etcd's own
    timeout: 5 s and two elections, seen in half of all joins. Started again with its data there, it gets no snapshot.
    """
    old = members.process(cluster, node)
    try:
        members.ctl(cluster, node, "endpoint", "status", f"--command-timeout={SERVES_WITHIN_S}s")
    except EtcdSilentError:
        cluster.kill(node, "etcd")
        members.await_restart(cluster, node, old)


def await_voting(cluster: Cluster, node: str) -> None:
    """Wait until the node's member runs as its manifest says, follows a leader, and votes."""
    said = ""
    for _ in attempts(JOINS_WITHIN_S, PAUSE_S):
        try:
            seen = members.view(cluster, node)
            voting = seen.header.member_id in {m.id for m in by_others(cluster, node) if m.votes}
            if seen.leader and not seen.learner and voting:
                return
            said = f"it sees leader {seen.leader:x}, votes: {voting}"
        except EtcdSilentError as error:
            said = str(error)
    raise UndoError(f"etcd on {node} does not take part after {JOINS_WITHIN_S:.0f} s: {said[-300:]}")


def runs(cluster: Cluster, node: str, member: Member) -> bool:
    """Whether the node's process is this member."""
    try:
        return members.view(cluster, node).header.member_id == member.id
    except EtcdSilentError:
        return False


def by_others(cluster: Cluster, node: str = "") -> list[Member]:
    """All members, as one of them knows them that is not on `node`."""
    return members.ask_any(cluster, lambda one: members.listed(cluster, one), avoid=[node])
