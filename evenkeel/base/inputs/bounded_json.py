"""Decodes JSON files within a limit on depth, which the code that walks their values relies on."""

from __future__ import annotations

import msgspec

MAX_DEPTH = 256
"""A stored file may hold a value of a manifest, which has at most `bounded_yaml.MAX_DEPTH` levels."""
_AS_BRACKETS = bytes.maketrans(b"{}", b"[]")
_OTHER_BYTES = bytes(set(range(256)) - set(b'"[]{}'))


def check_depth(content: bytes) -> None:
    """Raise `msgspec.DecodeError` if JSON is nested too deeply. Other errors are left to its parser."""
    if content.count(b"[") + content.count(b"{") <= MAX_DEPTH:
        return
    marks = content.replace(b"\\\\", b"").replace(b'\\"', b"").translate(_AS_BRACKETS, _OTHER_BYTES)
    brackets = b"".join(marks.replace(b'""', b"").split(b'"')[::2])
    for _ in range(MAX_DEPTH):  # each pass removes the innermost level
        brackets = brackets.replace(b"[]", b"")
    if b"[]" in brackets or b"[" * MAX_DEPTH in brackets:
        raise msgspec.DecodeError(f"it is nested more than {MAX_DEPTH} levels deep")


def decode[T](content: bytes, kind: type[T]) -> T:
    """Return the JSON in `content` as `kind`. Raises `msgspec.DecodeError`."""
    check_depth(content)
    try:
        return msgspec.json.decode(content, type=kind)
    except UnicodeDecodeError as error:
        raise msgspec.DecodeError("it is not UTF-8") from error
