"""TLS client settings that can be serialized and passed to another process."""

from __future__ import annotations

import ssl

import msgspec


class Tls(msgspec.Struct, frozen=True, kw_only=True):
    """The TLS settings of a client. The files are read when a context is created."""

    ca_file: str | None = None
    ca_data: str | None = None  # PEM text, instead of a file
    cert_file: str | None = None  # may also contain the key
    key_file: str | None = None
    server_name: str | None = None
    verify: bool = True
    curve: str = ""  # OpenSSL's name of the key exchange curve; empty for the default

    def context(self) -> ssl.SSLContext:
        """Return a client-side SSL context with these settings.

        Raises:
            OSError: A file is missing or invalid (`ssl.SSLError` is a subclass).
        """
        context = ssl.create_default_context(cafile=self.ca_file, cadata=self.ca_data)
        # Verify as Go does: older clusters' certificates have no key identifiers, which Python requires by default,
        # and the trusted authority may be an intermediate one.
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
