"""The client that `chaos.probe` yields."""

from __future__ import annotations

from contextlib import ExitStack
from math import nextafter

import pytest
from msgspec.structs import replace

from evenkeel.base.result.services import ServiceResult
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.clients.probes import placements, served, service_requests
from evenkeel.chaos.clients.probes.served import Sent
from evenkeel.chaos.clients.probes.service_requests import HANG_S, WARM_UP_S, Sender, until_timeout
from evenkeel.chaos.clients.probes.user_probes import ProbeError
from evenkeel.chaos.clients.traffic import outages
from evenkeel.chaos.context.application import SERVICE, Application, pods_of, workloads_of
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.steps import preparation
from evenkeel.chaos.history.calls import CallHistory
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.safety.preflight import RefusedError
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.rest import Rest
from evenkeel.testing.clients import Client


class ProbeClient(Client):
    """The requests of a probe pod to the Service NAMESPACE/NAME."""

    def __init__(self, settings: Settings, service: str, request: str | None) -> None:
        super().__init__(f"{request or 'requests'} to {service}", HANG_S + 1)
        self._settings = settings
        self._service = service
        self._request = request
        self._stack = ExitStack()
        self._sender: Sender | None = None
        self._sent: list[Sent] = []

    def _start(self, *, disturbed: bool) -> float:
        """Start the probe pod, and wait until each request has succeeded once, or under a fault has ended once.

        A request, such as `GET /`, is repeated on a schedule, and each repetition is a call. Return the monotonic time
        from which calls count: just after this wait, or from the start if a fault is already in effect (`disturbed`).
        """
        __tracebackhide__ = True
        try:
            # Under a fault, a wait for the first success would hide the outage.
            sender = self._sender = self._start_sending(warm_up_s=0 if disturbed else WARM_UP_S)
        except (ClusterError, ProbeError, RefusedError) as error:
            raise pytest.fail.Exception(f"probe: {error}", pytrace=False) from None

        def first_ends() -> list[float]:
            """Return for each request when its first call that counts has ended, or `NEVER` if none has yet."""
            counted = ([call for call in request.history.calls if call.ok or disturbed] for request in sender.series())
            return [calls[0].end if calls else NEVER for calls in counted]

        def is_warmed_up() -> bool:
            return max(first_ends()) < NEVER

        if not wait_until(is_warmed_up, self._patience_s):
            errors = outages.describe_failures(self._recorded().calls) or "no response"
            pytest.fail(f"client {self.name} does not work: {errors}\nIt must succeed once before its block begins.")
        return sender.started if disturbed else nextafter(max(first_ends()), NEVER)

    def _start_sending(self, warm_up_s: float) -> Sender:
        """Start a probe pod that sends the requests, if possible on a node without pods of the Service."""
        preparation.require_permission(self._settings)
        cluster, profile = self._settings.open_cluster(), self._settings.load_profile()
        rest = Rest.for_cluster(cluster)
        namespace, _, name = self._service.partition("/")
        workloads = workloads_of(rest, Application(SERVICE, namespace, name))
        context = ExperimentContext(cluster, rest, workloads[:1])  # requests to the Service reach the others too
        if self._request is not None:
            targets = service_requests.named_request(context, profile, self._request, warm_up_s)
        elif not (targets := service_requests.requests_for(context, profile, warm_up_s).targets):
            raise ProbeError(f"{self._service} has no TCP port, or the policy's `inside` leaves out its route")
        nodes = {pod.spec.node_name for workload in workloads for pod in pods_of(rest, workload)}
        avoided = nodes if placements.candidates(context, nodes) else set()
        sending = service_requests.sending(context, service_requests.as_real_clients(targets), avoided)
        return self._stack.enter_context(sending)

    def _recorded(self) -> CallHistory:
        """Return the calls of all requests so far as one history, with each call cut off at its request's timeout.

        The history ends where the shortest of the requests' histories ends. The uncut calls are also stored in `_sent`,
        from which `_service_result` decides whether the Service was tested.
        """
        series = self._sender.series() if self._sender else []
        self._sent = [Sent(request.target, request.history.calls) for request in series]
        histories = [request.history for request in series]
        calls = (call for request in series for call in until_timeout(request.history.calls, request.target))
        return CallHistory(
            calls=sorted(calls, key=lambda call: call.start),
            start=self._started,
            end=min((history.end for history in histories), default=clock.now()),
            in_flight=[start for history in histories for start in history.in_flight],
            stalls=[stall for history in histories for stall in history.stalls],
        )

    def _service_result(self) -> ServiceResult:
        """Return whether the requests so far have tested the Service, as an entry for the report."""
        accepted = self._settings.load_profile().accepts_untested(self._service)
        return replace(served.judge(self._service, self._sent), accepted=accepted)

    def _finish(self) -> CallHistory:
        return self._history(wait=True)

    def _stop(self) -> None:
        self._stack.close()
