"""Makes the official Kubernetes Python client send its requests through Evenkeel's connections.

On its own, the official client ignores impersonation, and its streams support neither SOCKS proxies nor Evenkeel's TLS
settings. It has no option to change that, so this module patches the two places where it opens connections.

The official client is imported inside the functions, because its models take a second to load.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from functools import cache
from typing import TYPE_CHECKING, Any

import msgspec
import urllib3

from evenkeel.kube import kubeconfig
from evenkeel.kube.access import ClusterAccess
from evenkeel.kube.client import UNAUTHORIZED, Client, connect
from evenkeel.kube.connection import key_files
from evenkeel.kube.connection.endpoint import Endpoint

if TYPE_CHECKING:
    from websocket import WebSocket

CONNECT_TIMEOUT_S = 30.0
READ_TIMEOUT_S = 3600.0  # the official client waits without a limit, and its watches may be silent for long
_PROTOCOLS = "v5.channel.k8s.io,v4.channel.k8s.io"

_clients_by_host: dict[str, Client] = {}  # by the server's URL, inside `use_cluster`


@cache
def websocket_module() -> Any:
    """Return the module `kubernetes.stream.ws_client`, whose calls now accept a `Client` as their configuration."""
    from kubernetes.stream import ws_client

    original = ws_client.create_websocket

    def create_websocket(configuration: Any, url: str, headers: Mapping[str, str] | None = None) -> Any:
        client = configuration if isinstance(configuration, Client) else _clients_by_host.get(configuration.host)
        return _websocket(client, url) if client else original(configuration, url, headers)

    ws_client.create_websocket = create_websocket
    return ws_client


@contextmanager
def use_cluster(cluster: ClusterAccess) -> Iterator[None]:
    """Make the official client in this process, and programs such as kubectl that it starts, use the cluster's context.

    Raises:
        ClusterError: The kubeconfig can't be used.
    """
    from unittest.mock import patch

    from kubernetes.client.configuration import Configuration
    from kubernetes.client.rest import RESTClientObject
    from kubernetes.config import kube_config

    websocket_module()
    client = connect(cluster)
    original = RESTClientObject.__init__
    name, _, _ = kubeconfig.entries(cluster.kubeconfig, cluster.context)

    def initialise(self: Any, configuration: Any) -> None:
        if configuration.host == client.host:
            self.configuration = configuration
            self.pool_manager = _PoolManager(client)
        else:
            original(self, configuration)

    # The official client loads a kubeconfig without credentials, so a request that bypasses our connections is
    # anonymous and can't skip impersonation. Programs such as kubectl get the full one in $KUBECONFIG.
    anonymous_kubeconfig = key_files.store(msgspec.json.encode(kubeconfig.document(name, {"server": client.host}, {})))
    full_kubeconfig = key_files.store(kubeconfig.flatten(cluster.kubeconfig, name))
    with (
        patch.dict(os.environ, KUBECONFIG=full_kubeconfig, KUBERNETES_CONTEXT=name),
        patch.dict(_clients_by_host, {client.host: client}),
        patch.object(kube_config, "KUBE_CONFIG_DEFAULT_LOCATION", anonymous_kubeconfig),
        patch.object(RESTClientObject, "__init__", initialise),
        patch.object(Configuration, "_default", None),  # what is loaded in the block must not outlive it
    ):
        yield


class _PoolManager(urllib3.PoolManager):
    def __init__(self, client: Client) -> None:
        super().__init__()
        self._client = client

    def urlopen(self, method: str, url: str, **options: Any) -> urllib3.BaseHTTPResponse:  # type: ignore[override]
        timeout = options.get("timeout")
        body = options.get("body")
        read_s = (timeout.total or timeout.read_timeout) if timeout else None
        data = body.encode() if isinstance(body, str) else body
        path = url.removeprefix(self._client.host)
        return self._client.send(
            method, path, options.get("headers") or {}, (CONNECT_TIMEOUT_S, read_s or READ_TIMEOUT_S), data
        )


def _websocket(client: Client, url: str) -> WebSocket:
    """Open a websocket with the client's credentials. After a 401, refresh them and try once more."""
    from websocket import WebSocketBadStatusException

    credentials = client.login.current()
    try:
        return _handshake(client.endpoint(credentials), url)
    except WebSocketBadStatusException as error:
        if error.status_code != UNAUTHORIZED:
            raise
    return _handshake(client.endpoint(client.login.replace(credentials)), url)


def _handshake(endpoint: Endpoint, url: str) -> WebSocket:
    from websocket import WebSocket

    headers = [f"{name}: {value}" for name, value in (*endpoint.headers, ("Sec-WebSocket-Protocol", _PROTOCOLS))]
    stream = endpoint.start_tls(endpoint.dial(CONNECT_TIMEOUT_S))
    websocket = WebSocket()
    # A redirect would take the credentials to another server.
    websocket.connect(url, header=headers, socket=stream, redirect_limit=0)  # type: ignore[no-untyped-call]
    websocket.settimeout(None)
    return websocket
