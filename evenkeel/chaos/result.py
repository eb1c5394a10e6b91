"""The result of an experiment: an entry of `experiments[]` in run.json, whose model is `evenkeel.result.model`.

Here it is called a result, because an experiment is what the file says that is to be done.
"""

from __future__ import annotations

from datetime import UTC, datetime

from evenkeel.result import model
from evenkeel.result.model import Bucket as Bucket
from evenkeel.result.model import Check as Check
from evenkeel.result.model import Corroboration as Corroboration
from evenkeel.result.model import Experiment as Result
from evenkeel.result.model import Hole as Hole
from evenkeel.result.model import Latency as Latency
from evenkeel.result.model import Leadership as Leadership
from evenkeel.result.model import Phase as Phase
from evenkeel.result.model import Proof as Proof
from evenkeel.result.model import Statement as Statement
from evenkeel.result.model import Target as Target
from evenkeel.result.model import Verdict as Verdict
from evenkeel.result.model import Window as Window

__all__ = ["Result"]

PASS, FAIL, UNKNOWN, NOT_APPLICABLE = Verdict.PASS, Verdict.FAIL, Verdict.UNKNOWN, Verdict.NOT_APPLICABLE


def timestamp(unix_s: float) -> str:
    """Unix time as run.json has it."""
    return model.timestamp(datetime.fromtimestamp(unix_s, UTC))


def unix(text: str) -> float:
    """The inverse of `timestamp`."""
    return model.moment(text).timestamp()


def outage_text(target: Target) -> str:
    """Return the longest outage of `target` with its error bar, or as a lower bound if it was cut short."""
    bound = "at least " if target.cut_short else ""
    if target.partial_outage_s:
        return f"{bound}{target.partial_outage_s:.1f} s for {target.partial_share:.0%} of the requests"
    if target.cut_short:
        return f"{bound}{target.longest_outage_s:.1f} s"
    return f"{target.longest_outage_s:.2f} s ± {target.error_bar_s:.2f}"


def explain(target: Target) -> str:
    """One target's figures in one sentence."""
    said = f"{target.name}: longest outage {outage_text(target)}"
    if target.budget_s is not None:
        said += f", budget {target.budget_s:g} s"
        if target.verdict == FAIL and target.reason:
            said += f" ({target.reason})"
    return f"{said}; {target.failed} of {target.requests} requests failed"


def checked(name: str, holds: bool | None, message: str) -> Check:
    """A check that passes or fails; `holds` is None where that is not known."""
    return Check(name=name, verdict=UNKNOWN if holds is None else PASS if holds else FAIL, message=message)
