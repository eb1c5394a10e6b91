"""The `oidc` auth-provider of a kubeconfig. The official loader saves refreshed tokens.

Source: OpenID Connect Core 1.0, section 12, "Using Refresh Tokens".
"""

from __future__ import annotations

import os
import time
from base64 import urlsafe_b64decode
from pathlib import Path
from typing import Any
from urllib.parse import quote_plus, urlencode, urlsplit

import msgspec
import urllib3

from evenkeel.base.confidentiality import redact
from evenkeel.base.inputs.limits import MIB
from evenkeel.kube.connection import proxy
from evenkeel.kube.connection.credentials import REFRESH_AHEAD_S, Credentials, CredentialsError
from evenkeel.kube.connection.endpoint import Endpoint
from evenkeel.kube.connection.fields import AuthProvider, pem
from evenkeel.kube.connection.pool import Pool
from evenkeel.kube.tls import Tls

REQUEST_TIMEOUT = urllib3.Timeout(connect=10, read=10)


def fetch(provider: AuthProvider) -> Credentials:
    """Return the ID token. One that expires soon is refreshed and saved in the kubeconfig, as kubectl does it.

    Raises:
        CredentialsError: The token has expired and can't be refreshed.
    """
    config = provider.config
    reason = "log in again"
    if _expiry(config) < time.time() + REFRESH_AHEAD_S:
        try:
            _refresh(provider)
        except KeyError as error:
            reason = f"{error} is missing; log in again"
        except Exception as error:  # of the loader, the network or a malformed response
            reason = redact.message(str(error))
    if _expiry(config) < time.time():
        raise CredentialsError(f"the OIDC token has expired and could not be refreshed: {reason}")
    return Credentials(authorization=f"Bearer {config['id-token']}", expires=_expiry(config))


def _expiry(config: dict[str, str]) -> float:
    try:
        claims = config["id-token"].split(".")[1]
        return float(msgspec.json.decode(urlsafe_b64decode(claims + "=="))["exp"])
    except LookupError, ValueError, TypeError, msgspec.DecodeError:
        return 0.0


def _refresh(provider: AuthProvider) -> None:
    """Update `provider.config` with fresh tokens, and save them in the kubeconfig if that is writable."""
    from kubernetes.config.kube_config import KubeConfigMerger

    # A refresh token may be valid only once, and kubectl or the watchdog may have used ours: start from the file.
    file, user = provider.origin
    merger = KubeConfigMerger(file)
    saved = provider.config
    if Path(file).exists():
        saved = merger.config["users"].get_with_name(user)["user"]["auth-provider"]["config"].value
    if _expiry(saved) < time.time() + REFRESH_AHEAD_S:
        saved.update(_new_tokens(saved))
    provider.config.update(saved)
    if os.access(file, os.W_OK):
        merger.save_changes()


def _new_tokens(config: dict[str, str]) -> dict[str, str]:
    authority = pem(config.get("idp-certificate-authority", ""), config.get("idp-certificate-authority-data", ""))
    tls = Tls(ca_data=authority.decode() or None)
    discovery = f"{config['idp-issuer-url'].rstrip('/')}/.well-known/openid-configuration"
    url = _request(discovery, tls, {})["token_endpoint"]
    form = {"grant_type": "refresh_token", "refresh_token": config["refresh-token"]}
    client = {"client_id": config["client-id"], "client_secret": config.get("client-secret", "")}
    try:
        tokens = _request(url, tls, urllib3.make_headers(basic_auth=":".join(map(quote_plus, client.values()))), form)
    except CredentialsError:  # some providers expect the client in the form
        tokens = _request(url, tls, {}, form | {name: value for name, value in client.items() if value})
    return {"id-token": tokens["id_token"], "refresh-token": tokens.get("refresh_token") or config["refresh-token"]}


def _request(url: str, tls: Tls, headers: dict[str, str], form: dict[str, str] | None = None) -> Any:
    parts = urlsplit(url)
    origin = f"{parts.scheme}://{parts.netloc}"
    method = "POST" if form else "GET"
    body = urlencode(form).encode() if form else None
    fields = [*headers.items(), ("Content-Type", "application/x-www-form-urlencoded")]
    with Pool(Endpoint(url=origin, tls=tls, proxy=proxy.choose(url))) as pool:
        response = pool.send(method, url.removeprefix(origin), fields, REQUEST_TIMEOUT, body)
        content = response.read(MIB)
    if response.status != 200:
        raise CredentialsError(
            f"the OIDC provider at {redact.address(url)} responded with HTTP {response.status}; log in again"
        )
    return msgspec.json.decode(content)
