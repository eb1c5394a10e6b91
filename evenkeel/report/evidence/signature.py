"""Creates and verifies OpenSSH signatures, which anyone can check offline with `ssh-keygen`.

To sign with a key in an agent or on a security key, pass its public key file.
"""

from __future__ import annotations

import re
import shutil
import subprocess
import tempfile
from pathlib import Path

from evenkeel.base.confidentiality import redact

NAMESPACE = "evenkeel-evidence"
"""The OpenSSH signature namespace. Signatures made for another namespace are rejected."""
KEYGEN_TIMEOUT_S = 300  # allows time to enter a passphrase or touch a security key


class EvidenceError(Exception):
    """A bundle cannot be created or fails verification."""


def sign(content: bytes, key: Path) -> bytes:
    """Return the signature of `content`. Prompts on the terminal if the key has a passphrase.

    Raises:
        EvidenceError: ssh-keygen is missing, failed or timed out.
    """
    with tempfile.TemporaryDirectory(prefix="evenkeel-") as folder:
        file = Path(folder, "content")
        file.write_bytes(content)
        _keygen("sign", "-f", str(key), "-n", NAMESPACE, str(file))
        return file.with_name("content.sig").read_bytes()


def signer(content: bytes, signature: bytes, signers: Path | None) -> str:
    """Verify `signature` and return who made it.

    With an allowed signers file (see `man ssh-keygen`), the result is a name from that file. Without one, it is the
    fingerprint of a key whose owner is not verified.

    Raises:
        EvidenceError: The signature is not valid, or ssh-keygen could not be run.
    """
    with tempfile.TemporaryDirectory(prefix="evenkeel-") as folder:
        file = Path(folder, "signature")
        file.write_bytes(signature)
        if signers is None:
            output = _keygen("check-novalidate", "-n", NAMESPACE, "-s", str(file), content=content)
            fingerprint = re.search(r"SHA256:\S+", output)
            return f"key {fingerprint[0]}" if fingerprint else output.strip()
        names = _keygen("find-principals", "-f", str(signers), "-s", str(file)).splitlines()
        name = names[0].strip()
        _keygen("verify", "-f", str(signers), "-I", name, "-n", NAMESPACE, "-s", str(file), content=content)
        return name


def _keygen(action: str, *options: str, content: bytes | None = None) -> str:
    program = shutil.which("ssh-keygen")
    if program is None:
        raise EvidenceError("ssh-keygen was not found: install OpenSSH's client")
    try:
        process = subprocess.run(
            [program, "-Y", action, *options], input=content, capture_output=True, check=False, timeout=KEYGEN_TIMEOUT_S
        )
    except subprocess.TimeoutExpired:
        raise EvidenceError(
            f"ssh-keygen did not finish within {KEYGEN_TIMEOUT_S} s; check whether it was waiting for a passphrase"
        ) from None
    output = (process.stdout + process.stderr).decode(errors="replace")
    if process.returncode:
        raise EvidenceError(f"ssh-keygen failed: {' '.join(redact.message(output).split()) or process.returncode}")
    return process.stdout.decode(errors="replace")
