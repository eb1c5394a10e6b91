"""The Chaos Toolkit file of a built-in fault: writes it for experiments/, and understands a user's copy of it.

Its one action calls `evenkeel.chaos.toolkit` with fields of `Experiment`. Only `chaos run` evaluates its hypothesis.
A file in experiments/toolkit/ has an action of chaostoolkit-kubernetes instead, and those fields in an extension.
Chaos Toolkit's runner always executes such a file, with its hypothesis.
"""

from __future__ import annotations

import textwrap
from collections.abc import Mapping
from pathlib import Path
from string import Template
from typing import Any

import msgspec
import yaml

from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.experiment import Experiment
from evenkeel.chaos.faults.fault import Fault

TOOLKIT = "evenkeel.chaos.toolkit"
NODE_PROBE = "nodes-are-ready"
_HYPOTHESIS = "steady-state-hypothesis"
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
_READINESS_PROBE = """\
    - type: probe
      name: application-replicas-are-ready
      tolerance: true
      provider: {type: python, module: evenkeel.chaos.toolkit, func: all_replicas_are_ready}
"""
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


def relative_path(fault: Fault) -> Path:
    """Return the path of the fault's file within experiments/, which mirrors the path of its module."""
    module = type(fault).__module__.removeprefix(f"{__package__}.").replace("_", "-")
    return Path(*module.split(".")).with_suffix(".yaml")


def render(fault: Fault) -> str:
    arguments = msgspec.to_builtins(catalogue.default_experiment(fault))
    name, title = arguments.pop("name"), arguments.pop("title")
    values = {"name": name, "arguments": _one_line(arguments | {"fault": name})}
    if action := fault.toolkit_action:
        hypothesis = "The application runs the replicas that are expected during the fault"
        rest = _ACTION.substitute(
            values, module=action.module, function=action.function, action_arguments=_one_line(action.arguments)
        )
    else:
        hypothesis = "The application runs all of its replicas"
        rest = _CALL_OF_EVENKEEL.substitute(values)
        if not fault.hits_only_pods:
            hypothesis += ", and every node is Ready"
            rest = _NODE_PROBE + rest
        rest = _READINESS_PROBE + rest
    description = textwrap.fill(catalogue.description(fault), 116, initial_indent="  ", subsequent_indent="  ")
    return _TEMPLATE.substitute(title=title, fault=fault.id, description=description, hypothesis=hypothesis, rest=rest)


def _one_line(arguments: Mapping[str, object]) -> str:
    return yaml.safe_dump(arguments, default_flow_style=True, sort_keys=False, width=200).strip()


def document(fault: Fault) -> dict[str, Any]:
    return dict(yaml.safe_load(render(fault)))


def calls_builtin_fault(copy: Mapping[str, Any]) -> bool:
    """Return False for a file that has only a user's own actions."""
    providers = [activity.get("provider") or {} for activity in copy["method"]]
    return extension(copy) is not None or any(provider.get("module") == TOOLKIT for provider in providers)


def extension(copy: Mapping[str, Any]) -> dict[str, Any] | None:
    """Return the extension in which a file names its fault if its method calls chaostoolkit-kubernetes."""
    return next((entry for entry in copy.get("extensions") or () if entry["name"] == "evenkeel"), None)


def from_document(copy: Mapping[str, Any], path: Path) -> tuple[Experiment, Fault]:
    """Raises `ValueError` unless the file has exactly one action, with valid arguments."""
    try:
        [action] = copy["method"]
        arguments = (extension(copy) or action["provider"])["arguments"]
        return from_arguments({"name": path.stem, "title": copy["title"], **arguments})
    except (KeyError, TypeError, ValueError) as error:  # msgspec's errors are ValueErrors
        raise ValueError(f"{path}: not a valid experiment with one fault: {error}") from error


def from_arguments(arguments: Mapping[str, Any]) -> tuple[Experiment, Fault]:
    """Return what the arguments of a file's action ask for. An omitted duration is the fault's own."""
    fault = catalogue.fault(str(arguments["fault"]))
    defaults = msgspec.to_builtins(catalogue.default_experiment(fault))
    return msgspec.convert({**defaults, **arguments, "fault": fault.id}, Experiment), fault


def user_sections(copy: Mapping[str, Any], fault: Fault) -> list[str]:
    """Return the names of the sections that a user has added or changed in a copy of the fault's generated file.

    A section or a probe that is missing in the copy does not count as a change.
    """
    generated = document(fault)
    probes = (copy.get(_HYPOTHESIS) or {}).get("probes") or ()
    has_own_probes = any(probe not in generated[_HYPOTHESIS]["probes"] for probe in probes)
    sections = [_HYPOTHESIS] * has_own_probes + ["rollbacks", "controls", "configuration", "secrets", "runtime"]
    # If the file has an entry named "evenkeel" under `extensions`, its method calls chaostoolkit-kubernetes and must
    # stay as generated. Otherwise the method calls Evenkeel, and the user may change its arguments.
    if extension(copy) is not None:
        sections.append("method")
    return [name for name in sections if copy.get(name) and copy[name] != generated.get(name)]
