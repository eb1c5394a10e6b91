"""Loads and runs journeys.

A journey that is a function may return a *check*: another function, which says later whether the work that the
application accepted was really done.
"""

from __future__ import annotations

import contextvars
import hashlib
import importlib.util
import inspect
import math
import re
import sys
import threading
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path
from types import ModuleType

from msgspec.structs import replace

from evenkeel.base.confidentiality import free_text
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.clients.addresses.process import forwarder
from evenkeel.chaos.clients.backoff import Backoff
from evenkeel.chaos.clients.functions import connections, private_output, settling
from evenkeel.chaos.clients.functions.burst import Burst
from evenkeel.chaos.clients.functions.caller import Attempt, name_of
from evenkeel.chaos.clients.functions.pytest_process import PytestProcess
from evenkeel.chaos.clients.functions.schedule import Schedule, error_of
from evenkeel.chaos.clients.functions.settling import Check, Settlement
from evenkeel.chaos.history.calls import CallHistory

__all__ = ["Journey", "JourneyError", "Settlement", "check_without_importing", "mentions_any", "require_address"]


class JourneyError(ValueError):
    """A journey can't be loaded. The message says why and what to do, and holds no secret."""

    def __init__(self, reference: str, problem: str) -> None:
        super().__init__(f"journey {reference}: {problem}")


class Journey:
    """Calls `source`, a function or a reference "PATH::NAME", `rate` times a second, and keeps the checks it returns.

    Nothing is imported or run before `start`.
    """

    def __init__(
        self,
        source: str | Callable[[], object],
        *,
        rate: float = 2,
        timeout_s: float = 10,
        backoff: Backoff | None = None,
    ) -> None:
        self.reference = source if isinstance(source, str) else ""
        self.name = _last_part(source) if isinstance(source, str) else name_of(source)
        self.schedule = Schedule(self.name, lambda _: self._call(), rate, timeout_s, self._judge, backoff)
        self.ports: set[int] = set()  # the ports to which its calls have connected
        self._source = source
        self._bursts: list[Burst] = []
        self._function: Callable[[], object]
        self._pytest: PytestProcess | None = None
        self._lock = threading.Lock()
        self._checks: list[tuple[float, Check]] = []  # with the end of the call that returned each

    def start(self) -> None:
        """Raises `JourneyError` if the journey can't be loaded."""
        try:
            self._function = self._load() if isinstance(self._source, str) else self._source
        except BaseException:
            self.stop()
            raise
        self.schedule.start()

    @property
    def can_overlap(self) -> bool:
        """Whether calls can run concurrently. A pytest test can't, because its process runs one call at a time."""
        return self._pytest is None

    def burst(self) -> Burst:
        """Start a `Burst` of additional calls. Their checks are kept, but the calls are not in the history."""
        self._bursts.append(Burst(self._call, self.schedule.timeout_s, self._judge))
        return self._bursts[-1]

    def history(self, start: float) -> CallHistory:
        history = self.schedule.history(start)
        return replace(history, problem=(self._pytest.failure() if self._pytest else "") or history.problem)

    def settle(self, until: float, patience_s: float = 30, since: float = -math.inf) -> Settlement:
        """Evaluate the checks of the calls that ended from `since` to `until`.

        Checks that have held before are evaluated again, because a fault can lose what was already stored.

        The retries end once no further check has begun to hold for `patience_s` seconds.
        """
        with self._lock:
            # A failure of the relay from this time on may have broken a connection that a check uses.
            oldest = min((ended for ended, _ in self._checks if ended >= since), default=math.inf)
            due = [(ended, check) for ended, check in self._checks if since <= ended <= until]
        checks, ends = [check for _, check in due], [ended for ended, _ in due]
        return settling.settle(checks, self.schedule.timeout_s, patience_s, oldest, ends)

    def accepted(self, since: float = -math.inf) -> list[float]:
        with self._lock:
            return sorted(ended for ended, _ in self._checks if since <= ended)

    def forget(self, before: float) -> None:
        with self._lock:
            self._checks = [(ended, check) for ended, check in self._checks if ended >= before]

    def stop(self) -> None:
        """End the calls and any child process. `settle` still works, and a second call does nothing."""
        self.schedule.stop()
        for burst in self._bursts:
            burst.stop()
        if self._pytest is not None:
            try:
                self.schedule.finish()  # otherwise stopping the process would fail the call in flight
            finally:
                self._pytest.stop()

    def _call(self) -> object:
        connections.record_ports(self.ports)
        return private_output.diverted(self._function)

    def _load(self) -> Callable[[], object]:
        """Return the function to call. A name that starts with `test` is run in a separate pytest process."""
        path, name = _file_of(self.reference), self.reference.partition("::")[2]
        if not self.name.startswith("test"):
            private_output.install()
            load = partial(_function_in, path, name, self.reference)
            return contextvars.copy_context().run(private_output.diverted, load)
        self._pytest = PytestProcess(f"{path}::{name}", self.schedule.timeout_s)
        if problem := self._pytest.set_up():
            raise JourneyError(self.reference, f"{problem}; it must be one test that passes when pytest runs it alone")
        return self._pytest.run_test

    def _judge(self, attempt: Attempt) -> str:
        """Return why a call that ended in time failed, or an empty string. Keep any check that it returned."""
        if attempt.error is not None:
            return free_text.describe(attempt.error, f"Journey {self.name}")
        if self._pytest is not None:
            # `run_test` returns why it has no result, or an empty string.
            return str(attempt.value)
        if not (inspect.isroutine(attempt.value) or isinstance(attempt.value, partial)):  # a response may be callable
            return error_of(attempt)
        with self._lock:
            self._checks.append((attempt.ended, attempt.value))
        return ""


def check_without_importing(reference: str) -> None:
    """Raise `JourneyError` if the journey's file is missing, or does not contain the journey's name.

    The name is not required if the journey may come from a star import or from a base class.
    """
    source, name = _file_of(reference).read_text(errors="replace"), _last_part(reference).partition("[")[0]
    may_be_inherited = "import *" in source or reference.count("::") > 1
    if not (may_be_inherited or name in re.findall(r"\w+", source)):
        raise JourneyError(reference, f"the file has no function {name}; correct the name")


def mentions_any(reference: str, variables: Iterable[str]) -> bool:
    sources = [
        file.read_text(errors="replace").lower() for file in _file_of(reference).parent.glob("*.py") if file.is_file()
    ]
    return any(variable.lower() in source for variable in variables for source in sources)


def _file_of(reference: str) -> Path:
    file, _, name = reference.partition("::")
    if not name:
        raise JourneyError(reference, "name a function or a test, as in journeys.py::checkout")
    if not Path(file).is_file():
        raise JourneyError(reference, "there is no such file; correct its path")
    return Path(file).absolute()


def require_address(reference: str) -> None:
    """Call a journey once, and raise `JourneyError` unless it uses the loopback address of a Service.

    A journey that calls a real system instead would succeed whatever happens to the application under test. No other
    journey may run meanwhile, because its traffic would be attributed to this one.
    """
    journey = Journey(reference, rate=1 / 60)
    started = clock.now()
    journey.start()
    try:
        wait_until(lambda: bool(journey.schedule.all_calls(started).calls), 2 * journey.schedule.timeout_s)
    finally:
        journey.stop()
    if not forwarder.was_used_since(started):
        errors = "".join(f" ({call.error})" for call in journey.schedule.all_calls(started).calls if call.error)
        advice = "read its URL from one of the environment variables under `addresses` in the policy"
        raise JourneyError(reference, f"it sent nothing to this cluster{errors}; {advice}")


def _last_part(reference: str) -> str:
    """Return the name in a reference, with any parameters, which may themselves contain "::"."""
    node, bracket, parameters = reference.partition("::")[2].partition("[")
    return node.rpartition("::")[2] + bracket + parameters or reference


def _function_in(path: Path, name: str, reference: str) -> Callable[[], object]:
    try:
        function: Callable[[], object] | None = getattr(_imported(path), name, None)
    except KeyboardInterrupt:
        raise
    except BaseException as error:  # also sys.exit and pytest.skip
        reason = free_text.explain(error, f"Import of {path.name}")
        raise JourneyError(reference, f"importing the file fails ({reason}); correct that") from None
    if (monkey := sys.modules.get("gevent.monkey")) and monkey.is_module_patched("threading"):
        raise JourneyError(reference, "gevent has replaced the threads that guard a fault; don't import it or locust")
    if not callable(function):
        raise JourneyError(reference, f"the file has no function {name}; correct the name")
    try:
        inspect.signature(function).bind()
    except TypeError, ValueError:
        raise JourneyError(reference, "it needs arguments; only a test, whose name starts with `test`, may") from None
    return function


def _imported(path: Path) -> ModuleType:
    """Import a file once for all of its journeys, under a name that hides no other module."""
    name = f"evenkeel_journey_{hashlib.sha256(bytes(path.resolve())).hexdigest()[:16]}"
    if name in sys.modules:
        return sys.modules[name]
    spec = importlib.util.spec_from_file_location(name, path)
    if spec is None or spec.loader is None:
        raise ImportError("its name does not end in .py")
    if str(path.parent) not in sys.path:
        # Append, so that a file beside the journey can't shadow a module that a rollback imports.
        sys.path.append(str(path.parent))
    module = sys.modules[name] = importlib.util.module_from_spec(spec)
    try:
        spec.loader.exec_module(module)
    except BaseException:
        del sys.modules[name]
        raise
    return module
