"""Finds the change of a rendered object that most likely causes a difference."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from typing import Any

import msgspec

from evenkeel.audit.regressions.pairing import objects_by_reference
from evenkeel.base.profile.baseline import stable_name
from evenkeel.base.result.base_comparison import Difference
from evenkeel.kube.objects.base import Object
from evenkeel.kube.selectors import label_selector, matches
from evenkeel.kube.unstructured import get_nested, mapping, text
from evenkeel.sources.model import Environment, Manifest
from evenkeel.sources.unresolved import FieldPath, is_decisive

_NOT_CONTENT = ("file", "line", "unplaced", "evenkeel.dev/errors", "status")


@dataclass(frozen=True)
class ObjectEdit:
    """A field of an object with its old and new value, of which an absent one is None.

    `path` has no list indices. It is empty if the whole object was added or removed.
    """

    reference: str
    path: FieldPath
    old: Any
    new: Any

    def describe(self) -> str:
        """Return the edit in words. Only numbers and booleans of known fields are quoted, as others may be secret."""
        if not self.path:
            return f"{self.reference} was {'removed' if self.new is None else 'added'}"
        field = f"{self.reference}, {'.'.join(self.path)}"
        if self.old is None or self.new is None:
            return f"{field} was {'removed' if self.new is None else 'added'}"
        if is_decisive(self.path) and isinstance(self.old, int) and isinstance(self.new, int):
            return f"{field}: {text(self.old)} → {text(self.new)}"
        return f"{field} was changed"


class ObjectEdits:
    """The objects of one environment before and after the change. `environments` and `objects` are (old, new) pairs."""

    def __init__(self, old: Environment | None, new: Environment) -> None:
        self.environments = old, new
        self.objects = objects_by_reference(old) if old else {}, objects_by_reference(new)

    def likeliest(self, difference: Difference) -> ObjectEdit | None:
        """Return the edit of the difference's objects, or of a budget or autoscaler for them, that fits it best."""
        dependents = [name for name in self._edits if any(self._governs(name, other) for other in difference.objects)]
        edits = [edit for name in (*difference.objects, *dependents) for edit in self._edits.get(name, ())]
        named_keys = {key for field in difference.fields for key in re.findall(r"\w+", field)[-1:]}
        return max(edits, key=lambda edit: _relevance(edit, named_keys), default=None)

    @property
    def is_empty(self) -> bool:
        """Whether all objects are as they were."""
        return not self._edits

    def is_edited(self, reference: str) -> bool:
        """Return whether the object was added, removed or changed."""
        return reference in self._edits

    def refers_to_removed(self, reference: str) -> bool:
        """Return whether the change removes an object that this one refers to by name in the base."""
        old = self.objects[0].get(reference)
        if old is None:
            return False
        removed = {obj.name for obj in self._removed if obj.namespace in ("", old.namespace)}
        return not removed.isdisjoint(_named_objects(self._contents[reference][0]))

    @cached_property
    def _removed(self) -> list[Object]:
        remaining = {stable_name(reference) for reference in self.objects[1]}
        return [obj for name, obj in self.objects[0].items() if stable_name(name) not in remaining]

    @cached_property
    def _contents(self) -> dict[str, list[Manifest | None]]:
        """The old and the new content of each object, in the same representation."""
        old, new = self.environments
        contents: dict[str, list[Manifest | None]] = {}
        for name in self.objects[0] | self.objects[1]:
            if old and name in old.documents and name in new.documents:
                contents[name] = [old.documents[name].content, new.documents[name].content]
            else:
                contents[name] = [_content(objects.get(name)) for objects in self.objects]
        return contents

    @cached_property
    def _edits(self) -> dict[str, list[ObjectEdit]]:
        return {name: list(_compare(name, (), old, new)) for name, (old, new) in self._contents.items() if old != new}

    def _governs(self, reference: str, workload: str) -> bool:
        """Return whether an object is, or was, the disruption budget or the autoscaler of a workload."""
        if workload not in self._contents:
            return False
        for content, target in zip(self._contents[reference], self._contents[workload], strict=True):
            if not content or not target or _namespace(reference) != _namespace(workload):
                continue
            if text(content, "spec.scaleTargetRef.name") == text(target, "metadata.name"):
                return True
            selector = label_selector(get_nested(content, "spec.selector"))
            is_budget = content.get("kind") == "PodDisruptionBudget"
            if is_budget and matches(selector, mapping(target, "spec.template.metadata.labels")):
                return True
        return False


def _namespace(reference: str) -> str:
    return reference.partition(" ")[2].rpartition("/")[0]


def _named_objects(value: Any, key: str = "") -> Iterator[str]:
    """Yield the values of fields such as `name`, `claimName` and `secretName`, outside metadata."""
    if isinstance(value, dict) and key != "metadata":
        for field, item in value.items():
            yield from _named_objects(item, str(field))
    elif isinstance(value, list):
        for item in value:
            yield from _named_objects(item, key)
    elif isinstance(value, str) and key.lower().endswith("name"):
        yield value


def _content(obj: Object | None) -> Manifest | None:
    if obj is None:
        return None
    fields = msgspec.to_builtins(obj, enc_hook=repr)
    return {key: value for key, value in fields.items() if key not in _NOT_CONTENT}


def _relevance(edit: ObjectEdit, named_keys: set[str]) -> tuple[bool, bool, bool]:
    decides_availability = not edit.path or is_decisive(edit.path)
    is_number = edit.path[-1:] in (("replicas",), ("minReplicas",), ("instances",))
    return not named_keys.isdisjoint(edit.path), decides_availability, is_number


def _compare(reference: str, path: FieldPath, old: Any, new: Any) -> Iterator[ObjectEdit]:
    if isinstance(old, dict) and isinstance(new, dict):
        for key in old | new:
            yield from _compare(reference, (*path, str(key)), old.get(key), new.get(key))
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for old_item, new_item in zip(old, new, strict=True):
            yield from _compare(reference, path, old_item, new_item)
    elif old != new:
        yield ObjectEdit(reference, path, old, new)
