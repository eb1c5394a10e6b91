"""Manages run directories: `reports/runs/<id>/` holds run.json and its reports, and `latest` links to the newest.

Only their owner can read them, regardless of the umask, because a report reveals a cluster's workloads and weaknesses.

The base directory is `$EVENKEEL_RUNS` if set, or else `reports/runs` in the checkout or the working directory.
"""

from __future__ import annotations

import hashlib
import os
import re
import secrets
import shlex
from collections.abc import Iterator
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path
from urllib.parse import quote

import msgspec
from msgspec.structs import replace

from evenkeel.base.confidentiality import command_line, policy_values, redact
from evenkeel.base.confidentiality.private_files import DIRECTORY_MODE, write_atomically
from evenkeel.base.inputs import bounded_file, bounded_json, work_tree
from evenkeel.base.inputs.limits import MAX_RESPONSE_MIB, MIB
from evenkeel.base.result import migrations
from evenkeel.base.result.model import Cluster, Matrix, Run, State, Summary, encode, parse_timestamp, timestamp
from evenkeel.base.result.plan import PlanResult
lazy from evenkeel.report import points

RUNS_DIRECTORY_ENV_VAR = "EVENKEEL_RUNS"
STORE_ENV_VAR = "EVENKEEL_STORE"
LATEST_LINK_NAME = "latest"
RUN_FILE = "run.json"
NIGHT = timedelta(hours=12)
"""The runs that start within this time before the last one belong to its night, such as an audit and its faults.

A run that has both is a night by itself.
"""
MAX_RUNS_SEARCHED = 200  # how many sibling runs are searched for a comparable one
_ID = re.compile(r"\d{8}T\d{6}Z(?:-[0-9a-f]{4})?")

saved_directories: set[Path] = set()
"""Where this process has recorded runs, which it uploads when it ends."""


class NoRunError(Exception):
    """A run was not found or cannot be read."""


def base_directory() -> Path:
    """Return the directory in which new runs are created."""
    if configured := os.environ.get(RUNS_DIRECTORY_ENV_VAR):
        return Path(configured).expanduser().absolute()
    checkout = Path(__file__).resolve().parents[2]
    if (checkout / "pyproject.toml").is_file() and os.access(checkout, os.W_OK):
        return checkout / "reports" / "runs"
    return Path.cwd() / "reports" / "runs"


def new_id(at: datetime | None = None) -> str:
    """Return a run id that sorts by time. A random suffix distinguishes runs of the same second."""
    return f"{(at or datetime.now(UTC)).astimezone(UTC):%Y%m%dT%H%M%SZ}-{secrets.token_hex(2)}"


def new_run_directory(base: Path | None = None) -> Path:
    """Create and return the directory of a new run.

    Raises:
        OSError: The base directory is not writable.
    """
    base = base or base_directory()
    work_tree.make_directory(base)
    while True:
        directory = base / new_id()
        with suppress(FileExistsError):
            directory.mkdir(mode=DIRECTORY_MODE)
            return directory


def directory_name(name: str) -> str:
    """Return the name of a cluster or an environment, percent-encoded so that any name is valid and recoverable."""
    encoded = quote(name, safe=":@ ", errors="surrogateescape")
    return f"%2E{encoded[1:]}" if encoded.startswith(".") else encoded


def is_run_directory(directory: Path) -> bool:
    """Return whether the directory's name is a run id, or its time alone. The siblings of any other are ignored."""
    return _ID.fullmatch(directory.absolute().name) is not None


def id_for_directory(directory: Path) -> str:
    """Return the directory's name if it is a run id, or else a new id."""
    return directory.absolute().name if is_run_directory(directory) else new_id()


def update_latest_link(directory: Path) -> None:
    """Atomically point the `latest` symlink next to `directory` at it.

    Nothing happens if the user chose the directory's name, or if `latest` exists and is no link to a run.
    """
    directory = directory.absolute()
    latest = directory.parent / LATEST_LINK_NAME
    is_ours = _ID.fullmatch(str(latest.readlink())) if latest.is_symlink() else not latest.exists()
    if not is_run_directory(directory) or not is_ours:
        return
    temporary_link = directory.parent / f".{LATEST_LINK_NAME}-{secrets.token_hex(4)}"
    temporary_link.symlink_to(directory.name)
    temporary_link.replace(latest)


def write_run(run: Run, directory: Path, *, durable: bool = False) -> Path:
    """Replace run.json atomically and return its path. With `durable`, the content is also synced to disk."""
    return write_atomically(directory / RUN_FILE, encode(run), durable=durable)


def find_run_file(location: Path | None = None) -> Path:
    """Return the run.json for a file, a run's directory or a directory of runs. The default is the latest run.

    Raises:
        NoRunError: There is no run.json at that location.
    """
    hint = f"give a run's directory or its {RUN_FILE}"
    if location is None:
        location = base_directory()
        hint = f"an audit is kept only with -o html or --run-dir: run `evenkeel audit PATH -o html`, or {hint}"
    for candidate in (location, location / RUN_FILE, location / LATEST_LINK_NAME / RUN_FILE):
        if candidate.is_file():
            try:
                return work_tree.resolve(candidate)
            except work_tree.LinkError as error:
                raise NoRunError(f"{candidate}: {error.strerror}") from error
    raise NoRunError(f"{location}: no {RUN_FILE} found; {hint}")


class RunHeader(msgspec.Struct):
    """A run without its controls, experiments and load tests, which make up most of the file."""

    started: str
    state: State = State.RUNNING
    cluster: Cluster = Cluster()
    timings: str = ""
    matrix: Matrix | None = None
    plan: PlanResult | None = None
    summary: Summary = Summary()


def read_run(file: Path) -> Run:
    """Read a run.json.

    Raises:
        NoRunError: The file cannot be read or is not a run.
    """
    return decode_run(read_file(file), file, Run)


def read_header(file: Path) -> RunHeader:
    """Read only the header of a run.json, which is faster than `read_run`.

    Raises:
        NoRunError: The file cannot be read or is not a run.
    """
    return decode_run(read_file(file), file, RunHeader)


def read_file(file: Path) -> bytes:
    """Return the content of one of a run's files.

    Raises:
        NoRunError: The file cannot be read or is too large.
    """
    try:
        raw = bounded_file.read_regular_file(file, MAX_RESPONSE_MIB.value * MIB)
    except OSError as error:
        raise NoRunError(f"{file}: {error.strerror or error}") from error
    if raw is None:
        raise NoRunError(str(MAX_RESPONSE_MIB.exceeded(f"{file} is larger than")))
    return raw


def decode_run[T: (Run, RunHeader)](content: bytes, name: object, kind: type[T]) -> T:
    """Decode run.json as `kind`, without the private values that earlier releases saved. `name` is for errors.

    Raises:
        NoRunError: The content is not JSON or does not match the schema.
    """
    decoded = _decode(content, name, kind)
    if isinstance(decoded, Run):
        _hide_private_values(decoded)
    return decoded


def decode_for_sharing(content: bytes, name: object) -> tuple[Run, bytes]:
    """Return a run like `decode_run`, and its run.json. That is `content`, unless it holds private values."""
    run = _decode(content, name, Run)
    return run, encode(run) if _hide_private_values(run) else content


def _hide_private_values(run: Run) -> bool:
    """Change `run`, and return whether it had any."""
    before = run.profile, run.origin, run.conformance
    run.profile = replace(run.profile, values=policy_values.public(run.profile.values))
    run.origin = replace(run.origin, command=_public_command(run.origin.command))
    if run.conformance is not None:
        run.conformance = replace(run.conformance, command=_public_command(run.conformance.command))
    return before != (run.profile, run.origin, run.conformance)


def _public_command(command: str) -> str:
    try:
        return shlex.join(command_line.public(shlex.split(command)))
    except ValueError:
        return redact.HIDDEN


def _decode[T](content: bytes, name: object, kind: type[T]) -> T:
    try:
        bounded_json.check_depth(content)
        return migrations.decode(content, kind)
    except msgspec.ValidationError as error:
        raise NoRunError(f"{name}: not an evenkeel.run/v1 file: {error}") from error
    except (msgspec.DecodeError, UnicodeDecodeError) as error:
        raise NoRunError(f"{name}: not JSON: {error}; check that the file is complete") from error


def sample_files(run: Run, directory: Path) -> list[str]:
    """Return the names of the run's raw measurement files that still exist.

    Only regular files in `directory` count, because run.json could name any path.
    """
    existing = {file.name for file in directory.iterdir() if file.is_file() and not file.is_symlink()}
    samples = {request.samples for experiment in run.experiments for request in experiment.targets}
    histories = {experiment.history for experiment in run.experiments} | {load.history for load in run.loads}
    return sorted(existing & (samples | histories))


def find_previous_run(file: Path, run: Run) -> Run | None:
    """Return the newest comparable run that shares a test with `run`, whose run.json is `file`, from beside it."""
    return next((before for before in earlier_runs(file, run) if share_tests(before, run)), None)


def share_tests(old_run: Run, new_run: Run) -> bool:
    """Return whether any test is in both runs."""
    old, new = ({point.subject for point in points.extract(run)} for run in (old_run, new_run))
    return any(subject.kind in points.TEST_KINDS for subject in old & new)


def earlier_runs(file: Path, run: Run) -> Iterator[Run]:
    """Yield the readable runs beside `file` that are comparable with `run`, newest first."""
    file = file.absolute()
    in_run_directory = file.name == RUN_FILE
    siblings = file.parent.parent.glob(f"*/{RUN_FILE}") if in_run_directory else file.parent.glob("*.json")
    for sibling in sorted(siblings, key=_time_key, reverse=True)[:MAX_RUNS_SEARCHED]:
        with suppress(NoRunError):
            if comparable(read_header(sibling), run):
                yield read_run(sibling)


def newest_headers(base: Path) -> Iterator[RunHeader]:
    """Yield the headers of the latest readable runs in the directory `base`, newest first."""
    files = [file for file in base.glob(f"*/{RUN_FILE}") if is_run_directory(file.parent)]
    for file in sorted(files, reverse=True)[:MAX_RUNS_SEARCHED]:
        with suppress(NoRunError):
            yield read_header(file)


def _time_key(file: Path) -> str:
    """Return a key that sorts runs by time: the run id, or else the file's modification time."""
    if is_run_directory(file.parent):
        return file.parent.name
    return f"{datetime.fromtimestamp(file.stat().st_mtime, UTC):%Y%m%dT%H%M%SZ}"


def comparable(before: Run | RunHeader, run: Run) -> bool:
    """Return whether `before` is a finished, earlier run of the same cluster or manifests with the same timings."""
    identity = (before.cluster.provider, before.cluster.label, before.timings)
    return (
        before.state is State.FINISHED
        and before.started < run.started
        and identity == (run.cluster.provider, run.cluster.label, run.timings)
    )


def is_in_future(started: str, now: str) -> bool:
    """Return whether a start time is wrong by more than a day. Such a run would hide all that follow it."""
    return started >= timestamp(parse_timestamp(now) + timedelta(days=1))


def digest(file: Path) -> str:
    """Return the SHA-256 of a run.json, which ties a report to the file that it was rendered from."""
    return hashlib.sha256(read_file(file)).hexdigest()
