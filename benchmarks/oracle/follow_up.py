"""Examines disagreements on the real control plane: whether Kubernetes varies, and which objects they need."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence

import msgspec

from benchmarks.oracle import objects, recorder
from benchmarks.oracle.comparison import CellComparison, compare, estimate_cells
from benchmarks.oracle.recording import Recording, Run
from benchmarks.oracle.workload import Manifest
from evenkeel.audit.rehearsal.api import RehearsalError
from evenkeel.audit.rehearsal.control_plane import ControlPlane

Removal = Callable[[Sequence[Manifest], Collection[str]], list[Manifest]]


def repeat_unconfirmed(plane: ControlPlane, recording: Recording, max_repeats: int) -> None:
    """Add runs for the cells that say "may" about a worse effect than was observed, until it is.

    The run against a cell's estimated worst case is repeated at most `max_repeats` times, counting earlier calls.

    Raises:
        RehearsalError: The recorded state can't be restored.
    """
    restored = False
    while runs := _runs_to_repeat(recording, max_repeats):
        if not restored and recorder.prepare(plane, recording.name, recording.objects).services != recording.services:
            raise RehearsalError(f"{recording.name}: not all workloads run after restoring it; record its seed again")
        restored = True
        recorder.add_runs(plane, recording, runs)


def _runs_to_repeat(recording: Recording, max_repeats: int) -> list[Run]:
    runs: list[Run] = []
    for cell in compare(recording):
        is_unconfirmed = cell.estimate.possible and cell.is_too_harsh
        if is_unconfirmed and sum(run.repeat for run in cell.estimated_worst_runs) < max_repeats:
            run = Run(scenario=cell.scenario, targets=cell.estimated_worst_runs[0].targets, repeat=True)
            if run not in runs:
                runs.append(run)
    return runs


def shrink(plane: ControlPlane, recording: Recording, cell: CellComparison, max_trials: int) -> Recording:
    """Return a recording of one cell, on as few workloads and nodes as `max_trials` real runs can show to suffice.

    The result has a run for every target of the cell's scenario, so that it can be compared like any other.
    """
    shrinker = _Shrinker(plane, recording, cell, max_trials)
    name = cell.service.partition("/")[2]
    others = sorted({service.partition("/")[2] for service in recording.services} - {name})
    shrinker.remove(objects.without_workloads, others)
    shrinker.remove(objects.without_nodes, _idle_nodes(shrinker.manifests))
    small = recorder.prepare(plane, f"{recording.name}-{name}-{cell.scenario}", shrinker.manifests)
    small.services = [cell.service]
    recorder.add_runs(plane, small, recorder.applicable_runs(small, [run for run in cell.runs if not run.repeat]))
    return small


def _idle_nodes(manifests: Sequence[Manifest]) -> list[str]:
    """Return the nodes that run no pods except those of DaemonSets."""
    pods = objects.of_kind(manifests, "Pod")
    used = {pod["spec"]["nodeName"] for pod in pods if pod["metadata"]["ownerReferences"][0]["kind"] != "DaemonSet"}
    return sorted({node["metadata"]["name"] for node in objects.of_kind(manifests, "Node")} - used)


class _Shrinker:
    """Removes objects while both the estimate and the outcome of the run that contradicts it stay the same."""

    def __init__(self, plane: ControlPlane, recording: Recording, cell: CellComparison, max_trials: int) -> None:
        self.manifests = recording.objects
        self._plane = plane
        self._recording = recording
        self._cell = cell
        self._trials_left = max_trials
        self._run = cell.estimated_worst_runs[0] if cell.is_too_harsh else cell.worst_run

    def remove(self, removal: Removal, names: Sequence[str]) -> None:
        """Remove all the named objects if possible, else try each half of them, and so on."""
        chunks = [names] if names else []
        while chunks and self._trials_left:
            chunk = chunks.pop(0)
            candidate = removal(self.manifests, chunk)
            if self._still_disagrees(candidate):
                self.manifests = candidate
            elif len(chunk) > 1:
                chunks += [chunk[: len(chunk) // 2], chunk[len(chunk) // 2 :]]

    def _still_disagrees(self, manifests: list[Manifest]) -> bool:
        service, scenario = self._cell.service, self._cell.scenario
        candidate = msgspec.structs.replace(self._recording, objects=manifests, services=[service])
        estimate = estimate_cells(candidate).get((service, scenario))
        if estimate is None or estimate.effect is not self._cell.estimate.effect:
            return False
        runs = recorder.applicable_runs(candidate, [self._run])
        if not runs:
            return False
        self._trials_left -= 1
        trial = recorder.prepare(self._plane, f"{len(manifests)} objects", manifests)
        if service not in trial.services:
            return False
        recorder.add_runs(self._plane, trial, runs)
        return trial.runs[0].outcome(service).effect is self._run.outcome(service).effect
