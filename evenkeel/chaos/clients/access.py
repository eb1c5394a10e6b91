"""Keeps an experiment's access to the API alive, and tells its loss from an outage of the cluster."""

from __future__ import annotations

import math
import threading
import time

import msgspec

from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.kube.connection.endpoint import Endpoint
from evenkeel.kube.rest import Rest

CREDENTIALS_POLL_S = 0.02
MIN_ACCESS_LAPSE_S = 1.0  # a shorter lapse is only a hole in the samples, which the error bar accounts for
API_ACCESS_LOST_TIMEOUT_S = 10.0  # a fault that nobody can observe is rolled back


def endpoint(context: ExperimentContext) -> Endpoint:
    """Return the API endpoint for the prober, with the latest credentials."""
    latest = context.rest.client.endpoint()
    return msgspec.structs.replace(latest, tls=msgspec.structs.replace(latest.tls, curve=context.cluster.tls_curve))


def refresh_credentials(context: ExperimentContext, prober: Prober) -> None:
    """Send new credentials to a started prober until it ends.

    They are refreshed before they expire. After a 401, the observer's own requests refresh them.
    """

    def feed() -> None:
        while prober.alive:
            prober.update(endpoint(context))
            context.rest.client.login.refresh_ahead()
            time.sleep(CREDENTIALS_POLL_S)

    threading.Thread(target=feed, name="prober-credentials", daemon=True).start()


def is_lost(context: ExperimentContext) -> bool:
    """Return whether there has been no access for so long that waiting would prove nothing."""
    lapses = context.rest.client.login.lapses
    return (
        bool(lapses) and lapses[-1].end == math.inf and time.monotonic() - lapses[-1].start > API_ACCESS_LOST_TIMEOUT_S
    )


def describe_lapse(rest: Rest, since: float) -> str:
    """Return why there was no access at some time after `since` (monotonic clock), or an empty string."""
    for lapse in rest.client.login.lapses:
        if lapse.end - max(lapse.start, since) > MIN_ACCESS_LAPSE_S:
            seconds = min(lapse.end, time.monotonic()) - lapse.start
            return f"not measured for {seconds:.1f} s: {lapse.reason}; restore access and run the experiment again"
    return ""
