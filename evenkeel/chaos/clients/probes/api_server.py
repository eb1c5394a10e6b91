"""Probes of the API server, and of what is reached through its proxy."""

from __future__ import annotations

from typing import Any

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.history.probe import Probe


def api_probe(context: ExperimentContext, path: str, **fields: Any) -> Probe:
    """Return a probe of `path` on the API server. No other probe gets the cluster's TLS settings or credentials."""
    fields.setdefault("interval_s", context.cluster.api_probe_interval_s)
    return Probe(url=f"{context.rest.host}{path}", api=True, **fields)
