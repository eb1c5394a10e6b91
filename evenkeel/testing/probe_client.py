"""The client that `chaos.probe` yields."""

from __future__ import annotations

from collections.abc import Collection
from math import nextafter

import pytest
from msgspec.structs import replace

from evenkeel.base.result.services import ServiceResult
from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.clients.probes import placements, probes, served, service_requests
from evenkeel.chaos.clients.probes.default_requests import WARM_UP_S
from evenkeel.chaos.clients.probes.probes import HANG_S, Probes
from evenkeel.chaos.clients.probes.served import Sent
from evenkeel.chaos.clients.probes.user_probes import ProbeError
from evenkeel.chaos.clients.traffic import outages
from evenkeel.chaos.context.application import SERVICE, Application, pods_of, workloads_of
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.steps import preparation
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.safety.preflight import RefusedError
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.rest import Rest
from evenkeel.testing.clients import Client


class ProbeClient(Client):
    """The requests of a probe pod to the Service NAMESPACE/NAME."""

    def __init__(
        self,
        settings: Settings,
        service: str,
        request: str | None,
        *,
        in_flight: bool = False,
        avoid: Collection[str] = (),
    ) -> None:
        self._avoided = set(avoid)
        self._in_flight = in_flight
        self._settings = settings
        self._service = service
        self._request = request
        self._context = ExperimentContext(cluster := settings.open_cluster(), Rest.for_cluster(cluster), ())
        self._probes = probes.patient(self._context, [])  # until the requests are chosen
        super().__init__(f"{request or 'requests'} to {service}", self._probes, HANG_S + 1)

    def _start(self, *, disturbed: bool) -> float:
        __tracebackhide__ = True
        try:
            # Under a fault, a wait for the first success would hide the outage.
            sender = self._source = self._probes = self._choose(warm_up_s=0 if disturbed else WARM_UP_S)
            sender.start()
            began = self._await_first_calls(sender, disturbed=disturbed)
            copies = (service_requests.in_flight_copy(sent.probe, sent.history.calls) for sent in sender.requests())
            if self._in_flight and (added := list(filter(None, copies))):
                sender.send_from_pods([*sender.inside, *added])
                began = self._await_first_calls(sender, disturbed=disturbed)
        except (ClusterError, ProbeError, RefusedError) as error:
            raise pytest.fail.Exception(f"probe: {error}", pytrace=False) from None
        return began

    def _await_first_calls(self, sender: Probes, *, disturbed: bool) -> float:
        __tracebackhide__ = True

        def first_ends() -> list[float]:
            counted = (
                [call for call in request.history.calls if call.ok or disturbed] for request in sender.requests()
            )
            return [calls[0].end if calls else NEVER for calls in counted]

        def is_warmed_up() -> bool:
            return max(first_ends()) < NEVER

        if not wait_until(is_warmed_up, self._patience_s):
            errors = outages.describe_failures(self._recorded().calls) or "no response"
            pytest.fail(f"client {self.name} does not work: {errors}\nIt must succeed once before its block begins.")
        return sender.started if disturbed else nextafter(max(first_ends()), NEVER)

    def _choose(self, warm_up_s: float) -> Probes:
        preparation.require_permission(self._settings)
        rest, profile = self._context.rest, self._settings.load_profile()
        namespace, _, name = self._service.partition("/")
        workloads = workloads_of(rest, Application(SERVICE, namespace, name))
        context = replace(self._context, applications=workloads[:1])  # requests to the Service reach the others too
        if self._request is not None:
            requests = service_requests.named_request(context, profile, self._request, warm_up_s)
        elif not (requests := service_requests.requests_for(context, profile, warm_up_s).probes):
            raise ProbeError(f"{self._service} has no TCP port, or the policy's `inside` leaves out its route")
        nodes = {pod.spec.node_name for workload in workloads for pod in pods_of(rest, workload)}
        avoided = self._avoided | nodes if placements.candidates(context, self._avoided | nodes) else self._avoided
        return probes.patient(context, service_requests.as_real_clients(requests), avoided)

    def _service_result(self) -> ServiceResult:
        sent = [Sent(request.probe, request.history.calls) for request in self._probes.requests()]
        accepted = self._settings.load_profile().accepts_untested(self._service)
        return replace(served.judge(self._service, sent), accepted=accepted)
