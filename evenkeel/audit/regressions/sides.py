"""Chooses and renders the environments of the work tree and of the base that a comparison needs.

A change may edit the declared sources of an environment, but nothing shows that the deployment job was changed to
match. As long as the sources that the base declares still exist, they are therefore audited too. They are called the
"former" sources.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import NamedTuple

from msgspec import structs

from evenkeel.audit.regressions.base_tree import BaseTree
from evenkeel.audit.regressions.object_edits import ObjectEdits
from evenkeel.audit.regressions.pairing import pair_environments
from evenkeel.audit.regressions.settings import Settings
from evenkeel.base.profile import ProfileError
from evenkeel.base.profile.environments import DeclaredEnvironment, DeclaredSource
from evenkeel.base.result.base_comparison import Difference, SourceLine
from evenkeel.base.result.cell_comparison import Direction
from evenkeel.kube.snapshot import manifests
from evenkeel.sources.declared import declaration as declarations
from evenkeel.sources.declared import inputs, rendering
from evenkeel.sources.declared.declaration import Declaration
from evenkeel.sources.environments import discover
from evenkeel.sources.formats import files
from evenkeel.sources.model import Environment
from evenkeel.sources.parts import assemble
from evenkeel.sources.repository import RenderOptions, Repository
from evenkeel.sources.selection import matching_names, select_names


class FormerSources(NamedTuple):
    """An environment of the base, and what its sources render in the work tree.

    If it `may_lack_additions`, its objects may rightly refer to new services that only other sources have.
    """

    before: Environment
    after: Environment
    may_lack_additions: bool


@dataclass(frozen=True)
class Sides:
    """What was rendered. `pairs` has the environment of the base that each current one continues."""

    current: Sequence[Environment]
    earlier: Sequence[Environment]
    pairs: Mapping[str, Environment]
    former: Sequence[FormerSources]
    declaration: Declaration | None = None  # None if the environments were discovered
    source_changes: Sequence[Difference] = ()
    untouched: Mapping[str, bool] = field(default_factory=dict)  # whether each gates; they were not rendered
    inputs_of_others: frozenset[Path] = frozenset()  # what the environments that were not rendered may read

    @property
    def is_declared(self) -> bool:
        """Whether the base's policy declares the environments."""
        return self.declaration is not None


def read(tree: BaseTree, settings: Settings, options: RenderOptions, patterns: Sequence[str]) -> Sides:
    """Return the environments that the base declares and the change touches, or else all that are discovered.

    A declaration is the list of environments in the policy. Three versions of it matter: `newest` is that of the base
    branch's latest commit, `older` that of the merge base, and `proposed` that of the work tree. `approved` is the
    base's declaration, limited to the sources that this branch has. It is compared with `merged`, which is the
    declaration that merging the change would leave. If the base declares nothing in the audited paths, the environments
    are discovered from the files instead.

    Raises:
        SourceError: A source that the work tree declares does not exist.
        SelectionError: A pattern matches nothing.
        ProfileError: A policy is invalid.
        OSError, LimitError: A tree can't be read.
    """
    root = options.root.resolve() if options.root else tree.work_tree
    checkout = Repository(root if root.is_relative_to(tree.work_tree) else tree.work_tree, options)
    base = Repository(tree.counterpart(checkout.root), tree.options_in_base(options))
    file = settings.approved_policy(tree)
    newest = declarations.read(tree.at_head(file), Repository(tree.at_head(checkout.root))) if file else None
    if file is None or newest is None:
        return _discovered(tree, settings.paths, patterns, base, checkout)
    older = Declaration(base, {})
    with suppress(ProfileError):
        older = declarations.read(tree.counterpart(file), base) or older
    approved = Declaration(checkout, dict(_for_merge_base(newest, older, checkout)))
    if not approved.names_within(settings.paths):
        return _discovered(tree, settings.paths, patterns, base, checkout)
    policy = settings.policy()
    proposed = declarations.read(policy, checkout) if policy and policy.exists() else None
    merged = _merged(proposed, older, approved) if proposed else approved
    merged.check_covers(settings.paths)
    return _Declared(tree, base, approved, merged).read(settings.paths, patterns)


def _for_merge_base(
    newest: Declaration, older: Declaration, checkout: Repository
) -> Iterator[tuple[str, DeclaredEnvironment]]:
    """Yield the environments that the base's newest commit declares, limited to the sources that the branch has.

    A source may be in the merge base (`older`) or only in the checkout, as is the output of a rendering job. If a
    source is in neither, the merge base's declaration of the environment is used, plus the new sources that exist.
    """
    current = Declaration(checkout, {})
    for name, environment in {**older.environments, **newest.environments}.items():
        present = tuple(source for source in environment.sources if older.has(source) or current.has(source))
        if present != environment.sources and (old := older.environments.get(name)):
            added = (
                candidate for candidate in present if all(candidate.paths != source.paths for source in old.sources)
            )
            yield name, structs.replace(old, sources=(*old.sources, *added), gate=environment.gate)
        elif present:
            yield name, structs.replace(environment, sources=present)


def _merged(proposed: Declaration, older: Declaration, approved: Declaration) -> Declaration:
    """Return the declaration as a merge would leave it: the base's, except for what the change has edited."""
    own = proposed.environments
    merged = {
        name: (approved.environments if own.get(name) == older.environments.get(name) else own).get(name)
        for name in (*own, *approved.environments)
    }
    return replace(proposed, environments={name: declared for name, declared in merged.items() if declared})


def _discovered(
    tree: BaseTree, paths: Sequence[Path], patterns: Sequence[str], base: Repository, checkout: Repository
) -> Sides:
    """Return the environments that are discovered from the files of the work tree and of the base.

    If a selected environment has changed and now comes from other sources, its former sources are rendered too.
    """
    current, earlier = discover(paths, checkout.options), tree.discover(paths, checkout.options)
    pairs = pair_environments(current, earlier)
    names = select_names([environment.name for environment in current], patterns)
    former = []
    for new in (environment for environment in current if environment.name in pairs and environment.name in names):
        old = pairs[new.name]
        declared = None if ObjectEdits(old, new).is_empty else old.declare()
        if declared and (after := _from_former_sources(old.name, declared, new.declare(), checkout)):
            before = _render_existing(Declaration(base, {old.name: declared}), [old.name])
            former += [FormerSources(base_environment, after, may_lack_additions=True) for base_environment in before]
    return Sides(current, earlier, pairs, former)


@dataclass(frozen=True)
class _Declared:
    """Compares the base's declaration, `approved`, with the change's. The paths of both refer to the checkout."""

    tree: BaseTree
    base: Repository
    approved: Declaration
    proposed: Declaration

    def read(self, paths: Sequence[Path], patterns: Sequence[str]) -> Sides:
        """Render the selected environments that the change touches, both in the work tree and in the base.

        An environment is touched if its declaration has changed, or a file that it may read. `successors` maps the name
        of each environment in the base to its current name, which differs after a rename. An environment gates if its
        failures fail the run, and `has_debt` says that the baseline's accepted failures apply to it.
        """
        old, new = self.approved.environments, self.proposed.environments
        within = dict.fromkeys([*self.proposed.names_within(paths), *self.approved.names_within(paths)])
        names = select_names(list(within), patterns)
        places = {name: inputs.possible_inputs(self.proposed.repository, declared) for name, declared in new.items()}
        touched = [
            name for name in names if not _is_same(old.get(name), new.get(name)) or self._is_touched(name, places[name])
        ]
        current = rendering.render(self.proposed, touched)
        earlier = _render_existing(replace(self.approved, repository=self.base), touched)
        pairs = pair_environments(current, earlier)
        successors = {name: name for name in old if name in new} | {
            predecessor.name: name for name, predecessor in pairs.items()
        }
        gating = self._gating(successors, is_asked_for=bool(patterns))
        # No commit shows what a generated file held in the base, so only the baseline can tell which failures are old.
        generated = {
            environment.name for environment in current if any(map(self.tree.is_generated, environment.inputs))
        }
        earlier = [
            replace(
                environment,
                gates=environment.gates or bool(patterns),
                has_debt=environment.has_debt or successors.get(environment.name) in generated,
            )
            for environment in earlier
        ]
        return Sides(
            current=[replace(environment, gates=environment.name in gating) for environment in current],
            earlier=earlier,
            pairs={
                successors[environment.name]: environment for environment in earlier if environment.name in successors
            },
            former=list(self._former([*earlier, *self._absent_from_base(touched, earlier)], successors)),
            declaration=self.proposed,
            source_changes=list(self._source_changes([name for name in touched if name in old], successors)),
            untouched={name: name in gating for name in names if name not in touched},
            inputs_of_others=frozenset(place for name in new if name not in touched for place in places[name]),
        )

    def _gating(self, successors: Mapping[str, str], *, is_asked_for: bool) -> set[str]:
        """Return the names of the current environments that gate, which means that they can fail the run.

        For an existing environment, the base's policy decides. The change decides only for environments that it adds.
        If the user has named environments with `--environment` (`is_asked_for`), all of them gate.
        """
        old, new = self.approved.environments, self.proposed.environments
        added = {
            name
            for name, declared in new.items()
            if is_asked_for or (declared.gate and name not in successors.values())
        }
        return added | {successor for name, successor in successors.items() if old[name].gate}

    def _absent_from_base(self, names: Sequence[str], earlier: Sequence[Environment]) -> Iterator[Environment]:
        """Yield an empty environment for each one that the base declares, but has no file of."""
        for name, declared in self.approved.only(
            set(names) - {environment.name for environment in earlier}
        ).environments.items():
            yield replace(assemble(name, []), rendered_from=rendering.describe(declared), gates=declared.gate)

    def _is_touched(self, name: str, places: set[Path]) -> bool:
        """Return whether the change may affect an environment that may read the files and directories in `places`.

        Besides a changed file there, any doubt counts: the environment may read the whole repository, the base lacks
        one of its sources, it may read a generated file that Git ignores, or it had other `places` in the base.
        """
        declared = self.approved.environments[name]
        in_base = replace(self.approved, repository=self.base)
        if self.proposed.repository.root in places or not all(map(in_base.has, declared.sources)):
            return True
        if any(map(self.tree.is_generated, inputs.entries(places))):
            return True
        if places != set(map(self.tree.in_work_tree, inputs.possible_inputs(self.base, declared))):
            return True
        # A packaged chart may stand in for a dependency from anywhere in the repository.
        return any(inputs.is_within(file, places) or file.suffix == ".tgz" for file in self.tree.changed_files)

    def _former(self, earlier: Sequence[Environment], successors: Mapping[str, str]) -> Iterator[FormerSources]:
        """Yield each gating environment whose sources were changed, with what its former sources render now."""
        for before in (environment for environment in earlier if environment.gates):
            old = self.approved.environments[before.name]
            new = self.proposed.environments.get(successors.get(before.name, ""))
            # The neighbours say which namespaces and clusters of a shared source are audited elsewhere.
            neighbours = [*self.approved.environments.values(), *self.proposed.environments.values()]
            if after := _from_former_sources(before.name, old, new, self.proposed.repository, neighbours):
                only_adds_sources = new is not None and _is_same(old, _with_sources_of(old, new))
                yield FormerSources(before, after, may_lack_additions=only_adds_sources)

    def _source_changes(self, names: Sequence[str], successors: Mapping[str, str]) -> Iterator[Difference]:
        policy = self.proposed.policy
        for name in names:
            successor = successors.get(name, "")
            old, new = self.approved.environments[name], self.proposed.environments.get(successor)
            if not _is_same(old, new):
                line = policy.line(f"environments.{successor}") or 1
                yield Difference(
                    kind="source",
                    direction=Direction.NEUTRAL,
                    subject=name,
                    message=f"Environment {name} {_describe_change(old, new)}. Check that its deployment agrees",
                    source=SourceLine(file=policy.file, line=line, edit="changed"),
                )


def _describe_change(old: DeclaredEnvironment, new: DeclaredEnvironment | None) -> str:
    if new is None:
        return "is no longer declared"
    before, after = ({source.describe() for source in declared.sources} for declared in (old, new))
    clauses = {"now comes from": after - before, "no longer comes from": before - after}
    changes = [f"{verb} {'; '.join(sorted(sources))}" for verb, sources in clauses.items() if sources]
    if keys := sorted({key for key, _ in _settings(old) ^ _settings(new)}):
        changes.append(f"changes {', '.join(keys)}")
    return ", and ".join(changes) or "is rendered with other settings"


def _settings(environment: DeclaredEnvironment) -> set[tuple[str, object]]:
    """Return the values that the declaration itself adds to the files, each with a name that shows no secret."""
    return {
        (f"`{section}: {key}`", value)
        for source in environment.sources
        for section, values in (("set", source.set), ("substitute", source.substitute))
        for key, value in values.items()
    }


def _is_same(first: DeclaredEnvironment | None, second: DeclaredEnvironment | None) -> bool:
    """Return whether two declarations are equal, apart from `gate`.

    The order of the sources matters, because it decides which of two definitions of an object is used.
    """
    if first is None or second is None or repr(first.sources) != repr(second.sources):
        return False
    return structs.replace(first, gate=second.gate, sources=second.sources) == second


def _with_sources_of(old: DeclaredEnvironment, new: DeclaredEnvironment) -> DeclaredEnvironment | None:
    shared = tuple(source for source in new.sources if source in old.sources)
    return structs.replace(new, sources=shared) if shared else None


def _render_existing(declaration: Declaration, names: Sequence[str]) -> list[Environment]:
    """Render the named environments from those of their sources that exist.

    `has_debt` is set only for an environment that lacks a source. Its render is incomplete, so the baseline is needed
    to show which failures are not new.
    """
    complete = declaration.environments
    sources = {name: tuple(filter(declaration.has, complete[name].sources)) for name in names if name in complete}
    existing = {name: structs.replace(complete[name], sources=own) for name, own in sources.items() if own}
    environments = rendering.render(replace(declaration, environments={**complete, **existing}), list(existing))
    return [
        replace(environment, has_debt=existing[environment.name] != complete[environment.name])
        for environment in environments
    ]


def _from_former_sources(
    name: str,
    old: DeclaredEnvironment,
    new: DeclaredEnvironment | None,
    checkout: Repository,
    neighbours: Sequence[DeclaredEnvironment] = (),
) -> Environment | None:
    """Render an environment from the checkout's files, but with the list of sources that the base declares for it.

    Return None if none of those sources exists any more, or if the change declares the same ones. If only some of them
    are gone, the sources that the change adds take their place. `old` is the base's declaration and `new` the change's.
    The `neighbours` are other declared environments, which are known to the renderer but are not rendered.
    """
    if _is_same(old, new):
        return None
    kept = list(filter(Declaration(checkout, {}).has, old.sources))
    if not kept:
        return None
    if new is not None and len(kept) < len(old.sources):
        kept += [source for source in new.sources if source not in old.sources and not source.dump]
    former = structs.replace(old, sources=tuple(kept), gate=True)
    if _is_same(former, new):
        return None
    if new is not None:
        kept = [applicable for source in kept for applicable in _without_patches(source, new, checkout)]
        if not kept:
            return None
    environments = {f"{name}/{number}": neighbour for number, neighbour in enumerate(neighbours)}
    environments[name] = structs.replace(former, sources=tuple(kept))
    return _render_existing(Declaration(checkout, environments), [name])[0]


def _without_patches(source: DeclaredSource, new: DeclaredEnvironment, checkout: Repository) -> list[DeclaredSource]:
    """Return the sources that kubectl could still apply after the change has made a directory a kustomization.

    Files that hold only patches are left out, because the API server rejects an incomplete object. A source that is not
    such a directory is returned unchanged.
    """
    path = checkout.root / source.paths[0]
    overlays = (checkout.root / new_source.kustomize for new_source in new.sources if new_source.kustomize)
    if not source.files or source in new.sources or not any(overlay.is_relative_to(path) for overlay in overlays):
        return [source]
    return [
        structs.replace(source, files=checkout.label(file))
        for file in files.applied(checkout, path, recursive=source.recursive)
        if not _has_only_patches(file, checkout)
    ]


def _has_only_patches(file: Path, checkout: Repository) -> bool:
    if not checkout.contains(file):
        return False
    read = manifests.read([file], root=checkout.root)
    return not any(read.objects.values()) and not read.other_objects and all(problem.patch for problem in read.problems)


def selected(environments: Sequence[Environment], patterns: Sequence[str]) -> list[Environment]:
    """Return the environments that match the `--environment` patterns. A pattern that matches none is not an error."""
    names = matching_names([environment.name for environment in environments], patterns)
    return [environment for environment in environments if environment.name in names]
