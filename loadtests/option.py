"""Declares the parameters of users and shapes as Locust command-line options and environment variables."""

from __future__ import annotations

from argparse import ArgumentParser

from locust import events


def option(flag: str, default: str | float | bool, description: str) -> None:
    """Add an option to Locust. `--per-user` can also be set as LOAD_PER_USER. A default of False makes it a flag."""

    @events.init_command_line_parser.add_listener
    def _add(parser: ArgumentParser) -> None:
        variable = f"LOAD_{flag.strip('-').replace('-', '_').upper()}"
        settings = {"action": "store_true"} if default is False else {"type": type(default), "default": default}
        parser.add_argument(flag, env_var=variable, help=f"{description} ({default})", **settings)
