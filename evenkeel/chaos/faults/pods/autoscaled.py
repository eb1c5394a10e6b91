"""A small workload of our own under an autoscaler that has acted: it burns CPU, so more of it is wanted at once."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import msgspec

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import own_pods
from evenkeel.chaos.faults.fault import Observation
from evenkeel.chaos.observing.observer import Watched
from evenkeel.chaos.result import Check, checked
from evenkeel.clusters.cluster import ClusterError
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import ANSWER_S, Rest, name, resource
from evenkeel.safety.ground import NAMESPACE
from evenkeel.safety.preflight import allow
from evenkeel.timing.waiting import attempts

FEWEST = 1
ACTED_WITHIN_S = 180.0
DEPLOYMENTS = resource("apps/v1/deployments", NAMESPACE)
SCALERS = resource("autoscaling/v2/horizontalpodautoscalers", NAMESPACE)
ROLE = "scaled"
WATCHED = "scaled"  # the name of the observer's looks
PERMISSIONS = (
    *allow("create delete list", "deployments", "apps", NAMESPACE),
    *allow("create delete list", "horizontalpodautoscalers", "autoscaling", NAMESPACE),
)


class Scaled(msgspec.Struct, frozen=True):
    """The autoscaler and what it scales, at one look."""

    size: int  # replicas wanted of the workload
    active: str  # "True", or "False: why"


def make(rest: Rest, workload: str) -> None:
    """The workload and its autoscaler. Every pod uses all of the little it may, twice what is aimed at.

    Raises `RestError`.
    """
    limits = {"cpu": "60m", "memory": "32Mi"}
    pod = own_pods.spec(own_pods.RESOURCE_CONSUMER, [own_pods.STRESS, "--cpu", "1"], limits)
    for one in own_pods.objects(Path(__file__).with_suffix(".yaml"), workload=workload, fewest=FEWEST, pod=pod):
        own_pods.post(rest, one)


def await_action(context: ExperimentContext, workload: str) -> None:
    """Until the autoscaler has scaled by what it measured. Raises `ClusterError` with its own words."""
    seen = None
    for _ in attempts(ACTED_WITHIN_S, every_s=1.0):
        seen = look(context).get(_subject(workload))
        if seen is not None and seen.size != FEWEST and seen.active == "True":
            return
    raise ClusterError(
        f"HorizontalPodAutoscaler {NAMESPACE}/{workload} did not act within {ACTED_WITHIN_S:.0f} s ({seen}): does the "
        "metrics API answer?"
    )


def look(context: ExperimentContext) -> dict[str, Any]:
    """Every workload of this role with its autoscaler. Raises `RestError`."""
    selector = {"labelSelector": f"{own_pods.LABEL}={ROLE}"}
    workloads = context.rest.items(DEPLOYMENTS, Deployment, selector, timeout_s=ANSWER_S)
    scalers = context.rest.items(SCALERS, HorizontalPodAutoscaler, selector, timeout_s=ANSWER_S)
    active = {scaler.name: _active(scaler) for scaler in scalers}
    return {_subject(w.name): Scaled(w.spec.replicas or 0, active[w.name]) for w in workloads if w.name in active}


def watched(context: ExperimentContext) -> Watched:
    """The subjects are `scaled/NAME`."""

    def seen() -> Mapping[str, Any]:
        return {"scaled": "", **look(context)}

    return Watched(WATCHED, seen, 0.5)


def states(seen: Observation) -> list[tuple[float, Scaled]]:
    """Of the victim's workload."""
    return seen.around(_subject(seen.victim.mark))


def kept(states: Sequence[tuple[float, Scaled]]) -> Check:
    """Without metrics it must stay as large as it was. Pure."""
    if not states:
        return checked("size-kept", None, "the autoscaled workload was never seen")
    begin, least = states[0][1].size, min(state.size for _, state in states)
    said = f"{begin} replicas when the metrics went, never fewer than {least} after that"
    return checked("size-kept", least >= begin, said)


def inactive(seen: Observation) -> tuple[float | None, str]:
    """When the autoscaler first said that it can't act, and why."""
    return next(((at, state.active) for at, state in states(seen) if state.active != "True"), (None, ""))


def remove(rest: Rest, workload: str) -> None:
    """Both; gone already is fine. Raises `RestError`."""
    rest.delete(f"{SCALERS}/{name(workload)}")
    rest.delete(f"{DEPLOYMENTS}/{name(workload)}", body={"propagationPolicy": "Background"})


def _active(scaler: HorizontalPodAutoscaler) -> str:
    for condition in scaler.status.conditions or ():
        if condition.type == "ScalingActive":
            return "True" if condition.status == "True" else f"{condition.status}: {condition.reason}"
    return "not said"


def _subject(workload: str) -> str:
    return f"scaled/{workload}"
