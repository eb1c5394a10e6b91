"""Decides whether the URL in a GitOps resource names the repository that is being audited.

When in doubt, the answer is no. A wrong "yes" would hide the workloads of another repository, whereas a wrong "no" only
results in a gap that the user can see.
"""

from __future__ import annotations

import re
from pathlib import Path

from evenkeel.base.inputs.git_history import git_directories, read_git_file
from evenkeel.sources.repository import Repository

# So many projects publish their manifests in these directories that having one says nothing about a repository.
_CONVENTIONAL_PATHS = frozenset(
    {".", "chart", "charts", "config", "config/crd", "config/default", "deploy", "install", "kustomize", "manifests"}
)
_PLACEHOLDER = re.compile(r"[<>{}$]|change-?me|\byour[-_]", re.IGNORECASE)
_SECTION = re.compile(r"\s*\[\s*([\w.-]+)")
_URL_SETTING = re.compile(r'\s*(?:push)?url\s*=\s*"?([^\s";#]+)', re.IGNORECASE)


def is_this_repository(repository: Repository, url: str, path: str) -> bool:
    """Return whether `path` in the Git repository or OCI artifact at `url` can be read from `repository`.

    `path` is relative to the root and has no wildcards. The result is true in these cases:

    - A remote has the same owner and name, on any host. The path need not exist.
    - A remote has the same name, as a fork has, and the path exists and is not the root.
    - There is no remote, the root directory is named after the URL, and the path exists.
    - There is no remote or the URL is a placeholder, and the path exists and is not one that most projects have.
    """
    project = project_path(url)
    remotes = {project_path(remote) for remote in remote_urls(repository)}
    if project and project in remotes:
        return True
    target = repository.root / path.lstrip("/")
    if not repository.contains(target) or not _exists(target):
        return False
    relative = repository.label(target.resolve())
    name = project.rpartition("/")[2]
    if remotes and project and not _PLACEHOLDER.search(url):
        return relative != "." and name in {remote.rpartition("/")[2] for remote in remotes}
    return _is_named_after(repository.root, name) or relative not in _CONVENTIONAL_PATHS


def explain_other_repository(repository: Repository, url: str, path: str, source_name: str) -> str:
    """Return the message for a `path` at `url` that is not read from this checkout.

    If the URL may be this repository and only the path is missing, the message says so. Otherwise it names the source.
    """
    if is_this_repository(repository, url, ".") and not _exists(repository.root / path.lstrip("/")):
        return f"its path does not exist here; correct it, or audit {source_name} if that is another repository"
    return f"comes from {source_name}, which is not this repository; audit it there"


def project_path(url: str) -> str:
    """Return the part of a URL after its host, such as `owner/name`, in lower case and without `.git`.

    It is the same for the HTTPS and SSH addresses of a repository, and has no credentials.
    """
    address = re.split(r"[?#]", url.strip().lower())[0]
    _, scheme, rest = address.partition("://")
    path = rest.rpartition("@")[2].partition("/")[2] if scheme else address.rpartition(":")[2]
    parts = path.strip("/").removesuffix(".git").split("/")
    # Azure DevOps and Bitbucket Server add a prefix or an infix for one protocol only.
    return "/".join(part for part in parts if part not in {"", "_git", "scm", "v3"})


def remote_urls(repository: Repository) -> list[str]:
    """Return the URLs of the remotes of a checkout, which may hold credentials.

    Git is not run and includes are not followed, because the configuration can name programs.
    """
    _, git_directory = git_directories(repository.root)
    urls = []
    section = ""
    for line in read_git_file(git_directory / "config").splitlines():
        if header := _SECTION.match(line):
            section = header[1].lower()
        elif section == "remote" and (setting := _URL_SETTING.match(line)):
            urls.append(setting[1])
    return urls


def checked_out_revisions(repository: Repository) -> set[str]:
    """Return the names of what is checked out: its branch, its commit and that commit's lightweight or packed tags.

    The default branch of `origin` is among them too. Git is not run.
    """
    own, shared = git_directories(repository.root)
    head = read_git_file(own / "HEAD").strip().removeprefix("ref: ")
    commits: dict[str, str] = {}
    reference = ""
    for line in read_git_file(shared / "packed-refs").splitlines():
        commit, _, name = line.partition(" ")
        reference = name or reference  # A line `^commit` follows an annotated tag.
        commits[reference] = commit.removeprefix("^")
    for file in (*shared.glob("refs/tags/*"), *shared.glob("refs/heads/**/*")):
        commits[file.relative_to(shared).as_posix()] = read_git_file(file).strip()
    commit = commits.get(head, head)
    tags = {name for name, target in commits.items() if target == commit and name.startswith("refs/tags/")}
    default_branch = read_git_file(shared / "refs/remotes/origin/HEAD").strip().removeprefix("ref: ")
    return {re.sub(r"^refs/(heads|tags|remotes/origin)/", "", name) for name in (head, commit, default_branch, *tags)}


def _is_named_after(directory: Path, name: str) -> bool:
    """Return whether a directory is named like a clone or an unpacked archive of the repository `name`."""
    pattern = rf"(.+(\+|__))?{re.escape(name)}(-main|-master)?"
    return bool(name) and re.fullmatch(pattern, directory.name.lower()) is not None


def _exists(path: Path) -> bool:
    try:
        return path.exists()
    except OSError:  # The name is too long.
        return False
