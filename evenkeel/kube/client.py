"""Requests to a cluster's API as the identity of a kubeconfig context. See docs/decisions/0019."""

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

from evenkeel.inputs.limits import ANSWER_MIB, MIB, LimitError
from evenkeel.kube import kubeconfig
from evenkeel.kube.access import Access, ClusterError
from evenkeel.kube.connection import exec_plugin, fields, proxy
from evenkeel.kube.connection.credentials import Credentials, CredentialsError
from evenkeel.kube.connection.endpoint import Endpoint, is_forwarded
from evenkeel.kube.connection.login import login
from evenkeel.kube.connection.pool import NotSentError, Pool
from evenkeel.kube.tls import Tls

UNAUTHORIZED = 401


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
    """A connection to a cluster's API. `server` and `user` are the entries of its kubeconfig.

    Raises:
        ValueError: A field can't be honoured.
        OSError: A certificate can't be used.
        CredentialsError: There are no credentials to be had.
    """

    trouble_since: float | None = None  # by the monotonic clock, while no answer is a good one
    silent: bool = False  # for so long that it gets little time (both by `kube.raw.get`)

    def __init__(self, server: Mapping[str, Any], user: Mapping[str, Any]) -> None:
        cluster, account = fields.parse(server, user)
        self.host, account = _address(cluster, account)  # https://host:port, perhaps with a path
        authority = fields.pem(cluster.certificate_authority, cluster.certificate_authority_data)
        tls = Tls(
            ca_data=authority.decode("ascii", "ignore") or None,
            server_name=cluster.tls_server_name or None,
            verify=not cluster.insecure_skip_tls_verify,
        )
        self.anonymous = Endpoint(url=self.host, tls=tls, proxy=proxy.choose(self.host, cluster.proxy_url))
        self.proxied = bool(self.anonymous.proxy)
        self._server, self._plugin = cluster, account.plugin
        self.login = login(cluster, account)
        self._impersonation = account.impersonation
        self._uncompressed = cluster.disable_compression
        self._pool = Pool(self.endpoint())
        if self.endpoint().context() and not tls.verify:
            _warn_unverified(self.host)

    def endpoint(self, credentials: Credentials | None = None) -> Endpoint:
        """Return the endpoint with these credentials, by default the latest. Its files last as long as this process."""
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
            raise ClusterError("this request can't impersonate several groups or extra values; use another context")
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
                if is_forwarded(path):  # it may be the application's 401: let the API server itself decide
                    self.ask("GET", "/api", {}, timeout_s)
                else:
                    self.login.replace(credentials)
                if self.endpoint() != endpoint:
                    response.close()
                    response = self._send(self.endpoint(), method, path, headers, timeout, data)
        except CredentialsError as error:
            raise NotSentError(str(error)) from error
        except NotSentError as error:
            self.login.rejected(str(error))
            raise
        if response.status != UNAUTHORIZED:
            self.login.accepted()
        elif not is_forwarded(path):
            self.login.rejected()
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
        pool = self._pool
        if pool.tls != endpoint.tls:  # open connections keep the certificate that they began with
            pool = self._pool = Pool(endpoint)
        # No caller can change the identity.
        reserved = ("authorization", "impersonate-", *(["accept-encoding"] if self._uncompressed else []))
        allowed = [(name, value) for name, value in headers.items() if not name.lower().startswith(reserved)]
        return pool.send(method, path, [*endpoint.headers, *allowed], timeout, data)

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


def _address(server: fields.Server, user: fields.User) -> tuple[str, fields.User]:
    """Return the server's URL without a login, and the user. A login in the URL replaces a token, as in kubectl."""
    try:
        url = urlsplit(server.server if "://" in server.server else f"http://{server.server}")
        valid = url.scheme in ("http", "https") and url.hostname and url.port != 0
    except ValueError:  # its message may quote a password
        valid = False
    if not valid:
        raise ValueError("`server` must be a valid https:// or http:// URL")
    authenticates = user.has_header or user.has_certificate or user.exec or user.auth_provider
    if url.scheme == "http" and authenticates and not proxy.is_loopback(url.hostname or ""):
        raise ValueError("credentials are not sent unencrypted; use an https:// server, or remove them")
    if url.username:
        name, password = unquote(url.username), unquote(url.password or "")
        user = msgspec.structs.replace(user, username=name, password=password, token="", token_file="")
    return f"{url.scheme}://{url.netloc.rpartition('@')[2]}{url.path.rstrip('/')}", user


@cache
def _warn_unverified(host: str) -> None:
    sys.stderr.write(f"warning: insecure-skip-tls-verify: {host} is not verified\n")


def connect(cluster: Access) -> Client:
    """Return a client for the cluster's context. This may run its exec plugin, but does not contact the cluster.

    Raises:
        ClusterError: The kubeconfig can't be used; the message names it, the context and the field.
    """
    name, server, user = kubeconfig.entries(cluster.kubeconfig, cluster.context)
    try:
        return Client(server, user)
    except (OSError, ValueError, CredentialsError) as error:
        raise ClusterError(f"kubeconfig {cluster.kubeconfig}, context {name!r}: {error}") from None
