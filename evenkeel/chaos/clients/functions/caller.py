"""Calls a user's function, plain or async, in another thread, so that a call that never returns can be abandoned."""

from __future__ import annotations

import asyncio
import contextvars
import inspect
import threading
from collections.abc import Awaitable, Callable
from concurrent.futures import Future
from functools import partial
from http import HTTPStatus
from queue import SimpleQueue
from types import AsyncGeneratorType, GeneratorType
from typing import Any

from evenkeel.base.confidentiality.free_text import describe
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import SIGNAL_POLL_S
from evenkeel.chaos.clients.functions.exit_codes import StartedProcesses

MAX_THREADS = 100  # of one caller
BLOCKED_LOOP_S = 1.0


class UnusableResultError(TypeError):
    """A user's function returned something that Evenkeel can't judge."""


def name_of(function: Callable[..., object]) -> str:
    """Return a function's name. `repr` is avoided, because it may show credentials among a partial's arguments."""
    if isinstance(function, partial):
        return name_of(function.func)
    return getattr(function, "__name__", type(function).__name__)


def is_unfinished(value: object) -> bool:
    """Return whether a returned value stands for work that is still to be done, such as a generator or a process."""
    if hasattr(type(value), "communicate"):  # a process, plain or async
        return getattr(value, "returncode", 0) is None
    return isinstance(value, GeneratorType | AsyncGeneratorType | map | filter | partial) or inspect.isroutine(value)


def _failure_in(value: object) -> str:
    if isinstance(value, BaseException):
        return describe(value)
    if isinstance(value, tuple) and value and value[0] is False:  # the rest may be data, and so is not shown
        return "(False, ...)"
    if isinstance(value, list | tuple):
        return next(filter(None, map(_failure_in, value)), "")
    if isinstance(code := getattr(value, "returncode", None), int) and code:
        return f"exit code {code}"
    if hasattr(value, "headers"):
        status = getattr(value, "status_code", None) or getattr(value, "status", None)
        if isinstance(status, int) and status >= HTTPStatus.BAD_REQUEST:
            return f"status {status}"
    return ""


class _SharedLoop:
    """The event loop of all async functions, so that they can share connections.

    It can't be the loop of an async test, which stands still while a fault is injected or rolled back.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._loop: asyncio.AbstractEventLoop | None = None
        self._responsive = threading.Event()

    def get(self) -> asyncio.AbstractEventLoop:
        """Return the loop, or a new one if a call that was cancelled still blocks it."""
        with self._lock:
            if self._loop is None or not clock.wait(self._responsive, BLOCKED_LOOP_S):
                self._loop = asyncio.new_event_loop()
                self._responsive.set()
                threading.Thread(target=self._loop.run_forever, name="evenkeel-loop", daemon=True).start()
            return self._loop

    def cancel(self, task: asyncio.Task[None]) -> None:
        """Cancel a task, and queue a callback behind it by which `get` can tell whether the loop still runs."""
        loop = task.get_loop()
        loop.call_soon_threadsafe(task.cancel)
        if loop is self._loop:
            self._responsive = threading.Event()
            loop.call_soon_threadsafe(self._responsive.set)


_shared_loop = _SharedLoop()


class Attempt:
    """One call of a function. `ended` is infinite until it ends, and `error` or `value` is set after that."""

    def __init__(self, function: Callable[[], object]) -> None:
        self.value: Any = None
        self.error: BaseException | None = None
        self.ended = float("inf")
        self._function = function
        self._done = threading.Event()
        self._task: asyncio.Task[None] | None = None
        self._abandoned = False
        self._processes = StartedProcesses()

    def exception(self) -> BaseException | None:
        """Return the exception that the call has raised or returned, also as an item of a list or tuple."""
        items = self.value if isinstance(self.value, list | tuple) else [self.value]
        return next((item for item in (self.error, *items) if isinstance(item, BaseException)), None)

    def returned_failure(self) -> str:
        return _failure_in(self.value) or self._processes.failure_in(self.value)

    def ends_by(self, deadline: float) -> bool:
        """Wait until the call ends or `deadline` passes. Return whether it ended in time."""
        while (left_s := deadline - clock.now()) > 0 and not clock.wait(self._done, min(left_s, SIGNAL_POLL_S)):
            pass
        return self.ended <= deadline

    def _run(self) -> None:
        try:
            with self._processes.recording():
                self.value = self._function()
                if inspect.isawaitable(self.value):
                    asyncio.run_coroutine_threadsafe(self._await(self.value), _shared_loop.get()).result()
                elif isinstance(self.value, Future):
                    self.value = self.value.result()
        except BaseException as error:  # pytest's outcomes are not `Exception`s
            self.error = error
        self.ended = clock.now()
        self._done.set()

    async def _await(self, awaitable: Awaitable[object]) -> None:
        self._task = asyncio.current_task()
        try:
            if self._abandoned:
                asyncio.ensure_future(awaitable).cancel()
                return
            while inspect.isawaitable(self.value):
                self.value = await self.value
        except BaseException as error:  # SystemExit would end the loop
            self.error = error

    def _abandon(self) -> None:
        self._abandoned = True
        if self._task is not None and not self._task.done():
            _shared_loop.cancel(self._task)


class Caller:
    """Makes one call at a time in a worker thread.

    All calls use the same thread until `close`, after which the next call starts a new one. The threads are daemons, so
    a call that hangs does not delay the exit of the process.
    """

    def __init__(self) -> None:
        self._context = contextvars.copy_context()
        self._threads: list[threading.Thread] = []
        self._queue: SimpleQueue[Attempt | None] | None = None
        self._latest: Attempt | None = None

    @property
    def is_exhausted(self) -> bool:
        """Whether `MAX_THREADS` abandoned calls are still running, so that no new call should be started."""
        self._threads = [thread for thread in self._threads if thread.is_alive()]
        return self._queue is None and len(self._threads) >= MAX_THREADS

    def start(self, function: Callable[[], object]) -> Attempt:
        """Begin a call. The previous one must have ended, or have been left behind with `close`."""
        if self._queue is None:
            self._queue = SimpleQueue()
            work = partial(self._context.copy().run, _work, self._queue)
            self._threads.append(threading.Thread(target=work, name="evenkeel-call", daemon=True))
            self._threads[-1].start()
        self._latest = Attempt(function)
        self._queue.put(self._latest)
        return self._latest

    def close(self) -> None:
        """Release the thread. A call in flight is cancelled if it is async, and otherwise left behind."""
        if self._queue is not None:
            self._queue.put(None)
        if self._latest is not None:
            self._latest._abandon()
        self._queue = self._latest = None


def _work(queue: SimpleQueue[Attempt | None]) -> None:
    while attempt := queue.get():
        attempt._run()
