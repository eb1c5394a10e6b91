"""Gives a run.json of an earlier version the identifiers that it lacks."""

from __future__ import annotations

import json
import re
from typing import Any

import msgspec

EVENTS = {  # by the text of a phase
    r"(?P<subject>\S+) answers again": "answers-again",
    r"node (?P<node>\S+) is not Ready": "node-not-ready",
    r"node (?P<node>\S+) is Ready again": "node-ready",
    r"(?P<subject>kube-\S+) on \S+ took over": "takeover",
    r"another member of (?P<subject>etcd) leads": "takeover",
    r"its pods are not Ready|\S+ is not Ready": "pod-not-ready",
    r"\S+ is Ready again": "pod-ready",
    r".* left endpoints/\S+": "endpoint-removed",
    r"the first replacement was created|replacement \S+ created": "replacement-created",
    r"as many replicas are Ready as before|replacement \S+ Ready": "replacement-ready",
    r"the first pod of the new revision was created": "revision-pod-created",
    r"the first pod of the new revision is Ready": "revision-pod-ready",
    r"the kubelet restarted .*": "container-restarted",
}
COMPONENT = re.compile(r"another (?:member of )?(\S+) (?:leads|has the balanced address)")


def decode[T](content: bytes, kind: type[T]) -> T:
    """Decode a run.json, or a part of one, that any version has written. Raises `msgspec.DecodeError`."""
    try:
        return msgspec.json.decode(content, type=kind)
    except msgspec.ValidationError as invalid:
        try:
            completed = json.loads(content, object_hook=_completed)
        except ValueError, RecursionError:
            raise invalid from None
        return msgspec.convert(completed, kind, str_keys=True)


def _completed(item: dict[str, Any]) -> dict[str, Any]:
    match item:
        case {"object": _, "what": _, "remedy": _, "code": ""}:
            return item | {"code": "not-predicted"}
        case {"object": _, "what": _, "remedy": _} if "code" not in item:
            return item | {"code": "over-limit"}  # the one code that says nothing about the kind of a cause
        case {"since_injection_s": _, "what": str(what)} if not item.get("event"):
            return item | _event(what)
        case {"name": "takeover", "message": str(message)} if not item.get("subject"):
            return item | {"subject": found[1] if (found := COMPONENT.search(message)) else ""}
    return item


def _event(what: str) -> dict[str, str]:
    for pattern, event in EVENTS.items():
        if found := re.fullmatch(pattern, what):
            return {"event": event, **found.groupdict()}
    # The words with digits are names of pods and nodes, which differ between runs.
    return {"event": "-".join(word for word in what.lower().split() if word.isalpha()) or "step"}
