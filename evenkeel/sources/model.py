"""The types that renderers, GitOps controllers and their callers share."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import IntEnum
from pathlib import Path
from typing import Any

from evenkeel.base.profile.environments import DeclaredEnvironment
from evenkeel.base.result.coverage import CoverageGap
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.unstructured import get_nested
from evenkeel.sources import reach

Manifest = dict[str, Any]


class SourceError(Exception):
    """A chart, an overlay or a GitOps resource can't be rendered. The message is one line, with the next step.

    `inputs` are the other sources that it would have used, which mean nothing without it.
    """

    def __init__(self, message: str, inputs: Collection[Path] = ()) -> None:
        super().__init__(message)
        self.inputs = inputs


@dataclass(frozen=True)
class Location:
    """The first line of a YAML document, counted from 1, in a file of the repository. The path is absolute."""

    file: Path
    line: int = 1


@dataclass(frozen=True)
class HelmValues:
    """The place in the repository where the values of a release are set with the highest precedence.

    `path` leads from the document at `location` to the values, such as `("spec", "values")` in a HelmRelease. It is
    empty for a values file. `chart` is the directory of the chart, which is outside the repository if it was fetched.
    `release` is the `helm.Release` that was rendered, with which other values can be tried. If `is_generated`, a
    template produces the values, so they can't be edited, and `location` is that of the release.
    """

    location: Location
    chart: Path
    path: tuple[str | int, ...] = ()
    release: object = field(default=None, compare=False, repr=False)
    is_generated: bool = False


@dataclass(frozen=True)
class Overlay:
    """The directory of a kustomization that was built."""

    directory: Path


@dataclass(frozen=True)
class Document:
    """A rendered object and its source.

    `location` is where a user would look for it: its manifest, its template, or the resource that installs a chart from
    elsewhere. `layers` are the places that can change it, innermost first. A plain manifest has none.
    `duplicate_keys` are the paths of the keys that its chart printed twice. One that `is_hook` stays after an
    installation, but is no part of the Helm `release`. One that `is_install_only` is not applied by `helm upgrade`.
    """

    content: Manifest
    location: Location
    layers: tuple[HelmValues | Overlay, ...] = ()
    duplicate_keys: frozenset[tuple[str | int, ...]] = frozenset()
    is_hook: bool = False
    release: str = ""
    is_install_only: bool = False

    @property
    def group(self) -> str:
        """The API group, which is empty for the core group."""
        return str(self.content.get("apiVersion")).rpartition("/")[0]

    @property
    def kind(self) -> str:
        """The kind of the object."""
        return str(self.content.get("kind"))

    @property
    def namespace(self) -> str:
        """The namespace, or an empty string if the object names none."""
        return str(get_nested(self.content, "metadata.namespace") or "")

    @property
    def name(self) -> str:
        """The name, or an empty string if the object has none."""
        return str(get_nested(self.content, "metadata.name") or "")

    @property
    def reference(self) -> str:
        """The kind, namespace and name, such as `HelmRelease shop/redis`."""
        return f"{self.kind} {self.namespace}/{self.name}" if self.namespace else f"{self.kind} {self.name}"

    def gap(self, reason: str, code: ReasonCode = ReasonCode.NONE) -> CoverageGap:
        """Return the gap that says why what this object installs was not evaluated."""
        return self._gap(reason, code, (), reach.target_namespaces(self.content))

    def own_gap(self, reason: str, code: ReasonCode = ReasonCode.NONE) -> CoverageGap:
        """Return the gap that says why this object itself, which installs nothing, was not evaluated."""
        kinds = reach.own_kinds(str(self.content.get("apiVersion")), self.kind)
        return self._gap(reason, code, kinds, (self.namespace,) if self.namespace else ())

    def _gap(self, reason: str, code: ReasonCode, kinds: tuple[str, ...], namespaces: tuple[str, ...]) -> CoverageGap:
        file, line = str(self.location.file), self.location.line
        return CoverageGap(
            name=self.reference,
            reason=reason,
            reason_code=code,
            file=file,
            line=line,
            kinds=kinds,
            namespaces=namespaces,
        )


@dataclass
class Rendered:
    """The result of rendering a directory, a chart or a GitOps resource.

    `inputs` are the absolute paths of the manifests, values files, kustomization directories and chart directories that
    were used, or that failed. They are not audited again by themselves. `destination` names the cluster that the
    objects are sent to, and is empty for the cluster of the resource that installs them. `ignored` are the inputs that
    Flux's ignore rules leave out.
    """

    documents: list[Document] = field(default_factory=list)
    gaps: list[CoverageGap] = field(default_factory=list)
    inputs: set[Path] = field(default_factory=set)
    destination: str = ""
    ignored: set[Path] = field(default_factory=set)

    def extend(self, other: Rendered) -> None:
        """Add the documents, gaps and inputs of `other`."""
        self.documents += other.documents
        self.gaps += other.gaps
        self.inputs |= other.inputs
        self.ignored |= other.ignored


class Purpose(IntEnum):
    """What an environment may be for, from the purpose that matters most to the one that matters least."""

    DEPLOYED = 1  # production, or nothing says otherwise
    PRE_PRODUCTION = 2
    NOT_INSTALLED = 3
    SAMPLE = 4


@dataclass(frozen=True)
class Guess:
    """The likely purpose of an environment, and the reason as a clause. It may name or propose, but never decide."""

    purpose: Purpose = Purpose.DEPLOYED
    reason: str = ""


@dataclass(frozen=True)
class Environment:
    """The objects that run together in one cluster.

    Attributes:
        name: The same in every checkout of the repository.
        snapshot: Its objects and gaps.
        documents: The source of each rendered object, by the `reference` of the object in `snapshot`. An object that is
            not in it is a plain manifest, at its `file` and `line`.
        is_declared: Whether the policy declares it. Otherwise it was discovered, with a `guess` at its purpose.
        declare: Returns its normalized declaration, relative to the root of the repository, if it can have one.
        gates: Whether it decides the verdict.
        source_paths: The files and directories that it was rendered from, relative to that root.
        rendered_from: What its sources are, in a few words.
        inputs: The files and directories that were read for it.
        read_paths: Those that were read for any environment that was discovered with it.
        unrendered_paths: Those that only a Helmfile names which was not rendered.
        outside: The manifests, charts, overlays and dumps of the repository that belong to no environment.
        base: The environment before a change that is under review. Only its annotations waive.
        has_debt: Whether the baseline accepts its findings and outages.
        tries_patches: Whether its audit estimates what the patches of failing cells achieve, which reports show.
        siblings: All environments that were rendered with it, by name.
    """

    name: str
    snapshot: Snapshot
    documents: Mapping[str, Document] = field(default_factory=dict)
    is_declared: bool = False
    declare: Callable[[], DeclaredEnvironment | None] = field(default=lambda: None, compare=False, repr=False)
    gates: bool = True
    guess: Guess = field(default_factory=Guess)
    source_paths: tuple[str, ...] = ()
    rendered_from: str = ""
    inputs: frozenset[Path] = frozenset()
    read_paths: frozenset[Path] = frozenset()
    unrendered_paths: frozenset[Path] = frozenset()
    outside: Sequence[str] = ()
    base: Snapshot | None = None
    has_debt: bool = True
    tries_patches: bool = True
    siblings: Mapping[str, Snapshot] = field(default_factory=dict)


def with_siblings(environments: Sequence[Environment]) -> list[Environment]:
    """Return the environments, each with all of them as its `siblings`."""
    siblings = {environment.name: environment.snapshot for environment in environments}
    return [replace(environment, siblings=siblings) for environment in environments]
