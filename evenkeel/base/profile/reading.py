"""Loads a built-in profile, with the user's policy on top of it. All errors of a file are reported together."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from functools import cache
from pathlib import Path
from typing import Any

import msgspec
import yaml
from msgspec.structs import replace

from evenkeel.base.inputs import bounded_yaml
from evenkeel.base.installation import content
from evenkeel.base.profile import numbers
from evenkeel.base.profile.fields import Profile, Source
from evenkeel.base.profile.key_errors import find_errors
from evenkeel.base.profile.section import ProfileError, Section
from evenkeel.base.wording import did_you_mean, join_truncated, one_line

BUILT_IN_DIR = content.folder("fixtures") / "profiles"
DEFAULT_PROFILE = "kubeadm"
MAX_ERRORS = 10


def built_in_names() -> list[str]:
    """Return the names of the built-in profiles, sorted."""
    return sorted(path.stem for path in BUILT_IN_DIR.glob("*.yaml"))


def load(name: str = "", policy: Path | None = None, *, detected: str = DEFAULT_PROFILE) -> Profile:
    """Return a built-in profile with the keys of the file `policy` in place of its own.

    The built-in profile is `name`, else the one that the policy `extends`, else `detected`.

    Raises:
        ProfileError: There is no such profile, or the policy is unreadable or invalid.
    """
    if name and name not in built_in_names():
        raise ProfileError(
            f"unknown profile {name!r}{did_you_mean(name, built_in_names())}; a file is named with --policy"
        )
    if policy is None:
        return from_dict(_built_in_values(name or detected))
    own, source = read_file(policy, Profile)
    if own.get("extends") not in (None, *built_in_names()):
        suggestion = did_you_mean(own["extends"], built_in_names())
        raise ProfileError(f"{source.place('extends')}: extends unknown profile {own['extends']!r}{suggestion}")
    name = name or own.get("extends") or detected
    try:
        profile = from_dict(_merge(_built_in_values(name), own | {"extends": name}))
    except msgspec.ValidationError as error:
        raise ProfileError(f"{policy}: {error}") from error
    return _with_source(profile, policy, source)


def from_dict(values: Mapping[str, Any]) -> Profile:
    """Return the profile for plain data in the format of a policy, without resolving `extends`.

    Raises:
        msgspec.ValidationError: A key is unknown, or a value is invalid.
    """
    return msgspec.convert(values, Profile, strict=False)


def parse(text: str) -> Any:
    """Return the values in the text of a policy or a baseline. It raises like `bounded_yaml.load`."""
    return bounded_yaml.load(text, numbers.reinterpret)


def read_file(path: Path, schema: type[Section]) -> tuple[dict[str, Any], Source]:
    """Return the values of a YAML file, which are valid for `schema`, and their lines. An empty file has none.

    Raises:
        ProfileError: The file is unreadable or invalid.
    """
    try:
        text = bounded_yaml.read_file(path)
        values = parse(text)
    except OSError as error:
        raise ProfileError(f"{path}: {error.strerror or error}; check the path of the file") from error
    except yaml.YAMLError as error:
        raise ProfileError(bounded_yaml.format_error(path, error)) from error
    except ValueError as error:
        raise ProfileError(f"{path}: a date or a number is invalid: {one_line(str(error))}") from error
    if not isinstance(values, dict | None):
        raise ProfileError(f"{path}: expected keys and values, such as `owner_label: team`")
    source = Source(file=str(path), lines=bounded_yaml.key_lines(text))
    if errors := [f"{source.place(key)}: {message}" for key, message in find_errors(schema, values or {})]:
        raise ProfileError(one_line(join_truncated(errors, MAX_ERRORS, "; ")))
    return values or {}, source


def _with_source(profile: Profile, policy: Path, source: Source) -> Profile:
    """Return the profile with the lines of its waivers, and with its paths relative to the working directory."""
    baseline = Path(profile.baseline)
    if baseline.is_absolute() or ".." in baseline.parts:
        raise ProfileError(f"{source.place('baseline')}: the baseline must be in or below the policy's directory")
    waivers = tuple(
        replace(waiver, file=source.file, line=source.line(f"waivers.{index}"), number=index + 1)
        for index, waiver in enumerate(profile.waivers)
    )
    locustfile = profile.traffic.locustfile and str(policy.parent / profile.traffic.locustfile)
    return replace(
        profile,
        source=source,
        waivers=waivers,
        baseline=profile.baseline and str(policy.parent / baseline),
        traffic=replace(profile.traffic, locustfile=locustfile),
        journeys=tuple(_located_journeys(profile, policy, source)),
    )


def _located_journeys(profile: Profile, policy: Path, source: Source) -> Iterator[str]:
    for index, journey in enumerate(profile.journeys):
        file, _, name = journey.partition("::")
        if not (file.endswith(".py") and re.fullmatch(r"\w+(::\w+)*(\[.*\])?", name)):
            place = source.place(f"journeys.{index}")
            raise ProfileError(f"{place}: expected a journey as PATH::NAME, such as journeys.py::checkout")
        yield f"{policy.parent / file}::{name}"


@cache
def _built_in_values(name: str) -> dict[str, Any]:
    return {"name": name, **bounded_yaml.load_file(BUILT_IN_DIR / f"{name}.yaml")}


def _merge(base: dict[str, Any], overrides: dict[str, Any]) -> dict[str, Any]:
    """Merge `overrides` into a copy of `base`, recursively. Lists are replaced, not concatenated."""
    merged = dict(base)
    for key, value in overrides.items():
        old = merged.get(key)
        merged[key] = _merge(old, value) if isinstance(old, dict) and isinstance(value, dict) else value
    return merged
