"""Keeps the text of logs, Events, responses and exceptions out of everything that Evenkeel shows or saves.

Such text can hold any secret, and no pattern finds them all. Code that receives it calls `quote`, `quote_lines` or
`describe` at once, and passes on only the result. The text itself goes to one private file.

That file is in the state directory, because CI jobs publish the directory of a run.
"""

from __future__ import annotations

import os
import secrets
import threading
import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from evenkeel.base.confidentiality import private_files, redact
from evenkeel.base.installation.state import state_directory
from evenkeel.base.wording import printable

MAX_QUOTE_LENGTH = 300
MAX_FILE_BYTES = 10 * 2**20
KEEP_DAYS = 30


class ReportedError(Exception):
    """Stands for an error of another process or of a server. `kind` may be shown, and the message is free text."""

    def __init__(self, kind: str, message: str) -> None:
        super().__init__(message)
        self.kind = kind


class Message(str):
    """Free text that a user's test can compare, and that pytest does not print when the comparison fails."""

    __slots__ = ("_shown",)
    _shown: str

    @classmethod
    def of(cls, text: str, shown: str) -> Message:
        """Return `text`, with `shown` as its `repr`."""
        message = cls(text)
        message._shown = shown
        return message

    def __repr__(self) -> str:
        return repr(self._shown if self._shown == self else f"{self._shown}: (private)")


class _PrivateFile:
    """A file that is created with its first entry, and has each entry once."""

    def __init__(self) -> None:
        self.path: Path | None = None
        self._lock = threading.RLock()  # a signal handler may add an entry
        self._seen: set[int] = set()
        self._size = 0

    def add(self, source: str, text: str) -> bool:
        """Append an entry, and return whether the file has it. A full disk must not prevent a rollback."""
        with self._lock:
            key = hash((source, text))
            if key not in self._seen and self._size < MAX_FILE_BYTES:
                lines = "".join(f"    {line}\n" for line in redact.lines(text).splitlines())
                entry = printable(f"{time.strftime('%H:%M:%SZ', time.gmtime())} {source}\n{lines}").encode()
                with suppress(OSError):
                    self._append(entry)
                    self._seen.add(key)
            return key in self._seen

    def _append(self, entry: bytes) -> None:
        path = self.path or _new_path()
        flags = os.O_WRONLY | os.O_APPEND | os.O_NOFOLLOW | (0 if self.path else os.O_CREAT | os.O_EXCL)
        with os.fdopen(os.open(path, flags, private_files.FILE_MODE), "ab") as file:
            self.path = path
            self._size += file.write(entry)


_file = _PrivateFile()
_is_quoted = False


def directory() -> Path:
    """Return the absolute path of the folder with the private files of all runs."""
    return state_directory() / "private"


def _new_path() -> Path:
    """Return an unused path in the private folder, from which files older than `KEEP_DAYS` are removed."""
    folder = directory()
    folder.parent.parent.mkdir(parents=True, exist_ok=True)
    for level in (folder.parent, folder):
        level.mkdir(mode=private_files.DIRECTORY_MODE, exist_ok=True)
    for old in folder.glob("????????T??????Z-????.txt"):
        with suppress(OSError):
            if time.time() - old.lstat().st_mtime > KEEP_DAYS * 86_400:
                old.unlink()
    return folder / f"{time.strftime('%Y%m%dT%H%M%SZ', time.gmtime())}-{secrets.token_hex(2)}.txt"


def choose(quote_logs: bool | None, *, disposable: bool) -> None:
    """Decide for this process whether free text is shown: as the policy says, or else on a disposable cluster."""
    global _is_quoted
    _is_quoted = disposable if quote_logs is None else quote_logs


def is_quoted() -> bool:
    """Return whether free text is shown. It is not until `choose` says so."""
    return _is_quoted


def reset() -> None:
    """Make free text private, and put any further text into a new file."""
    global _file, _is_quoted
    _file, _is_quoted = _PrivateFile(), False


def location() -> str:
    """Return the path of the private file for people to read, or an empty string if there is no file yet."""
    if _file.path is None:
        return ""
    home = os.path.expanduser("~")  # noqa: PTH111 - `Path.home` raises for a user without a home
    return f"~/{_file.path.relative_to(home)}" if _file.path.is_relative_to(home) else str(_file.path)


def note() -> str:
    """Return the sentence that says where the private text is, or an empty string if there is none."""
    return f"The text of logs and exceptions is private: {location()}" if location() else ""


def keep(text: str, source: str) -> str:
    """Put `text` into the private file under the heading `source`, and return a phrase that says where it is."""
    return f"see {location()}" if _file.add(source, text) else "the text is private, and could not be saved"


def quote(text: str, source: str) -> str:
    """Return what may be shown of a message: "see PATH", or if quoting is allowed, one redacted line.

    `source` says whose text it is, such as "termination message of shop/web-0".
    """
    if not text.strip():
        return ""
    return _one_line(text) if _is_quoted else keep(text, source)


def quote_lines(lines: Sequence[str], source: str) -> list[str]:
    """Return what may be shown of a log: the one line "SOURCE: see PATH", or if quoting is allowed, redacted lines."""
    if not lines:
        return []
    text = "\n".join(lines)
    return redact.application_log(text).splitlines() if _is_quoted else [f"{source}: {keep(text, source)}"]


def describe(error: BaseException, source: str = "") -> str:
    """Return what may be shown of an exception: its `kind_of`, with the message only if quoting is allowed.

    The messages of Evenkeel's own exception classes are always shown, so never put free text into one. The result has
    no path, so that equal errors are equal in every run.
    """
    if _is_quoted or _is_ours(error):
        return with_message(error)
    _keep_message(error, source)
    return kind_of(error)


def explain(error: BaseException, source: str = "") -> str:
    """Return the result of `describe`, followed by where the message is. Use this for an error that ends something."""
    if _is_quoted or _is_ours(error):
        return with_message(error)
    return ": ".join(filter(None, (kind_of(error), _keep_message(error, source))))


def _keep_message(error: BaseException, source: str) -> str:
    message = _message(error)
    return message and keep(message, f"{source}: {kind_of(error)}" if source else kind_of(error))


def with_message(error: BaseException) -> str:
    """Return an exception's type and redacted message. This is free text, for a user's own assertions."""
    name = error.kind.partition(" (")[0] if isinstance(error, ReportedError) else type(error).__name__
    return f"{name}: {message}" if (message := _one_line(_message(error))) else name


def kind_of(error: BaseException) -> str:
    """Return an exception's type, with its HTTP status, its exit code or the module that is missing."""
    if isinstance(error, ReportedError):
        return error.kind
    name = type(error).__name__
    if isinstance(error, ModuleNotFoundError) and error.name:
        return f"{name} ({error.name})"
    with suppress(Exception):  # a property of a foreign class may raise anything
        if type(code := getattr(error, "returncode", None)) is int:
            return f"{name} (exit code {code})"
        for holder in (error, getattr(error, "response", None)):
            for status in (getattr(holder, "status_code", None), getattr(holder, "status", None)):
                if isinstance(status, int) and 100 <= status < 600:
                    return f"{name} (status {status:d})"
    return name


def _is_ours(error: BaseException) -> bool:
    return type(error).__module__.startswith("evenkeel.") and not isinstance(error, ReportedError)


def _message(error: BaseException) -> str:
    try:
        text = str(error)
    except Exception:  # a foreign class may fail to format itself
        return ""
    if command := getattr(error, "cmd", None):  # a subprocess error, whose arguments may include a password
        text = text.replace(str(command), str(command[0]) if isinstance(command, list | tuple) else redact.HIDDEN)
    return text[: redact.MAX_MESSAGE_LENGTH]


def _one_line(text: str) -> str:
    return " ".join(redact.message(text).split())[:MAX_QUOTE_LENGTH]
