"""`python -m evenkeel.chaos.clients.data`: the writer, which is a process of its own so that its rate stays steady.

The first line of standard input is the configuration, which is not an argument because it may contain credentials. The
last line is `stop`. The process prints `writing` once all clients have started. If standard input closes without
`stop`, the parent has died, and the process stops and removes its data. Exit code 4 means that it could not start; the
reason is on standard error.
"""

from __future__ import annotations

import os
import select
import sys
import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

import msgspec

from evenkeel.chaos.clients.data.catalogue import find
from evenkeel.chaos.clients.data.client import Client, RegisterClient, SequenceClient
from evenkeel.chaos.clients.data.history import ErrorRecord, Header, Outcome, Recorder, WriteRecord, WriterEnd
from evenkeel.chaos.clients.data.system import DataError, System, describe_error, display_url, interrupt_after
from evenkeel.chaos.clients.data.writer import EXIT_START_FAILED, FIRST_WRITE_TIMEOUT_S, STOP_COMMAND, Config

OVERDUE_CHECK_INTERVAL_S = 0.2  # between checks for overdue responses; a killed writer loses this much of its history
REGISTER_CLIENTS = 3
REGISTER_INTERVAL_S = 0.1


def initialize(config: Config, system: System) -> Header:
    """Create the run's storage, make a first write, and return the history's header. Client errors are propagated."""
    connection = system.connect()
    try:
        with interrupt_after(FIRST_WRITE_TIMEOUT_S, connection):
            connection.prepare()
            identity = connection.identity()
            connection.write(0, 0)
    except Exception:
        with suppress(Exception):
            connection.remove()
        raise
    finally:
        connection.close()
    return Header(
        system=type(system).__name__,
        address=display_url(config.url),
        run=config.run,
        clients=config.clients,
        identity=identity,
        monotonic_ns=time.monotonic_ns(),
        wall_ns=time.time_ns(),
    )


def run_clients(config: Config, system: System, header: Header) -> bool:
    """Write until standard input has data or closes. Return True after `stop`, and False if the parent has died."""
    recorder = Recorder(Path(config.path), header)
    recorder.add(WriteRecord(0, 0, Outcome.ACKNOWLEDGED, 0, 0))
    every_s = config.clients / config.rate
    clients: list[Client] = [
        SequenceClient(system, 1 + number, every_s, header, recorder.add) for number in range(config.clients)
    ]
    if system.registers:
        numbers = range(1 + config.clients, 1 + config.clients + REGISTER_CLIENTS)
        clients += [RegisterClient(system, number, REGISTER_INTERVAL_S, header, recorder.add) for number in numbers]
    for client in clients:
        client.start()
    sys.stdout.write("writing\n")
    sys.stdout.flush()
    while not select.select([0], [], [], OVERDUE_CHECK_INTERVAL_S)[0]:
        _tick(clients, recorder)
    stopped = os.read(0, len(STOP_COMMAND)) == STOP_COMMAND
    for client in clients:
        client.stopping.set()
    while any(client.is_alive() for client in clients):
        _tick(clients, recorder)
        time.sleep(OVERDUE_CHECK_INTERVAL_S / 10)
    for error in dict.fromkeys(error for client in clients for error in client.errors):
        recorder.add(ErrorRecord(error))
    if stopped:
        recorder.add(WriterEnd(header.elapsed_us(time.monotonic())))
    recorder.close()
    return stopped


def _tick(clients: Sequence[Client], recorder: Recorder) -> None:
    for client in clients:
        client.interrupt_if_overdue()
    recorder.flush()


def main() -> int:
    """Run the writer and return its exit code."""
    config = msgspec.json.decode(sys.stdin.buffer.readline(), type=Config)
    try:
        system = find(config.url, config.run, config.clients)
        header = initialize(config, system)
    except DataError as error:
        sys.stderr.write(f"{error}\n")
        return EXIT_START_FAILED
    except Exception as error:
        sys.stderr.write(f"{display_url(config.url)} does not accept writes: {describe_error(error)}\n")
        return EXIT_START_FAILED
    if not run_clients(config, system, header):
        with suppress(Exception):
            system.clear()
    return 0


if __name__ == "__main__":
    raise SystemExit(main())
