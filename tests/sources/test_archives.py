"""Archives are unpacked without escaping, without links, and within limits."""

from __future__ import annotations

import gzip
import io
import stat
import tarfile
import zipfile
from pathlib import Path

import pytest

from evenkeel.base.inputs.limits import MIB, LimitError
from evenkeel.sources.archives import is_archive, unpacked


def pack(path: Path, files: dict[str, bytes]) -> Path:
    if path.suffix == ".zip":
        with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as zip_file:
            for name, content in files.items():
                zip_file.writestr(name, content)
        return path
    compression = {".tar": "", ".tgz": "gz"}.get(path.suffix, path.suffix[1:])
    with tarfile.open(path, f"w:{compression}") as tar_file:  # type: ignore[call-overload]
        for name, content in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(content)
            tar_file.addfile(member, io.BytesIO(content))
    return path


def contents(archive: Path) -> dict[str, bytes]:
    with unpacked(archive) as directory:
        files = {path.relative_to(directory).as_posix(): path for path in directory.rglob("*") if not path.is_dir()}
        result = {name: path.read_bytes() for name, path in files.items()}
    assert not directory.exists()
    return result


@pytest.mark.parametrize("name", ["a.tar", "a.tar.gz", "a.tgz", "a.tar.xz", "a.tar.bz2", "a.zip"])
def test_each_format_is_unpacked_below_the_directory(tmp_path: Path, name: str) -> None:
    archive = pack(tmp_path / name, {"./dump/pods.yaml": b"pods", "/etc/nodes.yaml": b"nodes"})
    assert is_archive(archive)
    assert contents(archive) == {"dump/pods.yaml": b"pods", "etc/nodes.yaml": b"nodes"}


def test_a_compressed_file_keeps_its_name(tmp_path: Path) -> None:
    (tmp_path / "dump.yaml.gz").write_bytes(gzip.compress(b"pods"))
    assert contents(tmp_path / "dump.yaml.gz") == {"dump.yaml": b"pods"}


@pytest.mark.parametrize("name", ["a.tar", "a.zip"])
@pytest.mark.parametrize("entry", ["../escaped", "a/../../escaped", "..\\escaped"])
def test_an_entry_that_leaves_the_archive_is_refused(tmp_path: Path, name: str, entry: str) -> None:
    with pytest.raises(OSError, match="leaves the archive"):
        contents(pack(tmp_path / name, {entry: b"x"}))


def test_links_are_left_out_so_nothing_is_written_through_them(tmp_path: Path) -> None:
    with tarfile.open(tmp_path / "a.tar", "w") as tar_file:
        for name, entry_type in (("out", tarfile.SYMTYPE), ("hard", tarfile.LNKTYPE), ("out/file", tarfile.REGTYPE)):
            member = tarfile.TarInfo(name)
            member.type = entry_type
            member.linkname = str(tmp_path)
            tar_file.addfile(member, io.BytesIO())
    with zipfile.ZipFile(tmp_path / "a.zip", "w") as zip_file:
        link = zipfile.ZipInfo("out")
        link.external_attr = stat.S_IFLNK << 16
        zip_file.writestr(link, str(tmp_path))
    assert contents(tmp_path / "a.tar") == {"out/file": b""}
    assert contents(tmp_path / "a.zip") == {}
    assert not (tmp_path / "file").exists()


@pytest.mark.parametrize("name", ["a.tgz", "a.zip"])
def test_size_and_entries_are_limited(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str) -> None:
    monkeypatch.setenv("EVENKEEL_UNPACKED_MIB", "1")
    monkeypatch.setenv("EVENKEEL_ARCHIVE_ENTRIES", "2")
    with pytest.raises(LimitError, match="EVENKEEL_UNPACKED_MIB"):
        contents(pack(tmp_path / name, {"a": bytes(MIB), "b": b"x"}))
    with pytest.raises(LimitError, match="EVENKEEL_ARCHIVE_ENTRIES"):
        contents(pack(tmp_path / name, dict.fromkeys("abc", b"")))


def test_a_huge_tar_header_is_not_read_into_memory(tmp_path: Path) -> None:
    with pytest.raises(OSError, match="a header has the size"):
        contents(pack(tmp_path / "a.tgz", {"a" * 2 * MIB: b""}))


@pytest.mark.parametrize("name", ["a.tgz", "a.zip", "a.gz"])
def test_a_damaged_archive_is_an_error_of_one_line(tmp_path: Path, name: str) -> None:
    (tmp_path / name).write_bytes(b"no archive")
    with pytest.raises(OSError, match=r"\A.*can't be unpacked.*\Z"):
        contents(tmp_path / name)
