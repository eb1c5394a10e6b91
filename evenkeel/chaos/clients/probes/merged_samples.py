"""Writes one samples file from probe pods that are replaced while nodes are drained, with bounded memory."""

from __future__ import annotations

import threading
from collections.abc import Callable, Mapping
from contextlib import closing, suppress
from math import inf
from pathlib import Path

from evenkeel.artifacts.tools import ArtifactError
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.clients.probes.merging import MARGIN_S, PERIOD_S, Merger
from evenkeel.chaos.clients.probes.probe_pod import FINAL_LOG_READ_TIMEOUT_S, MAX_LAG_S, ProbePod
from evenkeel.chaos.clients.probes.probes import PodOptions, Probes
from evenkeel.chaos.clients.probes.user_probes import ProbeError
from evenkeel.chaos.history.cluster_history import NodeState
from evenkeel.chaos.history.sample import Writer
from evenkeel.kube.clusters.cluster import ClusterError

OPTIONS = PodOptions(pods=3, poll_s=1.0, evictable=True)  # two are left while one is being replaced
ROUND_S = 0.5


class MergedSamples:
    """Merges the samples of the started `probes` into `path`. `nodes` returns the current state of the nodes."""

    def __init__(self, probes: Probes, path: Path, nodes: Callable[[], Mapping[str, NodeState]]) -> None:
        self.path = path
        self.ended_early = ""
        [self._group] = probes.groups
        self._options = probes.options
        self._probes = probes.inside
        self._nodes = nodes
        self._slowest_s = max(probe.interval_s + probe.timeout_s for probe in self._probes)
        self._unmerged = self._group.active  # a retired pod stays here until its samples are merged
        self._merged_until = clock.now()
        self._merger = Merger(self._probes, self._merged_until)
        self._until = inf
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._run, name="probe-pods", daemon=True)

    def start(self) -> None:
        """Begin, and return once a pod's samples count. Raises `ProbeError` if that does not happen."""
        first = self._unmerged[0]
        self._thread.start()
        if not wait_until(self.pods, first.start_timeout_s):
            state = f"on {first.node} it is {first.describe(first.read_pod())}"
            raise ProbeError(f"no probe pod reported in time: {state}. See the events of its namespace")

    def pods(self) -> list[ProbePod]:
        return [pod for pod in self._group.active if not pod.is_starting]

    def finish(self, until: float) -> None:
        """Complete the file up to the time `until`, as far as the logs can be read."""
        self._until = until

        def arrived() -> list[bool]:
            return [pod.last_line_at > until + self._slowest_s for pod in self._group.active]

        if self._thread.is_alive() and wait_until(lambda: any(arrived()), self._slowest_s + FINAL_LOG_READ_TIMEOUT_S):
            wait_until(lambda: all(arrived()), MAX_LAG_S)
        self.stop()

    def stop(self) -> None:
        """End the file with the samples that have arrived."""
        self._stopped.set()
        if self._thread.is_alive():
            self._thread.join()

    def _run(self) -> None:
        try:
            with closing(Writer(self.path, self._probes)) as writer:
                while not clock.wait(self._stopped, ROUND_S):
                    self._round(writer)
                for pod in self._group.active:
                    if pod.last_line_at < self._until:  # it may have been lost, so its last failures must not count
                        pod.retire()
                self._merge(writer, min(self._until, clock.now()))
                writer.end()
        except Exception as error:  # the rest of the observation goes on, and reports this
            self.ended_early = f"{type(error).__name__}: {error}"
            for pod in self._group.active:
                pod.retire()

    def _round(self, writer: Writer) -> None:
        group, options, nodes = self._group, self._options, self._nodes()
        group.retire_unfit(nodes, options.pods)
        # A written sample can't be withdrawn if its pod later turns out to be in trouble. So samples are written only
        # well behind the slowest log, and in whole periods.
        slowest_log = min((pod.last_line_at for pod in self.pods()), default=-inf)
        settled = min(slowest_log - 2 * MARGIN_S - self._slowest_s, self._until)
        if settled >= self._merged_until + PERIOD_S:
            self._merge(writer, settled - (settled - self._merged_until) % PERIOD_S)
        with suppress(ClusterError, ArtifactError):  # the time without pods becomes a gap
            for placement in group.vacancies(nodes, options.pods) if self._until == inf else ():
                self._unmerged.append(pod := group.create(placement))
                pod.start(options.poll_s, options.read_timeout_s)
        with suppress(ClusterError):  # the next round tries again
            for pod in set(group.pods) - set(group.active):
                group.delete(pod)
        self._unmerged = [pod for pod in self._unmerged if not pod.is_retired or pod.last_line_at > self._merged_until]

    def _merge(self, writer: Writer, until: float) -> None:
        recordings = [(pod.witness, pod.recording()) for pod in self._unmerged if not pod.is_starting]
        for sample in self._merger.merge(recordings, until):
            writer.add(sample)
        writer.flush()
        self._merged_until = until
        for pod in self._unmerged:
            pod.forget(until - self._slowest_s)
