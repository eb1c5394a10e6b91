"""Decides which tests of a plan the clients can measure."""

from __future__ import annotations

from evenkeel.base.result.plan import Omission, PlannedTest, Untested
from evenkeel.chaos.prove.plan.model import Application, Clients, hits_nodes

NO_CLIENT = "nothing would measure the fault, because no request to it succeeds"
NO_SERVICE = "nothing would measure the fault, because it has no Service; add a journey to the policy"


def is_user_facing(application: Application, name: str) -> bool:
    """Return whether users may call a service: it is exposed, or no other Service is known to be in front of it."""
    row = application.services[name].row
    # These are its callers, except those that it calls in turn.
    in_front = application.callers_of(name) - application.needs(name, with_soft=True)
    is_backend = any(application.services[caller].row.probed_as for caller in in_front)
    return bool(row.probed_as and row.workloads) and (row.entry_point or not is_backend)


def unmeasurable(application: Application, clients: Clients, test: PlannedTest) -> Untested | None:
    """Return why no client would show what a fault does to the test's service, or None if some client would.

    A service is measured by its own requests. Unless the fault hits nodes, a request to one of its callers or a journey
    of the user is enough. The omission `NOT_MEASURED` makes the run incomplete, and `UNSUPPORTED` does not.
    """
    name = test.service
    if responses := clients.failed_probes.get(name):
        reason = f"its probe fails without any fault ({responses}); correct `probes` in the policy"
        return Untested(test, Omission.NOT_MEASURED, reason)
    has_caller = clients.has_own or not clients.serving.isdisjoint(application.callers_of(name))
    if name in clients.measured or (has_caller and not hits_nodes(test.kind)):
        return None
    has_service = bool(application.services[name].row.probed_as)
    if not has_service:
        # The restarts and the readiness of a worker show how it copes without a dependency.
        return None if test.dependency and clients.measured else Untested(test, Omission.UNSUPPORTED, NO_SERVICE)
    is_required = is_user_facing(application, name) and name not in clients.accepted
    return Untested(test, Omission.NOT_MEASURED if is_required else Omission.UNSUPPORTED, NO_CLIENT)
