"""The result of `evenkeel audit --base`: what a change makes better or worse."""

from __future__ import annotations

from typing import Literal

from msgspec import Struct

from evenkeel.base.result.cell_comparison import Direction
from evenkeel.base.result.matrix import Cell
from evenkeel.base.result.model import Verdict


class CellChange(Struct, kw_only=True, frozen=True):
    """One scenario of a service. `before` is None if the service or the scenario is new."""

    before: Cell | None
    after: Cell


class SourceLine(Struct, kw_only=True, frozen=True):
    """A line, from 1, of a file that is named relative to the working directory.

    `edit` says what the change did there. After a deletion, it is the line that precedes the deleted ones.
    """

    file: str
    line: int = 1
    edit: Literal["changed", "lines deleted", "file deleted", "unchanged"] = "unchanged"


class Difference(Struct, kw_only=True, frozen=True):
    """One effect of the change in one environment.

    `subject` is a service, an object or the name of a gap. `message` is a sentence about it. `objects` are those that
    may cause it, the likeliest first. `edit` describes what changed in one of them, such as `spec.replicas: 3 → 1`.
    """

    kind: Literal["service", "finding", "gap", "setting", "source"]
    direction: Direction
    fails: bool = False
    subject: str
    message: str
    control: str = ""
    cells: list[CellChange] = []
    objects: list[str] = []
    fields: list[str] = []
    remedy: str = ""
    edit: str = ""
    source: SourceLine | None = None

    @property
    def needs_review(self) -> bool:
        """Whether it is about what is judged and how, and belongs to no single environment."""
        return self.kind in ("setting", "source")


def unevaluated(
    subject: str, message: str, source: SourceLine | None, remedy: str = "", *, fails: bool = True
) -> Difference:
    """Return the difference for a part of the change whose effect can't be evaluated."""
    return Difference(
        kind="gap",
        direction=Direction.UNKNOWN,
        fails=fails,
        subject=subject,
        message=message,
        remedy=remedy,
        source=source,
    )


class EnvironmentComparison(Struct, kw_only=True, frozen=True):
    """The differences in one environment. `name` is None if it was removed, and `base_name` if it is new.

    `workloads` counts the evaluated ones.
    `known_failures` counts the failing cells and findings that the base has too, and `known_gaps` the gaps.
    `gates` is false if the base's policy only reports the environment; then none of its own differences fails.
    One that is not `touched` reads no changed file. It is rendered only if no other one could be evaluated.
    """

    name: str | None
    base_name: str | None
    workloads: int = 0
    differences: list[Difference] = []
    known_failures: int = 0
    known_gaps: int = 0
    gates: bool = True
    touched: bool = True

    @property
    def is_known(self) -> bool:
        """Whether any of its workloads was evaluated."""
        return self.workloads > 0


class BaseComparison(Struct, kw_only=True, frozen=True):
    """The comparison of the work tree with `commit`, the merge base of HEAD and `base`."""

    schema: Literal["evenkeel.base/v1"] = "evenkeel.base/v1"
    base: str
    commit: str
    verdict: Verdict
    environments: list[EnvironmentComparison]
