"""Reads and writes experiment files: which fault is injected, on which target, and how long it is observed.

The files in experiments/ are Chaos Toolkit experiments. Each has a steady-state hypothesis with probes from
chaostoolkit-kubernetes, and one action that calls `evenkeel.chaos.toolkit`. The action's arguments are the fields of
`Experiment`; omitted fields have their defaults. Only `chaos run` evaluates the hypothesis: `evenkeel prove` reads
the action alone, and relies on its own health checks before and after the fault.

The files in experiments/toolkit/ have an action of chaostoolkit-kubernetes instead, and those fields in an extension.
Chaos Toolkit's runner always executes them, with their hypothesis.
"""

from __future__ import annotations

import textwrap
from collections.abc import Mapping
from functools import cache
from pathlib import Path
from string import Template
from typing import Any, NamedTuple

import msgspec
import yaml

from evenkeel.base.inputs import bounded_yaml
from evenkeel.base.installation import content
from evenkeel.base.wording import did_you_mean

FOLDER = content.folder("experiments")
TOOLKIT = "evenkeel.chaos.toolkit"
NODE_PROBE = "nodes-are-ready"
_TEMPLATE = Template("""\
title: $title
description: >-
$description
tags: [$fault]
controls:  # Checks permission, points the probes at the cluster under test, and sets the app_* variables.
  - name: evenkeel
    provider: {type: python, module: evenkeel.chaos.toolkit}
steady-state-hypothesis:
  title: $hypothesis
  probes:
    - type: probe
      name: application-replicas-are-running
      tolerance: true
      provider:
        type: python
        module: chaosk8s.pod.probes
        func: count_min_pods
        arguments: {ns: "$${app_namespace}", label_selector: "$${app_selector}", min_count: "$${app_replicas}"}
$rest""")
_NODE_PROBE = f"""\
    - type: probe
      name: {NODE_PROBE}
      tolerance: true
      provider:
        type: python
        module: chaosk8s.node.probes
        func: all_nodes_must_be_ready_to_schedule
"""
_CALL_OF_EVENKEEL = Template("""\
method:
  - type: action
    name: $name
    provider:
      type: python
      module: evenkeel.chaos.toolkit
      func: run_fault
      arguments: $arguments
""")
_ACTION = Template("""\
method:  # Evenkeel chooses the victim, checks its blast radius, records the rollback, and then sets these variables.
  - type: action
    name: $name
    provider:
      type: python
      module: $module
      func: $function
      arguments: $action_arguments
extensions:
  - name: evenkeel
    arguments: $arguments
""")


class Action(NamedTuple):
    """A call of a function of chaostoolkit-kubernetes. Its arguments may have variables."""

    module: str
    function: str
    arguments: Mapping[str, object]


class UnknownExperimentError(Exception):
    """No experiment has the requested name or fault id. The message suggests similar names."""


class Experiment(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True, omit_defaults=True):
    """A fault, its target, and the durations of the experiment's phases in seconds."""

    name: str = ""  # the file name without its suffix
    title: str = ""
    fault: str  # the fault id, such as F-01
    target: str  # one of the fault's targets
    observe_s: tuple[float, float] = (5.0, 60.0)  # minimum, and maximum if something has not recovered
    healthy_within_s: float = 180.0  # time limit for the cluster to be healthy after the rollback
    respond_within_s: float | None = None  # a shorter limit for probes that still fail in a healthy cluster
    watch_outage_s: float = 0.0  # the observation lasts this long before `respond_within_s` can end it
    settle_s: float = 2.0  # how long the cluster must stay healthy to count as recovered
    reports_s: float = 11.0
    """How long to wait for up-to-date pod statuses after the last failed API request. A kubelet that can't report a
    pod's status retries when the next pod changes, or every 10 s (`syncPeriod` of pkg/kubelet/status in Kubernetes
    1.36). Until then the API shows the old status.
    """
    baseline_s: float = 3.0  # how long all probes must succeed before the fault
    cooldown_s: float = 2.0  # how long probing goes on after the recovery
    preflight_timeout_s: float = 30.0  # the wait for a healthy cluster


def to_yaml(experiment: Experiment, description: str, action: Action | None, *, checks_nodes: bool) -> str:
    """Return the YAML text of an experiment file. Arguments that have their default value are omitted.

    The file's method calls `action`, or Evenkeel itself if `action` is None. In the latter case, `checks_nodes` adds a
    probe to the hypothesis that every node is Ready.
    """
    arguments = msgspec.to_builtins(experiment)
    title = arguments.pop("title")
    values = {"name": arguments.pop("name"), "arguments": _one_line(arguments)}
    if action is None:
        hypothesis = "The application runs all of its replicas" + (", and every node is Ready" if checks_nodes else "")
        rest = (_NODE_PROBE if checks_nodes else "") + _CALL_OF_EVENKEEL.substitute(values)
    else:
        hypothesis = "The application runs the replicas that are expected during the fault"
        rest = _ACTION.substitute(
            values, module=action.module, function=action.function, action_arguments=_one_line(action.arguments)
        )
    return _TEMPLATE.substitute(
        title=title,
        fault=experiment.fault,
        description=textwrap.fill(description, 116, initial_indent="  ", subsequent_indent="  "),
        hypothesis=hypothesis,
        rest=rest,
    )


def _one_line(arguments: Mapping[str, object]) -> str:
    return yaml.safe_dump(arguments, default_flow_style=True, sort_keys=False, width=200).strip()


def read(path: Path) -> Experiment:
    """Read an experiment file.

    Raises:
        ValueError: The file is not an experiment with exactly one fault.
        yaml.YAMLError: The file is not valid YAML.
        OSError: The file can't be read.
    """
    return from_document(bounded_yaml.load_file(path), path)


def calls_builtin_fault(document: Mapping[str, Any]) -> bool:
    """Return whether a Chaos Toolkit experiment runs one of Evenkeel's built-in faults."""
    providers = [activity.get("provider") or {} for activity in document["method"]]
    return extension(document) is not None or any(provider.get("module") == TOOLKIT for provider in providers)


def extension(document: Mapping[str, Any]) -> dict[str, Any] | None:
    """Return the experiment's extension named "evenkeel", or None if there is no such extension.

    A file whose method calls chaostoolkit-kubernetes names its built-in fault in this extension.
    """
    return next((entry for entry in document.get("extensions") or () if entry["name"] == "evenkeel"), None)


def from_document(document: Mapping[str, Any], path: Path) -> Experiment:
    """Convert a Chaos Toolkit experiment, loaded from `path`, that has one action and names a built-in fault.

    Raises:
        ValueError: The document does not have exactly one action with valid arguments.
    """
    try:
        [action] = document["method"]
        arguments = (extension(document) or action["provider"])["arguments"]
        return msgspec.convert({"name": path.stem, "title": document["title"], **arguments}, Experiment)
    except (KeyError, TypeError, ValueError) as error:  # msgspec's errors are ValueErrors
        raise ValueError(f"{path}: not a valid experiment with one fault: {error}") from error


def load_all() -> dict[str, Experiment]:
    """Return all shipped experiments by name, sorted by file name. The files are read once."""
    return _read_folder(FOLDER)


@cache
def _read_folder(folder: Path) -> dict[str, Experiment]:
    return {path.stem: read(path) for path in sorted(folder.rglob("*.yaml"), key=lambda path: path.name)}


def find(name: str) -> Experiment:
    """Return the shipped experiment with this name or fault id.

    Raises:
        UnknownExperimentError: There is no such experiment.
    """
    by_name = load_all()
    by_fault = {experiment.fault: experiment for experiment in by_name.values()}
    match = by_fault.get(name.upper()) or by_name.get(name)
    if match is None:
        suggestion = did_you_mean(name, [*by_name, *by_fault])
        raise UnknownExperimentError(f"no experiment {name!r}{suggestion}; `evenkeel explain faults` shows all")
    return match
