"""Registers Evenkeel's options in pytest, so that they don't collide with those of the project or of other plugins.

Each option is registered only under its full name, `--evenkeel-NAME`, so the project or a plugin is free to add
`--NAME`. If neither does, `--NAME` is accepted as a short form of Evenkeel's option.
"""

from __future__ import annotations

import os
from argparse import Namespace
from collections.abc import Container, Sequence
from typing import Any

import pytest

from evenkeel.audit.options import OPTIONS

_PREFIX = "--evenkeel-"


def short_flag(name: str) -> str:
    """Return `--NAME` for a key of `OPTIONS`."""
    return f"--{name.replace('_', '-')}"


def full_flag(name: str) -> str:
    """Return `--evenkeel-NAME` for a key of `OPTIONS`."""
    return f"{_PREFIX}{name.replace('_', '-')}"


_FULL_FLAGS = {short_flag(name): full_flag(name) for name in OPTIONS}


def with_full_flags(arguments: Sequence[str], taken: Container[str] = ()) -> list[str]:
    """Return the arguments with the full name for each short name of an option, except for those in `taken`."""
    return [
        (flag if flag in taken else _FULL_FLAGS.get(flag, flag)) + equals + value
        for flag, equals, value in (argument.partition("=") for argument in arguments)
    ]


def add_options(parser: pytest.Parser) -> None:
    """Register the options, unless another of Evenkeel's plugins has."""
    group = parser.getgroup("evenkeel-options", "Evenkeel (--evenkeel-NAME is also --NAME, unless that name is taken)")
    if group.options:
        return
    for name, option in OPTIONS.items():
        arguments: dict[str, Any] = {"default": option.default, "help": option.help}
        if option.default is False:
            arguments["action"] = "store_true"
        elif isinstance(option.default, list):
            arguments |= {"action": "append", "metavar": option.metavar}
        else:
            arguments |= {"type": type(option.default), "metavar": option.metavar, "choices": option.choices}
        group.addoption(full_flag(name), **arguments)
    _accept_short_flags(parser)


def _accept_short_flags(parser: pytest.Parser) -> None:
    """Wrap `parser.parse` so that it reads `--NAME` as `--evenkeel-NAME`, unless somebody else has defined `--NAME`.

    No pytest hook runs between loading the last conftest file and parsing, for a plugin that such a file loads. The
    wrapper also records all flags as typed (`evenkeel_given`), and the short ones that it took (`evenkeel_borrowed`).
    """
    parse = parser.parse

    def parse_with_short_flags(args: Sequence[str | os.PathLike[str]], namespace: Namespace | None = None) -> Namespace:
        arguments = parser.optparser._read_args_from_files([os.fspath(argument) for argument in args])
        taken = _foreign_destinations(parser)
        parsed = parse(with_full_flags(arguments, taken), namespace)
        parsed.evenkeel_given = [argument.partition("=")[0] for argument in arguments if argument.startswith("-")]
        parsed.evenkeel_borrowed = [flag for flag in parsed.evenkeel_given if flag in _FULL_FLAGS and flag not in taken]
        return parsed

    parser.parse = parse_with_short_flags  # type: ignore[method-assign]


def _foreign_destinations(parser: pytest.Parser) -> dict[str, str]:
    actions = parser.optparser._actions
    return {flag: action.dest for action in actions for flag in action.option_strings if not flag.startswith(_PREFIX)}


def foreign_options(config: pytest.Config) -> dict[str, object]:
    """Return the values of the options of pytest, the project and other plugins, by flag."""
    return {flag: getattr(config.option, dest, None) for flag, dest in _foreign_destinations(config._parser).items()}


def ini_defaults(config: pytest.Config) -> dict[str, object]:
    """Return the defaults of all options of pytest's configuration file, by name."""
    return {name: default for name, (_, _, default) in config._parser._inidict.items()}


def is_given(config: pytest.Config, flag: str) -> bool:
    """Return whether exactly this flag is on the command line, in `addopts` or in $PYTEST_ADDOPTS."""
    return flag in config.getoption("evenkeel_given", default=())


def usable_flag(config: pytest.Config, name: str) -> str:
    """Return the shortest flag that means Evenkeel's option `name` in this project."""
    return full_flag(name) if short_flag(name) in foreign_options(config) else short_flag(name)


def is_set(config: pytest.Config, name: str) -> bool:
    """Return whether Evenkeel's option `name` was given, under either of its names."""
    return is_given(config, full_flag(name)) or is_given(config, usable_flag(config, name))


def check_short_flags(config: pytest.Config) -> None:
    """Raise `pytest.UsageError` if a flag was read as Evenkeel's, and a conftest file has defined it since."""
    for flag in config.getoption("evenkeel_borrowed", default=()):
        if flag in foreign_options(config):
            raise pytest.UsageError(
                f"{flag} is ambiguous: a conftest.py defines it too, but was loaded too late to receive it. "
                f"For that option, give pytest the file's directory; for Evenkeel's, write {_FULL_FLAGS[flag]}"
            )
