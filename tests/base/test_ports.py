"""A free port stays free until the program that gets it binds it."""

from __future__ import annotations

import socket
import subprocess
import sys

import pytest

from evenkeel.base import ports
from evenkeel.lab import layout


def test_ports_are_distinct_and_can_be_bound() -> None:
    found = ports.free_ports(5)
    assert len(set(found)) == 5
    for port in found:
        socket.create_server(("127.0.0.1", port)).close()


def test_no_port_is_one_of_the_lab_or_a_node_port_or_ephemeral() -> None:
    of_lab = {layout.HOST_API_PORT, layout.HOST_APP_PORT, layout.HOST_PROMETHEUS_PORT, layout.HOST_CONTROL_PORT}
    assert of_lab.union(layout.HOST_NODE_PORTS, range(30_000, 65_536)).isdisjoint(ports.PORTS)


def test_a_port_in_use_is_not_offered(monkeypatch: pytest.MonkeyPatch) -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        monkeypatch.setattr(ports, "PORTS", [listener.getsockname()[1]])
        with pytest.raises(OSError, match="can be bound"):
            ports.free_port()


@pytest.mark.integration
def test_another_process_does_not_get_a_port_that_is_not_bound_yet() -> None:
    script = f"from evenkeel.base import ports; ports.PORTS = [{ports.free_port()}]; ports.free_port()"
    assert "can be bound" in subprocess.run([sys.executable, "-c", script], capture_output=True, text=True).stderr
