"""The `oidc` auth-provider of a kubeconfig. The official loader refreshes its token."""

from __future__ import annotations

import os
import ssl
import time
from base64 import urlsafe_b64decode
from pathlib import Path

import msgspec

from evenkeel import public
from evenkeel.kube import kubeconfig
from evenkeel.kube.connection.credentials import AHEAD_S, Credentials, CredentialsError
from evenkeel.kube.connection.fields import AuthProvider

_EXPIRED = "e30.eyJleHAiOjF9."  # {"exp":1}: the loader refreshes only a token that it can parse


def fetch(provider: AuthProvider) -> Credentials:
    """Return the ID token. One that expires soon is refreshed and saved in the kubeconfig, as kubectl does it.

    Raises:
        CredentialsError: The token has expired and can't be refreshed.
    """
    config = provider.config
    reason = "log in again"
    if _expiry(config) < time.time() + AHEAD_S:
        try:
            _refresh(provider)
        except Exception as error:  # the loader lets the errors of three libraries through
            reason = public.message(str(error))
    if _expiry(config) < time.time():
        raise CredentialsError(f"the OIDC token has expired and was not refreshed: {reason}")
    return Credentials(authorization=f"Bearer {config['id-token']}", expires=_expiry(config))


def _expiry(config: dict[str, str]) -> float:
    try:
        claims = config["id-token"].split(".")[1]
        return float(msgspec.json.decode(urlsafe_b64decode(claims + "=="))["exp"])
    except (LookupError, ValueError, TypeError, msgspec.DecodeError):
        return 0.0


def _refresh(provider: AuthProvider) -> None:
    import certifi
    from kubernetes.client import Configuration
    from kubernetes.config.kube_config import KubeConfigLoader, KubeConfigMerger

    # A refresh token may be valid only once, and kubectl or the watchdog may have used ours: start from the file.
    file, user = provider.origin
    merger = KubeConfigMerger(file)
    saved = provider.config
    if Path(file).exists():
        saved = merger.config["users"].get_with_name(user)["user"]["auth-provider"]["config"].value
    if _expiry(saved) < time.time() + AHEAD_S:
        # Without an authority the loader would not verify the identity provider at all.
        authority = ssl.get_default_verify_paths().cafile or certifi.where()
        config = {"client-secret": "", "idp-certificate-authority": authority, **saved, "id-token": _EXPIRED}
        document = kubeconfig.document(user, {}, {"auth-provider": {"name": "oidc", "config": config}})
        KubeConfigLoader(document).load_and_set(Configuration())
        if config["id-token"] != _EXPIRED:
            saved.update({field: config[field] for field in ("id-token", "refresh-token")})
    provider.config.update(saved)
    if os.access(file, os.W_OK):
        merger.save_changes()
