"""Tests of the elliptic curve that a probe's TLS handshake offers."""

from __future__ import annotations

import ssl
from pathlib import Path

import pytest

from evenkeel.kube.tls import Tls
from tests.adversarial.secrets.authority import Authority


def handshake(server: ssl.SSLContext, client: ssl.SSLContext) -> None:
    """Run a TLS handshake in memory.

    Raises:
        ssl.SSLError: The client and server have no curve in common.
    """
    to_server, to_client = ssl.MemoryBIO(), ssl.MemoryBIO()
    ends = [client.wrap_bio(to_client, to_server), server.wrap_bio(to_server, to_client, server_side=True)]
    for _ in range(3):
        for end in ends:
            try:
                end.do_handshake()
            except ssl.SSLWantReadError:
                continue


def test_only_the_configured_curve_is_offered(tmp_path: Path) -> None:
    server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    pem_file = tmp_path / "server.pem"
    pem_file.write_bytes(b"".join(Authority().pair("server")))
    server.load_cert_chain(pem_file)
    server.set_ecdh_curve("secp384r1")
    handshake(server, Tls(verify=False).context())
    with pytest.raises(ssl.SSLError, match="NO_SUITABLE_KEY_SHARE"):
        handshake(server, Tls(verify=False, curve="prime256v1").context())
