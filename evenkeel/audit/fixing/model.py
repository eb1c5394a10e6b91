"""The types that the parts of `evenkeel fix` share."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path

from evenkeel.base.result.matrix import Cause, Patch, Row
from evenkeel.base.result.model import Run
from evenkeel.sources.model import Document, Environment, Location


class FixError(Exception):
    """The input can't be fixed, or the changes can't be written. The message is one line, with the next step."""


class EditError(Exception):
    """One fix can't be written into the source. The message says why, and the fix is left to the user."""


class TemplateError(EditError):
    """A chart or an OpenShift Template offers no way to make a fix, so the user gets its YAML to paste."""


@dataclass(frozen=True)
class Audited:
    """An environment with the result of its audit.

    One that is not `selected` is not fixed, but must not get worse. If it is `excluded`, by `--environment`, it must
    not change at all. `second_pod_evidence` says why each workload with one pod may run two; without a reason, its
    second pod is held back.
    """

    environment: Environment
    run: Run
    selected: bool = True
    excluded: bool = False
    second_pod_evidence: Mapping[str, str] = field(default_factory=dict)

    @property
    def rows(self) -> list[Row]:
        """The rows of the failure matrix."""
        return self.run.matrix.rows if self.run.matrix is not None else []

    @cached_property
    def documents(self) -> Mapping[str, Document]:
        """The source of each object, by its reference. That of a plain manifest holds only its type and name."""
        return dict(self._plain_documents()) | dict(self.environment.documents)

    def _plain_documents(self) -> Iterator[tuple[str, Document]]:
        for objects in self.environment.snapshot.objects.values():
            for obj in objects:
                metadata = {"name": obj.name} | ({} if obj.unplaced else {"namespace": obj.namespace})
                content = {"apiVersion": obj.api_version, "kind": obj.kind, "metadata": metadata}
                yield obj.reference, Document(content, Location(Path(obj.file), obj.line))


State = Mapping[str, Audited]
"""All environments of one version of the repository, by name."""


@dataclass(frozen=True)
class EnvironmentObject:
    """An object of one environment. Its fixes are judged together, because they may help only together."""

    environment: str
    reference: str


@dataclass(frozen=True)
class FixKey:
    """Identifies a fix across renders."""

    subject: EnvironmentObject
    remedy: str


@dataclass(frozen=True)
class Fix:
    """A cause with its patch. `document` is the object to patch, or the workload that a new object belongs to.

    `parameters` has the new value of each parameter of an OpenShift Template that stands for a field of the patch.
    """

    environment: str
    cause: Cause
    patch: Patch
    document: Document
    kubernetes_minor: int | None = None  # of the cluster, unless it is taken to be current
    parameters: Mapping[str, str] = field(default_factory=dict)

    @property
    def key(self) -> FixKey:
        """What stays the same when the repository is rendered again."""
        return FixKey(EnvironmentObject(self.environment, self.cause.object), self.cause.remedy)
