"""How to speak TLS to a server, in a form that another process can be given."""

from __future__ import annotations

import ssl

import msgspec


class Tls(msgspec.Struct, frozen=True, kw_only=True):
    """Files are read once, when somebody begins to use them."""

    ca_file: str | None = None
    ca_data: str | None = None  # PEM text, instead of a file
    cert_file: str | None = None  # perhaps with the key in it
    key_file: str | None = None
    server_name: str | None = None
    verify: bool = True
    curve: str = ""  # of the key exchange, as OpenSSL calls it; empty: what this machine prefers

    def context(self) -> ssl.SSLContext:
        """A client's. Raises `OSError` or `ssl.SSLError` when a file can't be used."""
        context = ssl.create_default_context(cafile=self.ca_file, cadata=self.ca_data)
        # Verify as Go does, on every Python: older clusters' certificates have no key identifiers, which Python 3.13
        # began to require, and the trusted authority may be an intermediate one.
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
        if not self.verify:
            context.check_hostname = False
            context.verify_mode = ssl.CERT_NONE
        if self.curve:
            context.set_ecdh_curve(self.curve)
        if self.cert_file:
            context.load_cert_chain(self.cert_file, self.key_file)
        return context
