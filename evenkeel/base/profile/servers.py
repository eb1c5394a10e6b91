"""The policy's settings for servers outside the Kubernetes API, and for their secrets."""

from __future__ import annotations

import os
from collections.abc import Mapping
from pathlib import Path
from typing import Annotated, Literal, Self
from urllib.parse import urlsplit

from msgspec import Meta
from msgspec.structs import replace

from evenkeel.base.confidentiality import redact
from evenkeel.base.profile.section import Section


class Secret(Section, frozen=True):
    """Where a secret is read from: an environment variable or a file."""

    env: str = ""
    file: str = ""

    def __post_init__(self) -> None:
        if bool(self.env) == bool(self.file):
            raise ValueError("give either env or file as the source of the secret")

    def read(self) -> str:
        """Return the secret without surrounding white space.

        Raises:
            ValueError: The variable or file is missing, unreadable or empty.
        """
        try:
            value = os.environ.get(self.env, "") if self.env else Path(self.file).expanduser().read_text()
        except OSError as error:
            raise ValueError(f"can't read the secret from {self.file}: {error.strerror}") from error
        if not value.strip():
            raise ValueError(
                f"the secret's environment variable ${self.env} is not set"
                if self.env
                else f"the secret's file {self.file} is empty"
            )
        return value.strip()


class Server(Section, frozen=True):
    """How to connect to a server that has its own TLS settings and credentials."""

    url: str = ""
    """A URL, or a path on the API server: /api/v1/namespaces/NAMESPACE/services/NAME:PORT/proxy."""
    ca_file: str = ""
    """The only certificate authority to trust. By default those of this machine, or $SSL_CERT_FILE."""
    cert_file: str = ""
    """A client certificate."""
    key_file: str = ""
    """The client certificate's private key, unless `cert_file` contains it."""
    insecure_skip_verify: bool = False
    headers: Mapping[Annotated[str, Meta(pattern=r"^[A-Za-z0-9_.-]+$")], str | Secret] = {}
    bearer_token: Secret | None = None
    username: str = ""
    """The user name for basic authentication."""
    password: Secret | None = None

    def __post_init__(self) -> None:
        if self.key_file and not self.cert_file:
            raise ValueError("key_file needs cert_file; add the certificate")
        if self.password and not self.username:
            raise ValueError("password needs username; add the username")

    def __repr__(self) -> str:
        """Tracebacks show arguments, and the URL or a header may hold a secret."""
        return f"{type(self).__name__}(url={redact.address(self.url)!r})"

    def with_url(self, url: str | None) -> Self:
        """Return the same settings for another URL, or unchanged if `url` is empty."""
        return replace(self, url=url or self.url)


class MonitoringServer(Server, frozen=True):
    """How to connect to Prometheus or Grafana."""

    tenant: str = ""
    """The tenant id, which is sent in the X-Scope-OrgID header."""


class PrometheusServer(MonitoringServer, frozen=True):
    """How to connect to Prometheus. Without a URL, the audit looks for its Service in the cluster."""

    in_cluster_url: str = ""
    """Where pods reach it, for load tests that scale on its metrics. Pods get no credentials."""
    cloud: Literal["none", "aws", "gcp", "azure"] = "none"
    """The provider of this managed Prometheus. Its SDK finds your credentials, and only the host of `url` gets them."""

    def __post_init__(self) -> None:
        super().__post_init__()
        if "@" in self.in_cluster_url or "?" in self.in_cluster_url:
            raise ValueError(
                "in_cluster_url is written into manifests, so it can't hold credentials or a query; remove them"
            )
        if self.cloud != "none" and not self.url:
            raise ValueError("cloud needs url, the only server that gets the credentials; add the query endpoint")
        if self.cloud != "none" and self.insecure_skip_verify:
            raise ValueError("cloud credentials go only to a verified server; replace insecure_skip_verify by ca_file")

    def with_url(self, url: str | None) -> Self:
        """Return the same settings for another URL, but without `cloud` if that URL is of another server."""
        url = url or self.url
        parts = (urlsplit(redact.address(each)) for each in (url, self.url))
        origins = {
            (each.scheme, each.netloc.removesuffix(":443") if each.scheme == "https" else each.netloc) for each in parts
        }
        return replace(self, url=url, cloud=self.cloud if len(origins) == 1 else "none")
