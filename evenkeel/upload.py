"""Uploads runs to a bucket, where other machines, later runs and `evenkeel report history` can read them.

The local runs are kept, and a failed upload is retried after the next run. A marker file in each directory records the
destination and version of the upload, so a run that has changed since is uploaded again.
"""

from __future__ import annotations

import hashlib
import os
import sys
import time
from collections.abc import Iterable, Iterator
from pathlib import Path

from evenkeel.base.confidentiality import private_files
from evenkeel.base.result.model import Run, State
from evenkeel.base.result.verdict import EXIT_BAD_INPUT, EXIT_INTERRUPTED
from evenkeel.chaos.safety import interrupt
from evenkeel.report import formats, overwriting, runs
from evenkeel.report.history.stores import Bucket, StoreError

UPLOADED_MARKER_FILE = ".stored"
ABANDONED_AFTER_S = 2 * 3600.0
"""The seconds without a write after which a `running` run counts as killed, and is uploaded as it is."""


def upload_at_exit(store_url: str, code: int) -> int:
    """Upload this process's runs and all pending ones. Return the exit code, which a failure changes only from 0."""
    base = runs.base_directory()
    try:
        with interrupt.graceful_shutdown():
            upload_runs(store_url, base, runs.saved_directories)
    except (StoreError, interrupt.Interrupted) as error:
        sys.stderr.write(
            f"ERROR: not every run was copied to ${runs.STORE_ENV_VAR}: {interrupt.describe(error)}; "
            f"the rest stay where they are, and the next run tries those in {base} again\n"
        )
        return code or (EXIT_BAD_INPUT if isinstance(error, StoreError) else EXIT_INTERRUPTED)
    return code


def upload_runs(store_url: str, base: Path, others: Iterable[Path] = ()) -> None:
    """Upload the runs below `base` and in the directories `others` that are not yet in the bucket `store_url`.

    Raises:
        StoreError: A run cannot be read or uploaded.
    """
    below_base = sorted(Path(folder) for folder, _, names in os.walk(base) if runs.RUN_FILE in names)  # skips `latest`
    try:
        pending = [each for each in dict.fromkeys([*sorted(others), *below_base]) if _is_pending(store_url, each)]
        if not pending:
            return
        bucket = Bucket(store_url)
        for directory in pending:
            marker = _marker_content(store_url, directory)
            _upload_run(bucket, directory, base)
            private_files.write_atomically(directory / UPLOADED_MARKER_FILE, marker.encode())
    except OSError as error:
        raise StoreError(f"{error.filename}: {error.strerror}") from error


def _is_pending(store_url: str, directory: Path) -> bool:
    """Return whether this is an ended or abandoned run that was not uploaded to this store in its present version."""
    file, marker = directory / runs.RUN_FILE, directory / UPLOADED_MARKER_FILE
    if not file.exists() or (marker.exists() and marker.read_text() == _marker_content(store_url, directory)):
        return False
    try:
        has_ended = runs.read_run(file).state is not State.RUNNING
    except runs.NoRunError as error:
        sys.stderr.write(f"WARNING: not copied to ${runs.STORE_ENV_VAR}: {error}\n")
        return False
    return has_ended or time.time() - file.stat().st_mtime > ABANDONED_AFTER_S


def _marker_content(store_url: str, directory: Path) -> str:
    stat = (directory / runs.RUN_FILE).stat()
    return f"{store_url} {stat.st_mtime_ns} {stat.st_size}"


def _upload_run(bucket: Bucket, directory: Path, base: Path) -> None:
    """Upload the files of one run. run.json is last, so its presence implies that the others exist."""
    stored = runs.read_file(directory / runs.RUN_FILE)
    run, content = runs.decode_for_sharing(stored, directory / runs.RUN_FILE)
    # The next run may get the same `--run-dir`, and must not replace this one in the bucket.
    is_unique = runs.is_run_directory(directory) and directory.is_relative_to(base)
    folder = directory.relative_to(base).as_posix() if is_unique else runs.directory_name(run.id)
    rendered = {} if content == stored else dict(_reports(run, content))  # those on the disk hold private values too
    for name in overwriting.files_beside(run, directory):
        bucket.write(f"{folder}/{name}", rendered.get(name) or (directory / name).read_bytes())
    bucket.write(f"{folder}/{runs.RUN_FILE}", content)


def _reports(run: Run, content: bytes) -> Iterator[tuple[str, bytes]]:
    digest = hashlib.sha256(content).hexdigest()
    for each in formats.of_run(run).values():
        yield from each.render(run, digest).items()
