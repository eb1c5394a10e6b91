"""Finds changes that make a GitOps controller deploy files other than those in the checkout.

If a Flux or Argo CD source resembles this repository, an audit reads the checkout in its place, because the source may
be a fork or a mirror. Without this check, a change could point the cluster at a similarly named repository, and the
audit would still evaluate the local files.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple
from urllib.parse import urlsplit

from evenkeel.audit.regressions.base_tree import BaseTree
from evenkeel.base.result.base_comparison import Difference, SourceLine, unevaluated
from evenkeel.base.wording import relative_path
from evenkeel.kube.unstructured import mapping, mappings, text
from evenkeel.sources.gitops.argocd.checkout import DEFAULT_REVISIONS
from evenkeel.sources.gitops.flux_sources import BOOTSTRAP_FILE
from evenkeel.sources.model import Document, Environment, Manifest
from evenkeel.sources.origins import project_path, remote_urls
from evenkeel.sources.repository import Repository

_IMPLIED_SOURCE = ("GitRepository", "flux-system", "flux-system")  # by convention, the repository itself


class _Origin(NamedTuple):
    """Where a controller takes files from. `revisions` lacks the default branch, and `ignore` has patterns of files."""

    host: str
    project: str
    revisions: tuple[str, ...] = ()
    ignore: str = ""

    @classmethod
    def parse(cls, url: str, revisions: Sequence[str] = (), ignore: str = "") -> _Origin:
        try:
            address = urlsplit(url.strip() if "://" in url else f"//{url.strip().replace(':', '/', 1)}")
            host = address.netloc.rpartition("@")[2].lower().removesuffix(":22").removesuffix(":443")
        except ValueError:
            host = url
        own_revisions = tuple(sorted(set(revisions) - set(DEFAULT_REVISIONS)))
        return cls(host, project_path(url), own_revisions, ignore)

    @property
    def name(self) -> str:
        return self.project.rpartition("/")[2]


def find_redirects(tree: BaseTree, current: Sequence[Environment], base: Sequence[Environment]) -> Iterator[Difference]:
    """Yield each new GitOps source that the audit may mistake for the checkout, and each changed `.sourceignore`.

    An origin is a repository, with the revision and the ignored files, from which Flux or Argo CD deploys. A new origin
    is reported if the audit may read the checkout in its place, or if Flux's bootstrap file names it. It is not
    reported if it is exactly the checkout: the same repository, on its default branch, with no files ignored.
    """
    checkout = Repository(tree.work_tree)
    remotes = {_Origin.parse(url) for url in remote_urls(checkout)}
    base_origins, origins = _origins(base), _origins(current)
    # Without a remote, only the base shows which repository this is.
    own_repositories = {(origin.host, origin.project) for origin in remotes or base_origins or origins}
    for origin in sorted(origins.keys() - base_origins.keys()):
        document = origins[origin]
        may_be_read_here = not remotes or not origin.host or origin.name in {remote.name for remote in remotes}
        is_checkout = (origin.host, origin.project) in own_repositories and not origin.revisions and not origin.ignore
        if (may_be_read_here or document.location.file.name == BOOTSTRAP_FILE) and not is_checkout:
            source = SourceLine(file=relative_path(str(document.location.file)), line=document.location.line)
            yield _redirect(document.reference, "has a new source, URL, revision or list of ignored files", source)
    for file in tree.changed_files if base_origins else ():
        if file.name == ".sourceignore":
            name = relative_path(str(file))
            yield _redirect(name, "was changed", SourceLine(file=name, edit="changed"))


def _origins(environments: Sequence[Environment]) -> dict[_Origin, Document]:
    """Return the repositories that Flux and Argo CD objects deploy from, each with the document that names it.

    If a Flux object refers to a source that the environment does not define, the origin has an empty host.
    """
    origins = {}
    for environment in environments:
        documents = {
            (candidate.kind, candidate.namespace, candidate.name): candidate
            for candidate in environment.documents.values()
        }
        for document in documents.values():
            spec = mapping(document.content, "spec")
            if document.kind == "Application":
                for source in (mapping(spec, "source"), *mappings(spec, "sources")):
                    if source and not source.get("chart"):
                        origins[_Origin.parse(text(source, "repoURL"), [text(source, "targetRevision")])] = document
                continue
            reference = mapping(spec, "sourceRef") or mapping(spec, "chart.spec.sourceRef")
            kind, name = text(reference, "kind"), text(reference, "name")
            key = kind, text(reference, "namespace") or document.namespace, name
            if kind not in ("GitRepository", "OCIRepository"):
                continue
            if defined := documents.get(key) or documents.get((kind, "", name)):
                origins[_flux_origin(mapping(defined.content, "spec"))] = defined
            elif key != _IMPLIED_SOURCE:
                origins[_Origin("", "/".join(key))] = document
    return origins


def _flux_origin(spec: Manifest) -> _Origin:
    return _Origin.parse(text(spec, "url"), list(map(text, mapping(spec, "ref").values())), text(spec, "ignore"))


def _redirect(subject: str, predicate: str, source: SourceLine) -> Difference:
    message = f"{subject} {predicate}, so what is deployed may differ from the files that were audited"
    remedy = "audit a checkout of what it deploys, and have a maintainer merge this change"
    return unevaluated(subject, message, source, remedy)
