"""Whether clients are served during updates, in an overload, and when pods fail."""

from __future__ import annotations

from evenkeel.testing import Chaos, control


@control(
    "ELA-06",
    "A rolling update loses no request and always keeps to maxUnavailable and maxSurge",
    severity="high",
    reason="Updates are the most frequent disruption, so they must not cause errors.",
    remedy="Use RollingUpdate with maxUnavailable 0 and maxSurge 1 or more, a readiness probe, and a graceful "
    "shutdown: become unready on SIGTERM, then keep serving until no more requests arrive.",
    source="F-26",
    set="complete",
)
def test_rolling_update_loses_no_request(chaos: Chaos) -> None:
    """Under steady load, a service created for the run is updated, restarted, updated again during an update,
    and updated to an image that doesn't exist and to a version that never becomes Ready; the bad updates are rolled
    back. Errors must stay within the policy's limit for ELA-06, by default 0. At any time at least as many pods must
    be Ready as maxUnavailable requires, and no more may exist than maxSurge allows. No pod of a bad version may get
    traffic.
    """
    updates = chaos.load_test("rolling-update")
    assert updates.failed_requests.within_objective
    assert updates.fewest_ready_pods.within_objective
    assert updates.most_pods.within_objective
    assert updates.bad_pods_with_traffic.within_objective


@control(
    "ELA-08",
    "In an overload excess requests are refused quickly, and core functions keep working",
    severity="high",
    reason="Without a limit all requests are accepted and wait in a growing queue. Then probes time out, pods are "
    "restarted under load, and even the most important functions fail.",
    remedy="At the gateway set a rate limit for each route (429), a limit on concurrent requests with a short queue "
    "(503), and a circuit breaker; respond with reduced content where that is enough. Reserve capacity for the core "
    "functions.",
    set="complete",
)
def test_overload_is_shed_and_core_requests_are_served(chaos: Chaos) -> None:
    """A gateway (HAProxy) stands in front of a service of two pods. Locust sends two to six times as many bulk requests
    as it can handle (as many as this machine can send on time), requests to a function that always fails, and core
    requests at their usual rate. By default 99 % of the refusals (429 or 503) must come within 50 ms, and every request
    must get a response. 99 % of the core requests must be served within 0.3 s, and none may fail. Every pod must stay
    Ready without a restart, and half of the requests to the failing function must be stopped at the gateway. The result
    is unknown if nothing was refused.
    """
    overload = chaos.load_test("overload", variant="haproxy")
    assert overload.refusal_p99.within_objective
    assert overload.core_p99.within_objective
    assert overload.failed_core_requests.within_objective
    assert overload.ready_pods_in_overload.within_objective
    assert overload.share_stopped_by_circuit_breaker.within_objective


@control(
    "ELA-10",
    "A retried operation is done only once, and an acknowledged one is never lost",
    severity="high",
    reason="A request without a response may still have succeeded. Without a retry the operation may be lost; with one "
    "it may be done twice, such as a second payment.",
    remedy="Send an idempotency key with every operation, and store it with the result in one atomic write to a "
    "replicated store. Let clients and gateways retry only requests with such a key.",
    set="complete",
)
def test_retried_operations_are_idempotent(chaos: Chaos) -> None:
    """Clients place orders through a gateway and a Service, each with its own key, and retry until they get a response.
    Meanwhile pods of the service and of the gateway are killed and, where that is possible, a node loses power.
    Afterwards the store is read: no acknowledged order may be missing, no key may exist twice, and no client may have
    given up. The result is unknown if there was no retry.
    """
    orders = chaos.load_test("retries")
    assert orders.lost_requests.within_objective
    assert orders.duplicated_requests.within_objective
    assert orders.abandoned_requests.within_objective


@control(
    "ELA-11",
    "A service can be scaled and updated without affecting others",
    severity="medium",
    reason="If services can only be scaled and updated together, a change of one can break all of them.",
    remedy="Give each service its own manifests, versions and pipeline. Don't put a common version label into all pod "
    "templates.",
    set="complete",
)
def test_services_scale_and_update_independently(chaos: Chaos) -> None:
    """Two services are created for the run. One is scaled up, updated and scaled down again under load. The other's
    Deployment must keep its generation and its pods, and lose no request.
    """
    changes = chaos.load_test("apart")
    assert changes.neighbour_generations.within_objective
    assert changes.neighbour_pods.within_objective
    assert changes.failed_neighbour_requests.within_objective
