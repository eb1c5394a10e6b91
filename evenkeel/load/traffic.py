"""Runs one headless locust in its own process group, with limits on time, users and rate.

locust patches the whole process it runs in, so it is only ever run, never imported.
"""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from urllib.parse import urlsplit

import msgspec
import psutil

from evenkeel.clusters.cluster import Cluster
from evenkeel.confidentiality import private_files, redact
from evenkeel.installation import content
from evenkeel.load import seconds
from evenkeel.load.seconds import Second
from evenkeel.safety.undo import undoes
from evenkeel.timing.waiting import attempts

LOADTESTS = content.folder("loadtests")
HERE = ("127.0.0.1", "::1", "localhost")
LONGEST_S, MOST_USERS, HIGHEST_RATE = 900.0, 500.0, 2000.0
START_TIMEOUT_S = 90.0  # it imports for two seconds on an idle machine


class TrafficError(Exception):
    """The traffic was refused or did not start; the text says why and what to do."""


class Traffic(msgspec.Struct, frozen=True, kw_only=True):
    """Who knocks where, how, and how hard. `parameters` are options of the files in loadtests/, without dashes; True
    stands for one without a value."""

    user: str = "plain"  # a file of loadtests/users/, without .py; or the path of one's own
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
    def lasts_s(self) -> float:
        return self.warm + self.hold + self.cool

    def check(self, named: str = "") -> None:
        """Refuse what is out of bounds, or aims at a host that nobody named. Raises `TrafficError`."""
        host = urlsplit(self.host).hostname or ""
        if host not in HERE and host != (urlsplit(named).hostname or ""):
            raise TrafficError(
                f"host {redact.address(self.host)!r}: load is only sent to this machine, or to the --host that you name"
            )
        for what, value, most in (
            ("seconds", self.lasts_s, LONGEST_S),
            ("users", self.peak / self.per_user, MOST_USERS),
            ("requests a second", self.peak, HIGHEST_RATE),
        ):
            if not 0 < value <= most:
                raise TrafficError(f"{value:g} {what}: choose between 0 and {most:g}")

    def without_secrets(self) -> Traffic:
        """The same as it may be written down: an address may hold a password or a token."""
        parameters = {k: redact.address(v) if isinstance(v, str) else v for k, v in self.parameters.items()}
        return msgspec.structs.replace(self, host=redact.address(self.host), parameters=parameters)

    def command(self, record: Path) -> list[str]:
        """The whole command line, also fit to be typed by hand. Raises `TrafficError` for an unknown user or shape."""
        files = f"{_file('users', self.user)},{_file('shapes', self.shape)}"
        given = {name: getattr(self, name) for name in ("peak", "base", "warm", "hold", "cool", "per_user")}
        command = [
            *(sys.executable, "-m", "locust", "-f", files, "--host", self.host),
            *("--headless", "--only-summary", "--loglevel", "WARNING", "--exit-code-on-error", "0"),
            *("--run-time", f"{self.lasts_s + 30:.0f}s", "--stop-timeout", "6", "--record", str(record)),
            *(("--processes", str(self.processes)) if self.processes > 1 else ()),
        ]
        for name, value in {**given, **self.parameters}.items():
            command += [f"--{name.replace('_', '-')}", *([] if value is True else [str(value)])]
        return command


def _file(folder: str, name: str) -> Path:
    own = Path(name)
    if own.suffix == ".py" and own.is_file():
        return own.absolute()
    found = LOADTESTS / folder / f"{name}.py"
    if not found.is_file():
        known = sorted(p.stem for p in (LOADTESTS / folder).glob("[a-z]*.py"))
        raise TrafficError(
            f"no {name!r} in loadtests/{folder}: choose from {', '.join(known)}, or give a file of your own"
        )
    return found


class Knocking:
    """Traffic that is going on, from when this is made. Raises `TrafficError`."""

    def __init__(self, traffic: Traffic, record: Path) -> None:
        self.traffic = traffic
        self.record = record
        self._stopped: float | None = None  # when it was told to end
        record.mkdir(mode=private_files.DIRECTORY, parents=True, exist_ok=True)
        # Neither the user's locust.conf nor their LOCUST_* variables: what is measured is what stands here.
        environment = {k: v for k, v in os.environ.items() if not k.startswith(("LOCUST_", "LOAD_"))}
        environment |= {"PYTHONPATH": str(LOADTESTS.parent), "HOME": str(record)}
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
        self.began = psutil.Process(self.pid).create_time()  # a pid may be given again

    @property
    def alive(self) -> bool:
        return self._process.poll() is None

    def wait_begun(self) -> None:
        """Until the first second is written: locust takes some seconds to start. Raises `TrafficError`."""
        for _ in attempts(START_TIMEOUT_S, every_s=0.1):
            if any(file.stat().st_size for file in self.record.glob("*.jsonl")):
                return
            if not self.alive:
                break
        self.stop()
        said = (self.record / "locust.log").read_text(errors="replace").strip().splitlines()[-3:]
        raise TrafficError(
            f"timed out after {START_TIMEOUT_S:.0f} s waiting for locust to start: {' / '.join(said) or 'no output'}"
        )

    def wait(self) -> None:
        """Until it ends by itself; it is stopped when it doesn't."""
        try:
            self._process.wait(self.traffic.lasts_s + 60)
        except subprocess.TimeoutExpired:
            self.stop()

    def stop(self) -> None:
        """End it now, with every process of its group."""
        if self.alive:
            self._stopped = time.monotonic()
        end_group(self.pid)
        self._process.wait()

    def seconds(self) -> list[Second]:
        """What happened so far."""
        return seconds.read(self.record)

    def until(self, began: float) -> float:
        """When it was to end, had it begun at this instant: when its time was over, or when it was told to."""
        over = began + self.traffic.lasts_s
        return over if self._stopped is None else min(over, self._stopped)

    @property
    def died(self) -> str:
        """How it ended before anybody told it to, in words; empty when it did not, or when its time was over."""
        code = self._process.poll()
        if not code or self._stopped is not None:
            return ""
        return (
            f"locust was ended by {signal.Signals(-code).name}" if code < 0 else f"locust failed with exit code {code}"
        )


def end_group(pid: int, patience_s: float = 8.0) -> None:
    """SIGTERM, then SIGKILL, to a process group that is led by `pid`."""
    for number in (signal.SIGTERM, signal.SIGKILL):
        with suppress(psutil.NoSuchProcess):  # of its group others may be left
            try:
                os.killpg(pid, number)
            except (ProcessLookupError, PermissionError):  # macOS raises the latter if only zombies are left
                return
            for _ in attempts(patience_s, every_s=0.05):
                if psutil.Process(pid).status() == psutil.STATUS_ZOMBIE:
                    break


@undoes
def stop_traffic(cluster: Cluster | None, pid: int, began: float) -> None:
    """End locust for a run that is gone."""
    with suppress(psutil.NoSuchProcess):
        if abs(psutil.Process(pid).create_time() - began) < 1.0:
            end_group(pid)
