"""The runner's side of the watchdog: starts it, asks it before each change, and stops it."""

from __future__ import annotations

import contextlib
import os
import subprocess
import sys
import threading
from pathlib import Path
from queue import Empty, SimpleQueue
from types import TracebackType

from evenkeel.kube.connection import exec_plugin
from evenkeel.safety.journal import Journal
from evenkeel.safety.watchdog import ALIVE, BEGIN, BYE, MAY
from evenkeel.timing.clock import since_boot_s

BEAT_S = 1.0
SILENCE = "EVENKEEL_WATCHDOG_S"  # a variable: seconds after which the watchdog undoes the faults of a runner that lives
SILENCE_S = "30"
START_TIMEOUT_S = 20.0
ANSWER_S = 30.0  # to load what undoing needs, on a machine that a fault keeps busy
FRESH_S = 1.0  # an answer that took longer may be from before a pause: it is asked for again


class GuardError(Exception):
    """The watchdog does not guard this process, or has undone its change: nothing more may be changed."""


class Guard:
    """Keeps a watchdog over this process for as long as the block runs.

    with Guard(journal) as guard:
        journal.record(...)  # from here on somebody else undoes it, if we can't
        guard.check()
        ...                  # change it
    """

    def __init__(self, journal: Journal) -> None:
        self._journal = journal.path
        self.log = journal.path.with_suffix(".watchdog.log")  # where the watchdog says what it does
        self._hung_s = os.environ.get(SILENCE) or SILENCE_S
        self._process: subprocess.Popen[bytes] | None = None
        self._said: SimpleQueue[bytes] = SimpleQueue()  # its lines; an empty one: it is gone
        self._ended = threading.Event()
        self._asking = threading.Lock()
        self._asked = 0

    @property
    def pid(self) -> int | None:
        return None if self._process is None else self._process.pid

    @property
    def alive(self) -> bool:
        return self._process is not None and self._process.poll() is None

    def start(self) -> None:
        """Returns when the watchdog watches. Raises `GuardError`."""
        self.log.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
        with os.fdopen(os.open(self.log, os.O_WRONLY | os.O_APPEND | os.O_CREAT | os.O_CLOEXEC, 0o600), "ab") as log:
            self._process = subprocess.Popen(
                [sys.executable, "-m", "evenkeel.safety.watchdog", self._journal, str(os.getpid()), self._hung_s],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                cwd=Path(__file__).resolve().parents[2],
                env={**os.environ, exec_plugin.DIRECTORY: str(Path.cwd())},
                start_new_session=True,
            )
        threading.Thread(target=self._listen, args=[self._process], name="watchdog-answers", daemon=True).start()
        try:
            self._answer(START_TIMEOUT_S)  # it says that it is watching
        except GuardError as error:
            self._process.kill()
            self._process.wait()
            raise GuardError(f"the watchdog did not start within {START_TIMEOUT_S:.0f} s; see {self.log}") from error
        threading.Thread(target=self._beat, name="watchdog-heartbeat", daemon=True).start()

    def begin(self) -> None:
        """An experiment begins: what the watchdog had to undo before is over. Raises `GuardError`."""
        self._say(BEGIN)

    def check(self) -> None:
        """Call it immediately before every change. Returns when the watchdog lives, is ready to undo what is in the
        journal, and has undone nothing since `begin`; raises `GuardError` otherwise."""
        deadline = since_boot_s() + ANSWER_S
        with self._asking:
            while True:
                self._asked += 1
                number = b"%d" % self._asked
                sent = since_boot_s()
                self._say(MAY + b" " + number)
                answer = self._answer(deadline - since_boot_s())
                while not answer.endswith(b" " + number):  # it belongs to an earlier question
                    answer = self._answer(deadline - since_boot_s())
                if answer.startswith(b"no"):
                    raise GuardError(
                        f"this process was paused or stuck for more than {self._hung_s} s, so its watchdog has undone "
                        f"its changes; nothing more is changed in this experiment, see {self.log}"
                    )
                if since_boot_s() - sent <= FRESH_S:
                    return

    def stop(self, wait_s: float = 60.0) -> None:
        """Dismiss it. What is still in the journal it undoes first; after `wait_s` it goes on trying by itself."""
        if self._process is None or self._process.stdin is None:
            return
        self._ended.set()
        with contextlib.suppress(GuardError, OSError):  # it may be gone, or dismissed already
            self._say(BYE)
            self._process.stdin.close()
        with contextlib.suppress(subprocess.TimeoutExpired):
            self._process.wait(wait_s)

    def _listen(self, process: subprocess.Popen[bytes]) -> None:
        assert process.stdout is not None
        with process.stdout as lines:
            for line in lines:
                self._said.put(line.strip())
        self._said.put(b"")

    def _answer(self, within_s: float) -> bytes:
        """The next line of the watchdog. Raises `GuardError` when there is none in time."""
        try:
            line = self._said.get(timeout=max(0.0, within_s))
        except Empty:
            raise self._lost("does not answer") from None
        if not line:
            self._said.put(line)  # whoever asks next hears the same
            raise self._lost("is gone")
        return line

    def _say(self, line: bytes) -> None:
        if self._process is None or self._process.stdin is None:
            raise GuardError("no watchdog was started; nothing is changed")
        try:
            os.write(self._process.stdin.fileno(), line + b"\n")
        except (OSError, ValueError) as error:
            raise self._lost("is gone") from error

    def _lost(self, what: str) -> GuardError:
        return GuardError(f"the watchdog (process {self.pid}) {what}; nothing more will be changed, see {self.log}")

    def _beat(self) -> None:
        with contextlib.suppress(GuardError):
            while not self._ended.wait(BEAT_S):
                self._say(ALIVE)

    def __enter__(self) -> Guard:
        self.start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.stop()
