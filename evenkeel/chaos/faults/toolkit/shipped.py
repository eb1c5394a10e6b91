"""Runs the file of a built-in fault with Chaos Toolkit, for one application and one victim."""

from __future__ import annotations

import secrets
from collections.abc import Sequence
from contextlib import suppress

import msgspec
from msgspec.structs import replace

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.application import Workload
from evenkeel.chaos.context.experiment_context import ExperimentContext, desired_replicas
from evenkeel.chaos.faults import experiment_file
from evenkeel.chaos.faults.experiment import Action
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.faults.files import checked_pods, execution
from evenkeel.chaos.faults.files.custom import ScaledWorkload, roll_back_file
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.result import Check
from evenkeel.chaos.safety.rollback import Rollback, rollback
from evenkeel.kube.access import ClusterError
from evenkeel.kube.objects.pod import LabelSelector
from evenkeel.kube.rest import RestError

REPLACEMENT_TIMEOUT_S = 120.0
_EXPRESSIONS = {
    "In": "{key} in ({values})",
    "NotIn": "{key} notin ({values})",
    "Exists": "{key}",
    "DoesNotExist": "!{key}",
}


def tagged(victim: Victim) -> Victim:
    """Return the victim with the tag by which the other functions find its run of Chaos Toolkit."""
    return replace(victim, tag=secrets.token_hex(8))


def start(
    fault: Fault, context: ExperimentContext, victim: Victim, action: Action | None = None, **variables: object
) -> None:
    """Run the hypothesis and the method of the fault's file. Raises `ClusterError` if either fails.

    `action` takes the place of the file's own, and `variables` are added to the file's configuration.
    """
    document = experiment_file.document(fault)
    del document["controls"]  # only `chaos run` needs the control; here Evenkeel already guards the run
    if action is not None:
        document["method"][0]["provider"] |= {"module": action.module, "func": action.function}
    document["configuration"] = {"app_namespace": victim.namespace}
    if _has_steady_state(context):
        document["configuration"] = application_variables(context.app_namespace, context.workload())
    else:
        del document["steady-state-hypothesis"]
    document["configuration"] |= variables
    source, pending = experiment_file.relative_path(fault), execution.pending_path_of(victim.tag)
    checked = checked_pods.workloads(fault, context, victim)
    if failures := execution.start(document, source, context.cluster, pending, context.checkpoint, checked):
        raise ClusterError("; ".join(failures))


def finish(context: ExperimentContext, victim: Victim) -> Check:
    """Run the rest of the file, which evaluates the hypothesis again, and return the resulting check.

    The hypothesis's probe does not wait, so the application first gets up to `REPLACEMENT_TIMEOUT_S` to replace pods.
    """
    for _ in attempts(REPLACEMENT_TIMEOUT_S, every_s=0.5):
        context.checkpoint()
        with suppress(RestError):  # try again; if the error persists, the hypothesis reports it
            if not _has_steady_state(context) or _has_its_replicas(context):
                break
    return execution.finish(execution.pending_path_of(victim.tag), context.checkpoint)


def _has_its_replicas(context: ExperimentContext) -> bool:
    return sum(pod.ready for pod in context.app_pods()) >= desired_replicas(context.workload())


def _has_steady_state(context: ExperimentContext) -> bool:
    """The hypothesis needs a workload of a known kind, which has a selector, and which no other fault has hit."""
    if not context.applications:
        return False
    app = context.applications[0]
    return not (app.is_known_by_pods or context.is_hit_by_others(app))


def application_variables(namespace: str, workload: Workload) -> dict[str, object]:
    selector = format_selector(workload.spec.selector or LabelSelector())
    return {"app_namespace": namespace, "app_selector": selector, "app_replicas": desired_replicas(workload)}


def undo(
    context: ExperimentContext, victim: Victim, *, scaled: Sequence[ScaledWorkload] = (), nodes: Sequence[str] = ()
) -> Rollback:
    """Return the rollback that ends Chaos Toolkit, restores the `scaled` workloads and uncordons `nodes`."""
    steps = [
        "end Chaos Toolkit",
        *(f"scale {workload.namespace}/{workload.name} back to {workload.replicas}" for workload in scaled),
        *(f"uncordon {node}" for node in nodes),
    ]
    pending = str(execution.pending_path_of(victim.tag))
    arguments = {"pending": pending, "scaled": msgspec.to_builtins(scaled), "nodes": list(nodes)}
    return rollback(roll_back_file, ", then ".join(steps), context.cluster, arguments)


def format_selector(selector: LabelSelector) -> str:
    """Return a label selector in the syntax of `kubectl --selector`.

    Source: Kubernetes documentation, "Labels and Selectors".
    """
    labels = [f"{key}={value}" for key, value in (selector.match_labels or {}).items()]
    expressions = [
        _EXPRESSIONS[requirement.operator].format(key=requirement.key, values=",".join(requirement.values or ()))
        for requirement in selector.match_expressions or ()
    ]
    return ",".join([*labels, *expressions])
