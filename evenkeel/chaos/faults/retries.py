"""Retries the part of an injection that the cluster refuses, for as long as the fault is in place."""

from __future__ import annotations

import logging
import threading
from collections.abc import Callable

from evenkeel.base.timing import clock
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.fault import Evidence
from evenkeel.chaos.safety.monitor import Stopped
from evenkeel.kube.rest import RestError

logger = logging.getLogger("evenkeel.experiments")

INTERVAL_S = 1.0


class Retries:
    """Repeats an attempt in a background thread, every `INTERVAL_S` seconds, until `stop` is called.

    `evidence` is the result of the latest successful attempt. If an unexpected exception ends the attempts early,
    `problem` describes that exception.
    """

    def __init__(self) -> None:
        self.evidence: Evidence = {}
        self.problem = ""
        self._ended = threading.Event()
        self._attempting = threading.Lock()

    def start(self, attempt: Callable[[ExperimentContext], Evidence], context: ExperimentContext) -> None:
        """Start the attempts. `context` must call `check` before each change, so that none is made after `stop`."""
        threading.Thread(target=self._repeat, args=(attempt, context), name="fault-retries", daemon=True).start()

    def check(self) -> None:
        """Raise `Stopped` once `stop` was called, so that an attempt makes no further change."""
        if self._ended.is_set():
            raise Stopped("the fault is being rolled back")

    def stop(self) -> None:
        """Stop the attempts, and wait for the current attempt to end. No change is made after this returns."""
        self._ended.set()
        with self._attempting:
            return

    def _repeat(self, attempt: Callable[[ExperimentContext], Evidence], context: ExperimentContext) -> None:
        while not self._ended.is_set():
            with self._attempting:
                try:
                    self.evidence = attempt(context)
                except RestError as error:  # any request can fail in a disrupted cluster
                    logger.debug("an attempt has failed: %s", error)
                except Stopped:
                    return
                except Exception as error:
                    self.problem = f"the fault was not kept up until the end of its block: {error!r}"
                    return
            clock.wait(self._ended, INTERVAL_S)
