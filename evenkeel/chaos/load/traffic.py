"""Runs a headless Locust in its own process group, with limits on duration, users and request rate.

Locust monkey-patches the process that imports it, so it only ever runs as a subprocess.
"""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from urllib.parse import urlsplit

import msgspec
import psutil

from evenkeel.base.confidentiality import private_files, redact
from evenkeel.base.installation import content
from evenkeel.base.profile.fields import MAX_LOCUST_USERS
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.load import seconds
from evenkeel.chaos.load.seconds import TrafficStats
from evenkeel.chaos.safety.process import terminate_group
from evenkeel.chaos.safety.rollback import rollback_action
from evenkeel.kube.clusters.cluster import Cluster

LOADTESTS_DIRECTORY = content.folder("loadtests")
LOCAL_HOSTS = ("127.0.0.1", "::1", "localhost")
MAX_DURATION_S = 900.0
MAX_RATE = 2000.0
START_TIMEOUT_S = 90.0  # it imports for two seconds on an idle machine

Rates = tuple[float, float]  # requests a second, outside the peak and during it


class TrafficError(Exception):
    """The traffic was refused, or Locust did not start."""


class Traffic(msgspec.Struct, frozen=True, kw_only=True):
    """The settings of one Locust run: user class, load shape, host and rates.

    `parameters` are further options of the files in loadtests/, without dashes. True stands for a flag.
    """

    user: str = "plain"  # a file of loadtests/users/, without .py; or the path of a custom file
    shape: str = "soak"  # a file of loadtests/shapes/
    host: str
    peak: float  # requests a second
    base: float = 0.0
    warm: float = 0.0  # seconds
    hold: float
    cool: float = 0.0
    per_user: float = 5.0  # requests a second
    processes: int = 1
    parameters: Mapping[str, str | int | float | bool] = {}

    @property
    def duration_s(self) -> float:
        """Return the total duration in seconds, including warm-up and cooldown."""
        return self.warm + self.hold + self.cool

    def check(self, allowed_url: str = "") -> None:
        """Check the traffic against the safety limits. `allowed_url` is the URL that the user gave with --app-url.

        Raises:
            TrafficError: A limit is exceeded, or the host is neither local nor that of `allowed_url`.
        """
        host = urlsplit(self.host).hostname or ""
        if host not in LOCAL_HOSTS and host != (urlsplit(allowed_url).hostname or ""):
            raise TrafficError(
                f"refusing to send load to {redact.address(self.host)!r}: "
                "load is only sent to this machine, or to the --app-url that you name"
            )
        for unit, value, limit in (
            ("seconds", self.duration_s, MAX_DURATION_S),
            ("users", self.peak / self.per_user, MAX_LOCUST_USERS),
            ("requests a second", self.peak, MAX_RATE),
        ):
            if not 0 < value <= limit:
                raise TrafficError(
                    f"{value:g} {unit} is outside the limits of a load test: choose a value between 0 and {limit:g}"
                )

    def without_secrets(self) -> Traffic:
        """Return a copy that is safe to store, without passwords or tokens in its URLs."""
        parameters = {k: redact.address(v) if isinstance(v, str) else v for k, v in self.parameters.items()}
        return msgspec.structs.replace(self, host=redact.address(self.host), parameters=parameters)

    def command(self, record: Path) -> list[str]:
        """Return Locust's command line, which records into the directory `record`.

        Raises:
            TrafficError: The user class or shape is unknown.
        """
        files = f"{_locustfile('users', self.user)},{_locustfile('shapes', self.shape)}"
        options = {name: getattr(self, name) for name in ("peak", "base", "warm", "hold", "cool", "per_user")}
        command = [
            *(sys.executable, "-m", "locust", "-f", files, "--host", self.host),
            *("--headless", "--only-summary", "--loglevel", "WARNING", "--exit-code-on-error", "0"),
            *("--run-time", f"{self.duration_s + 30:.0f}s", "--stop-timeout", "6", "--record", str(record)),
            *(("--processes", str(self.processes)) if self.processes > 1 else ()),
        ]
        for name, value in {**options, **self.parameters}.items():
            command += [f"--{name.replace('_', '-')}", *([] if value is True else [str(value)])]
        return command


def _locustfile(folder: str, name: str) -> Path:
    custom_file = Path(name)
    if custom_file.suffix == ".py" and custom_file.is_file():
        return custom_file.absolute()
    bundled_file = LOADTESTS_DIRECTORY / folder / f"{name}.py"
    if not bundled_file.is_file():
        choices = sorted(p.stem for p in (LOADTESTS_DIRECTORY / folder).glob("[a-z]*.py"))
        raise TrafficError(
            f"there is no file {name}.py in loadtests/{folder}: "
            f"choose from {', '.join(choices)}, or give a file of your own"
        )
    return bundled_file


class LocustProcess:
    """A running Locust process. Creating the object starts it.

    Raises:
        TrafficError: The user class or shape is unknown.
    """

    def __init__(self, traffic: Traffic, record: Path) -> None:
        self.traffic = traffic
        self.record = record
        self._stopped: float | None = None  # when `stop` was called
        record.mkdir(mode=private_files.DIRECTORY_MODE, parents=True, exist_ok=True)
        # Ignore the user's locust.conf and LOCUST_* variables, so that only these settings apply.
        environment = {k: v for k, v in os.environ.items() if not k.startswith(("LOCUST_", "LOAD_"))}
        environment |= {"PYTHONPATH": str(LOADTESTS_DIRECTORY.parent), "HOME": str(record)}
        if urlsplit(traffic.host).hostname in LOCAL_HOSTS:
            # gevent resolves even an IP address in a thread pool, where new connections queue on a busy machine.
            environment["GEVENT_RESOLVER"] = "block"
        with (record / "locust.log").open("ab") as log:
            self._process = subprocess.Popen(
                traffic.command(record),
                cwd=record,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=subprocess.STDOUT,
                start_new_session=True,
            )
        self.pid = self._process.pid  # of its process group too
        self.began = psutil.Process(self.pid).create_time()  # PIDs are reused

    @property
    def alive(self) -> bool:
        """Return whether the process is running."""
        return self._process.poll() is None

    def wait_started(self) -> None:
        """Wait until Locust has recorded its first second.

        Raises:
            TrafficError: Locust exited, or did not start within `START_TIMEOUT_S`.
        """
        for _ in attempts(START_TIMEOUT_S, every_s=0.1):
            if any(file.stat().st_size for file in self.record.glob("*.jsonl")):
                return
            if not self.alive:
                break
        self.stop()
        log_tail = (self.record / "locust.log").read_text(errors="replace").strip().splitlines()[-3:]
        raise TrafficError(
            f"timed out after {START_TIMEOUT_S:.0f} s waiting for locust to start: "
            f"{' / '.join(log_tail) or 'no output'}"
        )

    def wait(self, until: Callable[[], bool] = lambda: False) -> None:
        """Wait until Locust exits. Stop it when `until` holds, or 60 s after the traffic's duration."""
        for _ in attempts(self.traffic.duration_s + 60, every_s=0.1):
            if not self.alive:
                return
            if until():
                break
        self.stop()

    def stop(self) -> None:
        """Stop Locust and all processes of its group."""
        if self.alive:
            self._stopped = time.monotonic()
        terminate_group(self.pid)
        self._process.wait()

    def seconds(self) -> list[TrafficStats]:
        """Return the statistics of each second recorded so far."""
        return seconds.read(self.record)

    def expected_end(self, began: float) -> float:
        """Return the expected end of traffic that started at `began`: after its duration, or when it was stopped."""
        scheduled_end = began + self.traffic.duration_s
        return scheduled_end if self._stopped is None else min(scheduled_end, self._stopped)

    def is_sending_at(self, at: float) -> bool:
        """Return whether the traffic lasts beyond `at`, a time on the monotonic clock."""
        recorded = self.seconds()
        return bool(recorded) and at < self.expected_end(recorded[0].t)

    @property
    def failure(self) -> str:
        """Return how Locust failed before it was stopped, or an empty string if it did not."""
        code = self._process.poll()
        if not code or self._stopped is not None:
            return ""
        return (
            f"locust was ended by {signal.Signals(-code).name}" if code < 0 else f"locust failed with exit code {code}"
        )


@rollback_action("stop-load-generator")
def stop_traffic(cluster: Cluster | None, pid: int, began: float) -> None:
    """Stop a Locust process if it is still running. `began` is its creation time, which guards against PID reuse."""
    with suppress(psutil.NoSuchProcess):
        if abs(psutil.Process(pid).create_time() - began) < 1.0:
            terminate_group(pid)
