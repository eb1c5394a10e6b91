"""A request that a prober repeats."""

from __future__ import annotations

from typing import Any
from urllib.parse import urlsplit

import msgspec

from evenkeel.base.confidentiality.redact import HIDDEN, address
from evenkeel.kube.tls import Tls

ON_PORT = " on port "  # in the description of a request
TIMEOUT_S = 1.0  # Kubernetes' own objective for mutating calls
REFERENCE = "reference"  # a kind of probe that no fault affects; if it fails, the measuring machine is at fault
LONG_TIMEOUT = "long-timeout"  # a kind of probe that repeats another one, to find out whether it hangs
OBSERVED_ONLY_KINDS = (REFERENCE, "prometheus", LONG_TIMEOUT)  # kinds of probes without a recovery objective


class Probe(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """One URL that is probed on a fixed schedule.

    `tcp://host:port` only connects, unless there is a body to send or a text to expect. `grpc://host:port/service`
    (with TLS: `grpcs`) is a gRPC health check.
    """

    name: str
    url: str
    kind: str = "http"  # "api-read", "api-write", "app", "prometheus", REFERENCE
    method: str = "GET"
    headers: dict[str, str] = {}
    tls: Tls = Tls()  # by default the machine's trust store, and no client certificate
    api: bool = False  # the URL is on the API server, and is reached with `Config.api`
    identity: tuple[tuple[str, str], ...] = ()  # headers that may repeat; the prober takes them from `Config.api`
    body: str = ""
    # `{seq}` in the body becomes the request's number, so that every write has a key of its own
    substitute_seq: bool = msgspec.field(default=True, name="numbered")
    reuse: bool = False  # False: a new connection for every request
    # The probe is one browser session, which returns the cookies that it is given, unless `headers` has a Cookie.
    # Only the in-cluster prober does this, and only for HTTP; the outside prober ignores the field.
    cookies: bool = False
    interval_s: float = 0.05
    timeout_s: float = TIMEOUT_S  # a later response is a failure
    good_status: tuple[int, int] = (200, 299)
    expect: str = ""  # a successful response's body contains this text
    application: str = ""  # the workload that responds, such as StatefulSet shop/db; empty: the fault's victim
    service: str = ""  # NAMESPACE/NAME of the Service that leads there, if known
    probe: str = ""  # what is sent, for reports: "GET /healthz (readiness path)"
    functional: bool = False  # a real request that the user defined, as opposed to a check of reachability
    # It has a text to expect, so a login page would not pass for its response. `public` keeps this, unlike `expect`.
    rules_out_login: bool = False
    outside: bool = False  # it is sent from this machine, and not from a probe pod
    from_profile: bool = False  # the policy defines it, so it must be sent, and its request may hold secrets
    service_proxy: bool = False  # it passes through the API server, so it also fails when that does
    # The port number, if it is not the Service's main port. A failure there counts against the service, but a success
    # is not enough to call the service tested.
    further_port: int = 0
    example: dict[str, Any] = {}  # an entry of the policy's `probes` for the same port, without secrets

    @property
    def is_real(self) -> bool:
        """Return whether the request asks the application for real work, unlike a connect or a health check.

        `Sent.is_served` decides from the responses whether the application did that work.
        """
        # A default HTTP request to the main port is real too, unless it is a health check. The description `probe` then
        # differs from `request` by a suffix such as "(readiness path)".
        return self.functional or (self.protocol == "http" and self.probe == self.request and not self.further_port)

    @property
    def protocol(self) -> str:
        scheme = urlsplit(self.url).scheme
        return {"https": "http", "grpcs": "grpc"}.get(scheme, scheme)

    @property
    def path(self) -> str:
        return urlsplit(self.url).path or "/"

    @property
    def request(self) -> str:
        match self.protocol:
            case "tcp":
                return "TCP request" if self.body else "TCP connect"
            case "grpc":
                return "gRPC health check" if self.path == "/" else f"gRPC health check of {self.path[1:]}"
            case "dns":
                return "DNS lookup"
        return f"{self.method} {self.path}" + (f"{ON_PORT}{self.further_port}" if self.further_port else "")

    @property
    def public(self) -> Probe:
        """Return a copy that is safe to write to disk.

        It has no headers or bodies, and its URL has no user, password or query, because any of them may be a secret.
        """
        return msgspec.structs.replace(
            self,
            probe=self.probe or self.request,
            url=address(self.url),
            headers={},
            identity=(),
            tls=Tls(),
            body=self.body and HIDDEN,  # a placeholder, so that a TCP request can still be told from a plain connect
            expect="",
        )
