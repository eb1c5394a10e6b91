"""Explains why probe pods don't start or don't reach their Services, and what the user can do about it."""

from __future__ import annotations

import logging
from collections.abc import Sequence
from functools import cache

from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.chaos.clients.probes import network_policy, placements, routes
from evenkeel.chaos.clients.probes.placements import Placement
from evenkeel.chaos.clients.probes.pod_manifest import KeptOutError
from evenkeel.chaos.clients.probes.probe_pod import ProbePod
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.history.probe import Probe

logger = logging.getLogger("evenkeel.experiments")


def require_mesh_access(context: ExperimentContext, pod: ProbePod, problem: str) -> None:
    """Raise `KeptOutError` if a NetworkPolicy blocks a meshed probe pod from DNS or from Istio's control plane.

    The pod's proxy could then not become ready on any node, so trying other nodes is pointless. `problem` describes the
    state of the pod.
    """
    found = pod.obstacles() if pod.placement.in_mesh and not pod.may_have_wrong_architecture else []
    if any(obstacle.server in (network_policy.DNS.name, network_policy.ISTIOD.name) for obstacle in found):
        raise KeptOutError(f"the probe pod is {problem}. {network_advice(context, pod.placement, pod.probes)}")


def check_network(context: ExperimentContext, pod: ProbePod) -> None:
    """Warn if NetworkPolicies block some requests, and raise `KeptOutError` if they block those to every
    application.
    """
    if blocked := pod.blocked_servers(pod.obstacles()):
        advice = network_advice(context, pod.placement, pod.probes)
        if all(f"{app.namespace}/{app.service}" in blocked for app in context.applications):
            raise KeptOutError(advice)
        _warn_once(advice)


@cache
def _warn_once(message: str) -> None:
    logger.warning("%s", message)


def dry_run(context: ExperimentContext, profile: Profile) -> str:
    """Return a warning if NetworkPolicies may block a probe pod. Raises `KeptOutError` if it would not be admitted."""
    if not context.internal_routes or not (candidates := placements.candidates(context, ())):
        return ""
    # The policy's in-cluster probes reach the pod in a Secret. If there are any, mark the stand-in probe as one of
    # them, so that the dry run covers that Secret too.
    probes = (probe for defined in profile.probes.values() for probe in defined)
    needs_secret = any(not (probe.url or probe.service_proxy) for probe in probes)
    request = replace(routes.DNS_PROBE, from_profile=needs_secret)
    ProbePod(context.rest, "dry-run", candidates[0], [request]).admitted_pod(lasts_s=0)
    advice = network_advice(context, candidates[0])
    return advice and f"If this cluster enforces it, {advice}"


def network_advice(context: ExperimentContext, placement: Placement, probes: Sequence[Probe] = ()) -> str:
    """Return how to admit the probe pods to `probes` and to every application, if needed. Raises `RestError`."""
    defaults = routes.default_probes(context.rest, context.applications, [routes.SERVICE, routes.HEADLESS])
    found = network_policy.obstacles(context.rest, placement, [*probes, *defaults])
    return network_policy.advice(found, placement.namespace) if found else ""
