"""Probes of the API server: they take their TLS settings, proxy and identity from the cluster's `Endpoint`."""

from __future__ import annotations

import asyncio
from concurrent.futures import ThreadPoolExecutor

import msgspec

from evenkeel.chaos.clients.prober import transport
from evenkeel.chaos.history.probe import Probe
from evenkeel.kube.connection.endpoint import Endpoint, is_forwarded

# The pool is large because a tunnel to a dead server blocks its thread until the timeout, and probes must not queue.
_tunnels = ThreadPoolExecutor(max_workers=1024, thread_name_prefix="tunnel")


class _Status(msgspec.Struct):
    kind: str
    reason: str


def with_endpoint(probe: Probe, endpoint: Endpoint | None) -> Probe:
    """Give an API probe the endpoint's TLS settings and identity. Raises `ValueError` if its URL is not below the
    endpoint's.
    """
    if not probe.api:
        return probe
    if endpoint is None or not endpoint.contains_url(probe.url):
        raise ValueError(
            f"probe target {probe.name} uses the cluster's credentials, but its URL does not point to the API server"
        )
    reserved = ("authorization", "impersonate-")
    headers = {name: value for name, value in probe.headers.items() if not name.lower().startswith(reserved)}
    return msgspec.structs.replace(probe, tls=endpoint.tls, headers=headers, identity=endpoint.headers)


async def connect_by_proxy(
    endpoint: Endpoint, probe: Probe, address: transport.Address
) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    """Raises `OSError` if the tunnel or the handshake fails, and `ProxyError` if that is the proxy's fault."""
    # The tunnel times out just before the probe would, so that a silent proxy is not mistaken for a silent server.
    stream = await asyncio.wrap_future(_tunnels.submit(endpoint.dial, 0.9 * probe.timeout_s))
    name = (endpoint.tls.server_name or address.host) if address.tls else None
    return await asyncio.open_connection(sock=stream, ssl=endpoint.context(), server_hostname=name)


def rejects_credentials(probe: Probe, response: transport.Response) -> bool:
    """Return whether the response is a 401 of the API server, rather than of an application behind its proxy."""
    if not probe.api or response.status != 401:
        return False
    if not is_forwarded(probe.url):
        return True
    try:
        return msgspec.json.decode(response.body, type=_Status) == _Status("Status", "Unauthorized")
    except msgspec.MsgspecError, ValueError, RecursionError:
        return False
