"""Compares chart versions with version ranges, to choose among the charts on this machine.

Source: the documentation of Masterminds/semver, "Checking Version Constraints", which Helm, Flux and Argo CD use.
"""

from __future__ import annotations

import re

Order = tuple[tuple[int, ...], bool, tuple[tuple[int, int, str], ...]]
_VERSION = r"v?((?:\d{1,18}|[xX*])(?:\.(?:\d{1,18}|[xX*])){0,2})(?:-([0-9A-Za-z.-]{1,99}))?(?:\+[0-9A-Za-z.-]+)?"
_MAX_RANGE_LENGTH = 512
_COMPARISON = re.compile(rf"(!=|>=|=>|<=|=<|~>|[=><~^]?) ?{_VERSION}(?:[ ,]+|$)")


def order(version: str) -> Order | None:
    """Return the key that sorts versions by precedence, or None if the text is no version."""
    match = re.fullmatch(_VERSION, version)
    return _order(_numbers(match[1]), match[2]) if match else None


def satisfies(version: str, constraint: str) -> bool:
    """Return whether a version is in a range such as `>=1.2 <2`, `^1.2`, `1.x || 2.x`. An empty range means `*`."""
    if version == constraint:
        return True
    if len(constraint) > _MAX_RANGE_LENGTH:
        return False
    key = order(version)
    alternatives = " ".join(constraint.split()).split("||")
    return key is not None and any(_satisfies_all(key, text.strip() or "*") for text in alternatives)


def example(constraint: str) -> str:
    """Return a version that is in a range, or `0.0.0` if none is found next to the versions that it names.

    For each version in the range, it tries that version, a pre-release of it, a higher patch, and a very high version.
    """
    for match in re.finditer(_VERSION, constraint[:_MAX_RANGE_LENGTH]):
        lowest = ".".join(map(str, _order(_numbers(match[1]), None)[0]))
        for candidate in (lowest, f"{lowest}-{match[2] or 0}", f"{lowest}1", "9999.0.0"):
            if satisfies(candidate, constraint):
                return candidate
    return "0.0.0"


def _satisfies_all(key: Order, text: str) -> bool:
    """Return whether a version meets all comparisons in `text`. A pre-release needs a comparison that names one."""
    text = re.sub(r"^(\S+) - (\S+)", r">=\1 <=\2", text)
    # Anything that is left without the comparisons is invalid syntax.
    if _COMPARISON.sub("", text):
        return False
    comparisons = _COMPARISON.findall(text)
    is_release = key[1]
    if not is_release and not any(prerelease for _, _, prerelease in comparisons):
        return False
    return all(_compare(key, operator, _numbers(numbers), prerelease) for operator, numbers, prerelease in comparisons)


def _compare(key: Order, operator: str, numbers: list[int], prerelease: str) -> bool:
    """Return whether the version with the sort key `key` satisfies one comparison, such as `>=1.2` or `^1.2.3`.

    `numbers` and `prerelease` are the version in the comparison. Missing numbers are wildcards, so 1.2.7 equals `1.2`.
    `~` allows later versions with the same major and minor number. `^` allows later versions that keep the numbers up
    to and including the first one that is not zero.
    """
    bound = _order(numbers, prerelease)
    equal = key == bound if len(numbers) == 3 else key >= bound and _starts_with(key, numbers)
    if operator in ("~", "~>"):
        return key >= bound and _starts_with(key, numbers[:2])
    if operator == "^":
        fixed = next((index + 1 for index, number in enumerate(numbers) if number), len(numbers))
        return key >= bound and _starts_with(key, numbers[:fixed])
    if equal:
        return operator not in ("!=", "<", ">")
    direction = ">" if key > bound else "<"
    return operator == "!=" or direction in operator


def _starts_with(key: Order, numbers: list[int]) -> bool:
    return list(key[0][: len(numbers)]) == numbers


def _numbers(text: str) -> list[int]:
    """Return the numbers before the first wildcard."""
    return [int(number) for number in re.split(r"[xX*]", text)[0].split(".") if number]


def _order(numbers: list[int], prerelease: str | None) -> Order:
    parts = prerelease.split(".") if prerelease else []
    identifiers = tuple((0, int(part), "") if part.isdigit() else (1, 0, part) for part in parts)
    return (*numbers, 0, 0, 0)[:3], not prerelease, identifiers
