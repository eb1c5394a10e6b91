"""Finds the largest set of fixes that improves the audit and makes nothing worse.

All fixes are first tried together, because every trial has to render the repository. If the trial makes something
worse, the fixes of the objects that are suspected of causing it are removed, and the rest is tried again. If no object
is suspected, the set is split in half. When time gets short, the objects whose fixes look good are tried and accepted
first, so that reaching the time limit does not leave an empty diff.

A "trial" is a set of fixes that are written and audited together. A "subject" is the object of one environment that a
fix is for.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from evenkeel.audit.fixing import candidates, verification
from evenkeel.audit.fixing.draft import Draft
from evenkeel.audit.fixing.evaluation import Evaluator
from evenkeel.audit.fixing.helm_proof import ValuesFinder
from evenkeel.audit.fixing.model import EditError, EnvironmentObject, Fix, FixKey, State, TemplateError
from evenkeel.audit.fixing.placement import Editor, Received, helm_layer
from evenkeel.audit.fixing.verification import Regression
from evenkeel.audit.fixing.workspace import Workspace
from evenkeel.base.inputs.limits import FIX_SEARCH_S
from evenkeel.model.impact import remedies
from evenkeel.sources.model import Location, Overlay

_HURRY_AFTER_SHARE = 0.2
"""The share of the time limit after which promising fixes are accepted first.

That costs more trials, and may separate fixes that help only together.
"""


@dataclass
class _Trial:
    """The fixes that were written, with their files and the resulting state, and why others could not be written."""

    state: State
    fixes: list[Fix] = field(default_factory=list)
    files: dict[FixKey, list[Path]] = field(default_factory=dict)
    failures: dict[FixKey, str] = field(default_factory=dict)
    to_paste: list[Fix] = field(default_factory=list)


@dataclass
class Search:
    """Changes the workspace, starting from its evaluation `state`.

    Afterwards, `applied` has the files that each of the `fixes` changed, and `rejected` says why another was left out.
    `timed_out` says that the search ended at its time limit, so that a second run may find more.
    `to_paste` are the fixes for which a chart or an OpenShift Template offers no way.
    """

    workspace: Workspace
    evaluator: Evaluator
    state: State
    applied: dict[FixKey, list[Path]] = field(default_factory=dict)
    rejected: dict[FixKey, str] = field(default_factory=dict)
    timed_out: bool = False
    fixes: list[Fix] = field(default_factory=list)
    to_paste: list[Fix] = field(default_factory=list)
    _overridden: set[FixKey] = field(default_factory=set)
    _received: Received = field(default_factory=dict)
    _started_s: float = field(default_factory=time.monotonic)

    def __post_init__(self) -> None:
        self._values_finder = ValuesFinder(self.evaluator.repository, self.evaluator.progress)

    @property
    def substitutes(self) -> Mapping[FixKey, str]:
        """What was done, for each fix that a chart can make only in another way than its remedy."""
        return self._values_finder.substitutes

    def run(self) -> None:
        """Try all remaining fixes in passes, until a pass accepts none or the time is up.

        Rejected fixes are tried again in each pass, because they may work now that others have been accepted.
        """
        accepted = -1
        while accepted < len(self.applied) and self._has_time():
            accepted = len(self.applied)
            earlier_reasons, earlier_to_paste = self.rejected, self.to_paste
            self.rejected, self.to_paste = {}, []
            selected = (fix for fix in _all_fixes(self.state) if self._is_asked_for(fix))
            self._settle(list(dict.fromkeys(fix.key.subject for fix in selected)))
            if self.timed_out:  # keep the previous pass's results for the fixes that this one did not reach
                self.rejected = earlier_reasons | self.rejected
                self.to_paste += [fix for fix in earlier_to_paste if fix.key not in self.applied]

    def _is_asked_for(self, fix: Fix) -> bool:
        """Return whether the fix belongs to a selected environment, and to the paths that the user has named.

        The paths must be checked because a declared environment is rendered whole, even if the user has named only one
        of its sources.
        """
        audited, paths = self.state[fix.environment], self.evaluator.paths
        sources = map(self.workspace.root.joinpath, audited.environment.source_paths)
        others = [source for source in sources if not any(map(source.is_relative_to, paths))]
        if not (audited.environment.is_declared and others):
            return audited.selected
        layers = (layer.directory if isinstance(layer, Overlay) else layer.chart for layer in fix.document.layers)
        places = [fix.document.location.file, *layers]
        return audited.selected and any(place.is_relative_to(path) for place in places for path in paths)

    def _has_time(self) -> bool:
        self.timed_out = self._elapsed_s() > FIX_SEARCH_S.value
        return not self.timed_out

    def _elapsed_s(self) -> float:
        return time.monotonic() - self._started_s

    def _promising(self, trial: _Trial, blamed: Collection[EnvironmentObject]) -> list[EnvironmentObject]:
        """Return the objects whose fixes improved something in a rejected trial, and are not blamed for its failure."""
        improved = {
            subject
            for improvement in verification.improvements(self.state, trial.state)
            for subject in improvement.subjects
        }
        edited = dict.fromkeys(key.subject for key in trial.files)
        return [subject for subject in edited if subject in improved and subject not in blamed]

    def _settle(self, subjects: Sequence[EnvironmentObject]) -> None:
        """Accept the fixes of these objects that improve the audit and harm nothing, and record why the others do not.

        Each round writes all remaining fixes as one trial, and audits the result. A trial without objections is kept.
        Any other is undone, and the next round leaves out the fixes that were objected to. If something got worse and
        no object is suspected, the first half of the objects is settled on its own before the rest.
        """
        while self._has_time():
            checkpoint = self.workspace.edits
            trial = self._apply_all(subjects)
            overridden = {fix.key for fix in _all_fixes(trial.state) if fix.key in trial.files}
            if overridden:
                # These were written, but are still needed. The editor retries each once, as the outermost patch.
                self.workspace.check_out(checkpoint)
                twice = overridden & self._overridden
                self.rejected |= dict.fromkeys(twice, "the edit was tried, and did not remove the cause")
                self._overridden |= overridden
                continue
            objections = self._objections(trial)
            if objections == {}:
                self.state = trial.state
                self.applied |= trial.files
                self.fixes += trial.fixes
                self.rejected |= trial.failures
                self.to_paste += trial.to_paste
                return
            self.workspace.check_out(checkpoint)
            if objections is not None:
                self.rejected |= objections
                blamed = {key.subject for key in objections}  # their fixes may pass once these are pasted
                self.to_paste += [fix for fix in trial.to_paste if fix.key.subject in blamed]
                is_short_of_time = self._elapsed_s() > FIX_SEARCH_S.value * _HURRY_AFTER_SHARE
                if is_short_of_time and (promising := self._promising(trial, blamed)):
                    self._settle(promising)
                    subjects = [subject for subject in subjects if subject not in promising]
                continue
            # Something got worse, and no object is suspected.
            edited = list(dict.fromkeys(key.subject for key in trial.files))
            first_half = edited[: len(edited) // 2]
            self._settle(first_half)
            subjects = [subject for subject in subjects if subject not in first_half]

    def _objections(self, trial: _Trial) -> dict[FixKey, str] | None:
        """Return the fixes to leave out of the next trial, with the reasons. If there are none, the trial can be kept.

        One fix is left out for each object that is suspected of making something worse or, if nothing got worse, that
        improved nothing. Return None if something got worse and no object is suspected.
        """
        edited = {key.subject for key in trial.files}
        regressions = list(verification.regressions(self.state, trial.state))
        blamed: dict[EnvironmentObject, Regression] = {}
        for regression in regressions:
            for suspect in edited if len(edited) == 1 else edited & regression.suspects:
                blamed.setdefault(suspect, regression)
        if regressions and edited and not blamed:
            return None
        if not regressions:
            improvements = verification.improvements(self.state, trial.state)
            unimproved = edited - {subject for improvement in improvements for subject in improvement.subjects}
            blamed = dict.fromkeys(
                unimproved, Regression("no cell would improve until its other causes, or its dependencies, are fixed")
            )
        return dict(self._culprit(trial, subject, regression) for subject, regression in blamed.items())

    def _culprit(self, trial: _Trial, subject: EnvironmentObject, regression: Regression) -> tuple[FixKey, str]:
        """Return which of the subject's fixes to reject for a regression, and the reason to show.

        If the regression is in a new object, it is the fix that added an object. Otherwise it is the subject's first
        fix. If another of its fixes could not be written, the reason mentions that first.
        """
        fixes = [fix for fix in trial.fixes if fix.key.subject == subject]
        culprit = next((fix for fix in fixes if fix.patch.new and regression.in_new_object), fixes[0])
        obstacles = [failure for key, failure in trial.failures.items() if key.subject == subject]
        obstacles.sort(key=lambda failure: "budget" in failure)  # last, because spread pods often need no budget
        place = "" if regression.environment in ("", subject.environment) else f"in {regression.environment}, "
        reason = place + regression.message
        return culprit.key, f"{obstacles[0]}, and without that, {reason}" if obstacles else reason

    def _apply_all(self, subjects: Collection[EnvironmentObject]) -> _Trial:
        """Write all fixes of these objects into the workspace, and return them as a trial with the resulting audits.

        One fix can reveal the need for another, so writing and auditing are repeated until no untried fix is left or
        the time is up. Fixes that add replicas are written first, in a round of their own.
        """
        trial = _Trial(self.state)
        while True:
            problems = [fix for fix in _all_fixes(trial.state) if not trial.state[fix.environment].excluded]
            done = {*trial.files, *trial.failures, *self.rejected, *self.applied}
            pending = [fix for fix in problems if fix.key.subject in subjects and fix.key not in done]
            if not pending or not self._has_time():
                return trial
            draft = Draft(self.evaluator.repository)
            editor = Editor(
                draft,
                trial.state,
                problems,
                self.evaluator.paths,
                self._values_finder,
                self._overridden,
                self._received,
            )
            scaling = [fix for fix in pending if remedies.adds_replicas(fix.patch)]
            _write(editor, scaling or pending, trial, self._has_time)
            if draft.texts:
                self.evaluator.progress(f"estimating the fixes ({len(trial.fixes)})")
                edits = {file: text.encode() for file, text in draft.texts.items()}
                self.workspace.check_out({**self.workspace.edits, **edits})
                trial.state = self.evaluator.evaluate()


def _all_fixes(state: State) -> Iterator[Fix]:
    for name, audited in state.items():
        yield from candidates.find_fixes(name, audited)


def _write(editor: Editor, fixes: Sequence[Fix], trial: _Trial, has_time: Callable[[], bool]) -> None:
    """Write the fixes while there is time, and record in `trial` which were written and which failed.

    A fix is skipped if an earlier edit of the same manifest or template may have made it already. The next render shows
    whether it is still needed.
    """
    written: dict[tuple[Location, str], Fix] = {}
    for fix in sorted(fixes, key=lambda candidate: not _edits_chart_defaults(candidate)):
        if not has_time():
            return
        earlier = written.get((fix.document.location, fix.cause.remedy))
        if earlier and _may_share(earlier, fix, trial.files[earlier.key]):
            continue
        try:
            trial.files[fix.key] = editor.apply(fix)
            trial.fixes.append(fix)
            written[fix.document.location, fix.cause.remedy] = fix
        except EditError as error:
            trial.failures[fix.key] = str(error)
            if isinstance(error, TemplateError):
                trial.to_paste.append(editor.to_paste(fix))


def _edits_chart_defaults(fix: Fix) -> bool:
    layer = helm_layer(fix.document)
    return layer is not None and layer.location.file == layer.chart / "values.yaml"


def _may_share(earlier: Fix, fix: Fix, files: Sequence[Path]) -> bool:
    """Return whether editing `files` for the `earlier` fix may have made `fix` too.

    Both have the same remedy and come from the same place in a manifest or template. The edit may reach `fix` if it
    changed that manifest, an overlay of `fix` or the defaults of the chart, or if it added a template to the chart.
    """
    if (earlier.environment, earlier.document.layers) == (fix.environment, fix.document.layers):
        return False  # two objects of one List or chart
    directories = {layer.directory for layer in fix.document.layers if isinstance(layer, Overlay)}
    is_shared = fix.document.location.file in files or any(file.parent in directories for file in files)
    is_new_template = earlier.patch.new and files[0].parent == fix.document.location.file.parent
    return is_shared or _edits_chart_defaults(earlier) or (is_new_template and helm_layer(fix.document) is not None)
