"""Reads, reissues and renews the certificates of control-plane nodes, and creates self-signed ones."""

from __future__ import annotations

import shlex
from datetime import UTC, datetime, timedelta

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.x509.oid import NameOID

from evenkeel.chaos.faults.node_files import shell
from evenkeel.kube.clusters.cluster import Cluster, ClusterError

PKI_DIRECTORY = "/etc/kubernetes/pki"
DAY = timedelta(days=1)


def read(cluster: Cluster, node: str, path: str) -> x509.Certificate:
    text = shell(cluster, node, f"cat {shlex.quote(path)}")
    try:
        return x509.load_pem_x509_certificate(text.encode())
    except ValueError as error:
        raise ClusterError(f"node {node}: {path} holds no certificate: {error}; check that file on the node") from error


def remaining_s(certificate: x509.Certificate) -> float:
    return (certificate.not_valid_after_utc - datetime.now(UTC)).total_seconds()


def reissue(original: x509.Certificate, authority: x509.Certificate, authority_key: bytes, validity_s: float) -> bytes:
    """Return a PEM certificate with the key and names of `original` that expires in `validity_s` seconds.

    Raises:
        ClusterError: `authority_key`, which is in PEM format, is neither an RSA nor an ECDSA key.
    """
    key = serialization.load_pem_private_key(authority_key, password=None)
    if not isinstance(key, ec.EllipticCurvePrivateKey | rsa.RSAPrivateKey):
        raise ClusterError(
            f"can't sign with the certificate authority's {type(key).__name__}: "
            "it must be an RSA or ECDSA key; skip this fault on this cluster"
        )
    builder = _builder(original.subject, authority.subject, timedelta(seconds=validity_s))
    builder = builder.public_key(original.public_key())
    for extension in original.extensions:
        builder = builder.add_extension(extension.value, extension.critical)
    return builder.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)


def self_signed(host: str) -> tuple[bytes, bytes]:
    """Return a self-signed certificate for a host name, valid for one day, and its private key, both in PEM format."""
    key = ec.generate_private_key(ec.SECP256R1())
    subject = x509.Name([x509.NameAttribute(NameOID.ORGANIZATION_NAME, "evenkeel")])
    certificate = (
        _builder(subject, subject, DAY)
        .public_key(key.public_key())
        .add_extension(x509.SubjectAlternativeName([x509.DNSName(host)]), critical=False)
        .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
        .sign(key, hashes.SHA256())
    )
    key_pem = key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
    return certificate.public_bytes(serialization.Encoding.PEM), key_pem


def _builder(subject: x509.Name, issuer: x509.Name, validity: timedelta) -> x509.CertificateBuilder:
    """Start a certificate that has been valid since yesterday, which tolerates clock skew."""
    now = datetime.now(UTC)
    return (
        x509.CertificateBuilder()
        .subject_name(subject)
        .issuer_name(issuer)
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - DAY)
        .not_valid_after(now + validity)
    )


def renew(cluster: Cluster, node: str, name: str = "all") -> None:
    """Renew a certificate of a node, by default all of them, with `kubeadm certs renew`.

    Source: Kubernetes documentation, "Certificate Management with kubeadm".
    """
    shell(cluster, node, f"kubeadm certs renew {name}", timeout_s=60.0)
