"""F-43: adds a pod with the labels of the application's ReplicaSet, which must adopt it, and delete it and no other
pod.

Afterwards the application's last applied manifest is applied again, as a dry run: it must change nothing.
"""

from __future__ import annotations

import secrets
from collections.abc import Mapping
from typing import Any

import msgspec

from evenkeel.chaos.aftermath import Aftermath
from evenkeel.chaos.application import STATEFUL_SET
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.fault import Evidence, Fault, NoVictimError, Observation, Step, Victim
from evenkeel.chaos.observing.observer import PODS, Watched
from evenkeel.chaos.result import Check, checked
from evenkeel.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.applied import LAST_APPLIED
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import ANSWER_S, Rest, RestError, name, resource
from evenkeel.safety.preflight import APP, Permission, allow
from evenkeel.safety.undo import Undo, rollback, undoes

SUBJECT = "surplus"
ABSENT, ALONE, ADOPTED, ENDED = "not there", "there", "adopted", "adopted and ended"
FINALIZER = "evenkeel.dev/seen"  # keeps the pod's object until it was seen to have been ended
MARK = "evenkeel.dev/made-by"
APPLY = "application/apply-patch+yaml"


class SurplusPod(Fault):
    """There is a pod too many.

    A pod with the labels of the application's own, that nobody asked for, is adopted and ended, and none of the others.
    Applying the application again changes nothing.
    """

    id = "F-43"
    title = "add a pod that nobody asked for"
    targets = {"adopted": "one with the labels of the application's ReplicaSet"}
    observe_s = (3, 30)
    claims_by = (PODS,)
    proof = (ADOPTED, ENDED)
    permissions = (
        *allow("create delete get patch", "pods", "", APP),
        Permission("get", "replicasets", "apps", APP),
        Permission("patch", "deployments", "apps", APP),
    )

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        controllers = [p.controller for p in context.app_pods() if p.ready and p.controller is not None]
        if any(controller.kind == STATEFUL_SET for controller in controllers):
            raise NoVictimError(f"{context.app} adopts no pod of another name: name a Deployment with --app")
        owners = {controller.name for controller in controllers}
        if len(owners) != 1:
            raise NoVictimError(
                f"the Ready pods of {context.app} belong to {len(owners)} ReplicaSets; wait for its rollout"
            )
        [owner] = owners
        made = f"{owner}-surplus-{secrets.token_hex(3)}"
        return Victim("Pod", made, context.app_namespace, why=f"to be adopted by {owner}", mark=owner)

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        arguments = {"namespace": victim.namespace, "pod": victim.name}
        return rollback(remove_surplus, f"remove {victim.namespace}/{victim.name}", context.cluster, arguments)

    def watches(self, context: ExperimentContext) -> list[Watched]:
        def look() -> Mapping[str, Any]:
            pods = context.rest.items(_pods(context.app_namespace), Pod, timeout_s=ANSWER_S)
            return {SUBJECT: _state(next((p for p in pods if MARK in p.annotations), None))}

        return [Watched(SUBJECT, look, 0.1)]

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return {f"pod {victim.name}": _state(context.pod(victim.namespace, victim.name))}

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        path = resource("apps/v1/replicasets", victim.namespace, victim.mark)
        template = context.rest.get(path, dict)["spec"]["template"]
        metadata = {
            "name": victim.name,
            "labels": template["metadata"]["labels"],
            "annotations": {MARK: "surplus"},
            "finalizers": [FINALIZER],
        }
        body = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": template["spec"]}
        context.rest.post(_pods(victim.namespace), body)

    def steps(self, seen: Observation) -> list[Step]:
        adopted = seen.first(SUBJECT, lambda state: state == ADOPTED)
        ended = seen.first(SUBJECT, lambda state: state == ENDED)
        return [
            Step("detected", adopted, "surplus-adopted", "the pod too many was adopted"),
            Step("recovered", ended, "surplus-gone", "the pod too many was ended", looks=SUBJECT),
        ]

    def claims(self, seen: Observation) -> list[Check]:
        """The pods that were there before are there at the end, and never fewer were Ready."""
        looks = seen.of(f"pods/{seen.context.app_name}")
        before = {p.uid for p in looks[0].old or () if p.ready} if looks else set()
        lost = {uid for look in looks for uid in before - {p.uid for p in look.new or () if p.ready}}
        said = f"of {len(before)} pods that were Ready before {len(lost)} were not Ready all the time"
        return [checked("others-untouched", not lost, said if lost else "every pod that was Ready stayed Ready")]

    def examine(self, context: ExperimentContext, victim: Victim, aftermath: Aftermath) -> list[Check]:
        return [applied_again(context.rest, context.app_namespace, context.app_name)]


def applied_again(rest: Rest, namespace: str, deployment: str) -> Check:
    """Whether the Deployment as it was applied last (else as it stands), applied again, is what it is already. The
    server answers as if it had been done, and does not do it. Raises `RestError`."""
    path = resource("apps/v1/deployments", namespace, deployment)
    now: dict[str, Any] = rest.get(path, dict)
    query = {"fieldManager": "evenkeel", "force": "true", "dryRun": "All"}
    would = msgspec.json.decode(rest.request("PATCH", path, query, _manifest(now), content_type=APPLY))
    generation = now["metadata"]["generation"]
    if would["metadata"]["generation"] == generation and would["spec"] == now["spec"]:
        return checked("applied-again", True, f"applied again, it would stay at generation {generation}")
    changed = sorted(k for k in {**would["spec"], **now["spec"]} if would["spec"].get(k) != now["spec"].get(k))
    said = f"applying Deployment {namespace}/{deployment} again would change spec.{', spec.'.join(changed)}"
    return checked("applied-again", False, said)


def _manifest(now: Mapping[str, Any]) -> dict[str, Any]:
    metadata = now["metadata"]
    last = (metadata.get("annotations") or {}).get(LAST_APPLIED)
    if last:
        return dict(msgspec.json.decode(last))
    named = {"name": metadata["name"], "namespace": metadata["namespace"]}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": named, "spec": now["spec"]}


def _pods(namespace: str) -> str:
    return resource("pods", namespace)


def _state(pod: Pod | None) -> str:
    if pod is None:
        return ABSENT
    if pod.controller is None:
        return ALONE
    return ENDED if pod.metadata.deletion_timestamp else ADOPTED


@undoes
def remove_surplus(cluster: Cluster, namespace: str, pod: str) -> None:
    """End the pod without grace and let its object go; gone already is fine."""
    rest, path = Rest.of(cluster), f"{_pods(namespace)}/{name(pod)}"
    rest.delete(path, body={"gracePeriodSeconds": 0})
    try:
        rest.merge(path, {"metadata": {"finalizers": None}})
    except RestError as error:
        if error.status != 404:
            raise ClusterError(f"pod {namespace}/{pod} keeps its finalizer {FINALIZER}: {error}") from error
