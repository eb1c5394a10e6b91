"""Provides the base's policy, baseline, measured dependencies and custom controls, by which a change is judged.

If the work tree's versions were used, a change could waive its own failures, or have the code of its own controls
executed. Files outside the checkout can't be part of the change, so they are used as the caller gave them. The
"approved" version of a file is the one in the newest commit of the base branch.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from msgspec import structs

from evenkeel.audit.options import value_of
from evenkeel.audit.regressions.base_tree import BaseTree
from evenkeel.audit.regressions.pairing import objects_by_reference
from evenkeel.audit.waivers import WAIVER_ANNOTATION, annotations_by_object
from evenkeel.base import profile as profiles
from evenkeel.base.inputs import work_tree
from evenkeel.base.profile import baseline, limit_names, measurements, policy_file
from evenkeel.base.result.base_comparison import Difference, SourceLine
from evenkeel.base.result.cell_comparison import Direction
from evenkeel.base.wording import relative_path
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.sources.model import Environment


@dataclass(frozen=True)
class Settings:
    """The options of an audit, as `--name=value`, its directories of custom controls, and the audited paths."""

    arguments: Sequence[str]
    suites: Sequence[Path]
    paths: Sequence[Path]

    def of_base(self, tree: BaseTree) -> Settings:
        """Return these settings with each file of the checkout replaced by its version in the base.

        If the base has no policy or no measured dependencies, an empty file is used. Suites that it lacks are left out.

        Raises:
            OSError: A file of the base is a link that leaves it.
        """
        files = {
            "--policy": _approved(tree, self._policy_files()) or _empty_file(tree, policy_file.FILE_NAME, ""),
            "--dependencies": _approved(tree, self._dependency_files())
            or _empty_file(tree, measurements.FILE_NAME, "version: 1\n"),
        }
        arguments = [argument for argument in self.arguments if argument.partition("=")[0] not in files]
        arguments += [f"{name}={file}" for name, file in files.items()]
        suites = [folder for suite in self.suites if (folder := _approved(tree, [suite]))]
        return replace(self, arguments=arguments, suites=suites)

    def check(self, tree: BaseTree) -> None:
        """Check the files as the change leaves them. Once merged, an invalid one would fail every later audit.

        Raises:
            ProfileError: The policy, its baseline or the file of measured dependencies is invalid.
            OSError: The custom controls are reached through a link that leaves the checkout.
        """
        policy = self.policy()
        if policy is not None and not _was_deleted(tree, policy):
            profile = profiles.load(policy=policy)
            limit_names.check(profile)
            if profile.baseline:
                baseline.read(Path(profile.baseline))
        dependencies = value_of(self.arguments, "--dependencies")
        if not (dependencies and _was_deleted(tree, Path(dependencies))):
            measurements.load(dependencies, policy, self.paths)
        for folder in self.suites:
            work_tree.resolve(folder)

    def changes(self, tree: BaseTree) -> Iterator[Difference]:
        """Yield a note for each of the files that the change edits."""
        named = [*self._policy_files(), *self._baseline_files(), *self._dependency_files(), *self.suites]
        places = {place for path in named for place in (work_tree.locate(path), Path(os.path.realpath(path)))}
        for file in tree.changed_files:
            if any(map(file.is_relative_to, places)):
                source = SourceLine(file=relative_path(str(file)), edit="changed" if file.exists() else "file deleted")
                yield _pending(source.file, source)

    def approved_policy(self, tree: BaseTree) -> Path | None:
        """Return the path, in the checkout, of the policy that the base has. It raises like `of_base`."""
        return next((file for file in self._policy_files() if _approved(tree, [file])), None)

    def policy(self) -> Path | None:
        """Return the policy as the change leaves it."""
        return policy_file.find(value_of(self.arguments, "--policy"), self.paths)

    def profile(self) -> profiles.Profile:
        """Return the profile by which these settings judge manifests."""
        return profiles.load(value_of(self.arguments, "--profile"), policy=self.policy()).for_manifests()

    def _policy_files(self) -> list[Path]:
        return [Path(named)] if (named := value_of(self.arguments, "--policy")) else policy_file.candidates(self.paths)

    def _baseline_files(self) -> list[Path]:
        policy = self.policy()
        name = profiles.load(policy=policy).baseline if policy is not None and policy.exists() else ""
        return [Path(name)] if name else []

    def _dependency_files(self) -> list[Path]:
        directories = [path for path in self.paths if not path.is_file()]
        return measurements.candidates(value_of(self.arguments, "--dependencies"), self.policy(), directories)


def under_review(environment: Environment, base: Environment | None) -> Environment:
    """Return the environment to audit for a change, with the snapshot of its `base` attached (empty if it is new).

    The baseline file applies (`has_debt`) only if the environment is new, or if it applies to the base too. Normally it
    does not: the base shows which failures are old, and the baseline would also excuse a fixed failure that returns.
    """
    if base is None:
        return replace(environment, base=Snapshot({}, source="manifests"))
    return replace(environment, base=base.snapshot, has_debt=base.has_debt)


def named_as_in_checkout(difference: Difference, tree: BaseTree) -> Difference:
    """Return a difference about a test of the base with the test's path in the checkout, not in the temporary copy."""
    copy = f"{relative_path(str(tree.head))}/"
    checkout = f"{relative_path(str(tree.work_tree))}/".removeprefix("./")
    texts = {name: getattr(difference, name).replace(copy, checkout) for name in ("subject", "message", "control")}
    source = difference.source and structs.replace(
        difference.source, file=difference.source.file.replace(copy, checkout)
    )
    return structs.replace(difference, source=source, **texts)


def changed_waiver_annotations(base: Environment | None, environment: Environment) -> Iterator[Difference]:
    """Yield a note for each object to which the change adds a waiver."""
    approved = annotations_by_object(base.snapshot) if base else {}
    objects = objects_by_reference(environment)
    for reference, text in annotations_by_object(environment.snapshot).items():
        if text != approved.get(reference):
            source = SourceLine(file=relative_path(objects[reference].file), line=objects[reference].line or 1)
            yield _pending(f"the annotation {WAIVER_ANNOTATION} of {reference}", source)


def _pending(subject: str, source: SourceLine) -> Difference:
    message = f"{subject} was changed; that takes effect once it is merged, so review it"
    return Difference(kind="setting", direction=Direction.NEUTRAL, subject=subject, message=message, source=source)


def _approved(tree: BaseTree, candidates: Sequence[Path]) -> Path | None:
    """Return the first of the paths that exists at the head of the base, or outside the checkout."""
    existing = next(filter(os.path.lexists, map(tree.at_head, candidates)), None)
    if existing is not None:
        work_tree.resolve(existing)  # raises if a link leads out of the repository
    return existing


def _was_deleted(tree: BaseTree, file: Path) -> bool:
    """Return whether the change deletes a file. One that the base does not have either is misspelled."""
    return not os.path.lexists(file) and _approved(tree, [file]) is not None


def _empty_file(tree: BaseTree, name: str, text: str) -> Path:
    """Return a file without settings, so that none of this name is looked for in the checkout."""
    file = tree.scratch / name
    file.write_text(text)
    return file
