"""ELA-10: clients retry while pods die; every acknowledged order exists exactly once."""

from __future__ import annotations

from typing import Any

from evenkeel.base.confidentiality import private_files
from evenkeel.base.timing import clock
from evenkeel.chaos.load import operations
from evenkeel.chaos.load.context import LoadContext
from evenkeel.chaos.load.evaluation import Evaluation
from evenkeel.chaos.load.recording import LoadRecording
from evenkeel.chaos.load.scenario import LoadScenario
from evenkeel.chaos.load.traffic import MAX_DURATION_S, LoadTraffic
from evenkeel.kube.rest import resource_path

ORDERS_SERVICE = "orders"
GATEWAY_SERVICE = "gateway"
LEDGER_FILE = "orders.ledger"
REPLICAS = {ORDERS_SERVICE: 3, GATEWAY_SERVICE: 2}
ORDERS_PER_S = 12.0
RETRY_TIMEOUT_S = 20.0  # how long a client retries one order
NODE_OFF_S = 20.0


class Retries(LoadScenario):
    name = "retries"
    title = "Orders with retries while pods, gateway and a node die"
    controls = ("ELA-10",)
    variants = {
        "idempotent": "the service creates one order per idempotency key",
        "naive": "the service creates an order for every attempt: retries create duplicates",
    }
    estimated_duration_s = 90

    def run(self, context: LoadContext) -> None:
        context.apply(*context.manifest(ORDERS_SERVICE, habit=context.variant))
        for app in REPLICAS:
            context.watch(context.workload(app))
            _wait_ready(context, app)
        context.wait_until_serving(path="/healthz")
        context.record_directory.mkdir(mode=private_files.DIRECTORY_MODE, parents=True)
        ledger = context.record_directory / LEDGER_FILE
        locust = context.start_traffic(
            ORDERS_SERVICE,
            LoadTraffic(
                user="orders",
                host=context.node_port_url(),
                peak=ORDERS_PER_S,
                per_user=2,
                hold=MAX_DURATION_S,  # it is stopped after the last fault, however long the restarts take
                parameters={"ledger": str(ledger), "timeout": 2, "patience": RETRY_TIMEOUT_S},
            ),
        )
        began = context.mark("load", f"{ORDERS_PER_S:g} orders a second, each retried for up to {RETRY_TIMEOUT_S:g} s")
        # Prefer F-02, which kills a container with SIGKILL. F-01 deletes the pod, which gets SIGTERM even without a
        # grace period, and so finishes its requests.
        crash = ("F-02", "any") if context.can_inject("F-02") else ("F-01", "kill")
        for number, app in enumerate((ORDERS_SERVICE, GATEWAY_SERVICE, ORDERS_SERVICE, ORDERS_SERVICE)):
            clock.sleep(max(0.0, began + 1 + 3 * number - clock.now()))
            _wait_ready(context, app)
            with context.injected(*crash, app):
                pass
        for app in REPLICAS:
            _wait_ready(context, app)
        # F-04 cuts the power of a worker node.
        if context.variant == "idempotent" and context.can_inject("F-04"):
            with context.injected("F-04", "worker", ORDERS_SERVICE):
                clock.sleep(NODE_OFF_S)
        locust.stop(grace_s=3 * RETRY_TIMEOUT_S)  # an order enters the ledger only after its last attempt
        context.mark("ended", "the last client has finished")
        # The service stores each order as a ConfigMap. Compare those with the ledger, the clients' record of their
        # orders.
        path = resource_path("configmaps", context.namespace)
        query = {"labelSelector": "kind=order"}
        stored_orders: dict[str, Any] = context.rest.get(path, dict, query, timeout_s=15.0)  # with a quorum
        orders = operations.read(ledger)
        context.values |= operations.count_outcomes(orders, [order["data"]["key"] for order in stored_orders["items"]])

    def evaluate(self, recording: LoadRecording, evaluation: Evaluation) -> None:
        values = recording.values
        longest, acknowledged, retried = (values[key] for key in ("longest", "acknowledged", "retried"))
        # The test is only conclusive with at least one acknowledgement and one retry. A duplicate proves a retry,
        # by the client or by the gateway.
        tested = acknowledged and (retried or values["doubled"])
        total = f"of {acknowledged:.0f} acknowledged orders, {retried:.0f} of them tried more than once"
        for key, description in (
            ("lost", "lost"),
            ("doubled", "created more than once"),
            ("given-up", f"failed even after {RETRY_TIMEOUT_S:g} s of retries,"),
        ):
            evaluation.add_figure(key, f"{values[key]:g} {description} {total}", values[key] if tested else None, 0)
        description = f"the slowest order took {longest:.2f} s with all its retries"
        evaluation.add_figure("longest-order", description, longest, unit="s")


def _wait_ready(context: LoadContext, app: str) -> None:
    context.wait_ready(context.workload(app), REPLICAS[app], 90)
