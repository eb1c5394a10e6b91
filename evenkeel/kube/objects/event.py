"""Events of the core API group. They are read where they are needed, and are no part of a snapshot."""

from __future__ import annotations

from evenkeel.kube.objects.base import Object, Reference, default_instance


class InvolvedObject(Reference):
    """The object that an event is about."""

    uid: str = ""


class Event(Object):
    """Something that has happened to an object `count` times."""

    involved_object: InvolvedObject = default_instance(InvolvedObject)
    reason: str = ""
    message: str = ""
    count: int = 1
