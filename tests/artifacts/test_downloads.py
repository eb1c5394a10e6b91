"""A download must match its published checksum. Binaries that are not published are built with Go."""

from __future__ import annotations

import hashlib
import io
import tarfile
import threading
import zipfile
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from evenkeel.artifacts import downloads, gotools
from evenkeel.artifacts.downloads import checksum, fetch, reachable, releases
from evenkeel.artifacts.products import PRODUCTS
from evenkeel.artifacts.tools import ArtifactError, architecture

BY_NAME = {p.name: p for p in PRODUCTS}


class Mirror:
    def __init__(self) -> None:
        self.files: dict[str, bytes] = {}
        files = self.files

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                body = files.get(self.path)
                self.send_response(404 if body is None else 200)
                self.end_headers()
                self.wfile.write(body or b"")

            def do_HEAD(self) -> None:
                self.do_GET()

            def log_message(self, *_: object) -> None:
                return

        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_address[1]}"


@pytest.fixture
def mirror(monkeypatch: pytest.MonkeyPatch) -> Iterator[Mirror]:
    mirror = Mirror()
    monkeypatch.setattr(downloads, "KUBERNETES_HOST", mirror.url)
    monkeypatch.setattr(downloads, "GITHUB", mirror.url)
    thread = threading.Thread(target=mirror.server.serve_forever, kwargs={"poll_interval": 0.01})
    thread.start()
    yield mirror
    mirror.server.shutdown()
    mirror.server.server_close()
    thread.join()


def sha256(raw: bytes) -> str:
    return hashlib.sha256(raw).hexdigest()


def archive(**members: bytes) -> bytes:
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w:gz") as tar:
        for name, raw in members.items():
            entry = tarfile.TarInfo(name.replace("__", "/"))
            entry.size = len(raw)
            tar.addfile(entry, io.BytesIO(raw))
    return buffer.getvalue()


def test_binary_with_a_matching_checksum_is_accepted(mirror: Mirror, tmp_path: Path) -> None:
    release = releases(BY_NAME["kubernetes"])[0]
    mirror.files[release.url.removeprefix(mirror.url)] = b"kube-apiserver"
    mirror.files[release.checksums.removeprefix(mirror.url)] = sha256(b"kube-apiserver").encode()
    fetch(release, tmp_path)
    assert (tmp_path / "kube-apiserver").read_bytes() == b"kube-apiserver"
    assert (tmp_path / "kube-apiserver").stat().st_mode & 0o777 == 0o755
    assert [p.name for p in tmp_path.iterdir()] == ["kube-apiserver"]


def test_binaries_are_extracted_from_an_archive(mirror: Mirror, tmp_path: Path) -> None:
    (etcd,) = releases(BY_NAME["etcd"])
    stem = etcd.url.rsplit("/", 1)[1].removesuffix(".tar.gz")
    raw = archive(
        **{f"{stem}__etcd": b"a", f"{stem}__etcdctl": b"b", f"{stem}__etcdutl": b"c", f"{stem}__README": b"d"}
    )
    mirror.files[etcd.url.removeprefix(mirror.url)] = raw
    sums = f"{'0' * 64}  other.tar.gz\n{sha256(raw)}  {stem}.tar.gz\n"
    mirror.files[etcd.checksums.removeprefix(mirror.url)] = sums.encode()
    fetch(etcd, tmp_path)
    assert {p.name: p.read_bytes() for p in tmp_path.iterdir()} == {"etcd": b"a", "etcdctl": b"b", "etcdutl": b"c"}


def test_checksum_mismatch_is_rejected_and_leaves_no_file(mirror: Mirror, tmp_path: Path) -> None:
    release = releases(BY_NAME["kubernetes"])[0]
    mirror.files[release.url.removeprefix(mirror.url)] = b"something else"
    mirror.files[release.checksums.removeprefix(mirror.url)] = sha256(b"kube-apiserver").encode()
    with pytest.raises(ArtifactError, match=r"kube-apiserver has SHA-256 .* not used"):
        fetch(release, tmp_path)
    assert list(tmp_path.iterdir()) == []


def test_missing_file_error_names_the_url(mirror: Mirror, tmp_path: Path) -> None:
    release = releases(BY_NAME["kubernetes"])[0]
    with pytest.raises(ArtifactError, match=r"kube-apiserver\.sha256 could not be fetched: .*404"):
        fetch(release, tmp_path)


def test_host_is_reachable_on_any_http_response(mirror: Mirror) -> None:
    assert reachable(f"{mirror.url}/nothing-here")


def test_host_without_a_response_is_unreachable(mirror: Mirror, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(downloads, "_CONNECT_TIMEOUT_S", 0.5)
    port = mirror.server.server_address[1]
    assert not reachable(f"http://127.0.0.2:{port}")
    assert not reachable("no url at all")


def test_unpublished_binaries_are_built() -> None:
    published = {name for p in PRODUCTS for r in releases(p) for name in r.members.values()}
    built = {b.name for p in PRODUCTS for b in p.binaries} - published
    assert built == {"agnhost", "resource-consumer", "consume-cpu", "metrics-server"}


@pytest.mark.parametrize("text", [f"{'a' * 64}\n", f"{'a' * 64}  x.tgz\n", f"{'A' * 64} *dir/x.tgz"])
def test_both_kinds_of_checksum_files_are_read(text: str) -> None:
    assert checksum(text, "x.tgz") == "a" * 64


def test_a_checksum_file_without_the_file_is_an_error() -> None:
    with pytest.raises(ArtifactError, match=r"x\.tgz: its checksum file has no SHA-256"):
        checksum(f"{'a' * 64}  y.tgz", "x.tgz")


def toolchain_module(mirror: Mirror, monkeypatch: pytest.MonkeyPatch) -> bytes:
    """Put a fake Go toolchain module on the mirror, and return its content."""
    version = f"v0.0.1-go{gotools.TOOLCHAIN}.linux-{architecture()}"
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as module:
        for name in ("bin/go", "pkg/tool/linux/compile", "VERSION"):
            module.writestr(f"golang.org/toolchain@{version}/{name}", name)
    mirror.files[f"/golang.org/toolchain/@v/{version}.zip"] = buffer.getvalue()
    monkeypatch.setenv("GOPROXY", f"{mirror.url},direct")
    return buffer.getvalue()


def test_go_toolchain_is_downloaded_from_the_module_proxy(
    mirror: Mirror, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    raw = toolchain_module(mirror, monkeypatch)
    monkeypatch.setitem(gotools.TOOLCHAIN_SHA256, architecture(), sha256(raw))
    gotools.unpack(tmp_path)
    assert {path.name for path in tmp_path.iterdir()} == {"bin", "pkg", "VERSION"}
    assert all((tmp_path / name).stat().st_mode & 0o111 for name in ("bin/go", "pkg/tool/linux/compile"))


def test_go_toolchain_with_a_wrong_checksum_is_rejected(
    mirror: Mirror, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    toolchain_module(mirror, monkeypatch)
    with pytest.raises(ArtifactError, match=r"has SHA-256 .* not used.*Install Go 1\."):
        gotools.unpack(tmp_path)
    assert list(tmp_path.iterdir()) == []
