"""Reads a profile: a built-in one, or one's own that may extend it. Every mistake is named at once."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import msgspec
import yaml

from evenkeel.inputs import bounded_yaml
from evenkeel.installation import content
from evenkeel.profile.fields import Probe, Profile, Section
from evenkeel.wording import near

HERE = content.folder("fixtures") / "profiles"
DEFAULT = "kubeadm"


class ProfileError(ValueError):
    """The profile is wrong; the text says where and how, in one line."""


def names() -> list[str]:
    """The built-in profiles."""
    return sorted(path.stem for path in HERE.glob("*.yaml"))


def load(name: str, base: str = DEFAULT) -> Profile:
    """Return a built-in profile by its name, or a user's by its path. A user's without `extends` extends `base`.

    Raises:
        ProfileError: There is no such profile, or it is invalid.
    """
    path = HERE / f"{name}.yaml"
    if name not in names():
        path = Path(name)
        if not path.is_file():
            raise ProfileError(f"profile {name!r}: neither a built-in one{near(name, names())} nor a file")
    values = {"name": path.stem, **_values(path, None if name in names() else base)}
    try:
        return of(values)
    except msgspec.ValidationError as error:
        raise ProfileError(f"profile {path}: {'; '.join(_mistakes(Profile, values)) or error}") from error


def of(values: Mapping[str, Any]) -> Profile:
    """Of plain data, as a file has it. Raises msgspec.ValidationError."""
    return msgspec.convert(values, Profile, strict=False)


def _values(path: Path, base: str | None = None) -> dict[str, Any]:
    """What the file says, over what the profile that it extends says."""
    raw = _read(path)
    parent = raw.get("extends", base)
    if parent is None:
        return raw
    if parent not in names():
        raise ProfileError(f"profile {path}: extends unknown profile {parent!r}{near(str(parent), names())}")
    return _merged(_values(HERE / f"{parent}.yaml"), raw | {"extends": parent})


def _read(path: Path) -> dict[str, Any]:
    try:
        raw = bounded_yaml.load_file(path)
    except OSError as error:
        raise ProfileError(f"profile {path}: {error.strerror or error}") from error
    except yaml.YAMLError as error:
        raise ProfileError(f"profile {bounded_yaml.broken(path, error)}") from error
    if not isinstance(raw, dict):
        raise ProfileError(f"profile {path}: expected keys and values")
    return raw


def _merged(base: dict[str, Any], over: dict[str, Any]) -> dict[str, Any]:
    """Section by section; lists are replaced, not joined."""
    merged = dict(base)
    for key, value in over.items():
        old = merged.get(key)
        merged[key] = _merged(old, value) if isinstance(old, dict) and isinstance(value, dict) else value
    return merged


def _mistakes(section: type[Section], raw: Mapping[Any, Any], within: str = "") -> Iterator[str]:
    """All of them: nobody wants to find them one by one."""
    fields = {field.name: field.type for field in msgspec.structs.fields(section)}
    for key, value in raw.items():
        name, kind = f"{within}{key}", fields.get(key)
        if kind is None:
            yield f"unknown key {name!r}{near(str(key), fields)}"
            continue
        try:
            msgspec.convert(value, kind, strict=False)
        except msgspec.ValidationError as error:
            if name == "probes":
                yield from list(_probe_mistakes(value)) or ["probes: expected a list for each NAMESPACE/SERVICE"]
                continue
            inside = isinstance(value, dict) and isinstance(kind, type) and issubclass(kind, Section)
            found = list(_mistakes(kind, value, f"{name}.")) if inside else []
            may_be_secret = name.partition(".")[0] in ("prometheus", "grafana")
            yield from found or [f"{name}: {_plain(error)}" + ("" if may_be_secret else f", got {value!r}")]


def _probe_mistakes(raw: object) -> Iterator[str]:
    """Name each invalid probe without repeating its values, which may be secrets."""
    for service, probes in raw.items() if isinstance(raw, dict) else ():
        for number, probe in enumerate(probes if isinstance(probes, list) else (), 1):
            try:
                msgspec.convert(probe, Probe, strict=False)
            except msgspec.ValidationError as error:
                yield f"probe {number} of {service}: {_plain(error)}"


def _plain(error: msgspec.ValidationError) -> str:
    said, _, place = str(error).replace("`", "").partition(" - at $")
    return said[0].lower() + said[1:].partition(", got ")[0] + (f" at {place}" if place else "")
