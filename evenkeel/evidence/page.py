"""The front page of the evidence, for people who don't know Kubernetes: one HTML file without script or network."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence

from evenkeel.evidence.retests import Failure, failures
from evenkeel.report import page, points
from evenkeel.report.wording import count, one_line
from evenkeel.result.model import Experiment, Run, State, Target, Verdict

Tested = tuple[list[Experiment], Target | None]
"""Something that was broken on purpose, in every run together, and what was out worst."""


def render(runs: Sequence[Run], hashes: Mapping[str, str], *, by: str, now: str) -> str:
    """The page. Pure."""
    ordered = sorted(runs, key=lambda run: run.started)
    tested = _tested(ordered)
    found = failures(ordered)
    return page.page(
        "evidence.html.j2",
        ("colours.css", "evidence.css"),
        runs=ordered,
        last=ordered[-1],
        summary=summary(tested, found, ordered),
        tested=tested,
        open=[failure for failure in found if not failure.retest],
        mended=[failure for failure in found if failure.retest],
        unknown=_unknown(ordered[-1]),
        accepted=points.waived(ordered[-1]),
        unfinished=[run.id for run in ordered if run.state is not State.FINISHED or run.problems],
        operators=_unique(run.origin.operator for run in ordered),
        approvals=_unique(run.origin.approved_by for run in ordered),
        hashes=hashes,
        by=by,
        now=now,
    )


def _unique(names: Iterable[str]) -> str:
    return ", ".join(dict.fromkeys(filter(None, names)))


def summary(tested: Sequence[Tested], found: Sequence[Failure], runs: Sequence[Run]) -> list[str]:
    """The answer in a few sentences."""
    cluster = one_line(runs[-1].cluster.name) or "the system"
    said = []
    if tested:
        verdicts = [each.verdict for experiments, _ in tested for each in experiments]
        said.append(f"Parts of {cluster} were broken on purpose {count(len(verdicts), 'time')}.")
        said.append(f"Its services stayed within their limits {count(verdicts.count(Verdict.PASS), 'time')}.")
    else:
        said.append(f"Nothing was broken on purpose: the set-up of {cluster} was checked, its behaviour was not.")
    if not found:
        said.append("No test failed.")
        return said
    mended = sum(bool(failure.retest) for failure in found)
    said.append(f"{count(len(found), 'test')} failed; {mended or 'none'} of them passed when repeated later.")
    if left := len(found) - mended:
        said.append(f"{count(left, 'failure')} {'is' if left == 1 else 'are'} still open.")
    return said


def _tested(runs: Iterable[Run]) -> list[Tested]:
    """In the order in which each was broken first."""
    found: dict[str, list[Experiment]] = defaultdict(list)
    for run in runs:
        for experiment in run.experiments:
            found[points.fault(experiment)].append(experiment)
    return [(experiments, _worst(experiments)) for experiments in found.values()]


def _worst(experiments: Iterable[Experiment]) -> Target | None:
    """Of what had a limit."""
    limited = [target for each in experiments for target in each.targets if target.budget_s is not None]
    return max(limited, key=lambda target: (target.verdict is Verdict.FAIL, target.affected_s), default=None)


def _unknown(run: Run) -> list[tuple[str, str, str]]:
    """What the last run meant to judge and could not, with the reason."""
    controls = [(c.id, c.title, c.reason) for c in run.controls if c.verdict is Verdict.UNKNOWN]
    faults = [(points.fault(e), e.title, e.reason) for e in run.experiments if e.verdict is Verdict.UNKNOWN]
    return controls + faults
