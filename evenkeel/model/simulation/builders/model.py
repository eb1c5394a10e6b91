"""Builds the model that every command and control simulates. Nothing else puts these steps together."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from evenkeel.base.profile import Profile
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.dependencies.graph import DependencyGraph, build_graph
from evenkeel.model.reachability.paths import Paths, trace_requests
from evenkeel.model.simulation.builders.cluster import build_clusters
from evenkeel.model.simulation.builders.custom_resources import with_operands
from evenkeel.model.simulation.builders.inferred_workloads import with_inferred_workloads
from evenkeel.model.simulation.builders.reading import list_if_readable
from evenkeel.model.simulation.model import Cluster


@dataclass(frozen=True)
class Model:
    """A snapshot, completed with the workloads of operators and those that a dump lacks, and what is built from it.

    `clusters` has one cluster, or for manifests one for each placement of their pods, the worst first.
    """

    snapshot: Snapshot
    clusters: Sequence[Cluster]
    dependencies: DependencyGraph
    paths: Paths

    @property
    def cluster(self) -> Cluster:
        """The actual cluster, or the worst placement of manifests."""
        return self.clusters[0]


def build_model(snapshot: Snapshot, profile: Profile) -> Model:
    """Return the model of the snapshot. It is built once for each profile, and simulations leave it unchanged.

    Raises:
        Unreadable: The pods, workloads or Services could not be read.
    """
    return snapshot.derive(_build, profile)


def request_paths(snapshot: Snapshot, profile: Profile) -> Paths:
    """Return the `paths` of the model, without placing any pod.

    Only the snapshot's own objects are followed: the labels and ports of an operator's pods are not known exactly.

    Raises:
        Unreadable: The pods or workloads could not be read.
    """
    return snapshot.derive(trace_requests, _completed(snapshot).derive(build_graph, profile))


def _completed(snapshot: Snapshot) -> Snapshot:
    return snapshot.derive(with_operands).derive(with_inferred_workloads)


def _build(snapshot: Snapshot, profile: Profile) -> Model:
    """Build the model from the snapshot, after adding the workloads of operators and those that a dump lacks."""
    completed = _completed(snapshot)
    model = Model(
        completed,
        completed.derive(build_clusters, profile),
        completed.derive(build_graph, profile),
        request_paths(snapshot, profile),
    )
    # Record on the original snapshot which kinds were read from its copy. A control is unknown if an object of a kind
    # that it has read could not be decoded.
    for kind in completed.kinds_read:
        list_if_readable(snapshot, kind)
    return model
