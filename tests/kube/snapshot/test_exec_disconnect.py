"""If the API server disconnects during a pod exec, the requested evidence is unreadable and the audit continues."""

from __future__ import annotations

import msgspec
import pytest
from websocket import WebSocketConnectionClosedException

from evenkeel.kube.client import Client
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.evidence import api, etcd
from evenkeel.kube.snapshot.snapshot import Unreadable

POD = msgspec.convert({"kind": "Pod", "metadata": {"name": "etcd-master-1", "namespace": "kube-system"}}, Pod)


class DisconnectingChannel:
    """A WebSocket channel whose peer disconnects."""

    closed = False

    def run_forever(self, timeout: float) -> None:
        raise WebSocketConnectionClosedException("Connection to remote host was lost.")

    def close(self) -> None:
        self.closed = True


def test_etcd_is_unreadable_when_the_connection_is_lost(monkeypatch: pytest.MonkeyPatch) -> None:
    channel = DisconnectingChannel()
    monkeypatch.setattr(api, "ready_component_pods", lambda client, component: [POD])
    monkeypatch.setattr("kubernetes.stream.ws_client.websocket_call", lambda *_, **__: channel)
    client = Client({"server": "https://127.0.0.1:1"}, {})
    with pytest.raises(Unreadable, match="cut off"):
        etcd.collect(client)
    assert channel.closed
