"""Parses JSON values that follow one another, as `kubectl cluster-info dump` and `jq` print them."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any, NamedTuple

_VALUE_START = re.compile(r"\S")
_STREAM_START = re.compile(r'\s*\{\s*"')
_NEXT_OBJECT = re.compile(r'\}\s*\{\s*"')
_KUBECTL_MESSAGE = re.compile(r"^(Warning: |Cluster info dumped to ).*", re.MULTILINE)
_SURROGATE = re.compile(r"\\u[dD][89a-fA-F]")
_LOGS_START = re.compile(r"==== START logs for ([^\n]*) ====\n")


class JsonValue(NamedTuple):
    """A parsed value, its first line (from 1), and the offsets of its first and after its last character."""

    value: Any
    line: int
    start: int
    end: int


def may_be_json_stream(text: str) -> bool:
    """Return whether the text starts with a JSON object that another one may follow. It is cheap for YAML."""
    return _STREAM_START.match(text) is not None and _NEXT_OBJECT.search(text) is not None


def without_logs(text: str) -> str:
    """Replace kubectl's messages, and the container logs of `kubectl cluster-info dump`, by as many empty lines."""
    parts = []
    position = 0
    while start := _LOGS_START.search(text, position):
        # A marker in the middle of a line is only part of a JSON value, so keep it.
        if start.start() and text[start.start() - 1] != "\n":
            parts.append(text[position : start.end()])
            position = start.end()
            continue
        end_marker = f"==== END logs for {start[1]} ===="
        end = text.find(end_marker, start.end())
        if end < 0:
            break  # the dump was cut off, which the parser reports
        parts += text[position : start.start()], "\n" * text.count("\n", start.start(), end)
        position = end + len(end_marker)
    text = "".join([*parts, text[position:]])
    has_messages = text.startswith("Warning: ") or "\nWarning: " in text or "\nCluster info dumped" in text
    return _KUBECTL_MESSAGE.sub("", text) if has_messages else text


def _refuse_constant(name: str) -> None:
    raise ValueError(f"JSON has no {name}")


def json_values(text: str) -> Iterator[JsonValue]:
    """Yield the values in the text.

    Raises:
        json.JSONDecodeError: The rest of the text is not JSON.
    """
    decoder = json.JSONDecoder(parse_constant=_refuse_constant)
    line = 1
    start = end = 0
    while match := _VALUE_START.search(text, end):
        line += text.count("\n", start, match.start())
        start = match.start()
        try:
            value, end = decoder.raw_decode(text, start)
            # Reject an unpaired Unicode surrogate, which could not be printed later. Encoding it raises ValueError.
            if _SURROGATE.search(text, start, end):
                json.dumps(value, ensure_ascii=False).encode()
        except json.JSONDecodeError:
            raise
        except (RecursionError, ValueError) as error:
            raise json.JSONDecodeError("a value is invalid or nested too deeply", text, start) from error
        yield JsonValue(value, line, start, end)
