"""A Service of ours with pods of ours behind it: who is in its list, who is Ready, and who is reached through it."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from itertools import groupby
from pathlib import Path
from typing import Any

import msgspec

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import own_pods
from evenkeel.chaos.faults.fault import Observation
from evenkeel.chaos.observing.observer import Watched
from evenkeel.chaos.result import Check, checked
from evenkeel.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import ANSWER_S, Rest, RestError, name, resource
from evenkeel.safety.ground import NAMESPACE
from evenkeel.safety.preflight import Permission, allow
from evenkeel.safety.undo import undoes
from evenkeel.timing.waiting import attempts

REPLICAS = 3
PORT = 8080
SERVES = "evenkeel.dev/serves"  # a readiness gate: the process goes on answering whatever it says
SUBJECT = "own-service"
SERVICE = "endpoints"  # one run at a time, so there is one
MADE_WITHIN_S = 60.0
FOLLOWS_WITHIN_S = 1.5  # kube-proxy writes its rules once a second at most, unless it was told otherwise
TRIES = 6  # connections in one look: each pod of three is missed by all of them once in eleven looks
SERVICES = resource("services", NAMESPACE)
SETS = resource("apps/v1/replicasets", NAMESPACE)
PERMISSIONS = (
    *allow("list get delete deletecollection", "pods", "", NAMESPACE),
    *allow("create delete", "services", "", NAMESPACE),
    *allow("create delete", "replicasets", "apps", NAMESPACE),
    Permission("list", "endpointslices", "discovery.k8s.io", NAMESPACE),
    Permission("patch", "pods/status", "", NAMESPACE),
    Permission("get", "pods/proxy", "", NAMESPACE),
)


class Serving(msgspec.Struct, frozen=True, kw_only=True):
    """One look."""

    began: float  # on the monotonic clock: asking through the Service takes a while on a busy cluster
    listed: frozenset[str]  # pods that the Service's endpoints offer
    reached: frozenset[str]  # pods that answered through the Service


class _Dialled(msgspec.Struct):
    responses: list[str] = []


def make(context: ExperimentContext) -> None:
    """The Service and its pods; returns when all are in its list. Raises `RestError`, `ClusterError`."""
    context.cluster.provide([own_pods.AGNHOST])
    pod = own_pods.spec(
        own_pods.AGNHOST,
        ["/agnhost", "netexec", f"--http-port={PORT}"],
        {"cpu": "200m", "memory": "96Mi"},  # a limit, too: with 10m it starts for 18 s
        readinessProbe={"httpGet": {"path": "/healthz", "port": PORT}, "periodSeconds": 1},
    )
    pod["readinessGates"] = [{"conditionType": SERVES}]
    for one in own_pods.objects(Path(__file__).with_suffix(".yaml"), replicas=REPLICAS, pod=pod):
        own_pods.post(context.rest, one)
    seen = "no pod"
    for _ in attempts(MADE_WITHIN_S, every_s=0.3):
        try:
            if len(own_pods.endpoints(context.rest, SERVICE)) >= REPLICAS:
                return
            admit(context)
            seen = ", ".join(f"{p.name} {own_pods.state(p)}" for p in pods(context)) or seen
        except RestError as error:  # late once, it is asked again
            seen = str(error)
    raise ClusterError(f"Service {NAMESPACE}/{SERVICE} has no {REPLICAS} endpoints in time: {seen}")


def pods(context: ExperimentContext) -> list[Pod]:
    """Those that are there to stay, in order of name. Raises `RestError`."""
    found = context.rest.items(own_pods.PATH, Pod, {"labelSelector": f"{own_pods.LABEL}={SERVICE}"}, timeout_s=ANSWER_S)
    return sorted((p for p in found if not p.metadata.deletion_timestamp), key=lambda p: p.name)


def admit(context: ExperimentContext) -> None:
    """Open the readiness gate of every pod that has none open. Raises `RestError`."""
    for pod in pods(context):
        if not any(c.type == SERVES for c in pod.status.conditions or ()):
            gate(context.rest, pod.name, open=True)


def gate(rest: Rest, pod: str, *, open: bool) -> None:  # noqa: A002 - a gate is open
    """Whether a pod of ours counts as ready; its process is not asked. Raises `RestError`."""
    condition = {"type": SERVES, "status": "True" if open else "False"}
    path = f"{own_pods.PATH}/{name(pod)}/status"
    body = {"status": {"conditions": [condition]}}
    rest.request("PATCH", path, body=body, content_type="application/strategic-merge-patch+json")


def watched(context: ExperimentContext) -> Watched:
    """Every look is a change of `own-service`: its list, and who answered through it just then. Pods that replace
    others are let in."""

    def look() -> Mapping[str, Any]:
        began, here = time.monotonic(), pods(context)
        if not here:
            return {SUBJECT: None}
        admit(context)
        return {
            SUBJECT: Serving(
                began=began, listed=own_pods.endpoints(context.rest, SERVICE), reached=_dial(context, here)
            )
        }

    return Watched(SUBJECT, look, 0.2)


def _dial(context: ExperimentContext, here: Sequence[Pod]) -> frozenset[str]:
    """Who answers through the Service, asked from one of the pods behind it: the last one, which is left alone."""
    asking = max((p.name for p in here if p.ready), default="")
    if not asking:
        return frozenset()
    path = f"{own_pods.PATH}/{name(asking)}:{PORT}/proxy/dial"
    host = f"{SERVICE}.{NAMESPACE}.svc.cluster.local"
    query: dict[str, str | int] = {"host": host, "port": 80, "protocol": "http", "request": "hostname", "tries": TRIES}
    try:
        answer = context.rest.request("GET", path, query, timeout_s=ANSWER_S)
    except RestError:
        return frozenset()
    return frozenset(msgspec.json.decode(answer, type=_Dialled).responses)


def looks(seen: Observation) -> list[tuple[float, Serving]]:
    """In order of time, from the last one before the injection. One that was going on then says how it was before, and
    may have begun when the list was not yet complete."""
    return [(at, look) for at, look in seen.around(SUBJECT) if at <= seen.injected or look.began > seen.injected]


def counted(looks: Sequence[tuple[float, Serving]]) -> Check:
    """The list goes n, n-1, n, and nothing else. Pure.

    It was complete when `make` returned, and what follows the last look that saw it complete is its removal.
    """
    if not looks[1:]:
        return checked("endpoints", None, "the Service's list was not seen after the injection")
    sizes = [len(look.listed) for _, look in looks[1:]]
    last = max((number for number, size in enumerate(sizes) if size == REPLICAS), default=len(sizes) - 1)
    steps = [size for size, _ in groupby([REPLICAS, *sizes[: last + 1]])]
    said = f"the Service's list went {' → '.join(map(str, steps))}"
    return checked("endpoints", steps == [REPLICAS, REPLICAS - 1, REPLICAS], said)


def reached(looks: Sequence[tuple[float, Serving]], budget_s: float = FOLLOWS_WITHIN_S) -> Check:
    """Nobody is reached who has left the list more than `budget_s` seconds ago: so long proxies may take. Pure.

    A look reads the list first and asks then. Who came back in between is reached and not yet listed: the next look's
    list has it.
    """
    check = "only-ready-reached"
    if not any(look.reached for _, look in looks):
        return checked(check, None, "nothing answered through the Service: nobody was asked")
    left: dict[str, float] = {}
    known: set[str] = set()
    late, worst = set(), 0.0
    following = [look.listed for _, look in looks[1:]] + [frozenset()]
    for (at, look), afterwards in zip(looks, following, strict=True):
        left = {pod: left.get(pod, at) for pod in known - look.listed}
        known |= look.listed
        for pod in (look.reached & left.keys()) - afterwards:
            worst = max(worst, at - left[pod])
            if at - left[pod] > budget_s:
                late.add(pod)
    if late:
        said = f"{', '.join(sorted(late))} was still reached {worst:.1f} s after it had left the Service's list"
    else:
        said = f"who had left the Service's list was reached for {worst:.1f} s more at most, budget {budget_s:g} s"
    return checked(check, not late, said)


@undoes
def remove(cluster: Cluster) -> None:
    """Take the Service and its pods away; gone already is fine."""
    rest = Rest.of(cluster)
    rest.delete(f"{SERVICES}/{name(SERVICE)}")
    rest.delete(f"{SETS}/{name(SERVICE)}", body={"propagationPolicy": "Background"})
    query = {"labelSelector": f"{own_pods.LABEL}={SERVICE}"}
    rest.delete(own_pods.PATH, query, {"gracePeriodSeconds": 0})
