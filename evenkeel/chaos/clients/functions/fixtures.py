"""Sets up and cleans up the `@pytest.fixture`s that a journey which is a function names as its parameters.

They run without a pytest session, because the journey's calls and checks need their values in this process.
"""

from __future__ import annotations

import inspect
import threading
from collections.abc import AsyncGenerator, Callable, Generator, Sequence
from contextlib import closing, suppress
from functools import partial
from types import ModuleType
from typing import Never

from _pytest.fixtures import FixtureFunctionDefinition

from evenkeel.base.confidentiality import free_text
from evenkeel.base.timing import clock
from evenkeel.chaos.clients.functions.caller import Attempt, Caller
from evenkeel.chaos.clients.functions.private_output import diverted

SET_UP_TIMEOUT_S = 300.0
CLEAN_UP_TIMEOUT_S = 60.0

Source = Callable[[], ModuleType]
"""Imports a file that may define fixtures."""


class FixtureError(Exception):
    """A fixture can't be set up. The message holds no secret."""


class _Fixture:
    """One value of a fixture. The set-up begins at once, in a thread that also runs the clean-up."""

    def __init__(self, name: str, function: Callable[[], object]) -> None:
        self.name = name
        self.value: object = None
        self.users = 0
        self._rest: Generator[object, Never, object] | AsyncGenerator[object, Never] | None = None
        self._caller = Caller()
        self._set_up = self._caller.start(partial(diverted, partial(self._begin, function)))

    def await_set_up(self) -> None:
        if problem := self._problem(self._set_up, "set-up", SET_UP_TIMEOUT_S):
            raise FixtureError(problem)

    def clean_up(self) -> str:
        """Return why the clean-up has failed, or an empty string. A set-up that was interrupted may end first."""
        with closing(self._caller):
            if not self._set_up.ends_by(clock.now() + CLEAN_UP_TIMEOUT_S):
                return f"fixture {self.name} is not cleaned up, because its set-up has not ended"
            return self._problem(self._caller.start(self._end), "clean-up", CLEAN_UP_TIMEOUT_S)

    def _problem(self, attempt: Attempt, phase: str, timeout_s: float) -> str:
        if not attempt.ends_by(clock.now() + timeout_s):
            return f"the {phase} of fixture {self.name} takes more than {timeout_s:g} s"
        if attempt.error is None:
            return ""
        return f"the {phase} of fixture {self.name} fails ({free_text.explain(attempt.error, f'Fixture {self.name}')})"

    def _begin(self, function: Callable[[], object]) -> object:
        """Return what the `Caller` must await, if the fixture is async."""
        result = function()

        async def begin_async() -> None:
            if inspect.isasyncgen(result):
                self.value, self._rest = await anext(result), result
            elif inspect.iscoroutine(result):
                self.value = await result

        if inspect.isasyncgen(result) or inspect.iscoroutine(result):
            return begin_async()
        self.value, self._rest = (next(result), result) if inspect.isgenerator(result) else (result, None)
        return None

    def _end(self) -> object:
        if isinstance(self._rest, AsyncGenerator):
            return _end_async(self._rest)
        if self._rest is not None:
            with suppress(StopIteration):
                next(self._rest)
                raise FixtureError("it has more than one `yield`")
        return None


async def _end_async(rest: AsyncGenerator[object, Never]) -> None:
    async for _ in rest:
        raise FixtureError("it has more than one `yield`")


# By definition and owner. A fixture with a wider scope than `function` has no owner, and so all journeys share it.
_active: dict[tuple[FixtureFunctionDefinition, Fixtures | None], _Fixture] = {}
_lock = threading.Lock()


class Fixtures:
    """The fixtures of one journey. `sources` has the nearest file first, and each is imported only if it is needed."""

    def __init__(self, sources: Sequence[Source]) -> None:
        self._sources = sources
        self._used: dict[tuple[FixtureFunctionDefinition, Fixtures | None], _Fixture] = {}

    def __bool__(self) -> bool:
        return bool(self._used)

    def bind(self, function: Callable[..., object], *askers: FixtureFunctionDefinition) -> Callable[[], object]:
        """Return `function` with a fixture's value for each parameter that has no default. Raises `FixtureError`."""
        names = [
            name
            for name, parameter in inspect.signature(function).parameters.items()
            if parameter.default is parameter.empty
            and parameter.kind not in (parameter.VAR_POSITIONAL, parameter.VAR_KEYWORD)
        ]
        return partial(function, **{name: self._value(name, askers) for name in names})

    def clean_up(self) -> list[str]:
        """Clean up, in reverse order, each fixture that no other journey uses. Return what has failed."""
        problems = []
        while self._used:
            key, fixture = self._used.popitem()
            with _lock:
                fixture.users -= 1
                if fixture.users:
                    continue
                del _active[key]
            problems.append(fixture.clean_up())
        return list(filter(None, problems))

    def _value(self, name: str, askers: Sequence[FixtureFunctionDefinition]) -> object:
        definition = self._definition(name, askers)
        marker = definition._fixture_function_marker
        if marker.params is not None:
            raise FixtureError(f"fixture {name} has `params`, but a journey runs with one value")
        key = definition, self if marker.scope == "function" else None
        if key not in self._used:
            if key[1] is self and any(asker._fixture_function_marker.scope != "function" for asker in askers):
                raise FixtureError(f"fixture {name} has a narrower scope than a fixture that needs it; widen it")
            function = self.bind(definition._get_wrapped_function(), *askers, definition)
            with _lock:
                fixture = self._used[key] = _active[key] = _active.get(key) or _Fixture(name, function)
                fixture.users += 1
            fixture.await_set_up()
        return self._used[key].value

    def _definition(self, name: str, askers: Sequence[FixtureFunctionDefinition]) -> FixtureFunctionDefinition:
        """A fixture that names itself gets the one that it overrides."""
        for source in self._sources:
            for value in list(vars(source()).values()):
                if type(value) is FixtureFunctionDefinition and value.name == name and value not in askers:
                    return value
        if any(asker.name == name for asker in askers):
            raise FixtureError(f"fixture {name} depends on itself")
        raise FixtureError(
            f"there is no fixture {name} in its file or a conftest.py; only a test, whose name starts with `test`, "
            "can use the fixtures of pytest and its plugins"
        )
