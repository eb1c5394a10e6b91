"""Removes the data of an etcd member, and replaces the member with a new one.

Every function can be called again after an interruption, because it reads the current state from the node and from the
other members.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

import msgspec

from evenkeel.audit.system.etcd import Member
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import node_files, static_pods
from evenkeel.chaos.faults.etcd import members
from evenkeel.chaos.faults.etcd.etcd import ABSENT_EVIDENCE, EtcdUnavailableError
from evenkeel.chaos.faults.fault import Evidence
from evenkeel.chaos.faults.node_files import shell
from evenkeel.chaos.faults.static_pods import API_SERVER, ETCD_MANIFEST
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.result import Check, checked
from evenkeel.chaos.safety.rollback import RollbackError, rollback_action
from evenkeel.kube.clusters.cluster import Cluster, ClusterError

JOIN_TIMEOUT_S = 60.0
ADD_TIMEOUT_S = 20.0
STATUS_TIMEOUT_S = 1
RETRY_INTERVAL_S = 0.3


def select_member(context: ExperimentContext, variant: str) -> Victim:
    """Return the leader or a follower, with its member id as the UID and its peer URLs as the addresses."""
    victim = members.select_pod(context, variant)
    all_members = members.member_list(context.cluster, victim.node)
    member = next((candidate for candidate in all_members if candidate.name == victim.node), None)
    if member is None:
        names = [candidate.name for candidate in all_members]
        raise NoVictimError(
            f"no etcd member is named after node {victim.node}, "
            f"as this fault needs (members: {names}); skip it on this cluster"
        )
    return msgspec.structs.replace(victim, uids=(member.hex_id,), addresses=tuple(member.peers))


def member_id_evidence(context: ExperimentContext, victim: Victim) -> Evidence:
    listed = list_members(context.cluster, victim.node)
    ids = [
        member.hex_id for member in listed if set(victim.addresses) & set(member.peers) or member.name == victim.node
    ]
    return {f"member id of etcd on {victim.node}": ", ".join(ids) or ABSENT_EVIDENCE}


def check_replaced(context: ExperimentContext, victim: Victim) -> list[Check]:
    listed = list_members(context.cluster)
    all_started = all(member.name for member in listed)
    replaced = any(member.name == victim.node and member.hex_id != victim.uid and member.is_voter for member in listed)
    summary = ", ".join(
        f"{member.name or 'not started'} {member.hex_id}{' (learner)' if member.learner else ''}" for member in listed
    )
    return [checked("member-replaced", all_started and replaced, f"{victim.uid} was lost; members now: {summary}")]


def rollback_arguments(victim: Victim) -> dict[str, Any]:
    return {"node": victim.node, "lost": victim.uid, "peers": list(victim.addresses)}


def data_directory(cluster: Cluster, node: str) -> str:
    flag = re.search(r"--data-dir=(\S+)", node_files.read_original(cluster, node, ETCD_MANIFEST))
    if flag is None:
        raise ClusterError(
            f"node {node}: {ETCD_MANIFEST} has no --data-dir, which this fault needs; skip it on this cluster"
        )
    return flag[1].strip("\"'")


def moved_data_directory(data: str) -> str:
    """Return the directory, on the same file system as `data`, that holds removed data until the rollback."""
    return f"{data}.evenkeel-lost"


def data_inode(cluster: Cluster, node: str) -> str:
    """Return the inode number of a member's data directory as text; `ABSENT_EVIDENCE` if it has no data."""
    result = cluster.exec(node, ["stat", "-c", "%i", f"{data_directory(cluster, node)}/member"])
    return result.stdout.strip() if result.returncode == 0 else ABSENT_EVIDENCE


def move_data_away(cluster: Cluster, node: str) -> None:
    """Move a stopped member's data out of its data directory. If that was done before, delete any newer data."""
    data = data_directory(cluster, node)
    away = moved_data_directory(data)
    command = f"if [ -e {away} ]; then rm -rf {data}/member; else mkdir {away} && mv {data}/member {away}/member; fi"
    shell(cluster, node, command)


def move_data_back(cluster: Cluster, node: str) -> None:
    data = data_directory(cluster, node)
    away = moved_data_directory(data)
    command = f"if [ -e {away}/member ]; then rm -rf {data}/member && mv {away}/member {data}/member; fi; rm -rf {away}"
    shell(cluster, node, command)


def is_data_moved(cluster: Cluster, node: str) -> bool:
    away = moved_data_directory(data_directory(cluster, node))
    return cluster.exec(node, ["test", "-e", f"{away}/member"]).returncode == 0


@rollback_action("replace-etcd-member")
def replace_member(cluster: Cluster, node: str, lost: str, peers: Sequence[str]) -> None:
    """Restart a node's member, as a new member if its data is gone. A retry resumes where the last call stopped.

    `lost` is the id of the old member, and `peers` are its peer URLs.
    """
    if is_data_moved(cluster, node):
        remove_member(cluster, node, lost)
        join(cluster, node, peers)
    cluster.start_service(node, static_pods.KUBELET)
    wait_until_voting(cluster, node)
    # The manifest keeps --initial-cluster-state=existing, as after `kubeadm join`. etcd ignores the flag once it has
    # data, and restoring the manifest would restart the member again.
    node_files.discard_backup(cluster, node, ETCD_MANIFEST)
    delete_moved_data(cluster, node)


def delete_moved_data(cluster: Cluster, node: str, *other_files: str) -> None:
    paths = [moved_data_directory(data_directory(cluster, node)), *other_files]
    shell(cluster, node, f"rm -rf {' '.join(paths)}")


def remove_member(cluster: Cluster, node: str, member_id: str) -> None:
    """Remove a member from the member list, if it is listed, through a member that is not on `node`."""
    if any(member.hex_id == member_id for member in list_members(cluster, node)):
        members.on_any_member(cluster, lambda via: members.etcdctl(cluster, via, "member", "remove", member_id), [node])


def join(cluster: Cluster, node: str, peers: Sequence[str]) -> None:
    """Add a new member on a node, and promote it to a voting member."""
    member = next((candidate for candidate in list_members(cluster, node) if set(candidate.peers) & set(peers)), None)
    if member is not None and not is_running(cluster, node, member):
        remove_member(cluster, node, member.hex_id)
        member = None
    if member is None:
        # Stop the kubelet, so that etcd stays down until it has an empty data directory and the flags for joining.
        static_pods.keep_down(cluster, node, API_SERVER, "etcd")
        move_data_away(cluster, node)
        member = add_learner(cluster, node, peers)
        node_files.replace_file(cluster, node, ETCD_MANIFEST, _joining_manifest(cluster, node))
    cluster.start_service(node, static_pods.KUBELET)
    promote(cluster, node, member)


def add_learner(cluster: Cluster, node: str, peers: Sequence[str]) -> Member:
    """Add a learner to the member list. etcd rejects that until all other members have been connected for some seconds.

    Raises:
        EtcdUnavailableError: etcd still rejects it after `ADD_TIMEOUT_S`.
    """
    command = ("member", "add", node, "--learner", f"--peer-urls={','.join(peers)}")
    last_error = ""
    for _ in attempts(ADD_TIMEOUT_S, RETRY_INTERVAL_S):
        try:
            response = members.on_any_member(cluster, lambda via: members.etcdctl_json(cluster, via, *command), [node])
            return msgspec.convert(response["member"], Member)
        except EtcdUnavailableError as error:
            last_error = str(error)
    raise EtcdUnavailableError(last_error)


def _joining_manifest(cluster: Cluster, node: str) -> str:
    urls = ",".join(f"{member.name or node}={url}" for member in list_members(cluster, node) for url in member.peers)
    original = node_files.read_original(cluster, node, ETCD_MANIFEST)
    manifest = static_pods.with_flag(original, "initial-cluster-state", "existing")
    return static_pods.with_flag(manifest, "initial-cluster", urls)


def promote(cluster: Cluster, node: str, member: Member) -> None:
    """Promote a learner to a voting member once it has caught up, and make sure that it serves clients.

    Raises:
        RollbackError: etcd still rejects the promotion after `JOIN_TIMEOUT_S`.
    """
    command = ("member", "promote", member.hex_id)
    problem = "it has not started"
    for _ in attempts(JOIN_TIMEOUT_S, RETRY_INTERVAL_S):
        try:
            if not any(listed.id == member.id and listed.is_voter for listed in list_members(cluster, node)):
                members.on_any_member(cluster, lambda via: members.etcdctl(cluster, via, *command), [node])
            break
        except EtcdUnavailableError as error:
            problem = str(error)
    else:
        raise RollbackError(
            f"the new member of etcd on {node} is not a voting member after {JOIN_TIMEOUT_S:.0f} s: {problem[-300:]}"
        )
    _restart_unless_serving(cluster, node)


def _restart_unless_serving(cluster: Cluster, node: str) -> None:
    """Kill a voting member that does not serve clients, so that its kubelet restarts it.

    A new member publishes its address through Raft, and serves clients once it has applied that entry. If the leader
    sends it a snapshot that already contains the entry, it only retries after a timeout of 5 s plus two elections.
    After a restart it has its data and gets no snapshot.
    """
    old_pid = members.pid(cluster, node)
    try:
        members.etcdctl_json(cluster, node, "endpoint", "status", f"--command-timeout={STATUS_TIMEOUT_S}s")
    except EtcdUnavailableError:
        cluster.kill(node, "etcd")
        members.wait_for_restart(cluster, node, old_pid)


def wait_until_voting(cluster: Cluster, node: str) -> None:
    problem = ""
    for _ in attempts(JOIN_TIMEOUT_S, RETRY_INTERVAL_S):
        try:
            status = members.member_status(cluster, node)
            voting = status.header.member_id in {member.id for member in list_members(cluster, node) if member.is_voter}
            if status.leader and not status.learner and voting:
                return
            problem = f"it sees leader {status.leader:x}, votes: {voting}"
        except EtcdUnavailableError as error:
            problem = str(error)
    raise RollbackError(f"etcd on {node} is not a voting member after {JOIN_TIMEOUT_S:.0f} s: {problem[-300:]}")


def is_running(cluster: Cluster, node: str, member: Member) -> bool:
    try:
        return members.member_status(cluster, node).header.member_id == member.id
    except EtcdUnavailableError:
        return False


def list_members(cluster: Cluster, avoid_node: str = "") -> list[Member]:
    return members.on_any_member(cluster, lambda via: members.member_list(cluster, via), avoid=[avoid_node])
