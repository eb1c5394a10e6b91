"""Discovers all controls by importing the suites, and renders the page docs/reference/controls.md."""

from __future__ import annotations

import inspect
from functools import cache
from itertools import groupby
from pathlib import Path

from evenkeel.audit import suites
from evenkeel.audit.control import LAYERS, Control, get_control
from evenkeel.base.installation import content
from evenkeel.base.result import ha_core


@cache
def all_controls() -> dict[str, Control]:
    """Return all controls by id, ordered by layer and number.

    Raises:
        ValueError: Two controls have the same id.
    """
    return _controls_in(suites.SUITES_DIR)


@cache
def controls_of(prefix: str) -> dict[str, Control]:
    """Return the controls whose ids begin with a prefix such as `APP`. Only the suite of that layer is imported."""
    return _controls_in(suites.SUITES_DIR / LAYERS[prefix]) if prefix in LAYERS else {}


def is_built_in(control_id: str) -> bool:
    """Return whether one of Evenkeel's own controls has this id."""
    return control_id in controls_of(control_id.partition("-")[0])


def _controls_in(directory: Path) -> dict[str, Control]:
    by_id: dict[str, Control] = {}
    for file in sorted(directory.rglob("test_*.py")):
        module = suites.import_suite(file)
        for value in vars(module).values():
            control = get_control(value)
            if control is None or control.function.__module__ != module.__name__:
                continue
            if control.id in by_id:
                raise ValueError(
                    f"control id {control.id} is used twice: "
                    f"in {pytest_node_id(control)} and {pytest_node_id(by_id[control.id])}; "
                    "give one of them another id"
                )
            by_id[control.id] = control
    order = list(LAYERS)
    return dict(sorted(by_id.items(), key=lambda item: (order.index(item[0][:3]), int(item[0][4:]))))


def pytest_node_id(control: Control) -> str:
    """Return where a control is defined, such as `suites/application/test_core.py::test_two_replicas`."""
    file = Path(inspect.unwrap(control.function).__code__.co_filename)
    path = file.relative_to(content.ROOT) if file.is_relative_to(content.ROOT) else file
    return f"{path.as_posix()}::{control.function.__name__}"


JSON_KEYS = ("id", "title", "layer", "severity", "live", "set", "advice", "reason", "judged", "remedy", "source")
_ATTRIBUTE_BY_KEY = {"judged": "evaluation"}


def json_entry(control: Control) -> dict[str, object]:
    """Return the control as an entry of the JSON catalogue."""
    return {key: getattr(control, _ATTRIBUTE_BY_KEY.get(key, key)) for key in JSON_KEYS} | {
        "test": pytest_node_id(control)
    }


PAGE_HEADER = """# Controls

Generated from the suites by `python -m evenkeel.cli.generate`; edit the controls, not this page.
*core* is part of the [HA core](ha-core.md). All other controls are extended, and their layers are the groups that
`--controls` selects, as in `--controls access,lifecycle`.
*live* needs a cluster or a snapshot of one; the others check manifests too. *complete* belongs to runs of
the complete set only (`--complete`). What an *advice* control finds fails an audit only if it is broken now,
disables a way to recover, or causes an outage that is not allowed.

`evenkeel explain ID` says why a control matters, how it is evaluated, and what to change.
"""


def _table_row(control: Control) -> str:
    marks = {
        "core": control.id in ha_core.BY_ID,
        "live": control.live,
        "complete": control.set == "complete",
        "advice": control.advice,
    }
    marked = "".join(f" *{mark}*" for mark, holds in marks.items() if holds)
    return f"| {control.id} | {control.severity}{marked} | {control.title} |\n"


def render_markdown() -> str:
    """Return the content of docs/reference/controls.md."""
    parts = [PAGE_HEADER]
    for layer, group in groupby(all_controls().values(), key=lambda control: control.layer):
        parts.append(f"\n## {layer.capitalize()} layer\n\n| id | severity | claim |\n| --- | --- | --- |\n")
        parts += map(_table_row, group)
    return "".join(parts)
