"""What the clients inside the cluster saw, as one target for each way to an application."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from evenkeel.chaos import measurement
from evenkeel.chaos.experiment_run import ExperimentRun
from evenkeel.chaos.procedure.clients import hit
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, Target

NAME = "clients-inside"


def targets(run: ExperimentRun) -> list[Target]:
    """Of several clients the one that saw most. One whose node was hit is not asked: that it was cut off itself is no
    outage of a service."""
    struck = hit(run.fault, run.victim)
    found: dict[str, list[Target]] = {}
    for client in run.clients:
        if client.node in struck:
            continue
        for target in measurement.targets(run, client.recording(), client.file):
            found.setdefault(target.name, []).append(doubted(target, client.node, client.doubt))
    return [most(seen) for seen in found.values()]


def doubted(target: Target, node: str, doubt: str) -> Target:
    """What a client saw that did not see everything: never a pass, for an outage may have gone on without it. Pure."""
    if not doubt or target.verdict == FAIL:
        return target
    said = f"the client on {node} did not see everything: {doubt}"
    return msgspec.structs.replace(target, verdict=UNKNOWN, reason=said)


def most(seen: Sequence[Target]) -> Target:
    """The one that counts: a failure before a pass, and the longest outage first. What one client can't say another may
    know, so `unknown` comes last. Pure."""
    order = (UNKNOWN, PASS, FAIL)
    alarming = [target for target in seen if target.verdict == FAIL or target.cut_short]  # no pass outweighs these
    return max(alarming or seen, key=lambda target: (order.index(target.verdict), target.affected_s, target.failed))


def remark(run: ExperimentRun) -> list[Check]:
    """Where the clients stood, how well their clocks are known, and what became of them. It decides nothing: what was
    not measured is `unknown` as a target."""
    if not run.clients and not run.unprobed:
        return []
    struck = hit(run.fault, run.victim)
    said = [
        f"on {client.node}, "
        + ("which the fault hit: not asked" if client.node in struck else client.doubt or "all that it wrote was read")
        + f", its clock known to {client.clock_error_s * 1000:.0f} ms"
        for client in run.clients
    ]
    sure = not run.unprobed and any(not client.doubt and client.node not in struck for client in run.clients)
    message = "; ".join([*run.unprobed, *said])
    return [Check(name=NAME, verdict=PASS if sure else UNKNOWN, message=message, judged=False)]
