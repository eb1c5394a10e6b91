"""Finds all invalid keys and values in a settings file. On its own, msgspec reports only the first error."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Annotated, Any, NamedTuple, get_args, get_origin

import msgspec

from evenkeel.base.confidentiality import policy_values
from evenkeel.base.profile.section import Section
from evenkeel.base.wording import did_you_mean

_WORD = re.compile(r"[\w./*%+-]*")  # unlike a command or a URL, which may be at the wrong key
_EXPECTED = {
    "report_only": "expected the sources of an environment; to only report one, declare it with `gate: false`",
    "cloud": "expected aws, gcp, azure or none",
    "power": "expected {cloud: aws}, the same with gcp or azure, or the three power commands",
    "registry": "expected a mirror without a scheme or a final slash, such as mirror.example.com/public",
    "expires": "expected a date, such as 2027-03-31",
    "probes": "expected a list for each NAMESPACE/SERVICE",
}
_DURATIONS = ("max_outage", "serves_after_sigterm", "client_keepalive")
_EXPECTED_DURATION = "expected a duration, such as 30s, 500ms or 1m30s"
_EXPECTED_ADDRESS = "expected NAMESPACE/SERVICE[:PORT], or a text that has it in braces"


class InvalidKey(NamedTuple):
    """What is wrong at a key, such as `waivers.0.owner`. The message never quotes a value that may be a secret."""

    key: str
    message: str


def find_errors(kind: Any, value: Any, key: str = "") -> Iterator[InvalidKey]:
    """Yield the innermost errors of converting `value`, which is at `key` of its file, to the type `kind`."""
    nested = list(_nested_errors(kind, value, key))
    yield from nested
    if not nested:
        try:
            msgspec.convert(value, kind, strict=False)
        except msgspec.ValidationError as error:
            yield InvalidKey(key, _describe(error, key, value))


def _nested_errors(kind: Any, value: Any, key: str) -> Iterator[InvalidKey]:
    if get_origin(kind) is Annotated:
        kind = get_args(kind)[0]
    if isinstance(value, dict) and isinstance(kind, type) and issubclass(kind, Section):
        yield from _section_errors(kind, value, key)
    elif isinstance(value, dict) and get_origin(kind) is Mapping:
        for name, item in value.items():
            yield from find_errors(get_args(kind)[1], item, _join(key, name))
    elif isinstance(value, list) and get_origin(kind) is tuple:
        for index, item in enumerate(value):
            yield from find_errors(get_args(kind)[0], item, _join(key, index))


def _section_errors(section: type[Section], values: Mapping[Any, Any], key: str) -> Iterator[InvalidKey]:
    types = {field.name: field.type for field in msgspec.structs.fields(section) if field.name not in section.DERIVED}
    for name, value in values.items():
        if name in types:
            yield from find_errors(types[name], value, _join(key, name))
        else:
            yield InvalidKey(_join(key, name), f"unknown key {_join(key, name)!r}{did_you_mean(str(name), types)}")


def _join(key: str, name: object) -> str:
    return f"{key}.{name}" if key else str(name)


def _describe(error: msgspec.ValidationError, key: str, value: Any) -> str:
    message = str(error).replace("`", "").partition(" - at ")[0].partition(", got ")[0]
    message = re.sub(r"^Invalid enum value .*", "Invalid enum value", message, flags=re.DOTALL)
    message = message[0].lower() + message[1:]
    if not (key == "nodes.power" and isinstance(value, dict)):  # its own message names the keys that don't fit together
        message = _EXPECTED.get(key.rpartition(".")[2], message)
    if key.rpartition(".")[2] in _DURATIONS or (isinstance(value, str) and key.endswith("_s")):
        message = _EXPECTED_DURATION
    message = _EXPECTED_ADDRESS if key.startswith("addresses.") else message
    is_quotable = policy_values.is_public(key) and _WORD.fullmatch(str(value))
    return f"{key}: {message}".removeprefix(": ") + (f", got {value!r}" if is_quotable else "")
