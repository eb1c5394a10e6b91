"""Runs a kubeconfig's exec plugin.

Source: Kubernetes documentation, "Authenticating", section "client-go credential plugins".
"""

from __future__ import annotations

import math
import os
import shutil
import subprocess
from base64 import b64encode
from datetime import datetime
from pathlib import Path
from typing import Any, Literal

import msgspec
import yaml

from evenkeel.base.confidentiality import redact
from evenkeel.base.inputs import bounded_yaml
from evenkeel.kube.connection import key_files
from evenkeel.kube.connection.credentials import Credentials, CredentialsError
from evenkeel.kube.connection.fields import Exec, Server, pem
from evenkeel.kube.tls import Tls

TIMEOUT_S = 30.0  # a rollback may be waiting for a refresh
LOGIN_TIMEOUT_S = 300.0  # the first run may wait for a person and a browser
WORKING_DIRECTORY_ENV_VAR = "EVENKEEL_PLUGIN_DIRECTORY"
"""The variable that tells the watchdog the user's working directory, to which a plugin's arguments may be relative."""


class _Status(msgspec.Struct, rename="camel"):
    token: str | None = None
    client_certificate_data: str | None = None
    client_key_data: str | None = None
    expiration_timestamp: datetime | None = None


class _Output(msgspec.Struct, rename="camel"):
    api_version: str
    status: _Status
    kind: Literal["ExecCredential"] = "ExecCredential"


def run(plugin: Exec, server: Server, *, first: bool, detached: bool = False) -> Credentials:
    """Run the plugin and return its token, its client certificate, or both.

    `first` says that these credentials are fetched for the first time. If a user is at the terminal, that call gets a
    longer timeout, to leave time for a login. `detached` hides the terminal from the plugin.

    Raises:
        CredentialsError: It is missing, fails, times out, or prints something else. The message holds no secret.
    """
    name = f"exec plugin {plugin.command!r}"
    interactive = plugin.interactive_mode != "Never" and os.isatty(0) and not detached
    if plugin.interactive_mode == "Always" and not interactive:
        raise CredentialsError(
            f"{name} has `interactiveMode: Always`, but there is no terminal; "
            "run Evenkeel in a terminal, or use credentials that need no prompt"
        )
    attended = os.isatty(2) and not detached  # plugins print login instructions there
    timeout_s = LOGIN_TIMEOUT_S if first and attended else TIMEOUT_S
    directory = Path(os.environ.get(WORKING_DIRECTORY_ENV_VAR, "."))
    environment = _environment(plugin, server, interactive)
    # kubectl searches its own PATH, not the one that the plugin's `env` may set.
    executable = plugin.command if os.sep in plugin.command else shutil.which(plugin.command)
    hint = "".join(filter(str.isprintable, " ".join(plugin.install_hint.split())))
    missing = CredentialsError(f"{name} was not found. {hint or 'Install it, or add it to PATH'}")
    if executable is None:
        raise missing
    try:
        result = subprocess.run(
            [executable, *plugin.args],
            env=environment,
            cwd=directory if directory.is_dir() else None,
            stdin=None if interactive else subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=None if attended else subprocess.PIPE,
            timeout=timeout_s,
            start_new_session=detached,
        )
    except FileNotFoundError:
        raise missing from None
    except OSError as error:
        raise CredentialsError(
            f"{name} can't be started: {error.strerror}; check its `command` in the kubeconfig"
        ) from None
    except subprocess.TimeoutExpired:
        raise CredentialsError(f"{name} timed out after {timeout_s:g} s; log in with kubectl first") from None
    if result.returncode:
        message = redact.message((result.stderr or b"").decode(errors="replace").strip())
        raise CredentialsError(f"{name} failed with exit code {result.returncode}: {message or 'log in again'}")
    try:
        return _parse(result.stdout, plugin)
    except (msgspec.MsgspecError, ValueError, OSError) as error:
        raise CredentialsError(
            f"{name} printed no valid ExecCredential: {error}; check that kubectl works with this context"
        ) from None


def _environment(plugin: Exec, server: Server, interactive: bool) -> dict[str, str]:
    """Return the plugin's environment. KUBERNETES_EXEC_INFO in it describes the cluster if the plugin asks for that."""
    spec: dict[str, Any] = {"interactive": interactive}
    if plugin.provide_cluster_info:
        cluster = msgspec.to_builtins(server)
        authority = pem(cluster.pop("certificate-authority"), server.certificate_authority_data)
        cluster["certificate-authority-data"] = b64encode(authority).decode()
        extensions = {item.get("name"): item.get("extension") for item in cluster.pop("extensions")}
        spec["cluster"] = {field: value for field, value in cluster.items() if value}
        spec["cluster"]["config"] = extensions.get("client.authentication.k8s.io/exec")
    info = msgspec.json.encode({"kind": "ExecCredential", "apiVersion": plugin.api_version, "spec": spec})
    return {**os.environ, **{var.name: var.value or "" for var in plugin.env}, "KUBERNETES_EXEC_INFO": info.decode()}


def _decode(stdout: bytes) -> Any:
    """Decode JSON or YAML, as client-go does."""
    if stdout.lstrip().startswith(b"{"):
        return msgspec.json.decode(stdout)
    try:
        return bounded_yaml.load(stdout.decode(errors="replace"))
    except yaml.YAMLError:
        raise ValueError(
            "the plugin's output is neither JSON nor YAML"
        ) from None  # the parser's message quotes the output


def _parse(stdout: bytes, plugin: Exec) -> Credentials:
    output = msgspec.convert(_decode(stdout), _Output)
    status = output.status
    if output.api_version != plugin.api_version:
        raise ValueError(
            f"the plugin's apiVersion is {output.api_version}, but the kubeconfig expects {plugin.api_version}"
        )
    file = None
    if status.client_certificate_data or status.client_key_data:
        file = key_files.store(f"{status.client_certificate_data}\n{status.client_key_data}".encode())
        Tls(cert_file=file, verify=False).context()  # a broken pair must not look like a failed handshake later
    elif not status.token:
        raise ValueError("the plugin's output has neither a token nor a client certificate")
    return Credentials(
        authorization=f"Bearer {status.token.strip()}" if status.token else "",
        certificate_file=file,
        expires=status.expiration_timestamp.timestamp() if status.expiration_timestamp else math.inf,
    )
