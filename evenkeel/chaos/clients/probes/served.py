"""Decides whether requests test a service, or only show that it is reachable."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from http import HTTPStatus
from typing import Any, NamedTuple

from evenkeel.base.result.services import Evidence, ServiceResult
from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import JSON_ERROR_ADVICE, RATE_ADVICE, Content, ProbeOutcome, Sample

ROUTES = ("service", "headless")
"""The values of `inside` in the policy with which probe pods reach any Service."""
EXAMPLE_PATH = "/YOUR/PATH"
EXAMPLE_TEXT = "TEXT THAT A LOGIN PAGE LACKS"
_ASKS_FOR_LOGIN = {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN, HTTPStatus.FOUND, HTTPStatus.SEE_OTHER}
_FROM_A_PROXY = {HTTPStatus.BAD_GATEWAY, HTTPStatus.SERVICE_UNAVAILABLE, HTTPStatus.GATEWAY_TIMEOUT}
_WRONG_HOST = {HTTPStatus.BAD_REQUEST, HTTPStatus.MISDIRECTED_REQUEST}


class Sent(NamedTuple):
    probe: Probe
    calls: Sequence[Call]

    @property
    def has_succeeded(self) -> bool:
        return any(call.ok for call in self.calls)

    @property
    def has_response(self) -> bool:
        """Whether the application responded to any call, even with an error. A proxy's 502 to 504 does not count."""
        return any(call.ok or _status(call) not in (0, *_FROM_A_PROXY) for call in self.calls)

    @property
    def is_served(self) -> bool:
        """Whether the application did real work for it. A response that could be a login page does not show that."""
        return self.may_be_served and not self.may_be_login

    @property
    def may_be_served(self) -> bool:
        """Whether the responses may be real work, which is enough to show a weakness but not to pass a test.

        A connect or a health check does not count. Neither does a status other than 2xx, even if the policy expects
        it, because a proxy or a login filter sends that while the application is broken. Nor does a cached response.
        """
        statuses = [_status(call) for call in self.calls if call.ok]
        has_only_2xx = bool(statuses) and max(statuses) < HTTPStatus.MULTIPLE_CHOICES
        return self.probe.is_real and has_only_2xx and not self.is_cached

    @property
    def is_cached(self) -> bool:
        return any(sample.content is Content.CACHED for sample in self._successes)

    @property
    def may_be_login(self) -> bool:
        """Whether a successful response could be what a stranger gets instead of the application's work.

        That is any markup, such as a form or the shell of a single-page application, and any body that can't be read.
        JSON is too, unless the user has chosen the request. Only an expected text rules this out: credentials expire.
        """
        if self.probe.rules_out_login or not self.probe.is_real:
            return False
        doubted = (Content.MARKUP, Content.OPAQUE, *(() if self.probe.functional else (Content.JSON,)))
        return any(sample.status == HTTPStatus.OK and sample.content in doubted for sample in self._successes)

    @property
    def is_throttled(self) -> bool:
        return any(isinstance(call, Sample) and call.outcome is ProbeOutcome.THROTTLED for call in self.calls)

    @property
    def gets_json_errors(self) -> bool:
        """Whether no call has succeeded, and a response has reported an error in JSON."""
        outcomes = (call.outcome for call in self.calls if isinstance(call, Sample))
        return ProbeOutcome.JSON_ERROR in outcomes and not self.has_succeeded

    @property
    def _successes(self) -> Iterator[Sample]:
        return (call for call in self.calls if isinstance(call, Sample) and call.ok)


def can_measure(sent: Sequence[Sent], *, accepted: bool) -> bool:
    """Return whether the requests to one service can show the effect of a fault.

    At least one request must have succeeded. If the service was sent HTTP requests and only a TCP probe succeeded, that
    is enough only if `accepted` says that the policy accepts such weak evidence.
    """
    http = [request for request in sent if request.probe.protocol == "http"]
    working = [request for request in sent if request.has_succeeded]
    return any(accepted or not http or request.probe.protocol != "tcp" for request in working)


def judge(name: str, sent: Sequence[Sent], routes: Collection[str] = ROUTES) -> ServiceResult:
    """Return whether the requests have tested the service `name`, only reached it, or not reached it.

    `routes` are the ways, such as the cluster IP, by which the policy's `inside` lets probe pods reach a Service.
    """
    if served := dict.fromkeys(request.probe.request for request in sent if request.is_served):
        return ServiceResult(name=name, evidence=Evidence.TESTED, detail=", ".join(served))
    if not sent and not set(ROUTES).issubset(routes):
        detail = "no request is sent, because `inside` in the policy leaves out its route"
        inside = list(dict.fromkeys([*ROUTES, *routes]))
        return ServiceResult(
            name=name, evidence=Evidence.NOT_REACHED, detail=detail, suggested_policy={"inside": inside}
        )
    # `example` is the request as an entry of the policy's `probes`, from which the suggestion is derived.
    to_main_port = [request for request in sent if request.probe.example and not request.probe.further_port]
    has_responded = any(request.has_response for request in sent)
    return ServiceResult(
        name=name,
        evidence=Evidence.REACHABLE if has_responded else Evidence.NOT_REACHED,
        detail=describe(sent) or "no request is sent to it",
        suggested_policy=_suggested_policy(to_main_port[0]) if to_main_port else {},
    )


def describe(sent: Sequence[Sent]) -> str:
    return "; ".join(
        dict.fromkeys(f"{request.probe.probe}: {usual_response(request.calls)}{_doubt(request)}" for request in sent)
    )


def _doubt(request: Sent) -> str:
    if request.may_be_login:
        is_option = request.probe.outside and not request.probe.from_profile
        remedy = "pass --app-expect" if is_option else "give it `expect_text`"
        return f", which could be a login page ({remedy})"
    if request.gets_json_errors:
        return f" ({JSON_ERROR_ADVICE})"
    if request.is_cached:
        return ", from a cache (choose a request that is not cached)"
    return f" ({RATE_ADVICE})" if request.is_throttled and not request.has_succeeded else ""


def _status(call: Call) -> int:
    return call.status if isinstance(call, Sample) else 0


def usual_response(calls: Sequence[Call]) -> str:
    responses = Counter(call.error or (f"status {_status(call)}" if _status(call) else "ok") for call in calls)
    return responses.most_common(1)[0][0] if responses else "no response"


def _suggested_policy(request: Sent) -> dict[str, Any]:
    probe = dict(request.probe.example)
    statuses = {_status(call) for call in request.calls} - {0}
    may_need_login = statuses & _ASKS_FOR_LOGIN or (request.gets_json_errors and request.probe.from_profile)
    if request.probe.protocol == "http" and not statuses:  # no other request from a probe pod would get through
        probe = {"url": f"https://YOUR-INGRESS{EXAMPLE_PATH}"}
    elif statuses & _WRONG_HOST:
        probe["headers"] = {**probe.get("headers", {}), "Host": "YOUR-HOST"}
    elif request.may_be_login:
        probe["expect_text"] = EXAMPLE_TEXT
    elif may_need_login and "service_proxy" not in probe:  # the API server forwards no credentials
        probe["bearer_token"] = {"env": "YOUR_TOKEN"}
    elif statuses and "path" in probe:
        probe["path"] = EXAMPLE_PATH
    return {"probes": {request.probe.service: [probe]}}
