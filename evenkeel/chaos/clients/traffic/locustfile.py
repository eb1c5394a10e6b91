"""Runs a locustfile in a child process. The child exits when this process does, even after SIGKILL."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import threading
from contextlib import suppress
from functools import cache
from pathlib import Path
from urllib.parse import urlsplit

import msgspec
from msgspec.structs import replace

from evenkeel.base.installation import content
from evenkeel.base.profile import Profile
from evenkeel.base.profile.fields import MAX_LOCUST_USERS, Traffic
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.clients.addresses import variables
from evenkeel.chaos.clients.addresses.process import forwarder
from evenkeel.chaos.clients.line_file import LineFile
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.history.locust_recording import LocustRecording
from evenkeel.chaos.safety.process import terminate_group

SCRIPT = content.folder("loadtests") / "run_locustfile.py"
LOCAL_HOSTS = ("127.0.0.1", "::1", "localhost")
IMPORT_TIMEOUT_S = 90.0
STOP_TIMEOUT_S = 5.0  # for the `on_stop` methods


class LocustfileError(ValueError):
    """The locustfile can't produce usable traffic. The message names the file, and holds no secret."""

    def __init__(self, traffic: Traffic, problem: str) -> None:
        super().__init__(f"locustfile {traffic.locustfile}: {problem}")


def configured(settings: Settings, profile: Profile) -> Traffic | None:
    """Return the policy's `traffic` with the options applied, or None without a locustfile. Raises `ValueError`."""
    options = {
        "locustfile": settings.locustfile,
        "host": settings.locust_host,
        "users": settings.locust_users,
        "spawn_rate": settings.locust_spawn_rate,
    }
    given = {name: value for name, value in options.items() if value}
    # The policy's locustfile and host do not apply to a test of another application.
    defaults = (
        profile.traffic if settings.policy_traffic else replace(profile.traffic, locustfile="", host="", service="")
    )
    traffic = replace(defaults, **given)
    if not traffic.locustfile:
        if given:
            raise ValueError(f"the traffic has a setting for {', '.join(given)}, but no locustfile: give --locustfile")
        return None
    if not 0 < traffic.users <= MAX_LOCUST_USERS or traffic.spawn_rate <= 0:
        raise LocustfileError(traffic, f"choose 1 to {MAX_LOCUST_USERS} users, and a spawn rate above 0")
    return replace(traffic, host=traffic.host or variables.expand(traffic.service))


def default_host(settings: Settings) -> str:
    parts = urlsplit(settings.app_url)
    return f"{parts.scheme}://{parts.netloc}" if parts.netloc else ""


@cache
def check(traffic: Traffic, fallback_host: str) -> list[str]:
    """Import the locustfile without starting a user, and return its hosts. Raises `LocustfileError`."""
    locust = Locust(traffic, fallback_host, import_only=True)
    try:
        return locust.wait_imported()
    finally:
        locust.stop()


class Shape(msgspec.Struct, frozen=True):
    """A load shape, which sets the number of users over time.

    `file` is a file in loadtests/shapes/, and `arguments` are the command-line options for the shape and its users.
    """

    file: str  # empty: `Locust.set_users` sets their number
    arguments: list[str]


class Locust:
    """A Locust process, which starts when the object is created.

    Its output is discarded and its records are in a file without a name, because both may hold secrets.

    Raises:
        LocustfileError: There is no such file.
    """

    def __init__(
        self, traffic: Traffic, fallback_host: str, *, import_only: bool = False, shape: Shape | None = None
    ) -> None:
        path = Path(traffic.locustfile).absolute()
        if not path.is_file():
            raise LocustfileError(traffic, "there is no such file")
        self._traffic = traffic
        self._records = LineFile()
        self._recording = LocustRecording()
        self._lock = threading.Lock()  # a stop condition reads from its own thread
        config = {
            "locustfile": str(path),
            "host": traffic.host,
            "default_host": fallback_host,
            "users": traffic.users,
            "spawn_rate": traffic.spawn_rate,
            "timeout_s": traffic.timeout_s,
            "fd": self._records.file.fileno(),
            "check": import_only,
            "shape": shape,
        }
        environment = {**os.environ, "EVENKEEL_LOCUST_CONFIG": msgspec.json.encode(config).decode()}
        # A load shape runs Evenkeel's own files, which the user's Locust variables must not affect.
        if shape is not None:
            environment = {
                name: value for name, value in environment.items() if not name.startswith(("LOCUST_", "LOAD_"))
            }
            if urlsplit(traffic.host).hostname in LOCAL_HOSTS:
                # gevent resolves even an IP address in a thread pool, where new connections queue on a busy machine.
                environment["GEVENT_RESOLVER"] = "block"
        self._process = subprocess.Popen(
            [sys.executable, "-P", SCRIPT],
            cwd=None if shape is None else SCRIPT.parents[1],  # Locust imports `loadtests` from there
            env=environment,
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            pass_fds=[self._records.file.fileno()],
            start_new_session=True,
        )
        self.pid = self._process.pid  # of its process group too

    def wait_imported(self) -> list[str]:
        """Wait until the locustfile is imported, and return its hosts. Raises `LocustfileError`."""
        for _ in attempts(IMPORT_TIMEOUT_S, every_s=0.05):
            # Read this before the records, so that a process that reports its hosts and then exits is not an error.
            exit_reason = self.exit_reason
            if (hosts := self.recording().hosts) is not None:
                return hosts
            if exit_reason:
                raise LocustfileError(self._traffic, exit_reason)
        raise LocustfileError(self._traffic, f"importing it takes more than {IMPORT_TIMEOUT_S:g} s")

    def set_users(self, users: int) -> None:
        """Change the number of users within a few seconds, unless a shape sets it."""
        assert self._process.stdin is not None
        with suppress(BrokenPipeError):  # `exit_reason` says why
            os.write(self._process.stdin.fileno(), users.to_bytes(2))

    @property
    def failure(self) -> str:
        """Why Locust has failed, or an empty string. Unlike for `exit_reason`, exiting with code 0 is no failure."""
        return self.exit_reason if self._process.poll() else self.recording().error

    @property
    def exit_reason(self) -> str:
        """Why the process has ended, or an empty string while it runs."""
        code = self._process.poll()
        if code is None:
            return ""
        if code < 0:
            return f"Locust was ended by {signal.Signals(-code).name}"
        return self.recording().error or f"Locust exited with code {code}"

    def recording(self) -> LocustRecording:
        """Return a copy of the records so far. After `stop`, they no longer change."""
        with self._lock:
            if not self._records.file.closed:
                for line in self._records.new_lines():
                    self._recording.add(line)
                self._recording.gaps = forwarder.gaps()
            recording = self._recording
            return replace(recording, requests=recording.requests[:], statuses=recording.statuses[:])

    def stop(self) -> None:
        """End the recording, the users, and every process that they started. A second call does nothing."""
        if self._records.file.closed:
            return
        try:
            self.recording()
        finally:
            with self._lock:
                self._records.file.close()
            try:
                terminate_group(self._process.pid, STOP_TIMEOUT_S)
            finally:
                self._process.communicate()  # closes the pipe, which also ends it
