"""Observes the dependencies in a live cluster: through Prometheus and, with permission, on its nodes.

Connections exist only while there is traffic, so the policy's probes and the user's locustfile run while the nodes
are sampled. No fault is injected.

Probe pods and node shells are journaled like those of an experiment.
"""

from __future__ import annotations

import secrets
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from functools import partial

from evenkeel.base.profile import Profile
from evenkeel.base.wording import one_line
from evenkeel.chaos.clients import access
from evenkeel.chaos.clients.prober import inside
from evenkeel.chaos.clients.prober.config import Config, Target
from evenkeel.chaos.clients.prober.prober import Prober, ProberError
from evenkeel.chaos.clients.probes import client, placements, user_probes
from evenkeel.chaos.clients.traffic import locustfile
from evenkeel.chaos.clients.traffic.locustfile import LocustfileError
from evenkeel.chaos.clients.traffic.user_traffic import UserTraffic
from evenkeel.chaos.context import monitoring
from evenkeel.chaos.context.application import resolve
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.measuring import clients
from evenkeel.chaos.experiment.steps import preparation
from evenkeel.chaos.safety import safety_session
from evenkeel.chaos.safety.guard import GuardError
from evenkeel.chaos.safety.journal import JournalError
from evenkeel.chaos.safety.lease import LeaseBusyError
from evenkeel.chaos.safety.safety_session import SafetySession
from evenkeel.chaos.safety.state import StateError
from evenkeel.kube.clusters.cluster import Capability, Cluster, ClusterError, Unsupported
from evenkeel.kube.rest import Rest
from evenkeel.model.dependencies.observation import ConnectionSamples, Observations, observe_dependencies
from evenkeel.model.dependencies.observation.conntrack import NodeShellError, sample_connections

DEFAULT_PERIOD_S = 10.0
PROBE_MARGIN_S = 120.0  # probes end by themselves this long after the period, should nobody stop them
NOT_SAMPLED = "connections on the nodes were not observed"
NO_PROBES = "connections were observed without the policy's probes, so only other traffic was seen"
NO_TRAFFIC = "connections were observed without working traffic from the locustfile"


def observe_cluster(settings: Settings, period_s: float = DEFAULT_PERIOD_S) -> Observations:
    """Return the observed dependencies of the cluster that `settings` select.

    If disruption is permitted and the nodes have a shell, their connections are sampled for `period_s` seconds while
    the policy's probes for `settings.applications` are sent. The run's Lease is then held until `runner.clean_up`.
    Otherwise this only reads. Whatever could not be observed is a gap.

    Raises:
        ClusterError: The cluster can't be read.
        ProfileError: The profile is invalid.
    """
    cluster = settings.open_cluster()
    profile = settings.load_profile()
    samples = None
    gaps: list[str] = []
    if reason := _why_no_shell(settings, profile, cluster):
        gaps.append(f"{NOT_SAMPLED}: {reason}")
    else:
        try:
            samples = _sample_nodes(settings, profile, cluster, period_s, gaps)
        except (ClusterError, GuardError, JournalError, StateError, LeaseBusyError) as error:
            gaps.append(f"{NOT_SAMPLED}: {error}")
    connect = partial(monitoring.prometheus_for, settings, profile, cluster)
    observations = observe_dependencies(settings.read_snapshot(), connect, samples)
    return replace(observations, gaps=[*gaps, *observations.gaps])


def _why_no_shell(settings: Settings, profile: Profile, cluster: Cluster) -> str:
    if cluster.confined_to:
        return f"this run is confined to the namespace {cluster.confined_to}"
    if not settings.allow_disruption or preparation.not_permitted(settings, profile, cluster):
        return "a shell on the nodes needs --allow-disruption and an explicitly named cluster"
    return cluster.unsupported_reason(Capability.NODE_EXEC)


def _sample_nodes(
    settings: Settings, profile: Profile, cluster: Cluster, period_s: float, gaps: list[str]
) -> ConnectionSamples:
    """Sample the nodes that run pods, and add to `gaps` if no probes were sent meanwhile."""
    rest = Rest.for_cluster(cluster)
    applications = [resolve(rest, app) for app in settings.applications]
    context = ExperimentContext(cluster, rest, applications, internal_routes=profile.inside)
    session = safety_session.for_cluster(cluster)
    session.guard.begin()
    session.acquire_lease(rest)
    with ExitStack() as stack:
        stack.callback(session.clean_up)
        try:
            probes = user_probes.from_profile(context, profile)
            if not probes.inside and not probes.outside:
                gaps.append(f"{NO_PROBES}: the policy has no `probes` for these services")
            _start_probe_pods(context, session, settings, probes.inside, period_s + PROBE_MARGIN_S)
            stack.enter_context(_probing(context, settings, probes.outside, period_s + PROBE_MARGIN_S))
        except (user_probes.ProbeError, ClusterError, ProberError) as error:
            gaps.append(f"{NO_PROBES}: {error}")
        try:
            _start_traffic(settings, profile, stack)
        except LocustfileError as error:
            gaps.append(f"{NO_TRAFFIC}: {error}")
        return sample_connections(partial(_run_script, cluster), [node.name for node in context.nodes()], period_s)


def _start_traffic(settings: Settings, profile: Profile, stack: ExitStack) -> None:
    """Run the user's locustfile, if there is one, until `stack` is closed. Raises `LocustfileError`."""
    if traffic := locustfile.configured(settings, profile):
        running = UserTraffic(traffic, locustfile.default_host(settings), limit_s=None)
        stack.callback(running.stop)
        running.wait_for_baseline()


def _start_probe_pods(
    context: ExperimentContext, session: SafetySession, settings: Settings, targets: Sequence[Target], lasts_s: float
) -> None:
    """Start pods that send these probes until the session is cleaned up. Their samples are not read."""
    if not targets:
        return
    candidates = placements.candidates(context, ())
    if not candidates:
        raise ClusterError("no node can run a probe pod")
    run = f"observation-{secrets.token_hex(3)}"
    client.record_removal(session.journal, context.cluster, run, targets)
    session.guard.check()
    for first in range(0, len(targets), inside.MAX_TARGETS):
        part = targets[first : first + inside.MAX_TARGETS]
        probe_client = client.Client(context.rest, run, candidates[0], part, settings.samples_directory() / run)
        probe_client.create_pod(lasts_s)
        if problem := clients.wait_until_running(probe_client):
            raise ClusterError(f"the probe pod on {probe_client.node} did not start: {problem}")


@contextmanager
def _probing(context: ExperimentContext, settings: Settings, targets: list[Target], lasts_s: float) -> Iterator[None]:
    """Send these probes from this machine until the block ends."""
    if not targets:
        yield
        return
    file = settings.samples_directory() / f"observation-{secrets.token_hex(3)}.samples"
    try:
        with Prober(Config(targets=targets, samples=str(file), api=access.endpoint(context), max_duration_s=lasts_s)):
            yield
    finally:
        file.unlink(missing_ok=True)


def _run_script(cluster: Cluster, node: str, script: str) -> str:
    try:
        result = cluster.exec(node, ["sh", "-c", script])
    except (ClusterError, Unsupported) as error:
        raise NodeShellError(f"it has no shell ({error})") from error
    if result.returncode:
        last_line = result.stderr.strip().rpartition("\n")[2]
        raise NodeShellError(one_line(last_line)[:200] or f"the script ended with exit code {result.returncode}")
    return result.stdout
