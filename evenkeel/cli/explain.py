"""`evenkeel explain`: what an id in Evenkeel's output means, and the lists of controls, faults and load tests."""

from __future__ import annotations

import shutil
from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import chain
from string import digits
from textwrap import fill
from typing import Annotated, NamedTuple

import typer

from evenkeel.base.wording import did_you_mean, normalize_id
from evenkeel.cli import options
from evenkeel.cli.output import exit_with_error, print_result

MAX_WIDTH = 100

app = typer.Typer()


class Entry(NamedTuple):
    """Something that can be explained.

    It is found by any of its `names`. `line` is its line in a list, `details` has the labelled paragraphs of its
    explanation, and `data` is its JSON form.
    """

    names: Sequence[str]
    title: str
    line: str
    details: Sequence[tuple[str, str]]
    data: Mapping[str, object]


def _controls(prefix: str | None = None) -> Iterator[Entry]:
    from evenkeel.audit import catalogue
    from evenkeel.cli import core_text

    for control in (catalogue.all_controls() if prefix is None else catalogue.controls_of(prefix)).values():
        scope = "a live cluster, or a snapshot of one" if control.live else "clusters, snapshots and manifests"
        effect = (
            "fails the audit for what is broken now, or causes an outage; otherwise it is advice"
            if control.advice
            else "a finding fails the audit"
        )
        details = [
            ("layer", f"{control.layer}, severity {control.severity}; applies to {scope}"),
            ("effect", effect),
            ("why", control.reason),
            ("check", control.evaluation),
            ("limits", core_text.describe_limits(control.id)),
            ("remedy", control.remedy),
            ("source", control.source),
            ("test", catalogue.pytest_node_id(control)),
        ]
        line = f"{control.id}  {control.severity:<6}  {'live' if control.live else '':<4}  {control.title}"
        yield Entry([control.id], control.title, line, details, catalogue.json_entry(control))


def _faults() -> Iterator[Entry]:
    from evenkeel.chaos.faults import catalogue

    for fault in catalogue.all_faults().values():
        definition = catalogue.default_experiment(fault)
        name = definition.name
        needs = sorted(fault.requirements.capabilities)
        details = [
            ("what", catalogue.description(fault)),
            ("needs", ", ".join(needs) or "only the cluster's API"),
            *(("target", f"{variant}: {description}") for variant, description in fault.variants.items()),
            ("run", f"evenkeel prove --fault {name} --app NAMESPACE/NAME --context NAME --dry-run"),
        ]
        line = f"{fault.id:5} {name:24} {definition.title}" + (f"  needs {', '.join(needs)}" if needs else "")
        data = {
            "experiment": name,
            "fault": fault.id,
            "title": definition.title,
            "targets": dict(fault.variants),
            "needs": needs,
        }
        yield Entry([fault.id, name], definition.title, line, details, data)


def _load_tests() -> Iterator[Entry]:
    from evenkeel.chaos.load import catalogue
    from evenkeel.chaos.load.scenario import OWN_SERVICE_VARIANT

    for test in catalogue.all_scenarios().values():
        details = [
            ("for", ", ".join(test.controls)),
            ("takes", f"about {test.estimated_duration_s} s"),
            *(("variant", f"{variant}: {description}") for variant, description in test.variants.items()),
            ("run", f"evenkeel run --complete --controls {test.controls[0]} --context NAME --allow-disruption"),
            ("test", f'chaos.load_test("{test.name}")'),
        ]
        data = {
            "name": test.name,
            "controls": test.controls,
            "title": test.title,
            "variants": dict(test.variants),
            "takes_s": test.estimated_duration_s,
            "own_service": OWN_SERVICE_VARIANT in test.variants,
        }
        yield Entry([test.name], test.title, f"{' '.join(test.controls):14} {test.name:18} {test.title}", details, data)


LISTS: dict[str, Callable[[], Iterator[Entry]]] = {"controls": _controls, "faults": _faults, "load": _load_tests}


def _all_entries() -> Iterator[Entry]:
    for entries in LISTS.values():
        yield from entries()


def _complete(incomplete: str) -> list[str]:
    names = [*LISTS, *(name for entry in _all_entries() for name in entry.names)]
    return [name for name in dict.fromkeys(names) if name.startswith(incomplete)]


@app.command()
def explain(
    subject: Annotated[
        str,
        typer.Argument(
            metavar="[ID]",
            help="A control (APP-13), a fault (F-01, pod-kill) or a load test; "
            "or one of the lists: controls, faults, load.",
            autocompletion=_complete,
            show_default=False,
        ),
    ] = "",
    output: options.Output = "text",
) -> None:
    """Explain a control, a fault or a load test, or list them all."""
    if not subject or subject in LISTS:
        lists = {name: list(entries()) for name, entries in LISTS.items() if subject in ("", name)}
        data = {name: [entry.data for entry in entries] for name, entries in lists.items()}
        text = "\n\n".join("\n".join(entry.line for entry in entries) for entries in lists.values())
        print_result(data.get(subject, data), text, json=output == "json")
        return
    entries = _find(subject)
    print_result([entry.data for entry in entries], "\n\n".join(map(_describe, entries)), json=output == "json")


def _find(subject: str) -> list[Entry]:
    """Return what has this name, or end the command with an error. A fault and a load test may share one."""
    wanted = normalize_id(subject)
    # Ids are unique, so the search ends at the first one, before the other catalogues are imported.
    found = []
    for entry in chain(_controls(wanted.rstrip(digits)), _faults(), _load_tests()):
        if wanted in map(normalize_id, entry.names):
            found.append(entry)
            if wanted[-1].isdigit():
                break
    if not found:
        names = [*LISTS, *(name for entry in _all_entries() for name in entry.names)]
        suggestion = did_you_mean(subject.upper() if subject[-1].isdigit() else subject, names)
        exit_with_error(f"unknown id {subject!r}{suggestion}; `evenkeel explain` lists them")
    return found


def _describe(entry: Entry) -> str:
    width = min(shutil.get_terminal_size().columns, MAX_WIDTH)
    paragraphs = [
        fill(" ".join(text.split()), width, initial_indent=f"{label + ':':<8} ", subsequent_indent=" " * 9)
        for label, text in entry.details
        if text
    ]
    return "\n".join([f"{' '.join(entry.names)}  {entry.title}", "", *paragraphs])
