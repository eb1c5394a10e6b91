"""The Chaos Toolkit file of a fault, which `python -m evenkeel.cli.generate` generates from the fault's class."""

from __future__ import annotations

import inspect
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import yaml

from evenkeel.chaos.faults.experiment import Experiment, extension, to_yaml
from evenkeel.chaos.faults.fault import Fault


def relative_path(fault: Fault) -> Path:
    """Return the path of the fault's file within experiments/, which mirrors the path of its module."""
    module = type(fault).__module__.removeprefix(f"{__package__}.").replace("_", "-")
    return Path(*module.split(".")).with_suffix(".yaml")


def description(fault: Fault) -> str:
    """Return the fault's docstring without its first line, as one paragraph."""
    return " ".join(_docstring(fault).partition("\n")[2].split())


def render(fault: Fault) -> str:
    """Return the YAML text of the fault's file."""
    experiment = Experiment(
        name=relative_path(fault).stem,
        title=_docstring(fault).partition("\n")[0].rstrip("."),
        fault=fault.id,
        target=next(iter(fault.targets)),
        observe_s=fault.timing.observe_s,
        healthy_within_s=fault.timing.healthy_within_s,
        settle_s=fault.timing.settle_s,
    )
    return to_yaml(experiment, description(fault), fault.toolkit_action, checks_nodes=not fault.hits_only_pods)


def document(fault: Fault) -> dict[str, Any]:
    """Return the content of the fault's file."""
    return dict(yaml.safe_load(render(fault)))


def user_sections(copy: Mapping[str, Any], fault: Fault) -> list[str]:
    """Return the names of the sections that a user has added or changed in a copy of the fault's generated file.

    A section that is missing or empty in the copy does not count as changed.
    """
    generated = document(fault)
    sections = ["steady-state-hypothesis", "rollbacks", "controls", "configuration", "secrets", "runtime"]
    # If the file has an entry named "evenkeel" under `extensions`, its method calls chaostoolkit-kubernetes and must
    # stay as generated. Otherwise the method calls Evenkeel, and the user may change its arguments.
    if extension(copy) is not None:
        sections.append("method")
    return [name for name in sections if copy.get(name) and copy[name] != generated.get(name)]


def _docstring(fault: Fault) -> str:
    return inspect.cleandoc(fault.__doc__ or "")
