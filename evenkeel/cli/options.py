"""Options that several commands share, individually or in groups that are passed on together."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import wraps
from inspect import Parameter, Signature, signature
from pathlib import Path
from typing import Annotated, Any

import typer

from evenkeel.audit.options import LOCUST_OPTIONS, OPTIONS
from evenkeel.base.timing.durations import parse_duration
from evenkeel.cli.output import exit_with_error
from evenkeel.kube import clusters

Command = Callable[..., None]
OptionGroup = dict[str, tuple[Any, Any]]
"""A set of options, as (annotated type, default) by parameter name."""


def one_of(*choices: str) -> Callable[[typer.CallbackParam, str], str]:
    """Return an option callback that accepts only the given values."""

    def validate(option: typer.CallbackParam, value: str) -> str:
        if value and value not in choices:
            exit_with_error(f"{option.opts[0]} {value}: choose {', '.join(choices[:-1])} or {choices[-1]}")
        return value

    return validate


def seconds(value: str | float) -> float:
    """Parse an option that is a duration or a number of seconds. Typer passes the default through this too."""
    return parse_duration(value, needs_unit=False) if isinstance(value, str) else value


def to_arguments(**options: object) -> list[str]:
    """Convert keyword options to command-line arguments. Empty and false values are omitted."""
    arguments = []
    for name, value in options.items():
        option = f"--{name.replace('_', '-')}"
        if value is True:
            arguments.append(option)
        elif value:
            arguments += [f"{option}={item}" for item in (value if isinstance(value, list) else [value])]
    return arguments


def set_parameters(command: Command, parameters: list[Parameter]) -> None:
    """Make Typer see these parameters. It reads both the signature and the annotations."""
    command.__signature__ = Signature(parameters)  # type: ignore[attr-defined]
    command.__annotations__ = {parameter.name: parameter.annotation for parameter in parameters}


def with_options(
    group: OptionGroup, name: str, convert: Callable[..., Any] = to_arguments
) -> Callable[[Command], Command]:
    """Return a decorator that adds the options of `group` to a command.

    The command receives `convert(**values)` of these options in its parameter `name`.
    """

    def decorate(command: Command) -> Command:
        @wraps(command)
        def wrapper(**values: Any) -> None:
            command(**{name: convert(**{option: values.pop(option) for option in group})}, **values)

        own_parameters = [
            parameter for parameter in signature(command, eval_str=True).parameters.values() if parameter.name != name
        ]
        parameters = [parameter.replace(kind=Parameter.KEYWORD_ONLY) for parameter in own_parameters]
        parameters += [
            Parameter(option, Parameter.KEYWORD_ONLY, default=default, annotation=kind)
            for option, (kind, default) in group.items()
        ]
        set_parameters(wrapper, parameters)
        return wrapper

    return decorate


def output_option(*formats: str, help: str = "") -> Any:  # noqa: A002 - Typer's name
    """Return the option `--output` for these formats."""
    return typer.Option(
        "--output",
        "-o",
        metavar="FORMAT",
        help=help or f"{', '.join(formats[:-1])} or {formats[-1]}.",
        callback=one_of(*formats),
        autocompletion=lambda: list(formats),
    )


def split_list(values: Iterable[str], option: str) -> list[str]:
    """Return the items of a repeatable option whose values are separated by commas. Exit with an error for none."""
    items = [item.strip() for value in values for item in value.split(",") if item.strip()]
    if not items:
        exit_with_error(f"{option} is empty; give it at least one name")
    return items


def suite_option(name: str, *names: str, **overrides: Any) -> Any:
    """Return the Typer option for the suite option `name`. `names` and `overrides` are passed to Typer."""
    definition = OPTIONS[name]
    settings: dict[str, Any] = {"help": definition.help, "metavar": definition.metavar}
    if definition.choices:
        settings |= {"metavar": "|".join(definition.choices), "callback": one_of(*definition.choices)}
    if definition.default is False and not names:
        names = (f"--{name.replace('_', '-')}",)  # prevents Typer from adding --no-…
    return typer.Option(*names, **settings | overrides)


def suite_options(*names: str, **overrides: Any) -> OptionGroup:
    """Return the Typer options for these options of the pytest suites. Each gets the type of its default value."""
    kinds: dict[str, Any] = {name: type(OPTIONS[name].default) for name in names}
    kinds = {name: list[str] if kind is list else kind for name, kind in kinds.items()}
    return {
        name: (Annotated[kind, suite_option(name, **overrides)], OPTIONS[name].default) for name, kind in kinds.items()
    }


Cluster = Annotated[str, suite_option("cluster", metavar="NAME", callback=one_of(*clusters.names()))]
Kubeconfig = Annotated[Path | None, suite_option("kubeconfig")]
Context = Annotated[str, suite_option("context")]
Namespace = Annotated[str, suite_option("namespace", "--namespace", "-n")]
Owners = Annotated[list[str] | None, suite_option("owner", "--owner")]
Profile = Annotated[str, suite_option("profile")]
Policy = Annotated[str, suite_option("policy")]
Controls = Annotated[str, suite_option("controls")]
Strict = Annotated[bool, suite_option("strict_verdicts", "--strict")]
AllowDisruption = Annotated[bool, suite_option("allow_disruption")]
App = Annotated[str, suite_option("app")]
REFERENCE_APP = str(OPTIONS["app"].default)
ShowAll = Annotated[bool, typer.Option("--all", help="Print every environment, service and finding, not a summary.")]
RunDir = Annotated[Path | None, suite_option("run_dir")]
Output = Annotated[str, output_option("text", "json")]
Suites = Annotated[
    list[Path] | None,
    typer.Option(
        "--suites", metavar="DIR", exists=True, help="Directory with your controls or tests; may be repeated."
    ),
]
Scenarios = Annotated[
    list[str] | None,
    typer.Option(
        "--scenario",
        metavar="NAME[,NAME…]",
        help="Only these scenarios of the failure matrix, such as pod,node,drain, in a plan or a rehearsal.",
    ),
]


def option(kind: Any, default: object, help: str, *names: str, **overrides: Any) -> tuple[Any, Any]:  # noqa: A002 - Typer's name
    """Return the entry for one option in an `OptionGroup`."""
    return Annotated[kind, typer.Option(*names, help=help, **overrides)], default


APP = suite_options("app")
LOCUST = suite_options(*LOCUST_OPTIONS, show_default=False)
EVALUATION_OPTIONS: OptionGroup = {
    **suite_options("policy", "profile", "dependencies", "controls"),
    "strict_verdicts": (Strict, False),
    **suite_options("since", "approved_by"),
}
"""The options that configure the evaluation and the report's provenance."""
OBSERVATION_OPTIONS: OptionGroup = {
    **suite_options("app_url"),
    "app_header": (Annotated[list[str], suite_option("app_header")], []),
    **suite_options("app_ca", "app_expect"),
    **suite_options("app_rate", min=2, max=100),
    **LOCUST,
    **suite_options("prometheus_url", "grafana_url"),
    **suite_options("data", envvar="EVENKEEL_DATA"),
    **suite_options("allow_disruption", "accept_outage"),
    **suite_options("stop_after_outage"),
    **suite_options("stop_on_query", "stop_on_alert"),
}
"""The options that permit disruption and configure what is observed during a fault."""
