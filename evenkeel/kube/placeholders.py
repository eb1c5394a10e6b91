"""Recognizes the values in manifests that are replaced before they reach the API server."""

from __future__ import annotations

import re

_VARIABLE = re.compile(r"\$\{[A-Za-z_]\w*[}:=^,#%/]")
ENCRYPTED_PREFIX = "ENC[AES256_GCM,"
"""The start of a value that SOPS has encrypted."""


def is_encrypted(value: object) -> bool:
    """Return whether `value` is a string that SOPS has encrypted."""
    return isinstance(value, str) and value.startswith(ENCRYPTED_PREFIX)


def is_placeholder(value: object) -> bool:
    """Return whether `value` is encrypted, or is a string with a `${variable}` for Flux or envsubst."""
    return is_encrypted(value) or (isinstance(value, str) and _VARIABLE.search(value) is not None)
