"""Writes a reproducible single-layer container image from local files, in the format of `docker save`."""

from __future__ import annotations

import hashlib
import io
import json
import tarfile
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import IO

import msgspec

from evenkeel.lab.artifacts.artifacts import architecture
from evenkeel.lab.artifacts.cache import sha256_of

_CREATED = "2026-01-01T00:00:00Z"  # fixed, so that equal contents make equal images


class File(msgspec.Struct, frozen=True, kw_only=True):
    """One file of an image: copied from `source`, or `text`."""

    source: Path | None = None
    text: str = ""
    mode: int = 0o755
    capability: str = ""  # a file capability by its bit's name, as `setcap NAME=ep` would set it


# The values of security.capability: version 2, effective, one permitted bit (linux/capability.h).
_CAPABILITIES = {"cap_net_bind_service": bytes.fromhex("0100000200040000000000000000000000000000")}

# Defaults that programs expect and most images have.
PATH = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}
TMP = {"/tmp": 0o1777}
ETC = {
    "/etc/passwd": File(text="root:x:0:0::/:/sbin/nologin\nnobody:x:65534:65534::/:/sbin/nologin\n", mode=0o644),
    "/etc/group": File(text="root:x:0:\nnobody:x:65534:\n", mode=0o644),
    "/etc/nsswitch.conf": File(text="hosts: files dns\n", mode=0o644),
}
NOBODY = "65534:65534"


class Recipe(msgspec.Struct, frozen=True, kw_only=True):
    """The description of an image: its files by absolute path, in addition to `ETC`, and its runtime configuration."""

    reference: str
    files: Mapping[str, File]
    links: Mapping[str, str] = {}  # absolute path → target of the symbolic link
    directories: Mapping[str, int] = msgspec.field(default_factory=TMP.copy)  # absolute path → mode
    entrypoint: tuple[str, ...] = ()
    cmd: tuple[str, ...] = ()
    env: Mapping[str, str] = msgspec.field(default_factory=PATH.copy)
    user: str = ""
    workdir: str = "/"


def write_layer(recipe: Recipe, out: IO[bytes]) -> str:
    """Write the image's only layer, an uncompressed tar, and return its SHA-256 (hex)."""
    with tarfile.open(fileobj=out, mode="w|", format=tarfile.PAX_FORMAT, bufsize=1 << 20) as tar:
        for path, mode in sorted(_parents(recipe).items()):
            entry = _entry(path, mode)
            entry.type = tarfile.DIRTYPE
            tar.addfile(entry)
        for path, target in sorted(recipe.links.items()):
            entry = _entry(path, 0o777)
            entry.type = tarfile.SYMTYPE
            entry.linkname = target
            tar.addfile(entry)
        for path, file in sorted({**ETC, **recipe.files}.items()):
            entry = _entry(path, file.mode)
            if file.capability:
                value = _CAPABILITIES[file.capability].decode("latin-1")
                entry.pax_headers = {"SCHILY.xattr.security.capability": value}
            with file.source.open("rb") if file.source else io.BytesIO(file.text.encode()) as content:
                _add(tar, entry, content)
    return sha256_of(out)


def save(recipe: Recipe, archive: Path) -> str:
    """Write the image as a docker-save archive, and return its id in the form `sha256:HEX`."""
    with tempfile.TemporaryFile(dir=archive.parent) as layer:
        digest = write_layer(recipe, layer)
        config = json.dumps(
            {
                "architecture": architecture(),
                "os": "linux",
                "created": _CREATED,
                "config": {
                    "User": recipe.user,
                    "Env": [f"{name}={value}" for name, value in recipe.env.items()],
                    "Entrypoint": recipe.entrypoint,
                    "Cmd": recipe.cmd,
                    "WorkingDir": recipe.workdir,
                },
                "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
                "history": [{"created": _CREATED, "created_by": "evenkeel: assembled from files"}],
            },
            sort_keys=True,
        ).encode()
        image = hashlib.sha256(config).hexdigest()
        manifest = [{"Config": f"{image}.json", "RepoTags": [recipe.reference], "Layers": [f"{digest}.tar"]}]
        with tarfile.open(archive, mode="w", format=tarfile.PAX_FORMAT) as tar:
            _add(tar, _entry(f"{digest}.tar", 0o644), layer)
            _add(tar, _entry(f"{image}.json", 0o644), io.BytesIO(config))
            _add(tar, _entry("manifest.json", 0o644), io.BytesIO(json.dumps(manifest).encode()))
    return f"sha256:{image}"


def _parents(recipe: Recipe) -> dict[str, int]:
    """Return every directory that the image's paths need, with its mode."""
    paths = (*ETC, *recipe.files, *recipe.links, *recipe.directories)
    modes = {str(parent): 0o755 for path in paths for parent in Path(path).parents} | dict(recipe.directories)
    modes.pop("/", None)
    return modes


def _entry(path: str, mode: int) -> tarfile.TarInfo:
    entry = tarfile.TarInfo(path.lstrip("/"))
    entry.mode = mode
    entry.mtime = 0
    return entry


def _add(tar: tarfile.TarFile, entry: tarfile.TarInfo, content: IO[bytes]) -> None:
    entry.size = content.seek(0, io.SEEK_END)
    content.seek(0)
    tar.addfile(entry, content)
