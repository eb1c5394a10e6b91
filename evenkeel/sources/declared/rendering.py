"""Renders declared environments as their installers would.

A `Part` holds rendered objects: those of one source, or all those of one cluster. A destination is the name of a
cluster into which GitOps resources install. `LOCAL`, the empty name, is the cluster that holds those resources.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

from evenkeel.base.extensions import collect_by_key
from evenkeel.base.inputs.limits import MAX_ENVIRONMENTS
from evenkeel.base.profile.environments import DeclaredEnvironment, DeclaredSource
from evenkeel.base.result.coverage import CoverageGap
from evenkeel.base.wording import did_you_mean, join_truncated
from evenkeel.kube.snapshot import gc_pause
from evenkeel.sources import formats, helm
from evenkeel.sources.declared.declaration import Declaration
from evenkeel.sources.dumps.reading import read_dump
from evenkeel.sources.formats.source import Source
from evenkeel.sources.model import Environment, Rendered, SourceError, with_siblings
from evenkeel.sources.parts import Part, assemble, render_sources, with_installed
from evenkeel.sources.reconcile import LOCAL, is_installer
from evenkeel.sources.repository import Repository
from evenkeel.sources.selection import select_names

_FORMATS: dict[str, Callable[[Repository, Path, DeclaredSource], Source]] = collect_by_key(formats, "DECLARED")


def render(declaration: Declaration, names: Sequence[str]) -> list[Environment]:
    """Return the named environments in the order of the declaration. What can't be rendered is a gap.

    Raises:
        SourceError: One of their sources does not exist, or is no dump although it is declared as one.
        LimitError: The input exceeds a limit.
    """
    chosen = declaration.only(names)
    if len(chosen.environments) > MAX_ENVIRONMENTS.value:
        raise MAX_ENVIRONMENTS.exceeded("the policy declares more than")
    chosen.check()
    renderer = _Renderer(declaration, chosen)
    with gc_pause.paused():
        renderer.prepare([source for environment in chosen.environments.values() for source in environment.sources])
        return with_siblings([renderer.environment(name) for name in chosen.environments])


def render_selected(declaration: Declaration, within: Sequence[str], patterns: Sequence[str]) -> list[Environment]:
    """Render the environments named in `within` that match the `--environment` patterns. Errors are as for `render`.

    An environment gates if it can fail the audit. A user who asks for one wants a verdict, so the results gate whatever
    the policy says in two cases: if patterns were given, or if `within` has only some of the declared environments and
    none of those gates.
    """
    declared = declaration.environments
    is_asked_for = bool(patterns) or (len(within) < len(declared) and not any(declared[name].gate for name in within))
    environments = render(declaration, select_names(within, patterns))
    return [replace(environment, gates=environment.gates or is_asked_for) for environment in environments]


def describe(environment: DeclaredEnvironment) -> str:
    """Return the sources of a normalized environment in a few words."""
    return join_truncated([source.describe() for source in environment.sources], 2, "; ")


def documents(declaration: Declaration, name: str) -> Rendered:
    """Return the manifests of an environment that is no dump, and its gaps. It raises like `render`."""
    chosen = declaration.only([name])
    chosen.check()
    renderer = _Renderer(declaration, chosen)
    renderer.prepare(chosen.environments[name].sources)
    return renderer.documents(chosen.environments[name])


class _Renderer:
    """Renders each source and each cluster once, however many environments share it. Both are keyed by their `repr`."""

    def __init__(self, declaration: Declaration, chosen: Declaration) -> None:
        self._gating = [environment for environment in chosen.environments.values() if environment.gate]
        self._repository = declaration.repository
        self._environments = declaration.environments
        self._parts: dict[str, Part] = {}
        self._clusters: dict[str, Mapping[str, Part]] = {}

    def prepare(self, declared: Sequence[DeclaredSource]) -> None:
        distinct = {repr(source): source for source in declared if not source.dump}
        sources = list(map(self._source, distinct.values()))
        self._parts = dict(zip(distinct, render_sources(self._repository, sources), strict=True))

    def environment(self, name: str) -> Environment:
        declared = self._environments[name]
        environment = self._of_dump(name, declared) if declared.sources[0].dump else self._of_manifests(name, declared)
        return replace(
            environment,
            is_declared=True,
            gates=declared.gate,
            source_paths=tuple(source.paths[0] for source in declared.sources),
            rendered_from=describe(declared),
            declare=lambda: declared,
        )

    def documents(self, declared: DeclaredEnvironment) -> Rendered:
        """Return the manifests and gaps of the environment's destination, without other namespaces' workloads."""
        clusters = self._installed(declared.sources, declared.skip)
        gaps = self._destination_gaps(declared, clusters)
        if (own := clusters.get(declared.destination)) is None:
            return Rendered(gaps=gaps)
        rendered = _within_namespaces(own, declared).rendered
        return replace(rendered, gaps=[*rendered.gaps, *gaps])

    def _path(self, declared: DeclaredSource) -> Path:
        return self._repository.resolve(self._repository.root, declared.paths[0])

    def _source(self, declared: DeclaredSource) -> Source:
        source = _FORMATS[declared.format](self._repository, self._path(declared), declared)
        return replace(source, render=partial(_in_namespace, source.render, declared.namespace))

    def _of_dump(self, name: str, declared: DeclaredEnvironment) -> Environment:
        path = self._path(declared.sources[0])
        if (snapshot := read_dump([path])) is None:
            raise SourceError(
                f"environment {name}: {self._repository.label(path)} has no running pods; declare `files`"
            )
        files = frozenset(Path(obj.file) for objects in snapshot.objects.values() for obj in objects)
        return Environment(name, snapshot, inputs=files, read_paths=files)

    def _of_manifests(self, name: str, declared: DeclaredEnvironment) -> Environment:
        """Return the environment of what the sources install in the declared destination and namespaces.

        It also has gaps for what they install elsewhere, if no environment audits that. The files that only an
        unrendered Helmfile names do not count as read.
        """
        parts = [self._parts[key] for key in dict.fromkeys(map(repr, declared.sources))]
        clusters = self._installed(declared.sources, declared.skip)
        gaps = [*self._destination_gaps(declared, clusters), *self._unclaimed(declared, clusters)]
        only_gaps = Part(self._repository, parts[0].path, Rendered(gaps=gaps))
        own_cluster = clusters.get(declared.destination) or Part(self._repository, parts[0].path)
        inputs = frozenset(path for part in clusters.values() for path in part.rendered.inputs)
        unrendered = frozenset(path for part in parts if part.is_unrendered_helmfile for path in part.rendered.inputs)
        unrendered -= {path for part in parts if not part.is_unrendered_helmfile for path in part.rendered.inputs}
        environment = assemble(name, [_within_namespaces(own_cluster, declared), only_gaps])
        return replace(environment, inputs=inputs, read_paths=inputs - unrendered, unrendered_paths=unrendered)

    def _installed(self, sources: tuple[DeclaredSource, ...], skip: Sequence[str]) -> Mapping[str, Part]:
        """Return the sources' objects and all that they install, by destination. `skip` names installers to omit."""
        key = repr((sources, skip))
        if key not in self._clusters:
            parts = (self._parts[source_key] for source_key in dict.fromkeys(map(repr, sources)))
            self._clusters[key] = with_installed([_without_installers(part, skip) for part in parts])
        return self._clusters[key]

    def _unclaimed(self, declared: DeclaredEnvironment, clusters: Mapping[str, Part]) -> Iterator[CoverageGap]:
        """Yield a gap for each cluster and workload that the sources of `declared` install, but no environment audits.

        `clusters` has what the sources install, by destination. An environment claims a workload if it has the same
        destination, shares a source that installs the workload, and includes its namespace. A remote cluster is a
        single gap unless some environment has it as its destination and has all of these sources.
        """
        for destination, part in sorted(clusters.items()):
            claims = [
                (other, shared_sources)
                for other in (declared, *self._environments.values())
                if other.destination == destination
                and (shared_sources := tuple(source for source in declared.sources if source in other.sources))
            ]
            if destination != LOCAL and not any(shared_sources == declared.sources for _, shared_sources in claims):
                reason = "GitOps resources install into it; declare an environment with this `destination`"
                yield CoverageGap(name=f"cluster {destination}", reason=reason)
                continue
            unclaimed = {(workload.namespace, workload.reference) for workload in part.workloads}
            for other, shared_sources in claims:
                if unclaimed and (from_shared := self._installed(shared_sources, declared.skip).get(destination)):
                    unclaimed -= {
                        (workload.namespace, workload.reference)
                        for workload in from_shared.workloads
                        if other.has_namespace(workload.namespace)
                    }
            reason = "`namespaces` or `destination` leaves it out; declare an environment for it, which need not gate"
            for namespace, reference in sorted(unclaimed):
                yield CoverageGap(name=reference, reason=reason, namespaces=(namespace,))

    def _destination_gaps(self, declared: DeclaredEnvironment, clusters: Mapping[str, Part]) -> list[CoverageGap]:
        """Return the gaps that may hide objects of a remote `destination`, and one if nothing installs into it.

        A gap in the local cluster may be a GitOps resource that installs into the destination. Such gaps are included,
        unless an environment that can fail the audit already reports the local cluster of the same sources.
        """
        if not declared.destination:
            return []
        remote = clusters.keys() - {LOCAL}
        is_local_cluster_audited = any(
            other.sources == declared.sources and not other.destination for other in self._gating
        )
        gaps = [] if is_local_cluster_audited else list(clusters[LOCAL].rendered.gaps)
        if declared.destination not in remote:
            reason = (
                f"no GitOps resource installs into it{did_you_mean(declared.destination, remote) if remote else ''}"
            )
            gaps.append(CoverageGap(name=f"cluster {declared.destination}", reason=reason))
        return gaps


def _in_namespace(render_source: Callable[[], Rendered], namespace: str) -> Rendered:
    rendered = render_source()
    return replace(rendered, documents=helm.in_namespace(rendered.documents, namespace))


def _within_namespaces(part: Part, declared: DeclaredEnvironment) -> Part:
    others = {workload.namespace for workload in part.workloads if not declared.has_namespace(workload.namespace)}
    return part.without_namespaces(others)


def _without_installers(part: Part, references: Sequence[str]) -> Part:
    documents = [
        document
        for document in part.rendered.documents
        if not (is_installer(document) and document.reference in references)
    ]
    return replace(part, rendered=replace(part.rendered, documents=documents))
