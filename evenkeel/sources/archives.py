"""Unpacks untrusted archives: only regular files, only below a temporary directory, and only up to a limit."""

from __future__ import annotations

import gzip
import lzma
import stat
import tarfile
import tempfile
import zipfile
import zlib
from collections.abc import Generator, Iterator
from contextlib import closing, contextmanager
from pathlib import Path, PurePosixPath
from typing import IO, Any

from evenkeel.base.inputs.limits import MAX_ARCHIVE_ENTRIES, MAX_UNPACKED_BUNDLE_MIB, MIB

TAR_SUFFIXES = (".tar", ".tar.gz", ".tgz", ".tar.xz", ".txz", ".tar.bz2", ".tbz2")
MAX_TAR_HEADER_BYTES = MIB
"""The size of a long name or of extended attributes, which `tarfile` reads into memory at once."""
_EXTENDED_HEADERS = (
    *(tarfile.GNUTYPE_LONGNAME, tarfile.GNUTYPE_LONGLINK),
    *(tarfile.XHDTYPE, tarfile.XGLTYPE, tarfile.SOLARIS_XHDTYPE),
)
_DAMAGE = (tarfile.TarError, zipfile.BadZipFile, gzip.BadGzipFile, lzma.LZMAError, zlib.error, EOFError, ValueError)

Entries = Generator[tuple[str, IO[bytes] | gzip.GzipFile | None]]
"""The name and the content of each entry of an archive. Directories, links and devices have no content."""


def is_archive(path: Path) -> bool:
    """Return whether `path` is a file with the name of a tar archive, a zip archive or a gzip-compressed file."""
    return path.name.lower().endswith((*TAR_SUFFIXES, ".zip", ".gz")) and path.is_file()


@contextmanager
def unpacked(path: Path) -> Iterator[Path]:
    """Unpack an archive into a private temporary directory, yield that directory, and delete it afterwards.

    Links and devices are left out. The directory has no symbolic links in its path.

    Raises:
        OSError: The archive can't be read, is damaged, or has an entry that would be written outside the directory.
        LimitError: The archive has too many entries, or is too large when unpacked.
    """
    with tempfile.TemporaryDirectory(prefix="evenkeel-") as name:
        directory = Path(name).resolve()
        try:
            _unpack(path, directory)
        except (*_DAMAGE, RuntimeError) as error:  # zipfile's error for a password or an unknown compression
            reason = str(error).partition("\n")[0].rstrip(":")
            raise OSError(f"{path}: the archive can't be unpacked: {reason}; copy it again, or unpack it") from error
        yield directory


def _unpack(path: Path, directory: Path) -> None:
    remaining_bytes = MAX_UNPACKED_BUNDLE_MIB.value * MIB
    with closing(_entries(path)) as entries:
        for count, (name, content) in enumerate(entries, 1):
            if count > MAX_ARCHIVE_ENTRIES.value:
                raise MAX_ARCHIVE_ENTRIES.exceeded(f"{path}: the archive has more than")
            if content is None:
                continue
            target = directory.joinpath(*PurePosixPath(name.replace("\\", "/").lstrip("/")).parts)
            if ".." in target.parts or not target.is_relative_to(directory):
                raise OSError(f"{path}: the entry {name!r} leaves the archive, so the archive was not read")
            target.parent.mkdir(parents=True, exist_ok=True)
            with target.open("wb") as file:
                while chunk := content.read(MIB):
                    remaining_bytes -= len(chunk)
                    if remaining_bytes < 0:
                        raise MAX_UNPACKED_BUNDLE_MIB.exceeded(f"{path}: the unpacked archive is larger than")
                    file.write(chunk)


def _entries(path: Path) -> Entries:
    name = path.name.lower()
    if name.endswith(".zip"):
        return _zip_entries(path)
    return _tar_entries(path) if name.endswith(TAR_SUFFIXES) else _gzip_entry(path)


class _BoundedTarInfo(tarfile.TarInfo):
    """A tar header that refuses sizes which `tarfile` would read or skip without a limit."""

    def _proc_member(self, archive: tarfile.TarFile) -> Any:  # the method that tarfile offers to subclasses
        max_bytes = MAX_TAR_HEADER_BYTES if self.type in _EXTENDED_HEADERS else MAX_UNPACKED_BUNDLE_MIB.value * MIB
        if self.size < 0 or (self.size > max_bytes and not self.isreg()):
            raise ValueError(f"a header has the size {self.size}")
        return super()._proc_member(archive)  # type: ignore[misc]


def _tar_entries(path: Path) -> Entries:
    with tarfile.open(path, tarinfo=_BoundedTarInfo) as archive:
        for member in archive:
            yield member.name, archive.extractfile(member) if member.isreg() else None


def _zip_entries(path: Path) -> Entries:
    with zipfile.ZipFile(path) as archive:
        for member in archive.infolist():
            if member.is_dir() or stat.S_ISLNK(member.external_attr >> 16):
                yield member.filename, None
            elif member.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):
                raise ValueError("only deflate is supported")  # zipfile does not bound the output of the others
            else:
                with archive.open(member) as content:
                    yield member.filename, content


def _gzip_entry(path: Path) -> Entries:
    with gzip.open(path) as content:
        yield path.stem, content
