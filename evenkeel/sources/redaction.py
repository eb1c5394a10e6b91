"""Shortens the error messages of Helm and Kustomize to one line that contains no confidential values.

There are two safeguards, so that one still works if a program changes its wording. First, the known ways in which these
programs quote or dump values are removed. Second, any text that repeats part of a confidential input is replaced.
"""

from __future__ import annotations

import base64
import re
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

_MAX_LENGTH = 240
_MIN_SECRET_LENGTH = 4
_FRAGMENT_LENGTH = 7  # Go's YAML library shortens a value to this many characters
_SECRET_KEY = re.compile(r"pass|secret|token|key|credential|auth|dsn|ur[il]", re.IGNORECASE)
_PLAIN_WORD = re.compile(r"[A-Za-z]{0,24}")
# Go prints a whole object, a patch, the data of a generator or a slice of bytes after one of these.
_START_OF_DUMP = re.compile(
    r'map\[|&?\{|\[\]\w|\["|\[\d+ \d|\[patch|"[^"]*\\n|node contents:|(?<=literal sources )|(?<=bytes: )|(?<=bytes : )'
)
_QUOTED_VALUE = re.compile(
    r'(?<=!!\w{3} )`[^`]*`|(?<=value )"[^"]*"|(?<=parsing )"[^"]*"'  # a value of the wrong type
    r"|(?<=': )'.*'(?= does | is )"  # a value that a chart's schema rejects
    r"|(?<=unknown anchor )'[^']*'"  # an unquoted password that begins with `*`
    r"|(?<=://)[^/@\s]*(?=@)"  # the user and password of a URL
)


def one_line(message: str, confidential: Any = ()) -> str:
    """Return the start of a message as one line, without dumps of objects, quoted values and passwords in URLs.

    It also lacks the scalars in `confidential`, which are nested dictionaries and lists: whole or in part, in any case,
    and also if they were encoded in or decoded from base64.
    """
    secrets = {form for scalar in _scalars(confidential) for form in _forms(scalar) if len(form) >= _MIN_SECRET_LENGTH}
    line = " ".join(message.split())
    for secret in sorted(filter(line.__contains__, secrets), key=len, reverse=True):
        line = line.replace(secret, "…")
    line = line[: 16 * _MAX_LENGTH].replace("interface {}", "")
    line = "".join(character for character in _QUOTED_VALUE.sub("…", line) if character.isprintable())
    if dump := _START_OF_DUMP.search(line):
        line = line[: dump.start()] + "…"
    line = line if len(line) <= _MAX_LENGTH else line[: _MAX_LENGTH - 1] + "…"
    return _without_fragments(line, "\n".join(secrets).lower())


def likely_secrets(values: Any, is_below_secret_key: bool = False) -> Iterator[Any]:
    """Yield the scalars at any depth that are below a key such as `password`, or are text other than a plain word."""
    if isinstance(values, dict):
        for key, value in values.items():
            yield from likely_secrets(value, is_below_secret_key or _SECRET_KEY.search(str(key)) is not None)
    elif isinstance(values, list):
        for value in values:
            yield from likely_secrets(value, is_below_secret_key)
    elif is_below_secret_key or not _PLAIN_WORD.fullmatch(str(values)):
        yield values


def _without_fragments(line: str, secrets: str) -> str:
    """Replace each word that shares a run of characters with `secrets`, since programs shorten and escape values."""
    starts = range(len(line) - _FRAGMENT_LENGTH + 1)
    shared = (start for start in starts if line[start : start + _FRAGMENT_LENGTH].lower() in secrets)
    hidden = {index for start in shared for index in range(start, start + _FRAGMENT_LENGTH)}
    line = re.sub(r"\S+", lambda word: word[0] if hidden.isdisjoint(range(*word.span())) else "…", line)
    return re.sub("…( …)+", "…", line)


def _forms(scalar: str) -> Iterator[str]:
    """Yield the texts that a program may print for a value, with white space collapsed."""
    texts = [scalar, base64.b64encode(scalar.encode(errors="replace")).decode()]
    with suppress(ValueError):
        texts.append(base64.b64decode("".join(scalar.split()), validate=True).decode())
    yield from (" ".join(part.split()) for text in texts for part in (text, *text.splitlines()))


def _scalars(value: Any) -> Iterator[str]:
    if isinstance(value, dict):
        value = list(value.values())
    if isinstance(value, list | tuple):
        for item in value:
            yield from _scalars(item)
    elif value is not None and not isinstance(value, bool):
        yield str(value)
