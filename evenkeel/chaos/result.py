"""The result of an experiment: an entry of `experiments[]` in run.json.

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
from evenkeel.base.result.model import RequestResult as RequestResult
from evenkeel.base.result.model import Verdict as Verdict
from evenkeel.base.result.model import Window as Window

__all__ = ["Result"]

PASS = Verdict.PASS
FAIL = Verdict.FAIL
UNKNOWN = Verdict.UNKNOWN
NOT_APPLICABLE = Verdict.NOT_APPLICABLE


def timestamp(unix_s: float) -> str:
    return model.timestamp(datetime.fromtimestamp(unix_s, UTC))


def parse_timestamp(text: str) -> float:
    return model.parse_timestamp(text).timestamp()


def outage_text(request: RequestResult) -> str:
    bound = "at least " if request.cut_short else ""
    if request.partial_outage_s:
        return f"{bound}{request.partial_outage_s:.1f} s for {request.partial_share:.0%} of the requests"
    if request.cut_short:
        return f"{bound}{request.longest_outage_s:.1f} s"
    return f"{request.longest_outage_s:.2f} s ± {request.error_bar_s:.2f}"


def explain(request: RequestResult) -> str:
    message = f"{request.name}: longest outage {outage_text(request)}"
    if request.budget_s is not None:
        message += f", limit {request.budget_s:g} s"
        if request.verdict == FAIL and request.reason:
            message += f" ({request.reason})"
    return f"{message}; {request.failed} of {request.requests} requests failed"


def checked(name: str, holds: bool | None, message: str) -> Check:
    if holds is None:
        return Check(name=name, verdict=UNKNOWN, message=message)
    return Check(name=name, verdict=PASS if holds else FAIL, message=message)
