"""Probes of the API server, and of what is reached through its proxy."""

from __future__ import annotations

from typing import Any

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.history.probe_target import Target


def api_target(context: ExperimentContext, path: str, **fields: Any) -> Target:
    """Return a prober target for `path` on the API server; `fields` are those of `Target`.

    No other target gets the cluster's TLS settings or credentials.
    """
    fields.setdefault("interval_s", context.cluster.api_probe_interval_s)
    return Target(url=f"{context.rest.host}{path}", api=True, **fields)
