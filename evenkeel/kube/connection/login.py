"""Chooses the source of a user's credentials, with kubectl's precedence."""

from __future__ import annotations

import math
import threading
import time
from base64 import b64encode
from pathlib import Path

import msgspec

from evenkeel.kube.connection import exec_plugin, key_files, oidc
from evenkeel.kube.connection.credentials import Cache, Credentials, CredentialsError
from evenkeel.kube.connection.fields import Server, User, pem
from evenkeel.kube.tls import Tls

CREDENTIAL_FILE_REREAD_S = (
    60.0  # token and certificate files are replaced before they expire, as the kubelet does in a pod
)

_shared: dict[bytes, Cache] = {}
_lock = threading.Lock()


def login(server: Server, user: User) -> Cache:
    """Return the user's credentials. All clients of a process share those of an exec plugin.

    Raises:
        CredentialsError: No credentials could be obtained.
    """
    if user.plugin is None:
        return Cache(_Source(server, user).fetch)
    key = msgspec.json.encode((server, user.plugin))
    with _lock:
        if key not in _shared:
            _shared[key] = Cache(_Source(server, user).fetch)
        return _shared[key]


class _Source:
    """Fetches credentials. A file that is missing or half written, as during a rotation, keeps its last content."""

    def __init__(self, server: Server, user: User) -> None:
        self._server = server
        self._user = user
        self._token = user.token.strip()
        self._certificate_file: str | None = None
        self._first = True

    def fetch(self) -> Credentials:
        first = self._first
        self._first = False
        try:
            if self._user.plugin:
                return exec_plugin.run(self._user.plugin, self._server, first=first)
            return self._from_kubeconfig()
        except (OSError, ValueError) as error:
            raise CredentialsError(
                f"the credentials can't be loaded: {error}; check the user in the kubeconfig"
            ) from None

    def _from_kubeconfig(self) -> Credentials:
        """Return credentials without an exec plugin. Those from files expire soon, so that the files are read again."""
        user = self._user
        if user.token_file:
            self._read_token()
        if user.has_certificate:
            self._read_certificate()
        if user.auth_provider and not user.has_header:
            return msgspec.structs.replace(oidc.fetch(user.auth_provider), certificate_file=self._certificate_file)
        authorization = f"Bearer {self._token}" if self._token else ""
        if user.username:
            authorization = f"Basic {b64encode(f'{user.username}:{user.password}'.encode()).decode()}"
        expires = time.time() + CREDENTIAL_FILE_REREAD_S if user.token_file or user.client_certificate else math.inf
        return Credentials(authorization=authorization, certificate_file=self._certificate_file, expires=expires)

    def _read_token(self) -> None:
        try:
            self._token = Path(self._user.token_file).read_text().strip() or self._token
        except OSError:
            if not self._token:
                raise
        if not self._token:
            raise ValueError(f"the token file {self._user.token_file} is empty")

    def _read_certificate(self) -> None:
        user = self._user
        try:
            certificate = pem(user.client_certificate, user.client_certificate_data)
            file = key_files.store(certificate + b"\n" + pem(user.client_key, user.client_key_data))
            if self._certificate_file not in (None, file):
                # In a rotation, the new certificate may not match the key yet. This then raises, and the previous pair
                # stays in use.
                Tls(cert_file=file, verify=False).context()
            self._certificate_file = file
        except OSError:
            if not self._certificate_file:
                raise
