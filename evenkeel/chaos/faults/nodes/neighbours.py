"""Who shares a node with a troublemaker, and whether it was harmed."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

import msgspec

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.fault import Observation
from evenkeel.chaos.observing.observer import Watched
from evenkeel.chaos.result import Check, checked
from evenkeel.kube.cached import CachedList
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import resource

SUBJECT = "neighbour/"
WATCHED = "neighbours"  # the name of the observer's looks


class Neighbour(msgspec.Struct, frozen=True, kw_only=True):
    """A pod at one look."""

    node: str
    ready: bool
    restarts: int
    reason: str  # why it failed as a whole


def _paths(context: ExperimentContext) -> list[str]:
    """Pods of the application's namespace and of the cluster's own."""
    return [resource("pods", one) for one in sorted({context.app_namespace, "kube-system"})]


def watched(context: ExperimentContext) -> Watched:
    """The subjects are `neighbour/NAMESPACE/NAME`."""

    lists = [CachedList(context.rest, path, Pod) for path in _paths(context)]

    def look() -> Mapping[str, Any]:
        found: dict[str, Any] = {"neighbours": ""}
        for pod in (pod for pods in lists for pod in pods.read()):
            found[f"{SUBJECT}{pod.namespace}/{pod.name}"] = Neighbour(
                node=pod.spec.node_name, ready=pod.ready, restarts=pod.restarts, reason=pod.status.reason
            )
        return found

    return Watched(WATCHED, look, 0.5)


def count(context: ExperimentContext, node: str) -> int:
    """How many of them there are on a node. Raises `RestError`."""
    here = {"fieldSelector": f"spec.nodeName={node}"}
    return sum(len(context.rest.items(path, Pod, here)) for path in _paths(context))


def harms(seen: Observation) -> list[tuple[float, str]]:
    """What became of pods on the victim's node: gone, evicted, restarted, or not Ready any more. In order of time."""
    found = []
    for change in seen.later:
        old, new = change.old, change.new
        if not change.subject.startswith(SUBJECT) or old is None or old.node != seen.victim.node:
            continue
        pod = change.subject.removeprefix(SUBJECT)
        if new is None:
            found.append((change.at, f"{pod} is gone"))
        elif new.reason and new.reason != old.reason:
            found.append((change.at, f"{pod} was ended: {new.reason}"))
        elif new.restarts > old.restarts:
            found.append((change.at, f"{pod} was restarted"))
        elif old.ready and not new.ready:
            found.append((change.at, f"{pod} is not Ready"))
    return found


def unharmed(harmed: Sequence[tuple[float, str]], neighbours: int, node: str, injected: float) -> Check:
    """No neighbour may pay for it. Pure."""
    check = "neighbours-unharmed"
    if not neighbours:
        return checked(check, None, f"nothing else runs on {node}: nobody could be harmed")
    said = (
        "; ".join(f"{what} after {at - injected:.1f} s" for at, what in harmed)
        or "none was ended, restarted or not Ready"
    )
    return checked(check, not harmed, f"of {neighbours} pods beside it on {node}: {said}")
