"""Reads the optional kinds of objects that a simulation can run without, and reports why a kind is missing."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.base.result.reasons import Reason
from evenkeel.kube.objects.base import Object
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable


def list_if_readable[T: Object](snapshot: Snapshot, model: type[T]) -> Sequence[T]:
    """Return all objects of a kind, or none if it could not be listed."""
    return () if model in snapshot.unreadable else snapshot.list_objects(model)


def why_unreadable(snapshot: Snapshot, *models: type[Object]) -> Reason | None:
    """Return why the first of these kinds that could not be listed is missing, or None."""
    try:
        for model in models:
            snapshot.list_objects(model)
    except Unreadable as error:
        return error.reason
    return None
