"""The file that is handed over: a ZIP with a page to read, the runs, their samples, and a signed list of hashes.

Every step of checking it can be done with `unzip`, `sha256sum` and `ssh-keygen`; the file says how.
"""

from __future__ import annotations

import hashlib
import io
import zipfile
from collections.abc import Iterable, Sequence
from pathlib import Path, PurePosixPath

from msgspec import Struct

from evenkeel.evidence import page, signature
from evenkeel.evidence.signature import EvidenceError as EvidenceError
from evenkeel.inputs.limits import MIB, UNPACKED_MIB
from evenkeel.report import runs
from evenkeel.result.model import Run, decode

PAGE, HOW, SUMS, SIGNATURE = "index.html", "VERIFY.txt", "SHA256SUMS", "SHA256SUMS.sig"
PACKED = (1980, 1, 1, 0, 0, 0)  # the same files give the same ZIP; when is said inside
HOW_TO = f"""\
How to check that nothing was changed, without Evenkeel and without a network:

    unzip -d evidence FILE && cd evidence
    sha256sum --check --strict {SUMS}
    ssh-keygen -Y check-novalidate -n {signature.PURPOSE} -s {SIGNATURE} < {SUMS}

The last command prints the fingerprint of the key that signed. Compare it with the one that you were given in another
way. If you were given a file of allowed signers, this also checks the name:

    ssh-keygen -Y verify -f allowed_signers -I NAME -n {signature.PURPOSE} -s {SIGNATURE} < {SUMS}

With Evenkeel: evenkeel evidence verify FILE [--signers allowed_signers]
"""


class Checked(Struct, frozen=True, kw_only=True):
    """A file that is as it was signed."""

    signer: str
    files: int
    runs: list[str]


def make(files: Sequence[Path], key: Path, *, by: str = "", now: str) -> bytes:
    """The ZIP of these run.json files, which must be of one cluster. Raises `EvidenceError`,
    `NoRunError`.
    """
    packed: dict[str, bytes] = {}
    told: list[Run] = []
    for file in files:
        content = runs.content(file)
        run = runs.decoded(content, file, Run)
        name = f"runs/{_safe(run.id)}"
        if f"{name}/{runs.RUN_FILE}" in packed:
            raise EvidenceError(f"{file}: the run {run.id} was named twice")
        told.append(run)
        packed[f"{name}/{runs.RUN_FILE}"] = content
        packed |= {f"{name}/{sample}": runs.content(file.parent / sample) for sample in runs.samples(run, file.parent)}
    if len(clusters := {run.cluster.name for run in told}) > 1:
        raise EvidenceError(f"these are runs of several clusters ({', '.join(sorted(clusters))}): make a file for each")
    hashes = {name: hashlib.sha256(content).hexdigest() for name, content in packed.items()}
    packed = {PAGE: page.render(told, hashes, by=by, now=now).encode(), HOW: HOW_TO.encode()} | packed
    sums = "".join(f"{hashlib.sha256(content).hexdigest()}  {name}\n" for name, content in packed.items()).encode()
    packed |= {SUMS: sums, SIGNATURE: signature.sign(sums, key)}
    return _zipped(packed.items())


def _safe(name: str) -> str:
    return "".join(character if character.isalnum() or character in "-_" else "-" for character in name)


def _zipped(files: Iterable[tuple[str, bytes]]) -> bytes:
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in files:
            archive.writestr(zipfile.ZipInfo(name, PACKED), content, zipfile.ZIP_DEFLATED)
    return out.getvalue()


def verify(file: Path, signers: Path | None = None) -> Checked:
    """Check every hash and the signature. Raises `EvidenceError` when anything is amiss."""
    try:
        with zipfile.ZipFile(file) as archive:
            return _verified(archive, signers)
    except OSError as error:
        raise EvidenceError(f"{file}: {error.strerror or error}") from error
    except (zipfile.BadZipFile, NotImplementedError, RuntimeError, EOFError) as error:
        raise EvidenceError(f"{file}: not a whole ZIP file: {error}") from error


def _verified(archive: zipfile.ZipFile, signers: Path | None) -> Checked:
    entries = [entry for entry in archive.infolist() if not entry.is_dir()]
    names = [entry.filename for entry in entries]
    if len(set(names)) < len(names):
        raise EvidenceError("it has two files of one name: programs would show one or the other")
    if sum(entry.file_size for entry in entries) > UNPACKED_MIB.value * MIB:
        raise EvidenceError(str(UNPACKED_MIB.passed("it unpacks to more than")))
    for needed in (SUMS, SIGNATURE):
        if needed not in names:
            raise EvidenceError(f"it has no {needed}: it is no evidence, or was not signed")
    sums = archive.read(SUMS)
    who = signature.signer(sums, archive.read(SIGNATURE), signers)
    listed = {name: digest for digest, _, name in (line.partition("  ") for line in sums.decode().splitlines())}
    if different := sorted(set(names) - {SUMS, SIGNATURE} ^ set(listed)):
        raise EvidenceError(f"{different[0]} was added or taken away after it was signed")
    for name, digest in listed.items():
        with archive.open(name) as content:
            if hashlib.file_digest(content, "sha256").hexdigest() != digest:  # type: ignore[arg-type]
                raise EvidenceError(f"{name} was changed after it was signed")
    ids = [decode(archive.read(name)).id for name in listed if PurePosixPath(name).name == runs.RUN_FILE]
    return Checked(signer=who, files=len(listed), runs=ids)
