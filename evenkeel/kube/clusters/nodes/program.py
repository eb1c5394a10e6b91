"""Runs the local programs, such as ssh, docker or a cloud's CLI, that access nodes or control their power."""

from __future__ import annotations

import shlex
import subprocess
import tempfile
from collections.abc import Mapping, Sequence

from evenkeel.base.confidentiality import free_text, redact
from evenkeel.kube.clusters.cluster import ClusterError, CommandResult


def run(
    argv: Sequence[str],
    timeout_s: float,
    stdin: str | None = None,
    *,
    env: Mapping[str, str] | None = None,
    name: str = "",
) -> CommandResult:
    """Run a program, and return its result whatever its exit code. `name` identifies it in error messages.

    Raises:
        ClusterError: The program cannot be started, or times out.
    """
    name = name or argv[0]
    try:
        # Standard error goes to a file, because the background process of older ssh versions would keep a pipe open.
        with tempfile.TemporaryFile("w+", errors="replace") as errors:
            result = subprocess.run(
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
            return CommandResult(returncode=result.returncode, stdout=result.stdout, stderr=errors.read())
    except subprocess.TimeoutExpired:  # its message has the whole command
        raise ClusterError(f"timed out after {timeout_s:g} s waiting for {name}") from None
    except OSError as error:
        raise ClusterError(
            f"{name} can't be started: {error.strerror}; check that {argv[0]} is installed and on PATH"
        ) from error


def expand(command: str, key: str, **placeholders: str) -> list[str]:
    """Return the arguments of the command at the policy's `key`. Raises `ClusterError`, which quotes none of them."""
    try:
        argv = [argument.format(**placeholders) for argument in shlex.split(command)]
    except ValueError, LookupError, AttributeError:
        raise ClusterError(
            f"a command in {key} has an open quote or an unknown placeholder; write a brace as {{{{ or }}}}"
        ) from None
    if not argv or "=" in argv[0] or " " in argv[0].rpartition("/")[2]:
        raise ClusterError(f"a command in {key} must begin with a program; put `env` before any NAME=VALUE")
    return argv


def private_output(text: str, program_name: str) -> str:
    """Return what may be shown of the output of a command from the policy, which can repeat a password in it."""
    if free_text.is_quoted() or not text.strip():
        return last_line(text)
    return free_text.keep(text, f"Output of {program_name}")


def checked_output(result: CommandResult, description: str) -> str:
    """Return a program's standard output.

    Raises:
        ClusterError: The program failed. The message has `description` and the last line of its output.
    """
    if result.returncode:
        raise ClusterError(f"{description}: {last_line(result.stderr or result.stdout)}")
    return result.stdout


def last_line(text: str) -> str:
    """Return the last line of a program's output, with secrets redacted and limited to 300 characters."""
    lines = [line for line in redact.lines(text).strip().splitlines() if line.strip()]
    return lines[-1].strip()[-300:] if lines else "no output"
