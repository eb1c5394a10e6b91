"""Sends what a journey prints or logs to the private file of `free_text`, instead of the terminal.

This replaces `sys.stdout` and `sys.stderr`, so it misses the output of child processes and C libraries.
"""

from __future__ import annotations

import logging
import sys
from collections.abc import Callable
from contextvars import ContextVar
from typing import Any, TextIO

from evenkeel.base.confidentiality import free_text

_is_diverted = ContextVar("is_diverted", default=False)


class _Stream:
    """Stands in for a stream, and passes on the text of every thread and task that is not diverted."""

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)

    def write(self, text: str) -> int:
        if not (_is_diverted.get() and isinstance(text, str)) or free_text.is_quoted():
            return self._stream.write(text)
        if text.strip():
            free_text.keep(text, "Output of a journey")
        return len(text)


def install() -> None:
    """Replace the standard streams, also for logging. Call this before a journey's file is imported."""
    for name in ("stdout", "stderr"):
        if not isinstance(stream := getattr(sys, name), _Stream):
            setattr(sys, name, _Stream(stream))
            for handler in logging.root.handlers:
                if isinstance(handler, logging.StreamHandler) and handler.stream is stream:
                    handler.setStream(getattr(sys, name))


def diverted[T](function: Callable[[], T]) -> T:
    """Call `function`, and divert the output of the current context from now on. Use a context of its own."""
    _is_diverted.set(True)
    return function()
