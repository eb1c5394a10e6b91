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
import signal
import sys
import threading
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path
from types import ModuleType

from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.confidentiality import free_text
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.clients.addresses.process import forwarder
from evenkeel.chaos.clients.backoff import Backoff
from evenkeel.chaos.clients.functions import connections, private_output, settling
from evenkeel.chaos.clients.functions.burst import Burst
from evenkeel.chaos.clients.functions.caller import Attempt, name_of
from evenkeel.chaos.clients.functions.fixtures import FixtureError, Fixtures
from evenkeel.chaos.clients.functions.pytest_process import PytestProcess
from evenkeel.chaos.clients.functions.schedule import Schedule, error_of
from evenkeel.chaos.clients.functions.settling import Check, Settlement
from evenkeel.chaos.history.calls import CallHistory
from evenkeel.chaos.safety import interrupt

__all__ = ["Journey", "JourneyError", "Settlement", "check_without_importing", "mentions_any"]

RATE = 2.0
CLEANED_UP = "its fixtures have been cleaned up; read this within the journey's block"


class JourneyError(ValueError):
    """A journey can't be loaded, set up or cleaned up. The message says why and what to do, and holds no secret."""

    def __init__(self, reference: str, problem: str) -> None:
        super().__init__(f"journey {reference}: {problem}")


class Journey:
    """Calls `source`, a function or a reference "PATH::NAME", `rate` times a second, and keeps the checks it returns.

    Nothing is imported or run before `set_up` or `start`.
    """

    def __init__(
        self,
        source: str | Callable[[], object],
        *,
        rate: float = RATE,
        timeout_s: float = 10,
        backoff: Backoff | None = None,
    ) -> None:
        self.reference = source if isinstance(source, str) else ""
        self.name = _last_part(source) if isinstance(source, str) else name_of(source)
        self.schedule = Schedule(self.name, lambda _: self._call(), rate, timeout_s, self._judge, backoff)
        self.ports: set[int] = set()  # the ports to which its calls have connected
        self._source = source
        self._bursts: list[Burst] = []
        self._function = None if isinstance(source, str) else source
        self._fixtures = Fixtures(())
        self._is_cleaned_up = False
        self._running: set[object] = set()  # a token for each call that has not returned, even an abandoned one
        self._pytest: PytestProcess | None = None
        self._lock = threading.Lock()
        self._checks: list[tuple[float, Check]] = []  # with the end of the call that returned each

    def set_up(self) -> None:
        """Load the journey and set its fixtures up, unless that is done. Raises `JourneyError`."""
        try:
            if self._function is None:
                self._function = self._load()
        except BaseException:
            self.stop()
            raise

    def start(self) -> None:
        """Raises `JourneyError` if the journey can't be set up."""
        self.set_up()
        self.schedule.start()

    def require_address(self) -> None:
        """Call the journey once before `start`, and raise `JourneyError` unless it uses the address of a Service.

        A journey that calls a real system instead would succeed whatever happens to the application under test. No
        other journey may run meanwhile, because its traffic would be attributed to this one.
        """
        self.set_up()
        once = Schedule(self.name, lambda _: self._call(), 1 / 60, self.schedule.timeout_s, self._judge)
        started = clock.now()  # what the set-up has sent does not count
        once.start()
        try:
            wait_until(lambda: bool(once.all_calls(started).calls), 2 * once.timeout_s)
        finally:
            once.stop()
        self.forget(math.inf)
        if not forwarder.was_used_since(started):
            errors = "".join(f" ({call.error})" for call in once.all_calls(started).calls if call.error)
            advice = "read its URL from one of the environment variables under `addresses` in the policy"
            raise JourneyError(self.reference, f"it sent nothing to this cluster{errors}; {advice}")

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
        if self._is_cleaned_up:  # the clean-up may have deleted the work
            return Settlement(len(checks), 0, CLEANED_UP)
        return settling.settle(checks, self.schedule.timeout_s, patience_s, oldest, ends)

    def accepted(self, since: float = -math.inf) -> list[float]:
        with self._lock:
            return sorted(ended for ended, _ in self._checks if since <= ended)

    def forget(self, before: float) -> None:
        with self._lock:
            self._checks = [(ended, check) for ended, check in self._checks if ended >= before]

    def stop(self) -> None:
        """End the calls, and clean up. A second call does nothing. Without fixtures, `settle` still works.

        Raises:
            JourneyError: The clean-up has failed. That is only reported if it would hide another exception.
        """
        self.schedule.stop()
        for burst in self._bursts:
            burst.stop()
        if self._pytest is None and not self._fixtures:
            return
        with interrupt.collected_signals() as postponed:
            problems = self._clean_up()
        error = JourneyError(self.reference, f"{'; '.join(problems)}; look for data that it has left")
        if problems and (postponed or sys.exception()):
            progress.record(str(error))
        if postponed:
            signal.raise_signal(postponed[0])
        if problems:
            if (earlier := sys.exception()) is None:
                raise error
            earlier.add_note(str(error))

    def _clean_up(self) -> list[str]:
        """Wait for the calls in flight first, which could fail, or write after the clean-up."""
        self.schedule.finish()
        if self._pytest is not None:
            return list(filter(None, [self._pytest.stop()]))
        progress.report(f"cleaning up after journey {self.name}")
        for burst in self._bursts:
            burst.errors()
        wait_until(lambda: not self._running, self.schedule.timeout_s)
        self._is_cleaned_up = True
        return self._fixtures.clean_up()

    def _call(self) -> object:
        assert self._function is not None
        connections.record_ports(self.ports)
        self._running.add(token := object())
        try:
            return private_output.diverted(self._function)
        finally:
            self._running.remove(token)

    def _load(self) -> Callable[[], object]:
        """Return the function to call. A name that starts with `test` is run in a separate pytest process."""
        path, name = _file_of(self.reference), self.reference.partition("::")[2]
        if not self.name.startswith("test"):
            private_output.install()
            sources = [partial(_module, file, self.reference) for file in (path, *_conftests(path))]
            if not callable(function := getattr(sources[0](), name, None)):
                raise JourneyError(self.reference, f"the file has no function {name}; correct the name")
            self._fixtures = Fixtures(sources)
            try:
                return self._fixtures.bind(function)
            except FixtureError as error:
                raise JourneyError(self.reference, str(error)) from None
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


def _last_part(reference: str) -> str:
    """Return the name in a reference, with any parameters, which may themselves contain "::"."""
    node, bracket, parameters = reference.partition("::")[2].partition("[")
    return node.rpartition("::")[2] + bracket + parameters or reference


def _conftests(path: Path) -> list[Path]:
    """Return the conftest.py beside `path`, and those above it up to the working directory."""
    own, *above = path.resolve().parents
    folders = [own, *(folder for folder in above if folder.is_relative_to(Path.cwd()))]
    return [file for folder in folders if (file := folder / "conftest.py").is_file()]


def _module(path: Path, reference: str) -> ModuleType:
    try:
        module = contextvars.copy_context().run(private_output.diverted, partial(_imported, path))
    except KeyboardInterrupt:
        raise
    except BaseException as error:  # also sys.exit and pytest.skip
        reason = free_text.explain(error, f"Import of {path.name}")
        raise JourneyError(reference, f"importing {path.name} fails ({reason}); correct that") from None
    if (monkey := sys.modules.get("gevent.monkey")) and monkey.is_module_patched("threading"):
        raise JourneyError(reference, "gevent has replaced the threads that guard a fault; don't import it or locust")
    return module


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
