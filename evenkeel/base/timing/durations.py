"""Parses durations as Go spells them, for options, the policy and Kubernetes' objects.

Source: Go's documentation of `time.ParseDuration`. Negative durations are invalid here.
"""

from __future__ import annotations

import re

_UNITS_S = {"ns": 1e-9, "us": 1e-6, "\u00b5s": 1e-6, "\u03bcs": 1e-6, "ms": 1e-3, "s": 1.0, "m": 60.0, "h": 3600.0}
_NUMBER = r"[0-9]+(?:\.[0-9]*)?|\.[0-9]+"
_PART = f"({_NUMBER})({'|'.join(_UNITS_S)})"
PATTERN = rf"^\+?(?:0|(?:{_PART})+)$"


def duration_s(text: str) -> float | None:
    """Return the seconds of a duration such as `1m30s` or `500ms`, or None if it is invalid."""
    if not re.fullmatch(PATTERN, text):
        return None
    return sum((float(number) * _UNITS_S[unit] for number, unit in re.findall(_PART, text)), 0.0)


def parse_duration(text: str, *, needs_unit: bool = True) -> float:
    """Return the seconds of a duration that the user typed. Unless it `needs_unit`, a plain number means seconds.

    Raises:
        ValueError: `text` has another format.
    """
    seconds = duration_s(f"{text}s" if not needs_unit and re.fullmatch(_NUMBER, text) else text)
    if seconds is None:
        raise ValueError(f"{text!r}: write a duration with its unit, such as 90s, 500ms or 1h30m")
    return seconds
