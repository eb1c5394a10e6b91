"""F-33: etcd loses all of its data, and is restored from a snapshot on every member.

What a restore can promise is what the snapshot holds: every write acknowledged before the snapshot was asked for is
there afterwards, and so is every one acknowledged after the restore. What was acknowledged in between is gone, and the
report counts it. Revisions are bumped and what was before is marked as compacted, so that no client goes on watching
from a revision that now means something else; API servers, whose memory is of the time that is gone, start anew.
"""

from __future__ import annotations

import secrets
import time
from collections.abc import Mapping, Sequence
from functools import partial

from evenkeel.chaos.aftermath import Aftermath
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import static_pods
from evenkeel.chaos.faults.aside import shell
from evenkeel.chaos.faults.etcd import member_replacement, members
from evenkeel.chaos.faults.etcd.etcd_quorum_loss import api_stopped, start_members, stop_members
from evenkeel.chaos.faults.fault import Evidence, Fault, NoVictimError, Victim
from evenkeel.chaos.result import Check, checked
from evenkeel.clusters.cluster import Cluster
from evenkeel.safety.undo import Undo, rollback, undoes
from evenkeel.timing.waiting import together

GAP_S = 2.0  # between the snapshot and the loss, so that there is something to be lost
BUMP = 1_000_000_000  # revisions: more than any cluster writes between its snapshot and its loss
SAVE_S = 60.0
RESTARTED = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")


class EtcdRestore(Fault):
    """etcd loses all of its data and is restored from a snapshot.

    A snapshot is taken, then every member's data is gone. Restored from the snapshot, the cluster must have every write
    acknowledged before it, running pods must have served on, and what was acknowledged after it is counted.
    """

    id = "F-33"
    title = "lose all of etcd's data"
    targets = {"all": "every member, after a snapshot"}
    observe_s = (2, 8)
    healthy_within_s = 300
    settle_s = 12
    needs = static_pods.NEEDS
    exceeds = "all of etcd's data: the whole cluster's state goes back to a snapshot"
    stops = {"api-read", "api-write"}
    proof = (members.NOBODY,)
    forgets = True

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        leader, masters = members.leading(context.cluster), members.masters(context.cluster)
        nodes = sorted(m.name for m in members.listed(context.cluster, leader))
        if nodes != masters:
            raise NoVictimError(f"etcd's members are {nodes}, the control-plane nodes that are on {masters}")
        return Victim(
            "Members",
            ",".join(f"etcd-{node}" for node in nodes),
            "kube-system",
            ",".join(nodes),
            uid=_cluster_id(context.cluster, leader),
            mark=f"{leader} {secrets.token_hex(4)}",
            why="all of them",
        )

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        source, token = victim.mark.split()
        peers = {m.name: m.peers for m in members.listed(context.cluster, source)}
        arguments = {"peers": peers, "source": source, "token": f"evenkeel-{token}"}
        return rollback(restore, "restore etcd from the snapshot on every member", context.cluster, arguments)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        found = together(partial(member_replacement.inode, context.cluster), victim.nodes)
        return {f"data of etcd on {node}": directory for node, directory in found.items()}

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        cluster, source = context.cluster, victim.mark.split()[0]
        file = _snapshot(cluster, source)
        members.tell(cluster, source, "snapshot", "save", file, f"--command-timeout={SAVE_S:.0f}s", timeout_s=SAVE_S)
        time.sleep(GAP_S)
        stop_members(cluster, victim.nodes)
        together(partial(member_replacement.lose, cluster), victim.nodes)

    def examine(self, context: ExperimentContext, victim: Victim, aftermath: Aftermath) -> list[Check]:
        """Another cluster id than before, as only a restore makes; nothing acknowledged while there was no etcd."""
        now = members.ask_any(context.cluster, partial(_cluster_id, context.cluster))
        voting = sorted(m.name for m in member_replacement.by_others(context.cluster) if m.votes)
        said = f"cluster id {victim.uid} became {now}; voting: {', '.join(voting)}"
        return [checked("restored", now != victim.uid and voting == victim.nodes, said), *api_stopped(aftermath)]


def _cluster_id(cluster: Cluster, node: str) -> str:
    return f"{members.view(cluster, node).header.cluster_id:x}"


def _snapshot(cluster: Cluster, node: str) -> str:
    """Its file, beside the data that it is of."""
    return f"{member_replacement.data_directory(cluster, node)}.evenkeel-snapshot.db"


@undoes
def restore(cluster: Cluster, peers: Mapping[str, Sequence[str]], source: str, token: str) -> None:
    """From the snapshot when all data is lost; where some or the snapshot is not, from the data that was put aside."""
    nodes = sorted(peers)
    lost = [node for node in nodes if member_replacement.is_lost(cluster, node)]
    file = _snapshot(cluster, source)
    if lost == nodes and cluster.exec(source, ["etcdutl", "snapshot", "status", file]).returncode == 0:
        _copy(cluster, source, file, [node for node in nodes if node != source])
        together(lambda node: _fill(cluster, node, file, peers, token), nodes)
        if all(members.process(cluster, node) == members.NOBODY for node in nodes):
            for program in RESTARTED:  # what holds a memory of the time that is gone; the kubelets start it anew
                together(partial(cluster.kill, process=program), nodes)
    elif lost:
        stop_members(cluster, nodes)
        together(partial(member_replacement.give_back, cluster), lost)
    start_members(cluster, nodes)
    for node in nodes:
        member_replacement.await_voting(cluster, node)
    together(lambda node: member_replacement.tidy(cluster, node, file), nodes)


def _copy(cluster: Cluster, source: str, file: str, targets: Sequence[str]) -> None:
    """Bring the snapshot to the other nodes, complete or not at all. In its own words, base64."""
    text = shell(cluster, source, f"base64 {file}", timeout_s=SAVE_S)
    command = f"umask 077; base64 -d > {file}.new && mv {file}.new {file}"
    together(lambda node: shell(cluster, node, command, SAVE_S, stdin=text), targets)


def _fill(cluster: Cluster, node: str, file: str, peers: Mapping[str, Sequence[str]], token: str) -> None:
    """Give a node's member the snapshot's data, unless it has some already. The same token everywhere: the cluster's
    and the members' ids come from it."""
    if member_replacement.inode(cluster, node) != members.NOBODY:
        return
    data = member_replacement.data_directory(cluster, node)
    new = f"{data}.evenkeel-new"
    everyone = ",".join(f"{name}={url}" for name, urls in sorted(peers.items()) for url in urls)
    restored = (
        f"rm -rf {new} && etcdutl snapshot restore {file} --data-dir={new} --name={node}"
        f" --initial-cluster={everyone} --initial-cluster-token={token}"
        f" --initial-advertise-peer-urls={','.join(peers[node])} --bump-revision={BUMP} --mark-compacted"
    )
    command = f"{restored} && mkdir -p -m 700 {data} && mv {new}/member {data}/member && rm -rf {new}"
    shell(cluster, node, command, timeout_s=SAVE_S)
