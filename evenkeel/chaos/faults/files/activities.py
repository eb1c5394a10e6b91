"""Finds everything that a user's Chaos Toolkit file runs, without running or importing any of the user's code.

Source: chaostoolkit-lib 1.44 calls the providers of the configuration's probes, of the hypothesis and its tolerances,
of the method, of the rollbacks and of the controls.
"""

from __future__ import annotations

import importlib.util
import inspect
import os
import re
import shlex
from collections.abc import Iterable, Iterator, Mapping, Set
from copy import deepcopy
from string import Template
from typing import Any, Literal
from urllib.parse import parse_qsl

import msgspec

from evenkeel.chaos.faults.experiment_file import TOOLKIT
from evenkeel.chaos.faults.files import commands
from evenkeel.chaos.faults.files.commands import ALL_NAMESPACES, CLUSTER_OPTIONS, EVICTION, FORCE_DELETION, NAMESPACE

Document = Mapping[str, Any]
Section = Literal["configuration", "hypothesis", "method", "rollbacks", "controls"]

_NAMESPACE_ARGUMENTS = ("ns", "namespace", "pod_namespace", "namespaces_selectors", "target_namespaces_selectors")
_GRACE_PERIOD_ARGUMENTS = ("grace_period", "grace_period_seconds", "gracePeriod", "gracePeriodSeconds")


class Activity(msgspec.Struct, frozen=True, kw_only=True):
    """One call that an experiment file makes. It may change anything, unless its provider is known to be read-only."""

    name: str
    section: Section = "method"
    read_only: bool = False
    action: str = ""  # set only for a function of chaostoolkit-kubernetes
    function: str = ""  # the same, unless it is repeated an unknown number of times
    arguments: Document = {}  # of `action`, with its defaults and the variables that are known before the run
    namespaces: frozenset[str] = frozenset()  # the namespaces that the call is known to change
    force_deletes_in: frozenset[str] = frozenset()  # the namespaces in which it may remove a pod that still runs
    evicts: bool = False  # it may evict the pods of a node, which can be in any namespace
    connection: tuple[tuple[str, str], ...] = ()  # settings that select a cluster: ("KUBERNETES_CONTEXT", "prod")


def validate(document: Document) -> None:
    """Validate a file as Chaos Toolkit does, except that the user's modules are not imported, which would run them.

    A malformed file can raise any exception.
    """
    from chaoslib.experiment import ensure_experiment_is_valid

    inert = deepcopy(document)
    for part in _mappings(inert):
        module = part.get("module")
        if part.get("type") == "python" and module and module != TOOLKIT and not _is_chaosk8s(module):
            if "func" in part and importlib.util.find_spec(module.partition(".")[0]) is None:
                raise ValueError(f"Python module {module} was not found; install it, or add it to PYTHONPATH")
            # Chaos Toolkit imports the module of a Python provider to validate it, so disguise this one as HTTP.
            part.update(type="http", url="unused")
    ensure_experiment_is_valid(inert)


def activities(document: Document) -> Iterator[Activity]:
    """Yield each call that Chaos Toolkit makes for a valid file. A malformed file can raise any exception."""
    from chaoslib.configuration import load_configuration
    from chaoslib.control import get_controls
    from chaoslib.run import should_run_during_method

    variables: dict[str, Any] = {}
    configuration = load_configuration(document.get("configuration", {}))
    declared = set(configuration)  # the names of the file's variables and secrets
    for part in _mappings(document.get("secrets")):
        declared |= {part["key"]} if part.get("type") == "env" else set(part)

    is_continuous = should_run_during_method(hypothesis_strategy(document))

    def found(section: Section, step: Document) -> Activity:
        activity = msgspec.structs.replace(_activity(step, variables, declared), section=section)
        # A continuous hypothesis repeats its calls an unknown number of times, so their effect is unknown too.
        return msgspec.structs.replace(activity, function="") if is_continuous and section == "hypothesis" else activity

    for name, value in configuration.items():
        if is_probe(value):  # it sees only the variables above it
            yield found("configuration", {"name": name, **value})
        else:
            variables[name] = value
    for probe in _hypothesis(document) * 2:  # before and after the method
        yield found("hypothesis", dereference(document, probe))
        if is_probe(probe["tolerance"]):
            yield found("hypothesis", {**probe["tolerance"], "name": dereference(document, probe).get("name")})
    yield from (found("method", dereference(document, step)) for step in document["method"])
    yield from (found("rollbacks", dereference(document, step)) for step in document.get("rollbacks", []))
    # Chaos Toolkit calls the hooks in a control's module, and ignores the type and function that its provider names.
    for control in get_controls(document):
        yield found("controls", {**control, "provider": {**control["provider"], "type": "python", "func": ""}})


def hypothesis_strategy(document: Document) -> Any:
    """Return the `Strategy` that says when the file's hypothesis is evaluated. Raises `ValueError` if it is unknown."""
    from chaoslib.types import Strategy

    return Strategy.from_string((document.get("runtime") or {}).get("hypothesis", {}).get("strategy", "default"))


def connection(document: Document) -> list[tuple[str, str]]:
    """Return the file's secrets and variables that select a cluster, as names and values. The values are secret."""
    return list(_cluster_settings(list(_configuration_and_secrets(document))))


def reveal(document: Document, text: str) -> str:
    """Return `text` with the file's secrets filled in. Compare the result, and never show it."""
    from chaoslib import substitute

    return str(substitute(text, *_configuration_and_secrets(document))) if variable_names(text) else text


def _configuration_and_secrets(document: Document) -> tuple[dict[str, Any], dict[str, Any]]:
    from chaoslib.configuration import load_configuration
    from chaoslib.secret import load_secrets

    configuration = load_configuration(document.get("configuration", {}))
    return configuration, load_secrets(document.get("secrets", {}), configuration)


def is_namespace_name(text: str) -> bool:
    return bool(re.fullmatch(r"[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?", text))


def dereference(document: Document, step: Document) -> dict[str, Any]:
    """Return a copy of the activity that Chaos Toolkit runs for `step`. Raises `ValueError` for an unknown `ref`."""
    if reference := step.get("ref"):
        named = {activity.get("name"): activity for activity in (*document["method"], *_hypothesis(document))}
        if reference not in named:
            raise ValueError(f"ref {reference!r} names no activity of the method or the hypothesis")
        step = named[reference]
    return {key: deepcopy(value) for key, value in step.items() if key != "ref"}


def is_probe(value: object) -> bool:
    return isinstance(value, dict) and value.get("type") == "probe"


def variable_names(value: object) -> list[str]:
    """Return the names of the variables, written as `$name` or `${name}`, anywhere in `value`."""
    return Template(str(value)).get_identifiers()


def _hypothesis(document: Document) -> list[Document]:
    return list(document.get("steady-state-hypothesis", {}).get("probes", []))


def _activity(step: Document, variables: Document, declared: Set[str]) -> Activity:
    """`variables` has the values known before the run, and `declared` the names of all variables and secrets."""
    from chaoslib import substitute

    name = str(step.get("name"))
    provider = step["provider"]
    arguments = substitute(provider.get("arguments"), variables, {}) or {}
    if provider["type"] == "python":
        return _python(name, provider.get("module", ""), provider["func"], arguments, declared)
    if provider["type"] == "process":
        return _process(name, provider["path"], arguments, declared)
    if step.get("type") == "probe" and provider.get("method", "GET").upper() in ("GET", "HEAD"):
        return Activity(name=name, read_only=True)
    url = substitute(provider["url"], variables, {})
    namespaces = frozenset(commands.namespaces_in_paths(url))
    options = [arguments, dict(parse_qsl(url.partition("?")[2]))]
    return Activity(name=name, namespaces=namespaces, force_deletes_in=_force_deletions(options, namespaces))


def _python(name: str, module: str, function_name: str, arguments: Document, declared: Set[str]) -> Activity:
    """Only modules of chaostoolkit-kubernetes are imported. For other functions, the namespaces are guessed."""
    if module == TOOLKIT:  # it would take its cluster from the environment
        raise ValueError(f"{name} uses {TOOLKIT}, which is only for a file whose method is one built-in fault")
    settings = tuple(_cluster_settings(arguments))
    function = getattr(importlib.import_module(module), function_name, None) if _is_chaosk8s(module) else None
    # A module also exposes what it imports, so only the place of the definition says what a function is.
    if function is None or not _is_chaosk8s(function.__module__):
        namespaces = _plausible(_namespaces(arguments), declared)
        forced = _force_deletions(arguments, namespaces)
        return Activity(name=name, namespaces=namespaces, force_deletes_in=forced, connection=settings)
    if function.__module__.endswith(".probes"):
        return Activity(name=name, read_only=True, connection=settings)
    parameters = inspect.signature(function).parameters.values()
    arguments = {
        parameter.name: parameter.default for parameter in parameters if parameter.default is not parameter.empty
    } | dict(arguments)
    is_about_namespace = function.__module__ == "chaosk8s.namespace.actions"
    namespaces = _namespaces({"ns": arguments["name"]} if is_about_namespace else arguments)
    deletes_nodes = function.__name__ == "delete_nodes"  # Kubernetes then force-deletes their pods
    return Activity(
        name=name,
        action=function.__name__,
        function=function.__name__,
        arguments=arguments,
        namespaces=namespaces,
        evicts=function.__name__ == "drain_nodes",
        force_deletes_in=frozenset({ALL_NAMESPACES}) if deletes_nodes else _force_deletions(arguments, namespaces),
        connection=settings,
    )


def _force_deletions(arguments: object, namespaces: frozenset[str]) -> frozenset[str]:
    """Return where a call may force-delete pods with a grace period of zero: everywhere if `namespaces` is empty."""
    periods = (part.get(key) for part in _mappings(arguments) for key in _GRACE_PERIOD_ARGUMENTS)
    return frozenset(namespaces or {ALL_NAMESPACES}) if any(map(commands.may_be_zero, periods)) else frozenset()


def _namespaces(arguments: Document) -> frozenset[str]:
    """Return the namespaces that a call's arguments name, either as lists or as comma-separated text."""
    values = [arguments[key] for key in _NAMESPACE_ARGUMENTS if arguments.get(key) is not None]
    lists = [value if isinstance(value, list) else str(value).split(",") for value in values]
    return frozenset(str(name).strip() for names in lists for name in names)


def _plausible(namespaces: Iterable[str], declared: Set[str]) -> frozenset[str]:
    """Return the values that can name a namespace: valid names, `ALL_NAMESPACES`, and uses of `declared` variables."""
    return frozenset(
        name
        for name in namespaces
        if name == ALL_NAMESPACES or is_namespace_name(name) or not declared.isdisjoint(variable_names(name))
    )


def _process(name: str, path: str, arguments: Any, declared: Set[str]) -> Activity:
    """A program always needs the user's consent. What is found in its command line can only lead to a refusal."""
    if isinstance(arguments, dict):
        arguments = [word for pair in arguments.items() for word in pair]
    if isinstance(arguments, list):
        arguments = shlex.join(str(word) for word in arguments if word not in (None, ""))
    # Expand environment variables in the command line, with two exceptions. Names that the file declares are filled in
    # by Chaos Toolkit and may be secret. Those in `CLUSTER_OPTIONS` get other values when Evenkeel runs the file.
    environment = {key: os.environ[key] for key in os.environ.keys() - {*declared, *CLUSTER_OPTIONS}}
    settings = list(commands.settings(f"{path} {arguments}", environment))
    return Activity(
        name=name,
        namespaces=_plausible((value for key, value in settings if key == NAMESPACE), declared),
        force_deletes_in=frozenset(value for key, value in settings if key == FORCE_DELETION),
        evicts=any(key == EVICTION for key, _ in settings),
        connection=tuple((key, value) for key, value in settings if key in CLUSTER_OPTIONS),
    )


def _cluster_settings(value: object) -> Iterator[tuple[str, str]]:
    for part in _mappings(value):
        yield from ((key, str(part[key])) for key in CLUSTER_OPTIONS if part.get(key))


def _mappings(value: object) -> Iterator[dict[str, Any]]:
    if isinstance(value, dict):
        yield value
        value = list(value.values())
    if isinstance(value, list):
        for item in value:
            yield from _mappings(item)


def _is_chaosk8s(module: str) -> bool:
    return module.startswith("chaosk8s.")
