"""Looks up the traits of a program, such as being a stateless proxy, by the name of its image.

The patterns and their test cases are in `traits.yaml`.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from enum import StrEnum, auto
from pathlib import Path

import msgspec

from evenkeel.base.inputs import bounded_yaml
from evenkeel.model.software.product import ImageSet


class Trait(StrEnum):
    """A behaviour that programs have by default."""

    SINGLE_INSTANCE = auto()
    LOCAL_SESSIONS = auto()
    INDEPENDENT_COPIES = auto()
    STATELESS_PROXY = auto()
    SIDECAR_PROXY = auto()
    STORES_NOTHING = auto()
    DETECTS_TLS = auto()
    HAS_ROUTERS = auto()
    UNSEALS = auto()
    REPLAYS_LOG = auto()
    ISSUES_TOKENS = auto()


TRAITS: Mapping[Trait, ImageSet] = msgspec.convert(
    bounded_yaml.load_file(Path(__file__).with_suffix(".yaml")), dict[Trait, ImageSet]
)
_PATTERNS = {trait: re.compile("|".join(patterns.images)) for trait, patterns in TRAITS.items()}


def has_trait(image: str, trait: Trait) -> bool:
    """Return whether the program in the image of this short name has the trait."""
    return _PATTERNS[trait].fullmatch(image) is not None
