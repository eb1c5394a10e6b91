"""F-32: a drill: what everybody must do once a year. Nothing is worse after it, so there is nothing to take back."""

from __future__ import annotations

import time

from cryptography import x509

from evenkeel.chaos.aftermath import Aftermath
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.aside import shell
from evenkeel.chaos.faults.control_plane import certificates
from evenkeel.chaos.faults.etcd import members
from evenkeel.chaos.faults.fault import Evidence, Fault, NoVictimError, Victim
from evenkeel.chaos.faults.workers import await_well
from evenkeel.chaos.result import Check, checked
from evenkeel.clusters.cluster import Capability, Cluster, ClusterError
from evenkeel.safety.preflight import Refusal, quorum
from evenkeel.timing.waiting import attempts, together

# In this order: who only asks first; then the API server, which says goodbye to its clients before it ends, and etcd
# behind it while nobody asks it.
COMPONENTS = ("kube-scheduler", "kube-controller-manager", "kube-apiserver", "etcd")
GRACE_S = 30.0  # what a kubelet gives a static pod to end in
READY_WITHIN_S = 330.0  # a container restarted often lately waits up to five minutes for its next start
SETTLED_S = 4.0  # longer than a kubelet takes to say that a container has ended


class CertificateRenewal(Fault):
    """The control plane's certificates are renewed.

    kubeadm renews them on one control-plane node after the other, and the static pods are restarted to load them.
    Nobody may notice.
    """

    id = "F-32"
    title = "renew the control plane's certificates"
    targets = {"all": "every control-plane node, one after the other"}
    observe_s = (3, 30)
    healthy_within_s = 300
    needs = {Capability.NODE_EXEC}
    watches_leaders = True
    asks_to_end = True

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        nodes = members.masters(context.cluster)
        if len(nodes) < 2:
            raise NoVictimError(f"{len(nodes)} control-plane node(s): with fewer than two nobody serves meanwhile")
        return Victim("Certificates", ",".join(nodes), node=",".join(nodes), why="one node after the other")

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        cluster_state = context.cluster_state()
        return [refusal for node in victim.nodes for refusal in quorum(cluster_state, [node])][:1]

    def restarts(self, victim: Victim) -> set[str]:
        return {f"{component}-{node}" for node in victim.nodes for component in COMPONENTS}

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """Serial number and end of each certificate below the nodes' pki, the authorities' left out."""
        found = together(lambda node: _serials(context.cluster, node), victim.nodes)
        return {f"{name} of {node}": one for node, serials in found.items() for name, one in serials.items()}

    def proven(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """Every single one must be another, and none may end sooner."""
        return super().proven(victim, before, after) and all(_end(after[one]) >= _end(before[one]) for one in before)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        for node in victim.nodes:
            certificates.renew(context.cluster, node)
            for component in COMPONENTS:
                _restart(context.cluster, node, component)
            _await_ready(context, node)

    def examine(self, context: ExperimentContext, victim: Victim, aftermath: Aftermath) -> list[Check]:
        """No certificate that is left has expired."""
        first = min(_end(one) for one in self.evidence(context, victim).values())
        return [checked("renewed", first > time.strftime("%Y-%m-%d"), f"the first certificate ends {first}")]


def _serials(cluster: Cluster, node: str) -> dict[str, str]:
    names = shell(cluster, node, f"cd {certificates.PKI} && ls *.crt etcd/*.crt | grep -v ca.crt").split()
    found = x509.load_pem_x509_certificates(
        shell(cluster, node, f"cd {certificates.PKI} && cat {' '.join(names)}").encode()
    )
    if len(found) != len(names):
        raise ClusterError(f"node {node}: {len(names)} files below {certificates.PKI} hold {len(found)} certificates")
    return {
        name.removesuffix(".crt"): f"{one.serial_number:x} until {one.not_valid_after_utc:%Y-%m-%d %H:%M:%S}"
        for name, one in zip(names, found, strict=True)
    }


def _end(certificate: str) -> str:
    return certificate.partition(" until ")[2]


def _restart(cluster: Cluster, node: str, component: str) -> None:
    """End a process as its kubelet would, which starts another: asked to, and killed when its grace is over. An API
    server waits a whole minute for the watches that are open, unless it was told to close them."""
    old = members.process(cluster, node, component)
    cluster.kill(node, component, "TERM")
    for _ in attempts(GRACE_S, every_s=0.1):
        if members.process(cluster, node, component) != old or old == members.NOBODY:
            return
    cluster.kill(node, component)


def _await_ready(context: ExperimentContext, node: str) -> None:
    """The next node's turn comes when this one's is over. Raises `ClusterError`."""

    def troubles() -> list[str]:
        running = all(members.process(context.cluster, node, c) != members.NOBODY for c in COMPONENTS)
        return context.troubles() if running else [f"not every component runs on {node}"]

    await_well(troubles, READY_WITHIN_S, SETTLED_S, f"the certificates of {node} were renewed")
