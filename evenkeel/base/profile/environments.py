"""The policy's declarations of environments, which list the charts, overlays and files that a repository deploys.

A declaration only describes sources. It can't name a command to run.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping

from msgspec.structs import fields, replace

from evenkeel.base.profile.section import Section, matches_any_glob

FORMATS = {
    "files": ("recursive", "namespace", "substitute"),
    "kustomize": ("namespace",),
    "chart": ("release", "namespace", "values", "set"),
    "flux": (),
    "helmfile": ("environment",),
    "openshift_template": ("namespace", "set"),
    "dump": (),
}
"""The keys that name a source, each with the keys that may accompany it."""


class DeclaredSource(Section, frozen=True, omit_defaults=True):
    """One thing that is installed. Paths are relative to the policy. Its Flux and Argo CD resources are followed."""

    files: str | tuple[str, ...] = ""
    """Files and directories of manifests, as for `kubectl apply -f`."""
    kustomize: str = ""
    """The directory of a kustomization."""
    chart: str = ""
    """The directory or the archive of a Helm chart."""
    flux: str = ""
    """The directory that Flux is bootstrapped with."""
    helmfile: str = ""
    """A Helmfile. It is rendered only with `--allow-helmfile`."""
    openshift_template: str = ""
    """A file with an OpenShift Template."""
    dump: str = ""
    """The file or directory of a cluster dump. It must be the only source of its environment."""
    recursive: bool = False
    """Whether `files` includes subdirectories, as with `kubectl apply -R`."""
    release: str = ""
    """The name of the Helm release. The default is the name in Chart.yaml."""
    namespace: str = ""
    """The namespace of the objects that name none."""
    values: tuple[str, ...] = ()
    """The chart's values files, as for `helm --values`."""
    set: Mapping[str, str | int | bool] = {}
    """Values as for `helm --set`, or the parameters of an OpenShift Template."""
    substitute: Mapping[str, str | int | bool] = {}
    """The values of the placeholders in `files`. A key stands for `$KEY` and `${KEY}` if the files have one of these,
    and otherwise for itself, such as `__TAG__`."""
    environment: str = ""
    """The environment of the Helmfile."""

    def __post_init__(self) -> None:
        if sum(key in FORMATS for key in self.given_keys) != 1:
            raise ValueError(f"expected exactly one of {', '.join(FORMATS)}; list several under sources")
        if others := [key for key in self.given_keys if key not in (self.format, *FORMATS[self.format])]:
            raise ValueError(f"{others[0]} does not apply to {self.format}")

    @property
    def given_keys(self) -> list[str]:
        """The keys of the source that have a value."""
        return [key for key in _SOURCE_KEYS if getattr(self, key)]

    @property
    def format(self) -> str:
        """The key of `FORMATS` that it has."""
        return next(key for key in FORMATS if getattr(self, key))

    @property
    def paths(self) -> tuple[str, ...]:
        """The value of that key. Only `files` may have several."""
        value = getattr(self, self.format)
        return (value,) if isinstance(value, str) else tuple(value)

    def describe(self) -> str:
        """Return the format and the paths, such as `chart shop with prod.yaml`, without values that may be secret."""
        return f"{self.format} {', '.join(self.paths)}" + (f" with {', '.join(self.values)}" if self.values else "")


_SOURCE_KEYS = tuple(field.name for field in fields(DeclaredSource))


class OnKind(Section, frozen=True, omit_defaults=True):
    """What differs when `evenkeel run` installs an environment on kind. No audit reads this."""

    values: tuple[str, ...] = ()
    """Further values files for each of its charts."""
    set: Mapping[str, str | int | bool] = {}
    """Further values for each of its charts, as for `helm --set`."""
    sources: tuple[DeclaredSource, ...] = ()
    """What is installed instead of its own sources, such as an overlay for kind."""
    prerequisites: tuple[DeclaredSource, ...] = ()
    """What is installed first, in order: CRDs, operators, and stand-ins for Secrets and cloud services."""


class DeclaredEnvironment(DeclaredSource, frozen=True):
    """What runs together in one cluster. It has the keys of one source, or a list of `sources`."""

    sources: tuple[DeclaredSource, ...] = ()
    destination: str = ""
    """The remote cluster that its Flux or Argo CD resources install into. The default is the cluster that runs them."""
    skip: tuple[str, ...] = ()
    """The GitOps resources of its sources that belong to another environment, such as `Application argocd/dev`."""
    namespaces: tuple[str, ...] = ()
    """Its namespaces, if environments share a cluster, as globs. One that begins with `!` excludes."""
    gate: bool = True
    """Whether its failures fail an audit or a pull request. If false, they are only reported."""
    kind: OnKind = OnKind()

    def __post_init__(self) -> None:
        if not self.sources:
            DeclaredSource.__post_init__(self)
        elif self.given_keys:
            raise ValueError(f"{self.given_keys[0]} can't be combined with sources; move it into one of them")
        elif len(self.sources) > 1 and any(source.dump for source in self.sources):
            raise ValueError("a dump must be the only source of its environment")
        if (self.kind.values or self.kind.set) and not any(source.chart for source in self.sources_on_kind):
            raise ValueError("kind.values and kind.set apply to charts; name an overlay or files under kind.sources")

    @property
    def sources_on_kind(self) -> list[DeclaredSource]:
        """The sources that are installed on kind after the prerequisites, with kind's values added to each chart."""
        kind = self.kind
        return [
            replace(source, values=(*source.values, *kind.values), set={**source.set, **kind.set})
            if source.chart
            else source
            for source in kind.sources or self._own_sources
        ]

    @property
    def _own_sources(self) -> tuple[DeclaredSource, ...]:
        return self.sources or (DeclaredSource(**{key: getattr(self, key) for key in _SOURCE_KEYS}),)

    def normalized(self, locate: Callable[[str], str] = str) -> DeclaredEnvironment:
        """Return it with a list of `sources` that each have one path, and with `locate` applied to all paths."""
        own_keys = (key for key in self.__struct_fields__ if key not in _SOURCE_KEYS)
        settings = {key: getattr(self, key) for key in own_keys}
        kind = replace(
            self.kind,
            values=tuple(map(locate, self.kind.values)),
            sources=_with_one_path(self.kind.sources, locate),
            prerequisites=_with_one_path(self.kind.prerequisites, locate),
        )
        # Keep the original object if nothing changed: msgspec omits a default by identity, not by equality.
        kind = self.kind if kind == self.kind else kind
        settings.update(sources=_with_one_path(self._own_sources, locate), kind=kind)
        return DeclaredEnvironment(**settings)

    def has_namespace(self, name: str) -> bool:
        """Return whether `namespaces` leaves this one in."""
        excluded = [pattern[1:] for pattern in self.namespaces if pattern.startswith("!")]
        included = [pattern for pattern in self.namespaces if not pattern.startswith("!")]
        return matches_any_glob(name, included or ["*"]) and not matches_any_glob(name, excluded)


def _with_one_path(sources: tuple[DeclaredSource, ...], locate: Callable[[str], str]) -> tuple[DeclaredSource, ...]:
    return tuple(
        replace(source, **{source.format: locate(path)}, values=tuple(map(locate, source.values)))
        for source in sources
        for path in source.paths
    )
