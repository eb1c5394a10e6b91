"""Sends HTTP requests to a cluster's API server, authenticated as the user of a kubeconfig context."""

from __future__ import annotations

import os
import sys
import zlib
from collections.abc import Mapping
from functools import cache
from typing import Any
from urllib.parse import unquote, urlsplit

import msgspec
import urllib3

from evenkeel.base.inputs.limits import MAX_RESPONSE_MIB, MIB, LimitError
from evenkeel.kube import kubeconfig
from evenkeel.kube.access import ClusterAccess, ClusterError
from evenkeel.kube.connection import exec_plugin, fields, proxy
from evenkeel.kube.connection.credentials import Credentials, CredentialsError
from evenkeel.kube.connection.endpoint import Endpoint, is_forwarded
from evenkeel.kube.connection.login import login
from evenkeel.kube.connection.pool import NotSentError, Pool
from evenkeel.kube.tls import Tls

UNAUTHORIZED = 401


class Response(msgspec.Struct, frozen=True):
    """An HTTP response with its complete body. It may have any status."""

    status: int
    body: bytes
    headers: Mapping[str, str] = {}

    @property
    def message(self) -> str:
        """The message of the Status object in the body, or an empty string if there is none."""
        try:
            return msgspec.json.decode(self.body, type=_Status).message
        except msgspec.MsgspecError, RecursionError:
            return ""


class _Status(msgspec.Struct):
    message: str = ""


class Client:
    """A connection to a cluster's API. `server` and `user` are the entries of its kubeconfig.

    Raises:
        ValueError: A field is invalid or not supported.
        OSError: A certificate can't be used.
        CredentialsError: No credentials could be obtained.
    """

    failing_since: float | None = None  # monotonic time of the first failure since the last good response
    unresponsive: bool = False  # failing for so long that short timeouts apply; `kube.raw.get` sets both

    def __init__(self, server: Mapping[str, Any], user: Mapping[str, Any]) -> None:
        cluster, account = fields.parse(server, user)
        self.host, account = _split_server_url(cluster, account)  # https://host:port, perhaps with a path
        authority = fields.pem(cluster.certificate_authority, cluster.certificate_authority_data)
        tls = Tls(
            ca_data=authority.decode("ascii", "ignore") or None,
            server_name=cluster.tls_server_name or None,
            verify=not cluster.insecure_skip_tls_verify,
        )
        self.anonymous = Endpoint(url=self.host, tls=tls, proxy=proxy.choose(self.host, cluster.proxy_url))
        self.proxied = bool(self.anonymous.proxy)
        self._server = cluster
        self._plugin = account.plugin
        self.login = login(cluster, account)
        self._impersonation = account.impersonation
        self._uncompressed = cluster.disable_compression
        self._pool = Pool(self.endpoint())
        if self.endpoint().context() and not tls.verify:
            _warn_unverified(self.host)

    def endpoint(self, credentials: Credentials | None = None) -> Endpoint:
        """Return the API server's address, TLS settings and headers for `credentials` (default: the current ones).

        The files that it refers to exist until this process exits.
        """
        credentials = credentials or self.login.latest
        authorization = [("Authorization", credentials.authorization)] if credentials.authorization else []
        tls = msgspec.structs.replace(self.anonymous.tls, cert_file=credentials.certificate_file)
        return msgspec.structs.replace(self.anonymous, tls=tls, headers=(*authorization, *self._impersonation))

    @property
    def tls(self) -> Tls:
        """The TLS settings, with the latest client certificate."""
        return self.endpoint().tls

    def credentials(self) -> dict[str, str]:
        """Return the headers that authenticate and impersonate. They are secret, and they expire: prefer `send`.

        Raises:
            ClusterError: There are no valid credentials, or a header repeats.
        """
        headers = self.endpoint(self.login.current()).headers
        if len(dict(headers)) < len(headers):
            raise ClusterError(
                "the kubeconfig's user impersonates several groups or extra values (`as-groups`, "
                "`as-user-extra`), which Evenkeel can't send with this kind of request; use another context"
            )
        return dict(headers)

    def check_unattended(self) -> None:
        """Check that a process without this one's terminal could log in too.

        Raises:
            CredentialsError: The exec plugin needs the terminal.
        """
        if self._plugin is not None and os.isatty(0):
            exec_plugin.run(self._plugin, self._server, first=False, detached=True)

    def send(
        self,
        method: str,
        path: str,
        headers: Mapping[str, str],
        timeout_s: tuple[float, float],
        data: bytes | None = None,
    ) -> urllib3.BaseHTTPResponse:
        """Send a request and return the response with its body unread. After a 401 it is resent with new credentials.

        `timeout_s` holds the seconds to connect, and the seconds to wait for each part of the response.

        Raises:
            urllib3.exceptions.HTTPError: There is no response; `NotSentError` if the reason is on our side.
        """
        timeout = urllib3.Timeout(connect=timeout_s[0], read=timeout_s[1])
        try:
            credentials = self.login.current()
            endpoint = self.endpoint(credentials)
            response = self._send(endpoint, method, path, headers, timeout, data)
            if response.status == UNAUTHORIZED:
                if is_forwarded(path):  # the 401 may come from the pod, service or node behind the API server
                    # If the API server itself rejects the credentials, this request replaces them.
                    self.request("GET", "/api", {}, timeout_s)
                else:
                    self.login.replace(credentials)
                if self.endpoint() != endpoint:
                    response.close()
                    response = self._send(self.endpoint(), method, path, headers, timeout, data)
        except CredentialsError as error:
            raise NotSentError(str(error)) from error
        except NotSentError as error:
            self.login.record_failure(str(error))
            raise
        if response.status != UNAUTHORIZED:
            self.login.record_success()
        elif not is_forwarded(path):
            self.login.record_failure()
        return response

    def _send(
        self,
        endpoint: Endpoint,
        method: str,
        path: str,
        headers: Mapping[str, str],
        timeout: urllib3.Timeout,
        data: bytes | None,
    ) -> urllib3.BaseHTTPResponse:
        """Send a request with the endpoint's credentials, on new connections if the client certificate has changed."""
        pool = self._pool
        if pool.tls != endpoint.tls:  # open connections keep the certificate that they began with
            pool = self._pool = Pool(endpoint)
        # Drop the caller's headers that would override the kubeconfig's identity or its `disable-compression`.
        reserved = ("authorization", "impersonate-", *(["accept-encoding"] if self._uncompressed else []))
        allowed = [(name, value) for name, value in headers.items() if not name.lower().startswith(reserved)]
        return pool.send(method, path, [*endpoint.headers, *allowed], timeout, data)

    def request(
        self,
        method: str,
        path: str,
        headers: Mapping[str, str],
        timeout_s: tuple[float, float],
        data: bytes | None = None,
    ) -> Response:
        """Send a request and return the response with its complete, decompressed body.

        Raises:
            urllib3.exceptions.HTTPError: There is no response.
            LimitError: The body exceeds the size limit.
        """
        response = self.send(method, path, headers, timeout_s, data)
        try:
            return Response(response.status, _read_body(response, path.partition("?")[0]), response.headers)
        except LimitError:
            response.close()  # a connection with unread data can't be reused
            raise
        finally:
            response.release_conn()


def _read_body(response: urllib3.BaseHTTPResponse, path: str) -> bytes:
    """The body, decompressed. Raises `LimitError` if it exceeds `MAX_RESPONSE_MIB`, before or after decompression."""
    raw_body = _read_raw_body(response, path)
    if not raw_body or response.headers.get("Content-Encoding") != "gzip":
        return raw_body
    decompressor = zlib.decompressobj(16 + zlib.MAX_WBITS)
    max_bytes = MAX_RESPONSE_MIB.value * MIB
    try:
        body = decompressor.decompress(raw_body, max_bytes + 1)
    except zlib.error as error:
        raise urllib3.exceptions.DecodeError(f"the response to {path} is not valid gzip: {error}") from error
    if len(body) > max_bytes:
        raise MAX_RESPONSE_MIB.exceeded(f"the response to {path} unpacks to more than")
    if not decompressor.eof:
        raise urllib3.exceptions.DecodeError(f"the response to {path} was cut off")
    return body


def _read_raw_body(response: urllib3.BaseHTTPResponse, path: str) -> bytes:
    parts = []
    size = 0
    max_bytes = MAX_RESPONSE_MIB.value * MIB
    if response.length_remaining is not None and response.length_remaining <= max_bytes:
        return response.read(decode_content=False)  # reads no more than Content-Length
    for part in response.stream(MIB, decode_content=False):
        size += len(part)
        if size > max_bytes:
            raise MAX_RESPONSE_MIB.exceeded(f"the response to {path} is larger than")
        parts.append(part)
    return b"".join(parts)


def _split_server_url(server: fields.Server, user: fields.User) -> tuple[str, fields.User]:
    """Return the server's URL without a login, and the user. A login in the URL replaces a token, as in kubectl."""
    try:
        url = urlsplit(server.server if "://" in server.server else f"http://{server.server}")
        valid = url.scheme in ("http", "https") and url.hostname and url.port != 0
    except ValueError:  # its message may quote a password
        valid = False
    if not valid:
        raise ValueError("the cluster's `server` must be a valid https:// or http:// URL")
    authenticates = user.has_header or user.has_certificate or user.exec or user.auth_provider
    if url.scheme == "http" and authenticates and not proxy.is_loopback(url.hostname or ""):
        raise ValueError(
            "credentials are not sent unencrypted to an http:// server; use an https:// server, or remove them"
        )
    if url.username:
        name = unquote(url.username)
        password = unquote(url.password or "")
        user = msgspec.structs.replace(user, username=name, password=password, token="", token_file="")
    return f"{url.scheme}://{url.netloc.rpartition('@')[2]}{url.path.rstrip('/')}", user


@cache
def _warn_unverified(host: str) -> None:
    sys.stderr.write(f"warning: insecure-skip-tls-verify: {host} is not verified\n")


def connect(cluster: ClusterAccess) -> Client:
    """Return a client for the cluster's context. This may run its exec plugin, but does not contact the cluster.

    Raises:
        ClusterError: The kubeconfig can't be used; the message names it, the context and the field.
    """
    name, server, user = kubeconfig.entries(cluster.kubeconfig, cluster.context)
    try:
        return Client(server, user)
    except (OSError, ValueError, CredentialsError) as error:
        raise ClusterError(f"kubeconfig {cluster.kubeconfig}, context {name!r}: {error}") from None
