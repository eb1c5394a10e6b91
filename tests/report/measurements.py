"""Builds experiment results with a given timeline of failed requests."""

from __future__ import annotations

from typing import Any

from evenkeel.base.result.matrix import Cell, Effect, Row, Scenario
from evenkeel.base.result.model import BUCKET_S, Bucket, Experiment, Proof, RequestResult, Verdict

CART = Row(name="shop/cart", workloads=["Deployment shop/cart"])
ONE_THIRD = Cell(scenario=Scenario.NODE, fault="F-04", effect=Effect.PART, share=1 / 3, seconds=50)
PER_BUCKET = 6


def buckets(start_s: float, seconds: float, share: float) -> list[Bucket]:
    failed = round(share * PER_BUCKET)
    return [Bucket(start_s + n * BUCKET_S, PER_BUCKET - failed, failed) for n in range(round(seconds / BUCKET_S))]


def target(seconds: float, share: float = 1.0, **fields: Any) -> RequestResult:
    """Return a target at which `share` of the requests failed for `seconds` after the injection."""
    timeline = [*buckets(-3, 3, 0), *buckets(0, seconds, share), *buckets(seconds, 10, 0)]
    defaults = {"name": "app", "kind": "app", "verdict": Verdict.PASS, "probe": "POST /orders", "functional": True}
    return RequestResult(**defaults | {"timeline": timeline} | fields)


def experiment(*request_results: RequestResult, **fields: Any) -> Experiment:
    defaults = {
        "fault": "F-04",
        "target": "Node a (runs 1 of 3 Ready pods)",
        "verdict": Verdict.PASS,
        "proof": Proof(proven=True),
        "application": "Deployment shop/cart",
        "injected": "2026-01-31T09:30:00Z",
    }
    return Experiment(name="power-cut", targets=list(request_results), **defaults | fields)
