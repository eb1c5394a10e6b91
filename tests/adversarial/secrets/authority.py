"""A certificate authority for tests, and an HTTPS server that requires its client certificates."""

from __future__ import annotations

import json
import ssl
from base64 import b64encode
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from ipaddress import IPv4Address
from pathlib import Path
from threading import Thread
from typing import Any

import yaml
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID


class Authority:
    """A self-signed certificate authority that issues any certificate."""

    def __init__(self) -> None:
        self._key = ec.generate_private_key(ec.SECP256R1())
        self._name = _x509_name("authority")
        self.certificate = self._sign(self._name, self._key, authority=True)

    def pair(self, name: str, valid_s: float = 3600) -> tuple[bytes, bytes]:
        """Return a PEM certificate for `name`, valid for 127.0.0.1, and its PEM private key."""
        key = ec.generate_private_key(ec.SECP256R1())
        no_encryption = serialization.NoEncryption()
        key_pem = key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, no_encryption)
        return self._sign(_x509_name(name), key, valid_s), key_pem

    def _sign(
        self, subject: x509.Name, key: ec.EllipticCurvePrivateKey, valid_s: float = 3600, *, authority: bool = False
    ) -> bytes:
        now = datetime.now(UTC)
        builder = (
            x509.CertificateBuilder()
            .subject_name(subject)
            .issuer_name(self._name)
            .public_key(key.public_key())
            .serial_number(x509.random_serial_number())
            .not_valid_before(now - timedelta(hours=1))
            .not_valid_after(now + timedelta(seconds=valid_s))
            .add_extension(x509.BasicConstraints(ca=authority, path_length=None), critical=True)
            .add_extension(x509.SubjectAlternativeName([x509.IPAddress(IPv4Address("127.0.0.1"))]), critical=False)
        )
        return builder.sign(self._key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)


def _x509_name(name: str) -> x509.Name:
    return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])


@contextmanager
def serving(
    authority: Authority, folder: Path, public: dict[str, str] | None = None
) -> Iterator[tuple[str, list[str]]]:
    """Yield the server's URL and the common names of its clients so far.

    With `public`, the server returns that JSON and requires no client certificate.
    """
    client_names: list[str] = []

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_GET(self) -> None:
            certificate: Any = self.connection.getpeercert()  # type: ignore[attr-defined]
            client_names.append(certificate["subject"][0][0][1] if certificate else "")
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            body = json.dumps(public or {}).encode()
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_POST = do_GET  # noqa: N815

        def log_message(self, *_: Any) -> None:
            pass

    certificate, key = authority.pair("server")
    (folder / "server.pem").write_bytes(certificate + key)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "server.pem")
    context.load_verify_locations(cadata=authority.certificate.decode())
    context.verify_mode = ssl.CERT_NONE if public else ssl.CERT_REQUIRED
    (folder / "server.pem").unlink()
    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
    yield f"https://127.0.0.1:{server.server_port}", client_names
    server.shutdown()
    server.server_close()


def kubeconfig(file: Path, address: str, authority: Authority, user: dict[str, Any]) -> Path:
    """Write a kubeconfig with one context and return its path."""
    server = {"server": address, "certificate-authority-data": b64encode(authority.certificate).decode()}
    content = {
        "current-context": "here",
        "contexts": [{"name": "here", "context": {"cluster": "c", "user": "u"}}],
        "clusters": [{"name": "c", "cluster": server}],
        "users": [{"name": "u", "user": user}],
    }
    file.write_text(yaml.safe_dump(content))
    return file
