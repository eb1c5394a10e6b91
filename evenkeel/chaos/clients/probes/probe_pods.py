"""Creates and removes probe pods. Their removal is recorded in the rollback journal before the first is created."""

from __future__ import annotations

import secrets
from collections.abc import Sequence
from contextlib import ExitStack

from evenkeel.chaos.clients.probes import placements, startup
from evenkeel.chaos.clients.probes.client import Client, removals
from evenkeel.chaos.clients.probes.placements import Placement
from evenkeel.chaos.clients.probes.pod_manifest import SETTINGS_ADVICE, KeptOutError
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.history.probe_target import Target
from evenkeel.chaos.safety.safety_session import SafetySession
from evenkeel.kube.rest import RestError

LIFETIME_S = 3600.0  # a pod then ends by itself, even if nobody is left to remove it
MAX_FAILED_NODES = 3  # if pods fail on this many nodes, trying further nodes won't help


class ProbePods:
    """A group of probe pods that all send the same requests.

    The pods run until `close`, so they can outlast several faults. The clean-up after a fault does not remove them.
    """

    def __init__(
        self,
        context: ExperimentContext,
        session: SafetySession,
        targets: Sequence[Target],
        lifetime_s: float = LIFETIME_S,
    ) -> None:
        self.clients: list[Client] = []
        self._context = context
        self._session = session
        self._targets = targets
        self._lifetime_s = lifetime_s
        self._id = f"probes-{secrets.token_hex(4)}"
        self._namespaces: set[str] = set()  # those whose clean-up is in the journal
        self._removal = ExitStack()

    def start(self, candidates: Sequence[Placement], count: int) -> list[Client]:
        """Start pods on the first `candidates` where they work, until `count` are running. Return all running pods.

        There may be fewer than `count`, for example if a quota has no room for more, but there is at least one.

        Raises:
            RestError: No pod starts. The errors of `create` are raised too.
        """
        problems: dict[str, str] = {}
        finished_nodes: set[str] = set()  # a pod has started or failed there, so no other architecture is tried
        while candidates:
            running = len(self.clients)
            if running >= count or len(finished_nodes) >= running + MAX_FAILED_NODES:
                break
            tried = placements.best(candidates, count - running)
            try:
                for placement in tried:
                    self.create(placement)
            except KeptOutError:
                count = len(self.clients)  # a quota may have room for only one
                if not count:
                    raise
            for client in self.clients[running:]:
                if problem := client.wait_until_running():
                    problems[client.node] = problem
                    self.delete(client)
                    startup.require_mesh_access(self._context, client, problem)
                if not client.may_have_wrong_architecture:
                    finished_nodes.add(client.node)
            candidates = [other for other in candidates if other not in tried and other.name not in finished_nodes]
        if not self.clients:
            reasons = "; ".join(f"on {node} it is {problem}" for node, problem in problems.items())
            advice = f"See the events of its namespace, and {SETTINGS_ADVICE}"
            raise RestError(f"no probe pod starts: {reasons or 'no node can run one'}. {advice}")
        return self.clients

    def create(self, placement: Placement, *, evictable: bool = False) -> Client:
        """Create one pod without waiting for it to start.

        If a request fails, the pod stays in `clients`, because it may have been created anyway.

        Raises:
            KeptOutError: A policy of the cluster keeps it out.
            RestError: A request failed.
            ArtifactError: The prober can't be built.
            JournalError: Its removal can't be recorded.
        """
        if placement.namespace not in self._namespaces:
            rollbacks = removals(self._context.cluster, self._id, self._targets, placement.namespace)
            self._removal.enter_context(self._session.holding(rollbacks))
            self._namespaces.add(placement.namespace)
        client = Client(self._context.rest, self._id, placement, self._targets)
        self.clients.append(client)
        try:
            client.create_pod(self._lifetime_s, evictable=evictable)
        except KeptOutError:
            self.clients.remove(client)
            raise
        return client

    def delete(self, client: Client) -> None:
        """Delete one pod. Raises `RestError`."""
        client.delete()
        self.clients.remove(client)

    def close(self) -> None:
        """Remove all pods. Their samples stay readable, and a second call does nothing."""
        with self._removal:
            for client in self.clients:
                client.stop()
