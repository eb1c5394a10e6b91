"""F-23: an API server gets a certificate of the cluster's own authority that is valid for seconds. When it has expired
no client may open a connection to it: whoever balances must see that, as an audit must have seen it coming."""

from __future__ import annotations

import re

from evenkeel.chaos.aftermath import Aftermath
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import aside, elections
from evenkeel.chaos.faults.control_plane import certificates
from evenkeel.chaos.faults.fault import Evidence, Fault, NoVictimError, Victim
from evenkeel.chaos.faults.static_pods import API_SERVER
from evenkeel.chaos.result import Check, checked
from evenkeel.clusters.cluster import Capability, Cluster, ClusterError
from evenkeel.safety.preflight import Refusal
from evenkeel.safety.undo import Undo, rollback, undoes

CERTIFICATE, KEY = f"{certificates.PKI}/apiserver.crt", f"{certificates.PKI}/apiserver.key"
VALID_S = 25.0  # long enough for an audit to find it before
RENEWED_S = 24 * 3600.0
TRUSTED = "trusted"


class CertificateExpiry(Fault):
    """A certificate expires.

    An API server's serving certificate is valid for seconds only. An audit must find it before it has expired; then the
    balancer must leave that server out, until the certificate is renewed.
    """

    id = "F-23"
    title = "let a certificate expire"
    targets = {"api-server": "the serving certificate of an API server"}
    observe_s = (5, 30)
    needs = {Capability.NODE_EXEC}
    proof_within_s = 60.0
    warned_by = ("SYS-17",)

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        addresses = {n.name: n.address for n in context.cluster.nodes()}
        pods = [p for p in context.cluster_state().component(API_SERVER) if p.ready and p.spec.node_name in addresses]
        if not pods:
            raise NoVictimError(f"no Ready pod of {API_SERVER} in kube-system on a node that can be reached")
        pod = max(pods, key=lambda p: p.name)
        address = addresses[pod.spec.node_name]
        why = f"serving on {address}"
        return Victim("Certificate", pod.name, pod.namespace, pod.spec.node_name, why=why, mark=address)

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        return elections.no_successor(context, API_SERVER, victim.node)

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        text = f"renew the serving certificate of {victim.name}"
        return rollback(renew, text, context.cluster, {"node": victim.node})

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """What a client on the node itself says, which goes through no balancer."""
        url = f"https://{victim.mark}:6443"
        done = context.cluster.exec(victim.node, ["kubectl", f"--server={url}", "get", "--raw=/version"])
        said = re.search(r"x509: [a-z ]+", done.stderr)
        if done.returncode and said is None:
            raise ClusterError(f"{victim.name} can't be asked: {done.stderr.strip()[-200:]}")
        return {f"certificate of {victim.name}": said[0].strip() if said else TRUSTED}

    def proven(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        return set(before.values()) == {TRUSTED} and all("expired" in str(said) for said in after.values())

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        cluster, node = context.cluster, victim.node
        old = certificates.read(cluster, node, CERTIFICATE)
        authority = certificates.read(cluster, node, f"{certificates.PKI}/ca.crt")
        key = aside.shell(cluster, node, f"cat {certificates.PKI}/ca.key").encode()
        aside.replace(cluster, node, CERTIFICATE, certificates.shortened(old, authority, key, VALID_S).decode())
        aside.keep(cluster, node, KEY)  # kubeadm makes another one when it renews the certificate

    def examine(self, context: ExperimentContext, victim: Victim, aftermath: Aftermath) -> list[Check]:
        """The certificate that is served now is another one, and clients trust it."""
        served = self.evidence(context, victim).values()
        left_s = certificates.left_s(certificates.read(context.cluster, victim.node, CERTIFICATE))
        said = f"{victim.name} is {', '.join(served)}, its certificate valid for {left_s / 86400:.0f} days more"
        return [checked("renewed", set(served) == {TRUSTED} and left_s > RENEWED_S, said)]


@undoes
def renew(cluster: Cluster, node: str) -> None:
    """Renew the certificate by kubeadm; where that fails, the one from before. The API server loads it by itself."""
    if cluster.is_gone(node) or not aside.is_replaced(cluster, node, CERTIFICATE):
        return
    try:
        certificates.renew(cluster, node, "apiserver")
        renewed = certificates.left_s(certificates.read(cluster, node, CERTIFICATE)) >= RENEWED_S
    except ClusterError:
        renewed = False
    end = aside.drop if renewed else aside.put_back
    for path in (KEY, CERTIFICATE):  # the certificate last: while it is kept, all this is done again
        end(cluster, node, path)
