"""Shows progress on pytest's terminal while the output of tests is captured."""

from __future__ import annotations

import os
import textwrap
from collections.abc import Callable
from contextlib import nullcontext, suppress

import pytest

from evenkeel.base.confidentiality import redact
from evenkeel.base.wording import printable


def line_writer(config: pytest.Config) -> Callable[[str], None]:
    """Return a function with which any thread can show a line. It shows nothing with `-q`, or without a terminal."""
    reporter = config.pluginmanager.get_plugin("terminalreporter")
    capture = config.pluginmanager.get_plugin("capturemanager")
    if reporter is None or config.get_verbosity() < 0:
        return lambda _: None
    # Suspend pytest's capture only once, to duplicate the terminal's file descriptor. If it were suspended for each
    # line, the output of a test that runs in another thread would escape the capture.
    try:
        with capture.global_and_fixture_disabled() if capture else nullcontext():
            file = os.fdopen(os.dup(reporter._tw._file.fileno()), "w", errors="replace")
    except OSError:
        return lambda _: None
    config.add_cleanup(file.close)
    width = reporter._tw.fullwidth - len(" . [100%]")

    def write(line: str) -> None:
        text = textwrap.fill(printable(redact.text(line)), width, subsequent_indent="  ", break_on_hyphens=False)
        with suppress(OSError, ValueError):  # a closed terminal must not prevent a rollback
            file.write(f"\n{text} ")  # pytest has begun a line, and ends it with the outcome
            file.flush()

    return write
