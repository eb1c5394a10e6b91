"""Reads the user's own credentials for a registry, from Docker's config.json or from a helper that it names.

Source: Docker documentation, "docker login" (credential stores and helpers).
"""

from __future__ import annotations

import base64
import os
import subprocess
import threading
from contextlib import suppress
from pathlib import Path

import msgspec

from evenkeel.audit.registry.references import registry_host
from evenkeel.base.inputs import bounded_json, programs

HELPER_TIMEOUT_S = 15.0


class _Login(msgspec.Struct):
    auth: str = ""  # USER:PASSWORD in base64
    username: str = ""
    password: str = ""


class _Config(msgspec.Struct, rename="camel"):
    auths: dict[str, _Login] = {}
    cred_helpers: dict[str, str] = {}
    creds_store: str = ""


class _HelperOutput(msgspec.Struct, rename="pascal"):
    username: str
    secret: str


class DockerConfig:
    """The logins in $DOCKER_CONFIG or ~/.docker. A missing file has none. It is safe for threads."""

    def __init__(self) -> None:
        """Raises `ValueError` if the file is invalid."""
        file = Path(os.environ.get("DOCKER_CONFIG") or Path.home() / ".docker") / "config.json"
        self._config = _Config()
        try:
            with suppress(OSError):
                self._config = bounded_json.decode(file.read_bytes().strip() or b"{}", _Config)
        except msgspec.DecodeError as error:
            raise ValueError(f"{file} is not valid ({error}); correct it") from error
        self._headers: dict[str, str] = {}
        self._lock = threading.Lock()

    def authorization(self, registry: str) -> str:
        """Return the Authorization header for exactly this host and port, or an empty string.

        A helper is asked once, and only about a registry that the file lists, never about one that only an image names.
        """
        with self._lock:
            if registry not in self._headers:
                encoded = self._look_up(registry)
                self._headers[registry] = encoded and f"Basic {encoded}"
            return self._headers[registry]

    def _look_up(self, registry: str) -> str:
        for server, helper in self._config.cred_helpers.items():
            if _host(server) == registry:
                return _ask_helper(helper, server)
        for server, login in self._config.auths.items():
            if _host(server) == registry:
                stored = _ask_helper(self._config.creds_store, server) if self._config.creds_store else ""
                return stored or login.auth.strip() or _encode(login.username, login.password)
        return ""


def _host(server: str) -> str:
    return registry_host(server.rpartition("://")[2].partition("/")[0])


def _encode(user: str, password: str) -> str:
    return base64.b64encode(f"{user}:{password}".encode()).decode() if password else ""


def _ask_helper(name: str, server: str) -> str:
    """Return `USER:PASSWORD` in base64 from a Docker credential helper, or an empty string if that fails.

    The helper is the user's own program, so it inherits their environment. Its errors may hold secrets and are dropped.
    """
    program = None if "/" in name else programs.find(f"docker-credential-{name}")
    if program is None:
        return ""
    try:
        done = subprocess.run(
            [program, "get"], input=server.encode(), capture_output=True, timeout=HELPER_TIMEOUT_S, check=True, cwd="/"
        )
        output = msgspec.json.decode(done.stdout, type=_HelperOutput)
    except OSError, subprocess.SubprocessError, msgspec.DecodeError:
        return ""
    return _encode(output.username, output.secret)
