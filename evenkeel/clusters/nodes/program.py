"""Programs of this machine that lead to nodes or switch them."""

from __future__ import annotations

import subprocess
import tempfile
from collections.abc import Mapping, Sequence

from evenkeel.clusters.cluster import ClusterError, Completed
from evenkeel.confidentiality import redact


def run(
    argv: Sequence[str],
    timeout_s: float,
    stdin: str | None = None,
    *,
    env: Mapping[str, str] | None = None,
    name: str = "",
) -> Completed:
    """Raises ClusterError when it can't be started, or does not end in time; `name` is what the error calls it."""
    name = name or argv[0]
    try:
        # Errors go to a file. What older versions of ssh leave running for later commands would keep a pipe open.
        with tempfile.TemporaryFile("w+", errors="replace") as errors:
            done = subprocess.run(
                argv,
                env=env,
                input=stdin,
                stdin=subprocess.DEVNULL if stdin is None else None,
                stdout=subprocess.PIPE,
                stderr=errors,
                text=True,
                errors="replace",
                timeout=timeout_s,
                check=False,
            )
            errors.seek(0)
            return Completed(returncode=done.returncode, stdout=done.stdout, stderr=errors.read())
    except subprocess.TimeoutExpired as error:
        raise ClusterError(f"timed out after {timeout_s:g} s waiting for {name}") from error
    except OSError as error:
        raise ClusterError(f"{name} can't be started: {error.strerror}") from error


def output(done: Completed, what: str) -> str:
    """What it wrote to its standard output. Raises ClusterError with its last words when it has failed."""
    if done.returncode:
        raise ClusterError(f"{what}: {last_line(done.stderr or done.stdout)}")
    return done.stdout


def last_line(said: str) -> str:
    """The end of what a program said, without what may be a secret."""
    lines = [line for line in redact.message(said).strip().splitlines() if line.strip()]
    return lines[-1].strip()[-300:] if lines else "it said nothing"
