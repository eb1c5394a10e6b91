"""The built-in suites: their paths, and how their files are imported."""

from __future__ import annotations

import importlib.util
import sys
from pathlib import Path
from types import ModuleType

from evenkeel.installation import content

FOLDER = content.folder("suites")
AUDITS = ("system", "application", "access", "lifecycle")
"""Suites that only read."""
MEASURED = ("recovery", "elasticity")
"""Suites that run experiments and load tests."""


def imported(file: Path) -> ModuleType:
    """The module of a suite's file, under a name that no user's project has."""
    name = ".".join(("evenkeel_suites", *file.relative_to(FOLDER).with_suffix("").parts))
    if name in sys.modules:
        return sys.modules[name]
    spec = importlib.util.spec_from_file_location(name, file)
    assert spec is not None
    assert spec.loader is not None
    module = importlib.util.module_from_spec(spec)
    sys.modules[name] = module  # dataclasses look their module up
    try:
        spec.loader.exec_module(module)
    except BaseException:
        del sys.modules[name]
        raise
    return module
