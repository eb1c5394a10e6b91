"""A command, pytest and the environment give an experiment the same settings."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from evenkeel.audit.options import OPTIONS
from evenkeel.chaos.context.settings import Settings, from_environment, from_options, option_names


def test_the_environment_and_the_options_give_the_same_settings() -> None:
    environment = {"EVENKEEL_CONTEXT": "prod", "EVENKEEL_RUN_DIR": "out", "EVENKEEL_DATA": "redis://db"}
    settings = from_options({"context": "prod", "run_dir": Path("out"), "data": "redis://db", "kubeconfig": None})
    assert replace(from_environment(environment), edges=(), stop_on_query=(), stop_on_alert=()) == settings
    assert (settings.run_directory, settings.data_url) == (str(Path.cwd() / "out"), "redis://db")


def test_only_naming_a_context_counts_as_naming_it() -> None:
    assert from_options({"context": "prod"}).context_named_by_user
    assert not from_options({"context": "", "context_named_by_user": True}).context_named_by_user
    assert not from_environment({"EVENKEEL_CONTEXT_NAMED_BY_USER": "yes"}).context_named_by_user


def test_the_defaults_of_pytest_are_those_of_the_settings() -> None:
    settings = from_options({name: OPTIONS[name].default for name in option_names() & OPTIONS.keys()})
    assert replace(settings, cluster="kubeconfig", stop_on_query=(), stop_on_alert=()) == Settings()


def test_an_unknown_option_is_refused() -> None:
    with pytest.raises(ValueError, match="allow_disruptions"):
        from_options({"allow_disruptions": True})
