"""F-32: a drill of the yearly certificate renewal. It leaves nothing to roll back."""

from __future__ import annotations

import time

from cryptography import x509

from evenkeel.base.timing.waiting import attempts, run_concurrently
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import components, node_failures
from evenkeel.chaos.faults.control_plane import certificates
from evenkeel.chaos.faults.disruption import FaultDisruption
from evenkeel.chaos.faults.etcd import members
from evenkeel.chaos.faults.etcd.etcd import ABSENT_EVIDENCE
from evenkeel.chaos.faults.fault import Evidence, Fault, Timing, all_changed
from evenkeel.chaos.faults.fault_checks import AfterRollback, NoOtherRestarts, SingleLeader
from evenkeel.chaos.faults.node_files import shell
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.result import Check, checked
from evenkeel.chaos.safety.etcd_quorum import require_etcd_quorum
from evenkeel.chaos.safety.preflight import Refusal
from evenkeel.kube.clusters.cluster import Capability, Cluster, ClusterError

# The API server's clients restart first, and then the API server itself. etcd restarts last, while it has no client.
RESTART_ORDER = ("kube-scheduler", "kube-controller-manager", "kube-apiserver", "etcd")
TERMINATION_GRACE_PERIOD_S = 30.0  # the default termination grace period of a pod
READY_TIMEOUT_S = 330.0  # the restart back-off of a container is up to five minutes
STATUS_REPORT_DELAY_S = 4.0  # longer than a kubelet takes to report a terminated container


def require_quorum_without_each_node(context: ExperimentContext, victim: Victim) -> list[Refusal]:
    cluster_state = context.cluster_state()
    return [refusal for node in victim.nodes for refusal in require_etcd_quorum(cluster_state, [node])][:1]


def restarted_pods(victim: Victim) -> set[str]:
    return {f"{component}-{node}" for node in victim.nodes for component in RESTART_ORDER}


def serial_numbers(context: ExperimentContext, victim: Victim) -> Evidence:
    by_node = run_concurrently(lambda node: _read_serials(context.cluster, node), victim.nodes)
    return {f"{name} of {node}": serial for node, serials in by_node.items() for name, serial in serials.items()}


def check_none_expired(context: ExperimentContext, victim: Victim) -> list[Check]:
    earliest = min(_expiry(serial) for serial in serial_numbers(context, victim).values())
    return [checked("renewed", earliest > time.strftime("%Y-%m-%d"), f"the first certificate expires on {earliest}")]


class CertificateRenewal(Fault):
    """The control plane's certificates are renewed.

    kubeadm renews them on one control-plane node after another, and the static pods are restarted to load them. Clients
    must not be affected.
    """

    id = "F-32"
    title = "renew the control plane's certificates"
    variants = {"all": "every control-plane node, one after the other"}
    control_plane_variants = tuple(variants)
    requirements = Requirements(components=(components.api_server_pods,), capabilities={Capability.NODE_EXEC})
    disruption = FaultDisruption(safeguards=(require_quorum_without_each_node,))
    timing = Timing(observe_s=(3, 30), healthy_within_s=300)
    checks = (SingleLeader(graceful_shutdown=True), NoOtherRestarts(restarted_pods), AfterRollback(check_none_expired))

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        nodes = members.running_control_planes(context.cluster)
        if len(nodes) < 2:
            raise NoVictimError(
                f"{len(nodes)} control-plane node(s) found, but renewing certificates needs "
                "at least two to keep the API available: skip this fault on this cluster"
            )
        return Victim("Certificates", ",".join(nodes), nodes=tuple(nodes), reason="one node after the other")

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        for node in victim.nodes:
            certificates.renew(context.cluster, node)
            for component in RESTART_ORDER:
                _restart(context.cluster, node, component)
            _wait_until_ready(context, node)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return serial_numbers(context, victim)

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        return all_changed(before, after) and all(_expiry(after[name]) >= _expiry(before[name]) for name in before)


def _read_serials(cluster: Cluster, node: str) -> dict[str, str]:
    """Return "SERIAL until DATE TIME" for each certificate of a node except the CAs, by file name without `.crt`."""
    names = shell(cluster, node, f"cd {certificates.PKI_DIRECTORY} && ls *.crt etcd/*.crt | grep -v ca.crt").split()
    pem = shell(cluster, node, f"cd {certificates.PKI_DIRECTORY} && cat {' '.join(names)}")
    loaded = x509.load_pem_x509_certificates(pem.encode())
    if len(loaded) != len(names):
        raise ClusterError(
            f"node {node}: {len(names)} files in {certificates.PKI_DIRECTORY} hold {len(loaded)} certificates; "
            "this fault needs one certificate in each file: skip it on this cluster"
        )
    return {
        name.removesuffix(".crt"): f"{cert.serial_number:x} until {cert.not_valid_after_utc:%Y-%m-%d %H:%M:%S}"
        for name, cert in zip(names, loaded, strict=True)
    }


def _expiry(serial: str) -> str:
    return serial.partition(" until ")[2]


def _restart(cluster: Cluster, node: str, component: str) -> None:
    """Terminate a process as the kubelet would: SIGTERM, then SIGKILL after the grace period.

    An API server waits a minute for open watches unless it is configured to close them.
    """
    old_pid = members.pid(cluster, node, component)
    cluster.kill(node, component, "TERM")
    for _ in attempts(TERMINATION_GRACE_PERIOD_S, every_s=0.1):
        if members.pid(cluster, node, component) != old_pid or old_pid == ABSENT_EVIDENCE:
            return
    cluster.kill(node, component)


def _wait_until_ready(context: ExperimentContext, node: str) -> None:
    def find_problems() -> list[str]:
        running = all(members.pid(context.cluster, node, component) != ABSENT_EVIDENCE for component in RESTART_ORDER)
        return context.health_problems() if running else [f"not every component runs on {node}"]

    node_failures.wait_until_healthy(
        find_problems, READY_TIMEOUT_S, STATUS_REPORT_DELAY_S, f"the certificates of {node} were renewed"
    )
