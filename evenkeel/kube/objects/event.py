"""Events of the core API group. Snapshots do not include them."""

from __future__ import annotations

from evenkeel.kube.objects.base import Object, Reference, default_instance


class InvolvedObject(Reference):
    """The object that an event is about."""

    uid: str = ""


class Event(Object):
    """A Kubernetes Event. `count` is how often it has occurred."""

    involved_object: InvolvedObject = default_instance(InvolvedObject)
    reason: str = ""
    message: str = ""
    count: int = 1
