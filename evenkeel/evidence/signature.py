"""Signatures by OpenSSH: whoever has `ssh-keygen` can check them, on every system and without a network.

A key may also be in an agent or on a security key: name its public half.
"""

from __future__ import annotations

import re
import shutil
import subprocess
import tempfile
from pathlib import Path

from evenkeel.confidentiality import redact

PURPOSE = "evenkeel-evidence"
"""What the signature is for (OpenSSH's namespace): one made for something else does not count."""
PATIENCE_S = 300  # for a passphrase, or a touch of a security key


class EvidenceError(Exception):
    """It can't be made, or is not what was signed; the text says why, in one line."""


def sign(content: bytes, key: Path) -> bytes:
    """Asks for a passphrase on the terminal, if the key has one. Raises `EvidenceError`."""
    with tempfile.TemporaryDirectory(prefix="evenkeel-") as folder:
        file = Path(folder, "content")
        file.write_bytes(content)
        _keygen("sign", "-f", str(key), "-n", PURPOSE, str(file))
        return file.with_name("content.sig").read_bytes()


def signer(content: bytes, signature: bytes, signers: Path | None) -> str:
    """Who signed. With a file of allowed signers (see `man ssh-keygen`) it is a name of that file; without one, the
    fingerprint of a key that could be anybody's. Raises `EvidenceError`.
    """
    with tempfile.TemporaryDirectory(prefix="evenkeel-") as folder:
        file = Path(folder, "signature")
        file.write_bytes(signature)
        if signers is None:
            said = _keygen("check-novalidate", "-n", PURPOSE, "-s", str(file), content=content)
            found = re.search(r"SHA256:\S+", said)
            return f"key {found[0]}" if found else said.strip()
        names = _keygen("find-principals", "-f", str(signers), "-s", str(file)).splitlines()
        name = names[0].strip()
        _keygen("verify", "-f", str(signers), "-I", name, "-n", PURPOSE, "-s", str(file), content=content)
        return name


def _keygen(action: str, *options: str, content: bytes | None = None) -> str:
    program = shutil.which("ssh-keygen")
    if program is None:
        raise EvidenceError("ssh-keygen was not found: install OpenSSH's client")
    try:
        ended = subprocess.run(
            [program, "-Y", action, *options], input=content, capture_output=True, check=False, timeout=PATIENCE_S
        )
    except subprocess.TimeoutExpired:
        raise EvidenceError(f"ssh-keygen did not end within {PATIENCE_S} s") from None
    said = (ended.stdout + ended.stderr).decode(errors="replace")
    if ended.returncode:
        raise EvidenceError(f"ssh-keygen: {' '.join(redact.message(said).split()) or ended.returncode}")
    return ended.stdout.decode(errors="replace")
