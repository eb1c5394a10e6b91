"""Starts probe pods on the first nodes where they work, and says what keeps them out."""

from __future__ import annotations

import logging
from collections.abc import Callable, Sequence
from functools import cache

from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.chaos.clients.prober.config import Target
from evenkeel.chaos.clients.probes import network_policy, placements, routes
from evenkeel.chaos.clients.probes.client import Client
from evenkeel.chaos.clients.probes.placements import Placement
from evenkeel.chaos.clients.probes.pod_manifest import SETTINGS_ADVICE, KeptOutError
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.kube.rest import RestError

logger = logging.getLogger("evenkeel.experiments")

MAX_FAILED_NODES = 3  # the cause is then not the node


def start_pods(
    context: ExperimentContext,
    make_client: Callable[[Placement], Client],
    candidates: Sequence[Placement],
    count: int,
    lasts_s: float,
) -> list[Client]:
    """Return at least one and up to `count` running pods on different nodes, which probe for `lasts_s` seconds.

    Raises:
        KeptOutError: A policy of the cluster keeps them out.
        RestError: None starts, or a request failed.
        ArtifactError: The prober can't be built.
    """
    running: list[Client] = []
    problems: dict[str, str] = {}
    finished_nodes: set[str] = set()
    while candidates and len(running) < count and len(finished_nodes) - len(running) < MAX_FAILED_NODES:
        tried = placements.best(candidates, count - len(running))
        created: list[Client] = []
        try:
            for client in map(make_client, tried):
                client.create_pod(lasts_s)
                created.append(client)
        except KeptOutError:
            count = len(running) + len(created)  # a quota may have room for only one
            if not count:
                raise
        for client in created:
            if problem := client.wait_until_running():
                problems[client.node] = problem
                client.delete()
                _require_mesh_access(context, client, problem)
            else:
                running.append(client)
            if not client.may_have_wrong_architecture:
                finished_nodes.add(client.node)
        candidates = [other for other in candidates if other not in tried and other.name not in finished_nodes]
    if not running:
        reasons = "; ".join(f"on {node} it is {problem}" for node, problem in problems.items())
        advice = f"See the events of its namespace, and {SETTINGS_ADVICE}"
        raise RestError(f"no probe pod starts: {reasons or 'no node can run one'}. {advice}")
    return running


def _require_mesh_access(context: ExperimentContext, client: Client, problem: str) -> None:
    """A proxy that can't reach its control plane never becomes ready, on any node."""
    found = client.obstacles() if client.placement.in_mesh and not client.may_have_wrong_architecture else []
    if any(obstacle.server in (network_policy.DNS.name, network_policy.ISTIOD.name) for obstacle in found):
        raise KeptOutError(f"the probe pod is {problem}. {network_advice(context, client.placement, client.targets)}")


def check_network(context: ExperimentContext, client: Client) -> None:
    """Warn if NetworkPolicies block some requests of a started pod.

    Raises:
        KeptOutError: They block those to every application.
        RestError: A request failed.
    """
    if blocked := client.blocked_servers(client.obstacles()):
        advice = network_advice(context, client.placement, client.targets)
        if all(f"{app.namespace}/{app.service}" in blocked for app in context.applications):
            raise KeptOutError(advice)
        _warn_once(advice)


@cache
def _warn_once(message: str) -> None:
    logger.warning("%s", message)


def dry_run(context: ExperimentContext, profile: Profile) -> str:
    """Check that a probe pod would be admitted. Return a warning if NetworkPolicies may block it, or an empty string.

    Raises:
        KeptOutError: It would not be admitted.
        RestError: A request failed.
    """
    if not context.internal_routes or not (candidates := placements.candidates(context, ())):
        return ""
    probes = (probe for defined in profile.probes.values() for probe in defined)
    needs_secret = any(not (probe.url or probe.service_proxy) for probe in probes)
    target = replace(routes.DNS_TARGET, from_profile=needs_secret)
    Client(context.rest, "dry-run", candidates[0], [target]).admitted_pod(lasts_s=0)
    advice = network_advice(context, candidates[0])
    return advice and f"If this cluster enforces it, {advice}"


def network_advice(context: ExperimentContext, placement: Placement, targets: Sequence[Target] = ()) -> str:
    """Return how to admit the probe pods to `targets` and to every application, if needed. Raises `RestError`."""
    defaults = routes.default_targets(context.rest, context.applications, [routes.SERVICE, routes.HEADLESS])
    found = network_policy.obstacles(context.rest, placement, [*targets, *defaults])
    return network_policy.advice(found, placement.namespace) if found else ""
