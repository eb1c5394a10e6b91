"""The additional steps of a fault on edges (calls to a dependency): reset the connections, and watch for new ones.

A TCP connection survives a short loss of packets, so only a reset shows whether a client can reconnect.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from evenkeel.base import progress
from evenkeel.base.result.dependency_outcomes import Impairment
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.edges import EdgeObservation, ResolvedEdge
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.faults.network import edge_filters, edge_resolution
from evenkeel.chaos.history.history import EdgeEvents
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.kube.clusters.nodes.pod_filter import Connection, PodState

REFUSAL_S = 3.0
RECONNECT_TIMEOUT_S = 10.0
POLL_S = 0.2
States = Mapping[str, PodState]


def finish(run: ExperimentRun) -> EdgeEvents | None:
    """Return what the packet filters did. If they dropped all packets, also reset the edges' connections.

    Raises `ClusterError` or `GuardError`.
    """
    victim = run.victim
    if not victim.edges or run.cut_short or run.times.proven == NEVER:
        return None
    guard = run.active_session.guard
    before = after = edge_filters.read_states(run.context, victim)
    reset = clock.now()
    if victim.edges[0].impairment is Impairment.BLOCK:
        progress.report("resetting the connections")
        edge_filters.reset_connections(run.context.with_guard(guard.check, run.monitor.change), victim)
        # Leave the fault in place a little longer, so that the callers' attempts to reconnect can be counted.
        for _ in attempts(REFUSAL_S, POLL_S):
            guard.check()
            run.monitor.check()
        after = edge_filters.read_states(run.context, victim)
    observations = [_observe(run, number, before, after) for number in range(len(victim.edges))]
    return EdgeEvents(edges=victim.edges, observations=observations, connections_reset=reset)


def await_reconnections(run: ExperimentRun, events: EdgeEvents) -> None:
    """Record in `events` whether each caller has reconnected, restarted or been replaced. Raises `ClusterError`.

    Only a new socket shows a reconnection: the probes of a caller with a fallback succeed even without one.
    """
    observed = list(zip(events.edges, events.observations, strict=True))
    became_healthy = run.times.healthy < NEVER
    for _ in attempts(RECONNECT_TIMEOUT_S if became_healthy else 0, POLL_S):
        waiting = [
            (edge, observation)
            for edge, observation in observed
            if observation.hit_packets and not observation.reconnected
        ]
        if not waiting:
            break
        states = edge_filters.read_states(run.context, run.victim)
        for edge, observation in waiting:
            observation.reconnected = bool(_sockets(edge, states) - observation.earlier_sockets)
    for edge, observation in observed:
        restarts = {pod.uid: pod.restarts for pod in edge_resolution.caller_pods(run.context, edge.caller)}
        observation.replaced = any(pod.uid not in restarts for pod in edge.pods)
        observation.restarted = any(restarts.get(pod.uid, 0) > pod.restarts for pod in edge.pods)


def _observe(run: ExperimentRun, number: int, before: States, after: States) -> EdgeObservation:
    edge = run.victim.edges[number]
    blocked = edge.impairment is Impairment.BLOCK
    survivors = _sockets(edge, before, established=True) & _sockets(edge, after, established=True)
    return EdgeObservation(
        hit_packets=edge_filters.hit_packets(before, number),
        surviving_connections=len(survivors) if blocked else 0,
        earlier_sockets=_sockets(edge, after),
        # Only a fault that drops all packets resets the connections, so no other needs a reconnection.
        reconnected=not blocked or any(state.connection_attempts.get(number) for state in after.values()),
    )


def _connections(edge: ResolvedEdge, states: States) -> Iterator[tuple[str, Connection]]:
    for pod in edge.pods:
        if pod.uid in states:
            yield from ((pod.uid, connection) for connection in states[pod.uid].connections)


def _sockets(edge: ResolvedEdge, states: States, *, established: bool = False) -> frozenset[tuple[str, int]]:
    """Return the pod UID and the local port of each socket to the dependency, or only of the established ones."""
    return frozenset(
        (uid, connection.local_port)
        for uid, connection in _connections(edge, states)
        if connection.peer in edge.destinations and (connection.established or not established)
    )
