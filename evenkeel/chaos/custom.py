"""Runs a user's own Chaos Toolkit experiment as a fault, with the same preflight, watchdog, prober and report.

Chaos Toolkit runs its method and its rollbacks. Evenkeel knows what the actions of chaostoolkit-kubernetes change, and
reverts what it can even if those rollbacks fail. Actions that it can't revert are listed before the experiment starts.
Any change to the pods or the cordoned nodes counts as proof of the fault.
"""

from __future__ import annotations

import logging
from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

import msgspec
import yaml

from evenkeel.base.inputs import bounded_yaml
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.custom_footprint import SCALE_ACTIONS, footprints
from evenkeel.chaos.experiment import Experiment, calls_builtin_fault, from_document, user_sections
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.disruption import Disruption
from evenkeel.chaos.faults.fault import Evidence, Fault
from evenkeel.chaos.faults.fault_checks import AfterRollback
from evenkeel.chaos.faults.nodes.eviction import cordon
from evenkeel.chaos.faults.pod_deletion import SYSTEM_NAMESPACE
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.injection_record import InjectionRecord
from evenkeel.chaos.interrupt import Interrupted
from evenkeel.chaos.result import Check, checked
from evenkeel.chaos.safety.blast_radius import Footprint
from evenkeel.chaos.safety.rollback import Rollback, rollback, rollback_action
from evenkeel.kube import official_client
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import Rest, RestError, resource_path

CORDON_ACTIONS = frozenset({"cordon_node", "drain_nodes"})
SELF_HEALING_ACTIONS = frozenset({"terminate_pods", "rollout_deployment", "uncordon_node"})
"""The actions of chaostoolkit-kubernetes that need no rollback, because controllers replace the pods."""


class NotAnExperimentError(ValueError):
    """The file is not a valid Chaos Toolkit experiment; the text says what is wrong."""


class ScaledWorkload(msgspec.Struct, frozen=True):
    """A workload as it was before the experiment scales it."""

    kind: str  # "deployments", "statefulsets"
    namespace: str
    name: str
    replicas: int = 0

    @property
    def path(self) -> str:
        """The API path of the workload's scale subresource."""
        return resource_path(f"apps/v1/{self.kind}", self.namespace, self.name, "scale")


def read(path: Path) -> tuple[Experiment, Fault]:
    """Read a Chaos Toolkit file, and return its experiment and fault: a built-in one if it names one, else `Custom`.

    Raises:
        NotAnExperimentError: The file is not a valid experiment, or has sections that would be ignored.
        OSError: The file can't be read.
    """
    from chaoslib.exceptions import ChaosException
    from chaoslib.experiment import ensure_experiment_is_valid

    try:
        document = bounded_yaml.load_file(path)
        ensure_experiment_is_valid(document)
    except (yaml.YAMLError, ChaosException, AttributeError, TypeError) as error:
        raise NotAnExperimentError(f"{path} is not a valid Chaos Toolkit experiment: {error}") from error
    if calls_builtin_fault(document):
        if sections := user_sections(document):
            raise NotAnExperimentError(
                f"{path} runs a built-in fault and has its own {' and '.join(sections)}, which Evenkeel would not "
                "evaluate; run the file with Chaos Toolkit's `chaos run`, or remove your changes"
            )
        try:
            experiment = from_document(document, path)
            return experiment, catalogue.fault(experiment.fault)
        except (ValueError, KeyError) as error:
            raise NotAnExperimentError(str(error.args[0])) from error
    experiment = Experiment(name=path.stem, title=str(document["title"]), fault=Custom.id, target="file")
    return experiment, Custom(document)


class Custom(Fault):
    """A user's experiment file as a fault. An instance runs once, and keeps Chaos Toolkit's journal of that run."""

    id = "custom"
    title = "run a Chaos Toolkit experiment"
    targets = {"file": "what the file says"}

    def __init__(self, document: Mapping[str, Any]) -> None:
        self._document = document
        self._journal: Mapping[str, Any] = {}
        self.disruption = Disruption(footprints=self._footprints, namespaces=self._namespaces)
        self.checks = (AfterRollback(self._check_journal),)
        in_kube_system = any(arguments.get("ns") == SYSTEM_NAMESPACE for _, arguments in self.actions())
        if in_kube_system or self.irreversible_actions():  # an action that is not recognized may hit anything
            self.control_plane_targets = tuple(self.targets)

    def actions(self) -> Iterator[tuple[str, Mapping[str, Any]]]:
        """Yield the function name and the arguments of each action in the experiment's method."""
        for activity in self._document["method"]:
            provider = activity.get("provider") or {}
            if activity.get("type") == "action":
                recognized = str(provider.get("module", "")).startswith("chaosk8s.")
                yield str(provider.get("func") if recognized else provider), provider.get("arguments") or {}

    def irreversible_actions(self) -> list[str]:
        """Return the actions that Evenkeel can't roll back. Only the experiment's own rollbacks can revert them."""
        recognized = CORDON_ACTIONS | SCALE_ACTIONS.keys() | SELF_HEALING_ACTIONS
        return [action for action, _ in self.actions() if action not in recognized]

    def _namespaces(self, victim: Victim) -> Collection[str]:
        return {
            str(arguments.get("ns", "default")) for action, arguments in self.actions() if action not in CORDON_ACTIONS
        }

    def select(self, context: ExperimentContext, target: str) -> Victim:
        called = ", ".join(dict.fromkeys(action for action, _ in self.actions()))
        return Victim(kind="Experiment", name=str(self._document["title"]), reason=called or "no actions")

    def _footprints(self, context: ExperimentContext, victim: Victim) -> list[Footprint]:
        return footprints(context.rest, self.actions())

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback | None:
        scaled: list[ScaledWorkload] = []
        closed: list[str] | None = None
        for action, arguments in self.actions():
            if action in SCALE_ACTIONS:
                workload = ScaledWorkload(
                    SCALE_ACTIONS[action], str(arguments.get("ns", "default")), str(arguments["name"])
                )
                replicas = context.rest.get(workload.path, Deployment).spec.replicas  # a Scale has it in the same place
                scaled.append(msgspec.structs.replace(workload, replicas=replicas or 0))
            elif action in CORDON_ACTIONS:
                closed = _cordoned(context)
        if not scaled and closed is None:
            return None
        before = {"scaled": msgspec.to_builtins(scaled), "closed": closed}
        return rollback(restore, "uncordon the nodes and scale the workloads back", context.cluster, before)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """Return the cordoned nodes, and the pods in each namespace that the experiment touches."""
        observed = {"cordoned nodes": ", ".join(_cordoned(context)) or "none"}
        for namespace in sorted(self._namespaces(victim)):
            pods = context.rest.items(resource_path("pods", namespace), Pod)
            names = sorted(f"{pod.name} {pod.metadata.uid[:8]}" for pod in pods)
            observed[f"pods in {namespace}"] = ", ".join(names) or "none"
        return observed

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """Return whether the evidence has changed."""
        return bool(before) and dict(before) != dict(after)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        """Run the whole experiment and always its rollbacks. Raises `Interrupted` if a signal ended it."""
        from chaoslib.experiment import run_experiment

        logging.getLogger("chaostoolkit").setLevel(logging.CRITICAL + 1)  # its messages are also in its journal
        with official_client.use_cluster(context.cluster):
            self._journal = run_experiment(
                dict(self._document), settings={"runtime": {"rollbacks": {"strategy": "always"}}}
            )
        if self._journal["status"] == "interrupted":
            raise Interrupted("a signal or by Chaos Toolkit")

    def _check_journal(self, context: ExperimentContext, victim: Victim, record: InjectionRecord) -> list[Check]:
        """Check that the experiment's steady-state hypothesis held and its actions succeeded."""
        failed = [
            f"{run['activity']['name']}: {(run.get('exception') or ['no reason is known'])[-1].strip()}"
            for run in self._journal.get("run") or ()
            if run["status"] != "succeeded"
        ]
        if self._journal.get("deviated") or failed:
            message = "; ".join(failed) or "its steady-state hypothesis does not hold"
            return [checked("chaos-toolkit", False, message)]
        return [checked("chaos-toolkit", True, f"ended as {self._journal.get('status')}")]


def _cordoned(context: ExperimentContext) -> list[str]:
    return [node.name for node in context.nodes() if node.spec.unschedulable]


@rollback_action("restore-replicas-and-schedulability")
def restore(cluster: Cluster, scaled: Sequence[Mapping[str, Any]], closed: Sequence[str] | None) -> None:
    """Restore the replica counts, and uncordon all nodes except those in `closed`. Deleted workloads are skipped."""
    rest = Rest.for_cluster(cluster)
    if closed is not None:
        for node in rest.items("/api/v1/nodes", Node):
            if node.spec.unschedulable and node.name not in closed:
                cordon(rest, node.name, unschedulable=False)
    for workload in msgspec.convert(scaled, list[ScaledWorkload]):
        try:
            rest.merge(workload.path, {"spec": {"replicas": workload.replicas}})
        except RestError as error:
            if error.status != 404:
                raise
