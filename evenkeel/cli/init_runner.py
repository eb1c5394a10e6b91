"""The steps of `evenkeel init`, which audit the input and then write the policy and baseline, or prune the baseline.

`initialize` and `prune` return the lines that the command prints. *Debt* is the failures that the baseline accepts
until they expire. An environment *gates* if its failures fail the audit, and is *report-only* otherwise.
"""

from __future__ import annotations

import os
import shlex
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, replace
from datetime import timedelta
from functools import cached_property, reduce
from itertools import zip_longest
from pathlib import Path

import typer
import yaml

from evenkeel.audit import first_policy
from evenkeel.audit.opening import NO_CLUSTER, InputOptions, open_input, unreadable_files
from evenkeel.audit.waivers import today
from evenkeel.base import profile as profiles
from evenkeel.base.confidentiality import own_files
from evenkeel.base.inputs import bounded_file, bounded_yaml, work_tree
from evenkeel.base.profile import baseline, baseline_edit, baseline_runs, policy_file
from evenkeel.base.profile.acceptance import WEAKNESS_KINDS
from evenkeel.base.profile.baseline import Baseline
from evenkeel.base.profile.environments import DeclaredEnvironment
from evenkeel.base.result.baseline_line import DEBT_DAYS
from evenkeel.base.result.model import TESTS_LAYER, State
from evenkeel.base.result.verdict import EXIT_BAD_INPUT, EXIT_NOTHING_EVALUATED
from evenkeel.base.wording import join_truncated, one_line, relative_path
from evenkeel.chaos.safety import interrupt
from evenkeel.cli import environment_audits, options, suite_runner
from evenkeel.cli.environments import EnvironmentReader
from evenkeel.cli.output import exit_with_error, print_stderr
from evenkeel.report.wording import count
from evenkeel.sources.declared import declaration as declarations
from evenkeel.sources.model import Environment
from evenkeel.sources.naming import WHOLE_INPUT
from evenkeel.sources.proposals import ReportOnlyProposal, leaving_a_service, propose_report_only
from evenkeel.sources.root import open_repository

POLICY_CONTROL = "LCM-25"


@dataclass
class InitInput:
    """The repository, snapshot or cluster that the command reads."""

    source: InputOptions
    reader: EnvironmentReader
    suites: Sequence[Path]

    @cached_property
    def environments(self) -> list[Environment]:
        """The environments as they are before a policy is written; none for a cluster or a snapshot."""
        return self._read()

    def _read(self) -> list[Environment]:
        policy = self.source.policy if os.path.lexists(self.source.policy) else ""
        return self.reader.read(self.source.manifests, policy) if self.source.manifests else []

    @cached_property
    def declarations(self) -> dict[str, DeclaredEnvironment]:
        """The entries for `environments` in the policy, by name, with paths relative to the policy.

        An environment that can't be declared is left out. The result is empty unless all paths are in the policy's
        repository. If the whole input is one environment, it is named `default`.
        """
        declared = {environment.name: own for environment in self.environments if (own := environment.declare())}
        if not declared:
            return {}
        paths, render = list(map(Path, self.source.manifests)), self.reader.render_options()
        root, *other_roots = {open_repository(path, render).root for path in paths}
        repository = declarations.repository_of(self.policy_path, paths, render)
        if other_roots or not root.is_relative_to(repository.root):  # one policy describes one repository
            return {}
        directory = declarations.directory_of(self.policy_path, repository)
        return {
            "default" if list(declared) == [WHOLE_INPUT] else name: declaration.normalized(
                lambda path: os.path.relpath(root / path, directory)
            )
            for name, declaration in declared.items()
        }

    @property
    def policy_path(self) -> Path:
        """The policy that applies, or else where a new one belongs: at the root of the repository."""
        paths = list(map(Path, self.source.manifests))
        found = policy_file.find(self.source.policy, paths)
        return found or Path(relative_path(str(policy_file.candidates(paths)[-1])))

    @property
    def selection(self) -> list[str]:
        """The options of an audit that select this input, without its paths."""
        names = ("kubeconfig", "context", "namespace", "snapshot", "profile", "policy")
        return options.to_arguments(cluster=self.source.cluster, **{name: getattr(self.source, name) for name in names})

    def draft(self, report_only: Sequence[ReportOnlyProposal]) -> first_policy.Draft:
        """Return the proposals for a new policy, in which all environments gate except those in `report_only`.

        The proposals about workloads are derived only from the environments that gate, or else from the cluster.
        """
        source = self.source
        if not self.environments:
            opened = open_input(replace(source, policy=""))  # the policy does not exist yet
            return first_policy.draft_policy([opened.snapshot(evidence=False)], opened.profile, (), source.profile)
        names = {proposal.name for proposal in report_only}
        snapshots = [environment.snapshot for environment in self.environments if environment.name not in names]
        profile = profiles.load(source.profile).for_manifests()
        report_only = [proposal for proposal in report_only if proposal.name in self.declarations]
        draft = first_policy.draft_policy(snapshots, profile, report_only, source.profile)
        return replace(draft, environments=self.declarations)

    def audit(self, baseline_path: Path) -> list[baseline_runs.Audit]:
        """Audit the input as `evenkeel audit` does, or end the command if no result can be relied on.

        Manifests give one audit for each environment. A cluster or a snapshot has no environments, and gives one audit.
        The command ends if an audit did not finish, or if that of a cluster or snapshot has errors.
        """
        if environments := [replace(environment, tries_patches=False) for environment in self._read()]:
            arguments = [*self.selection, *options.to_arguments(manifests=list(self.source.manifests))]
            named = len(environments) > 1
            results = environment_audits.audit_all(environments, arguments, None, self.suites, named=named)
        else:
            print_stderr(f"auditing {self.source.file_names or 'the cluster'} …")
            cluster = [] if self.source.provider == NO_CLUSTER else [f"--cluster={self.source.provider}"]
            results = [suite_runner.audit([*self.selection, *cluster], None, self.suites)]
        audits = []
        for result, environment in zip_longest(results, environments[: len(results)]):
            if result.run is None or result.run.state is not State.FINISHED or (result.errors and not environment):
                for error in result.reasons_for_stopping:
                    print_stderr(f"ERROR: {error}")
                raise typer.Exit(result.exit_code or EXIT_BAD_INPUT)
            name = environment.name if environment else ""
            unreadable = unreadable_files(environment, baseline_path) if environment else {}
            audits.append(baseline_runs.Audit(name, result.run, unreadable))
        return audits


def _require_service(audits: Sequence[baseline_runs.Audit]) -> None:
    """End the command if the environments that gate have no evaluated service, so that no audit could pass."""
    gating = [audit for audit in audits if audit.run.cluster.gates] or audits
    if all(audit.is_unevaluated for audit in gating):
        exit_with_error(f"{_describe_unevaluated(gating)}; `evenkeel audit` shows why", EXIT_NOTHING_EVALUATED)


def _describe_unevaluated(audits: Sequence[baseline_runs.Audit]) -> str:
    names = join_truncated([audit.environment for audit in audits if audit.run.cluster.environment])
    gaps = (gap for audit in audits if audit.run.coverage for gap in audit.run.coverage.gaps)
    cause = next((f" ({gap.name}: {gap.reason})" for gap in gaps), "")
    return one_line(f"no service could be evaluated{f' in {names}' if names else ''}{cause}")


def initialize(subject: InitInput) -> list[str]:
    """Write the policy and the baseline, and return the lines to print. If the audit fails, no file is changed.

    The baseline lists the current failures as debt, which is accepted until it expires. Without a policy, a draft is
    written, in which some environments may be report-only: their failures don't fail an audit. An existing policy is
    kept, but may get a declaration of `environments` if it has none.

    Raises:
        OSError: A file can't be written.
        ProfileError: The existing policy is invalid.
    """
    policy = subject.policy_path
    has_policy = os.path.lexists(policy)
    baseline_path = _named_baseline(policy) if has_policy else policy.with_name(baseline.FILE_NAME)
    if os.path.lexists(baseline_path):
        exit_with_error(f"{baseline_path} exists already; to record it again, delete it, or use --prune")
    draft = None if has_policy else subject.draft(propose_report_only(subject.environments))
    extended_text = _with_declaration(subject) if has_policy else ""
    warnings = []
    with interrupt.graceful_shutdown(), ExitStack() as created:
        if draft is not None:
            created.enter_context(_new_file(policy, first_policy.render(draft)))
        elif extended_text:
            created.enter_context(_changed_file(policy, extended_text))
        created.enter_context(_new_file(baseline_path, baseline.render(baseline.EMPTY)))
        audits = subject.audit(baseline_path)
        evaluated = [audit.environment for audit in audits if not audit.is_unevaluated]
        # If the draft gates on no environment with an evaluated service, let those that have one gate, and audit again.
        if draft is not None and (kept := leaving_a_service(draft.report_only, evaluated)) != draft.report_only:
            cause = _describe_unevaluated([audit for audit in audits if audit.run.cluster.gates])
            warnings.append(f"{cause}; so the audit gates on {one_line(join_truncated(evaluated))} instead")
            draft = subject.draft(kept)
            _write(policy, first_policy.render(draft))
            audits = subject.audit(baseline_path)
        _require_service(audits)
        warnings += _undeclared_gaps(subject, audits) if draft is not None or extended_text else []
        # Record the failures of report-only environments too, because they gate in a run with --environment.
        debt = baseline_runs.record(audits, today() + timedelta(days=DEBT_DAYS))
        _write(baseline_path, baseline.render(debt))
    broken_tests = {control.id for audit in audits for control in audit.run.controls if control.layer == TESTS_LAYER}
    warnings += [f"{name} fails, and a test is no debt; fix it" for name in sorted(broken_tests)]
    if any(finding.control == POLICY_CONTROL for finding in debt.findings):
        warnings.append(f"{policy} names something that no environment has; remove it ({POLICY_CONTROL} lists it)")
    existing_policy_note = (
        f"Added `environments` to {policy}. They are guesses: review them." if extended_text else f"Kept {policy}."
    )
    command = shlex.join(["evenkeel", "audit", *subject.source.manifests, *subject.selection])
    return [
        *(_describe_draft(policy, draft) if draft is not None else [existing_policy_note]),
        f"Wrote {baseline_path}: {_describe_debt(debt)}.",
        *(f"WARNING: {warning}" for warning in warnings),
        "",
        f"Next, with the same options: {command}",
    ]


def _with_declaration(subject: InitInput) -> str:
    """Return the existing policy's text with `environments` appended, or an empty string to leave the policy as it is.

    A policy that is not directly in one of the audited paths is left alone, because it may describe more than those
    paths hold. All appended environments gate, as they did before they were declared.
    """
    policy = subject.policy_path
    if policy.is_symlink() or policy.parent.resolve() not in {
        Path(path).resolve() for path in subject.source.manifests
    }:
        return ""
    text = bounded_yaml.read_file(policy)
    if "environments" in (yaml.safe_load(text) or {}) or not subject.declarations:
        return ""
    extended = ("\r\n" if "\r\n" in text else "\n").join(
        [text, *first_policy.environment_lines(subject.declarations), ""]
    )
    try:
        yaml.safe_load(extended)
    except yaml.YAMLError:  # nothing can be appended to a policy in flow style
        return ""
    return extended


def _undeclared_gaps(subject: InitInput, audits: Sequence[baseline_runs.Audit]) -> list[str]:
    """Return a warning about files that may be deployed but can't be declared, such as a link out of the repository."""
    # A gap is input that could not be rendered. Warn only of the gaps that the declaration hides: their files were
    # found before it was written, but the audits no longer report them, and it does not name them as `values`.
    files = {os.path.realpath(gap.file) for audit in audits if audit.run.coverage for gap in audit.run.coverage.gaps}
    sources = (source for environment in subject.declarations.values() for source in environment.sources)
    files |= {os.path.realpath(subject.policy_path.parent / name) for source in sources for name in source.values}
    gaps = {
        gap.name: gap
        for environment in subject.environments
        for gap in environment.snapshot.gaps
        if os.path.realpath(gap.file) not in files
    }
    if not gaps:
        return []
    advice = "if it is deployed, declare it as `values` of its chart, or declare a file that your own job renders"
    return [one_line(f"not declared, because it can't be rendered: {join_truncated(list(gaps), 5)}; {advice}")]


def prune(subject: InitInput) -> list[str]:
    """Remove the entries that are fixed from the baseline, and return the lines to print.

    Raises:
        OSError: The baseline can't be written.
        ProfileError: The policy or the baseline is missing or invalid.
    """
    if subject.source.namespace:
        exit_with_error("--prune would take other namespaces for fixed; leave out --namespace")
    path = _named_baseline(subject.policy_path)
    before, text = baseline.read(path), bounded_yaml.read_file(path)
    audits = subject.audit(path)
    _require_service(audits)
    after = reduce(baseline_runs.prune, audits, before)
    if after != before:
        _write(path, baseline_edit.pruned_text(text, before, after))
    lines = [f"Removed {count(len(before.entries) - len(after.entries), 'line')} from {path}."]
    lines.append(f"Left: {_describe_debt(after)}.")
    # Name what these audits could not check: other environments, and weaknesses, which only a real fault shows.
    weaknesses = [entry for entry in after.findings if entry.control in WEAKNESS_KINDS]
    others = {entry.environment or "a cluster" for entry in after.entries if entry not in weaknesses}
    others -= {audit.environment or "a cluster" for audit in audits}
    if weaknesses:
        others.add(f"{count(len(weaknesses), 'weakness')} from `evenkeel prove`")
    if others:
        lines.append(f"Not audited, and so not pruned: {', '.join(sorted(others))}.")
    return lines


def _named_baseline(policy: Path) -> Path:
    named = profiles.load(policy=policy).baseline
    if not named:
        exit_with_error(f"{policy} names no baseline; add the line `baseline: {baseline.FILE_NAME}` and repeat this")
    return Path(named)


@contextmanager
def _new_file(path: Path, text: str) -> Iterator[None]:
    """Create a file that must not exist, and delete it again if the block fails."""
    descriptor = work_tree.open_file(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL)
    try:
        with os.fdopen(descriptor, "w", encoding="utf-8") as file:
            file.write(text)
        yield
    except BaseException:
        path.unlink()
        raise


@contextmanager
def _changed_file(path: Path, text: str) -> Iterator[None]:
    """Replace the text of a file, and restore it if the block fails."""
    before = path.read_bytes()
    _write(path, text)
    try:
        yield
    except BaseException:
        own_files.rewrite(path, before)
        raise


def _write(path: Path, text: str) -> None:
    own_files.rewrite(path, text.encode(bounded_file.encoding_of(path.read_bytes())))


def _describe_draft(policy: Path, draft: first_policy.Draft) -> Iterator[str]:
    proposals = {
        ("environment", "to audit"): len(draft.environments) - len(draft.report_only),
        ("environment", "to report only"): len(draft.report_only),
        ("workload", "that may have one pod"): len(first_policy.active(draft.single_pods)),
        ("workload", "without a limit"): len(first_policy.active(draft.best_effort)),
        ("soft dependency", ""): len(draft.soft_dependencies),
    }
    yield f"Wrote {policy}."
    if texts := [f"{count(number, noun)} {rest}".rstrip() for (noun, rest), number in proposals.items() if number]:
        yield f"  It proposes {', '.join(texts)}. These are guesses: review them."
    if draft.environments:
        yield "  After changing `environments`, delete the baseline and repeat this command."


def _describe_debt(debt: Baseline) -> str:
    if not debt.entries:
        return "no debt"
    parts = [
        count(sum(entry.count for entry in debt.findings), "finding"),
        f"{count(len(debt.services), 'service')} over a limit",
        *([count(len(debt.unreadable), "unreadable file")] if debt.unreadable else []),
        *([f"{count(len(debt.unevaluated), 'environment')} without a known service"] if debt.unevaluated else []),
    ]
    return f"{', '.join(parts)}, accepted until {min(entry.expires for entry in debt.entries)}"
