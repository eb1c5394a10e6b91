"""Starts probe pods on two nodes that the fault does not affect, and collects their samples.

A *page* is a `GET /` request, which is tried on an application for which the user has defined no request. A *client* is
a running probe pod.
"""

from __future__ import annotations

import logging

from evenkeel.base import progress
from evenkeel.base.timing import clock
from evenkeel.chaos.clients.prober import inside
from evenkeel.chaos.clients.probes import (
    long_timeouts,
    placements,
    routes,
    service_requests,
    user_probes,
)
from evenkeel.chaos.clients.probes.client import MAX_LAG_S
from evenkeel.chaos.clients.probes.probe_pods import ProbePods
from evenkeel.chaos.clients.probes.user_probes import ProbeError
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring.measurement import Measurement
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.probe_target import LONG_TIMEOUT, TIMEOUT_S, Target
from evenkeel.chaos.history.sample import ProbeRecording
from evenkeel.kube.clusters.cluster import Capability, ClusterError
from evenkeel.kube.rest import RestError

logger = logging.getLogger("evenkeel.experiments")

PROBE_POD_COUNT = 2  # on different nodes, in case the fault unexpectedly takes one down
# For how long `GET /` may fail before a health check is used instead. Each fault waits this long again.
WARM_UP_S = 20.0
NO_NODE_MESSAGE = (
    "the policy's probes can't be sent from inside the cluster: "
    "no node that this fault leaves running can run a probe pod; give them a `url`"
)


def check(run: ExperimentRun, measurement: Measurement) -> None:
    """Check that probe pods can send the policy's probes.

    Raises:
        ProbeError: There are too many probes, no node is left for a probe pod, or --app-expect can't be used.
        RestError: Nodes or Services can't be read.
    """
    if len(_expected_text(run).encode()) > inside.MAX_EXPECTED_BYTES:
        raise ProbeError(f"--app-expect may have at most {inside.MAX_EXPECTED_BYTES} bytes in the cluster; shorten it")
    if not measurement.profile_probes.inside:
        return
    if len(planned_targets(run, measurement)) > inside.MAX_TARGETS:
        raise ProbeError(
            f"the in-cluster prober supports at most {inside.MAX_TARGETS} probes; shorten the policy's `probes`"
        )
    if _expected_text(run) and any(
        target.application == run.context.app for target in measurement.profile_probes.inside
    ):
        raise ProbeError("--app-expect does not apply to the policy's probes; give them an `expect_text`")
    if not placements.candidates(run.context, *_nodes(run)):
        raise ProbeError(NO_NODE_MESSAGE)


def build_prober(run: ExperimentRun) -> None:
    """Compile the prober, if necessary, for the nodes on which the probe pods will most likely run.

    This comes before the watchdog and the baseline, which a busy compiler would disturb.

    Raises:
        ArtifactError: The prober can't be built.
        RestError: Nodes or pods can't be listed.
    """
    if not run.context.internal_routes:
        return
    candidates = placements.candidates(run.context, *_nodes(run))
    for placement in placements.best(candidates, PROBE_POD_COUNT):
        inside.binary(placement.architecture, progress.report)


def possible_pages(run: ExperimentRun, measurement: Measurement) -> list[Target]:
    """Return a `GET /` request for each application without a request that the user has defined.

    Raises `RestError` if the Services can't be read.
    """
    context, probes = run.context, measurement.profile_probes
    defined = (*probes.inside, *probes.outside, *user_probes.from_options(context, run.settings))
    covered = {target.application for target in defined} | ({context.app} if _expected_text(run) else set())
    others = [app for app in context.applications if str(app) not in covered]
    # If two applications share a Service, the earlier one gets the request, because it is inserted last.
    pages = {
        page.name: page for app in reversed(others) for page in routes.pages(context.rest, app, context.internal_routes)
    }
    return placements.usable(context, list(pages.values()))


def try_pages(run: ExperimentRun, measurement: Measurement) -> None:
    """Find out which applications respond to `GET /`, as `evenkeel prove` does. Raises `ClusterError`."""
    if run.context.internal_routes and placements.candidates(run.context, *_nodes(run)):
        measurement.pages = service_requests.try_pages(run.context, possible_pages(run, measurement), WARM_UP_S)


def planned_targets(run: ExperimentRun, measurement: Measurement) -> list[Target]:
    """Return the requests that the probe pods will send.

    These are the policy's in-cluster probes, the `GET /` requests that worked, and the default probes of each
    application for which the policy has no in-cluster probe.
    """
    context = run.context
    targets = {target.name: target for target in measurement.profile_probes.inside}
    covered = {target.application for target in targets.values()}
    targets |= {page.name: page for page in measurement.pages.targets}
    defaults = routes.default_targets(context.rest, context.applications, context.internal_routes, _expected_text(run))
    for target in placements.usable(context, defaults):
        if target.application not in covered:
            targets.setdefault(target.name, target)  # two applications may share a Service
    # Slow the probes down if other clients send the same requests.
    planned = map(_beside_traffic, targets.values()) if measurement.is_beside_traffic else targets.values()
    # For a fault on the calls to a dependency, each request to a caller is also sent with a long timeout.
    return long_timeouts.with_copies(context, list(planned))


def _beside_traffic(target: Target) -> Target:
    """Return an HTTP probe of the application at half its rate, and any other probe unchanged.

    Together with other clients, probes at the full rate could overload the pods that survive the fault. The fault would
    then be blamed for the failures.
    """
    return service_requests.at_half_rate(target) if target.kind == "app" and target.protocol == "http" else target


def start(run: ExperimentRun, measurement: Measurement) -> None:
    """Start the probe pods, and wait until they are Running.

    If the fault affects every node, no pod is started and `measurement.unprobed_reasons` says so.

    Raises:
        ArtifactError: The prober can't be built for a node of another architecture.
        RestError: No pod could be started, or no node is left for the policy's probes.
    """
    context = run.context
    if not context.internal_routes:
        return
    targets = planned_targets(run, measurement)
    if set(context.internal_routes) != {routes.DNS}:
        reached = {target.application for target in targets}
        measurement.unprobed_reasons += [
            f"no Service leads to {app}" for app in context.applications if str(app) not in reached
        ]
    avoided, near = _nodes(run)
    candidates = placements.candidates(context, avoided, near)
    if not candidates:
        architectures = ", ".join(inside.architectures())
        measurement.unprobed_reasons.append(
            f"no node can run a probe pod: each is hit by the fault, not Ready, or not one of {architectures}"
        )
        if measurement.profile_probes.inside:
            raise RestError(NO_NODE_MESSAGE)
    if not candidates or not targets:
        return
    measurement.pods = ProbePods(context, run.active_session, targets)
    measurement.clients = measurement.pods.start(candidates, PROBE_POD_COUNT)
    for probe_client in measurement.clients:
        probe_client.start()


def affected_nodes(fault: Fault, victim: Victim) -> frozenset[str]:
    """Return the nodes that the fault disrupts as a whole.

    These are the victim's nodes, if the victim is a node or the fault needs more than running a command there
    (`NODE_EXEC`), such as cutting the power. A fault on pods or on a single process does not affect their node.
    """
    return (
        frozenset(victim.nodes)
        if victim.kind == "Node" or fault.requirements.capabilities - {Capability.NODE_EXEC}
        else frozenset()
    )


def _nodes(run: ExperimentRun) -> tuple[frozenset[str], str]:
    """Return the nodes that probe pods must avoid, and the preferred node for a probe pod.

    The preferred node is the victim's node if the fault does not affect that node, and otherwise an empty string.
    """
    try:
        victim = run.fault.select(run.context, run.experiment.target)
    except ClusterError as error:
        logger.debug("nothing is known of the victim yet: %s", error)  # the injection reports the error
        return frozenset(), ""
    affected = affected_nodes(run.fault, victim)
    return affected, "" if affected else victim.node


def _expected_text(run: ExperimentRun) -> str:
    """Return the text that a response must contain, or an empty string if `--app-expect` applies to `--app-url`."""
    return "" if run.settings.app_url else run.settings.app_expect


def current_recordings(run: ExperimentRun, measurement: Measurement) -> list[ProbeRecording]:
    """Return the recordings of the clients that have recent samples and whose node the fault does not affect."""
    affected = affected_nodes(run.fault, run.victim)
    return [
        probe_client.recording()
        for probe_client in measurement.clients
        if probe_client.node not in affected and clock.now() - probe_client.last_line_at < MAX_LAG_S
    ]


def latest_recordings(run: ExperimentRun, measurement: Measurement) -> list[ProbeRecording]:
    """Return the current recordings of the probe pods or, if no pod has recent samples, their older recordings."""
    hit_nodes = affected_nodes(run.fault, run.victim)
    return current_recordings(run, measurement) or [
        probe_client.recording() for probe_client in measurement.clients if probe_client.node not in hit_nodes
    ]


def read_back(measurement: Measurement, until: float) -> None:
    """Read all samples up to the monotonic time `until`, including those logged during an outage of the API."""
    for probe_client in measurement.clients:
        slowest = max(
            [TIMEOUT_S, *(target.timeout_s for target in probe_client.targets if target.kind != LONG_TIMEOUT)]
        )
        # A probe is logged when it ends, so read on for as long as the slowest timeout exceeds the default one.
        probe_client.read_back(until + slowest - TIMEOUT_S)
