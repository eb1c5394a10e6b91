"""An experiment's file: which fault, on which target, and how long it is observed.

The files in experiments/ have Chaos Toolkit's format, which calls `evenkeel.chaos.toolkit`. Each has one action, whose
arguments are the fields below; fields that it leaves out have their defaults.
"""

from __future__ import annotations

import textwrap
from collections.abc import Mapping
from functools import cache
from pathlib import Path
from string import Template
from typing import Any

import msgspec
import yaml

from evenkeel.inputs import bounded_yaml
from evenkeel.installation import content
from evenkeel.wording import near

HERE = content.folder("experiments")
TOOLKIT = "evenkeel.chaos.toolkit"
_FILE = Template("""\
title: $title
description: >-
$description
tags: [$fault]
controls:
  - name: evenkeel
    provider: {type: python, module: evenkeel.chaos.toolkit}
method:
  - type: action
    name: $name
    provider:
      type: python
      module: evenkeel.chaos.toolkit
      func: run_fault
      arguments: $arguments
""")


class UnknownExperimentError(Exception):
    """There is no such experiment; the text names what there is."""


class Experiment(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True, omit_defaults=True):
    """One fault and how it is watched. Durations are seconds."""

    name: str = ""  # of its file
    title: str = ""
    fault: str  # its id
    target: str  # one of the fault's
    observe_s: tuple[float, float] = (5.0, 60.0)  # at least; and at the most, when something has not recovered
    healthy_within_s: float = 180.0  # after healing
    settle_s: float = 2.0  # for which the cluster must be healthy before it counts
    reports_s: float = 11.0
    """After the last failure of the API. A kubelet that can't tell the API server of a pod's state tries again when the
    next pod changes, or every 10 s (`syncPeriod` of pkg/kubelet/status in Kubernetes 1.36). Until then the API shows
    what was true before."""
    baseline_s: float = 3.0  # without a failed probe, before the fault
    afterglow_s: float = 2.0  # measured once the cluster is healthy again
    patience_s: float = 30.0  # for a cluster that isn't healthy before it


def written(one: Experiment, description: str) -> str:
    """The text of an experiment's file. What is as usual is left out."""
    arguments = msgspec.to_builtins(one)
    return _FILE.substitute(
        title=arguments.pop("title"),
        name=arguments.pop("name"),
        fault=one.fault,
        description=textwrap.fill(description, 116, initial_indent="  ", subsequent_indent="  "),
        arguments=yaml.safe_dump(arguments, default_flow_style=True, sort_keys=False, width=200).strip(),
    )


def read(path: Path) -> Experiment:
    """An experiment's file. Raises `ValueError` naming what is wrong in it."""
    return described(bounded_yaml.load_file(path), path)


def breaks_by_itself(document: Mapping[str, Any]) -> bool:
    """Whether a Chaos Toolkit experiment is one of Evenkeel's: a call of `run_fault`, which does everything."""
    calls = [activity.get("provider") or {} for activity in document["method"]]
    return any(call.get("module") == TOOLKIT for call in calls)


def described(document: Mapping[str, Any], path: Path) -> Experiment:
    """What a file with one call of `run_fault` says. Raises `ValueError` naming what is wrong in it."""
    try:
        [action] = document["method"]
        return msgspec.convert(
            {"name": path.stem, "title": document["title"], **action["provider"]["arguments"]}, Experiment
        )
    except (KeyError, TypeError, ValueError) as error:  # msgspec's errors are ValueErrors
        raise ValueError(f"{path}: not a valid experiment with one fault: {error}") from error


def every() -> dict[str, Experiment]:
    """All of them by name, in order. Read once."""
    return _in(HERE)


@cache
def _in(folder: Path) -> dict[str, Experiment]:
    return {path.stem: read(path) for path in sorted(folder.rglob("*.yaml"), key=lambda path: path.name)}


def find(name: str) -> Experiment:
    """One by its name, or by the id of its fault. Raises `UnknownExperimentError`."""
    known = every()
    by_fault = {experiment.fault: experiment for experiment in known.values()}
    found = by_fault.get(name.upper()) or known.get(name)
    if found is None:
        suggestion = near(name, [*known, *by_fault])
        raise UnknownExperimentError(f"no experiment {name!r}{suggestion}; `evenkeel chaos list` shows all")
    return found
