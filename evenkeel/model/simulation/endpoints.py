"""Counts the pods that serve each backend while a simulation runs.

A backend is the set of pods behind the same Services. A pod is SERVING, FAILING its requests, or DRAINING, which means
that it is terminating and gets requests only while no other pod is Ready.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable

from evenkeel.model.simulation.model import Backend, Traffic
from evenkeel.model.simulation.timeline import EndpointChange, Timeline


class Endpoints:
    """Applies changes to the endpoints of backends, and records them in the timeline."""

    def __init__(self, timeline: Timeline) -> None:
        self._timeline = timeline
        self._serving: dict[Backend, int] = {}
        self._draining: dict[Backend, int] = {}
        self._failing = 0
        self._below_required: set[Backend] = set()
        self.overloaded: dict[Backend, None] = {}  # those with fewer pods than their load needs, in a stable order

    @property
    def disrupted(self) -> bool:
        """Whether requests are failing now, or would if terminating pods stopped."""
        return bool(self._failing or self._below_required or self.overloaded)

    def serving(self, backend: Backend) -> int:
        """Return how many pods serve the backend, without those that are terminating."""
        return self._serving.get(backend, backend.serving)

    def is_up(self, backend: Backend) -> bool:
        """Return whether a request to the backend can succeed."""
        return self._serving.get(backend, backend.serving) + self._draining.get(backend, 0) >= backend.required

    def has_ready_pod(self, backend: Backend) -> bool:
        """Return whether a pod that is not terminating serves the backend."""
        return self._serving.get(backend, backend.serving) > 0

    def can_answer(self, backend: Backend, assume_worst: Callable[[], bool]) -> bool:
        """Return whether the backend and all that it needs are up. `assume_worst` decides on inferred dependencies."""
        return self._all_up(backend, certain_only=False) or (
            self._all_up(backend, certain_only=True) and not assume_worst()
        )

    def _all_up(self, backend: Backend, *, certain_only: bool) -> bool:
        """Return whether the backend and its transitive dependencies are up. `certain_only` skips the inferred ones."""
        pending = [backend]
        seen = {backend}
        while pending:
            current = pending.pop()
            if not self.is_up(current):
                return False
            needed = {dependency for dependency, certain in current.needs.items() if certain or not certain_only} - seen
            seen |= needed
            pending += needed
        return True

    def apply(self, change: EndpointChange, backends: Iterable[Backend]) -> None:
        """Record one pod's change of traffic for these backends, and update which of them are short of pods."""
        old = change.old
        new = change.new
        for backend in backends:
            self._timeline.changes.setdefault(backend, []).append(change)
            serving = self._serving.get(backend, backend.serving) + (new is Traffic.SERVING) - (old is Traffic.SERVING)
            draining = self._draining.get(backend, 0) + (new is Traffic.DRAINING) - (old is Traffic.DRAINING)
            self._serving[backend] = serving
            self._draining[backend] = draining
            self._failing += (new is Traffic.FAILING) - (old is Traffic.FAILING)
            if backend.pods_for_load > max(1, serving):
                self.overloaded[backend] = None
            elif self.overloaded:
                self.overloaded.pop(backend, None)
            if serving >= backend.required:
                self._below_required.discard(backend)
                continue
            self._below_required.add(backend)
            # The backend now relies on a terminating pod, so the outcome depends on whether the replacement is Ready in
            # time (`awaited`), and other timings must be simulated too (`contested`).
            if draining:
                self._timeline.contested = True
                self._timeline.awaited.add(change.pod.owner)
