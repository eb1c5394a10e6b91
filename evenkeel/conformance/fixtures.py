"""Loads the pytest fixtures in the content folder `fixtures`, from a checkout or from a wheel."""

from __future__ import annotations

import pytest

from evenkeel.audit.suites import import_suite
from evenkeel.base.installation import content

FILES = [content.folder("fixtures") / f"{name}.py" for name in ("application", "autoscaler", "cluster", "prometheus")]


def load(manager: pytest.PytestPluginManager) -> None:
    """Register the files as plugins, unless that was done."""
    for module in map(import_suite, FILES):
        if not manager.is_registered(module):
            manager.register(module)


def names() -> set[str]:
    fixture = type(pytest.fixture(names))  # pytest does not export this class
    return {name for file in FILES for name, value in vars(import_suite(file)).items() if type(value) is fixture}
