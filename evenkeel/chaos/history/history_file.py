"""Saves and loads a history.

The file is gzipped JSON, which may contain the non-standard values Infinity and NaN. The checksum of gzip reveals any
damage.
"""

from __future__ import annotations

import gzip
import json
import zlib
from pathlib import Path
from typing import Any

import msgspec
from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.confidentiality import private_files
from evenkeel.base.inputs import bounded_file, bounded_json
from evenkeel.base.inputs.limits import MIB
from evenkeel.chaos.history import migrations
from evenkeel.chaos.history.calls import without_message
from evenkeel.chaos.history.history import History
from evenkeel.chaos.result import UNKNOWN, Check

SUFFIX = ".history.json.gz"
MAX_MIB = 128  # before compression; about a million calls


class HistoryError(Exception):
    """A history can't be saved or loaded. The message names its file."""


def save(history: History, path: Path) -> None:
    """Write a history to a file that only the user can read. Raises `HistoryError`."""
    content = json.dumps(_without_messages(msgspec.to_builtins(history)), separators=(",", ":")).encode()
    if len(content) > MAX_MIB * MIB:
        raise HistoryError(f"{path} would be larger than {MAX_MIB} MiB; send fewer requests")
    try:
        private_files.make_directory(path.parent)
        private_files.write_atomically(path, gzip.compress(content, compresslevel=6))
    except OSError as error:
        raise HistoryError(f"{path} can't be written: {error.strerror or error}") from error


def _without_messages(value: Any) -> Any:
    """Return a copy of the JSON `value` in which errors of calls and of the test keep their type but no message.

    A call is recognized by its key `duration_s`, and a history with a test's result by its keys `format` and `test`.
    """
    if isinstance(value, list | tuple):
        return list(map(_without_messages, value)) if value and isinstance(value[0], dict | list | tuple) else value
    if not isinstance(value, dict):
        return value
    match value:
        case {"duration_s": _, "error": str(error)}:
            return value | {"error": without_message(error)}
        case {"format": _, "test": [verdict, str(reason)]}:
            value = value | {"test": [verdict, without_message(reason)]}
    return {key: _without_messages(item) for key, item in value.items()}


def load(path: Path, section: Any = Any) -> History:
    """Read a history that any release has written. `section` is the type of its section; by default that stays JSON.

    Raises `HistoryError` if the file is missing or damaged.
    """
    try:
        bounded_json.check_depth(content := _unpacked(path))
        history = msgspec.convert(migrations.current(content), History, str_keys=True)
        return replace(history, section=msgspec.convert(history.section, section, str_keys=True))
    except msgspec.ValidationError as error:
        raise HistoryError(f"{path} has another format ({error}); use the Evenkeel that wrote it") from error
    except (gzip.BadGzipFile, EOFError, zlib.error, ValueError, msgspec.DecodeError) as error:
        raise HistoryError(f"{path} is truncated or damaged ({error}); copy it again") from error
    except OSError as error:
        raise HistoryError(f"{path} can't be read: {error.strerror or error}") from error


def _unpacked(path: Path) -> bytes:
    content = bytearray()
    with bounded_file.open_regular_file(path) as file, gzip.open(file) as unpacked:
        try:
            while part := unpacked.read1(MIB):
                content += part
                if len(content) > MAX_MIB * MIB:
                    raise HistoryError(f"{path} is larger than {MAX_MIB} MiB, so Evenkeel has not written it")
        except EOFError:
            if not migrations.is_write_log(content):  # a killed writer has left that unfinished
                raise
    return bytes(content)


def keep(history: History, directory: str, name: str) -> History:
    """Save a history unless `directory` is empty. Return it with the file's name, or with a note on what went wrong."""
    if not directory:
        return history
    try:
        save(history, Path(directory, name + SUFFIX))
    except HistoryError as error:
        progress.report(f"WARNING: {error}")
        note = Check(name="history", verdict=UNKNOWN, message=str(error), affects_verdict=False)
        return replace(history, record=replace(history.record, checks=(*history.record.checks, note)))
    return replace(history, experiment=replace(history.experiment, history=name + SUFFIX))
