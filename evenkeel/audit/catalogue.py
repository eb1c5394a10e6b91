"""All controls, found by importing the suites; and the page docs/controls.md."""

from __future__ import annotations

import inspect
from functools import cache
from itertools import groupby
from pathlib import Path

from evenkeel.audit import suites
from evenkeel.audit.control import LAYERS, Control, control_of
from evenkeel.installation import content


@cache
def controls() -> dict[str, Control]:
    """All controls by id, in the order of layers and numbers. Raises ValueError when two share an id."""
    found: dict[str, Control] = {}
    for file in sorted(suites.FOLDER.rglob("test_*.py")):
        module = suites.imported(file)
        for value in vars(module).values():
            control = control_of(value)
            if control is None or control.function.__module__ != module.__name__:
                continue
            if control.id in found:
                raise ValueError(
                    f"control id {control.id} is used twice: in {suite_of(control)} and {suite_of(found[control.id])}"
                )
            found[control.id] = control
    order = list(LAYERS)
    return dict(sorted(found.items(), key=lambda item: (order.index(item[0][:3]), int(item[0][4:]))))


def suite_of(control: Control) -> str:
    """Where a control is defined: `suites/application/test_replicas.py::test_two_replicas`."""
    file = Path(inspect.unwrap(control.function).__code__.co_filename)
    where = file.relative_to(content.ROOT) if file.is_relative_to(content.ROOT) else file
    return f"{where.as_posix()}::{control.function.__name__}"


SHOWN = ("id", "title", "layer", "severity", "live", "set", "advice", "reason", "judged", "remedy", "source")


def entry(control: Control) -> dict[str, object]:
    """A control as the catalogue's JSON has it."""
    return {name: getattr(control, name) for name in SHOWN} | {"test": suite_of(control)}


HEADER = """# Controls

Generated from the suites by `evenkeel catalogue --markdown`; edit the controls, not this page.
*live* needs a cluster or a snapshot of one; the others check manifests too. *complete* belongs to runs of
the complete set only (`--set complete`). What an *advice* control finds fails an audit only where the failure matrix
names it as the cause of a loss that is not survived. `evenkeel explain ID` says the same.
"""


def _row(control: Control) -> str:
    marks = {"live": control.live, "complete": control.set == "complete", "advice": control.advice}
    marked = "".join(f" *{mark}*" for mark, holds in marks.items() if holds)
    return f"| [{control.id}](#{control.id.lower()}) | {control.severity}{marked} | {control.title} |\n"


def section(control: Control) -> str:
    """What the page says about one control."""
    return (
        f"\n### {control.id}\n\n**{control.title}.** Severity {control.severity}; "
        f"source {control.source}; `{suite_of(control)}`\n\n"
        f"Why: {control.reason}\n\nJudged: {control.judged}\n\nRemedy: {control.remedy}\n"
    )


def markdown() -> str:
    """The page docs/controls.md."""
    parts = [HEADER]
    for layer, found in groupby(controls().values(), key=lambda control: control.layer):
        members = list(found)
        parts.append(f"\n## {layer.capitalize()} layer\n\n| id | severity | claim |\n| --- | --- | --- |\n")
        parts += [*map(_row, members), *map(section, members)]
    return "".join(parts)
