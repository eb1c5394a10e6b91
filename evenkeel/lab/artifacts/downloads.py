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

from evenkeel.lab.artifacts import versions
from evenkeel.lab.artifacts.artifacts import ArtifactError, architecture
from evenkeel.lab.artifacts.cache import sha256_of
from evenkeel.lab.artifacts.products import Product

KUBERNETES_HOST = "https://dl.k8s.io"
GITHUB = "https://github.com"
_CONNECT_S = 4.0
_READ_S = 60.0


class Release(msgspec.Struct, frozen=True):
    """One published file: where it is, where its SHA-256 stands, and what it holds (name in archive → file name)."""

    url: str
    checksums: str
    members: dict[str, str]  # empty name: the file itself is the binary

    @property
    def host(self) -> str:
        return "/".join(self.url.split("/")[:3])


def releases(product: Product) -> list[Release]:
    """What is published of this product. agnhost, resource-consumer and metrics-server are not: only as images."""
    arch = architecture()
    if product.name == "kubernetes":
        base = f"{KUBERNETES_HOST}/{versions.KUBERNETES}/bin/linux/{arch}"
        programs = [binary.name for binary in product.binaries if binary.of_kubernetes]
        coredns = f"{GITHUB}/coredns/coredns/releases/download/{versions.COREDNS}"
        packed = f"{coredns}/coredns_{versions.COREDNS[1:]}_linux_{arch}.tgz"
        return [
            *(Release(f"{base}/{name}", f"{base}/{name}.sha256", {"": name}) for name in programs),
            Release(packed, f"{packed}.sha256", {"coredns": "coredns"}),
        ]
    if product.name == "etcd":
        base = f"{GITHUB}/etcd-io/etcd/releases/download/{versions.ETCD}"
        stem = f"etcd-{versions.ETCD}-linux-{arch}"
        names = {f"{stem}/{binary.name}": binary.name for binary in product.binaries}
        return [Release(f"{base}/{stem}.tar.gz", f"{base}/SHA256SUMS", names)]
    return []


def reachable(url: str) -> bool:
    """Whether anything answers there, an HTTP error included. Takes at most a few seconds."""
    try:
        urllib.request.urlopen(urllib.request.Request(url, method="HEAD"), timeout=_CONNECT_S).close()
    except urllib.error.HTTPError:
        return True
    except (OSError, ValueError):
        return False
    return True


def fetch(release: Release, target: Path) -> None:
    """Put the release's binaries into `target`; each appears there complete and checked."""
    sums = io.BytesIO()
    _read(release.checksums, sums)
    published = checksum(sums.getvalue().decode(), release.url.rsplit("/", 1)[1])
    with tempfile.NamedTemporaryFile(dir=target, prefix=".download.") as file:
        copy(release.url, published, file)
        if alone := release.members.get(""):
            _place(file, target / alone)
            return
        with tarfile.open(fileobj=file, mode="r:*") as archive:
            for member, name in release.members.items():
                source = archive.extractfile(member)
                assert source is not None
                _place(source, target / name)


def copy(url: str, sha256: str, file: IO[bytes]) -> None:
    """Write what is published there into the file, and go back to its start. Raises SupplyError for another sum."""
    _read(url, file)
    if (found := sha256_of(file)) != sha256:
        raise ArtifactError(
            f"{url} has SHA-256 {found}, but {sha256} is expected: not used. "
            "A proxy that changes downloads does this; try again, or from another network."
        )


def checksum(text: str, file: str) -> str:
    """The SHA-256 of `file` in a checksum file: either bare, or in the lines of sha256sum."""
    found = re.search(rf"^([0-9a-f]{{64}})(\s+\*?(\S*/)?{re.escape(file)})?$", text, re.M | re.I)
    if found is None:
        raise ArtifactError(f"no SHA-256 of {file} in its checksum file: {text[:80]!r}")
    return found[1].lower()


def _place(source: IO[bytes], final: Path) -> None:
    partial = final.with_name(f".{final.name}.part")
    with partial.open("wb") as out:
        shutil.copyfileobj(source, out)
    partial.chmod(0o755)
    partial.rename(final)


def _read(url: str, into: IO[bytes]) -> None:
    try:
        with urllib.request.urlopen(url, timeout=_READ_S) as response:
            shutil.copyfileobj(response, into)
    except OSError as error:
        raise ArtifactError(f"{url} could not be fetched: {error}") from error
