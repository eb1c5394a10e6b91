"""Draws small services from a seed. It was written without reading the model."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum
from random import Random

SERVICES_PER_SEED = 20


class Entry(StrEnum):
    """How a service's client reaches it."""

    HTTP = "http"
    GRPC = "grpc"
    INGRESS = "ingress"
    HTTP_ROUTE = "http-route"

    @property
    def is_routed(self) -> bool:
        return self in (Entry.INGRESS, Entry.HTTP_ROUTE)


class Policy(StrEnum):
    """The NetworkPolicies of a service. The first two letters say whether they restrict its ingress or its client."""

    NONE = ""
    IN_FROM_CLIENT = "in-from-client"
    IN_FROM_NAMESPACE = "in-from-namespace"
    IN_NAMED_PORT = "in-named-port"
    IN_DENY_AND_ALLOW = "in-deny-and-allow"
    IN_DENY = "in-deny"
    IN_SERVICE_PORT = "in-service-port"
    IN_OWN_NAMESPACE = "in-own-namespace"
    IN_OTHER_PODS = "in-other-pods"
    EG_SERVER_AND_DNS = "eg-server-and-dns"
    EG_SERVER = "eg-server"
    EG_DNS = "eg-dns"


class Mistake(StrEnum):
    """A wrong reference on the way to the pods."""

    NONE = ""
    SELECTOR = "selector"
    TARGET_PORT_NAME = "target-port-name"
    ROUTE_PORT = "route-port"
    ROUTE_SERVICE = "route-service"


@dataclass(frozen=True, kw_only=True)
class Service:
    """A Deployment with its Service and its one client. The defaults describe a well-built one."""

    name: str
    entry: Entry
    replicas: int = 2
    strategy: str = "surge"
    budget: tuple[str, int] | None = None
    probe: str = "request"
    probe_period_s: int = 2
    start_delay_s: int = 0
    pre_stop_s: int = 5
    pre_stop_by_exec: bool = False
    grace_period_s: int = 30
    traffic: str = ""
    named_target_port: bool = False
    policy: Policy = Policy.NONE
    mistake: Mistake = Mistake.NONE
    is_control: bool = False


CONTROLS = (
    Service(name="control-direct", entry=Entry.HTTP, replicas=1, is_control=True),
    Service(name="control-routed", entry=Entry.INGRESS, replicas=1, is_control=True),
)
"""Services that are never disrupted. If one of their requests fails, the machine or the lab is to blame."""


def generate(seed: int) -> list[Service]:
    """Return the services of a seed, without the controls."""
    rng = Random(seed)
    return [_service(rng, f"app-{number}") for number in range(SERVICES_PER_SEED)]


def _service(rng: Random, name: str) -> Service:
    def draw[T](weights: dict[T, int]) -> T:
        return rng.choices(list(weights), list(weights.values()))[0]

    entry = draw({Entry.HTTP: 4, Entry.GRPC: 2, Entry.INGRESS: 2, Entry.HTTP_ROUTE: 2})
    policies = [policy for policy in Policy if policy and not (entry.is_routed and policy.startswith("eg"))]
    mistakes = [mistake for mistake in Mistake if mistake and (entry.is_routed or not mistake.startswith("route"))]
    return Service(
        name=name,
        entry=entry,
        replicas=draw({1: 3, 2: 5, 3: 2}),
        strategy=draw({"default": 5, "surge": 3, "in-place": 1, "recreate": 1}),
        budget=draw({None: 5, ("maxUnavailable", 1): 4, ("minAvailable", 1): 2}),
        probe=draw({"request": 6, "tcp": 2, "": 2}),
        probe_period_s=draw({1: 1, 2: 2, 5: 1}),
        start_delay_s=draw({0: 3, 1: 1, 3: 1}),
        pre_stop_s=draw({0: 3, 1: 1, 3: 1, 5: 4, 10: 2}),
        pre_stop_by_exec=rng.random() < 0.3,
        grace_period_s=draw({1: 1, 4: 1, 15: 2, 30: 6}),
        traffic=draw({"": 14, "PreferSameZone": 3, "PreferSameNode": 1, "Local": 2}),
        named_target_port=rng.random() < 0.5,
        policy=rng.choice(policies) if rng.random() < 0.4 else Policy.NONE,
        mistake=rng.choice(mistakes) if rng.random() < (0.15 if entry.is_routed else 0.04) else Mistake.NONE,
    )
