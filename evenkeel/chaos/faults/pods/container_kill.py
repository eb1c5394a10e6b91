"""F-02: SIGKILL to every process of one container. The pod stays, so nothing has to be scheduled or given an
address."""

from __future__ import annotations

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import restarts
from evenkeel.chaos.faults.fault import NoVictimError, Observation, Step, Victim
from evenkeel.chaos.faults.pods import app_pods
from evenkeel.clusters.cluster import ClusterError
from evenkeel.safety.preflight import APP, Permission, Refusal

# Whatever runs in the container has its id in the path of its control group, under every runtime and cgroup version.
# A process can't kill the first one of its own pid namespace, so this must be done from outside the container.
KILL = """\
for directory in /proc/[0-9]*; do
  if grep -qs "$1" "$directory/cgroup"; then
    pid="${directory#/proc/}"; kill -KILL "$pid" && echo "$pid"
  fi
done
"""


class ContainerKill(restarts.ContainerRestart):
    """A container of the application is killed.

    Its pod stays where it is, and the kubelet starts the container again. The other pods serve on.
    """

    id = "F-02"
    title = "kill a container"
    targets = {"any": "the container of a Ready pod of the application, the one restarted least"}
    soaks = True
    permissions = (Permission("get", "pods", "", APP), Permission("list", "poddisruptionbudgets", "policy", APP))

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        """The kubelet restarts a container at once the first time, and ever later after that."""
        ready = app_pods.ready(context, order=lambda p: (p.restarts, p.name))
        pod = ready[0]
        containers = pod.status.container_statuses
        if not containers or not containers[0].container_id:
            raise NoVictimError(f"pod {pod.namespace}/{pod.name} reports no running container")
        why = f"container {containers[0].name}, {pod.restarts} restart(s) before, one of {len(ready)} Ready"
        return Victim.of(pod, why=why, container=containers[0].name)

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        return app_pods.needed(context, victim)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        bare = restarts.container(context, victim).container_id.rpartition("/")[2]
        done = context.cluster.exec(victim.node, ["sh", "-c", KILL, "sh", bare])
        if not done.stdout.split():
            raise ClusterError(
                f"no process of container {bare[:12]} of {victim} was found on {victim.node}: {done.stderr.strip()}"
            )

    def steps(self, seen: Observation) -> list[Step]:
        return restarts.of_app_pod(seen)
