"""Runs a whole rehearsal: plans it, copies the snapshot, and causes each disruption."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path

from evenkeel.audit.rehearsal import binaries, copying, node_pools, scenarios
from evenkeel.audit.rehearsal.api import RehearsalError
from evenkeel.audit.rehearsal.control_plane import ControlPlane
from evenkeel.audit.rehearsal.copying import workload_reference
from evenkeel.audit.rehearsal.exclusions import find_exclusions
from evenkeel.audit.rehearsal.kubelets import MAX_DELAY_S, Pace
from evenkeel.audit.rehearsal.matrix import Comparison, apply_results
from evenkeel.audit.rehearsal.outcome import Need, RehearsedDisruption, Result
from evenkeel.audit.rehearsal.plan import Selection, make_plan
from evenkeel.audit.rehearsal.scenarios.drift import Rotation
from evenkeel.base.profile import Profile
from evenkeel.base.result.matrix import Matrix, Scenario
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.simulation import cloud
from evenkeel.model.simulation.builders.model import build_model
from evenkeel.model.simulation.model import Cluster
from evenkeel.model.simulation.upgrades import pools
from evenkeel.model.simulation.upgrades.providers.karpenter import Drift


@dataclass
class Rehearsal:
    """The rehearsal of a snapshot, whose estimated failure matrix is `estimate`.

    `run` fills the other fields as it goes, so they hold what was finished even if it is interrupted.
    """

    snapshot: Snapshot
    profile: Profile
    estimate: Matrix
    results: list[Result] = field(default_factory=list)
    refusals: dict[copying.Key, str] = field(default_factory=dict)
    exclusions: dict[str, str] = field(default_factory=dict)
    errors: list[str] = field(default_factory=list)  # why a disruption has no result
    notes: list[str] = field(default_factory=list)  # what can't be rehearsed, and why
    omitted: int = 0  # disruptions that the limit left out
    version: str = ""  # of the local control plane

    def run(self, selection: Selection, binaries_dir: Path | None, progress: Callable[[str], None]) -> None:
        """Rehearse the selected disruptions, with the programs in `binaries_dir` or else those in the cache.

        Raises:
            RehearsalError: The snapshot or the selection is invalid, or the copy can't be started.
        """
        copying.check_complete(self.snapshot)
        if Scenario.UPGRADE in selection.chosen_scenarios:
            self.notes = list(self._upgrades_not_rehearsed(has_karpenter=binaries_dir is None))
        # Upgrading NodePools needs Evenkeel's own build of Karpenter, which is not used with `binaries_dir`.
        if binaries_dir is not None and self._node_pools:
            selection = replace(selection, skipped=[Scenario.UPGRADE])
        if not make_plan(self.snapshot, self.estimate, selection).disruptions:
            return
        programs = binaries.obtain(progress) if binaries_dir is None else binaries.in_directory(binaries_dir)
        paces = _paces(self._cluster)
        with ControlPlane(programs) as plane:
            progress("starting etcd and the API server")
            plane.start_api()
            self.version = plane.version()
            self.refusals = copying.load(plane, self.snapshot, progress, paces)
            self.exclusions = find_exclusions(self.snapshot, self.refusals, plane.state.list(Pod))
            # Plan again, now without the workloads that the copy does not reproduce.
            plan = make_plan(self.snapshot, self.estimate, selection, self.exclusions)
            self.omitted = plan.omitted
            if len(plan.disruptions) > 1:
                plane.checkpoint()
            for number, disruption in enumerate(plan.disruptions, 1):
                progress(f"{number}/{len(plan.disruptions)} {disruption.title}")
                try:
                    self.check_target(disruption)
                    action = None
                    if disruption.scenario is Scenario.UPGRADE and self._node_pools:
                        plane.processes.binaries |= binaries.obtain_karpenter(progress)
                        # Karpenter replaces the nodes. It is given the longest start or stop time of any pod.
                        action = Rotation(self._node_pools, max(map(max, paces.values()), default=0), progress)
                    self.results.append(scenarios.rehearse(plane, disruption, action))
                except RehearsalError as error:
                    self.errors.append(f"not rehearsed: {disruption.title}: {error}")

    @cached_property
    def _cluster(self) -> Cluster:
        return build_model(self.snapshot, self.profile).cluster

    @cached_property
    def _node_pools(self) -> list[node_pools.NodePool]:
        return node_pools.find(self._cluster)

    def _upgrades_not_rehearsed(self, *, has_karpenter: bool) -> Iterator[str]:
        rehearsed = {pool.name for pool in self._node_pools}
        for strategy in pools.provided(pools.strategies(self._cluster)):
            if strategy.pool not in rehearsed:
                reason = "its NodePool was not read" if isinstance(strategy, Drift) else "only its cloud can run it"
            elif not has_karpenter:
                reason = "only Evenkeel's own build of Karpenter listens on no port; omit --binaries to use it"
            else:
                continue
            yield f"the upgrade of node pool {strategy.pool} keeps its estimate: {reason}"

    def check_target(self, disruption: RehearsedDisruption) -> None:
        """Raise `RehearsalError` if the disruption targets a workload that differs from the source in the copy."""
        if reason := self.exclusions.get(disruption.label):
            raise RehearsalError(reason)

    def unobserved_workloads(self, disruption: RehearsedDisruption) -> list[str]:
        """Return the excluded workloads with a pod on a disrupted node. The rehearsal says nothing about them."""
        nodes = set(disruption.targets)
        pods = (pod for pod in self.snapshot.list_objects(Pod) if pod.spec.node_name in nodes)
        references = {workload_reference(self.snapshot, pod) for pod in pods if not pod.finished and not pod.static}
        return sorted(references & self.exclusions.keys())

    def comparison(self) -> Comparison:
        """Return the failure matrix with the results so far."""
        if not self.results:
            return Comparison(self.estimate)
        return apply_results(self.estimate, self.snapshot, self.results, self.exclusions, self._provided_by_cloud())

    def _provided_by_cloud(self) -> set[Need]:
        cluster = self._cluster
        provided = set() if cluster.autoscaler is None else {Need.NEW_NODE}
        if any(map(cloud.is_cloud_instance, cluster.state.nodes.values())):
            provided.add(Need.NODE_DELETION)
        return provided


def _paces(cluster: Cluster) -> dict[str, Pace]:
    """Return how long each workload's pods take to become Ready and to terminate, by workload reference.

    The times are in seconds and at most `MAX_DELAY_S`. They are those of the workload's last pod in the model.
    """
    lifecycles = {owner.reference: owner.pods[-1].lifecycle for owner in cluster.owners if owner.pods}
    return {
        reference: Pace(min(lifecycle.ready_after_s, MAX_DELAY_S), min(lifecycle.terminates_after_s, MAX_DELAY_S))
        for reference, lifecycle in lifecycles.items()
    }
