"""Read the case files in cases/. Each case states only how it differs from the file's common objects.

tests/audit/controls/README.md describes the format.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime
from functools import cache
from pathlib import Path
from typing import Any

import msgspec
import yaml

from evenkeel.base.profile.waivers import Waiver
from evenkeel.kube import decode
from evenkeel.kube.kubernetes_yaml import Loader, construct

FOLDER = Path(__file__).parent / "cases"
VERDICTS = {"passes": "pass", "fails": "fail", "skips": "not-applicable", "unknown": "unknown"}
_PATH_SEGMENT = re.compile(r"\[([^\]]*)\]|([^.\[\]]+)")

Manifest = dict[str, Any]


class CaseError(ValueError):
    """A case file is invalid. The message is one line that says where and why."""


class CaseSpec(msgspec.Struct, forbid_unknown_fields=True, kw_only=True):
    """The keys that a case may have."""

    change: dict[str, Any] = {}  # `Kind namespace/name field`: the value it has here; null removes
    add: list[Manifest] = []  # objects besides the common ones
    objects: list[Manifest] | None = None  # objects instead of the common ones
    text: str = ""  # raw manifest text, for a case with invalid YAML
    finds: str | list[str] = []  # for each finding, words that it must have
    profile: str = "kubeadm"
    settings: dict[str, Any] = {}  # what differs from that profile
    taken: datetime | None = None  # evaluate as a cluster snapshot taken at this time
    unreadable: dict[str, str] = {}  # kinds that may not be listed, with the reason
    waivers: list[Waiver] = []
    found: dict[str, str] = {}  # by control: the object of its finding in the same run


class Document(msgspec.Struct, forbid_unknown_fields=True):
    """One YAML document of a case file: common objects, and the cases that begin with them."""

    cases: dict[str, Any]
    objects: list[Manifest] = []
    taken: datetime | None = None  # the default for this document's cases


@dataclass(frozen=True)
class Case:
    """One input for a control, with the verdict and findings that it must produce."""

    control: str
    name: str
    file: Path
    line: int
    common: list[Manifest]
    spec: CaseSpec

    def __str__(self) -> str:
        return f"{self.control}/{self.name}"

    @property
    def place(self) -> str:
        return f"{self.file}:{self.line}: {self.name}"

    @property
    def verdict(self) -> str:
        return VERDICTS[self.name.partition("-")[0]]

    @property
    def finds(self) -> list[str]:
        return [self.spec.finds] if isinstance(self.spec.finds, str) else self.spec.finds

    def objects(self) -> list[Manifest]:
        """Return the manifests of this case.

        Raises:
            CaseError: A change names an object or field that doesn't exist.
        """
        if self.spec.text or self.spec.objects is not None:
            if self.spec.change or self.spec.add:
                raise CaseError(f"{self.place}: has its own objects, so there is nothing to change or to add to")
            return self.spec.objects or []
        objects = dict(enumerate(self.common))
        names = [decode.object_reference(manifest) for manifest in self.common]
        for target, value in self.spec.change.items():
            kind, name, field = [*target.split(" ", 2), "", ""][:3]
            if names.count(f"{kind} {name}") != 1:
                raise CaseError(f"{self.place}: change: no object {kind} {name}; there is {', '.join(names) or 'none'}")
            index = names.index(f"{kind} {name}")
            if not field:
                if value is not None:
                    raise CaseError(f"{self.place}: change: {target}: say which field, or null to remove the object")
                del objects[index]
                continue
            try:
                objects[index] = _with_value(
                    objects[index], [entry or key for entry, key in _PATH_SEGMENT.findall(field)], value
                )
            except LookupError, TypeError, ValueError:
                raise CaseError(f"{self.place}: change: {kind} {name} has no {field}") from None
        return [*objects.values(), *self.spec.add]


def _with_value(parent: Any, steps: list[str], value: Any) -> Any:
    """Return a copy of `parent` with `value` at the path `steps`. None removes it; a string is parsed as JSON."""
    step, *more = steps
    if isinstance(parent, str):  # such as the annotation of what was last applied
        return json.dumps(_with_value(json.loads(parent), steps, value))
    if isinstance(parent, list):
        number = int(step)
        if not 0 <= number <= len(parent) - bool(more or value is None):  # one past the end adds an entry
            raise IndexError(step)
        entry = _with_value(parent[number], more, value) if more else value
        return [*parent[:number], *([] if entry is None else [entry]), *parent[number + 1 :]]
    changed = {**parent, step: _with_value(parent[step], more, value) if more else value}
    if not more and value is None:
        if step not in parent:
            raise KeyError(step)
        del changed[step]
    return changed


@cache
def read(file: Path) -> list[Case]:
    """Return the cases of one control.

    Raises:
        CaseError: The file is invalid.
    """
    cases: dict[str, Case] = {}
    for document, lines in _documents(file):
        for name, line in lines:
            place = f"{file}:{line}: {name}"
            if name.partition("-")[0] not in VERDICTS:
                raise CaseError(f"{place}: a case's name begins with {'-, '.join(VERDICTS)}-")
            if name in cases:
                raise CaseError(f"{place}: there is another one in line {cases[name].line}")
            spec = _convert(document.cases[name] or {}, CaseSpec, place)
            spec.taken = spec.taken or document.taken
            cases[name] = Case(file.stem, name, file, line, document.objects, spec)
    return list(cases.values())


def _documents(file: Path) -> Iterator[tuple[Document, list[tuple[str, int]]]]:
    """Yield each YAML document with the names and lines of its cases, including duplicate names."""
    loader = Loader(file.read_text())
    try:
        while loader.check_node():
            node = loader.get_node()
            document = _convert(construct(node), Document, f"{file}:{node.start_mark.line + 1}")
            cases = next(value for key, value in node.value if key.value == "cases")
            yield document, [(key.value, key.start_mark.line + 1) for key, _ in cases.value]
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark or error.context_mark
        raise CaseError(f"{file}:{mark.line + 1 if mark else 1}: broken YAML: {error.problem}") from None
    finally:
        loader.dispose()


def _convert[T](raw: Any, target_type: type[T], place: str) -> T:
    try:
        return msgspec.convert(raw, target_type)
    except msgspec.ValidationError as error:
        raise CaseError(f"{place}: {decode.format_validation_error(error)}") from None


def read_all() -> list[Case]:
    """Return the cases of all controls."""
    return [case for file in sorted(FOLDER.rglob("*.yaml")) for case in read(file)]
