"""Follows GitOps resources until everything that they install has been rendered."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from functools import cache, partial

from msgspec.structs import replace

from evenkeel.base.extensions import collect_by_key
from evenkeel.base.inputs.limits import MAX_GITOPS_RESOURCES
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.kube.unstructured import mapping, mappings, text
from evenkeel.sources import gitops, reach
from evenkeel.sources.gitops.flux_kustomization import with_bootstrap_variables
from evenkeel.sources.gitops.installer import Context, Installer, MissingReferenceError
from evenkeel.sources.model import Document, Location, Rendered, SourceError
from evenkeel.sources.repository import Repository
from evenkeel.sources.threads import in_parallel

INSTALLERS: dict[tuple[str, str], Installer] = collect_by_key(gitops, "INSTALLERS")
LOCAL = ""
"""The destination of what is installed in the cluster that runs the controller."""
DEFINED_TWICE = "it is defined twice, differently, and only the first was evaluated; remove one definition"

Pending = tuple[str, Document]  # a GitOps resource, and the destination that holds it


def is_installer(document: Document) -> bool:
    """Return whether the document is a resource from which a controller installs other objects."""
    return (document.group, document.kind) in INSTALLERS


def mentions_installer(text: str) -> bool:
    """Return whether a text may hold a GitOps resource. This is much faster than parsing it."""
    return any(f"{group}/" in text for group in {group for group, _ in INSTALLERS})


def reconcile(
    repository: Repository,
    documents: Sequence[Document],
    known_elsewhere: Callable[[], Sequence[Document]],
    prerequisites: Callable[[Sequence[Document]], Sequence[Document]] = lambda _: (),
) -> dict[str, Rendered]:
    """Return `documents` and all that they install, by destination. A resource that can't be rendered is a gap.

    A destination is a cluster. GitOps resources are rendered in rounds, because each may install further ones. One that
    refers to an object that has not been rendered yet is `waiting`, and is tried again after others have made progress.
    When no progress is possible, some waiting resources get a last attempt (`final`). They must then do without the
    missing object, or become a gap.

    `known_elsewhere` returns objects of the repository that a resource may refer to if its cluster lacks them.
    `prerequisites` returns what else a cluster with the given objects must hold, which is then installed too.
    """
    known_elsewhere = cache(known_elsewhere)
    clusters = _Clusters(repository)
    pending = clusters.add(LOCAL, with_bootstrap_variables(Context(repository, documents)))
    waiting: list[Pending] = []
    while pending or waiting:
        final = not pending
        batch = pending or _first_in_order(waiting)
        fallback = known_elsewhere() if final else ()
        contexts = {name: Context(repository, [*fallback, *clusters.documents(name)], final) for name, _ in batch}
        results = in_parallel(partial(_install, contexts), batch)
        pending = []
        attempted = set(map(id, batch))
        waiting = [item for item in waiting if id(item) not in attempted]
        for (destination, resource), result in zip(batch, results, strict=True):
            if result is None:
                waiting.append((destination, resource))
            for rendered in result or ():
                pending += clusters.add_rendered(rendered.destination or destination, rendered)
        has_progressed = any(result is not None for result in results)
        if not pending and has_progressed:
            pending = waiting  # what they lack may have been rendered meanwhile
            waiting = []
        if not pending and not waiting:
            pending = clusters.add(LOCAL, prerequisites(clusters.documents(LOCAL)))
    clusters.remove_reinstalled(documents)
    clusters.remove_ignored(documents)
    return clusters.results()


def _first_in_order(waiting: list[Pending]) -> list[Pending]:
    """Return the waiting resources that get their last attempt first, because they may render what the others lack.

    HelmReleases come after all other kinds, and a resource comes after those in its `dependsOn`.
    """
    candidates = [item for item in waiting if item[1].kind != "HelmRelease"] or waiting
    names = {resource.name for _, resource in candidates}
    independent = [
        item
        for item in candidates
        if names.isdisjoint(text(dependency, "name") for dependency in mappings(item[1].content, "spec.dependsOn"))
    ]
    return independent or candidates


def _install(contexts: dict[str, Context], item: Pending) -> list[Rendered] | None:
    """Render what a GitOps resource installs. Return None if it lacks an object and can be retried later.

    Any other error becomes a gap. A gap that names no namespaces gets those into which the resource installs.
    """
    destination, resource = item
    context = contexts[destination]
    context.repository.options.progress(resource.reference)
    try:
        context.repository.check_deadline()
        results = INSTALLERS[resource.group, resource.kind](resource, context)
    except SourceError as error:
        if isinstance(error, MissingReferenceError) and not context.final:
            return None
        return [Rendered(gaps=[resource.gap(str(error))])]
    namespaces = reach.target_namespaces(resource.content)
    for rendered in results:
        rendered.gaps = [replace(gap, namespaces=gap.namespaces or namespaces) for gap in rendered.gaps]
    return results


def _matches_template(template: object, value: object) -> bool:
    """Return whether `value` differs from `template` only where that has a variable such as `${DOMAIN}`."""
    if isinstance(template, dict) and isinstance(value, dict):
        return template.keys() == value.keys() and all(_matches_template(template[key], value[key]) for key in value)
    if isinstance(template, list) and isinstance(value, list):
        return len(template) == len(value) and all(map(_matches_template, template, value, strict=True))
    return template == value or (isinstance(template, str) and "${" in template)


def _is_placed(document: Document, other: Document) -> bool:
    """Return whether `other` was rendered in the same way as `document`, and has only gained a namespace."""
    if document.namespace or document.layers != other.layers:
        return False
    metadata = mapping(document.content, "metadata") | {"namespace": other.namespace}
    return document.content | {"metadata": metadata} == other.content


class _Clusters:
    """The objects of each destination. As in a cluster, an object exists once, however often it is applied."""

    def __init__(self, repository: Repository) -> None:
        self._repository = repository
        self._objects: dict[str, dict[tuple[str, str], Document]] = defaultdict(dict)
        self._results: dict[str, Rendered] = defaultdict(Rendered)
        self._followed = 0

    def documents(self, destination: str) -> list[Document]:
        return list(self._objects[destination].values())

    def add_rendered(self, destination: str, rendered: Rendered) -> list[Pending]:
        self._results[destination].extend(
            Rendered(gaps=rendered.gaps, inputs=rendered.inputs, ignored=rendered.ignored)
        )
        return self.add(destination, rendered.documents)

    def add(self, destination: str, documents: Iterable[Document]) -> list[Pending]:
        """Add objects, and return the GitOps resources that are new."""
        pending = []
        for document in documents:
            identity = (document.group, document.reference if document.name else str(id(document)))
            existing = self._objects[destination].setdefault(identity, document)
            if existing is not document:
                self._check_duplicate(destination, existing, document)
            elif is_installer(document) and self._may_follow(destination, document):
                pending.append((destination, document))
        return pending

    def _check_duplicate(self, destination: str, existing: Document, document: Document) -> None:
        """Record a gap if `document` redefines the `existing` object with another spec, from another source."""
        # The same location is not enough if overlays or Helm values (`layers`) apply: two of those can make different
        # objects from one file.
        is_same_source = existing.location == document.location and (is_installer(document) or not existing.layers)
        spec, other_spec = existing.content.get("spec"), document.content.get("spec")
        if is_same_source or spec == other_spec:
            return
        if existing.location == document.location and _matches_template(spec, other_spec):
            return  # one definition, which was rendered before and after its variables were substituted
        gap = document.gap if is_installer(document) else document.own_gap
        self._results[destination].gaps.append(gap(DEFINED_TWICE, ReasonCode.DEFINED_TWICE))

    def _may_follow(self, destination: str, resource: Document) -> bool:
        """Count a GitOps resource, and return whether it is within the limit. One beyond it becomes a gap."""
        self._followed += 1
        if self._followed > MAX_GITOPS_RESOURCES.value:
            reason = str(MAX_GITOPS_RESOURCES.exceeded("the environment has more than"))
            self._results[destination].gaps.append(resource.gap(reason))
        return self._followed <= MAX_GITOPS_RESOURCES.value

    def remove_reinstalled(self, entry_point: Iterable[Document]) -> None:
        """Remove the entry point's objects that have no namespace, if a GitOps resource also installs them into one.

        A kustomization may list the Application that installs that same kustomization. Its objects are then rendered
        twice, but they run only once, in the Application's namespace.
        """
        objects = self._objects[LOCAL]
        placed: dict[Location, list[Document]] = defaultdict(list)
        for document in objects.values():
            if document.namespace:
                placed[document.location].append(document)
        for document in entry_point:
            identity = (document.group, document.reference)
            if objects.get(identity) is document and any(
                _is_placed(document, other) for other in placed[document.location]
            ):
                del objects[identity]

    def remove_ignored(self, entry_point: Iterable[Document]) -> None:
        """Replace the entry point's objects with gaps if Flux, which also applies their directory, ignores them."""
        objects, result = self._objects[LOCAL], self._results[LOCAL]
        for document in entry_point:
            identity = (document.group, document.reference)
            if document.location.file in result.ignored and identity in objects:
                del objects[identity]
                gap = document.gap if is_installer(document) else document.own_gap
                result.gaps.append(gap("Flux ignores its file; audit the cluster, or move the file elsewhere"))

    def results(self) -> dict[str, Rendered]:
        for destination in self._objects:
            self._results[destination].documents = self.documents(destination)
        return dict(self._results)
