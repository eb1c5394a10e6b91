"""Records how a calling service behaved while one of its dependencies was impaired, and how it recovered."""

from __future__ import annotations

from enum import StrEnum
from typing import Annotated

from msgspec import Meta, Struct

from evenkeel.base.result.matrix import Strength


class Impairment(StrEnum):
    """What a fault does to the packets from a caller to its dependency."""

    BLOCK = "block"
    DELAY = "delay"
    RESPONSE_LOSS = "response-loss"


class Response(StrEnum):
    """How the caller served its own clients during the fault."""

    UNAFFECTED = "unaffected"
    DEGRADES = "degrades"  # requests succeed, but more slowly
    FAILS = "fails"  # requests get an error, or a response that is too late for the probe
    HANGS = "hangs"  # requests get no response even within a long timeout
    UNKNOWN = "unknown"

    @property
    def strength(self) -> Strength | None:
        """The strength of a dependency to whose loss the caller responds like this; None if that is unknown."""
        if self is Response.UNKNOWN:
            return None
        return Strength.HARD if self in (Response.FAILS, Response.HANGS) else Strength.SOFT


class Recovery(StrEnum):
    """Whether the caller worked again after the rollback, without anybody's help."""

    YES = "yes"
    NO = "no"
    UNKNOWN = "unknown"


class DependencyOutcome(Struct, kw_only=True, frozen=True):
    """The measured behavior of one caller towards one dependency."""

    caller: Annotated[str, Meta(description="the workload", examples=["Deployment shop/web"])]
    dependency: Annotated[
        str, Meta(description="a Service, or HOST:PORT outside the cluster", examples=["Service shop/db"])
    ]
    impairment: Impairment = Impairment.BLOCK
    response: Response
    recovers: Annotated[Recovery, Meta(description="whether it worked again by itself after the rollback")]
    restarted: Annotated[bool, Meta(description="whether one of its containers restarted meanwhile")] = False
    evidence: Annotated[str, Meta(description="what was observed; for `unknown`, what was missing")] = ""
    remedy: Annotated[str, Meta(description="what to do about a caller that hangs or does not recover")] = ""
    probes: Annotated[list[str], Meta(description="the requests to the caller", examples=[["GET /cart"]])] = []
    workload_digest: Annotated[str, Meta(description="a digest of the caller's programs and their settings")] = ""

    @property
    def strength(self) -> Strength | None:
        """`hard` or `soft`; None if it is unknown. Only a block shows what the loss of the dependency does."""
        return self.response.strength if self.impairment is Impairment.BLOCK else None
