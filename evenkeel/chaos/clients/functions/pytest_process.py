"""Runs one pytest test repeatedly in a child process. The child exits when this process does, even after SIGKILL."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
import threading
from contextlib import closing, suppress

from evenkeel.base.confidentiality import free_text
from evenkeel.base.timing import clock
from evenkeel.chaos.clients.functions import repeating_plugin
from evenkeel.chaos.clients.functions.caller import Caller
from evenkeel.chaos.clients.functions.fixtures import CLEAN_UP_TIMEOUT_S, SET_UP_TIMEOUT_S
from evenkeel.chaos.clients.functions.repeating_plugin import CLEAN_UP_FAILS, CLEANED_UP, Reply
from evenkeel.chaos.safety.process import terminate_group

ENDED = "its pytest process has ended"


class PytestProcess:
    """A pytest process, which starts when the object is created. Its output may hold secrets, so it is never shown."""

    def __init__(self, node_id: str, timeout_s: float) -> None:
        self._timeout_s = timeout_s
        self._lock = threading.Lock()
        self._failure = ""
        self._stopped = self._is_set_up = False
        self._errors = tempfile.TemporaryFile()  # noqa: SIM115 - `stop` closes it
        self._process = subprocess.Popen(
            [sys.executable, "-P", "-m", repeating_plugin.__name__, node_id, str(timeout_s), str(CLEAN_UP_TIMEOUT_S)],
            bufsize=0,  # closing a buffered pipe would wait for a call that reads from it
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=self._errors,
            start_new_session=True,
        )
        assert self._process.stdin is not None
        assert self._process.stdout is not None
        self._requests, self._replies = self._process.stdin, self._process.stdout

    def set_up(self) -> str:
        """Wait until the test's fixtures are set up. Return why they are not, or an empty string."""
        with closing(Caller()) as caller:
            attempt = caller.start(self._reply)
            if not attempt.ends_by(clock.now() + SET_UP_TIMEOUT_S):
                return f"collecting it and setting its fixtures up takes more than {SET_UP_TIMEOUT_S:g} s"
        if attempt.error is None:
            reply: Reply = attempt.value
        else:
            self._errors.seek(0)
            reply = Reply(ENDED, text=repeating_plugin.useful_line(self._errors.read().decode(errors="replace")))
        self._is_set_up = reply == Reply()
        return _shown(reply, "Set-up of a journey")

    def run_test(self) -> str:
        """Run the test once. Return why it has no result, or an empty string. Raise `ReportedError` if it fails."""
        # A call that has timed out keeps the lock until its reply arrives, so that a later call can't read that reply.
        if not self._lock.acquire(timeout=self._timeout_s):
            return "not made: an earlier run has not returned"
        try:
            self._requests.write(b"\n")
            reply = self._reply()
        except OSError, EOFError:
            if not self._stopped:
                self._failure = ENDED
            return ENDED
        finally:
            self._lock.release()
        if reply.kind:
            raise free_text.ReportedError(reply.kind, reply.text)
        return reply.problem

    def failure(self) -> str:
        """Return a message if the process has ended before `stop`, or else an empty string."""
        if self._process.poll() is not None and not self._stopped:
            self._failure = ENDED
        return self._failure

    def stop(self) -> str:
        """Let pytest tear the fixtures down, and end every process that it started. A second call does nothing.

        Return why the clean-up has failed, or an empty string.
        """
        if self._stopped:
            return ""
        has_ended_early = bool(self.failure())
        self._stopped = True
        try:
            self._requests.close()
            with suppress(subprocess.TimeoutExpired):
                self._process.wait(CLEAN_UP_TIMEOUT_S)
        finally:
            terminate_group(self._process.pid, timeout_s=1.0)
            self._process.wait()
            os.set_blocking(self._replies.fileno(), False)
            unread = (self._replies.read() or b"").splitlines()
            self._replies.close()
            self._errors.close()
        last = Reply(*json.loads(unread[-1])) if unread else Reply()
        if last.problem == CLEAN_UP_FAILS:
            return _shown(last, "Clean-up of a journey")
        if last.problem == CLEANED_UP or has_ended_early or not self._is_set_up:
            return ""
        return f"its clean-up has not ended within {CLEAN_UP_TIMEOUT_S:g} s"

    def _reply(self) -> Reply:
        if not (line := self._replies.readline()):
            raise EOFError
        return Reply(*json.loads(line))


def _shown(reply: Reply, source: str) -> str:
    return ": ".join(filter(None, (reply.problem, reply.kind, free_text.quote(reply.text, source))))
