"""Keeps the prober's API credentials current, and reports the periods in which Evenkeel had no access to the API.

Without this distinction, expired credentials would look like an outage of the cluster.
"""

from __future__ import annotations

import math
import threading

import msgspec

from evenkeel.base.timing import clock
from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.kube.connection.endpoint import Endpoint
from evenkeel.kube.rest import Rest

CREDENTIALS_POLL_S = 0.02
MIN_ACCESS_LAPSE_S = 1.0  # a shorter lapse is only a hole in the samples, which the error bar accounts for
API_ACCESS_LOST_TIMEOUT_S = 10.0  # a fault that nobody can observe is rolled back


def endpoint(context: ExperimentContext) -> Endpoint:
    latest = context.rest.client.endpoint()
    return msgspec.structs.replace(latest, tls=msgspec.structs.replace(latest.tls, curve=context.cluster.tls_curve))


def refresh_credentials(context: ExperimentContext, prober: Prober) -> None:
    """Start a thread that sends the latest API credentials to a running prober until the prober ends.

    The thread refreshes the credentials before they expire. If the API server rejects them earlier (401), the
    observer's own requests refresh them.
    """

    def feed() -> None:
        while prober.alive:
            prober.update(endpoint(context))
            context.rest.client.login.refresh_ahead()
            clock.sleep(CREDENTIALS_POLL_S)

    threading.Thread(target=feed, name="prober-credentials", daemon=True).start()


def is_lost(context: ExperimentContext) -> bool:
    lapses = context.rest.client.login.lapses
    return bool(lapses) and lapses[-1].end == math.inf and clock.now() - lapses[-1].start > API_ACCESS_LOST_TIMEOUT_S


def describe_lapse(rest: Rest, since: float) -> str:
    """Describe the first loss of API access after `since` (monotonic clock), or return an empty string.

    A loss is ignored unless more than `MIN_ACCESS_LAPSE_S` of it lies after `since`.
    """
    for lapse in rest.client.login.lapses:
        if lapse.end - max(lapse.start, since) > MIN_ACCESS_LAPSE_S:
            seconds = min(lapse.end, clock.now()) - lapse.start
            return f"not measured for {seconds:.1f} s: {lapse.reason}; restore access and run the experiment again"
    return ""
