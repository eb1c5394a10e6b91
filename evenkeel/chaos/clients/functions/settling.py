"""Evaluates the checks that a journey has returned, to find out whether the application lost work that it accepted.

The work may be waiting in a queue, so the checks are retried as long as more of them begin to hold.
"""

from __future__ import annotations

import errno
import math
import socket
from collections.abc import Callable, Sequence
from contextlib import closing
from functools import partial
from typing import NamedTuple

from evenkeel.base.confidentiality import free_text
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import map_in_threads
from evenkeel.chaos.clients.addresses.process import forwarder
from evenkeel.chaos.clients.functions.caller import Attempt, Caller, is_unfinished
from evenkeel.chaos.clients.functions.private_output import diverted
from evenkeel.chaos.history.calls import Call

Check = Callable[[], object]

THREADS = 16
POLL_S = 0.5
MAX_PATIENCES = 4  # `settle` gives up after this many times its patience, even if checks still begin to hold
REPEATS = 5  # how many times in a row a check must hold if it has failed before
REPEATS_AFTER_RELAPSE = 25
RELAY_FAILED = "the relay to the Service was interrupted"
_NO_ROUTE = (errno.EHOSTUNREACH, errno.EHOSTDOWN, errno.ENETUNREACH, errno.ENETDOWN)


class Settlement(NamedTuple):
    """The result of evaluating a journey's checks.

    If `problem` is not empty, the result is inconclusive: `lost` then proves neither that work was lost nor that none
    was.
    """

    accepted: int  # the number of calls that returned a check
    lost: int  # the number of those calls whose check does not hold
    problem: str
    failure: str = ""  # what may be shown of the exception of the first check that does not hold
    first_lost_at: float | None = None  # when the first of the lost calls had ended


class _Answer(NamedTuple):
    holds: bool
    failure: str = ""
    has_relapsed: bool = False  # it has failed after it had held


def settle(
    checks: Sequence[Check], timeout_s: float, patience_s: float, since: float = math.inf, ends: Sequence[float] = ()
) -> Settlement:
    """Retry the checks until all have held, or until none has begun to hold for `patience_s` seconds.

    A check that answered but never held counts as lost work. One that gave no answer does not.

    `since` is the earliest time at which a check may have opened a connection, so a failure of the relay after that
    time may explain the check's error. `ends` has the time at which each check was returned.
    """
    last_progress_at = clock.now()
    deadline = last_progress_at + (MAX_PATIENCES * patience_s or timeout_s)
    pending = list(range(len(checks)))
    answers: dict[int, _Answer] = {}  # the latest of each check
    why_unanswered = "there was no time to call it"

    def ask(index: int) -> _Answer | str:
        return _confirmed(partial(_evaluate, checks[index], timeout_s, deadline, since), answers.get(index))

    while True:
        # The last round begins after the patience has run out, so that no loss rests on an old answer.
        is_last_round = clock.now() - last_progress_at >= patience_s
        outcomes = map_in_threads(ask, pending, THREADS)
        for index, outcome in zip(pending, outcomes, strict=True):
            if isinstance(outcome, _Answer):
                answers[index] = outcome
            else:
                why_unanswered = outcome or why_unanswered
            if outcome is RELAY_FAILED:
                # Forget an earlier negative answer: the work may be done by now, so it must not count as lost.
                answers.pop(index, None)
        pending = [index for index in pending if index not in answers or not answers[index].holds]
        if _Answer(holds=True) in outcomes:
            last_progress_at, is_last_round = clock.now(), False
        if not pending or is_last_round or clock.now() >= deadline:
            break
        clock.sleep(min(POLL_S, patience_s / MAX_PATIENCES))
    lost = sum(index in answers for index in pending)  # a pending check without an answer could not be evaluated
    problem = ""
    if pending and not lost:  # the checks that hold say nothing about these
        problem = f"{len(pending)} of {len(checks)} checks could not be evaluated ({why_unanswered})"
    elif pending and clock.now() - last_progress_at < patience_s:
        problem = f"{len(pending)} of {len(checks)} checks did not hold yet, but the backlog was still draining"
    failure = next((answers[index].failure for index in pending if index in answers), "")
    first_lost_at = min((end for index, end in enumerate(ends) if index in pending and index in answers), default=None)
    return Settlement(len(checks), lost, problem, failure, first_lost_at)


def _confirmed(evaluate: Callable[[], _Answer | str], earlier: _Answer | None) -> _Answer | str:
    """Evaluate a check, and return its answer or the reason why it gave none.

    A check that has failed before (`earlier`) must hold several times in a row, because each call may reach a different
    replica.
    """
    if earlier is None:
        return evaluate()
    for number in range(REPEATS_AFTER_RELAPSE if earlier.has_relapsed else REPEATS):
        answer = evaluate()
        if isinstance(answer, str):
            return answer
        if not answer.holds:
            return answer._replace(has_relapsed=earlier.has_relapsed or number > 0)
    return answer


def _evaluate(check: Check, timeout_s: float, deadline: float, since: float) -> _Answer | str:
    """Call a check once, and return its answer, or a string that says why it gave none.

    The string is empty if the deadline had passed before the call.
    """
    now = clock.now()
    if now >= deadline:
        return ""
    with closing(Caller()) as caller:
        attempt = caller.start(partial(diverted, check))
        if not attempt.ends_by(min(now + timeout_s, deadline)):
            return "no response in time"
    answer = _answer(check, attempt)
    if answer is False:
        # A negative answer does not count if the relay to the Service was slow or broken during the call. Nor does an
        # exception, other than a failed assertion, if the relay has broken a connection at or after `since`.
        gaps = forwarder.gaps()
        may_lack_connection = attempt.error is not None and not isinstance(attempt.error, AssertionError)
        if gaps.hides(Call("check", now, attempt.ended - now, "false")) or (
            may_lack_connection and gaps.was_cut_since(since)
        ):
            return RELAY_FAILED
    failure = "" if attempt.error is None else free_text.describe(attempt.error, "A journey's check")
    return answer if isinstance(answer, str) else _Answer(answer, failure)


def _answer(check: Check, attempt: Attempt) -> bool | str:
    """Return whether the check held in this attempt, or a string that says why the attempt is inconclusive.

    A check holds if it returns a true value that reports no failure, or None, as a function of assertions does. An
    exception means that it does not hold, except for a network error, which is inconclusive.
    """
    if attempt.error is not None:
        return type(attempt.error).__name__ if _is_unreachable(attempt.error) else False
    if is_unfinished(attempt.value):  # it is true, although nothing was checked
        return f"it returns a {type(attempt.value).__name__}, which has no outcome yet"
    if attempt.value is None and getattr(check, "__name__", "") == "<lambda>":  # as `lambda: cache.get(key)` does
        return "a lambda returns None, which may mean that something is missing; let it return True or False"
    try:
        return attempt.value is None or (not attempt.returned_failure() and bool(attempt.value))
    except Exception:  # an array has no truth value
        return f"it returns a {type(attempt.value).__name__}, which is neither true nor false"


def _is_unreachable(error: BaseException | None) -> bool:
    """Return whether the exception, or one in its chain of causes, is a network error.

    The chain is searched because client libraries wrap network errors. Testing for `OSError` would be too broad,
    because a missing file, and a 404 in some libraries, is an `OSError` too.
    """
    seen: list[BaseException] = []
    while error is not None and error not in seen and not isinstance(error, AssertionError):
        if isinstance(error, ConnectionError | TimeoutError | socket.gaierror):
            return True
        if isinstance(error, OSError) and error.errno in _NO_ROUTE:
            return True
        seen.append(error)
        error = error.__cause__ or error.__context__
    return False
