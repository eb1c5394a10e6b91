"""Records whether a registry has an image. A snapshot stores these answers, so that the model needs no network."""

from __future__ import annotations

import re
from enum import Enum, auto
from typing import NamedTuple


class Availability(Enum):
    """Whether an image can be pulled. "Not allowed" and "not reachable" are `UNKNOWN`."""

    AVAILABLE = auto()
    GONE = auto()
    UNKNOWN = auto()


class ImageAnswer(NamedTuple):
    """The availability of an image. `reason` is a clause that quotes nothing from the registry's response."""

    availability: Availability
    reason: str = ""

    def describe(self, image: str) -> str:
        """Return a clause that says why the image is gone, or why that is unknown."""
        state = "is gone" if self.availability is Availability.GONE else "may not be pullable"
        without_login = re.sub(r"^.*@(?!sha\d+:)", "", image)
        return f"image {without_login} {state} ({self.reason})"
