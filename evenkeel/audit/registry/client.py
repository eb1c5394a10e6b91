"""Asks registries for the manifests of images, within limits on the number of requests and on their time.

Images, and so the registries and all that they answer, are untrusted. A login goes only to the host that it is for.

Source: OCI Distribution Specification, "Checking if content exists"; CNCF Distribution, "Token Authentication".
"""

from __future__ import annotations

import json
import re
import threading
import time
from collections import deque
from collections.abc import Iterable, Mapping
from contextlib import suppress
from http import HTTPStatus
from typing import Any, NamedTuple
from urllib.parse import urlencode, urljoin

import requests
import urllib3

from evenkeel.audit.registry import references
from evenkeel.audit.registry.docker_config import DockerConfig
from evenkeel.audit.registry.references import DOCKER_HUB, Reference
from evenkeel.kube.snapshot.image_answers import Availability, ImageAnswer

MAX_IMAGES = 1_000
MAX_REDIRECTS = 2
MAX_BODY_BYTES = 65_536
REQUEST_TIMEOUT_S = 10.0
TOTAL_TIMEOUT_S = 120.0
THREADS = 8
TOKEN_SERVERS = {DOCKER_HUB: "auth.docker.io", "registry.gitlab.com": "gitlab.com"}
"""The registries whose logins are, by their documentation, meant for another host."""
_MANIFEST_TYPES = (
    "application/vnd.oci.image.index.v1+json, application/vnd.oci.image.manifest.v1+json, "
    "application/vnd.docker.distribution.manifest.list.v2+json, application/vnd.docker.distribution.manifest.v2+json"
)
_LOOPBACK = re.compile(r"(localhost|127(\.\d{1,3}){3})(:\d+)?")
_REALM = re.compile(r"(https?)://([a-z0-9.-]+(?::\d+)?)(/[\w./-]*)?", re.ASCII)


class _Response(NamedTuple):
    status: int
    headers: Mapping[str, str]
    body: dict[str, Any]


class _Session(requests.Session):
    def get_redirect_target(self, resp: requests.Response) -> None:
        """Keep the library from reading the body of a redirect, which may be endless."""


def check_images(images: Iterable[str]) -> dict[str, ImageAnswer]:
    """Return an answer for each image. It is unknown for those beyond `MAX_IMAGES` or `TOTAL_TIMEOUT_S`."""
    names = sorted(set(images))
    pending = deque(names[:MAX_IMAGES])
    answers: dict[str, ImageAnswer] = {}
    try:
        config = DockerConfig()
    except ValueError as error:
        return dict.fromkeys(names, _unknown(str(error)))
    unreachable: set[str] = set()

    def work() -> None:
        with suppress(IndexError), _Session() as session:
            while True:
                image = pending.popleft()
                answers[image] = _check(image, session, config, unreachable)

    deadline = time.monotonic() + TOTAL_TIMEOUT_S
    # Daemon threads, because a server that sends a byte now and then outlasts any timeout of a socket.
    threads = [threading.Thread(target=work, daemon=True) for _ in range(min(THREADS, len(pending)))]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(max(0, deadline - time.monotonic()))
    pending.clear()
    skipped = _unknown(f"at most {MAX_IMAGES} images are checked, for {TOTAL_TIMEOUT_S:g} s")
    return {name: answers.get(name, skipped) for name in names}


def _unknown(reason: str) -> ImageAnswer:
    return ImageAnswer(Availability.UNKNOWN, reason)


def _check(image: str, session: requests.Session, config: DockerConfig, unreachable: set[str]) -> ImageAnswer:
    """Return the answer for one image. A registry whose connection times out is added to `unreachable` and skipped."""
    reference = references.parse(image)
    if reference is None:
        return _unknown("it is no valid reference")
    if reference.registry not in unreachable:
        try:
            return _ask(reference, session, config)
        except requests.ConnectTimeout:
            unreachable.add(reference.registry)
        except OSError, ValueError, urllib3.exceptions.HTTPError:  # their messages may quote a header
            pass
    return _unknown(f"{reference.registry} is not reachable")


def _ask(reference: Reference, session: requests.Session, config: DockerConfig) -> ImageAnswer:
    """Ask the image's registry whether it has the manifest, and log in if the registry requires that.

    The request is a HEAD, because registries count a GET against the user's pull limit. The manifest is requested with
    GET only after a 404, to read the error code in the response body.
    """
    registry = reference.registry
    url = f"https://{registry}/v2/{reference.repository}/manifests/{reference.version}"
    try:
        response = _send(session, "HEAD", url)
    except requests.exceptions.SSLError:
        if not _LOOPBACK.fullmatch(registry):
            raise
        url = url.replace("https", "http", 1)  # as Docker does on loopback
        response = _send(session, "HEAD", url)
    authorization = ""
    needs_no_login = response.status != HTTPStatus.UNAUTHORIZED
    if response.status == HTTPStatus.UNAUTHORIZED:
        login = config.authorization(registry)
        challenge = response.headers.get("WWW-Authenticate", "")
        is_bearer = challenge.lower().startswith("bearer ")
        authorization = _token(session, reference, challenge, login) if is_bearer else login
        response = _send(session, "HEAD", url, authorization) if authorization else response
    for _ in range(MAX_REDIRECTS):
        target = urljoin(url, response.headers.get("Location", ""))
        is_redirect = HTTPStatus.MULTIPLE_CHOICES < response.status < HTTPStatus.BAD_REQUEST
        if not is_redirect or not target.startswith("https://"):
            break
        url, authorization = target, ""  # the login must not reach another host
        response = _send(session, "HEAD", url)
    if response.status == HTTPStatus.OK and "html" not in response.headers.get("Content-Type", ""):
        return ImageAnswer(Availability.AVAILABLE)
    if response.status == HTTPStatus.NOT_FOUND:
        errors = _send(session, "GET", url, authorization).body.get("errors")
        codes = [error.get("code") for error in errors if isinstance(error, dict)] if isinstance(errors, list) else []
        # Any web server says 404, and some registries hide the repositories that the user may not read.
        if "MANIFEST_UNKNOWN" in codes or ("NAME_UNKNOWN" in codes and needs_no_login):
            return ImageAnswer(Availability.GONE, f"{registry} does not have it")
    if response.status in (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN):
        return _unknown(f"{registry} does not allow the request; try `docker login`")
    return _unknown(f"{registry} answered with status {response.status}")


def _token(session: requests.Session, reference: Reference, challenge: str, login: str) -> str:
    """Return the Authorization header with a token for pulling, or an empty string.

    The registry's `challenge` names the token server, and the registry then receives the token. It could steal another
    service's token that way, so the server must be in its own domain or in `TOKEN_SERVERS`. The user's `login` is sent
    only to the registry's own host or to its entry in `TOKEN_SERVERS`.
    """
    fields = dict(re.findall(r'(\w{1,20})="([^"]*)"', challenge))
    realm = _REALM.fullmatch(fields.get("realm", ""))
    if realm is None or (realm[1] == "http" and not _LOOPBACK.fullmatch(reference.registry)):
        return ""
    if realm[2] not in (reference.registry, TOKEN_SERVERS.get(reference.registry)):
        login = ""
        if realm[2].partition(":")[0].split(".")[-2:] != reference.registry.partition(":")[0].split(".")[-2:]:
            return ""
    query = urlencode({"service": fields.get("service", ""), "scope": f"repository:{reference.repository}:pull"})
    body = _send(session, "GET", f"{realm[0]}?{query}", login).body
    token = body.get("token") or body.get("access_token")
    return f"Bearer {token}" if isinstance(token, str) else ""


def _send(session: requests.Session, method: str, url: str, authorization: str = "") -> _Response:
    headers = {"Accept": _MANIFEST_TYPES, "Accept-Encoding": "identity"}
    with session.request(
        method,
        url,
        headers=headers | ({"Authorization": authorization} if authorization else {}),
        auth=lambda request: request,  # or else the library would send what ~/.netrc has
        timeout=REQUEST_TIMEOUT_S,
        allow_redirects=False,
        stream=True,
    ) as response:
        body = None
        with suppress(ValueError, RecursionError):
            body = json.loads(response.raw.read(MAX_BODY_BYTES))
        return _Response(response.status_code, response.headers, body if isinstance(body, dict) else {})
