"""The traffic of a load scenario: the users and shapes of loadtests/, with limits on duration, users and rate."""

from __future__ import annotations

import math
import os
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from urllib.parse import urlsplit

import msgspec
import psutil
from msgspec.structs import replace

from evenkeel.base.confidentiality import redact
from evenkeel.base.installation import content
from evenkeel.base.profile import fields, matches_any_glob
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.clients.traffic.locustfile import IMPORT_TIMEOUT_S, LOCAL_HOSTS, Shape
from evenkeel.chaos.clients.traffic.user_traffic import UserTraffic
from evenkeel.chaos.load import seconds
from evenkeel.chaos.load.seconds import TrafficStats
from evenkeel.chaos.safety.process import TERMINATION_GRACE_S, terminate_group
from evenkeel.chaos.safety.rollback import rollback_action
from evenkeel.kube.clusters.cluster import Cluster

LOADTESTS_DIRECTORY = content.folder("loadtests")
MAX_DURATION_S = 900.0
MAX_RATE = 2000.0
NICENESS = -10
STEERED = "steered"  # a value for `shape`: Locust starts one user, and `RunningTraffic.set_users` changes that

Rates = tuple[float, float]  # requests a second, outside the peak and during it


class TrafficError(Exception):
    """The traffic was refused, or Locust did not start."""


class LoadTraffic(msgspec.Struct, frozen=True, kw_only=True):
    """`parameters` are further options of the files in loadtests/, without dashes. True stands for a flag."""

    user: str = "plain"  # a file of loadtests/users/, without .py
    shape: str = "soak"  # a file of loadtests/shapes/
    host: str
    peak: float  # requests a second
    base: float = 0.0
    warm: float = 0.0  # seconds
    hold: float
    cool: float = 0.0
    per_user: float = 5.0  # requests a second
    parameters: Mapping[str, str | int | float | bool] = {}
    locustfile: fields.Traffic | None = None  # the user's own instead of `user`; its users have no fixed rate

    def __repr__(self) -> str:
        """Leave out the parameters, because they may hold secrets and tracebacks show arguments."""
        return f"Traffic(user={self.user!r}, shape={self.shape!r})"

    @property
    def duration_s(self) -> float:
        return self.warm + self.hold + self.cool

    def check(self, allowed_url: str = "") -> None:
        """Check the traffic against the safety limits. `allowed_url` is one that the user has named.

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
            ("users", self.peak / self.per_user, fields.MAX_LOCUST_USERS),
            ("requests a second", self.peak, MAX_RATE),
        ):
            if not 0 < value <= limit:
                raise TrafficError(
                    f"{value:g} {unit} is outside the limits of a load test: choose a value between 0 and {limit:g}"
                )

    def without_secrets(self) -> LoadTraffic:
        """Return a copy that is safe to store: without a password in its host, and without paths or their queries."""
        return replace(self, host=redact.address(self.host), parameters={}, locustfile=None)

    def arguments(self) -> list[str]:
        of_shape = () if self.shape == STEERED else ("peak", "base", "warm", "hold", "cool")
        options = {name: getattr(self, name) for name in (*of_shape, "per_user")}
        arguments = []
        for name, value in {**options, **self.parameters}.items():
            arguments += [f"--{name.replace('_', '-')}", *([] if value is True else [str(value)])]
        return arguments


class RunningTraffic:
    """Traffic that starts when the object is created, and must be stopped or waited for.

    Raises:
        LocustfileError: The user class is unknown.
    """

    def __init__(self, traffic: LoadTraffic) -> None:
        self.traffic = traffic
        self.failure = ""  # how Locust had failed when it was stopped
        self._stopped_at = math.inf  # when `stop` was called, if Locust was still running then
        self.users = 1
        if traffic.locustfile is None:
            file = f"{LOADTESTS_DIRECTORY}/users/{traffic.user}.py"
            users = fields.Traffic(locustfile=file, host=traffic.host, users=1, spawn_rate=100)
            shape = "" if traffic.shape == STEERED else f"{LOADTESTS_DIRECTORY}/shapes/{traffic.shape}.py"
            self._client = UserTraffic(users, "", shape=Shape(shape, traffic.arguments()))
        else:
            self.traffic = replace(traffic, peak=0.0, base=0.0, per_user=0.0)
            self._client = UserTraffic(replace(traffic.locustfile, users=1), "")
        self._client.start()
        self._locust = self._client.process
        self.pid = self._locust.pid
        if traffic.locustfile is None:
            _raise_priority(self.pid)

    def set_users(self, users: int) -> None:
        """Change the number of users of `STEERED` traffic. Raises `TrafficError` if Locust has ended."""
        if reason := self._locust.exit_reason:
            raise TrafficError(reason)
        self.users = min(users, fields.MAX_LOCUST_USERS)
        self.traffic = replace(self.traffic, peak=max(self.traffic.peak, self.users * self.traffic.per_user))
        self._locust.set_users(self.users)

    def outages_s(self) -> dict[str, float]:
        """Return for how long each request that has worked before has been failing without a success."""
        own, recording = self.traffic.locustfile, self._locust.recording()
        worked, first, last = set[str](), dict[str, float](), dict[str, float]()
        for request in recording.requests if self._stopped_at == math.inf else ():
            if not request.error and (own is None or request.duration_s <= own.timeout_s):
                worked.add(request.name)
                first.pop(request.name, None)
            elif request.name in worked:
                first.setdefault(request.name, request.start)
                last[request.name] = request.start + request.duration_s
        ignored = own.observe_only if own else ()
        return {name: last[name] - at for name, at in first.items() if not matches_any_glob(name, ignored)}

    @property
    def level(self) -> str:
        rate = self.users * self.traffic.per_user
        return f"{rate:g} requests a second" if rate else f"{self.users} users of the locustfile"

    def wait_started(self) -> None:
        for _ in attempts(IMPORT_TIMEOUT_S, every_s=0.1):
            if self.seconds():
                return
            if self._locust.exit_reason:
                break
        self.stop()
        raise TrafficError(f"Locust did not start: {self.failure or f'timed out after {IMPORT_TIMEOUT_S:g} s'}")

    def wait(self, until: Callable[[], bool] = lambda: False) -> None:
        for _ in attempts(self.traffic.duration_s + 60, every_s=0.1):
            if self._locust.exit_reason or until():
                break
        self.stop()

    def terminate(self, grace_s: float = TERMINATION_GRACE_S) -> None:
        if not self._locust.exit_reason:
            self._stopped_at = clock.now()
            terminate_group(self.pid, grace_s)

    def stop(self, grace_s: float = TERMINATION_GRACE_S) -> None:
        """Stop the users, and wait up to `grace_s` seconds for their requests. A second call does nothing.

        If Locust had already ended by itself with an error, or a task of the user's locustfile raised an exception,
        that is recorded in `failure`.
        """
        self.terminate(grace_s)
        if self._stopped_at == math.inf:
            self.failure = self._locust.failure
        self._client.stop()
        if self.traffic.locustfile is not None and (exceptions := self._locust.recording().exceptions):
            self.failure = self.failure or f"a task raised {exceptions[0].description}"

    def seconds(self) -> list[TrafficStats]:
        """In a locustfile, a request over its timeout counts as failed, and `observe_only` ones are left out."""
        recording = self._locust.recording()
        if (own := self.traffic.locustfile) is not None:
            recording.requests = [
                replace(request, error="no response") if request.duration_s > own.timeout_s else request
                for request in recording.requests
                if not matches_any_glob(request.name, own.observe_only)
            ]
        return seconds.summarize(recording, self.traffic.per_user)

    def expected_end(self) -> float | None:
        statuses = self._locust.recording().statuses
        return min(math.floor(statuses[0].at) + self.traffic.duration_s, self._stopped_at) if statuses else None


def _raise_priority(pid: int) -> None:
    """Raise the scheduling priority of the Locust process. This works only as root, and otherwise does nothing.

    Beside a busy lab, a process with normal priority gets a tenth of a core, and sends its requests late.
    """
    with suppress(OSError):
        os.setpriority(os.PRIO_PROCESS, pid, NICENESS)
        Path(f"/proc/{pid}/autogroup").write_text(str(NICENESS))  # Linux may share the CPUs by session


@rollback_action("stop-load-generator")
def stop_traffic(cluster: Cluster | None, pid: int, began: float) -> None:
    """Stop a Locust process if it is still running. `began` is its creation time, which guards against PID reuse."""
    with suppress(psutil.NoSuchProcess):
        if abs(psutil.Process(pid).create_time() - began) < 1.0:
            terminate_group(pid)
