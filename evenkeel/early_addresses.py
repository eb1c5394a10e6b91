"""Exports the policy's `addresses` as environment variables before pytest imports any conftest.py.

This can't wait for a fixture, because a conftest.py may read the variables while it is being imported.
"""

from __future__ import annotations

from argparse import ArgumentError, ArgumentParser
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

import pytest

EXPORTED_KEY: pytest.StashKey[bool] = pytest.StashKey()


def export_for_arguments(config: pytest.Config, arguments: Sequence[str]) -> None:
    """Call `export` if the arguments allow disruption. pytest itself can't parse them yet."""
    parser = ArgumentParser(add_help=False, allow_abbrev=False, exit_on_error=False)
    parser.add_argument("--allow-disruption", "--evenkeel-allow-disruption", action="store_true")
    parser.add_argument("--policy")
    parser.add_argument("--evenkeel-policy")
    parser.add_argument("--evenkeel", action="store_true")
    with suppress(ArgumentError):
        options, _ = parser.parse_known_args(arguments)
        if options.allow_disruption:
            from evenkeel.base.profile import policy_file

            of_night = policy_file.in_working_directory() if options.evenkeel else ""
            export(config, options.evenkeel_policy or options.policy or of_night)


def export(config: pytest.Config, policy: str | None) -> None:
    """Set the variables of a policy that the user has named. An invalid one is reported when the cluster is chosen."""
    if not policy:
        return
    from evenkeel.base import profile
    from evenkeel.chaos.clients.addresses import variables

    with suppress(profile.ProfileError):
        templates = profile.load(policy=Path(policy)).addresses
        variables.export(templates)
        config.stash[EXPORTED_KEY] = bool(templates)
