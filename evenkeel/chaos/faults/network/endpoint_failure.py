"""F-28: a packet filter breaks the traffic to one pod, except from its own node.

The kubelet's probes still succeed, so the pod stays Ready and its Service keeps sending requests to it. Only a load
balancer, gateway or mesh with outlier detection can take it out of rotation.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from urllib.parse import urljoin
from urllib.request import urlopen

from evenkeel.base.confidentiality.redact import address
from evenkeel.base.timing import clock
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.disruption import FaultDisruption, with_effect
from evenkeel.chaos.faults.fault import Evidence, Fault, Persistence, Timing
from evenkeel.chaos.faults.fault_checks import OfProbes
from evenkeel.chaos.faults.injection_record import InjectionRecord
from evenkeel.chaos.faults.node_files import shell
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.observers import Poll, Steps
from evenkeel.chaos.faults.pods import app_pods
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.observer import Poller
from evenkeel.chaos.history.recovery_step import RecoveryStep
from evenkeel.chaos.result import Check, checked
from evenkeel.chaos.safety.blast_radius import Effect
from evenkeel.chaos.safety.preflight import APP_NAMESPACE, Permission
from evenkeel.chaos.safety.rollback import Rollback, rollback, rollback_action
from evenkeel.kube.clusters.cluster import Capability, Cluster, ClusterError
from evenkeel.kube.clusters.nodes.partition import nft_chain, nft_table_script
from evenkeel.kube.rest import RestError

NFT_TABLE = "inet evenkeel_endpoint"
NFT_ACTIONS: Mapping[str, str] = {
    "refuses": "reject with tcp reset",
    "silent": "drop",
    "slow": "numgen random mod 2 < 1 drop",
}
FAILURE_DURATION_S = 15.0
RESPONDING_PODS_OBSERVATION_KEY = "answering"  # the name and the key of the poller
REQUESTS_PER_POLL = 4
MIN_REQUESTS_TO_EVALUATE = 20  # fewer requests are too small a sample for a percentage


def why_not_applicable(context: ExperimentContext) -> str:
    """Without a load balancer, gateway or mesh in front of the application, nothing could detect the failing pod."""
    if context.external_url:
        return ""
    return (
        f"{context.app} has no known external address: pass that of its load balancer, gateway or mesh with --app-url. "
        "A Service alone sends to every Ready pod"
    )


def responding_pods_poller(context: ExperimentContext) -> Poller:
    return Poller(
        RESPONDING_PODS_OBSERVATION_KEY,
        lambda: {RESPONDING_PODS_OBSERVATION_KEY: _responding_pods(context.external_url)},
    )


def readmission_steps(observation: Observation) -> list[RecoveryStep]:
    """The victim's return is required only if it can be seen: if its name appeared at /hostname before the fault."""
    pod = observation.victim.name
    failure_end = observation.injected + FAILURE_DURATION_S
    polls = [
        (change.at, change.new)
        for change in observation.changes
        if change.key == RESPONDING_PODS_OBSERVATION_KEY and change.new
    ]
    identifiable = any(pod in names for at, names in polls if at <= observation.injected)
    readmitted = next((at for at, names in polls if at > failure_end and pod in names), None)
    return [
        RecoveryStep(
            "recovered",
            readmitted,
            "endpoint-taken-back",
            f"{pod} responds to clients again",
            poller=RESPONDING_PODS_OBSERVATION_KEY if identifiable else "",
            objective="taken-back",
            since=failure_end,
            transient=True,
            timed=False,
        )
    ]


def check_external_clients(record: InjectionRecord) -> list[Check]:
    """Check the ejection for external clients only. In-cluster clients use the Service, which cannot eject a pod."""
    return [check_ejected(name, record) for name in record.samples if name.startswith("app")]


def check_ejected(probe_name: str, record: InjectionRecord) -> Check:
    """Check that at most `failed-percent` of a probe's requests failed after the policy's `taken-out` seconds."""
    limit_s = record.limit("taken-out")
    max_percent = record.limit("failed-percent")
    name = f"{probe_name}-taken-out"
    failure_end = min(record.injection_finished, record.injected + FAILURE_DURATION_S)
    samples = record.sent(probe_name, record.injected + limit_s, failure_end)
    failed = sum(not sample.ok for sample in samples)
    message = (
        f"{failed} of {len(samples)} requests to {probe_name} failed later than {limit_s:g} s after the endpoint "
        "began to fail"
    )
    if len(samples) < MIN_REQUESTS_TO_EVALUATE:
        return checked(name, None, f"{message}: too few to evaluate")
    return checked(name, 100 * failed <= max_percent * len(samples), f"{message}, allowed {max_percent:g} %")


class EndpointFailure(Fault):
    """A Ready endpoint fails its clients.

    One pod of the application refuses connections, does not respond or is slow for 15 s, while its readiness probe
    succeeds. The load balancer, gateway or mesh must stop sending requests to it, and resume afterwards.
    """

    id = "F-28"
    title = "let a Ready endpoint fail its clients"
    variants = {
        "refuses": "connections to the pod are refused",
        "silent": "packets to the pod are dropped, so clients wait until their own timeout",
        "slow": "half of the packets to the pod are dropped and retransmitted, so responses are slow",
    }
    application_variants = tuple(variants)
    requirements = Requirements(
        capabilities={Capability.NODE_EXEC},
        permissions=(Permission("get", "pods", "", APP_NAMESPACE),),
        why_not_applicable=why_not_applicable,
    )
    disruption = FaultDisruption(footprints=with_effect(Effect.NONE))
    timing = Timing(observe_s=(20, 75))
    observers = (Poll(responding_pods_poller), Steps(readmission_steps))
    checks = (OfProbes(check_external_clients),)
    persistence = Persistence(ends_by_itself=lambda context, victim: True)

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        ready = app_pods.ready_pods(context)
        return Victim.from_pods(ready[0], reason=f"one of {len(ready)} Ready pods of {context.app}", variant=variant)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        pod = context.pod(victim.namespace, victim.name)
        pod_ip = pod.status.pod_ip if pod is not None and pod.metadata.uid == victim.uid else ""
        if not pod_ip:
            raise ClusterError(
                f"can't inject the fault: {victim} was deleted or has no IP address; run the experiment again"
            )
        shell(context.cluster, victim.node, filter_script(pod_ip, victim.variant))
        clock.sleep(FAILURE_DURATION_S)
        shell(context.cluster, victim.node, f"nft flush chain {NFT_TABLE} forward")

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """Return the filter's packet counter, which remains readable until the rollback."""
        listing = context.cluster.exec(victim.node, ["nft", "list", "table", *NFT_TABLE.split()]).stdout
        counter = re.search(r"counter met \{\s*packets (\d+)", listing)
        return {f"filtered packets to {victim.name}": int(counter[1]) if counter else 0}

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        return rollback(remove_filter, f"let clients reach {victim.name} again", context.cluster, {"node": victim.node})


def filter_script(pod_ip: str, variant: str) -> str:
    """Return the shell script that filters forwarded TCP packets to a pod. The kubelet's probes are not forwarded."""
    family = "ip6" if ":" in pod_ip else "ip"
    rule = f"{family} daddr {pod_ip} meta l4proto tcp counter name met {NFT_ACTIONS[variant]}"
    return nft_table_script(NFT_TABLE, "  counter met { }\n" + nft_chain("forward", "forward priority -10", [rule]))


def _responding_pods(url: str) -> frozenset[str]:
    """Return the responses of /hostname at the application's address. Raises `RestError` if there is none."""
    hostnames = set()
    try:
        for _ in range(REQUESTS_PER_POLL):
            with urlopen(urljoin(url, "/hostname"), timeout=1.0) as response:
                hostnames.add(response.read(253).decode(errors="replace").strip())
    except (OSError, ValueError) as error:
        if not hostnames:
            raise RestError(
                f"cannot tell which pod served {address(url)}: {error}; "
                "the application must return its pod name at /hostname"
            ) from error
    return frozenset(hostnames)


@rollback_action("remove-packet-filter")
def remove_filter(cluster: Cluster, node: str) -> None:
    if cluster.is_off(node):
        return
    shell(cluster, node, f"command -v nft > /dev/null || exit 0; nft 'add table {NFT_TABLE}; delete table {NFT_TABLE}'")
