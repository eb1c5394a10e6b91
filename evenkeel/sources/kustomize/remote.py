"""Downloads the remote resources of kustomizations. Kustomize itself never gets a URL.

Downloads are anonymous, and are kept until the process ends, because a branch or a URL can change.

Source: the Kustomize documentation, "Remote targets" (examples/remoteBuild.md).
"""

from __future__ import annotations

import atexit
import re
import shutil
import tempfile
from functools import cache
from pathlib import Path
from urllib.parse import parse_qs
lazy from http.client import HTTPException
lazy from urllib.request import urlopen

from evenkeel.base.inputs import programs
from evenkeel.base.inputs.limits import MAX_RENDER_MIB, MIB, RENDER_TIMEOUT_S, LimitError, call_with_timeout
from evenkeel.sources import redaction, sandbox
from evenkeel.sources.model import SourceError
from evenkeel.sources.repository import Repository

NOT_FETCHED = "a kustomization includes a remote resource; allow downloads with --fetch"
_ADDRESS = re.compile(
    r"(?:git::)?(?:(?P<origin>https?://[^/]+)/|(?:ssh://)?(?:[\w.-]+@)?(?P<host>\w[\w.-]*)[:/])(?P<path>[^/].*)",
    re.IGNORECASE,
)
_REPOSITORY_PATHS = (r"(.*?_git/[^/]+)(.*)", r"(.+?)//(.*)", r"(.+?\.git)(/.*|)", r"([^/]+/[^/]+)(.*)")
_REVISION = re.compile(r"\w[\w./+@-]*")
_MAX_CHECKOUT_FACTOR = 8  # a kustomization uses a small part of its repository


def fetch(repository: Repository, entry: str) -> tuple[Repository, Path]:
    """Return the downloaded tree that holds a remote file or directory, and its path in there.

    An HTTP URL with no sign of Git is first tried as a single file. If that fails and it is not named like a manifest,
    it is cloned like any other address. For example, `github.com/org/repo//deploy?ref=v1` is the directory `deploy` of
    `org/repo` at the revision `v1`.

    Raises:
        SourceError: Downloads are not allowed, in which case the message is `NOT_FETCHED`, or the download failed.
    """
    if not repository.options.fetch:
        raise SourceError(NOT_FETCHED)
    address, _, query = entry.partition("?")
    match = _ADDRESS.fullmatch(address)
    if match is None:
        raise SourceError("only http, https and Git resources can be fetched; copy this one into the repository")
    parameters = parse_qs(query)
    revisions = parameters.get("ref") or parameters.get("version")
    is_git = revisions or re.search(r"//|\.git(/|$)|_git/", match["path"])
    if entry.startswith(("http://", "https://")) and not is_git:
        try:
            file = _download(entry)
            return Repository(file.parent, repository.options), file
        except SourceError:
            if address.endswith((".yaml", ".yml", ".json")):
                raise
    parts = next((parts for pattern in _REPOSITORY_PATHS if (parts := re.fullmatch(pattern, match["path"]))), None)
    name, directory = parts.groups() if parts else (match["path"], "")
    origin = match["origin"] or f"https://{match['host']}"  # SSH would need the user's keys
    clone = Repository(_clone(f"{origin}/{name}", revisions[0] if revisions else "HEAD"), repository.options)
    return clone, clone.resolve(clone.root, directory.lstrip("/"))


def _new_directory() -> Path:
    directory = tempfile.mkdtemp(prefix="evenkeel-remote-")
    atexit.register(shutil.rmtree, directory, ignore_errors=True)
    return Path(directory).resolve()


@cache
def _download(url: str) -> Path:
    max_bytes = MAX_RENDER_MIB.value * MIB

    def read() -> bytes:
        with urlopen(url, timeout=RENDER_TIMEOUT_S.value) as response:
            return bytes(response.read(max_bytes + 1))

    try:
        content = call_with_timeout(RENDER_TIMEOUT_S, read, "the download took more than")
    except (OSError, ValueError, HTTPException, LimitError) as error:
        cause = "the response or URL is invalid" if isinstance(error, ValueError | HTTPException) else str(error)
        raise SourceError(f"a remote resource could not be downloaded: {redaction.one_line(cause)}") from None
    if len(content) > max_bytes:
        raise SourceError(str(MAX_RENDER_MIB.exceeded("a remote resource is larger than")))
    if content.lstrip().startswith(b"<"):  # such as the page of a repository
        raise SourceError("a remote resource is a web page; correct its URL")
    file = _new_directory() / "remote.yaml"
    file.write_bytes(content)
    return file


@cache
def _clone(url: str, revision: str) -> Path:
    if not _REVISION.fullmatch(revision):
        raise SourceError("the `ref` of a remote resource is not valid; correct it")
    work_tree = _new_directory()
    with programs.workspace() as directory:

        def git(*arguments: str) -> str:
            return sandbox.run("git", arguments, directory, network=True)

        try:
            git("init", "--quiet", "--bare", "--template=")
            git("-c", "fetch.unpackLimit=1", "fetch", "--quiet", "--depth=1", "--no-auto-gc", "--", url, revision)
            sizes = [line.split()[3] for line in git("ls-tree", "-r", "-l", "FETCH_HEAD").splitlines()]
            if sum(int(size) for size in sizes if size.isdigit()) > _MAX_CHECKOUT_FACTOR * MAX_RENDER_MIB.value * MIB:
                raise SourceError(str(MAX_RENDER_MIB.exceeded("a remote repository is many times larger than")))
            git(f"--work-tree={work_tree}", "checkout", "--quiet", "FETCH_HEAD", "--", ".")
        except sandbox.ProgramError as error:
            raise SourceError(f"git could not fetch a remote resource: {redaction.one_line(error.stderr)}") from None
    return work_tree
