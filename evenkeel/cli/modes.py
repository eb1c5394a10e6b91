"""Joins several functions into one command, whose options select the function that runs."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from inspect import Parameter, signature
from typing import Any, NamedTuple

import typer

from evenkeel.cli.options import Command, set_parameters
from evenkeel.cli.output import exit_with_error


class Mode(NamedTuple):
    """Another function of a command, which runs if one of the parameters named in `selectors` is given.

    `formats` are the values of `--output` that it supports, if it has that option.
    """

    function: Command
    selectors: Collection[str]
    formats: Sequence[str] = ("text", "json")


def with_modes(*modes: Mode) -> Callable[[Command], Command]:
    """Return a decorator that adds the options of `modes` to a command, and runs the first mode that they select.

    Without a selector, the decorated function runs. An option that the running function does not take ends the command
    with an error, so that none, such as `--dry-run`, is ever ignored. Parameters with the same name are one option.
    """

    def decorate(default: Command) -> Command:
        def command(invocation: typer.Context, **values: Any) -> None:
            options = {option.name or "": _word_in_help(option) for option in invocation.command.params}
            given = [
                name for name in options if getattr(invocation.get_parameter_source(name), "name", "") == "COMMANDLINE"
            ]
            function = _choose(default, modes, options, given, values.get("output", "text"))
            function(**{name: values[name] for name in _parameters(function)})

        parameters = {"invocation": Parameter("invocation", Parameter.KEYWORD_ONLY, annotation=typer.Context)}
        for function in (default, *(mode.function for mode in modes)):
            for name, parameter in _parameters(function).items():
                parameters.setdefault(name, parameter.replace(kind=Parameter.KEYWORD_ONLY))
        set_parameters(command, list(parameters.values()))
        command.__name__, command.__doc__ = default.__name__, default.__doc__
        return command

    return decorate


def _parameters(function: Command) -> dict[str, Parameter]:
    return dict(signature(function, eval_str=True).parameters)


def _word_in_help(parameter: Any) -> str:
    return str(parameter.opts[0] if parameter.param_type_name == "option" else parameter.metavar).strip("[].")


def _choose(
    default: Command, modes: Sequence[Mode], words: Mapping[str, str], given: Sequence[str], output: str
) -> Command:
    """Return the function that the `given` parameters select, or end the command if it does not take them all.

    `given` names the parameters on the command line. The first mode with one of them among its selectors is chosen, or
    else `default`. `words` has each parameter as the user writes it, such as `--dry-run`, for error messages.
    """
    for mode in modes:
        if selector := next((words[name] for name in given if name in mode.selectors), ""):
            if unsupported := next((name for name in given if name not in _parameters(mode.function)), ""):
                exit_with_error(f"{words[unsupported]} does not apply to {selector}; leave one of them out")
            if output not in mode.formats:
                exit_with_error(f"--output {output}: with {selector}, choose {' or '.join(mode.formats)}")
            return mode.function
    if unsupported := next((name for name in given if name not in _parameters(default)), ""):
        selectors = {name for mode in modes if unsupported in _parameters(mode.function) for name in mode.selectors}
        exit_with_error(
            f"{words[unsupported]} needs {' or '.join(word for name, word in words.items() if name in selectors)}"
        )
    return default
