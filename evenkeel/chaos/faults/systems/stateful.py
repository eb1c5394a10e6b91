"""The shared parts of faults that hit a leader-based stateful system, such as a database or a message broker.

The variant names the system: a built-in one, whose clients Evenkeel knows, or the user's own labelled one.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

import msgspec

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.clients.data import catalogue as clients
from evenkeel.chaos.clients.data.system import DataError
from evenkeel.chaos.context import labelled_system
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.labelled_system import LabelledSystem, NoLeaderError
from evenkeel.chaos.faults import pod_deletion, replacements
from evenkeel.chaos.faults.fault import Evidence, Timing
from evenkeel.chaos.faults.fault_checks import Eventually
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.observers import Poll, Send, Write
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.history.observer import Change, Poller, pod_poller
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.recovery_step import RecoveryStep
from evenkeel.chaos.result import Check, checked
from evenkeel.chaos.safety.preflight import APP_NAMESPACE, Permission, Refusal, allow, budget_violations, read_budgets
from evenkeel.kube.clusters import leader_based_systems
from evenkeel.kube.clusters.systems import LABEL, LeaderBasedSystem, SystemAccess
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.selectors import matches

LEADER_POLLER_NAME = "leaders"

PROBE_INTERVAL_S = 0.1
_SYSTEMS = leader_based_systems().values()
# The default variant comes first: a system that can lose data, and whose clients can be probed.
VARIANTS = {
    system.name: system.title
    for system in sorted(_SYSTEMS, key=lambda system: (system.write_check_suffix is None, system.probe is None))
} | {labelled_system.VARIANT: "your own database, whose leader has an operator's label or matches --leader"}
PERMISSIONS = (
    *pod_deletion.APP_PERMISSIONS,
    *allow("get", "statefulsets", "apps", APP_NAMESPACE),
    *(
        Permission(needed.verb, needed.resource, "", APP_NAMESPACE, needed.name)
        for system in _SYSTEMS
        for needed in system.permissions
    ),
)
TIMING = Timing(observe_s=(10.0, 120.0), verify_timeout_s=60.0)


@dataclass(frozen=True)
class VictimSystem:
    """The system that an experiment hits. Its functions read the cluster, and raise `RestError` if that fails."""

    title: str
    member_selector: str
    pods: Callable[[], list[Pod]]  # sorted by name
    leader: Callable[[], str]  # the name of its pod


def victim_system(context: ExperimentContext) -> VictimSystem:
    """Return the system that the variant names. Raises `NoLeaderError` if that is a labelled one and none is found."""
    if context.variant == labelled_system.VARIANT:
        own = _labelled(context)
        pods = partial(own.members, context.rest)
        return VictimSystem(own.title, own.member_selector, pods, partial(own.leader, context.rest))
    system, access = _provided(context)
    pods = partial(access.pods, system.name)
    return VictimSystem(system.title, f"{LABEL}={system.name}", pods, partial(system.leader, access))


def _labelled(context: ExperimentContext) -> LabelledSystem:
    if context.labelled_system is None:
        context.labelled_system = labelled_system.find(context.rest, context.app_namespace, context.leader_selector)
    return context.labelled_system


def _provided(context: ExperimentContext) -> tuple[LeaderBasedSystem, SystemAccess]:
    access = SystemAccess(cluster=context.cluster, rest=context.rest, namespace=context.app_namespace)
    return leader_based_systems()[context.variant], access


def why_not_applicable(context: ExperimentContext) -> str:
    try:
        system = victim_system(context)
    except NoLeaderError as error:
        return str(error)
    if system.pods():
        return ""
    return (
        f"no pod in namespace {context.app_namespace} has the label {system.member_selector}; for your own database "
        f"give --target {labelled_system.VARIANT}, and in the lab deploy it with `evenkeel lab add {context.variant}`"
    )


def select_leader(context: ExperimentContext, variant: str) -> Victim:
    system = victim_system(context)
    leader = system.leader()
    members = system.pods()
    pod = next((pod for pod in members if pod.name == leader and pod.ready), None)
    if pod is None:
        raise NoVictimError(
            f"{system.title} is led by {leader!r}, which is not one of its Ready pods; retry when that pod is Ready"
        )
    return Victim.from_pods(pod, reason=f"leads {system.title}", variant=variant, system_size=len(members))


def require_majority(context: ExperimentContext, victim: Victim) -> list[Refusal]:
    """Return refusals if losing the victim would violate a PodDisruptionBudget or leave too few Ready members.

    A majority of the members must stay Ready. For a labelled system, which is the user's own database, all other
    members must be Ready instead: its quorum is unknown, and it may be a primary with a single replica.
    """
    system = victim_system(context)
    pods = system.pods()
    others = [pod for pod in pods if pod.metadata.uid != victim.uid]
    budgets = read_budgets(context.rest, victim.namespace)
    needed = len(pods) // 2 + 1
    if context.variant == labelled_system.VARIANT:
        needed = max(1, len(others))
        # Ignore a budget that selects only the leader. Operators create one to get time for a switchover before a
        # drain, and it never allows a disruption.
        budgets = [budget for budget in budgets if any(matches(budget.spec.selector, pod.labels) for pod in others)]
    refusals = budget_violations(budgets, [pod for pod in pods if pod.metadata.uid == victim.uid])
    remaining = sum(pod.ready for pod in others)
    if remaining < needed:
        problem = (
            f"only {remaining} of {len(pods)} members would be Ready without {victim.name}, "
            f"but a takeover needs {needed}"
        )
        refusals.append(Refusal(system.title, problem, "wait until all members are Ready"))
    return refusals


def check_one_labelled_leader(context: ExperimentContext, victim: Victim, limit_s: float) -> list[Check]:
    """Check that a labelled system has all its members and exactly one leader again, within the limit `return`."""
    if victim.variant != labelled_system.VARIANT:
        return []
    system = _labelled(context)
    for _ in attempts(limit_s, every_s=0.5):
        leaders = [pod.name for pod in system.labelled_pods(context.rest)]
        ready = sum(pod.ready for pod in victim_system(context).pods())
        if is_whole := len(leaders) == 1 and ready >= system.size:
            break
    message = (
        f"{system.title} is led by {' and '.join(leaders) or 'no member'}, and {ready} of {system.size} members are "
        f"Ready; they had {limit_s:g} s after the cluster was healthy"
    )
    return [checked("one-leader", is_whole, message)]


def leader_poller(context: ExperimentContext) -> Poller:
    system = victim_system(context)
    return Poller(LEADER_POLLER_NAME, lambda: {f"leader/{context.variant}": system.leader()}, 0.5)


def member_poller(context: ExperimentContext) -> Poller:
    return pod_poller(context, context.app_namespace, victim_system(context).member_selector)


def client_probes(context: ExperimentContext) -> list[Probe]:
    """Return a probe of the system's client Service; none if it has no probe or no reachable NodePort."""
    if context.variant == labelled_system.VARIANT:
        return []
    system, access = _provided(context)
    if context.cluster.node_port_url(system.node_port) is None or system.probe is None:
        return []
    workload = f"StatefulSet {access.namespace}/{system.name}"
    request = msgspec.structs.asdict(system.probe(access))
    return [Probe(name=system.name, kind=system.name, interval_s=PROBE_INTERVAL_S, application=workload, **request)]


def write_check_url(context: ExperimentContext) -> str:
    """Return the URL for test writes to the system; empty without a NodePort or a client library."""
    if context.variant == labelled_system.VARIANT:
        return ""
    system, access = _provided(context)
    if system.write_check_suffix is None or context.cluster.node_port_url(system.node_port) is None:
        return ""
    url = system.client_url(access) + system.write_check_suffix
    try:
        clients.find(url)  # only checks that a client for this URL is available
    except DataError:
        return ""
    return url


OBSERVERS = (Poll(leader_poller), Poll(member_poller), Send(client_probes), Write(write_check_url))
CHECKS = (Eventually(check_one_labelled_leader, "return"),)


def leader_evidence(context: ExperimentContext) -> Evidence:
    """Return the leader according to the members. The victim alone might still claim to be the leader."""
    system = victim_system(context)
    name = system.title if context.variant == labelled_system.VARIANT else context.variant
    return {f"leader of {name}": system.leader()}


def takeover_steps(observation: Observation) -> list[RecoveryStep]:
    change = new_leader(observation)
    system = observation.victim.variant
    if system == labelled_system.VARIANT:
        system = _labelled(observation.context).title
    leader = change.new if change else "another member"
    if leader == observation.victim.name:
        leader += ", which was recreated,"
    at = change.at if change else None
    return [
        RecoveryStep("acted", at, "takeover", f"{leader} leads {system}", component=system, poller=LEADER_POLLER_NAME)
    ]


def new_leader(observation: Observation) -> Change | None:
    """Return the change that gave the system a leader again after the injection, or None if there was none.

    Usually another member takes over. However, a member with a persistent volume can keep the leadership, as Patroni
    does while its lock lasts. If the leader still has the victim's name, the result is a change at the time when the
    victim's recreated pod was both Ready and the leader.
    """
    victim = observation.victim
    key = f"leader/{victim.variant}"
    history = [change for change in observation.changes if change.key == key]
    takeover = next(
        (change for change in observation.changes_to(key) if change.new not in (None, "", victim.name)), None
    )
    if takeover is not None or (history and history[-1].new != victim.name):
        return takeover
    for change in observation.changes_to(f"pods/{member_selector(observation)}"):
        if any(pod.ready and pod.name == victim.name and pod.uid != victim.uid for pod in change.new or ()):
            at = max(change.at, history[-1].at) if history else change.at  # it may be Ready before it leads
            return msgspec.structs.replace(change, at=at, key=key, old="", new=victim.name)
    return None


def member_selector(observation: Observation) -> str:
    if observation.victim.variant == labelled_system.VARIANT:
        return _labelled(observation.context).member_selector
    return f"{LABEL}={observation.victim.variant}"


def member_replacement_steps(observation: Observation, *, required: bool = True) -> list[RecoveryStep]:
    return replacements.replacement_steps(observation, member_selector(observation), required=required)
