"""`evenkeel report evidence` and `verify`, which create and verify signed bundles for auditors.

Exit codes: 1 verification failed, 4 invalid input.
"""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

import typer

from evenkeel.base.confidentiality.private_files import write_atomically
from evenkeel.base.result.verdict import EXIT_FAILED
from evenkeel.base.wording import printable
from evenkeel.cli.output import exit_on_error, exit_with_error


def make(
    runs: Annotated[list[Path], typer.Argument(metavar="RUN…", help="Directories of runs, or their run.json files.")],
    key: Annotated[Path, typer.Option(metavar="FILE", help="SSH signing key, or its public key if it is in an agent.")],
    out: Annotated[Path, typer.Option(metavar="FILE", help="The new file to write.")] = Path("evidence.zip"),
    by: Annotated[str, typer.Option(metavar="NAME", help="Name of the submitter, shown on the summary page.")] = "",
) -> None:
    """Package runs of one cluster as a signed ZIP file.

    It contains a summary for readers who do not know Kubernetes, the raw measurements and checksums.

    The summary has a row for each test, with its failures and their verified fixes, and lists the waivers.
    """
    from evenkeel.base.result.model import timestamp
    from evenkeel.report.evidence import bundle
    from evenkeel.report.runs import NoRunError, find_run_file

    if out.exists() or out.is_symlink():
        exit_with_error(f"--out {out}: this file exists; remove it, or name another")
    with exit_on_error(bundle.EvidenceError, NoRunError, OSError, about=f"--out {out}"):
        archive = bundle.create([find_run_file(run) for run in runs], key, by=by, now=timestamp())
        typer.echo(write_atomically(out, archive))


def verify(
    file: Annotated[Path, typer.Argument(metavar="FILE", help="A bundle from `evenkeel report evidence`.")],
    signers: Annotated[
        Path | None,
        typer.Option(metavar="FILE", help="Allowed signers file for ssh-keygen: one name and public key per line."),
    ] = None,
) -> None:
    """Verify a bundle offline, and show who signed it."""
    from evenkeel.report.evidence import bundle

    for path in filter(None, (file, signers)):
        if not path.is_file():
            exit_with_error(f"{path}: no such file; check the path")
    try:
        verified = bundle.verify(file, signers)
    except bundle.EvidenceError as error:
        exit_with_error(f"NOT VERIFIED: {error}", EXIT_FAILED)
    typer.echo(printable(f"Unchanged: {verified.file_count} files, runs {', '.join(verified.runs)}."))
    typer.echo(printable(f"Signed by {verified.signer}."))
    if signers is None:
        typer.echo("Compare this fingerprint with the one you received through another channel, or use --signers.")
