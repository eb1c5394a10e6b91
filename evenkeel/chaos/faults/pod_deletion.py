"""The shared parts of faults that delete pods."""

from __future__ import annotations

from evenkeel.base.timing.waiting import run_concurrently
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import pod_dns, replacements
from evenkeel.chaos.faults.fault import Evidence
from evenkeel.chaos.faults.observers import FaultObserver, Poll, Steps
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.history.observer import pod_poller
from evenkeel.chaos.safety import overlap
from evenkeel.chaos.safety.preflight import APP_NAMESPACE, Permission, allow
from evenkeel.kube.admission import DRY_RUN
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import resource_path

SYSTEM_NAMESPACE = "kube-system"
GRACEFUL_DELETE_VARIANT = "delete"  # the variant for which a pod gets its termination grace period

APP_PERMISSIONS = (
    *allow("delete get", "pods", "", APP_NAMESPACE),
    Permission("list", "poddisruptionbudgets", "policy", APP_NAMESPACE),
)
SYSTEM_PERMISSIONS = (*allow("delete get", "pods", "", SYSTEM_NAMESPACE), pod_dns.PERMISSION)


def pod_uids(context: ExperimentContext, victim: Victim) -> Evidence:
    """Return the UID of each of the victim's pods, or "gone" if no pod has that name and UID any more.

    A pod that is being deleted gracefully has the value "terminating". That already proves the fault, because the pod's
    grace period may be longer than the runner waits for evidence.
    """
    evidence = {}
    for name, uid in _uids_by_name(victim).items():
        pod = context.pod(victim.namespace, name)
        if pod is None or pod.metadata.uid != uid:
            state = "gone"
        elif pod.metadata.deletion_timestamp and victim.variant == GRACEFUL_DELETE_VARIANT:
            state = "terminating"
        else:
            state = uid
        evidence[f"UID of {name}"] = state
    return evidence


def delete_pods(context: ExperimentContext, victim: Victim) -> None:
    """Delete the victim's pods, with the shortest safe grace period unless the variant is `GRACEFUL_DELETE_VARIANT`.

    They are deleted concurrently. Otherwise the first would be replaced while the last still serves.

    Raises:
        ClusterError: A pod could not be deleted, or was already gone.
    """
    pods = {}
    for name, uid in _uids_by_name(victim).items():
        pod = context.pod(victim.namespace, name)
        if pod is None or pod.metadata.uid != uid:
            raise NoVictimError(f"Pod {victim.namespace}/{name} was gone before the fault; run the fault again")
        pods[name] = pod
    kill = victim.variant != GRACEFUL_DELETE_VARIANT
    run_concurrently(lambda name: overlap.delete_pod(context.rest, pods[name], kill=kill, missing_ok=False), list(pods))


def dry_run(context: ExperimentContext, victim: Victim) -> None:
    for name in victim.names:
        # The API server reads the options from the body if there is one, and otherwise from the query.
        context.rest.delete(resource_path("pods", victim.namespace, name), DRY_RUN, {"dryRun": ["All"]})


def system_pods(context: ExperimentContext, selector: str) -> list[Pod]:
    pods = context.rest.items(resource_path("pods", SYSTEM_NAMESPACE), Pod, {"labelSelector": selector})
    return sorted(pods, key=lambda pod: pod.name)


def system_pod_observers(selector: str) -> tuple[FaultObserver, ...]:
    return (
        Poll(lambda context: pod_poller(context, SYSTEM_NAMESPACE, selector)),
        Steps(lambda observation: replacements.replacement_steps(observation, selector)),
    )


def _uids_by_name(victim: Victim) -> dict[str, str]:
    return dict(zip(victim.names, victim.uids, strict=True))
