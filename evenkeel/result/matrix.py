"""The failure matrix in run.json: what each loss would cost each service."""

from __future__ import annotations

from enum import StrEnum
from typing import Annotated, Any

from msgspec import Meta, Struct

from evenkeel.result.kinds import Seconds


class Scenario(StrEnum):
    """What goes: the first five without warning, the others because somebody wants it."""

    POD = "pod"
    NODE = "node"
    ZONE = "zone"
    MASTER = "master"
    BALANCER = "balancer"
    DRAIN = "drain"
    ROLLOUT = "rollout"
    UPGRADE = "upgrade"


OF_LEADERS = {Scenario.POD: "F-27", Scenario.NODE: "F-46"}
"""The faults that do it to the leader of a system, which is the worst case."""


class Effect(StrEnum):
    """What clients notice, from nothing to the worst."""

    OK = "ok"
    UNKNOWN = "unknown"
    PART = "part"
    OUT = "out"
    STUCK = "stuck"


class Patch(Struct, kw_only=True, frozen=True, omit_defaults=True):
    """A remedy that can be applied as it stands."""

    manifest: Annotated[
        dict[str, Any],
        Meta(description="what changes of an object, as `kubectl patch` and kustomize merge it; or a whole new object"),
    ]
    new: Annotated[bool, Meta(description="true: a whole object, which is not there yet")] = False


class Cause(Struct, kw_only=True, frozen=True):
    """Why a loss costs what it does, and the one change that would mend it."""

    object: Annotated[str, Meta(description="kind, namespace and name", examples=["Deployment shop/cart"])]
    what: Annotated[str, Meta(examples=["runs one pod"])]
    remedy: Annotated[str, Meta(description="what to change", examples=["set spec.replicas to 2"])] = ""
    controls: Annotated[list[str], Meta(description="ids of the controls that look for it", examples=[["APP-01"]])] = []
    owner: Annotated[str, Meta(description="who answers for it, by its annotation or label `owner` or `team`")] = ""
    patch: Annotated[Patch | None, Meta(description="null: no change of one object mends it")] = None


class Cell(Struct, kw_only=True, frozen=True, omit_defaults=True):
    """One loss for one service, in the worst case: the pod, node or zone whose loss hurts most."""

    loss: Scenario
    effect: Effect
    possible: Annotated[
        bool,
        Meta(
            description="true: it happens only if the scheduler places pods so, which nothing rules out, or if what is "
            "lost leads the others"
        ),
    ] = False
    seconds: Annotated[float | None, Meta(description="how long, as estimated; null: until somebody mends it")] = None
    share: Annotated[float | None, Meta(description="of requests that fail, for `part`")] = None
    worst: Annotated[str, Meta(description="what was lost", examples=["Node worker-2"])] = ""
    allowed_s: Annotated[Seconds | None, Meta(description="how long the profile allows; null: no limit")] = None
    fault: Annotated[str, Meta(description="id of the fault that tests it", examples=["F-04"])] = ""
    reason: Annotated[str, Meta(description="why it is unknown")] = ""
    causes: list[Cause] = []
    dns_out: Annotated[
        bool, Meta(description="true: `ok` only for requests that resolve no name, because cluster DNS may be down")
    ] = False

    @property
    def over(self) -> bool:
        """Whether it is worse than the profile allows."""
        if self.effect in (Effect.OK, Effect.UNKNOWN) or self.allowed_s is None:
            return False
        return self.seconds is None or self.seconds > self.allowed_s


class Row(Struct, kw_only=True, frozen=True, omit_defaults=True):
    """One service as its clients see it."""

    name: Annotated[str, Meta(examples=["shop/cart"])]
    about: Annotated[str, Meta(description="what is behind it", examples=["3 pods"])] = ""
    workloads: Annotated[list[str], Meta(description="what makes its pods", examples=[["Deployment shop/cart"]])] = []
    probed_as: Annotated[str, Meta(description="kind of the prober's targets that show it", examples=["app"])] = "app"
    owner: Annotated[str, Meta(description="who answers for it, by the labels or annotations of its workloads")] = ""
    down: Annotated[str, Meta(description="why it serves nobody now; then there are no cells")] = ""
    shared: Annotated[bool, Meta(description="true: all others need it, as the API and DNS")] = False
    cells: Annotated[
        list[Cell], Meta(description="none for a loss that can't happen to it, or can't be seen here")
    ] = []


class Supposed(Struct, kw_only=True, frozen=True):
    """The matrix as it would be after a change that nobody has made (`evenkeel audit --if`)."""

    changes: Annotated[list[str], Meta(examples=[["shop/web replicas=3"]])]
    rows: list[Row] = []
    reason: Annotated[str, Meta(description="why there are no rows")] = ""


class Matrix(Struct, kw_only=True, frozen=True):
    """What would happen to the services if something went."""

    rows: list[Row] = []
    assumed: Annotated[
        list[str], Meta(description="figures that could not be read, so that Kubernetes' defaults were taken")
    ] = []
    reason: Annotated[str, Meta(description="why there are no rows")] = ""
    supposed: Annotated[Supposed | None, Meta(description="the same after a change, where one was supposed")] = None
