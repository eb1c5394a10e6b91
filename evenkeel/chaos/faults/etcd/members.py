"""Queries etcd by running etcdctl on its members' nodes, which works without the API server and without a quorum.

Each member is queried through its own endpoint only, because a request that is forwarded to a failed member hangs. A
query that fails raises `EtcdUnavailableError`.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Collection, Mapping
from functools import partial
from typing import Any

import msgspec

from evenkeel.audit.system.etcd import Member
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.etcd import etcd
from evenkeel.chaos.faults.etcd.etcd import ABSENT_EVIDENCE, ETCDCTL_COMMAND, EtcdUnavailableError, MemberStatus
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.history.leases import Leadership
from evenkeel.chaos.history.observer import Poller
from evenkeel.chaos.safety.etcd_quorum import require_etcd_quorum
from evenkeel.chaos.safety.preflight import Refusal
from evenkeel.kube.clusters.cluster import CONTROL_PLANE, Cluster, ClusterError, Unsupported

LEADER_OBSERVATION_KEY = "etcd/leader"
LEADER_POLLER_NAME = "etcd-leader"
COMMAND_TIMEOUT_S = 10.0
ETCDCTL_FLAGS = ETCDCTL_COMMAND[1:]
RESTART_TIMEOUT_S = 60.0


class LeaderTerm(msgspec.Struct, frozen=True):
    """A Raft term and its leader. A term has at most one leader, and each election starts a later term."""

    leader: int  # the member id; 0 if there is no leader
    term: int


def select_pod(context: ExperimentContext, variant: str) -> Victim:
    leader = leader_node(context.cluster)
    wants_leader = variant == "leader"
    pods = sorted((pod for pod in context.cluster_state().component("etcd") if pod.ready), key=lambda pod: pod.name)
    candidates = [pod for pod in pods if (pod.spec.node_name == leader) == wants_leader]
    if not candidates:
        raise NoVictimError(
            f"etcd's {variant} has no Ready pod in kube-system (the leader is {leader!r}); wait until etcd is healthy"
        )
    reason = "leads etcd" if wants_leader else "follows in etcd"
    return Victim.from_pods(candidates[0], container="etcd", reason=reason, leader_of=("etcd",) if wants_leader else ())


def require_quorum(context: ExperimentContext, victim: Victim) -> list[Refusal]:
    return require_etcd_quorum(context.cluster_state(), victim.nodes)


def running_control_planes(cluster: Cluster) -> list[str]:
    return sorted(node.name for node in cluster.nodes() if node.role == CONTROL_PLANE and node.power == "on")


def etcdctl_json(cluster: Cluster, node: str, *command: str) -> Any:
    output = etcdctl(cluster, node, *command)
    try:
        return msgspec.json.decode(output) if output.strip() else {}
    except msgspec.DecodeError as error:
        raise EtcdUnavailableError(
            f"the output of `etcdctl {command[0]}` on node {node} is not valid JSON: {error}"
        ) from error


def etcdctl(cluster: Cluster, node: str, *command: str, timeout_s: float = COMMAND_TIMEOUT_S) -> str:
    try:
        result = cluster.exec(node, [*ETCDCTL_COMMAND, *command], timeout_s=timeout_s)
    except (ClusterError, Unsupported) as error:
        raise EtcdUnavailableError(f"{node}: {error}") from error
    if result.returncode:
        lines = result.stderr.strip().splitlines() or [f"exit {result.returncode}"]
        # Only the last line is the error. The earlier lines are JSON logs.
        raise EtcdUnavailableError(f"`etcdctl {command[0]}` failed on node {node}: {lines[-1][-200:]}")
    return result.stdout


def member_status(cluster: Cluster, node: str) -> MemberStatus:
    """Return the status of a node's member, which responds even without a quorum."""
    return etcd.read_status(partial(etcdctl_json, cluster, node))


def member_list(cluster: Cluster, node: str) -> list[Member]:
    return etcd.read_members(partial(etcdctl_json, cluster, node))


def on_any_member[T](cluster: Cluster, query: Callable[[str], T], avoid: Collection[str] = ()) -> T:
    """Call `query` with each running control-plane node not in `avoid`, and return the first result."""
    nodes = (node for node in cluster.control_planes() if node not in avoid and not cluster.is_off(node))
    return etcd.first_response(nodes, query, "no control-plane node is on")


def leadership(cluster: Cluster, avoid: Collection[str] = ()) -> Leadership:
    return on_any_member(cluster, lambda node: etcd.read_leadership(partial(etcdctl_json, cluster, node)), avoid)


def leader_node(cluster: Cluster) -> str:
    leader = leadership(cluster).leader
    if leader == ABSENT_EVIDENCE:
        raise EtcdUnavailableError("etcd has no leader at the moment; wait for an election")
    return leader


def pid(cluster: Cluster, node: str, program: str = "etcd") -> str:
    """Return the process id of a program in the node's PID namespace, as text; `ABSENT_EVIDENCE` if it does not run."""
    # The kernel keeps only the first 15 characters of a program's name in `comm`.
    result = cluster.exec(node, ["sh", "-c", 'grep -slx "$1" /proc/[0-9]*/comm', "-", program[:15]])
    return " ".join(path.split("/")[2] for path in result.stdout.split()) or ABSENT_EVIDENCE


def wait_for_restart(cluster: Cluster, node: str, old_pid: str) -> None:
    problem = "its process is still the old one"
    for _ in attempts(RESTART_TIMEOUT_S, every_s=0.2):
        if pid(cluster, node) not in (old_pid, ABSENT_EVIDENCE):
            try:
                if member_status(cluster, node).leader:
                    return
                problem = "it knows no leader"
            except EtcdUnavailableError as error:
                problem = str(error)
    raise ClusterError(
        f"etcd on {node} did not come back within {RESTART_TIMEOUT_S:.0f} s: {problem}; check its log on that node"
    )


def leader_poller(context: ExperimentContext) -> Poller:
    """Return a poller for the `LeaderTerm`. It prefers to query a follower, because the leader is the likely victim.

    Each poll raises `EtcdUnavailableError` if no member responds.
    """
    nodes = deque(running_control_planes(context.cluster))

    def poll() -> Mapping[str, Any]:
        for _ in range(len(nodes)):
            try:
                status = member_status(context.cluster, nodes[0])
            except EtcdUnavailableError:
                nodes.rotate(-1)
                continue
            if status.leader == status.header.member_id:
                nodes.rotate(-1)
            return {LEADER_OBSERVATION_KEY: LeaderTerm(status.leader, status.term)}
        raise EtcdUnavailableError("can't find the etcd leader: no etcd member responds")

    return Poller(LEADER_POLLER_NAME, poll)


def election_time(observation: Observation) -> float | None:
    """Return when the leader of a later term was first seen. A member that restarts quickly can be elected again."""
    changes = observation.changes_to(LEADER_OBSERVATION_KEY)
    return observation.first_time(
        LEADER_OBSERVATION_KEY, lambda state: state.leader and state.term > changes[0].old.term
    )
