"""A recording: the objects of a cluster, and what the real control plane did to it in each scenario."""

from __future__ import annotations

import gzip
from collections import defaultdict
from datetime import datetime
from pathlib import Path
from typing import Any

import msgspec

from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.kube import decode, kinds
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.workload import Deployment, StatefulSet
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.software.replication import STATE_ANNOTATION

SUFFIX = ".json.gz"


class ObservedImpact(msgspec.Struct, frozen=True, omit_defaults=True):
    """What one run did to one Service, with the messages of Kubernetes that explain it."""

    effect: Effect
    reason: str = ""


class Run(msgspec.Struct, kw_only=True, omit_defaults=True):
    """One scenario, started from the recorded state.

    `targets` holds a node, a zone, or the workloads (NAMESPACE/NAME) that were rolled out together. A Service without
    an entry in `outcomes` was `ok`. `repeat` marks a run that was added to see whether Kubernetes varies.
    """

    scenario: Scenario
    targets: list[str]
    outcomes: dict[str, ObservedImpact] = {}
    repeat: bool = False

    def outcome(self, service: str) -> ObservedImpact:
        return self.outcomes.get(service, ObservedImpact(Effect.OK))


class Recording(msgspec.Struct, kw_only=True):
    """A cluster and its runs.

    `objects` are as the API server returned them before the first run, not as a saved snapshot has them, so that a
    recording stays complete when the simulator starts to read another field. Each of the `services` (NAMESPACE/NAME)
    has one workload of the same name.
    """

    name: str
    kubernetes_version: str
    taken: datetime
    services: list[str]
    runs: list[Run]
    objects: list[dict[str, Any]]

    def snapshot(self) -> Snapshot:
        """Return the snapshot that an audit would have read before the first run."""
        objects: dict[type[Object], list[Object]] = defaultdict(list)
        for manifest in self.objects:
            if kind := kinds.by_api(manifest["apiVersion"], manifest["kind"]):
                objects[kind.model].append(decode.from_dict(kind, manifest))
        # Fake pods hold no data: any Ready one counts as serving, and two of them can share a volume.
        for workload in (*objects.get(StatefulSet, ()), *objects.get(Deployment, ())):
            workload.metadata.annotations = workload.annotations | {STATE_ANNOTATION: "none"}
        return Snapshot(dict(objects), source="saved", taken=self.taken, cluster={"version": self.kubernetes_version})

    def cells(self) -> list[tuple[str, Scenario]]:
        """Return the pairs of Service and scenario for which there is a run."""
        scenarios = dict.fromkeys(run.scenario for run in self.runs)
        return [(service, scenario) for service in self.services for scenario in scenarios]


def save(recording: object, path: Path) -> None:
    """Write a recording. A reader never sees a partial file."""
    path.parent.mkdir(parents=True, exist_ok=True)
    partial = path.with_name(f".{path.name}.partial")
    partial.write_bytes(gzip.compress(msgspec.json.encode(recording), mtime=0))
    partial.replace(path)


def load(path: Path) -> Recording:
    return load_as(path, Recording)


def load_as[T](path: Path, shape: type[T]) -> T:
    return msgspec.json.decode(gzip.decompress(path.read_bytes()), type=shape)
