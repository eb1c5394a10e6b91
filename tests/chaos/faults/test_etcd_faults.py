"""The evidence that verifies each fault of etcd and the control plane, and the evidence that does not."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

from evenkeel.chaos.faults import static_pods
from evenkeel.chaos.faults.control_plane import certificates
from evenkeel.chaos.faults.control_plane.certificate_expiry import CertificateExpiry
from evenkeel.chaos.faults.control_plane.certificate_renewal import CertificateRenewal
from evenkeel.chaos.faults.control_plane.control_plane_loss import ControlPlaneLoss
from evenkeel.chaos.faults.etcd import members
from evenkeel.chaos.faults.etcd.etcd_full import EtcdFull
from evenkeel.chaos.faults.etcd.etcd_member_kill import EtcdMemberKill
from evenkeel.chaos.faults.etcd.etcd_member_loss import EtcdMemberLoss
from evenkeel.chaos.faults.etcd.etcd_quorum_loss import EtcdQuorumLoss
from evenkeel.chaos.faults.etcd.etcd_restore import EtcdRestore
from evenkeel.chaos.history.observer import Change
from evenkeel.kube.clusters.cluster import ClusterError
from tests.chaos.faults.observations import CONTROL_PLANE_NODE, observation_of

PROCESS = "etcd's process on master-1"
MEMBER = "member id of etcd on master-2"
DATA = "data of etcd on master-2"


def kill_evidence(pid: str, leader: str, term: int) -> dict[str, Any]:
    return {PROCESS: pid, "etcd leader": leader, "etcd term": term}


@pytest.mark.parametrize(
    ("after", "proven"),
    [
        (kill_evidence("none", "master-2", 5), True),
        (kill_evidence("77", "master-1", 6), True),  # restarted, and elected once more
        (kill_evidence("12", "master-2", 5), False),  # an election alone does not verify a kill
        (kill_evidence("none", "none", 5), False),  # no leader yet
        (kill_evidence("none", "master-1", 4), False),  # a stale status from before the kill
    ],
)
def test_a_killed_leader_is_verified_by_its_process_and_a_later_term(after: dict[str, Any], proven: bool) -> None:
    assert EtcdMemberKill().verify(CONTROL_PLANE_NODE, kill_evidence("12", "master-1", 4), after) is proven


def test_a_killed_follower_is_verified_by_its_process_alone() -> None:
    assert EtcdMemberKill().verify(
        CONTROL_PLANE_NODE, kill_evidence("12", "master-2", 4), kill_evidence("none", "master-2", 4)
    )


@pytest.mark.parametrize(
    ("after", "proven"),
    [
        ({MEMBER: "none", DATA: "none"}, True),
        ({MEMBER: "none", DATA: "7"}, False),
        ({MEMBER: "ab", DATA: "none"}, False),
    ],
)
def test_a_lost_member_is_verified_by_its_id_and_its_data(after: dict[str, str], proven: bool) -> None:
    assert EtcdMemberLoss().verify(CONTROL_PLANE_NODE, {MEMBER: "ab", DATA: "7"}, after) is proven


def test_a_lost_control_plane_is_verified_by_power_member_and_node() -> None:
    before = {"boot id": "1-2", "member id": "ab", "UID": "u"}
    assert ControlPlaneLoss().verify(CONTROL_PLANE_NODE, before, {"boot id": "off", "member id": "none", "UID": "none"})
    assert not ControlPlaneLoss().verify(
        CONTROL_PLANE_NODE, before, {"boot id": "off", "member id": "ab", "UID": "none"}
    )


def test_quorum_loss_is_verified_by_no_leader_and_both_processes_gone() -> None:
    before = {"etcd leader": "master-1", "etcd's process on master-1": "8", "etcd's process on master-2": "9"}
    gone = dict.fromkeys(before, members.ABSENT_EVIDENCE)
    assert EtcdQuorumLoss().verify(CONTROL_PLANE_NODE, before, gone)
    assert not EtcdQuorumLoss().verify(CONTROL_PLANE_NODE, before, {**gone, "etcd leader": "master-3"})
    assert not EtcdQuorumLoss().verify(CONTROL_PLANE_NODE, before, {**gone, "etcd's process on master-2": "31"})
    assert not EtcdQuorumLoss().verify(CONTROL_PLANE_NODE, gone, gone)  # it was lost before


def test_restore_is_verified_only_when_every_member_lost_its_data() -> None:
    before = {"data of etcd on master-1": "5", "data of etcd on master-2": "6"}
    assert EtcdRestore().verify(CONTROL_PLANE_NODE, before, dict.fromkeys(before, members.ABSENT_EVIDENCE))
    assert not EtcdRestore().verify(
        CONTROL_PLANE_NODE, before, {**before, "data of etcd on master-1": members.ABSENT_EVIDENCE}
    )


@pytest.mark.parametrize(
    ("before", "after", "proven"),
    [
        ("none", "NOSPACE of master-2", True),
        ("none", "CORRUPT of master-2", False),
        ("none", "none", False),
        ("NOSPACE of master-1", "NOSPACE of master-1, NOSPACE of master-2", False),  # it was full already
    ],
)
def test_a_full_etcd_is_verified_by_an_alarm_that_was_not_there(before: str, after: str, proven: bool) -> None:
    assert EtcdFull().verify(CONTROL_PLANE_NODE, {"etcd alarms": before}, {"etcd alarms": after}) is proven


def test_certificate_expiry_is_verified_by_the_tls_error_of_a_client() -> None:
    before = {"certificate of kube-apiserver-master-1": "trusted"}
    fault = CertificateExpiry()
    assert fault.verify(
        CONTROL_PLANE_NODE, before, {"certificate of kube-apiserver-master-1": "x509: certificate has expired or is"}
    )
    assert not fault.verify(
        CONTROL_PLANE_NODE, before, {"certificate of kube-apiserver-master-1": "x509: certificate signed by unknown"}
    )
    assert not fault.verify(CONTROL_PLANE_NODE, before, before)


def test_renewal_is_verified_only_when_every_certificate_is_newer() -> None:
    before = {"a of master-1": "1 until 2027-01-01 00:00:00", "b of master-1": "2 until 2027-01-01 00:00:00"}
    new = {"a of master-1": "3 until 2027-01-02 00:00:00", "b of master-1": "4 until 2027-01-02 00:00:00"}
    partly_renewed = {**new, "b of master-1": "2 until 2027-01-01 00:00:00"}
    sooner = {**new, "b of master-1": "4 until 2026-01-02 00:00:00"}
    fault = CertificateRenewal()
    assert fault.verify(CONTROL_PLANE_NODE, before, new)
    assert not fault.verify(CONTROL_PLANE_NODE, before, partly_renewed)
    assert not fault.verify(CONTROL_PLANE_NODE, before, sooner)


@pytest.mark.parametrize("fault", [EtcdQuorumLoss(), EtcdFull(), EtcdRestore()], ids=lambda f: f.id)
def test_faults_that_stop_api_writes_declare_a_total_loss(fault: EtcdQuorumLoss | EtcdFull | EtcdRestore) -> None:
    assert fault.disruption.total_loss
    assert "api-write" in fault.disruption.stopped_probes


def leader_change(at: float, old: tuple[int, int], new: tuple[int, int]) -> Change:
    return Change(at=at, key=members.LEADER_OBSERVATION_KEY, old=members.LeaderTerm(*old), new=members.LeaderTerm(*new))


@pytest.mark.parametrize("elected", [3, 2], ids=["another", "the one that was killed, back already"])
def test_election_time_is_when_a_later_term_has_a_leader(elected: int) -> None:
    changes = [
        leader_change(9.0, (1, 6), (2, 7)),
        leader_change(10.5, (2, 7), (0, 8)),
        leader_change(11.0, (0, 8), (elected, 8)),
    ]
    assert members.election_time(observation_of(changes, 10.0)) == 11.0


def test_leader_missing_briefly_in_the_same_term_is_not_an_election() -> None:
    assert (
        members.election_time(
            observation_of([leader_change(10.5, (2, 7), (0, 7)), leader_change(11.0, (0, 7), (2, 7))], 10.0)
        )
        is None
    )


MANIFEST = """\
spec:
  containers:
  - command:
    - etcd
    - --initial-cluster=master-1=https://198.18.0.11:2380
    - --initial-cluster-state=new
    image: registry.k8s.io/etcd:3.6
"""


def test_a_flag_of_a_static_pod_is_changed_or_added_and_nothing_else() -> None:
    joined = static_pods.with_flag(MANIFEST, "initial-cluster-state", "existing")
    assert joined == MANIFEST.replace("=new", "=existing")
    limited = static_pods.with_flag(MANIFEST, "quota-backend-bytes", "9")
    assert limited == MANIFEST.replace("    - etcd\n", "    - etcd\n    - --quota-backend-bytes=9\n")


def test_a_manifest_in_another_form_is_refused() -> None:
    with pytest.raises(ClusterError, match="as kubeadm writes it"):
        static_pods.with_flag("spec: {}", "quota-backend-bytes", "9")


def test_a_shortened_certificate_differs_in_its_time_only() -> None:
    key = ec.generate_private_key(ec.SECP256R1())
    now = datetime.now(UTC)
    subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "kube-apiserver")])
    old = (
        x509.CertificateBuilder()
        .subject_name(subject)
        .issuer_name(subject)
        .public_key(key.public_key())
        .serial_number(7)
        .not_valid_before(now)
        .not_valid_after(now + timedelta(days=365))
        .add_extension(x509.SubjectAlternativeName([x509.DNSName("kubernetes")]), critical=False)
        .sign(key, hashes.SHA256())
    )
    pem = key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    new = x509.load_pem_x509_certificate(certificates.reissue(old, old, pem, 20.0))
    assert 15 < certificates.remaining_s(new) <= 20
    assert (new.subject, new.public_key(), list(new.extensions)) == (
        old.subject,
        old.public_key(),
        list(old.extensions),
    )
    assert new.serial_number != old.serial_number
    new.verify_directly_issued_by(old)
