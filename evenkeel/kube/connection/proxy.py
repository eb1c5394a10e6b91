"""Chooses the proxy for a URL as kubectl does, and opens tunnels through HTTP, HTTPS and SOCKS5 proxies.

Source: documentation of the Go package golang.org/x/net/http/httpproxy; RFC 9110, section 9.3.6.
"""

from __future__ import annotations

import http.client
import os
import selectors
import socket
import ssl
import threading
from base64 import b64encode
from contextlib import ExitStack, suppress
from functools import lru_cache
from ipaddress import ip_address, ip_network
from urllib.parse import unquote, urlsplit

from evenkeel.base.confidentiality import redact
from evenkeel.kube.tls import Tls

DEFAULT_PORT_BY_SCHEME = {"http": 80, "https": 443, "socks5": 1080, "socks5h": 1080}
_CHUNK = 65536  # more than a TLS record, so that no decrypted bytes wait where `select` can't see them
_LOGIN_HINT = "check the user and password in the proxy's URL"
_ADDRESS_HINT = "check `proxy-url` in the kubeconfig, or $HTTPS_PROXY"


class ProxyError(OSError):
    """The proxy itself can't be reached or does not admit us. This says nothing about the server behind it."""


def choose(url: str, proxy_url: str = "") -> str:
    """Return the URL of the proxy for `url`: `proxy_url`, else the environment's. It is empty for a direct connection.

    Raises:
        ValueError: The proxy's URL is invalid.
    """
    chosen = proxy_url or _from_environment(url)
    with suppress(ValueError):  # its message may quote a password
        parts = urlsplit(chosen)
        misplaced_login = "@" in parts.path + parts.query + parts.fragment  # a password with an unescaped / ? or #
        if not chosen or (parts.scheme in DEFAULT_PORT_BY_SCHEME and address(chosen)[0] and not misplaced_login):
            return chosen
    origin = "`proxy-url`" if proxy_url else f"${urlsplit(url).scheme.upper()}_PROXY"
    raise ValueError(f"{origin} must be a valid http://, https:// or socks5:// URL")


def address(url: str) -> tuple[str, int]:
    """Return the host and the port of a URL."""
    parts = urlsplit(url)
    return parts.hostname or "", parts.port or DEFAULT_PORT_BY_SCHEME[parts.scheme]


def is_loopback(host: str) -> bool:
    """Return whether a host name or address is this machine's loopback."""
    try:
        return ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


def tunnel(proxy: str, destination: tuple[str, int], tls: Tls, timeout_s: float | None) -> socket.socket:
    """Return a socket to `destination`, whose name the proxy resolves. `tls` applies to an https:// proxy.

    Raises:
        ProxyError: The proxy can't be used.
        OSError: The proxy can't reach the destination.
    """
    if urlsplit(proxy).scheme.startswith("socks5"):
        stream = _socks(proxy, destination, timeout_s)
    else:
        stream = _http(proxy, destination, tls, timeout_s)
    stream.settimeout(timeout_s)
    return stream


def _variable(name: str) -> str:
    return os.environ.get(name.upper()) or os.environ.get(name, "")


def _from_environment(url: str) -> str:
    host, port = address(url)
    proxy = _variable(f"{urlsplit(url).scheme}_proxy")
    exceptions = [entry.strip() for entry in _variable("no_proxy").lower().split(",")]
    if not proxy or is_loopback(host) or any(_matches(entry, host, port) for entry in exceptions if entry):
        return ""
    return proxy if "://" in proxy else f"http://{proxy}"


def _matches(entry: str, host: str, port: int) -> bool:
    """Return whether an entry of NO_PROXY covers the host. A leading dot covers subdomains only."""
    for candidate in (entry, entry.removesuffix(f":{port}").strip("[]")):
        with suppress(ValueError):
            if ip_address(host) in ip_network(candidate, strict=False):
                return True
    name = entry.removesuffix(f":{port}")
    domain = name.removeprefix("*.").removeprefix(".")
    return name in ("*", host) or host.endswith(f".{domain}")


def _socks(proxy: str, destination: tuple[str, int], timeout_s: float | None) -> socket.socket:
    import socks

    parts = urlsplit(proxy)
    name = f"proxy {redact.address(proxy)}"
    host, port = address(proxy)
    try:
        stream = socks.create_connection(
            destination,
            timeout=timeout_s,
            proxy_type=socks.SOCKS5,
            proxy_addr=host,
            proxy_port=port,
            proxy_username=unquote(parts.username or ""),
            proxy_password=unquote(parts.password or ""),
            socket_options=[(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)],
        )
    except (socks.ProxyConnectionError, socket.gaierror) as error:
        raise ProxyError(f"{name} can't be reached: {getattr(error, 'socket_err', error)}; {_ADDRESS_HINT}") from None
    except socks.ProxyError as error:
        cause = error.socket_err or error
        if isinstance(cause, socks.SOCKS5AuthError):
            raise ProxyError(f"{name} refused the login; {_LOGIN_HINT}") from None
        if isinstance(cause, TimeoutError):
            raise cause from None
        raise ConnectionRefusedError(f"{name} can't reach the server: {cause}") from None
    return socket.socket(fileno=stream.detach())


def _http(proxy: str, destination: tuple[str, int], tls: Tls, timeout_s: float | None) -> socket.socket:
    """Return a socket that is tunnelled to `destination` through an HTTP or HTTPS proxy, with CONNECT."""
    with ExitStack() as on_error:
        try:
            stream = on_error.enter_context(socket.create_connection(address(proxy), timeout_s))
            stream.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if urlsplit(proxy).scheme == "https":
                stream = on_error.enter_context(_context(tls).wrap_socket(stream, server_hostname=address(proxy)[0]))
        except OSError as error:
            raise ProxyError(f"proxy {redact.address(proxy)} can't be reached: {error}; {_ADDRESS_HINT}") from None
        _request_tunnel(stream, proxy, destination)
        on_error.pop_all()
    if not isinstance(stream, ssl.SSLSocket):
        return stream
    # The ssl module can't run TLS over a TLS socket. So the caller gets one end of a plain socket pair, and a thread
    # copies data between the other end and the proxy.
    inner, outer = socket.socketpair()
    threading.Thread(target=_relay, args=(stream, outer), name="https-proxy", daemon=True).start()
    return inner


@lru_cache(maxsize=4)
def _context(tls: Tls) -> ssl.SSLContext:
    context = tls.context()
    context.load_default_certs()
    return context


def _request_tunnel(stream: socket.socket, proxy: str, destination: tuple[str, int]) -> None:
    parts = urlsplit(proxy)
    name = f"proxy {redact.address(proxy)}"
    host, port = destination
    authority = f"[{host}]:{port}" if ":" in host else f"{host}:{port}"
    lines = [f"CONNECT {authority} HTTP/1.1", f"Host: {authority}"]
    if parts.username is not None:
        login = unquote(f"{parts.username}:{parts.password or ''}")
        lines.append(f"Proxy-Authorization: Basic {b64encode(login.encode()).decode()}")
    stream.sendall("\r\n".join([*lines, "", ""]).encode())
    with http.client.HTTPResponse(stream, method="CONNECT") as response:
        try:
            response.begin()
        except http.client.HTTPException:
            raise ProxyError(f"{name} sent no HTTP response; check its scheme and port") from None
    if response.status >= 500:
        raise ConnectionRefusedError(f"{name} can't reach the server ({response.status}); check the server's address")
    if response.status in (401, 407):
        raise ProxyError(f"{name} refused the login ({response.status}); {_LOGIN_HINT}")
    if response.status != 200:
        raise ProxyError(
            f"{name} refused a tunnel to {authority} ({response.status}); check that it allows CONNECT to this address"
        )


def _relay(secured: ssl.SSLSocket, plain: socket.socket) -> None:
    """Copy data between the proxy's TLS socket and the caller's plain one, until either side closes."""
    with plain, suppress(OSError):
        _copy_until_closed(secured, plain)
        # Signal the end to the caller, but discard what it still writes instead of failing it: a websocket client
        # replies to the server's close message.
        plain.setblocking(True)
        plain.shutdown(socket.SHUT_WR)
        while plain.recv(_CHUNK):
            pass


def _copy_until_closed(secured: ssl.SSLSocket, plain: socket.socket) -> None:
    with secured, selectors.DefaultSelector() as selector, suppress(OSError):
        selector.register(secured, selectors.EVENT_READ, (secured, plain))
        selector.register(plain, selectors.EVENT_READ, (plain, secured))
        while True:
            for key, _ in selector.select():
                source, sink = key.data
                source.setblocking(False)  # a TLS record may be incomplete, or carry no data
                sink.setblocking(True)
                with suppress(ssl.SSLWantReadError):
                    data = source.recv(_CHUNK)
                    if not data:
                        return
                    sink.sendall(data)
