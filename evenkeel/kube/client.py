"""The way to a cluster's API with the credentials of a kubeconfig: requests, and bytes as they come.

Certificates and tokens need no more than an HTTP client. Whatever else a cloud's kubeconfig asks for (a program to run,
a proxy, an identity provider) is left to the official client, and so are streams: importing it takes longer than
reading a small cluster.
"""

from __future__ import annotations

import os
import time
import zlib
from base64 import b64decode
from collections.abc import Mapping
from contextlib import suppress
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Any

import msgspec
import urllib3

from evenkeel.kube import key_files, kubeconfig, official
from evenkeel.kube.access import Access, ClusterError
from evenkeel.kube.tls import Tls
from evenkeel.limits import ANSWER_MIB, MIB, LimitError

if TYPE_CHECKING:
    from kubernetes.client import ApiClient

CONNECTIONS = 32
TOKEN_S = 60.0
_OF_CLUSTER = frozenset(
    {"server", "certificate-authority", "certificate-authority-data", "insecure-skip-tls-verify", "extensions"}
)
_OF_USER = frozenset(
    {"client-certificate", "client-certificate-data", "client-key", "client-key-data", "token", "tokenFile"}
)
_PROXIES = ("HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY")


class Answer(msgspec.Struct, frozen=True):
    """Any status is an answer."""

    status: int
    body: bytes
    headers: Mapping[str, str] = {}

    @property
    def message(self) -> str:
        """What the API server says in it of an error; empty when it says nothing."""
        try:
            return msgspec.json.decode(self.body, type=_Status).message
        except (msgspec.MsgspecError, RecursionError):
            return ""


class _Status(msgspec.Struct):
    message: str = ""


class Client:
    """An authenticated way to a cluster's API, by certificate or token. `server` and `user` are the entries of its
    kubeconfig; `cluster` is only needed for `official`.
    """

    proxied: bool = False  # then something between here and there may add credentials of its own
    trouble_since: float | None = None  # by the monotonic clock, while no answer is a good one
    silent: bool = False  # for so long that it gets little time (both by `kube.raw.get`)

    def __init__(self, server: Mapping[str, Any], user: Mapping[str, Any], cluster: Access | None = None) -> None:
        self.host = str(server["server"]).rstrip("/")  # https://host:port, perhaps with a path
        self._cluster = cluster
        self._token = str(user.get("token") or "")
        self._token_file = "" if self._token else str(user.get("tokenFile") or "")
        if self._token_file:
            self._read_token()
        authority = server.get("certificate-authority-data")
        pair = [user.get(f"client-{part}-data") for part in ("certificate", "key")]
        kept = key_files.kept(b"\n".join(b64decode(part or "") for part in pair)) if all(pair) else None
        self.tls = Tls(  # for another process too; its files last as long as this one
            ca_file=None if authority else server.get("certificate-authority"),
            ca_data=b64decode(authority).decode() if authority else None,
            cert_file=kept or user.get("client-certificate"),
            key_file=None if kept else user.get("client-key"),
            verify=not server.get("insecure-skip-tls-verify"),
        )
        context = self.tls.context() if self.host.startswith("https:") else None
        self._pool = urllib3.PoolManager(maxsize=CONNECTIONS, ssl_context=context)

    @cached_property
    def official(self) -> ApiClient:
        """The official client with the same credentials, for streams. Loaded when it is first asked for."""
        assert self._cluster is not None
        return official.client(self._cluster)

    def credentials(self) -> dict[str, str]:
        """The headers that authenticate, beside a client certificate. Secret: never into a file or a log. A token in a
        file is read again now and then: in a pod it is replaced before it expires.
        """
        if self._token_file and time.monotonic() - self._token_read > TOKEN_S:
            with suppress(OSError):  # the one that we have may still be good
                self._read_token()
        return {"Authorization": f"Bearer {self._token}"} if self._token else {}

    def _read_token(self) -> None:
        self._token = Path(self._token_file).read_text().strip()
        self._token_read = time.monotonic()

    def send(
        self,
        method: str,
        path: str,
        headers: Mapping[str, str],
        timeout_s: tuple[float, float],
        data: bytes | None = None,
    ) -> urllib3.BaseHTTPResponse:
        """The response to one request, of which only the head has been read. `timeout_s` is that of connecting, and of
        waiting for something to come. Raises urllib3's HTTPError when there is no answer.
        """
        return self._pool.request(
            method,
            self.host + path,
            body=data,
            headers={**self.credentials(), **headers},
            timeout=urllib3.Timeout(connect=timeout_s[0], read=timeout_s[1]),
            retries=False,  # whoever asks tries again, and knows how often
            preload_content=False,
        )

    def ask(
        self,
        method: str,
        path: str,
        headers: Mapping[str, str],
        timeout_s: tuple[float, float],
        data: bytes | None = None,
    ) -> Answer:
        """The whole answer. Raises like `send`, and `LimitError` when it is too long."""
        response = self.send(method, path, headers, timeout_s, data)
        try:
            return Answer(response.status, _body(response, path.partition("?")[0]), response.headers)
        except LimitError:
            response.close()  # what is left unread can't be followed by another answer
            raise
        finally:
            response.release_conn()


def _body(response: urllib3.BaseHTTPResponse, where: str) -> bytes:
    """The body, decompressed. Raises `LimitError` if it exceeds `ANSWER_MIB`, before or after decompression."""
    sent = _sent(response, where)
    if not sent or response.headers.get("Content-Encoding") != "gzip":
        return sent
    gzip, most = zlib.decompressobj(16 + zlib.MAX_WBITS), ANSWER_MIB.value * MIB
    try:
        body = gzip.decompress(sent, most + 1)
    except zlib.error as error:
        raise urllib3.exceptions.DecodeError(f"the answer to {where} is not valid gzip: {error}") from error
    if len(body) > most:
        raise ANSWER_MIB.passed(f"the answer to {where} unpacks to more than")
    if not gzip.eof:
        raise urllib3.exceptions.DecodeError(f"the answer to {where} was cut off")
    return body


def _sent(response: urllib3.BaseHTTPResponse, where: str) -> bytes:
    parts, size, most = [], 0, ANSWER_MIB.value * MIB
    if response.length_remaining is not None and response.length_remaining <= most:
        return response.read(decode_content=False)  # no more than that is taken, whatever comes
    for part in response.stream(MIB, decode_content=False):
        size += len(part)
        if size > most:
            raise ANSWER_MIB.passed(f"the answer to {where} is longer than")
        parts.append(part)
    return b"".join(parts)


class Official(Client):
    """By whatever the official client makes of the kubeconfig."""

    def __init__(self, client: ApiClient) -> None:
        configuration: Any = client.configuration
        self.official = client
        self.host = str(configuration.host).rstrip("/")
        self.proxied = bool(configuration.proxy)
        self.tls = Tls(
            ca_file=configuration.ssl_ca_cert or None,
            ca_data=getattr(configuration, "ca_cert_data", None),
            cert_file=configuration.cert_file,
            key_file=configuration.key_file,
            server_name=configuration.tls_server_name,
            verify=bool(configuration.verify_ssl),
        )
        self._pool = client.rest_client.pool_manager

    def credentials(self) -> dict[str, str]:
        settings = self.official.configuration.auth_settings().values()
        return {str(s["key"]): str(s["value"]) for s in settings if s.get("in") == "header" and s.get("value")}


def connect(cluster: Access) -> Client:
    """A way to the API of a cluster. Raises ClusterError when its kubeconfig can't be used."""
    name, server, user = kubeconfig.entries(cluster.kubeconfig, cluster.context)
    # A certificate in the file and its key beside it, or the like: the official client knows what to do.
    half = bool(user.get("client-certificate-data")) != bool(user.get("client-key-data"))
    proxied = any(os.environ.get(variable) or os.environ.get(variable.lower()) for variable in _PROXIES)
    if half or proxied or not (server.keys() <= _OF_CLUSTER and user.keys() <= _OF_USER):
        return Official(official.client(cluster))
    try:
        return Client(server, user, cluster)
    except (OSError, ValueError, TypeError) as error:
        raise ClusterError(f"kubeconfig {cluster.kubeconfig}, context {name!r}: {error}") from error
