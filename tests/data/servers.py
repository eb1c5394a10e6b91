"""Real servers on 127.0.0.1, each with a copy that follows it, and a line between the two that can be cut."""

from __future__ import annotations

import os
import random
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from evenkeel.timing.waiting import attempts
from tests.programs import Program, program

PATIENCE_S = 180.0  # on a machine that does other things too


def free_ports(count: int) -> list[int]:
    """Different ones, and none of those that Linux gives to connections: a connection could take it meanwhile."""
    found: list[int] = []
    with ExitStack() as held:
        while len(found) < count:
            port = random.randrange(15_000, 30_000)
            with suppress(OSError):
                held.enter_context(socket.socket()).bind(("127.0.0.1", port))
                found.append(port)
    return found


def free_port() -> int:
    return free_ports(1)[0]


class Line:
    """Leads new connections to the port `to`. After `cut` nothing gets through, and neither side learns of it."""

    def __init__(self, to: int) -> None:
        self.to = to
        self._whole = threading.Event()
        self._whole.set()
        self._moving: list[threading.Lock] = []  # one for each direction of each connection
        self._sockets: list[socket.socket] = []
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.port: int = self._listener.getsockname()[1]
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        with suppress(OSError):  # it was closed
            while True:
                near, _ = self._listener.accept()
                self._sockets.append(near)
                try:
                    far = socket.create_connection(("127.0.0.1", self.to))
                except OSError:  # nobody is there now
                    near.close()
                    continue
                self._sockets.append(far)
                for pair in ((near, far), (far, near)):
                    threading.Thread(target=self._lead, args=pair, daemon=True).start()

    def _lead(self, source: socket.socket, to: socket.socket) -> None:
        moving = threading.Lock()
        self._moving.append(moving)
        with suppress(OSError):
            while data := source.recv(65536):
                with moving:
                    if not self._whole.is_set():
                        return
                    to.sendall(data)
            to.shutdown(socket.SHUT_WR)

    def cut(self) -> None:
        """When this returns, the last byte has gone through."""
        self._whole.clear()
        for moving in self._moving:
            with moving:
                pass

    def close(self) -> None:
        for one in (self._listener, *self._sockets):
            one.close()


class Server:
    """One process with its children."""

    def __init__(self, command: list[str], environment: dict[str, str], folder: Path, port: int) -> None:
        self.port, self.folder = port, folder
        self.log = folder / f"{port}.log"
        with self.log.open("wb") as log:
            self._process = subprocess.Popen(
                command, env=environment, cwd=folder, stdout=log, stderr=log, start_new_session=True
            )
        for _ in attempts(PATIENCE_S, 0.02):
            with suppress(OSError), socket.create_connection(("127.0.0.1", port), 1):
                return
            self.check()
        self.kill()
        raise AssertionError(f"{command[0]} did not answer: {self._said()}")

    def _said(self) -> str:
        return self.log.read_text(errors="replace")[-2000:]

    def check(self) -> None:
        """Raises AssertionError when it ended by itself."""
        if self._process.poll() is not None:
            raise AssertionError(f"{self._process.args} ended: {self._said()}")

    def kill(self) -> None:
        """All at once, as when a machine loses its power. Returns once the port is free, or a client could take the
        killed server for the next one."""
        with suppress(ProcessLookupError):
            os.killpg(self._process.pid, signal.SIGKILL)
        self._process.wait(PATIENCE_S)
        with suppress(OSError):
            for _ in attempts(PATIENCE_S, 0.02):
                socket.create_connection(("127.0.0.1", self.port), 1).close()
            raise AssertionError(f"port {self.port} still answers {PATIENCE_S:g} s after its server was killed")


@contextmanager
def folder() -> Iterator[Path]:
    """With a short name, for sockets have to fit. Removed at the end."""
    path = Path(tempfile.mkdtemp(prefix="evenkeel-data-"))
    try:
        yield path
    finally:
        shutil.rmtree(path, ignore_errors=True)


def redis_server() -> Program:
    return program(["redis-server"], "redis-server", "usr/bin/redis-server")


def redis(home: Path, *options: str) -> Server:
    """A Redis without a file."""
    port = free_port()
    found = redis_server()
    fixed = ["--bind", "127.0.0.1", "--port", str(port), "--save", "", "--dir", str(home)]
    return Server([found.path, *fixed, *options], found.environment, home, port)


def sentinel(home: Path, primary: int) -> Server:
    """One that decides alone, half a second after the primary went silent. It calls the service `shop`."""
    port = free_port()
    file = home / f"sentinel-{port}.conf"
    file.write_text(
        f"port {port}\nbind 127.0.0.1\nsentinel monitor shop 127.0.0.1 {primary} 1\n"
        "sentinel down-after-milliseconds shop 500\nsentinel failover-timeout shop 5000\n"
    )
    found = redis_server()
    return Server([found.path, str(file), "--sentinel"], found.environment, home, port)


class Postgres:
    """The database clusters in a folder: `first`, and `second`, which follows it."""

    def __init__(self, home: Path) -> None:
        known = sorted(Path("/usr/lib/postgresql").glob("*/bin"))
        names = ["postgres", *(str(path / "postgres") for path in known)]
        self._found = program(names, "postgresql", "usr/lib/postgresql/*/bin/postgres")
        self._home = home

    def initialize(self) -> None:
        """A new database cluster in `first`."""
        options = ["--no-sync", "--auth=trust", "--username=evenkeel", "--encoding=UTF8", "--locale=C"]
        self._run("initdb", *options, "-D", "first")

    def _command(self, name: str, *arguments: str) -> list[str]:
        """PostgreSQL refuses to run as root, so root calls itself by another name, in a user namespace."""
        other = ["unshare", "--map-user=1000", "--map-group=1000"] if os.geteuid() == 0 else []
        return [*other, str(Path(self._found.path).resolve().with_name(name)), *arguments]

    def _done(self, name: str, *arguments: str) -> subprocess.CompletedProcess[str]:
        command = self._command(name, *arguments)
        return subprocess.run(
            command, env=self._found.environment, cwd=self._home, capture_output=True, text=True, check=False
        )

    def _run(self, name: str, *arguments: str) -> None:
        done = self._done(name, *arguments)
        assert done.returncode == 0, f"{name}: {done.stdout}{done.stderr}"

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
        server = Server(command, self._found.environment, self._home, port)
        for _ in attempts(PATIENCE_S, 0.05):  # it listens before it answers
            if self._done("pg_isready", "--host=127.0.0.1", f"--port={port}").returncode == 0:
                return server
        server.kill()
        raise AssertionError(f"PostgreSQL did not start: {server.log.read_text()[-2000:]}")

    def copy(self, line: Line) -> None:
        """A standby in `second` that follows over a line."""
        source = f"host=127.0.0.1 port={line.port} user=evenkeel application_name=second"
        options = ["--no-sync", "--checkpoint=fast", "--write-recovery-conf"]
        self._run("pg_basebackup", *options, "-D", "second", "-d", source)


class RabbitMQ:
    """One node, which can be killed and started again with what it has on disk."""

    def __init__(self, home: Path) -> None:
        self.port, names, among = free_ports(3)
        server = "usr/lib/rabbitmq/lib/*/sbin/rabbitmq-server"
        self._found = program([], "rabbitmq-server", server)  # a host's own wants to be the only one
        self._home = home
        root = Path(self._found.path).parents[5] / "lib" / "erlang"
        binaries = next(root.glob("erts-*/bin"))
        # Debian's own `erl` only looks in /usr/lib/erlang.
        places = f"export ROOTDIR={root} BINDIR={binaries} EMU=beam PROGNAME=erl"
        start = f'#!/bin/sh\n{places}\nexec {binaries}/erlexec "$@"\n'
        (home / "erl").write_text(start)
        (home / "erl").chmod(0o755)
        self._environment = {
            **self._found.environment,
            "PATH": f"{home}:{binaries}:{os.environ['PATH']}",
            "HOME": str(home),  # of the cookie
            "ERL_EPMD_PORT": str(names),
            "RABBITMQ_NODENAME": "evenkeel@localhost",
            "RABBITMQ_NODE_IP_ADDRESS": "127.0.0.1",
            "RABBITMQ_NODE_PORT": str(self.port),
            "RABBITMQ_DIST_PORT": str(among),
            "RABBITMQ_MNESIA_BASE": str(home / "data"),
            "RABBITMQ_LOG_BASE": str(home / "log"),
            "RABBITMQ_ENABLED_PLUGINS_FILE": str(home / "plugins"),
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}",
        }
        command = [str(binaries / "epmd"), "-port", str(names), "-address", "127.0.0.1"]
        self.names = Server(command, self._environment, home, names)

    def start(self) -> Server:
        return Server([self._found.path], self._environment, self._home, self.port)


class MariaDB:
    """Database servers whose data is in one folder. They know no users: everybody may do everything."""

    def __init__(self, home: Path) -> None:
        self._found = program([], "mariadb-server", "usr/sbin/mariadbd")  # the host's own has a configuration
        self._share = Path(self._found.path).parents[1] / "share" / "mysql"
        self._home = home

    def _command(self, name: str, *options: str) -> list[str]:
        own = ["--no-defaults", f"--lc-messages-dir={self._share}", f"--character-sets-dir={self._share}/charsets"]
        owner = ["--user=root"] if os.geteuid() == 0 else []
        return [self._found.path, *own, *owner, f"--datadir={self._home / name}", *options]

    def initialize(self, name: str) -> None:
        """The tables that the server itself needs, and the database `shop`."""
        (self._home / name).mkdir()
        tables = [(self._share / f"mysql_{each}.sql").read_text() for each in ("system_tables", "performance_tables")]
        done = subprocess.run(
            self._command(name, "--bootstrap", "--innodb-flush-log-at-trx-commit=0"),
            input="\n".join(["CREATE DATABASE shop;", "CREATE DATABASE mysql;", "USE mysql;", *tables]),
            env=self._found.environment,
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode == 0, done.stderr[-2000:]

    def start(self, name: str, *options: str) -> Server:
        port = free_port()
        fixed = ["--bind-address=127.0.0.1", f"--port={port}", f"--server-id={port}", f"--socket={self._home}/{port}"]
        command = self._command(name, "--skip-grant-tables", "--skip-name-resolve", "--log-bin=log", *fixed, *options)
        return Server(command, self._found.environment, self._home, port)
