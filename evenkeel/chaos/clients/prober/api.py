"""Probes of the API server: they take their TLS settings, proxy and identity from the cluster's `Endpoint`."""

from __future__ import annotations

import asyncio
from concurrent.futures import ThreadPoolExecutor

import msgspec

from evenkeel.chaos.clients.prober import transport
from evenkeel.chaos.history.probe_target import Target
from evenkeel.kube.connection.endpoint import Endpoint, is_forwarded

# The pool is large because a tunnel to a dead server blocks its thread until the timeout, and probes must not queue.
_tunnels = ThreadPoolExecutor(max_workers=1024, thread_name_prefix="tunnel")


class _Status(msgspec.Struct):
    kind: str
    reason: str


def with_endpoint(target: Target, endpoint: Endpoint | None) -> Target:
    """Return the target with the endpoint's TLS settings and identity if it is an API target, else unchanged.

    Raises:
        ValueError: It is an API target, but its URL is not below the endpoint's.
    """
    if not target.api:
        return target
    if endpoint is None or not endpoint.contains_url(target.url):
        raise ValueError(
            f"probe target {target.name} uses the cluster's credentials, but its URL does not point to the API server"
        )
    reserved = ("authorization", "impersonate-")
    headers = {name: value for name, value in target.headers.items() if not name.lower().startswith(reserved)}
    return msgspec.structs.replace(target, tls=endpoint.tls, headers=headers, identity=endpoint.headers)


async def connect_by_proxy(
    endpoint: Endpoint, target: Target, address: transport.Address
) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    """Open a connection through the endpoint's proxy.

    Raises:
        OSError: The tunnel or the handshake failed; `ProxyError` if that is the proxy's fault.
    """
    # The tunnel times out just before the probe would, so that a silent proxy is not mistaken for a silent server.
    stream = await asyncio.wrap_future(_tunnels.submit(endpoint.dial, 0.9 * target.timeout_s))
    name = (endpoint.tls.server_name or address.host) if address.tls else None
    return await asyncio.open_connection(sock=stream, ssl=endpoint.context(), server_hostname=name)


def rejects_credentials(target: Target, response: transport.Response) -> bool:
    """Return whether the response is a 401 of the API server, rather than of an application behind its proxy."""
    if not target.api or response.status != 401:
        return False
    if not is_forwarded(target.url):
        return True
    try:
        return msgspec.json.decode(response.body, type=_Status) == _Status("Status", "Unauthorized")
    except (msgspec.MsgspecError, ValueError, RecursionError):
        return False
