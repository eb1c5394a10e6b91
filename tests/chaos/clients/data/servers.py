"""Real data servers on 127.0.0.1, and a TCP proxy that can cut the link between a primary and its replica."""

from __future__ import annotations

import os
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from evenkeel.base.ports import free_port, free_ports
from evenkeel.base.timing.waiting import attempts
from tests.programs import Program, program

TIMEOUT_S = 180.0  # generous, for busy machines


class Link:
    """A TCP proxy to `target_port`. After `cut`, it drops all data without closing the connections."""

    def __init__(self, target_port: int) -> None:
        self.target_port = target_port
        self._connected = threading.Event()
        self._connected.set()
        self._forwarding_locks: list[threading.Lock] = []  # one for each direction of each connection
        self._sockets: list[socket.socket] = []
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.port: int = self._listener.getsockname()[1]
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        with suppress(OSError):  # it was closed
            while True:
                client, _ = self._listener.accept()
                self._sockets.append(client)
                try:
                    upstream = socket.create_connection(("127.0.0.1", self.target_port))
                except OSError:  # the target is down
                    client.close()
                    continue
                self._sockets.append(upstream)
                for pair in ((client, upstream), (upstream, client)):
                    threading.Thread(target=self._forward, args=pair, daemon=True).start()

    def _forward(self, source: socket.socket, destination: socket.socket) -> None:
        lock = threading.Lock()
        self._forwarding_locks.append(lock)
        with suppress(OSError):
            while data := source.recv(65536):
                with lock:
                    if not self._connected.is_set():
                        return
                    destination.sendall(data)
            destination.shutdown(socket.SHUT_WR)

    def cut(self) -> None:
        """Stop forwarding. No byte is forwarded after this returns."""
        self._connected.clear()
        for lock in self._forwarding_locks:
            with lock:
                pass

    def close(self) -> None:
        for connection in (self._listener, *self._sockets):
            connection.close()


class Server:
    """A server process and its children."""

    def __init__(self, command: list[str], environment: dict[str, str], folder: Path, port: int) -> None:
        self.port = port
        self.folder = folder
        self.log = folder / f"{port}.log"
        with self.log.open("wb") as log:
            self._process = subprocess.Popen(
                command, env=environment, cwd=folder, stdout=log, stderr=log, start_new_session=True
            )
        for _ in attempts(TIMEOUT_S, 0.02):
            with suppress(OSError), socket.create_connection(("127.0.0.1", port), 1):
                return
            self.check()
        self.kill()
        raise AssertionError(f"{command[0]} did not start listening: {self._log_tail()}")

    def _log_tail(self) -> str:
        return self.log.read_text(errors="replace")[-2000:]

    def check(self) -> None:
        """Raise AssertionError if the server has exited."""
        if self._process.poll() is not None:
            raise AssertionError(f"{self._process.args} ended: {self._log_tail()}")

    def kill(self) -> None:
        """Kill the process group, as a power failure would.

        Return once the port is closed, so that no client mistakes the killed server for its successor.
        """
        with suppress(ProcessLookupError):
            os.killpg(self._process.pid, signal.SIGKILL)
        self._process.wait(TIMEOUT_S)
        with suppress(OSError):
            for _ in attempts(TIMEOUT_S, 0.02):
                socket.create_connection(("127.0.0.1", self.port), 1).close()
            raise AssertionError(f"port {self.port} still answers {TIMEOUT_S:g} s after its server was killed")


@contextmanager
def folder() -> Iterator[Path]:
    """Yield a temporary directory whose path is short enough for Unix sockets."""
    path = Path(tempfile.mkdtemp(prefix="evenkeel-data-"))
    try:
        yield path
    finally:
        shutil.rmtree(path, ignore_errors=True)


def redis_server() -> Program:
    return program(["redis-server"], "redis-server", "usr/bin/redis-server")


def redis(home: Path, *options: str) -> Server:
    """Start a Redis without persistence."""
    port = free_port()
    executable = redis_server()
    fixed = ["--bind", "127.0.0.1", "--port", str(port), "--save", "", "--dir", str(home)]
    return Server([executable.path, *fixed, *options], executable.environment, home, port)


def redis_sentinel(home: Path, primary: int) -> Server:
    """Start a Sentinel with a quorum of 1 for the service `shop`. It marks a silent primary down after 0.5 s."""
    port = free_port()
    file = home / f"sentinel-{port}.conf"
    file.write_text(
        f"port {port}\nbind 127.0.0.1\nsentinel monitor shop 127.0.0.1 {primary} 1\n"
        "sentinel down-after-milliseconds shop 500\nsentinel failover-timeout shop 5000\n"
    )
    executable = redis_server()
    return Server([executable.path, str(file), "--sentinel"], executable.environment, home, port)


class Postgres:
    """The PostgreSQL data directories `first` (the primary) and `second` (its standby)."""

    def __init__(self, home: Path) -> None:
        bin_directories = sorted(Path("/usr/lib/postgresql").glob("*/bin"))
        names = ["postgres", *(str(path / "postgres") for path in bin_directories)]
        self._executable = program(names, "postgresql", "usr/lib/postgresql/*/bin/postgres")
        self._home = home

    def initialize(self) -> None:
        """Create a database cluster in `first`."""
        options = ["--no-sync", "--auth=trust", "--username=evenkeel", "--encoding=UTF8", "--locale=C"]
        self._run("initdb", *options, "-D", "first")

    def _command(self, name: str, *arguments: str) -> list[str]:
        """Return a command line. PostgreSQL refuses to run as root, so root is mapped to another user."""
        wrapper = ["unshare", "--map-user=1000", "--map-group=1000"] if os.geteuid() == 0 else []
        return [*wrapper, str(Path(self._executable.path).resolve().with_name(name)), *arguments]

    def _execute(self, name: str, *arguments: str) -> subprocess.CompletedProcess[str]:
        command = self._command(name, *arguments)
        return subprocess.run(
            command, env=self._executable.environment, cwd=self._home, capture_output=True, text=True, check=False
        )

    def _run(self, name: str, *arguments: str) -> None:
        process = self._execute(name, *arguments)
        assert process.returncode == 0, f"{name}: {process.stdout}{process.stderr}"

    def start(self, data: str, **settings: str) -> Server:
        port = free_port()
        fixed = {
            "port": str(port),
            "listen_addresses": "127.0.0.1",
            "unix_socket_directories": "",
            "fsync": "off",  # the machine stays up: what a killed process wrote is in the page cache
            "shared_buffers": "16MB",
            "jit": "off",
        }
        options = [f"--{name}={value}" for name, value in (fixed | settings).items()]
        command = self._command("postgres", "-D", data, *options)
        server = Server(command, self._executable.environment, self._home, port)
        for _ in attempts(TIMEOUT_S, 0.05):  # it listens before it accepts queries
            if self._execute("pg_isready", "--host=127.0.0.1", f"--port={port}").returncode == 0:
                return server
        server.kill()
        raise AssertionError(f"PostgreSQL did not start: {server.log.read_text()[-2000:]}")

    def copy(self, link: Link) -> None:
        """Create a standby in `second` that replicates through `link`."""
        source = f"host=127.0.0.1 port={link.port} user=evenkeel application_name=second"
        options = ["--no-sync", "--checkpoint=fast", "--write-recovery-conf"]
        self._run("pg_basebackup", *options, "-D", "second", "-d", source)


class RabbitMQ:
    """A RabbitMQ node that can be killed and restarted from its data directory."""

    def __init__(self, home: Path) -> None:
        self.port, epmd_port, distribution_port = free_ports(3)
        server = "usr/lib/rabbitmq/lib/*/sbin/rabbitmq-server"
        self._executable = program([], "rabbitmq-server", server)  # the host's own allows one instance
        self._home = home
        root = Path(self._executable.path).parents[5] / "lib" / "erlang"
        binaries = next(root.glob("erts-*/bin"))
        # Debian's own `erl` only looks in /usr/lib/erlang.
        exports = f"export ROOTDIR={root} BINDIR={binaries} EMU=beam PROGNAME=erl"
        start = f'#!/bin/sh\n{exports}\nexec {binaries}/erlexec "$@"\n'
        (home / "erl").write_text(start)
        (home / "erl").chmod(0o755)
        self._environment = {
            **self._executable.environment,
            "PATH": f"{home}:{binaries}:{os.environ['PATH']}",
            "HOME": str(home),  # for the Erlang cookie
            "ERL_EPMD_PORT": str(epmd_port),
            "RABBITMQ_NODENAME": "evenkeel@localhost",
            "RABBITMQ_NODE_IP_ADDRESS": "127.0.0.1",
            "RABBITMQ_NODE_PORT": str(self.port),
            "RABBITMQ_DIST_PORT": str(distribution_port),
            "RABBITMQ_MNESIA_BASE": str(home / "data"),
            "RABBITMQ_LOG_BASE": str(home / "log"),
            "RABBITMQ_ENABLED_PLUGINS_FILE": str(home / "plugins"),
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}",
        }
        command = [str(binaries / "epmd"), "-port", str(epmd_port), "-address", "127.0.0.1"]
        self.epmd = Server(command, self._environment, home, epmd_port)

    def start(self) -> Server:
        return Server([self._executable.path], self._environment, self._home, self.port)


class MariaDB:
    """MariaDB servers with their data under one directory, and without authentication."""

    def __init__(self, home: Path) -> None:
        self._executable = program([], "mariadb-server", "usr/sbin/mariadbd")  # the host's own has a configuration
        self._share = Path(self._executable.path).parents[1] / "share" / "mysql"
        self._home = home

    def _command(self, name: str, *options: str) -> list[str]:
        base_options = [
            "--no-defaults",
            f"--lc-messages-dir={self._share}",
            f"--character-sets-dir={self._share}/charsets",
        ]
        owner = ["--user=root"] if os.geteuid() == 0 else []
        return [self._executable.path, *base_options, *owner, f"--datadir={self._home / name}", *options]

    def initialize(self, name: str) -> None:
        """Create the system tables and the database `shop`."""
        (self._home / name).mkdir()
        tables = [
            (self._share / f"mysql_{table_set}.sql").read_text()
            for table_set in ("system_tables", "performance_tables")
        ]
        process = subprocess.run(
            self._command(name, "--bootstrap", "--innodb-flush-log-at-trx-commit=0"),
            input="\n".join(["CREATE DATABASE shop;", "CREATE DATABASE mysql;", "USE mysql;", *tables]),
            env=self._executable.environment,
            capture_output=True,
            text=True,
            check=False,
        )
        assert process.returncode == 0, process.stderr[-2000:]

    def start(self, name: str, *options: str) -> Server:
        port = free_port()
        fixed = ["--bind-address=127.0.0.1", f"--port={port}", f"--server-id={port}", f"--socket={self._home}/{port}"]
        command = self._command(name, "--skip-grant-tables", "--skip-name-resolve", "--log-bin=log", *fixed, *options)
        return Server(command, self._executable.environment, self._home, port)
