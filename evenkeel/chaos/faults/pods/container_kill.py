"""F-02: every process of one container gets SIGKILL. The pod keeps its node and its IP address."""

from __future__ import annotations

from functools import partial

from evenkeel.base.timing.waiting import run_concurrently
from evenkeel.chaos.context.aim import LabelledPods, NamedPod, NamedWorkloads
from evenkeel.chaos.context.experiment_context import ExperimentContext, targeted
from evenkeel.chaos.faults import restarts
from evenkeel.chaos.faults.fault import Evidence, Fault, Timing
from evenkeel.chaos.faults.observers import Poll, Steps
from evenkeel.chaos.faults.pods import app_pods, unresponsive
from evenkeel.chaos.faults.pods.pod_kill import other_pods_poller
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.safety.preflight import APP_NAMESPACE, Permission
from evenkeel.kube.clusters.cluster import Capability, ClusterError
from evenkeel.kube.objects.pod import Pod

# Every runtime puts the container id into the cgroup path of its processes, with either cgroup version. The script runs
# on the node, because a process cannot kill PID 1 of its own PID namespace.
KILL_SCRIPT = """\
for directory in /proc/[0-9]*; do
  if grep -qs "$1" "$directory/cgroup"; then
    pid="${directory#/proc/}"; kill -KILL "$pid" && echo "$pid"
  fi
done
"""


def default_container(pod: Pod) -> str:
    """Return the container that kubectl would use. The spec gives the order, because statuses are sorted by name."""
    names = [container.name for container in pod.spec.containers or ()]
    annotated = (pod.metadata.annotations or {}).get("kubectl.kubernetes.io/default-container", "")
    return annotated if annotated in names else names[0]


class ContainerKill(Fault):
    """A container of the application is killed.

    Its pod stays on its node, and the kubelet restarts the container. The other pods must keep serving.
    """

    id = "F-02"
    title = "kill a container"
    variants = {"any": "the default container, as for kubectl, of the application's Ready pod with the fewest restarts"}
    application_variants = tuple(variants)
    aims = (NamedPod, LabelledPods, NamedWorkloads)
    requirements = Requirements(
        capabilities={Capability.NODE_EXEC},
        permissions=(
            Permission("get", "pods", "", APP_NAMESPACE),
            Permission("list", "poddisruptionbudgets", "policy", APP_NAMESPACE),
        ),
    )
    disruption = unresponsive.KILL_DISRUPTION
    timing = Timing(verify_timeout_s=60.0)
    observers = (Poll(other_pods_poller), Steps(restarts.app_pod_steps))

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        """Return the pod with the fewest restarts, because the kubelet's back-off grows with each one."""
        if isinstance(context.on, LabelledPods):
            return app_pods.labelled_victim(context, context.on.labels, variant)
        by_workload = [app_pods.ready_pods(app, lambda pod: (pod.restarts, pod.name)) for app in targeted(context)]
        if len(by_workload) > 1:
            return Victim.from_pods(*(pods[0] for pods in by_workload), reason="one of each workload")
        (ready,) = by_workload
        pod = ready[0]
        name = default_container(pod)
        if not any(status.name == name and status.container_id for status in pod.status.container_statuses or ()):
            raise NoVictimError(f"pod {pod.namespace}/{pod.name} reports no container {name}; wait for its kubelet")
        reason = f"container {name}, {pod.restarts} restart(s) before, one of {len(ready)} Ready"
        return Victim.from_pods(pod, reason=reason, container=name)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        run_concurrently(partial(_kill, context), _containers(context, victim))

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return {
            f"{key} in {container.name}" if len(victim.names) > 1 else key: value
            for container in _containers(context, victim)
            for key, value in restarts.container_evidence(context, container).items()
        }

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        return restarts.was_restarted(before, after)


def _containers(context: ExperimentContext, victim: Victim) -> list[Victim]:
    """Return a victim for each container that is hit. Raises `ClusterError` if a pod is gone."""
    if victim.container:
        return [victim]
    pods = [unresponsive.current_pod(context, member) for member in victim.by_pod()]
    return [Victim.from_pods(pod, container=default_container(pod)) for pod in pods]


def _kill(context: ExperimentContext, victim: Victim) -> None:
    container_id = restarts.container_status(context, victim).container_id.rpartition("/")[2]
    result = context.cluster.exec(victim.node, ["sh", "-c", KILL_SCRIPT, "sh", container_id])
    if not result.stdout.split():
        raise ClusterError(
            f"can't kill the container: no process of container {container_id[:12]} "
            f"of {victim} was found on {victim.node}: {result.stderr.strip()}"
        )
