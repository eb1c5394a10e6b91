"""The built-in suites: their paths, and how their files and those of their fixtures are imported."""

from __future__ import annotations

import importlib.util
import sys
from pathlib import Path
from types import ModuleType

from evenkeel.base.installation import content

SUITES_DIR = content.folder("suites")
READ_ONLY_SUITES = ("system", "application", "access", "lifecycle")
"""Suites that only read."""
DISRUPTIVE_SUITES = ("recovery", "elasticity")
"""Suites that run experiments and load tests."""
NIGHT_SUITES = ("elasticity", "night")
"""Suites that a night runs in their place."""


def import_suite(file: Path) -> ModuleType:
    """Import a file of a content folder under a module name that cannot collide with the user's project."""
    name = "evenkeel_" + ".".join(file.relative_to(content.ROOT).with_suffix("").parts)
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
