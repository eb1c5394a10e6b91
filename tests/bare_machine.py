"""What a unit test sees: a machine on which Evenkeel has fetched nothing, and can fetch nothing."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path

import pytest

from evenkeel.artifacts import conda, products, renderers

_PRODUCTS = (*products.PRODUCTS, products.KWOK, products.KARPENTER)
HIDDEN_PROGRAMS = frozenset(
    {
        *renderers.PACKAGES,
        renderers.HELMFILE.name,
        *(
            each.name
            for product in (*products.PRODUCTS, products.KWOK, products.KARPENTER)
            for each in product.binaries
        ),
        "go",
        *conda._CLIENTS,
    }
)
_PHASE_MARKERS = ("integration", "timed", "lab", "nightly", "kind")
_scratch = tempfile.TemporaryDirectory(prefix="evenkeel-unit-tests-")


def is_unit_test(item: pytest.Item) -> bool:
    return not any(map(item.get_closest_marker, _PHASE_MARKERS))


@contextmanager
def bare_machine() -> Iterator[None]:
    """Provide an empty cache, and a PATH without `HIDDEN_PROGRAMS`."""
    with tempfile.TemporaryDirectory(dir=_scratch.name) as empty, pytest.MonkeyPatch.context() as patch:
        patch.setenv("EVENKEEL_UNIT_TESTS", "1")
        patch.setenv("EVENKEEL_CACHE", empty)
        patch.setenv("PATH", os.pathsep.join(map(_without_hidden_programs, os.get_exec_path())))
        yield


@cache
def _without_hidden_programs(directory: str) -> str:
    """Return the directory, or if it has a hidden program, another one with links to its other programs."""
    if not any(os.path.lexists(Path(directory, name)) for name in HIDDEN_PROGRAMS):
        return directory
    links = tempfile.mkdtemp(dir=_scratch.name)
    for program in Path(directory).absolute().iterdir():
        if program.name not in HIDDEN_PROGRAMS:
            Path(links, program.name).symlink_to(program)
    return links
