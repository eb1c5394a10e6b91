"""Simulated time for a whole test: the clock, and in-process stand-ins for the prober and the watchdog.

The real processes have their own tests, in real time: tests/chaos/clients/prober, tests/chaos/safety and
tests/adversarial.
"""

from __future__ import annotations

import subprocess
import threading
from contextlib import closing, contextmanager
from http.client import HTTPConnection

import pytest

from evenkeel.base.confidentiality import private_files
from evenkeel.base.timing import clock
from evenkeel.chaos.clients.prober import api
from evenkeel.chaos.clients.prober.prober import Prober, ProberError
from evenkeel.chaos.clients.prober.schedule import prepare
from evenkeel.chaos.history.sample import Writer
from evenkeel.chaos.safety.guard import Guard, GuardError
from evenkeel.chaos.safety.heal import heal
from evenkeel.chaos.safety.journal import WATCHDOG_ROLE, Journal
from evenkeel.kube.clusters.nodes import engine
from tests.chaos.simulated_probes import ProbeSender, due_probes
from tests.clocks import SimulatedClock


@contextmanager
def simulated_time():
    """Replace the clock, the prober's process and the watchdog's process.

    The clock stands still during an HTTP request and during `subprocess.run`.
    """
    get_response, start_process, run = HTTPConnection.getresponse, subprocess.Popen.__init__, subprocess.run

    def get_counted_response(connection):
        with simulated.in_transit():
            return get_response(connection)

    def start_counted_process(process, *arguments, **keywords):
        start_process(process, *arguments, **keywords)
        simulated.add_child(process)

    def run_in_no_time(*arguments, **keywords):
        with simulated.in_transit():
            return run(*arguments, **keywords)

    with SimulatedClock() as simulated, pytest.MonkeyPatch.context() as patch:
        patch.setattr(clock, "current", simulated)
        patch.setattr(HTTPConnection, "getresponse", get_counted_response)
        patch.setattr(subprocess.Popen, "__init__", start_counted_process)
        patch.setattr(subprocess, "run", run_in_no_time)
        patch.setattr(engine, "PROGRAMS", ())  # the fake nodes are no containers of this machine
        for real, stand_in in ((Prober, SimulatedProber), (Guard, SimulatedGuard)):
            for name, member in vars(stand_in).items():
                if not name.startswith("__"):
                    patch.setattr(real, name, member, raising=False)
        yield simulated


class SimulatedGuard:
    """Methods for a `Guard` without a watchdog. It permits every change, and rolls back what is left at `stop`."""

    alive = False

    def start(self):
        self.alive = True

    def begin(self):
        if not self.alive:
            raise GuardError("refusing to change the cluster: the simulated watchdog is not running")

    def check(self):
        self._before_change()
        self.begin()

    def stop(self, wait_s=60.0):
        was_alive, self.alive = self.alive, False
        if was_alive and (journal := Journal(self._journal)).pending():
            heal(journal, WATCHDOG_ROLE, timeout_s=wait_s)


class SimulatedProber:
    """Methods for a `Prober` that probes in a thread, one request at a time, and writes the real file of samples."""

    _simulation = None
    ended_early = ""

    @property
    def alive(self):
        return self._simulation is not None and self._simulation.is_alive()

    def start(self):
        try:
            for target in self._config.probes:
                prepare(api.with_endpoint(target, self._config.api))
        except ValueError as error:
            raise ProberError(f"the simulated prober did not start: invalid configuration: {error}") from error
        self.path.parent.mkdir(mode=private_files.DIRECTORY_MODE, parents=True, exist_ok=True)
        writer = Writer(self.path, self._config.probes)
        self._began, self._stopped = writer.began, threading.Event()
        self._simulation = threading.Thread(target=self._simulate, args=[writer], name="simulated-prober", daemon=True)
        self._simulation.start()

    def update(self, endpoint):
        self._endpoint = self._endpoint and endpoint

    def stop(self):
        if self._simulation is not None:
            self._stopped.set()
            self._simulation.join()

    def _simulate(self, writer):
        senders = [ProbeSender(target) for target in self._config.probes]
        with closing(writer):
            for sender, seq, due in due_probes(senders, self._began, self._stopped):
                if due - self._began > self._config.max_duration_s:
                    self.ended_early = f"its maximum duration of {self._config.max_duration_s:g} s was over"
                    return
                writer.add(sender.probe(seq, due, self._endpoint))
                writer.flush()
            if self._stopped.is_set():
                writer.end()
