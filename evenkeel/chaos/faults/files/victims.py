"""Names the pods and nodes that a user's Chaos Toolkit file would hit, and checks their PodDisruptionBudgets."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.files.activities import Activity
from evenkeel.chaos.faults.files.footprint import footprint, is_bounded, selected_nodes
from evenkeel.chaos.faults.nodes.eviction import evictable
from evenkeel.chaos.faults.pods import app_pods
from evenkeel.chaos.safety.blast_radius import read_pods
from evenkeel.chaos.safety.preflight import Refusal, budget_violations
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.rest import Rest
from evenkeel.kube.selectors import matches


def describe(rest: Rest, activity: Activity) -> str:
    """Return an activity with what it would hit, such as "terminate_pods: 1 of Pods shop/web-0, shop/web-1"."""
    called = activity.function or activity.name
    try:
        hit = _victims(rest, activity) if is_bounded(activity) else ""
    except ClusterError:  # the blast radius is then unknown, and says why
        hit = ""
    return f"{called}: {hit}" if hit else called


def _victims(rest: Rest, activity: Activity) -> str:
    if activity.function in ("cordon_node", "uncordon_node"):
        nodes = [node.name for node in selected_nodes(rest, activity.arguments)]
        return _some_of(len(nodes), "Node", nodes)
    hit = footprint(rest, activity)
    if activity.function == "drain_nodes":
        return _some_of(hit.max_nodes, "Node", list(hit.nodes))
    pods = [f"{pod.namespace}/{pod.name}" for pod in read_pods(rest, hit.namespace) if hit.includes(pod)]
    return _some_of(hit.max_pods if hit.once else len(pods), "Pod", pods)


def _some_of(count: float, kind: str, names: Sequence[str]) -> str:
    if not names or count <= 0:
        return f"no {kind}"
    listed = f"{kind}{'s' if len(names) > 1 else ''} {', '.join(sorted(names))}"
    return listed if count >= len(names) else f"{count:g} of {listed}"


def exceeded_budgets(context: ExperimentContext, activities: Sequence[Activity]) -> list[Refusal]:
    """Return a refusal for each PodDisruptionBudget that the known activities may exceed, whichever pods they pick.

    The rules are those of the built-in faults. Deletions and scale-downs add up, because Chaos Toolkit does not wait
    between them. A drain needs a budget that allows an eviction now. The loss of all Ready pods of a budget needs
    consent to an outage instead.
    """
    known = [activity for activity in activities if is_bounded(activity)]
    try:
        parts = [footprint(context.rest, activity) for activity in known]
    except ClusterError as error:
        return [Refusal("PodDisruptionBudgets", f"can't be checked: {error}", "correct that action")]
    drained = [pod for part in parts for node in part.nodes for pod in evictable(context.rest, node)]
    refusals = app_pods.exhausted_budgets(context, drained)
    removals = [part for part in parts if part.once and part.max_pods > 0]
    for namespace in sorted({part.namespace for part in removals}):
        ready = [pod for pod in read_pods(context.rest, namespace) if pod.ready]
        for budget in app_pods.binding_budgets(context.rest, namespace):
            selected = [pod for pod in ready if matches(budget.spec.selector, pod.labels)]
            lost_to_others = list(filter(context.is_lost_to_others, selected))
            lost = list(lost_to_others)
            for part in sorted(removals, key=lambda part: len(part.uids)):  # a wide choice can take what is left
                lost += [pod for pod in selected if part.includes(pod) and pod not in lost][: int(part.max_pods)]
            if len(lost_to_others) < len(lost) < len(selected):
                refusals += budget_violations([budget], lost)
    return refusals
