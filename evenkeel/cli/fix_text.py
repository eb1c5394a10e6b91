"""The explanation that `evenkeel fix` prints beside its diff."""

from __future__ import annotations

import shlex
from collections import defaultdict
from collections.abc import Iterable, Iterator

from evenkeel.audit.fixing import candidates, verification, yaml_style
from evenkeel.audit.fixing.model import EnvironmentObject, Fix, FixKey
from evenkeel.audit.fixing.proposal import Proposal
from evenkeel.audit.fixing.writing import KilledWrite
from evenkeel.base.inputs.limits import FIX_SEARCH_S
from evenkeel.base.wording import join_truncated
from evenkeel.cli.output import wrap_to_terminal
from evenkeel.model.impact import cluster_version, shutdown_patch
from evenkeel.model.impact.remedies import adds_replicas
from evenkeel.report.matrix import format_cell
from evenkeel.report.overview import prove_command

MAX_ENTRIES = 12
"""The number of entries that a section shows."""


def describe_killed_write(killed: KilledWrite, *, cleaned_up: bool) -> str:
    """Return what an earlier `fix --write` left when it was killed, and what was or can be done about it."""
    is_partial = bool(killed.changed and killed.unchanged)
    changed = join_truncated(killed.changed) or "no file"
    state = f"It had changed {changed}" + (f", but not {join_truncated(killed.unchanged)}" if is_partial else "")
    if cleaned_up:
        action = f"{'That was rolled back, and its' if is_partial else 'Its'} .evenkeel-* files were removed"
    else:
        action = f"Add --write to {'roll that back and ' if is_partial else ''}remove its .evenkeel-* files"
    return f"An earlier `fix --write` was killed. {state}. {action}."


def explain(proposal: Proposal, *, written: bool, has_version: bool = False) -> str:
    """Return what was changed, which cells improve, what is left, and what was not evaluated."""
    sections = [
        _section("To check before you merge", _doubts(proposal, has_version=has_version)),
        _section("Changes", _changes(proposal)),
        _section("Estimated by rendering and simulating again", _improvements(proposal)),
        _section("To change by hand", _remaining(proposal)),
        _section("Not evaluated, and so not fixed", _gaps(proposal)),
        _version_bound(proposal),
        _report_only(proposal),
        _changed_environments(proposal),
        _time_limit() if proposal.timed_out else "",
        _conclusion(proposal, written=written),
    ]
    return "\n\n".join(filter(None, sections))


def _section(title: str, entries: Iterable[str], bullet: str = "-") -> str:
    lines = [f"{bullet} {entry}" for entry in entries]
    if len(lines) > MAX_ENTRIES + 1:
        lines[MAX_ENTRIES:] = [f"{bullet} and {len(lines) - MAX_ENTRIES} more"]
    return "\n".join([title, *lines]) if lines else ""


def _names(proposal: Proposal, subjects: Iterable[EnvironmentObject]) -> str:
    """Return objects or services, with their environments if there are several."""
    environments: dict[str, list[str]] = defaultdict(list)
    for subject in subjects:
        environments[subject.reference].append(subject.environment)
    if len(proposal.before) == 1:
        return join_truncated(list(environments))
    return join_truncated([f"{name} ({join_truncated(places, 2)})" for name, places in environments.items()])


def _changes(proposal: Proposal) -> Iterator[str]:
    """Yield a line for each remedy that was applied, or for what was done instead of it, with the files."""
    files: dict[str, list[str]] = defaultdict(list)
    for key, paths in proposal.applied.items():
        files[proposal.substitutes.get(key, key.remedy)].append(paths[0].as_posix())
    for remedy, names in files.items():
        yield f"{remedy}: {join_truncated(list(dict.fromkeys(names)))}"


def _improvements(proposal: Proposal) -> Iterator[str]:
    """Yield the cells that the fixes improve, with one line for all services that improve in the same way."""
    cells: dict[EnvironmentObject, list[str]] = defaultdict(list)
    for improvement in verification.improvements(proposal.before, proposal.after):
        change = (
            f"{improvement.before.scenario.label} {format_cell(improvement.before)} → {format_cell(improvement.after)}"
        )
        # A `hidden` improvement has fixed the service itself, but the cell still shows the outage of a dependency. The
        # last service in `chain` is that dependency, so the text becomes "drain fails only with db".
        if improvement.hidden:
            change = f"{improvement.before.scenario.label} fails only"
        if improvement.after.chain:
            change += f" with {improvement.after.chain[-1].rpartition('/')[2]}"
        cells[EnvironmentObject(improvement.environment, improvement.row.name)].append(change)
    services: dict[tuple[str, ...], list[EnvironmentObject]] = defaultdict(list)
    for service, changes in cells.items():
        services[tuple(changes)].append(service)
    for same_changes, members in services.items():
        yield f"{_names(proposal, members)}: {'; '.join(same_changes)}"


def prove_commands(proposal: Proposal) -> str:
    """Return the commands that measure the improved cells, one on a line, under a title; empty if there is none."""
    by_service: dict[EnvironmentObject, list[verification.Improvement]] = defaultdict(list)
    for improvement in verification.improvements(proposal.before, proposal.after):
        by_service[EnvironmentObject(improvement.environment, improvement.row.name)].append(improvement)
    commands = (prove_command(cells[0].row, [improved.after for improved in cells]) for cells in by_service.values())
    return _section("To measure it after you have deployed", filter(None, dict.fromkeys(commands)), bullet=" ")


def _doubts(proposal: Proposal, *, has_version: bool) -> Iterator[str]:
    """Yield what the fixes assume, and a manifest does not show."""
    applied = proposal.fixes
    scaled: dict[str, list[EnvironmentObject]] = defaultdict(list)
    for fix in (fix for fix in applied if adds_replicas(fix.patch)):
        if evidence := proposal.before[fix.environment].second_pod_evidence.get(fix.cause.object):
            scaled[evidence].append(fix.key.subject)
    for evidence, subjects in scaled.items():
        yield f"{_names(proposal, subjects)}: a second pod is taken to be safe, because {evidence}."
    if rolling := [fix.key.subject for fix in applied if "strategy" in fix.patch.manifest["spec"]]:
        yield f"{_names(proposal, rolling)}: the old and the new version must be able to run at the same time."
    sleeping = [fix.key.subject for fix in applied if shutdown_patch.has_sleep_action(fix.patch)]
    if sleeping and not has_version:
        yield (
            f"{_names(proposal, sleeping)}: the preStop sleep action needs Kubernetes "
            f"1.{shutdown_patch.SLEEP_ACTION_SINCE_MINOR}. For an older cluster, add --kubernetes-version."
        )


def _held_back(proposal: Proposal) -> list[str]:
    """Return the NAMESPACE/NAME of each workload whose second pod is held back."""
    causes = ((cause, audited) for audited in proposal.after.values() for cause in candidates.open_causes(audited))
    names = (cause.object.partition(" ")[2] for cause, audited in causes if candidates.is_held_back(cause, audited))
    return list(dict.fromkeys(names))


def question(proposal: Proposal, command: str) -> str:
    """Return the question about the second pods that are held back, with `command` extended for each; or ""."""
    title = (
        "Held back: can these run as two pods? Not if they run scheduled tasks, or keep sessions or data to "
        "themselves, which no manifest shows. If one can, its command adds the pod, with the changes that need it."
    )
    commands = (f"{command} --scale {shlex.quote(name)} --write" for name in _held_back(proposal))
    return _section(wrap_to_terminal(title), commands, bullet=" ")


def _remaining(proposal: Proposal) -> Iterator[str]:
    """Yield a line for each remedy that is left to apply by hand, with its objects and why it was not applied.

    The remedies with the most objects come first. A workload is held back if it needs a second pod, which the user must
    approve. Its patches are left out here, because `question` asks about it.
    """
    subjects: dict[tuple[str, str], list[EnvironmentObject]] = defaultdict(list)
    for name, audited in proposal.after.items():
        causes = list(candidates.open_causes(audited))
        held_back = {cause.object for cause in causes if candidates.is_held_back(cause, audited)}
        for cause in causes:
            if cause.patch and cause.object in held_back:
                continue  # it is tried again with the second pod
            if cause.object[:1].isupper():  # an object, unlike "the control plane", which no repository configures
                subject = EnvironmentObject(name, cause.object)
                default = "the time ran out" if proposal.timed_out and cause.patch else ""
                subjects[cause.remedy, proposal.rejected.get(FixKey(subject, cause.remedy), default)].append(subject)
    for (remedy, reason), members in sorted(subjects.items(), key=lambda entry: -len(entry[1])):
        yield f"{_names(proposal, members)}: {remedy}." + (f" Not done: {reason}." if reason else "")


def _gaps(proposal: Proposal) -> Iterator[str]:
    """Yield a line for each reason why some input was not evaluated, with the names of that input."""
    subjects: dict[str, list[EnvironmentObject]] = defaultdict(list)
    for name, audited in proposal.after.items():
        snapshot = audited.environment.snapshot
        for gap in snapshot.gaps:
            subjects[gap.reason].append(EnvironmentObject(name, gap.name))
        for problem in snapshot.problems:
            subjects[problem.message].append(EnvironmentObject(name, problem.file.rpartition("/")[2]))
        matrix = audited.run.matrix
        if (
            matrix
            and not snapshot.gaps
            and (matrix.estimate_failed or (matrix.has_no_workload and len(proposal.after) == 1))
        ):
            subjects[matrix.reason].append(EnvironmentObject(name, "the failure matrix"))
    for reason, members in subjects.items():
        yield f"{_names(proposal, members)}: {reason}"


def _version_bound(proposal: Proposal) -> str:
    """Return a note if the fixes are for an old Kubernetes, because an object uses an API version that was removed."""
    if (bound := proposal.version_bound) is None:
        return ""
    needed = max((cluster_version.needed_minor(fix.patch) for fix in proposal.fixes), default=0)
    minimum = f" They need at least 1.{needed}." if needed else ""
    return (
        f"The fixes are for Kubernetes 1.{bound.minor}, the last version that serves the {bound.api_version} of "
        f"{bound.reference}.{minimum} If the cluster has another version, add --kubernetes-version."
    )


def _report_only(proposal: Proposal) -> str:
    names = [name for name in proposal.report_only if name not in proposal.changed_environments]
    return f"Report only, and so not fixed: {join_truncated(names)}. --environment NAME fixes one." if names else ""


def _changed_environments(proposal: Proposal) -> str:
    """Say which environments the diff changes, and which edited charts take effect only after a new release."""
    names = proposal.changed_environments
    is_obvious = not names or (len(proposal.before) == 1 and list(proposal.before) == list(names))
    sentences = [] if is_obvious else [f"Environments that the diff changes: {', '.join(names)}."]
    for chart, waiting in proposal.to_release.items():
        place = "" if is_obvious else f" in {', '.join(waiting)}"
        sentences.append(
            f"The edit of the chart has no effect{place} until you raise the version in {chart / 'Chart.yaml'}, "
            "release the chart, and update any pin of that version."
        )
    return " ".join(sentences)


def yaml_to_paste(proposal: Proposal) -> str:
    """Return the YAML of the fixes for which a template offers no way, under a title; empty if there is none."""
    by_place: dict[tuple[object, ...], Fix] = {}
    for fix in proposal.to_paste:
        by_place.setdefault((fix.document.location, fix.document.name, fix.cause.remedy), fix)
    snippets = [snippet for fix in by_place.values() for snippet in _snippets(fix)]
    if len(snippets) > MAX_ENTRIES:
        snippets[MAX_ENTRIES:] = [f"# and {len(snippets) - MAX_ENTRIES} more; name one chart at a time"]
    title = "To paste into the template, with its own names and labels (not verified)"
    return "\n---\n".join([title, *snippets]) if snippets else ""


def _snippets(fix: Fix) -> Iterator[str]:
    """Yield the YAML to paste for a fix: any parameters of an OpenShift Template, and then the patch or new object."""
    if fix.parameters:
        parameters = [{"name": name, "value": value} for name, value in fix.parameters.items()]
        title = f"# Set in {fix.document.location.file.name}, and wherever another value is passed"
        yield f"{title}\n{yaml_style.Style().block({'parameters': parameters})}"
    action = "Add beside" if fix.patch.new else "Merge into"
    place = f"{fix.document.kind} {fix.document.name} ({fix.document.location.file.name})"
    manifest = fix.patch.manifest if fix.patch.new else {"spec": fix.patch.manifest["spec"]}
    if manifest["spec"]:
        yield f"# {action} {place}\n{yaml_style.Style().block(manifest)}"


def _time_limit() -> str:
    return f"{FIX_SEARCH_S.exceeded('Not all fixes were tried in')}, or name one chart or overlay at a time."


def _conclusion(proposal: Proposal, *, written: bool) -> str:
    if not proposal.changes and proposal.timed_out:
        return "No file changes, because the time ran out before a fix was verified."
    if not proposal.changes and _held_back(proposal):
        return "No file changes until you answer the question below."
    if not proposal.changes:
        return (
            "No fix was found that improves the estimate. `evenkeel audit` shows the failure matrix and all findings."
        )
    count = len(proposal.changes)
    files = "1 file" if count == 1 else f"{count} files"
    outcome = f"Changed {files}." if written else f"The diff changes {files}; apply it with --write or `git apply`."
    return f"{outcome} No estimate gets worse, and no new finding counts."
