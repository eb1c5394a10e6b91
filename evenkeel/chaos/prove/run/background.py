"""Runs the faults of different lanes in threads of their own."""

from __future__ import annotations

import contextvars
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass, field
from threading import Event

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import SIGNAL_POLL_S
from evenkeel.chaos.prove.plan.lanes import MAX_LANES, Running
from evenkeel.chaos.prove.plan.model import PlannedFault
from evenkeel.chaos.safety import interrupt, workers
from evenkeel.kube.clusters import pressure

CROWDED_CPU_WAIT = 0.7
STOPPED = "the stop condition of another fault"


@dataclass(eq=False)
class Job:
    """One planned fault, from its baseline to the end of its repair."""

    fault: PlannedFault
    overlapping: set[str] = field(default_factory=set)  # the services of the lanes that have had a fault meanwhile
    on_change: Callable[[], None] = lambda: None
    started: float = field(default_factory=clock.now)
    is_injected: bool = True
    causes: list[str] = field(default_factory=list)  # why it is interrupted

    def note_rollback(self) -> None:
        self.is_injected = False
        self.on_change()


class Background:
    """Its methods are for the main thread."""

    def __init__(self) -> None:
        self._pool = ThreadPoolExecutor(MAX_LANES, thread_name_prefix="lane")
        self._jobs: dict[Job, Future[None]] = {}
        self._unfinished: list[Job] = []  # a job is here before its thread starts
        self.is_stopped = False  # a stop condition has triggered, and no further fault may start
        self._changed = Event()

    @property
    def running(self) -> list[Running]:
        now = clock.now()
        return [
            Running(job.fault, max(0.0, job.started + job.fault.seconds - now), job.is_injected) for job in self._jobs
        ]

    @property
    def is_crowded(self) -> bool:
        """Whether a further fault might overload this machine, which runs the clients and perhaps the nodes."""
        return len(self._jobs) > 1 and pressure.recent_wait() > CROWDED_CPU_WAIT

    def start(self, fault: PlannedFault, run: Callable[[Job], None]) -> None:
        job = Job(fault, on_change=self._changed.set)
        for other in self._jobs:
            other.overlapping.update(fault.lane)
            job.overlapping.update(other.fault.lane)

        def stop_others() -> None:
            self.is_stopped = True
            self._interrupt(STOPPED, spared=job)

        def work() -> None:
            try:
                with workers.working(job.causes, stop_others), interrupt.graceful_shutdown():
                    run(job)
            finally:
                self._unfinished.remove(job)

        self._unfinished.append(job)
        if self.is_stopped:
            job.causes.append(STOPPED)
        self._jobs[job] = self._pool.submit(contextvars.copy_context().run, work)
        self._jobs[job].add_done_callback(lambda _: self._changed.set())

    def wait(self) -> None:
        """Wait until there may be room for another fault, and raise what a job has raised."""
        was_crowded = self.is_crowded
        while not clock.wait(self._changed, SIGNAL_POLL_S) and (self.is_crowded or not was_crowded):
            pass
        self._changed.clear()
        for job in [job for job, future in self._jobs.items() if future.done()]:
            error = self._jobs.pop(job).exception()
            if error is not None and not isinstance(error, interrupt.Interrupted):
                raise error

    def _interrupt(self, cause: str, spared: Job | None = None) -> None:
        for job in tuple(self._unfinished):
            if job is not spared:
                job.causes.append(cause)

    def close(self, cause: str) -> None:
        """Have the faults that still run rolled back at once, and wait for that. Their results name the `cause`."""
        self._interrupt(cause)
        self._pool.shutdown()
