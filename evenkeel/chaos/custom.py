"""Runs a user's own Chaos Toolkit experiment as a fault, with the same preflight, watchdog, prober and report.

Chaos Toolkit runs its method and its rollbacks. For actions of chaostoolkit-kubernetes Evenkeel knows what they change,
and undoes what it can, even if the rollbacks fail. Actions that it can't undo are listed before the experiment starts.
The proof is any difference in the cluster.
"""

from __future__ import annotations

import logging
from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

import msgspec
import yaml

from evenkeel.chaos.aftermath import Aftermath
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.custom_footprint import SCALES, footprints
from evenkeel.chaos.experiment import Experiment, breaks_by_itself, described
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.fault import Evidence, Fault, Victim
from evenkeel.chaos.faults.nodes.eviction import cordon
from evenkeel.chaos.interrupt import Interrupted
from evenkeel.chaos.result import Check, checked
from evenkeel.clusters.cluster import Cluster
from evenkeel.inputs import bounded_yaml
from evenkeel.kube import official
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import Rest, RestError, resource
from evenkeel.safety.blast_radius import Footprint
from evenkeel.safety.undo import Undo, rollback, undoes

CORDONS = frozenset({"cordon_node", "drain_nodes"})
MENDED = frozenset({"terminate_pods", "rollout_deployment", "uncordon_node"})
"""Actions of chaostoolkit-kubernetes: after these nothing is left to undo, for controllers replace the pods."""


class NotAnExperimentError(ValueError):
    """The file is not a valid Chaos Toolkit experiment; the text says what is wrong."""


class Scaled(msgspec.Struct, frozen=True):
    """A workload as it was before the experiment scales it."""

    kind: str  # "deployments", "statefulsets"
    namespace: str
    name: str
    replicas: int = 0

    @property
    def path(self) -> str:
        """Of its Scale."""
        return resource(f"apps/v1/{self.kind}", self.namespace, self.name, "scale")


def read(path: Path) -> tuple[Experiment, Fault]:
    """An experiment's file, as what is run and as the fault that it is. A file like those in experiments/ names one of
    Evenkeel's faults. Raises `NotAnExperimentError`, `OSError`.
    """
    from chaoslib.exceptions import ChaosException
    from chaoslib.experiment import ensure_experiment_is_valid

    try:
        document = bounded_yaml.load_file(path)
        ensure_experiment_is_valid(document)
    except (yaml.YAMLError, ChaosException, AttributeError, TypeError) as error:
        raise NotAnExperimentError(f"{path} is not a valid Chaos Toolkit experiment: {error}") from error
    if breaks_by_itself(document):
        try:
            experiment = described(document, path)
            return experiment, catalogue.fault(experiment.fault)
        except (ValueError, KeyError) as error:
            raise NotAnExperimentError(str(error.args[0])) from error
    experiment = Experiment(name=path.stem, title=str(document["title"]), fault=Custom.id, target="file")
    return experiment, Custom(document)


class Custom(Fault):
    """One experiment file. Made for one run: it keeps Chaos Toolkit's journal of it."""

    id = "custom"
    title = "play a Chaos Toolkit experiment"
    targets = {"file": "what the file says"}

    def __init__(self, document: Mapping[str, Any]) -> None:
        self._document = document
        self._journal: Mapping[str, Any] = {}

    def actions(self) -> Iterator[tuple[str, Mapping[str, Any]]]:
        """Functions that its method calls, without their module, and their arguments."""
        for activity in self._document["method"]:
            provider = activity.get("provider") or {}
            if activity.get("type") == "action":
                known = str(provider.get("module", "")).startswith("chaosk8s.")
                yield str(provider.get("func") if known else provider), provider.get("arguments") or {}

    def not_undone(self) -> list[str]:
        """Actions whose changes stay, unless its own rollbacks take them back."""
        known = CORDONS | SCALES.keys() | MENDED
        return [action for action, _ in self.actions() if action not in known]

    def namespaces(self, victim: Victim) -> Collection[str]:
        return {str(arguments.get("ns", "default")) for action, arguments in self.actions() if action not in CORDONS}

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        called = ", ".join(dict.fromkeys(action for action, _ in self.actions()))
        return Victim(kind="Experiment", name=str(self._document["title"]), why=called or "no actions")

    def footprints(self, context: ExperimentContext, victim: Victim) -> list[Footprint]:
        return footprints(context.rest, self.actions())

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo | None:
        scaled: list[Scaled] = []
        closed: list[str] | None = None
        for action, arguments in self.actions():
            if action in SCALES:
                one = Scaled(SCALES[action], str(arguments.get("ns", "default")), str(arguments["name"]))
                replicas = context.rest.get(one.path, Deployment).spec.replicas  # a Scale has it in the same place
                scaled.append(msgspec.structs.replace(one, replicas=replicas or 0))
            elif action in CORDONS:
                closed = _cordoned(context)
        if not scaled and closed is None:
            return None
        before = {"scaled": msgspec.to_builtins(scaled), "closed": closed}
        return rollback(restore, "uncordon the nodes and scale the workloads back", context.cluster, before)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """Nodes that take no pods, and the pods of each namespace that it touches."""
        found = {"cordoned nodes": ", ".join(_cordoned(context)) or "none"}
        for namespace in sorted(self.namespaces(victim)):
            pods = context.rest.items(resource("pods", namespace), Pod)
            names = sorted(f"{pod.name} {pod.metadata.uid[:8]}" for pod in pods)
            found[f"pods in {namespace}"] = ", ".join(names) or "none"
        return found

    def proven(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """Something became different."""
        return bool(before) and dict(before) != dict(after)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        """Run the whole experiment and always its rollbacks. Raises `Interrupted` if a signal ended it."""
        from chaoslib.experiment import run_experiment

        logging.getLogger("chaostoolkit").setLevel(logging.CRITICAL + 1)  # what it would say is in its journal
        with official.pointed_at(context.cluster):
            self._journal = run_experiment(
                dict(self._document), settings={"runtime": {"rollbacks": {"strategy": "always"}}}
            )
        if self._journal["status"] == "interrupted":
            raise Interrupted("a signal or by Chaos Toolkit")

    def examine(self, context: ExperimentContext, victim: Victim, aftermath: Aftermath) -> list[Check]:
        """Whether its own steady-state hypothesis held, and its actions worked."""
        failed = [
            f"{run['activity']['name']}: {(run.get('exception') or ['no reason is known'])[-1].strip()}"
            for run in self._journal.get("run") or ()
            if run["status"] != "succeeded"
        ]
        if self._journal.get("deviated") or failed:
            said = "; ".join(failed) or "its steady-state hypothesis does not hold"
            return [checked("chaos-toolkit", False, said)]
        return [checked("chaos-toolkit", True, f"ended as {self._journal.get('status')}")]


def _cordoned(context: ExperimentContext) -> list[str]:
    return [node.name for node in context.nodes() if node.spec.unschedulable]


@undoes
def restore(cluster: Cluster, scaled: Sequence[Mapping[str, Any]], closed: Sequence[str] | None) -> None:
    """As many replicas as before, and pods onto every node that took them before. A workload that is gone stays so."""
    rest = Rest.of(cluster)
    if closed is not None:
        for node in rest.items("/api/v1/nodes", Node):
            if node.spec.unschedulable and node.name not in closed:
                cordon(rest, node.name, unschedulable=False)
    for one in msgspec.convert(scaled, list[Scaled]):
        try:
            rest.merge(one.path, {"spec": {"replicas": one.replicas}})
        except RestError as error:
            if error.status != 404:
                raise
