"""The watchdog: a separate process that undoes all changes if the runner dies or hangs.

`python -m evenkeel.safety.watchdog JOURNAL PID SECONDS`, started before the first change, in a session of its own so
that neither Ctrl-C nor a closed terminal reaches it. What it does it says on standard error. The runner holds the other
end of its standard input and writes lines:

- `alive` once a second;
- `begin` when an experiment begins;
- `may N` before each change. The answer is `yes N`, or `no N` when the watchdog has undone something since `begin`:
  then the runner was paused for too long, and what it would change now would stay;
- `bye` at the end. The watchdog undoes what is left and ends.

It acts when

- the runner's process ends, or the pipe does, without `bye`: it undoes everything at once, SIGKILL included;
- no line came for SECONDS: the runner is stopped, stuck, or the machine was suspended. It undoes the faults, and stays:
  the runner may wake up in the middle of a change. Whenever it has moved since, the faults are undone again.

Before it says `yes` it has loaded what undoing the changes in the journal needs.
"""

from __future__ import annotations

import contextlib
import logging
import os
import select
import signal
import sys
import time
from pathlib import Path

from evenkeel.safety.heal import heal, prepare
from evenkeel.safety.journal import UNDOING, WATCHDOG, Journal, JournalError
from evenkeel.safety.kept import KeptKubeconfigs
from evenkeel.safety.process import Process, switches
from evenkeel.timing.clock import since_boot_s

logger = logging.getLogger("evenkeel.watchdog")

PATIENCE_S = 900.0  # how long it tries to undo what can't be undone yet
PAUSED_PATIENCE_S = 5.0  # the same beside a paused runner, which may wake up and ask
LOOK_S = 0.2
OWN_PAUSE_S = 5.0  # between two looks: the watchdog itself did not run
ALIVE, BEGIN, MAY, BYE = b"alive", b"begin", b"may", b"bye"
FAREWELL, DIED = "the runner has ended", "the runner died"


class Watchdog:
    """Watches one runner."""

    def __init__(self, journal: Journal, pid: int, hung_s: float) -> None:
        self._journal, self._pid, self._hung_s = journal, pid, hung_s
        self._heard = since_boot_s()
        self._looked = time.monotonic()
        self._intervened = False  # something was undone since the experiment began
        self._moves: int | None = None  # of the runner when its faults were undone; None: they are in place
        self._prepared: set[int] = set()
        self._rest = b""  # of a line that is not whole yet
        self.open_cluster = KeptKubeconfigs()

    def watch(self) -> str:
        """Returns why watching ended: `FAREWELL` or `DIED`."""
        try:
            runner = Process.of(self._pid)
        except ProcessLookupError:
            return DIED
        while True:
            readable, _, _ = select.select([0], [], [], LOOK_S)
            looked, self._looked = self._looked, time.monotonic()
            if self._looked - looked > OWN_PAUSE_S:
                # While the watchdog itself was stopped, the runner was not heard, and is not to blame. A machine that
                # was suspended left the cluster alone: that counts, so this clock stops meanwhile.
                self._heard = since_boot_s()
            if since_boot_s() - self._heard > self._hung_s:
                self._undo_beside()
                self._looked = time.monotonic()
            if readable and (ended := self._read()):
                return ended
            if not readable and not runner.alive:  # a child that it forked may keep the pipe open
                return DIED

    def _read(self) -> str:
        """Take what the runner wrote; the reason when it will write nothing more."""
        said = os.read(0, 65536)
        if not said:
            return DIED
        self._heard = since_boot_s()
        *lines, self._rest = (self._rest + said).split(b"\n")
        for line in lines:
            word, _, number = line.partition(b" ")
            if word == BYE:
                return FAREWELL
            if word == BEGIN:
                self._intervened = False
            self._moves = None
            new = [entry for entry in self._journal.pending() if entry.id not in self._prepared]
            self._prepared.update(entry.id for entry in new)
            prepare(new, self.open_cluster)
            if word == MAY:
                _say((b"no " if self._intervened else b"yes ") + number)
        return ""

    def _undo_beside(self) -> None:
        """Undo the faults of a runner that is silent, unless they are undone and it has not moved since. What the run
        made for itself stays: it still lives."""
        moves = switches(self._pid)
        if moves == self._moves:
            return
        self._intervened = True  # also with nothing in the journal: the cluster was left alone for too long
        pending = self._journal.pending()
        own = frozenset(entry.id for entry in pending if not entry.fault)
        if faults := len(pending) - len(own):
            silence = since_boot_s() - self._heard
            logger.warning("no sign of life from the runner for %.0f s, %d change(s) not undone yet", silence, faults)
            healed = heal(
                self._journal,
                WATCHDOG,
                patience_s=PAUSED_PATIENCE_S,
                keep=own,
                paused=True,
                open_cluster=self.open_cluster,
            )
            if healed.failed:
                return  # tried again at the next look
        self._moves = moves
        self._heard = since_boot_s()  # the next time after as long a silence


def main() -> int:
    """Entry point. Exit code 0: nothing is left changed; 1: something could not be undone."""
    path, pid, hung_s = sys.argv[1:]
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.SIG_IGN)
    logging.Formatter.converter = time.gmtime
    said = "%(asctime)s.%(msecs)03dZ %(message)s"
    logging.basicConfig(level=logging.INFO, format=said, datefmt="%Y-%m-%dT%H:%M:%S")
    journal = Journal(Path(path))
    journal.open(WATCHDOG)
    watchdog = Watchdog(journal, int(pid), float(hung_s))
    logger.info("watching process %s, journal %s", pid, path)
    _say(b"watching")
    why = watchdog.watch()
    pending = journal.pending()
    if not pending:
        logger.info("%s, nothing to undo", why)
        return 0
    logger.warning("%s, %d change(s) not undone yet: undoing them", why, len(pending))
    with contextlib.suppress(JournalError):  # says only who is at it
        journal.open(UNDOING)
    began = time.monotonic()
    result = heal(journal, WATCHDOG, patience_s=PATIENCE_S, open_cluster=watchdog.open_cluster)
    logger.info("%d undone in %.1f s", len(result.undone), time.monotonic() - began)
    for text in result.failed:
        logger.error("NOT undone: %s. Run `evenkeel chaos heal`", text)
    return 1 if result.failed else 0


def _say(line: bytes) -> None:
    """Write to the runner. A runner that is gone is noticed elsewhere."""
    try:
        os.write(1, line + b"\n")
    except BrokenPipeError:
        logger.info("the runner no longer reads the watchdog's answers")


if __name__ == "__main__":
    raise SystemExit(main())
