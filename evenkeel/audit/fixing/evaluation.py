"""Renders and audits the workspace. An environment that a change did not touch is not audited again."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path

import msgspec

from evenkeel.audit.fixing import second_pods
from evenkeel.audit.fixing.model import Audited, FixError, State
from evenkeel.audit.fixing.workspace import read_if_present
from evenkeel.base.result.model import Run
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.impact import cluster_version
from evenkeel.sources import kustomize
from evenkeel.sources.declared import inputs, rendering
from evenkeel.sources.declared.declaration import Declaration
from evenkeel.sources.environments import discover
from evenkeel.sources.model import Environment, HelmValues, Overlay
from evenkeel.sources.reconcile import mentions_installer
from evenkeel.sources.repository import RenderOptions, Repository
from evenkeel.sources.selection import select_environments

Audit = Callable[[Environment], Run]
"""Runs the controls and the simulation on an environment."""

NO_SOURCE = "a cluster dump has no source to edit; name the manifests, chart or overlay that it was deployed from"


@dataclass
class Evaluator:
    """Renders and audits the environments in `paths`.

    With `whole_repository`, it also audits the other environments of `repository` that share a file with them.
    `patterns` are those of `--environment`, and `scale` those of `--scale`. Without a `kubernetes_version`, the
    `version_bound` of all environments holds for each, because the input does not show which of them share a cluster.
    """

    repository: Repository
    paths: Sequence[Path]
    patterns: Sequence[str]
    audit: Audit
    progress: Callable[[str], None]
    scale: Sequence[str] = ()
    kubernetes_version: str = ""
    declaration: Declaration | None = None
    whole_repository: bool = False
    version_bound: cluster_version.Bound | None = None
    _sharing: list[str] | None = None
    _runs: dict[tuple[str, bool, bytes], Run] = field(default_factory=dict)

    def evaluate(self) -> State:
        """Render and audit the environments from the current files of the workspace, and return them by name.

        With `whole_repository`, the other environments that share a file with them are included, as "/NAME".
        The `selected` environments are the ones to fix: those that match `patterns` or, without patterns, those whose
        failures fail the audit. The `excluded` ones were left out by `patterns`, and must not change.

        Raises:
            FixError: The paths hold nothing but cluster dumps.
        """
        environments = [e for e in self._in_paths() if not e.snapshot.live]
        if not environments:
            raise FixError(NO_SOURCE)
        matching = {match.name for match in select_environments(environments, self.patterns)}
        others = self._others(environments) if self.whole_repository else []
        if not self.kubernetes_version and not self.version_bound:
            self.version_bound = cluster_version.upper_bound(rendered.snapshot for rendered in (*environments, *others))
        state = {}
        for environment in map(self._as_declared, environments):
            run = self._run(environment)
            matches_patterns = environment.name in matching
            is_selected = matches_patterns if self.patterns else run.cluster.gates
            state[environment.name] = Audited(environment, run, selected=is_selected, excluded=not matches_patterns)
        for environment in map(self._as_declared, others):
            is_excluded = environment.name in self._declared_in_paths
            state[f"/{environment.name}"] = Audited(
                environment, self._run(environment), selected=False, excluded=is_excluded
            )
        evidence = second_pods.find_evidence(state, self.scale)
        return {name: replace(audited, second_pod_evidence=evidence[name]) for name, audited in state.items()}

    def may_affect_others(self, state: State) -> bool:
        """Return whether environments outside the paths may use a file that a fix could change.

        That is the case if a kustomization elsewhere includes something in the paths, if the environments in the paths
        install something from elsewhere, or if something elsewhere may install one of their charts. If the policy
        declares the environments, it is the case whenever one of them is missing from `state`.
        """
        if self.declaration is not None:
            evaluated = {name for name, audited in state.items() if audited.environment.is_declared}
            return any(name not in evaluated for name in self.declaration.environments)
        values = self.repository.options.values
        if any(file.name == "values.yaml" and file.with_name("Chart.yaml").exists() for file in values):
            return True  # the defaults of a chart are part of all its releases
        if self.repository.root in self.paths:
            return False
        documents = [document for audited in state.values() for document in audited.environment.documents.values()]
        charts = {
            layer.chart.name for rendered in documents for layer in rendered.layers if isinstance(layer, HelmValues)
        }
        if charts and any(name in text for text in self._installers_elsewhere() for name in charts):
            return True
        for document in documents:
            outermost = document.layers[-1] if document.layers else document
            place = outermost.directory if isinstance(outermost, Overlay) else outermost.location.file
            if not self._is_selected(place) and place not in values:
                return True
        others = (directory for directory in self._kustomizations() if not self._is_selected(directory))
        return any(self._is_selected(path) for other in others for path in kustomize.inputs(self.repository, other))

    @cached_property
    def _declared_in_paths(self) -> list[str]:
        return self.declaration.names_within(self.paths) if self.declaration else []

    def _in_paths(self) -> list[Environment]:
        if self.declaration is None or not self._declared_in_paths:
            return discover(self.paths, self.repository.options)
        return rendering.render_selected(self.declaration, self._declared_in_paths, self.patterns)

    def _others(self, own: Sequence[Environment]) -> list[Environment]:
        """Return the environments of the repository that share an input file with those in `own`.

        If the policy declares the environments, only those that may read such a file are rendered. The first call
        decides which environments share a file, and later calls reuse those names.
        """
        files = {path for environment in own for path in environment.inputs}
        if self.declaration is None:
            others = discover([self.repository.root], self._options_for_others)
        else:
            names = self._sharing if self._sharing is not None else _may_read(self.declaration, files)
            own_names = {environment.name for environment in own if environment.is_declared}
            others = rendering.render(self.declaration, [name for name in names if name not in own_names])
        if self._sharing is None:
            self._sharing = [
                other.name for other in others if not other.snapshot.live and not files.isdisjoint(other.inputs)
            ]
        return [other for other in others if other.name in self._sharing]

    @cached_property
    def _options_for_others(self) -> RenderOptions:
        return replace(self.repository.options, values=(), set_values=())

    def _as_declared(self, environment: Environment) -> Environment:
        """Return the environment with two settings that manifests lack: the Kubernetes version, and `--scale`.

        The snapshot is copied, because the original may have cached results that were computed without them.
        """
        snapshot = environment.snapshot.with_objects(environment.snapshot.objects)
        if version := f"1.{self.version_bound.minor}" if self.version_bound else self.kubernetes_version:
            snapshot.cluster["version"] = version
        # A chart that allows only one replica suggests that its workload can't run two. `--scale` overrides that hint.
        pinned = snapshot.pinned_by_chart
        snapshot.pinned_by_chart = frozenset(
            reference for reference in pinned if not second_pods.is_named(reference, self.scale)
        )
        return replace(environment, snapshot=snapshot)

    def _is_selected(self, path: Path) -> bool:
        return any(path.is_relative_to(selected) for selected in self.paths)

    def _installers_elsewhere(self) -> Iterator[str]:
        """Yield the text of each YAML file outside `paths` that may install a chart, such as a HelmRelease."""
        for parent, _, names in os.walk(self.repository.root):
            for file in (Path(parent, name) for name in names if name.endswith((".yaml", ".yml"))):
                if not self._is_selected(file) and not file.is_symlink():
                    text = (read_if_present(file) or b"").decode(errors="replace")
                    if mentions_installer(text) or any(word in text for word in ("file://", "helmCharts", "releases:")):
                        yield text

    def _kustomizations(self) -> Iterator[Path]:
        directories = (Path(parent) for parent, _, _ in os.walk(self.repository.root))
        return filter(kustomize.has_kustomization, directories)

    def _run(self, environment: Environment) -> Run:
        key = (environment.name, environment.gates, _fingerprint(environment.snapshot))
        if key not in self._runs:
            self.progress(f"auditing {environment.name}")
            self._runs[key] = self.audit(environment)
        return self._runs[key]


def _may_read(declaration: Declaration, files: set[Path]) -> list[str]:
    """Return the names of the declared environments that may read one of the `files`."""
    places = {
        name: inputs.possible_inputs(declaration.repository, declared)
        for name, declared in declaration.environments.items()
    }
    return [name for name in places if any(inputs.is_within(file, places[name]) for file in files)]


def _fingerprint(snapshot: Snapshot) -> bytes:
    """Return a digest of all that an audit depends on, except for line numbers."""
    digest = hashlib.sha256(
        repr((snapshot.cluster, [gap.name for gap in snapshot.gaps], len(snapshot.problems))).encode()
    )
    for objects in (*snapshot.objects.values(), snapshot.other_objects):
        for obj in objects:
            digest.update(repr(msgspec.structs.replace(obj, line=0)).encode(errors="backslashreplace"))
    return digest.digest()
