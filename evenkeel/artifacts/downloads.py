"""Downloads official release binaries and verifies their published checksums."""

from __future__ import annotations

import io
import re
import shutil
import tarfile
import tempfile
import urllib.error
import urllib.request
from pathlib import Path
from typing import IO

import msgspec

from evenkeel.artifacts.cache import sha256_of
from evenkeel.artifacts.products import Product
from evenkeel.artifacts.tools import ArtifactError, architecture
from evenkeel.kube.clusters import versions

KUBERNETES_HOST = "https://dl.k8s.io"
GITHUB = "https://github.com"
_CONNECT_TIMEOUT_S = 4.0
_READ_TIMEOUT_S = 60.0


class Release(msgspec.Struct, frozen=True):
    """A published file: its URL, the URL of its checksum file, and its binaries (name in the archive → file name)."""

    url: str
    checksums: str
    members: dict[str, str]  # empty name: the file itself is the binary

    @property
    def host(self) -> str:
        """The scheme and host of the URL."""
        return "/".join(self.url.split("/")[:3])


def releases(product: Product) -> list[Release]:
    """Return the product's published files. agnhost, resource-consumer and metrics-server exist only as images."""
    arch = architecture()
    if product.name == "kubernetes":
        base = f"{KUBERNETES_HOST}/{versions.KUBERNETES}/bin/linux/{arch}"
        programs = [binary.name for binary in product.binaries if binary.in_kubernetes_release]
        coredns = f"{GITHUB}/coredns/coredns/releases/download/{versions.COREDNS}"
        archive_url = f"{coredns}/coredns_{versions.COREDNS[1:]}_linux_{arch}.tgz"
        return [
            *(Release(f"{base}/{name}", f"{base}/{name}.sha256", {"": name}) for name in programs),
            Release(archive_url, f"{archive_url}.sha256", {"coredns": "coredns"}),
        ]
    if product.name == "etcd":
        base = f"{GITHUB}/etcd-io/etcd/releases/download/{versions.ETCD}"
        stem = f"etcd-{versions.ETCD}-linux-{arch}"
        names = {f"{stem}/{binary.name}": binary.name for binary in product.binaries}
        return [Release(f"{base}/{stem}.tar.gz", f"{base}/SHA256SUMS", names)]
    return []


def reachable(url: str) -> bool:
    """Return whether the URL's server responds within four seconds, even with an HTTP error."""
    try:
        urllib.request.urlopen(urllib.request.Request(url, method="HEAD"), timeout=_CONNECT_TIMEOUT_S).close()
    except urllib.error.HTTPError:
        return True
    except OSError, ValueError:
        return False
    return True


def fetch(release: Release, target: Path) -> None:
    """Download and verify a release, and move each of its binaries into `target` atomically.

    Raises:
        ArtifactError: The download fails, or its checksum is wrong.
    """
    checksum_file = io.BytesIO()
    _download(release.checksums, checksum_file)
    published = checksum(checksum_file.getvalue().decode(), release.url.rsplit("/", 1)[1])
    with tempfile.NamedTemporaryFile(dir=target, prefix=".download.") as file:
        download_verified(release.url, published, file)
        if single_binary := release.members.get(""):
            _install_binary(file, target / single_binary)
            return
        with tarfile.open(fileobj=file, mode="r:*") as archive:
            for member, name in release.members.items():
                source = archive.extractfile(member)
                assert source is not None
                _install_binary(source, target / name)


def download_verified(url: str, sha256: str, file: IO[bytes]) -> None:
    """Download the URL into `file`, and rewind the file.

    Raises:
        ArtifactError: The download fails, or its SHA-256 is not `sha256`.
    """
    _download(url, file)
    if (actual := sha256_of(file)) != sha256:
        raise ArtifactError(
            f"{url} has SHA-256 {actual}, but {sha256} is expected: not used. "
            "A proxy that changes downloads does this; try again, or from another network."
        )


def checksum(text: str, file: str) -> str:
    """Return the SHA-256 of `file` from a checksum file, which has either a bare digest or sha256sum's format.

    Raises:
        ArtifactError: The text has no such checksum.
    """
    match = re.search(rf"^([0-9a-f]{{64}})(\s+\*?(\S*/)?{re.escape(file)})?$", text, re.M | re.I)
    if match is None:
        raise ArtifactError(
            f"can't verify the download of {file}: "
            f"its checksum file has no SHA-256 for it and begins with {text[:80]!r}"
        )
    return match[1].lower()


def _install_binary(source: IO[bytes], destination: Path) -> None:
    partial = destination.with_name(f".{destination.name}.part")
    with partial.open("wb") as out:
        shutil.copyfileobj(source, out)
    partial.chmod(0o755)
    partial.rename(destination)


def _download(url: str, into: IO[bytes]) -> None:
    try:
        with urllib.request.urlopen(url, timeout=_READ_TIMEOUT_S) as response:
            shutil.copyfileobj(response, into)
    except OSError as error:
        raise ArtifactError(f"{url} could not be fetched: {error}; check the network and proxy settings") from error
