"""Starts the clients inside the cluster, on two nodes that the fault leaves alone, and reads their probes back."""

from __future__ import annotations

import logging

from evenkeel.chaos.clients import client, places, ways
from evenkeel.chaos.clients.client import LOOK_S, Client
from evenkeel.chaos.clients.defined import ProbeError
from evenkeel.chaos.experiment_run import ExperimentRun
from evenkeel.chaos.faults import own_pods
from evenkeel.chaos.faults.fault import Fault, Victim
from evenkeel.clusters.cluster import Capability, ClusterError
from evenkeel.kube.rest import RestError
from evenkeel.prober import inside
from evenkeel.prober.config import TIMEOUT_S, Target
from evenkeel.prober.sample import Recording, keep
from evenkeel.safety import ground
from evenkeel.safety.undo import rollback
from evenkeel.timing.waiting import attempts

logger = logging.getLogger("evenkeel.experiments")

WANTED = 2  # on two nodes: one may be lost with its client, whatever was foreseen
RUNS_WITHIN_S = 30.0
HEARD_S = 3.0  # what is older says nothing of now
NO_NODE = (
    "the profile's probes can't be sent from inside: no node that this fault spares can run a client; give them a `url`"
)


def check(run: ExperimentRun) -> None:
    """Check that the clients can send the profile's probes.

    Raises:
        ProbeError: There are too many, no node is left for a client, or --app-expect would be ignored.
        RestError: Nodes or Services can't be read.
    """
    if not run.defined.inside:
        return
    if len(_targets(run)) > inside.MOST:
        raise ProbeError(f"at most {inside.MOST} probes can be sent from inside; shorten the profile's `probes`")
    if _expected(run) and any(target.application == run.context.app for target in run.defined.inside):
        raise ProbeError("--app-expect does not apply to the profile's probes; give them an `expect_text`")
    if not places.candidates(run.context, *_nodes(run)):
        raise ProbeError(NO_NODE)


def _targets(run: ExperimentRun) -> list[Target]:
    """Return the profile's probes, and the default ones of each application that has none from inside."""
    context = run.context
    targets = {target.name: target for target in run.defined.inside}
    covered = {target.application for target in targets.values()}
    for target in ways.to(context.rest, context.applications, context.inside, _expected(run)):
        if target.application not in covered:
            targets.setdefault(target.name, target)  # two applications may share a Service
    return list(targets.values())


def start(run: ExperimentRun, lasts_s: float) -> None:
    """Returns when they run. Raises `RestError` where none can, with the reason; where the fault hits every node there
    are none."""
    context, rest = run.context, run.context.rest
    if not context.inside:
        return
    probed = _targets(run)
    if set(context.inside) != {ways.DNS}:
        reached = {target.application for target in probed}
        run.unprobed += [f"no Service leads to {one}" for one in context.applications if str(one) not in reached]
    avoided, near = _nodes(run)
    candidates = places.candidates(context, avoided, near)
    if not candidates:
        of = ", ".join(inside.architectures())
        run.unprobed.append(f"no node can have a client: each is hit by the fault, not Ready, or not one of {of}")
        if run.defined.inside:
            raise RestError(NO_NODE)
    if not candidates or not probed:
        return
    undo = rollback(client.remove, "remove the pods that probe from inside", context.cluster, {"run": run.id})
    run.guarded.journal.record("", undo)
    if run.defined.inside:
        undo = rollback(client.remove_requests, "remove the probes' Secrets", context.cluster, {"run": run.id})
        run.guarded.journal.record("", undo)
    failed: list[str] = []
    while candidates and len(run.clients) < WANTED:
        missing = WANTED - len(run.clients)
        nodes = list(dict.fromkeys(place.name for place in candidates))[:missing]
        tried = [next(place for place in candidates if place.name == node) for node in nodes]
        made = [
            Client(rest, run.id, place, probed, run.samples_path.with_name(f"{run.id}-{place.name}.samples"))
            for place in tried
        ]
        for one in made:
            one.make(lasts_s)
        for one in made:
            if wrong := _await(one):
                failed.append(f"on {one.node}: {wrong}")
            else:
                one.start()
                run.clients.append(one)
        occupied = {one.node for one in run.clients}
        candidates = [place for place in candidates if place not in tried and place.name not in occupied]
    if not run.clients:
        said = "; ".join(failed)
        remedy = client.REMEDY.format(ground.namespace(context.cluster))
        raise RestError(f"no pod that probes from inside could be started: {said}. To go on, {remedy}")


def hit(fault: Fault, victim: Victim) -> frozenset[str]:
    """The nodes that a fault does something to; what it does to pods or to one process leaves their node alone."""
    return frozenset(victim.nodes) if victim.kind == "Node" or fault.needs - {Capability.NODE_EXEC} else frozenset()


def _nodes(run: ExperimentRun) -> tuple[frozenset[str], str]:
    """Those that the fault will hit, and one on which a client is as near to what happens as can be."""
    try:
        victim = run.fault.choose(run.context, run.experiment.target)
    except ClusterError as error:
        logger.debug("nothing is known of the victim yet: %s", error)  # whoever breaks it says so
        return frozenset(), ""
    struck = hit(run.fault, victim)
    return struck, "" if struck else victim.node.partition(",")[0]


def _expected(run: ExperimentRun) -> str:
    """The text of a good answer, unless it is what the address given for clients outside answers."""
    return "" if run.settings.app_url else run.settings.app_expect


def _await(one: Client) -> str:
    """Why its pod does not run; empty when it does. Raises `RestError`."""
    state = ""
    for _ in attempts(RUNS_WITHIN_S, LOOK_S):
        found = one.found()
        if found is not None and found.status.phase == "Running" and one.fits_node():
            return ""
        state = own_pods.state(found)
        if found is None or found.finished:
            break
    return state


def heard(run: ExperimentRun) -> list[Recording]:
    """The probes of those that were heard just now, and whose node the fault leaves alone."""
    struck = hit(run.fault, run.victim)
    return [one.recording() for one in run.clients if one.node not in struck and run.clock.now() - one.until < HEARD_S]


def last_known(run: ExperimentRun) -> list[Recording]:
    """Return the current probes or, while no client's log can be read, the last ones that arrived."""
    hit_nodes = hit(run.fault, run.victim)
    return heard(run) or [one.recording() for one in run.clients if one.node not in hit_nodes]


def read_back(run: ExperimentRun, until: float) -> None:
    """All that the clients wrote until then, also what could not be read while the API or a node was away. Raises
    `OSError`."""
    for one in run.clients:
        slowest = max(TIMEOUT_S, *(target.timeout_s for target in one.targets))
        one.read_back(until + slowest - TIMEOUT_S)  # a probe is logged when it ends
        keep(one.file, one.recording())
