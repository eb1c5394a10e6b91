"""An address behaves like a TCP connection to its Service, and its own failures are never the application's."""

from __future__ import annotations

import os
import signal
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from pathlib import Path

import grpc
import psutil
import pytest
from grpc_health.v1 import health, health_pb2, health_pb2_grpc

from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.clients.addresses import link
from evenkeel.chaos.clients.addresses.messages import Connected
from evenkeel.chaos.clients.addresses.process import forwarder
from evenkeel.chaos.clients.functions import journeys, settling
from evenkeel.chaos.clients.functions.schedule import Schedule
from evenkeel.chaos.history.calls import Call
from evenkeel.kube.connection.endpoint import Endpoint
from evenkeel.testing import eventually
from evenkeel.testing.clients import FunctionClient, Writes, running
from tests.chaos.clients.addresses.exec_server import run_relay, serving

pytestmark = pytest.mark.integration(waits=True)

Address = tuple[str, int]
Relays = list[subprocess.Popen[bytes]]
PATIENCE_S = 20.0
NOBODY = ("127.0.0.1", 1)


@pytest.fixture(autouse=True)
def relays() -> Iterator[Relays]:
    started: Relays = []
    with serving(partial(run_relay, started)) as (host, port):
        api = Endpoint(url=f"http://{host}:{port}")
        try:
            forwarder.configure(api=api, exec_url=f"{api.url}/exec")
            assert wait_until(lambda: forwarder.log().connected == Connected(f"{api.url}/exec"), PATIENCE_S)
            yield started
        finally:
            forwarder.stop()
            for relay in started:
                relay.kill()


def address_of(server: Address) -> Address:
    forwarder.configure(routes={"shop/web": server})
    return "127.0.0.1", forwarder.port("shop/web")


@pytest.fixture
def echo() -> Iterator[Address]:
    def respond(connection: socket.socket) -> None:
        while data := connection.recv(1 << 16):
            connection.sendall(data)

    with serving(respond) as server:
        yield address_of(server)


def connect(address: Address) -> socket.socket:
    return socket.create_connection(address, PATIENCE_S)


def read_all(connection: socket.socket) -> bytes:
    return b"".join(iter(partial(connection.recv, 1 << 16), b""))


def ask(connection: socket.socket) -> bool:
    connection.sendall(b"?")
    return connection.recv(1) == b"?"


def ask_anew(address: Address) -> bool:
    with connect(address) as connection:
        return ask(connection)


def timed(function: Callable[[], object]) -> Call:
    start, succeeded = time.monotonic(), False
    with suppress(OSError):
        succeeded = function() is not False
    return Call("call", start, time.monotonic() - start, "" if succeeded else "failed")


def test_concurrent_streams_arrive_intact_and_each_direction_ends_by_itself(echo: Address) -> None:
    def is_returned(size: int) -> bool:
        def send() -> None:
            connection.sendall(data)
            connection.shutdown(socket.SHUT_WR)

        data = os.urandom(size)
        with connect(echo) as connection:
            threading.Thread(target=send).start()
            return read_all(connection) == data

    with ThreadPoolExecutor(8) as pool:
        assert all(pool.map(is_returned, [1, 32767, 32768, 32769, 3_000_000] * 6))


def test_a_server_may_speak_first() -> None:
    with serving(lambda connection: connection.sendall(b"hello")) as server, connect(address_of(server)) as connection:
        assert read_all(connection) == b"hello"


def test_grpc_works_with_its_own_library() -> None:
    server = grpc.server(ThreadPoolExecutor(1))
    health_pb2_grpc.add_HealthServicer_to_server(health.HealthServicer(), server)
    host, port = address_of(("localhost", server.add_insecure_port("127.0.0.1:0")))
    server.start()
    try:
        with grpc.insecure_channel(f"{host}:{port}") as channel:
            response = health_pb2_grpc.HealthStub(channel).Check(health_pb2.HealthCheckRequest(), timeout=PATIENCE_S)
        assert response.status == health_pb2.HealthCheckResponse.SERVING
    finally:
        server.stop(None)


def test_a_client_that_does_not_read_is_slowed_down_and_holds_up_no_other(echo: Address, relays: Relays) -> None:
    with socket.create_connection(echo, timeout=1) as stuck:
        with pytest.raises(TimeoutError):  # noqa: PT012
            for _ in range(2000):
                stuck.sendall(bytes(1 << 16))
        assert ask_anew(echo)
        assert psutil.Process(relays[0].pid).memory_info().rss < 4 << 20


def test_closed_connections_leave_nothing_open_and_the_relay_listens_nowhere(echo: Address, relays: Relays) -> None:
    assert all(ask_anew(echo) for _ in range(50))
    assert wait_until(lambda: not psutil.Process(relays[0].pid).net_connections(), PATIENCE_S)
    sockets = [found for child in psutil.Process().children() for found in child.net_connections()]
    assert [found.laddr for found in sockets if found.laddr[1:] == echo[1:]] == [echo]


def test_a_refusal_by_the_service_is_not_the_fault_of_the_path() -> None:
    assert timed(partial(ask_anew, address_of(NOBODY))).error
    assert not forwarder.gaps().cuts


@pytest.mark.parametrize("data", [b"", b"event"])
def test_a_refusal_that_arrives_before_a_silent_client_leaves_is_not_lost(data: bytes) -> None:
    address = address_of(NOBODY)

    def is_noticed() -> bool:
        with suppress(ConnectionError), connect(address) as connection:
            time.sleep(link.AT_ONCE_S / 2)
            connection.sendall(data)
        return bool(forwarder.gaps().unseen_failures)

    assert wait_until(is_noticed, PATIENCE_S)


@pytest.mark.parametrize("data", [b"", b"event"])
def test_a_call_that_awaits_no_response_is_no_success_if_the_service_is_down(relays: Relays, data: bytes) -> None:
    def send() -> None:
        with connect(address) as connection:
            connection.sendall(data)

    address = address_of(NOBODY)
    relays[0].send_signal(signal.SIGSTOP)  # a cluster is farther away than this process
    assert timed(send).ok
    time.sleep(0.5)
    relays[0].send_signal(signal.SIGCONT)
    assert wait_until(lambda: bool(forwarder.gaps().unseen_failures), PATIENCE_S)


@pytest.mark.parametrize("harm", [signal.SIGKILL, signal.SIGSTOP])
def test_the_loss_of_the_relay_is_not_measured_and_the_address_works_again(
    echo: Address, relays: Relays, harm: signal.Signals
) -> None:
    def call(number: int) -> bool:
        with connect(echo) as connection:
            if number == 3:
                relays[-1].send_signal(harm)
            return ask(connection)

    with running(FunctionClient(Schedule("echo", call, 10, 5)), []) as client:
        eventually(client.succeeding, within_s=PATIENCE_S)
    assert all(call.ok for call in client._recorded().calls)
    for figure in ("failed", "max_outage_s", "success_rate", "p99_s"):
        with pytest.raises(pytest.fail.Exception, match="relay"):
            getattr(client, figure)


def test_a_pooled_connection_that_fails_long_after_a_cut_does_not_count(echo: Address, relays: Relays) -> None:
    with connect(echo) as pooled:
        assert ask(pooled)
        relays[-1].kill()
        eventually(partial(ask_anew, echo), within_s=PATIENCE_S)
        time.sleep(1)
        call = timed(partial(ask, pooled))
    assert call.error
    assert wait_until(lambda: forwarder.gaps().hides(call), PATIENCE_S)


def test_unmeasured_writes_do_not_shift_the_numbers_of_the_others(echo: Address, relays: Relays) -> None:
    stored: list[int] = []

    def write(number: int) -> None:
        with connect(echo) as connection:
            if len(stored) == 3:
                relays[0].kill()
            assert ask(connection)
        stored.append(number)

    with running(Writes(write, stored.copy, 20, 5), []) as writes:
        assert wait_until(lambda: len(stored) > 6, PATIENCE_S)
    assert writes._recorded().unmeasured
    assert writes.lost == []


def test_a_check_that_has_no_path_shows_no_lost_work(echo: Address) -> None:
    forwarder.disconnect()
    settlement = settling.settle([lambda: timed(partial(ask_anew, echo)).ok], timeout_s=5, patience_s=0.2)
    assert (settlement.lost, bool(settlement.problem)) == (0, True)


def test_a_journey_that_uses_no_address_is_refused(echo: Address, tmp_path: Path) -> None:
    file = tmp_path / "journeys.py"
    file.write_text(f"import socket\ndef here(): socket.create_connection({echo}).close()\ndef elsewhere(): pass\n")
    journeys.Journey(f"{file}::here").require_address()
    with pytest.raises(journeys.JourneyError):
        journeys.Journey(f"{file}::elsewhere").require_address()


def test_an_address_that_only_a_fixture_uses_does_not_vouch_for_its_journey(echo: Address, tmp_path: Path) -> None:
    file = tmp_path / "journeys.py"
    connect_once = f"with socket.create_connection({echo}) as s: s.send(b'a'), s.recv(1)"
    file.write_text(f"import socket, pytest\n@pytest.fixture\ndef login():\n  {connect_once}\ndef buy(login): pass\n")
    journey = journeys.Journey(f"{file}::buy")
    with pytest.raises(journeys.JourneyError, match="sent nothing"):
        journey.require_address()
    journey.stop()


def test_the_port_closes_when_its_run_is_killed() -> None:
    code = "from evenkeel.chaos.clients.addresses.process import forwarder; input(f'{forwarder.port(\"a/b\")}\\n')"
    with subprocess.Popen([sys.executable, "-c", code], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as run:
        assert run.stdout is not None
        address = "127.0.0.1", int(run.stdout.readline())
        connect(address).close()
        run.kill()
    assert wait_until(lambda: not timed(lambda: connect(address).close()).ok, PATIENCE_S)


def test_neither_side_takes_an_interrupted_stream_for_a_whole_one(relays: Relays) -> None:
    uploads: list[Call] = []

    def store(connection: socket.socket) -> None:
        connection.recv(1)
        relays[0].kill()
        uploads.append(timed(partial(read_all, connection)))

    with serving(store) as server, connect(address_of(server)) as connection:
        download = timed(lambda: (connection.send(b"?"), read_all(connection)))
        assert wait_until(lambda: bool(uploads), PATIENCE_S)
    assert uploads[0].error
    assert forwarder.gaps().hides(download)
