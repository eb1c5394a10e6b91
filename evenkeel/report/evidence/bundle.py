"""Creates and verifies evidence bundles: ZIP files with a summary page, runs, samples and signed checksums.

A bundle can also be verified with `unzip`, `sha256sum` and `ssh-keygen`, and contains the instructions.
"""

from __future__ import annotations

import hashlib
import io
import zipfile
from collections.abc import Iterable, Sequence
from pathlib import Path, PurePosixPath

from msgspec import Struct

from evenkeel.base.inputs.limits import MAX_UNPACKED_BUNDLE_MIB, MIB
from evenkeel.base.result.model import Run
from evenkeel.report import runs
from evenkeel.report.evidence import page, signature
from evenkeel.report.evidence.signature import EvidenceError as EvidenceError

PAGE_FILE = "index.html"
INSTRUCTIONS_FILE = "VERIFY.txt"
CHECKSUMS_FILE = "SHA256SUMS"
SIGNATURE_FILE = "SHA256SUMS.sig"
ZIP_TIMESTAMP = (1980, 1, 1, 0, 0, 0)  # fixed, so that the same files give the same ZIP
INSTRUCTIONS = f"""\
How to check that nothing was changed, without Evenkeel and without a network:

    unzip -d evidence FILE && cd evidence
    sha256sum --check --strict {CHECKSUMS_FILE}
    ssh-keygen -Y check-novalidate -n {signature.NAMESPACE} -s {SIGNATURE_FILE} < {CHECKSUMS_FILE}

The last command prints the fingerprint of the key that signed. Compare it with the one you received through another
channel. If you were given a file of allowed signers, this also checks the name:

    ssh-keygen -Y verify -f allowed_signers -I NAME -n {signature.NAMESPACE} -s {SIGNATURE_FILE} < {CHECKSUMS_FILE}

With Evenkeel: evenkeel report verify FILE [--signers allowed_signers]
"""


class VerifiedBundle(Struct, frozen=True, kw_only=True):
    """The signer, file count and run ids of a bundle that is unchanged since it was signed."""

    signer: str
    file_count: int
    runs: list[str]


def create(files: Sequence[Path], key: Path, *, by: str = "", now: str) -> bytes:
    """Return a ZIP of the given run.json files and their samples, signed with the SSH key `key`.

    Raises:
        EvidenceError: A run is named twice or is dated in the future, the clusters differ, or signing failed.
        NoRunError: A run cannot be read.
    """
    entries: dict[str, bytes] = {}
    included_runs: list[Run] = []
    for file in files:
        run, content = runs.decode_for_sharing(runs.read_file(file), file)
        name = f"runs/{_safe_filename(run.id)}"
        if f"{name}/{runs.RUN_FILE}" in entries:
            raise EvidenceError(f"{file}: the run {run.id} was named twice; name each run once")
        if runs.is_in_future(run.started, now):
            raise EvidenceError(f"{file}: its start time {run.started} is in the future; leave that run out")
        included_runs.append(run)
        entries[f"{name}/{runs.RUN_FILE}"] = content
        entries |= {
            f"{name}/{sample}": runs.read_file(file.parent / sample) for sample in runs.sample_files(run, file.parent)
        }
    if len(clusters := {run.cluster.name for run in included_runs}) > 1:
        raise EvidenceError(
            f"these are runs of several clusters ({', '.join(sorted(clusters))}): create one bundle per cluster"
        )
    hashes = {name: hashlib.sha256(content).hexdigest() for name, content in entries.items()}
    entries = {
        PAGE_FILE: page.render(included_runs, hashes, by=by, now=now).encode(),
        INSTRUCTIONS_FILE: INSTRUCTIONS.encode(),
    } | entries
    sums = "".join(f"{hashlib.sha256(content).hexdigest()}  {name}\n" for name, content in entries.items()).encode()
    entries |= {CHECKSUMS_FILE: sums, SIGNATURE_FILE: signature.sign(sums, key)}
    return _zipped(entries.items())


def _safe_filename(name: str) -> str:
    return "".join(character if character.isalnum() or character in "-_" else "-" for character in name)


def _zipped(files: Iterable[tuple[str, bytes]]) -> bytes:
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in files:
            archive.writestr(zipfile.ZipInfo(name, ZIP_TIMESTAMP), content, zipfile.ZIP_DEFLATED)
    return out.getvalue()


def verify(file: Path, signers: Path | None = None) -> VerifiedBundle:
    """Verify the signature and every checksum of a bundle.

    Raises:
        EvidenceError: The file cannot be read, was modified, or its signature is not valid.
    """
    try:
        with zipfile.ZipFile(file) as archive:
            return _verify_archive(archive, signers)
    except runs.NoRunError as error:
        raise EvidenceError(f"{file}: {error}") from error
    except OSError as error:
        raise EvidenceError(f"{file}: {error.strerror or error}") from error
    except (zipfile.BadZipFile, NotImplementedError, RuntimeError, EOFError) as error:
        raise EvidenceError(f"{file}: not a complete ZIP file: {error}; copy or download it again") from error


def _verify_archive(archive: zipfile.ZipFile, signers: Path | None) -> VerifiedBundle:
    """Check the signature of the checksums, and that the archive has exactly the files that they describe.

    Return the signer, the number of files and the ids of the runs. Raise `EvidenceError` if a check fails.
    """
    entries = [entry for entry in archive.infolist() if not entry.is_dir()]
    names = [entry.filename for entry in entries]
    if len(set(names)) < len(names):
        raise EvidenceError("the bundle has two files of the same name, so its content is ambiguous; do not trust it")
    if sum(entry.file_size for entry in entries) > MAX_UNPACKED_BUNDLE_MIB.value * MIB:
        raise EvidenceError(str(MAX_UNPACKED_BUNDLE_MIB.exceeded("the bundle unpacks to more than")))
    for needed in (CHECKSUMS_FILE, SIGNATURE_FILE):
        if needed not in names:
            raise EvidenceError(
                f"the file has no {needed}: it is not an evidence bundle, or was not signed; ask for a signed bundle"
            )
    sums = archive.read(CHECKSUMS_FILE)
    signer = signature.signer(sums, archive.read(SIGNATURE_FILE), signers)
    checksums = {name: digest for digest, _, name in (line.partition("  ") for line in sums.decode().splitlines())}
    content_names = set(names) - {CHECKSUMS_FILE, SIGNATURE_FILE}
    if different := sorted(content_names.symmetric_difference(checksums)):
        raise EvidenceError(f"{different[0]} was added or removed after the bundle was signed; do not trust the bundle")
    for name, digest in checksums.items():
        with archive.open(name) as content:
            if hashlib.file_digest(content, "sha256").hexdigest() != digest:  # type: ignore[call-overload]
                raise EvidenceError(f"{name} was changed after the bundle was signed; do not trust the bundle")
    run_files = [name for name in checksums if PurePosixPath(name).name == runs.RUN_FILE]
    ids = [runs.decode_run(archive.read(name), name, Run).id for name in run_files]
    return VerifiedBundle(signer=signer, file_count=len(checksums), runs=ids)
