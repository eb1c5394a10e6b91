"""Keeps probe pods running on several nodes while nodes are drained, restarted and replaced.

The pods keep probing while the API is down, and their logs are read afterwards. If one pod's log falls behind the
others, that pod was evicted, has ended or is cut off. In each case it is replaced by another pod.

A pod is *starting* until its log has been seen to advance. A *retired* pod's log is no longer read, and the pod is
deleted in the next round. The supervisor keeps its samples until they are merged.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass, field
from math import inf
from pathlib import Path

from evenkeel.artifacts.tools import ArtifactError
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.clients.prober import inside
from evenkeel.chaos.clients.probes import client, placements, startup
from evenkeel.chaos.clients.probes.client import FINAL_LOG_READ_TIMEOUT_S, MAX_LAG_S, Client
from evenkeel.chaos.clients.probes.merging import MARGIN_S, PERIOD_S, Merger, Witness
from evenkeel.chaos.clients.probes.pod_manifest import KeptOutError
from evenkeel.chaos.clients.probes.probe_pods import LIFETIME_S, ProbePods
from evenkeel.chaos.clients.probes.user_probes import ProbeError
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.history.cluster_history import NodeState
from evenkeel.chaos.history.probe_target import Target
from evenkeel.chaos.history.sample import Writer
from evenkeel.chaos.safety import lever, preflight, records, run_namespace, safety_session
from evenkeel.chaos.safety.guard import GuardError
from evenkeel.chaos.safety.journal import JournalError
from evenkeel.chaos.safety.lease import LeaseBusyError
from evenkeel.chaos.safety.state import StateError
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.rest import Rest

POD_COUNT = 3  # two are left while one is being replaced
POLL_S = 1.0
READ_TIMEOUT_S = 5.0  # a log is long after an outage of the API
GIVE_UP_S = 10.0  # for a log to catch up with the others
RETRY_S = 5.0  # between two searches for a node, each of which lists all nodes
RENEW_AFTER_S = LIFETIME_S / 2


@dataclass(eq=False)
class _Pod:
    client: Client
    created: float = field(default_factory=clock.now)
    witness: Witness = field(default_factory=Witness)
    first_read: float = inf  # the time of its newest line when its log was first read
    behind_since: float = inf
    retired: bool = False

    @property
    def reported_s(self) -> float:
        """The seconds by which the log has advanced since its first read. The pod's clock is unknown until it has."""
        return self.client.last_line_at - self.first_read

    @property
    def is_starting(self) -> bool:
        return self.reported_s < POLL_S / 2

    def retire(self) -> None:
        """Stop reading the pod's log, and distrust its failures from around its last log line on."""
        self.retired = True
        self.client.stop()
        self.witness.doubt(max(self.client.last_line_at, self.created), inf)


class Supervisor:
    """Runs the probe pods of an observation, replaces them as needed, and merges their samples into `path`."""

    def __init__(
        self,
        cluster: Cluster,
        targets: Sequence[Target],
        path: Path,
        nodes: Callable[[], Mapping[str, NodeState]],
        applications: Sequence[Application] = (),
    ) -> None:
        """Prepare without changing anything. `nodes` returns the current state of the nodes by their names."""
        self.path = path
        self.ended_early = ""  # why the pods were no longer looked after
        self._cluster = cluster
        self._rest = Rest.for_cluster(cluster)
        self._context = ExperimentContext(cluster, self._rest, applications)
        self._targets = targets
        self._nodes = nodes
        self._slowest_s = max(target.interval_s + target.timeout_s for target in targets)
        self._pods: list[_Pod] = []
        self._failed: dict[str, float] = {}  # when a node last lost a pod for no known reason
        self._searched = -inf
        self._merged_until = clock.now()
        self._merger = Merger(targets, self._merged_until)
        self._until = inf
        self._removal = ExitStack()
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._look_after, name="probe-pods", daemon=True)

    def start(self) -> None:
        """Record the removal of the pods in the journal, create them, and wait for their first samples.

        Raises:
            ProbeError: A permission is missing, another run is in progress, or no pod starts.
            ClusterError: A request failed.
        """
        confidential = any(target.from_profile for target in self._targets)
        needed = [*run_namespace.PERMISSIONS, *client.PERMISSIONS, *(client.SECRET_PERMISSIONS if confidential else ())]
        needed += [*records.permissions(run_namespace.NAMESPACE), lever.PERMISSION]
        if refusals := preflight.require_permissions(self._rest, [*needed, *run_namespace.permissions(self._rest)]):
            missing = ", ".join(refusal.observed for refusal in refusals)
            raise ProbeError(f"--probe-pods: this account {missing}; grant that, or use probes that have a `url`")
        try:
            session = safety_session.for_cluster(self._cluster)
            session.acquire_lease(self._rest)  # or another run would delete the namespace when it ends
            session.guard.check()
            self._existing = self._removal.enter_context(closing(ProbePods(self._context, session, self._targets)))
            self._replenish(self._nodes(), clock.now())
        except (GuardError, JournalError, StateError, LeaseBusyError, ArtifactError) as error:
            raise ProbeError(f"--probe-pods: {error}") from error
        first = list(self._pods)
        if not first:
            architectures = " or ".join(inside.architectures())
            raise ProbeError(f"--probe-pods needs a Linux node with {architectures} that is Ready and not cordoned")
        self._thread.start()
        wait_until(lambda: not any(pod.is_starting for pod in first), first[0].client.start_timeout_s - MAX_LAG_S)
        if all(pod.is_starting for pod in first):
            probe = first[0].client
            state = f"on {probe.node} it is {probe.describe(probe.read_pod())}"
            advice = startup.network_advice(self._context, probe.placement) or "See the events of its namespace"
            raise ProbeError(f"no probe pod reported in time: {state}. {advice}")

    def clients(self) -> list[Client]:
        """Return the client of each pod that runs."""
        return [pod.client for pod in self._pods if not pod.retired and not pod.is_starting]

    def finish(self, until: float) -> None:
        """Complete the samples file up to the monotonic time `until`, as far as the logs can be read."""
        self._until = until

        def arrived() -> list[bool]:
            """Return for each pod whether its log is far enough to have the result of every probe due by `until`."""
            return [pod.client.last_line_at > until + self._slowest_s for pod in self._pods if not pod.retired]

        if self._thread.is_alive() and wait_until(lambda: any(arrived()), self._slowest_s + FINAL_LOG_READ_TIMEOUT_S):
            wait_until(lambda: all(arrived()), MAX_LAG_S)
        self._stop()

    def remove(self) -> None:
        """Remove the probe pods and end the safety session. Calling this again is safe.

        Anything that can't be removed now is left to the watchdog.
        """
        self._stop()
        self._removal.close()
        safety_session.end(self._cluster)

    def _stop(self) -> None:
        self._stopped.set()
        if self._thread.is_alive():
            self._thread.join()
        for pod in self._pods:
            pod.retire()

    def _look_after(self) -> None:
        """Supervise the pods until stopped. Then write the remaining samples, and the end marker of the file."""
        try:
            with closing(Writer(self.path, self._targets)) as writer:
                while not clock.wait(self._stopped, POLL_S / 2):
                    self._step(writer)
                for pod in self._pods:
                    # A pod whose log ends early may have been lost, so its last failures must not count.
                    if pod.client.last_line_at < self._until:
                        pod.retire()
                self._merge(writer, min(self._until, clock.now()))
                writer.end()
        except Exception as error:  # the rest of the observation goes on, and reports this
            self.ended_early = f"{type(error).__name__}: {error}"
            for pod in self._pods:
                pod.retire()

    def _step(self, writer: Writer) -> None:
        """Do one round of supervision: examine the pods, write the settled samples, and create and delete pods."""
        nodes, now = self._nodes(), clock.now()
        self._examine(nodes, now)
        self._retire_spare(nodes, now)
        # A written sample can't be withdrawn if its pod later turns out to be in trouble. So samples are written only
        # well behind the slowest log, and in whole periods of `PERIOD_S`.
        log_ends = [pod.client.last_line_at for pod in self._pods if not pod.retired and not pod.is_starting]
        settled = min(min(log_ends, default=-inf) - 2 * MARGIN_S - self._slowest_s, self._until)
        if settled >= self._merged_until + PERIOD_S:
            self._merge(writer, settled - (settled - self._merged_until) % PERIOD_S)
        # Create no more pods once `finish` has set the end of the observation.
        if self._until == inf:
            with suppress(ClusterError, ArtifactError):  # the time without pods becomes a gap
                self._replenish(nodes, now)
        with suppress(ClusterError):  # the next step tries again
            for spare in set(self._existing.clients) - {pod.client for pod in self._pods if not pod.retired}:
                self._existing.delete(spare)
        self._pods = [pod for pod in self._pods if not pod.retired or pod.client.last_line_at > self._merged_until]

    def _examine(self, nodes: Mapping[str, NodeState], now: float) -> None:
        """Distrust the pods whose log lags or whose node is not Ready, and retire those that lag for too long.

        A pod's `witness` records when it was distrusted, so that its failed probes are not blamed on the service. A pod
        that does not start in time is retired too. If a pod lags or does not start although its node is in service,
        that node becomes the last choice for new pods.
        """
        active = [pod for pod in self._pods if not pod.retired]
        newest = max((pod.client.last_line_at for pod in active), default=-inf)
        for pod in active:
            node_name, last_line_at = pod.client.node, pod.client.last_line_at
            node = nodes.get(node_name)
            if last_line_at > -inf:  # its log has a line
                pod.first_read = min(pod.first_read, last_line_at)
            behind = not pod.is_starting and newest - last_line_at > MAX_LAG_S
            pod.behind_since = min(pod.behind_since, now) if behind else inf
            if behind:
                pod.witness.lagged(last_line_at, now)
            if node is None or not node.ready:
                pod.witness.doubt(max(last_line_at, pod.created), now)
            overdue = pod.is_starting and now - pod.created > pod.client.start_timeout_s
            if (behind or overdue) and node is not None and node.in_service:
                self._failed = {other: at for other, at in self._failed.items() if other in nodes} | {node_name: now}
            if overdue or now - pod.behind_since > GIVE_UP_S:
                pod.retire()

    def _fit(self, nodes: Mapping[str, NodeState], now: float) -> list[_Pod]:
        """Return the pods that need no replacement, the oldest first."""
        return [
            pod
            for pod in self._pods
            if not pod.retired and now - pod.created < RENEW_AFTER_S
            if pod.client.node in nodes and nodes[pod.client.node].in_service
            if pod.is_starting or now - pod.client.last_line_at <= MAX_LAG_S
        ]

    def _retire_spare(self, nodes: Mapping[str, NodeState], now: float) -> None:
        """Retire the pods that are no longer needed, because other pods have reported for `MARGIN_S` seconds.

        Up to `POD_COUNT` fit pods are kept, one for each node. Another pod is retired once a kept pod runs on its node,
        or once `POD_COUNT` pods are kept.
        """
        kept: dict[str, _Pod] = {}
        for pod in self._fit(nodes, now):
            if pod.reported_s > MARGIN_S and len(kept) < POD_COUNT:
                kept.setdefault(pod.client.node, pod)
        for pod in self._pods:
            if pod not in kept.values() and (pod.client.node in kept or len(kept) == POD_COUNT):
                pod.retire()

    def _replenish(self, nodes: Mapping[str, NodeState], now: float) -> None:
        """Create the missing pods, never on a node that is being drained. Raises `ClusterError` or `ArtifactError`."""
        occupied = {pod.client.node for pod in self._fit(nodes, now)}
        free = {name for name, node in nodes.items() if node.in_service} - occupied
        missing = POD_COUNT - len(occupied)
        if missing <= 0 or not free or now < self._searched + RETRY_S:
            return
        self._searched = now
        candidates = [candidate for candidate in placements.candidates(self._context, ()) if candidate.name in free]
        # Nodes on which a pod has failed come last, and the most recent failure at the very end.
        candidates.sort(key=lambda candidate: self._failed.get(candidate.name, -inf))
        # Pick nodes from across the list, because nodes with similar names tend to be drained together.
        stride = max(1, len(candidates) // missing)
        for placement in candidates[::stride][:missing]:
            try:
                pod = _Pod(self._existing.create(placement, evictable=True))
            except KeptOutError:
                if not self._pods:
                    raise
                return  # a quota may have room for fewer
            self._pods = [*self._pods, pod]
            pod.client.start(POLL_S, READ_TIMEOUT_S)

    def _merge(self, writer: Writer, until: float) -> None:
        """Write the merged samples of all pods up to the time `until`, and free the log lines that they came from."""
        recordings = [(pod.witness, pod.client.recording()) for pod in self._pods if not pod.is_starting]
        for sample in self._merger.merge(recordings, until):
            writer.add(sample)
        writer.flush()
        self._merged_until = until
        for pod in self._pods:
            pod.client.forget(until - self._slowest_s)
