"""Decides whether requests test a service, or only show that it is reachable."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence
from http import HTTPStatus
from typing import Any, NamedTuple

from evenkeel.base.result.services import Evidence, ServiceResult
from evenkeel.chaos.clients.prober.config import Target
from evenkeel.chaos.clients.prober.sample import Sample
from evenkeel.chaos.history.calls import Call

ROUTES = ("service", "headless")
"""The values of `inside` in the policy with which probe pods reach any Service."""
LOGIN_PAGE = " (a login or fallback page)"  # ends the description of a probe
EXAMPLE_PATH = "/YOUR/PATH"
_ASKS_FOR_LOGIN = {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN, HTTPStatus.FOUND, HTTPStatus.SEE_OTHER}
_FROM_A_PROXY = {HTTPStatus.BAD_GATEWAY, HTTPStatus.SERVICE_UNAVAILABLE, HTTPStatus.GATEWAY_TIMEOUT}
_WRONG_HOST = {HTTPStatus.BAD_REQUEST, HTTPStatus.MISDIRECTED_REQUEST}


class Sent(NamedTuple):
    """A request, and the calls that were made with it."""

    target: Target
    calls: Sequence[Call]

    @property
    def has_succeeded(self) -> bool:
        """Whether any call got the expected response."""
        return any(call.ok for call in self.calls)

    @property
    def has_response(self) -> bool:
        """Whether the application responded to any call, even with an error. A proxy's 502 to 504 does not count."""
        return any(call.ok or _status(call) not in (0, *_FROM_A_PROXY) for call in self.calls)

    @property
    def is_served(self) -> bool:
        """Whether the application did real work for it.

        A connect or a health check does not count. Neither does a status other than 2xx, even if the policy expects
        it, because a proxy or a login filter sends that while the application is broken.
        """
        statuses = [_status(call) for call in self.calls if call.ok]
        return self.target.is_real and bool(statuses) and max(statuses) < HTTPStatus.MULTIPLE_CHOICES


def can_measure(sent: Sequence[Sent], *, accepted: bool) -> bool:
    """Return whether the requests to one service can show the effect of a fault.

    At least one request must have succeeded. If the service was sent HTTP requests and only a TCP probe succeeded, that
    is enough only if `accepted` says that the policy accepts such weak evidence.
    """
    http = [request for request in sent if request.target.protocol == "http"]
    working = [request for request in sent if request.has_succeeded]
    return any(accepted or not http or request.target.protocol != "tcp" for request in working)


def judge(name: str, sent: Sequence[Sent], routes: Collection[str] = ROUTES) -> ServiceResult:
    """Return whether the requests have tested the service `name`, only reached it, or not reached it.

    It is tested if it did real work for a request, and reached if it responded in any other way, such as to a health
    check or with an error. Unless the service was tested, the result suggests a change of the policy where possible.
    `routes` are the ways, such as the cluster IP, by which the policy's `inside` lets probe pods reach a Service.
    """
    if served := dict.fromkeys(request.target.request for request in sent if request.is_served):
        return ServiceResult(name=name, evidence=Evidence.TESTED, detail=", ".join(served))
    if not sent and not set(ROUTES).issubset(routes):
        detail = "no request is sent, because `inside` in the policy leaves out its route"
        inside = list(dict.fromkeys([*ROUTES, *routes]))
        return ServiceResult(
            name=name, evidence=Evidence.NOT_REACHED, detail=detail, suggested_policy={"inside": inside}
        )
    # `example` is the request as an entry of the policy's `probes`, from which the suggestion is derived.
    to_main_port = [request for request in sent if request.target.example and not request.target.further_port]
    has_responded = any(request.has_response for request in sent)
    return ServiceResult(
        name=name,
        evidence=Evidence.REACHABLE if has_responded else Evidence.NOT_REACHED,
        detail=describe(sent) or "no request is sent to it",
        suggested_policy=_suggested_policy(to_main_port[0]) if to_main_port else {},
    )


def describe(sent: Sequence[Sent]) -> str:
    """Return each request with its most frequent response, such as "GET /: status 400"."""
    return "; ".join(dict.fromkeys(f"{request.target.probe}: {_response(request.calls)}" for request in sent))


def _status(call: Call) -> int:
    return call.status if isinstance(call, Sample) else 0


def _response(calls: Sequence[Call]) -> str:
    responses = Counter(call.error or (f"status {_status(call)}" if _status(call) else "ok") for call in calls)
    return responses.most_common(1)[0][0] if responses else "no response"


def _suggested_policy(request: Sent) -> dict[str, Any]:
    """Return a policy fragment with a probe that is more likely to work, judging by the statuses received."""
    # `example` is the request that was sent, written as an entry of the policy's `probes`.
    probe = dict(request.target.example)
    statuses = {_status(call) for call in request.calls} - {0}
    wants_login = statuses & _ASKS_FOR_LOGIN or request.target.probe.endswith(LOGIN_PAGE)
    if request.target.protocol == "http" and not statuses:  # no other request from a probe pod would get through
        probe = {"url": f"https://YOUR-INGRESS{EXAMPLE_PATH}"}
    elif statuses & _WRONG_HOST:
        probe["headers"] = {**probe.get("headers", {}), "Host": "YOUR-HOST"}
    elif wants_login and "service_proxy" not in probe:  # the API server forwards no credentials
        probe["bearer_token"] = {"env": "YOUR_TOKEN"}
    elif statuses and "path" in probe:
        probe["path"] = EXAMPLE_PATH
    return {"probes": {request.target.service: [probe]}}
