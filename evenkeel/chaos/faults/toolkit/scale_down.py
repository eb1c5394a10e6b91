"""F-62: a scaling action of chaostoolkit-kubernetes takes one replica from the application."""

from __future__ import annotations

from msgspec.structs import replace

from evenkeel.chaos.context.application import DEPLOYMENT, STATEFUL_SET, api_path
from evenkeel.chaos.context.experiment_context import ExperimentContext, desired_replicas
from evenkeel.chaos.faults.changes.edit import Manifest
from evenkeel.chaos.faults.changes.footprint import deletes_volumes_when_scaled
from evenkeel.chaos.faults.disruption import FaultDisruption
from evenkeel.chaos.faults.experiment import Action
from evenkeel.chaos.faults.fault import Evidence, Fault, Persistence, Timing
from evenkeel.chaos.faults.fault_checks import Ending
from evenkeel.chaos.faults.files.custom import ScaledWorkload
from evenkeel.chaos.faults.pods import app_pods
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.toolkit import shipped
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.safety.blast_radius import Footprint
from evenkeel.chaos.safety.preflight import APP_NAMESPACE, Permission, Refusal
from evenkeel.chaos.safety.rollback import Rollback

_ARGUMENTS = {"ns": "${app_namespace}", "name": "${app_name}", "replicas": "${app_replicas}"}
_ACTIONS = {
    DEPLOYMENT: Action("chaosk8s.deployment.actions", "scale_deployment", _ARGUMENTS),
    STATEFUL_SET: Action("chaosk8s.statefulset.actions", "scale_statefulset", _ARGUMENTS),
}


def why_not_scalable(context: ExperimentContext) -> str:
    app = context.applications[0]
    if app.kind not in _ACTIONS:
        return f"Chaos Toolkit scales only Deployments and StatefulSets, and {app} is neither"
    if deletes_volumes_when_scaled(context.rest.get(api_path(app), Manifest)):
        return f"{app} deletes the volumes of a pod when it is scaled down, which can't be undone"
    return ""


def any_one_pod(context: ExperimentContext, victim: Victim) -> list[Footprint]:
    """Return the footprint of one of the application's pods, which its controller chooses."""
    uids = {pod.metadata.uid for pod in context.app_pods() if not pod.metadata.deletion_timestamp}
    return [Footprint(uids=uids, namespace=victim.namespace, max_pods=1, scaled_down_by=1, once=True)]


def require_spare_replica(context: ExperimentContext, victim: Victim) -> list[Refusal]:
    """Return a refusal for each PodDisruptionBudget that does not allow the loss of a pod. Scaling ignores them."""
    return app_pods.require_allowed_disruption(context, Victim.from_pods(app_pods.ready_pods(context)[-1]))


class ScaleDown(Fault):
    """Chaos Toolkit scales the application down by one replica.

    The other pods must keep serving. The rollback restores the number of replicas. For a StatefulSet, the action is
    `scale_statefulset`.
    """

    id = "F-62"
    title = "scale down with Chaos Toolkit"
    variants = {"one": "by one replica"}
    application_variants = tuple(variants)
    requirements = Requirements(
        permissions=(
            Permission("patch", "deployments", "apps", APP_NAMESPACE),
            Permission("list", "poddisruptionbudgets", "policy", APP_NAMESPACE),
        ),
        why_not_applicable=why_not_scalable,
    )
    disruption = FaultDisruption(safeguards=(require_spare_replica,), footprints=any_one_pod)
    timing = Timing(verify_timeout_s=120)
    checks = (Ending(shipped.finish),)
    persistence = Persistence(
        lambda context, victim: desired_replicas(context.workload()) < victim.scaled_from, keeps_disrupting=False
    )
    restores_values = True
    toolkit_action = _ACTIONS[DEPLOYMENT]

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        app = context.applications[0]
        reason = f"one of {len(app_pods.ready_pods(context))} Ready pods"
        replicas = desired_replicas(context.workload())
        victim = Victim(app.kind, app.name, app.namespace, reason=reason, scaled_from=replicas)
        return shipped.tagged(replace(victim, paths=(api_path(app),), fields=(("spec", "replicas"),)))

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        replicas = victim.scaled_from - 1
        shipped.start(self, context, victim, _ACTIONS[victim.kind], app_name=victim.name, app_replicas=replicas)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        pods = context.app_pods()
        return {
            "replicas": desired_replicas(context.workload()),
            "pods": sum(not pod.metadata.deletion_timestamp for pod in pods),
            "terminating": [pod.name for pod in pods if pod.metadata.deletion_timestamp],
        }

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        has_ended = set(after["terminating"]) <= set(before["terminating"])
        return has_ended and all(after[key] < before[key] for key in ("replicas", "pods"))

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        replicas = desired_replicas(context.workload())
        before = ScaledWorkload(
            f"{victim.kind.lower()}s", victim.namespace, victim.name, replicas, victim.scaled_from - 1
        )
        return shipped.undo(context, victim, scaled=[before])
