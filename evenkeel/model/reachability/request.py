"""Defines `Request`, the traffic from one client to a Service, and `Break`, a problem that makes requests fail."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum, IntEnum, auto
from typing import Any, NamedTuple

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.dependencies import Call
from evenkeel.base.result.matrix import Cause
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.networking import Service, ServicePort
from evenkeel.kube.snapshot.views.routes import RouteTarget
from evenkeel.model.dependencies.inventory import Component


class Origin(Enum):
    """Where a request comes from."""

    ANYWHERE = auto()  # any client that the Service may have
    OUTSIDE = auto()  # through a load balancer or node port, with no pod in between
    PROXY = auto()  # an ingress controller or gateway
    CALLER = auto()  # a workload that needs the Service


class Request(NamedTuple):
    """The requests of one client to a Service. They succeed if one of `ports` answers one of `clients`.

    `clients` is empty if their pods are not known. The request is not `certain` if the dependency, or the choice of the
    route's controller, is inferred. `call` is the address that a caller uses, if the request stands for one.
    """

    origin: Origin
    service: Service
    ports: Sequence[ServicePort]
    clients: Sequence[Component] = ()
    route: RouteTarget | None = None
    certain: bool = True
    call: Call | None = None

    @property
    def certainty(self) -> Certainty:
        """How sure it is that the client sends these requests."""
        if self.certain:
            return Certainty.CERTAIN
        return Certainty.POSSIBLE if self.call is not None and self.call.shared else Certainty.LIKELY

    @property
    def source(self) -> str:
        """The route or client, in words."""
        if self.route is not None:
            reference, host = self.route.route.reference, self.route.shown_host
            return f"{reference} ({host})" if host else reference
        if self.clients:
            return self.clients[0].reference
        return "outside the cluster" if self.origin is Origin.OUTSIDE else "any client"


class Certainty(IntEnum):
    """How sure it is that something is broken, from the least to the most."""

    UNCHECKED = auto()  # the control is unknown, and the matrix is not affected
    POSSIBLE = auto()  # the control is unknown, and so are the cells that would be `ok`
    LIKELY = auto()  # the finding counts, and the cells that would be `ok` are unknown
    CERTAIN = auto()  # the finding counts, and a service that no request reaches is down


@dataclass(frozen=True, eq=False, kw_only=True)
class Break:
    """Something that makes requests fail without any disruption.

    `subject` is the object at fault, `what` continues its name, and `summary` is short enough for a row of the matrix.
    `control`, if any, reports it, with the field `path`, its `value` and the `target` that tells it from others in that
    field. A `partial` break lets some requests through. With a `port`, it stops only those to that port of the Service.
    `missing` has the kinds and the namespace of an object that does not exist.
    """

    subject: Object
    code: CauseCode
    control: str
    what: str
    summary: str = ""
    remedy: str = ""
    certainty: Certainty = Certainty.CERTAIN
    path: str = ""
    value: Any = None
    target: str = ""
    partial: bool = False
    port: ServicePort | None = None
    missing: tuple[Sequence[type[Object]], str] | None = None

    @property
    def cause(self) -> Cause:
        """The break as the cause of a service that is down."""
        return Cause(
            object=self.subject.reference, what=self.what, code=self.code, remedy=self.remedy, controls=[self.control]
        )
