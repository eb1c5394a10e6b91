"""Runs a user's own Chaos Toolkit experiment as a fault, with the same preflight, watchdog, prober and report.

Every activity passes the same checks, wherever it is in the file. Evenkeel knows what some actions of
chaostoolkit-kubernetes change, and reverts that even if the file's own rollbacks fail. Other activities need consent.
The proof of the fault is a change to something that the method can hit, read before the file's rollbacks run.
"""

from __future__ import annotations

import secrets
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

import msgspec

from evenkeel.base.confidentiality import redact
from evenkeel.base.inputs import bounded_yaml
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import experiment_file
from evenkeel.chaos.faults.disruption import FaultDisruption, all_pods_in
from evenkeel.chaos.faults.experiment import Experiment
from evenkeel.chaos.faults.fault import Evidence, Fault, Persistence, Timing
from evenkeel.chaos.faults.fault_checks import Ending
from evenkeel.chaos.faults.files import activities, checked_pods, evidence, execution, lasting, victims
from evenkeel.chaos.faults.files.commands import ALL_NAMESPACES
from evenkeel.chaos.faults.files.footprint import (
    CORDON_ACTIONS,
    SCALE_ACTIONS,
    footprint,
    footprints,
    is_bounded,
    require_kept_volumes,
    require_safe_deletion,
    selected_nodes,
)
from evenkeel.chaos.faults.nodes.eviction import uncordon
from evenkeel.chaos.faults.pod_deletion import SYSTEM_NAMESPACE
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.result import Check
from evenkeel.chaos.safety.blast_radius import Footprint
from evenkeel.chaos.safety.rollback import Rollback, rollback, rollback_action
from evenkeel.kube import field_managers, kubeconfig
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import Rest, resource_path, retry_on_conflict

FAULT_ID = "custom"
PROOF_TIMEOUT_S = 3.0
"""How long a file's rollbacks wait for controllers to act on the method. It is short, because it prolongs the fault."""


class NotAnExperimentError(ValueError):
    """The file is not a valid Chaos Toolkit experiment; the text says what is wrong."""


class ScaledWorkload(msgspec.Struct, frozen=True):
    """A workload as it was before the experiment scales it."""

    kind: str  # "deployments", "statefulsets"
    namespace: str
    name: str
    replicas: int = 0
    scaled_to: int | None = None  # None if that is known only when the experiment runs

    @property
    def path(self) -> str:
        return resource_path(f"apps/v1/{self.kind}", self.namespace, self.name)


def read(path: Path) -> tuple[Experiment, Fault]:
    """Read a Chaos Toolkit file, and return its experiment and fault: a built-in one if it names one, else `Custom`.

    Raises:
        NotAnExperimentError: The file is not a valid experiment, or has sections that would be ignored.
        OSError: The file can't be read.
    """
    try:
        document = bounded_yaml.load_file(path)
        _refuse_kubernetes_object(document)
        activities.validate(document)
        if not experiment_file.calls_builtin_fault(document):
            experiment = Experiment(name=path.stem, title=str(document["title"]), fault=FAULT_ID, variant="file")
            return experiment, Custom(document, path)
    except OSError:
        raise
    except Exception as error:  # Chaos Toolkit has no schema, and fails in any way on a malformed file
        problem = f"{error} is missing" if isinstance(error, KeyError) else redact.message(str(error))
        raise NotAnExperimentError(f"{path} is not a valid Chaos Toolkit experiment: {problem}") from error
    try:
        experiment, fault = experiment_file.from_document(document, path)
    except ValueError as error:
        raise NotAnExperimentError(str(error)) from error
    if sections := experiment_file.user_sections(document, fault):
        advice = (
            "remove its controls and extensions and fill in its variables"
            if fault.toolkit_action
            else "run the file with Chaos Toolkit's `chaos run`"
        )
        raise NotAnExperimentError(
            f"{path} runs a built-in fault and has its own {' and '.join(sections)}, which Evenkeel would not "
            f"evaluate; {advice}, or remove your changes"
        )
    return experiment, fault


def _refuse_kubernetes_object(document: object) -> None:
    if isinstance(document, dict) and document.keys() >= {"apiVersion", "kind"}:
        raise ValueError(
            f"it is a Kubernetes object ({document['kind']} of {document['apiVersion']}); name a built-in fault, "
            "or apply the object with `evenkeel prove --during`"
        )


class Custom(Fault):
    """A user's experiment file as a fault. An instance runs once."""

    title = "run a Chaos Toolkit experiment"
    variants = {"file": "what the file says"}
    restores_values = True

    def __init__(self, document: Mapping[str, Any], path: Path) -> None:
        """This runs none of the file's calls."""
        self.id = FAULT_ID
        self._document = document
        self._path = path.absolute()
        self._pending_path = execution.pending_path_of(secrets.token_hex(8))
        calls = list(activities.activities(document))
        self._changes = [activity for activity in calls if not activity.read_only]
        self._namespaces = {namespace for activity in self._changes for namespace in activity.namespaces}
        self._connection = activities.connection(document)
        self._connection += [setting for activity in calls for setting in activity.connection]
        self._has_started = False
        self._has_ended = False
        self._method = [activity for activity in self._changes if activity.section == "method"]
        self._functions = {activity.function for activity in self._method}
        self.replaces_pods = bool(self._method) and self._functions <= {"terminate_pods", "rollout_deployment"}
        self._before: Evidence = {}
        self._kills: list[Evidence] = []  # the pods that each `terminate_pods` of the method can choose from
        if document.get("rollbacks"):
            self.timing = Timing(verify_timeout_s=PROOF_TIMEOUT_S)
        self.checks = (Ending(self._end),)
        self.rolled_out = self._rolled_out
        self.persistence = Persistence(self._lasts)
        if SYSTEM_NAMESPACE in self._namespaces or self.irreversible_actions():  # such actions may hit anything
            self.control_plane_variants = tuple(self.variants)
        self.disruption = FaultDisruption(
            safeguards=(lambda context, _: victims.exceeded_budgets(context, self._changes),),
            footprints=self._footprints,
            worst_case=self._worst_case,
            lasting_damage=lambda context, data: lasting.refusals(context.rest, self._changes, data),
            namespaces=lambda _: sorted(self._namespaces),
            only_pods=not self.control_plane_variants and CORDON_ACTIONS.isdisjoint(call.function for call in calls),
        )

    def irreversible_actions(self) -> list[str]:
        """Return the names of the activities that only the experiment's own rollbacks can revert."""
        return list(dict.fromkeys(change.name for change in self._changes if not is_bounded(change)))

    def _rolled_out(self, context: ExperimentContext) -> list[ExperimentContext]:
        if self._functions != {"rollout_deployment"}:
            return []
        named = {(step.arguments.get("ns"), step.arguments.get("name")) for step in self._method}
        return [context.about(app) for app in context.applications if (app.namespace, app.name) in named]

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        name, cluster, _ = kubeconfig.entries(context.cluster.kubeconfig, context.cluster.context)
        of_this_run = {"KUBERNETES_CONTEXT": name, "KUBERNETES_HOST": cluster["server"]}
        for setting, value in self._connection:
            # The file may repeat the run's own value, or refer to the environment variable that the run sets.
            if value not in (of_this_run.get(setting), f"${setting}", f"${{{setting}}}"):
                raise ClusterError(
                    f"refused: {self._path.name} selects its own cluster, by {setting} or the equivalent option, "
                    f"but this run is for context {name}; remove that setting from the file"
                )
        # A namespace may be given as a secret. It is filled in only if it is the application's namespace. Otherwise
        # the placeholder stays, so that a refusal can show it without revealing the secret.
        self._namespaces = {
            context.app_namespace
            if activities.reveal(self._document, namespace) == context.app_namespace
            else namespace
            for namespace in self._namespaces
        }
        for activity in self._changes:
            require_safe_deletion(context.rest, activity)
            require_kept_volumes(context.rest, activity)
        called = "; ".join(dict.fromkeys(victims.describe(context.rest, change) for change in self._changes))
        cordons = [change for change in self._changes if change.function == "cordon_node" and is_bounded(change)]
        nodes = sorted({node.name for cordon in cordons for node in selected_nodes(context.rest, cordon.arguments)})
        return Victim("Experiment", str(self._document["title"]), nodes=tuple(nodes), reason=called or "no actions")

    def _footprints(self, context: ExperimentContext, victim: Victim) -> list[Footprint]:
        return footprints(context.rest, self._changes)

    def _worst_case(self, context: ExperimentContext, victim: Victim) -> list[Footprint]:
        """Return the pods of the application's namespace, of those that the file changes, and of drained nodes."""
        unknown = [change for change in self._changes if not is_bounded(change)]
        namespaces = {context.app_namespace, *self._namespaces}
        if any(change.evicts or ALL_NAMESPACES in change.force_deletes_in for change in unknown):
            namespaces = {ALL_NAMESPACES}
        # A wildcard or a variable may stand for any namespace.
        names = sorted(namespaces) if all(map(activities.is_namespace_name, namespaces)) else [""]
        drains = [footprint(context.rest, change) for change in self._changes if change.evicts and is_bounded(change)]
        return [*all_pods_in(context, names), *drains]

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        """Record the current replica counts and schedulable nodes, to restore them after the file's rollbacks."""
        scaled: list[ScaledWorkload] = []
        nodes: set[str] = set()
        for activity in self._changes:
            if kind := SCALE_ACTIONS.get(activity.function):
                workload = ScaledWorkload(kind, str(activity.arguments["ns"]), str(activity.arguments.get("name")))
                if activities.variable_names([workload.namespace, workload.name]):
                    continue  # which workload it scales is known only when the file runs
                replicas = context.rest.get(workload.path, Deployment).spec.replicas  # also of a StatefulSet
                wanted = str(activity.arguments.get("replicas"))
                scaled_to = int(wanted) if wanted.isdigit() else None
                scaled.append(msgspec.structs.replace(workload, replicas=replicas or 0, scaled_to=scaled_to))
            elif activity.function in CORDON_ACTIONS:
                # If its arguments are not known before the run, it may cordon any node.
                selected = selected_nodes(context.rest, activity.arguments if is_bounded(activity) else {})
                nodes |= {node.name for node in selected if not node.spec.unschedulable}
        before = {"scaled": msgspec.to_builtins(scaled), "nodes": sorted(nodes)}
        restoring_steps = ["uncordon the nodes and scale the workloads back"] if scaled or nodes else []
        file_steps = [f"end the programs of {self._path.name}"]
        has_rollbacks = bool(self._document.get("rollbacks"))
        file_steps += [f"run the rollbacks of {self._path.name}"] if has_rollbacks else []
        text = ", then ".join([*file_steps, *restoring_steps])
        arguments = {"pending": str(self._pending_path), **before}
        return rollback(roll_back_file, text, context.cluster, arguments, runs_user_code=has_rollbacks)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """Return the state of what the method can hit. The reading before the injection is kept for later readings."""
        state = evidence.read(context, self._method, self._before)
        if not self._has_started:
            self._before = state
            kills = [step for step in self._method if step.function == "terminate_pods" and is_bounded(step)]
            self._kills = [evidence.read(context, [kill], {}) for kill in kills]
        return state

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        return all(evidence.shows_change(part, after) for part in (before, *self._kills))

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        """Run the first hypothesis and the method. The fault's `Ending` runs the rest, and reports what has failed."""
        self._has_started = True
        checked = checked_pods.workloads(self, context, victim)
        execution.start(self._document, self._path, context.cluster, self._pending_path, context.checkpoint, checked)

    def _lasts(self, context: ExperimentContext, victim: Victim) -> bool:
        return self._has_ended or evidence.is_in_place(context.rest, self._method, victim.nodes)

    def _end(self, context: ExperimentContext, victim: Victim) -> Check:
        self._has_ended = True  # the file's own rollbacks may undo it now
        return execution.finish(self._pending_path, context.checkpoint)


@rollback_action("run-chaos-toolkit-rollbacks")
def roll_back_file(cluster: Cluster, pending: str, scaled: Sequence[Mapping[str, Any]], nodes: Sequence[str]) -> None:
    """End a file's programs, run its rollbacks that have not succeeded yet, and then `restore`, even if they fail."""
    try:
        execution.finish_rollbacks(cluster, Path(pending))
    finally:
        restore(cluster, scaled, nodes)


@rollback_action("restore-replicas-and-schedulability")
def restore(cluster: Cluster, scaled: Sequence[Mapping[str, Any]], nodes: Sequence[str]) -> None:
    """Uncordon `nodes` and restore the replica counts of `scaled`, except where others have changed them since."""
    for node in nodes:
        uncordon(cluster, node, manager=field_managers.PYTHON_CLIENT)
    for workload in msgspec.convert(scaled, list[ScaledWorkload]):
        retry_on_conflict(partial(_scale_back, Rest.for_cluster(cluster), workload))


def _scale_back(rest: Rest, workload: ScaledWorkload) -> None:
    current = rest.find(workload.path, dict)
    # If the count is no longer the one that the file has set, it was restored already or changed by somebody else.
    if current is None or workload.scaled_to not in (None, current["spec"]["replicas"]):
        return
    if not field_managers.is_set_by_others(current, ("spec", "replicas"), [field_managers.PYTHON_CLIENT]):
        version = {"resourceVersion": current["metadata"].get("resourceVersion")}
        rest.merge(workload.path, {"metadata": version, "spec": {"replicas": workload.replicas}})
