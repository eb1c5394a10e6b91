"""The parts from which environments are put together: a rendered source, or a directory of plain manifests."""

from __future__ import annotations

import os
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path

from evenkeel.base.inputs.limits import MAX_OBJECTS
from evenkeel.base.profile.environments import DeclaredSource
from evenkeel.base.result.coverage import CoverageGap
from evenkeel.kube.decode import Problem
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.workload import CronJob, DaemonSet, Deployment, StatefulSet
from evenkeel.kube.snapshot import manifests
from evenkeel.kube.snapshot.kustomize import remove_patches
from evenkeel.kube.snapshot.owned_objects import without_owned
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.unknown_kinds import runs_pods
from evenkeel.sources import chart_hints, plain, workload_gaps
from evenkeel.sources.formats.source import Source
from evenkeel.sources.kustomize import has_kustomization
from evenkeel.sources.model import Document, Environment, Rendered, SourceError
from evenkeel.sources.reconcile import LOCAL, is_installer, reconcile
from evenkeel.sources.repository import Repository
from evenkeel.sources.threads import in_parallel
from evenkeel.sources.unresolved import withhold_undecidable


@dataclass(eq=False)
class Part:
    """Objects that are always applied together.

    `path` is the source or the directory that they come from. Those in `rendered` are unstructured, so that GitOps
    resources among them can be followed. Those in `decoded` were read directly, which is faster. `label` names the
    environment if the source itself says so. A `plain` part is a directory of manifests that need no rendering.
    `kind`, `declared` and `installs_charts` are its `Source`'s. `is_unused_variant` marks a chart with values that
    nothing installs, although something installs the chart. `unapplied_values` are the files elsewhere that fit a
    chart which was rendered without them, and `chart` is the one chart for which such a file is meant.
    """

    repository: Repository
    path: Path
    rendered: Rendered = field(default_factory=Rendered)
    decoded: list[Object] = field(default_factory=list)
    problems: list[Problem] = field(default_factory=list)
    label: str = ""
    plain: bool = False
    kind: str = ""
    installs_charts: bool = False
    declared: DeclaredSource | None = None
    is_unused_variant: bool = False
    unapplied_values: Sequence[Path] = ()
    chart: Path | None = None

    @classmethod
    def from_snapshot(cls, repository: Repository, path: Path, snapshot: Snapshot) -> Part:
        """Return a part with the objects and problems of a snapshot."""
        return cls(repository, path, decoded=list(_all_objects(snapshot)), problems=snapshot.problems)

    @cached_property
    def stray(self) -> bool:
        """Whether these are plain manifests below a kustomization that leaves them out, such as a forgotten budget."""
        directories = filter(self.repository.contains, (self.path, *self.path.parents))
        return self.plain and any(map(has_kustomization, directories))

    @cached_property
    def decoded_documents(self) -> list[tuple[Object, Document]]:
        """The object for each rendered document. One that can't be decoded is added to `problems` instead."""
        pairs = []
        self.rendered = withhold_undecidable(self.rendered)
        for document in self.rendered.documents:
            reader = manifests.Reader()
            reader.add_document(document.content, str(document.location.file), document.location.line)
            self.problems += reader.problems
            if self.stray:
                remove_patches(reader.objects)
            pairs += [(obj, document) for obj in _all_objects(manifests.snapshot(reader))]
        return pairs

    @property
    def objects(self) -> list[Object]:
        """All objects, decoded."""
        return [*self.decoded, *(obj for obj, _ in self.decoded_documents)]

    @property
    def is_of_another_tool(self) -> bool:
        """Whether this is a Helmfile, or only a gap for a tool that is not rendered, like Terraform."""
        if self.installs_charts:
            return True
        if self.plain or self.rendered.documents or not self.rendered.gaps:
            return False
        return not has_kustomization(self.path) and not os.path.exists(self.path / "Chart.yaml")

    @property
    def only_configures_tools(self) -> bool:
        """Whether these are plain documents without a name and of unknown kinds, like the configuration of kind."""
        objects = self.objects if self.plain else ()
        are_settings = all(type(obj) is Object and not (obj.name or obj.errors or runs_pods(obj)) for obj in objects)
        return bool(objects) and are_settings and not (self.problems or self.rendered.gaps)

    @property
    def workloads(self) -> list[Object]:
        """The Deployments, StatefulSets, DaemonSets and CronJobs."""
        return [obj for obj in self.objects if isinstance(obj, Deployment | StatefulSet | DaemonSet | CronJob)]

    @property
    def is_unrendered_helmfile(self) -> bool:
        """Whether its inputs are only named, and nothing was made of them."""
        return self.installs_charts and not self.rendered.documents

    def without_namespaces(self, namespaces: Collection[str]) -> Part:
        """Return the part without the objects of these namespaces. Its gaps stay, because they may belong to any."""
        if not namespaces:
            return self
        removed = {id(document) for obj, document in self.decoded_documents if obj.namespace in namespaces}
        documents = [document for document in self.rendered.documents if id(document) not in removed]
        rendered = replace(self.rendered, documents=documents, gaps=list(self.rendered.gaps))
        decoded = [obj for obj in self.decoded if obj.namespace not in namespaces]
        return replace(self, rendered=rendered, decoded=decoded, problems=list(self.problems))


def render_sources(repository: Repository, sources: Sequence[Source]) -> list[Part]:
    """Render sources in parallel, and return their parts in order. The part of one that fails holds only the gap."""
    positions = [f"{number} of {len(sources)}" for number in range(1, len(sources) + 1)]
    return in_parallel(lambda pair: _render_source(repository, *pair), zip(sources, positions, strict=True))


def _render_source(repository: Repository, source: Source, position: str) -> Part:
    """Render one source into a part, which holds only a gap if that fails. `position` is for the progress display."""
    # A chart with one of its values files is called a variant, so that ten such files are not reported as ten charts.
    kind = "variant" if source.variant and not source.installs_charts else source.kind
    name = f"{kind} {repository.label(source.path)}" + (f" ({source.variant})" if source.variant else "")
    repository.options.progress(f"{position}: {name}")
    try:
        rendered = source.render()
    except SourceError as error:
        rendered = Rendered(gaps=[CoverageGap(name=name, reason=str(error), file=str(source.path))])
        rendered.inputs.update(error.inputs)
    rendered.inputs |= source.inputs
    part = Part(repository, source.path, rendered, label=source.variant, plain=source.kind == plain.KIND)
    declared = source.declared if rendered.documents or rendered.gaps else None
    return replace(part, kind=source.kind, installs_charts=source.installs_charts, declared=declared)


def with_installed(
    parts: Sequence[Part],
    known_elsewhere: Callable[[], Sequence[Document]] = tuple,
    prerequisites: Callable[[Sequence[Document]], Sequence[Document]] = lambda _: (),
) -> dict[str, Part]:
    """Return the parts and all that their GitOps resources install, merged into one part for each cluster.

    The keys are the names of the destination clusters. `LOCAL` is the cluster of the given parts, and keeps their gaps
    and problems. The two callbacks are passed to `reconcile`.
    """
    first = parts[0]
    documents = [document for part in parts for document in part.rendered.documents]
    by_destination = {LOCAL: Rendered(documents)}
    if any(map(is_installer, documents)):
        by_destination = reconcile(first.repository, documents, known_elsewhere, prerequisites)
    clusters = {name: Part(first.repository, first.path, rendered) for name, rendered in by_destination.items()}
    for part in parts:
        clusters[LOCAL].rendered.extend(Rendered(gaps=part.rendered.gaps, inputs=part.rendered.inputs))
        clusters[LOCAL].decoded += part.decoded
        clusters[LOCAL].problems += part.problems
    return clusters


def read_directories(repository: Repository, files: Sequence[Path]) -> list[Part]:
    """Read plain manifests, and return one part per directory.

    Raises:
        LimitError: The manifests exceed a limit.
    """
    snapshot = manifests.read(files, root=repository.root)
    parts = {file.parent: Part(repository, file.parent, plain=True) for file in files}
    part_of_file = {str(file): parts[file.parent] for file in files}
    for obj in _all_objects(snapshot):
        part_of_file[obj.file].decoded.append(obj)
    for problem in snapshot.problems:
        if not problem.patch or len(files) == 1:  # a patch that no kustomization uses has no effect
            part_of_file[problem.file].problems.append(problem)
    return list(parts.values())


def _all_objects(snapshot: Snapshot) -> Iterator[Object]:
    for objects in snapshot.objects.values():
        yield from objects
    yield from snapshot.other_objects


def assemble(name: str, parts: Sequence[Part]) -> Environment:
    """Return the environment that consists of these parts. Raises `LimitError` if it has too many objects."""
    by_model: dict[type[Object], list[Object]] = defaultdict(list)
    objects, gaps = workload_gaps.without_repeats(obj for part in parts for obj in part.objects)
    if len(objects) > MAX_OBJECTS.value:
        raise MAX_OBJECTS.exceeded("the manifests together have more than")
    for obj in objects:
        by_model[type(obj)].append(obj)
    other_objects = by_model.pop(Object, [])
    gaps += workload_gaps.unserved(other_objects)
    gaps += [gap for part in parts for gap in part.rendered.gaps]
    documents = {obj.reference: document for part in parts for obj, document in part.decoded_documents}
    snapshot = Snapshot(
        without_owned(dict(by_model)),
        source="manifests",
        problems=list(dict.fromkeys(problem for part in parts for problem in part.problems)),
        gaps=list(dict.fromkeys(gaps)),
        other_objects=other_objects,
        chart_defaults=chart_hints.rendered_with_defaults(documents),
        pinned_by_chart=chart_hints.pinned_to_one_replica(documents),
    )
    return Environment(name, snapshot, documents)
