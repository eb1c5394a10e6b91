"""The options that several commands have: alone, or in groups that are passed on as a whole."""

from __future__ import annotations

from collections.abc import Callable
from functools import wraps
from inspect import Parameter, Signature, signature
from pathlib import Path
from typing import Annotated, Any

import typer

from evenkeel import clusters
from evenkeel.audit.options import OPTIONS
from evenkeel.cli.answers import refuse

Command = Callable[..., None]
Group = dict[str, tuple[Any, Any]]
"""Options by name: what they are, and their defaults."""


def one_of(*words: str) -> Callable[[typer.CallbackParam, str], str]:
    """The callback of an option that takes only these words."""

    def checked(option: typer.CallbackParam, word: str) -> str:
        if word and word not in words:
            refuse(f"{option.opts[0]} {word}: choose {', '.join(words[:-1])} or {words[-1]}")
        return word

    return checked


def given(**options: object) -> list[str]:
    """Those of these options that were given, as the suites and other commands take them."""
    arguments = []
    for name, value in options.items():
        option = f"--{name.replace('_', '-')}"
        if value is True:
            arguments.append(option)
        elif value:
            arguments += [f"{option}={each}" for each in (value if isinstance(value, list) else [value])]
    return arguments


def having(group: Group, name: str, made: Callable[..., Any] = given) -> Callable[[Command], Command]:
    """For a command that has these options beside its own. It gets what is `made` of them, by this name."""

    def decorated(command: Command) -> Command:
        @wraps(command)
        def called(**values: Any) -> None:
            command(**{name: made(**{option: values.pop(option) for option in group})}, **values)

        own = [each for each in signature(command, eval_str=True).parameters.values() if each.name != name]
        every = [each.replace(kind=Parameter.KEYWORD_ONLY) for each in own]
        every += [
            Parameter(option, Parameter.KEYWORD_ONLY, default=default, annotation=kind)
            for option, (kind, default) in group.items()
        ]
        called.__signature__ = Signature(every)  # type: ignore[attr-defined]
        return called

    return decorated


def described(name: str, *names: str, **more: Any) -> Any:
    """An option of the suites, as a command has it."""
    about = OPTIONS[name]
    how: dict[str, Any] = {"help": about.help, "metavar": about.metavar}
    if about.choices:
        how |= {"metavar": "|".join(about.choices), "callback": one_of(*about.choices)}
    if about.default is False and not names:
        names = (f"--{name.replace('_', '-')}",)  # else there would be a --no-… too
    return typer.Option(*names, **how | more)


def group(*names: str, **more: Any) -> Group:
    """Options of the suites that are passed on as they were given."""
    kinds: dict[str, Any] = {name: type(OPTIONS[name].default) for name in names}
    kinds = {name: list[str] if kind is list else kind for name, kind in kinds.items()}
    return {name: (Annotated[kind, described(name, **more)], OPTIONS[name].default) for name, kind in kinds.items()}


Cluster = Annotated[str, described("cluster", metavar="NAME", callback=one_of(*clusters.names()))]
Kubeconfig = Annotated[Path | None, described("kubeconfig")]
Context = Annotated[str, described("context")]
Namespace = Annotated[str, described("namespace", "--namespace", "-n")]
Profile = Annotated[str, described("profile")]
Waivers = Annotated[Path | None, described("waivers")]
Controls = Annotated[str, described("controls")]
Strict = Annotated[bool, described("strict_verdicts", "--strict")]
AllowDisruption = Annotated[bool, described("allow_disruption")]
App = Annotated[str, described("app")]
REFERENCE = str(OPTIONS["app"].default)
RunDir = Annotated[Path | None, described("run_dir")]
Output = Annotated[str, typer.Option("--output", "-o", help="text or json.", callback=one_of("text", "json"))]
Recordings = Annotated[Path | None, typer.Option(metavar="DIR", help="Directory for the recorded measurements.")]
Suites = Annotated[
    list[Path] | None,
    typer.Option(metavar="DIR", exists=True, help="A directory with controls of your own; may be repeated."),
]
Json = Annotated[bool, typer.Option("--json", help="Print JSON.")]
Runs = Annotated[
    Path | None, typer.Option(metavar="DIR", help="Directory of the runs; default: $EVENKEEL_RUNS or reports/runs.")
]


def option(kind: Any, default: object, help: str, *names: str, **more: Any) -> tuple[Any, Any]:  # noqa: A002 - as Typer has it
    return Annotated[kind, typer.Option(*names, help=help, **more)], default


APP = group("app")
JUDGING: Group = {
    **group("profile", "waivers", "controls"),
    "strict_verdicts": (Strict, False),
    **group("since", "approved_by"),
}
"""By what the suites judge, and what the report says of that."""
WATCHING: Group = {
    **group("app_url"),
    "app_header": (Annotated[list[str], described("app_header")], []),
    **group("app_ca", "app_expect"),
    **group("app_rate", min=2, max=100),
    **group("prometheus_url", "grafana_url"),
    **group("data", envvar="EVENKEEL_DATA"),
    **group("allow_disruption", "accept_outage"),
    **group("stop_after_outage", min=0),
    **group("stop_on_query", "stop_on_alert"),
}
"""Whether something may be broken, and what is watched meanwhile."""
