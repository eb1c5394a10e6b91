"""F-28: the kubelet's probes come from the pod's own node and are spared: the pod stays Ready, and its Service goes on
sending requests to it. Only a balancer, gateway or mesh that watches the answers can take it out."""

from __future__ import annotations

import re
import time
import urllib.request
from collections.abc import Mapping
from typing import Any
from urllib.parse import urljoin

from evenkeel.chaos.aftermath import Aftermath
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.aside import shell
from evenkeel.chaos.faults.fault import Evidence, Fault, Observation, Step, Victim
from evenkeel.chaos.faults.pods import app_pods
from evenkeel.chaos.observing.observer import Watched
from evenkeel.chaos.result import Check, checked
from evenkeel.clusters.cluster import Capability, Cluster, ClusterError
from evenkeel.clusters.nodes.cut import chain, table
from evenkeel.confidentiality.redact import address
from evenkeel.kube.rest import RestError
from evenkeel.safety.preflight import APP, Permission
from evenkeel.safety.undo import Undo, rollback, undoes

TABLE = "inet evenkeel_endpoint"
ACTIONS: Mapping[str, str] = {
    "refuses": "reject with tcp reset",
    "silent": "drop",
    "slow": "numgen random mod 2 < 1 drop",
}
"""What the node's packet filter does with packets to the pod, in nftables' words."""
HELD_S = 15.0  # how long it fails
ANSWERING = "answering"  # the observer's look at who answers clients
TRIES = 4  # requests in one look
ENOUGH = 20  # requests: of fewer, a share says nothing


class EndpointFailure(Fault):
    """A Ready endpoint fails its clients.

    One pod of the application refuses connections, does not answer or is slow, for 15 s, while its readiness probe
    succeeds. What stands in front must stop sending there, and begin again afterwards.
    """

    id = "F-28"
    title = "let a Ready endpoint fail its clients"
    targets = {
        "refuses": "connections to it are refused",
        "silent": "packets to it vanish, so clients wait until their own timeout",
        "slow": "half of the packets to it vanish and are sent again, so answers take long",
    }
    observe_s = (20, 75)
    needs = {Capability.NODE_EXEC}
    permissions = (Permission("get", "pods", "", APP),)

    def absent(self, context: ExperimentContext) -> str:
        if context.outside:
            return ""
        return (
            f"no address is known at which clients outside reach {context.app}: name that of its balancer, gateway or "
            "mesh with --app-url. A Service alone sends to every Ready pod"
        )

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        ready = app_pods.ready(context)
        return Victim.of(ready[0], why=f"one of {len(ready)} Ready pods of {context.app}", target=target)

    def watches(self, context: ExperimentContext) -> list[Watched]:
        def look() -> Mapping[str, Any]:
            return {ANSWERING: _answering(context.outside)}

        return [Watched(ANSWERING, look)]

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        return rollback(mend, f"let clients reach {victim.name} again", context.cluster, {"node": victim.node})

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """The packet filter goes on counting until it is taken away."""
        said = context.cluster.exec(victim.node, ["nft", "list", "table", *TABLE.split()]).stdout
        found = re.search(r"counter met \{\s*packets (\d+)", said)
        return {f"packets that {victim.name} did not get as they were sent": int(found[1]) if found else 0}

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        pod = context.pod(victim.namespace, victim.name)
        own = pod.status.pod_ip if pod is not None and pod.metadata.uid == victim.uid else ""
        if not own:
            raise ClusterError(f"{victim} is gone, or has no address")
        shell(context.cluster, victim.node, breaking(own, victim.target))
        time.sleep(HELD_S)
        shell(context.cluster, victim.node, f"nft flush chain {TABLE} forward")

    def steps(self, seen: Observation) -> list[Step]:
        """Nobody waits for it where answers don't say which pod gave them: those of agnhost's netexec do, at
        /hostname."""
        pod, could = seen.victim.name, seen.injected + HELD_S
        answers = [(c.at, c.new) for c in seen.changes if c.subject == ANSWERING and c.new]
        named = any(pod in names for at, names in answers if at <= seen.injected)
        back = next((at for at, names in answers if at > could and pod in names), None)
        return [
            Step(
                "recovered",
                back,
                "endpoint-taken-back",
                f"{pod} answers clients again",
                looks=ANSWERING if named else "",
                budget="taken-back",
                since=could,
                passes=True,
                judged=False,
            )
        ]

    def examine(self, context: ExperimentContext, victim: Victim, aftermath: Aftermath) -> list[Check]:
        """Judges only clients outside the cluster. Those inside use the Service, which sends to every Ready pod."""
        return [taken_out(name, aftermath) for name in aftermath.samples if name.startswith("app")]


def taken_out(target: str, aftermath: Aftermath) -> Check:
    """Whether few requests failed once the time for taking the endpoint out was over. Pure."""
    budget, allowed = aftermath.budget("taken-out"), aftermath.budget("failed-percent")
    name, until = f"{target}-taken-out", min(aftermath.in_place, aftermath.injected + HELD_S)
    later = aftermath.sent(target, aftermath.injected + budget, until)
    failed = sum(not sample.ok for sample in later)
    said = (
        f"{failed} of {len(later)} requests to {target} failed later than {budget:g} s after the endpoint began to fail"
    )
    if len(later) < ENOUGH:
        return checked(name, None, f"{said}: too few to judge")
    return checked(name, 100 * failed <= allowed * len(later), f"{said}, allowed {allowed:g} %")


def breaking(pod: str, target: str) -> str:
    """The script that breaks the pod with this address. Packets from its own node are spared, so that the
    kubelet's probes succeed."""
    family = "ip6" if ":" in pod else "ip"
    rule = f"{family} daddr {pod} meta l4proto tcp counter name met {ACTIONS[target]}"
    return table(TABLE, "  counter met { }\n" + chain("forward", "forward priority -10", [rule]))


def _answering(outside: str) -> frozenset[str]:
    """What /hostname says at the application's address. Raises `RestError` when nothing answers."""
    said = set()
    try:
        for _ in range(TRIES):
            with urllib.request.urlopen(urljoin(outside, "/hostname"), timeout=1.0) as answer:
                said.add(answer.read(253).decode(errors="replace").strip())
    except (OSError, ValueError) as error:
        if not said:
            raise RestError(f"{address(outside)} does not say which pod answers: {error}") from error
    return frozenset(said)


@undoes
def mend(cluster: Cluster, node: str) -> None:
    """Remove the packet filter. Does nothing where there is none, no nft, or no running machine."""
    if cluster.is_off(node):
        return
    shell(cluster, node, f"command -v nft > /dev/null || exit 0; nft 'add table {TABLE}; delete table {TABLE}'")
