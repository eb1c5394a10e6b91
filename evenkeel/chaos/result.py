"""The result of an experiment: an entry of `experiments[]` in run.json, whose model is `evenkeel.base.result.model`.

In this package the type is called `Result`, because `Experiment` is its definition.
"""

from __future__ import annotations

from datetime import UTC, datetime

from evenkeel.base.result import model
from evenkeel.base.result.model import Bucket as Bucket
from evenkeel.base.result.model import Check as Check
from evenkeel.base.result.model import Corroboration as Corroboration
from evenkeel.base.result.model import Experiment as Result
from evenkeel.base.result.model import Latency as Latency
from evenkeel.base.result.model import Leadership as Leadership
from evenkeel.base.result.model import Phase as Phase
from evenkeel.base.result.model import ProbeGap as ProbeGap
from evenkeel.base.result.model import PrometheusObservation as PrometheusObservation
from evenkeel.base.result.model import Proof as Proof
from evenkeel.base.result.model import Target as Target
from evenkeel.base.result.model import Verdict as Verdict
from evenkeel.base.result.model import Window as Window

__all__ = ["Result"]

PASS = Verdict.PASS
FAIL = Verdict.FAIL
UNKNOWN = Verdict.UNKNOWN
NOT_APPLICABLE = Verdict.NOT_APPLICABLE


def timestamp(unix_s: float) -> str:
    """Format Unix time as a timestamp for run.json."""
    return model.timestamp(datetime.fromtimestamp(unix_s, UTC))


def parse_timestamp(text: str) -> float:
    """Parse a timestamp from run.json into Unix time."""
    return model.parse_timestamp(text).timestamp()


def outage_text(target: Target) -> str:
    """Return the longest outage of `target` with its error bar, or as a lower bound if it was cut short."""
    bound = "at least " if target.cut_short else ""
    if target.partial_outage_s:
        return f"{bound}{target.partial_outage_s:.1f} s for {target.partial_share:.0%} of the requests"
    if target.cut_short:
        return f"{bound}{target.longest_outage_s:.1f} s"
    return f"{target.longest_outage_s:.2f} s ± {target.error_bar_s:.2f}"


def explain(target: Target) -> str:
    """Return one sentence with the target's longest outage, its limit and its failed requests."""
    message = f"{target.name}: longest outage {outage_text(target)}"
    if target.budget_s is not None:
        message += f", limit {target.budget_s:g} s"
        if target.verdict == FAIL and target.reason:
            message += f" ({target.reason})"
    return f"{message}; {target.failed} of {target.requests} requests failed"


def checked(name: str, holds: bool | None, message: str) -> Check:
    """Return a check that passes if `holds` is True, fails if it is False, and is unknown if it is None."""
    if holds is None:
        return Check(name=name, verdict=UNKNOWN, message=message)
    return Check(name=name, verdict=PASS if holds else FAIL, message=message)
