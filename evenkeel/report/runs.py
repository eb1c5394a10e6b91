"""The directories of runs: `reports/runs/<id>/run.json` and its reports; `latest` points to the newest.

Only their owner can read them, whatever the umask says: a report names what a cluster runs and where it is weak.

The base directory is `$EVENKEEL_RUNS` when set, else `reports/runs` of the checkout, else of the working directory.
"""

from __future__ import annotations

import hashlib
import os
import re
import secrets
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import TypeVar

import msgspec

from evenkeel.confidentiality.private_files import DIRECTORY as DIRECTORY
from evenkeel.confidentiality.private_files import FILE
from evenkeel.inputs import bounded_file
from evenkeel.inputs.limits import ANSWER_MIB, MIB
from evenkeel.result.model import Cluster, Matrix, Run, State, Summary, encode

BASE_VARIABLE = "EVENKEEL_RUNS"
LATEST = "latest"
RUN_FILE = "run.json"
MOST_LOOKED_AT = 200  # runs beside one, to find the one before it
_ID = re.compile(r"\d{8}T\d{6}Z-[0-9a-f]{4}")


class NoRunError(Exception):
    """There is no readable run where one was looked for; the text says where and what to do."""


def base_directory() -> Path:
    """Where new runs are put."""
    if given := os.environ.get(BASE_VARIABLE):
        return Path(given).expanduser().absolute()
    checkout = Path(__file__).resolve().parents[2]
    if (checkout / "pyproject.toml").is_file() and os.access(checkout, os.W_OK):
        return checkout / "reports" / "runs"
    return Path.cwd() / "reports" / "runs"


def new_id(at: datetime | None = None) -> str:
    """Sorts by time; the random end keeps two runs of one second apart."""
    return f"{(at or datetime.now(UTC)).astimezone(UTC):%Y%m%dT%H%M%SZ}-{secrets.token_hex(2)}"


def new_run_directory(base: Path | None = None) -> Path:
    """Make the directory of a new run. `OSError` when the base can't be written."""
    base = base or base_directory()
    while True:
        directory = base / new_id()
        with suppress(FileExistsError):
            directory.mkdir(mode=DIRECTORY, parents=True)
            return directory


def kept(directory: Path) -> bool:
    """Whether it is one of those that Evenkeel names. What lies beside another one is none of its business."""
    return _ID.fullmatch(directory.absolute().name) is not None


def id_of(directory: Path) -> str:
    """The directory's name when it is a run id, else a new id: any directory may be named for a run."""
    return directory.absolute().name if kept(directory) else new_id()


def point_latest(directory: Path) -> None:
    """Let `latest`, beside the directory, point to it, in one step. Only where runs are kept: a directory that the
    user named by hand gets nothing put beside it, and a `latest` that is no symlink is left alone."""
    directory = directory.absolute()
    latest = directory.parent / LATEST
    if not kept(directory) or (latest.exists() and not latest.is_symlink()):
        return
    new = directory.parent / f".{LATEST}-{secrets.token_hex(4)}"
    new.symlink_to(directory.name)
    new.replace(latest)


def write_run(run: Run, directory: Path, *, durable: bool = False) -> Path:
    """Replace run.json in one step: a reader, or a kill, sees the old one or the new one whole.

    durable: also survive a loss of power of this machine (fsync).
    """
    return write_whole(directory / RUN_FILE, encode(run), durable=durable)


def write_whole(path: Path, content: bytes, *, durable: bool = False) -> Path:
    """Write a file for its owner alone, so that it is never seen half written."""
    partial = path.with_name(f".{path.name}.{os.getpid()}.partial")
    try:
        with os.fdopen(os.open(partial, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, FILE), "wb") as file:
            file.write(content)
            if durable:
                file.flush()
                os.fsync(file.fileno())
        partial.replace(path)
    except BaseException:
        partial.unlink(missing_ok=True)
        raise
    return path


def share(path: Path) -> None:
    """Let others read a file, or a directory with all that is in it, as far as the umask allows."""
    mask = os.umask(0)
    os.umask(mask)  # there is no other way to ask for it
    for each in (path, *path.rglob("*")):
        each.chmod((0o777 if each.is_dir() else 0o666) & ~mask)


def find_run_file(where: Path | None = None) -> Path:
    """The run.json meant by a path: a file, a run's directory, a directory of runs, or (None) the latest run."""
    where = where or base_directory()
    for candidate in (where, where / RUN_FILE, where / LATEST / RUN_FILE):
        if candidate.is_file():
            return candidate.resolve()
    raise NoRunError(f"{where}: no {RUN_FILE} found; give a run's directory or its {RUN_FILE}")


class Head(msgspec.Struct):
    """A run without its controls, faults and load tests, which are most of the file."""

    started: str
    state: State = State.RUNNING
    cluster: Cluster = Cluster()
    timings: str = ""
    matrix: Matrix | None = None
    summary: Summary = Summary()


T = TypeVar("T", Run, Head)


def read_run(file: Path) -> Run:
    """Read a run.json. `NoRunError` when it can't be read or is no run, with the reason."""
    return decoded(content(file), file, Run)


def read_head(file: Path) -> Head:
    """Likewise, but sooner."""
    return decoded(content(file), file, Head)


def content(file: Path) -> bytes:
    """Of one of a run's files. Raises `NoRunError`."""
    try:
        found = bounded_file.read_found(file, ANSWER_MIB.value * MIB)
    except OSError as error:
        raise NoRunError(f"{file}: {error.strerror or error}") from error
    if found is None:
        raise NoRunError(str(ANSWER_MIB.passed(f"{file} is larger than")))
    return found


def decoded(content: bytes, name: object, kind: type[T]) -> T:
    """Raises `NoRunError`."""
    try:
        return msgspec.json.decode(content, type=kind)
    except msgspec.ValidationError as error:
        raise NoRunError(f"{name}: not an evenkeel.run/v1 file: {error}") from error
    except msgspec.DecodeError as error:
        raise NoRunError(f"{name}: not JSON: {error}") from error


def samples(run: Run, directory: Path) -> list[str]:
    """The files with the raw measurements of its faults, as far as they are still there. A run.json may name any file:
    only those beside it count."""
    beside = {file.name for file in directory.iterdir() if file.is_file() and not file.is_symlink()}
    return sorted(beside & {target.samples for one in run.experiments for target in one.targets})


def earlier(file: Path, run: Run) -> Run | None:
    """The newest run beside this one that can be compared with it. `file` is its run.json."""
    file = file.absolute()
    inside = file.name == RUN_FILE
    beside = file.parent.parent.glob(f"*/{RUN_FILE}") if inside else file.parent.glob("*.json")
    for each in sorted(beside, key=_when, reverse=True)[:MOST_LOOKED_AT]:
        with suppress(NoRunError):
            if comparable(read_head(each), run):
                return read_run(each)
    return None


def _when(file: Path) -> str:
    """Sorts by time: a run's id, else when its file was written."""
    if kept(file.parent):
        return file.parent.name
    return f"{datetime.fromtimestamp(file.stat().st_mtime, UTC):%Y%m%dT%H%M%SZ}"


def comparable(before: Run | Head, run: Run) -> bool:
    """Whether a run ended, began before this one, and was of the same cluster or manifests, with the same timings."""
    same = (before.cluster.provider, before.cluster.label, before.timings)
    return (
        before.state is State.FINISHED
        and before.started < run.started
        and same == (run.cluster.provider, run.cluster.label, run.timings)
    )


def digest(file: Path) -> str:
    """The SHA-256 of a run.json, by which a report can be told to be made from it."""
    return hashlib.sha256(file.read_bytes()).hexdigest()
