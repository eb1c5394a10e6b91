"""Formats durations, times, verdicts and layers for people, the same in every report."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping, Sequence
from datetime import UTC
from typing import Any

from evenkeel.result.loads import Figure
from evenkeel.result.model import (
    NOT_REACHED,
    Control,
    Earlier,
    Experiment,
    Finding,
    Run,
    State,
    Target,
    Verdict,
    moment,
    throughout,
)
from evenkeel.result.probed import bare_reason
from evenkeel.wording import CODE as CODE
from evenkeel.wording import one_line as one_line
from evenkeel.wording import printable as printable
from evenkeel.wording import without_marks as without_marks

LAYERS = {
    "system": "System resource",
    "application": "Application",
    "access": "Unified access",
    "lifecycle": "Application lifecycle",
    "recovery": "Recovery",
    "elasticity": "Elasticity",
}
SEVERITIES = ("critical", "high", "medium", "low", "info")
VERDICTS = (Verdict.FAIL, Verdict.UNKNOWN, Verdict.WAIVED, Verdict.ADVICE, Verdict.PASS, Verdict.NOT_APPLICABLE)


def word(verdict: Verdict) -> str:
    return verdict.value.replace("-", " ")


def plain(value: Any) -> str:
    """A JSON value as a person writes it: text bare, nothing as an empty text, the rest as JSON."""
    if value is None:
        return ""
    if isinstance(value, str):
        return printable(value)
    return printable(json.dumps(value, ensure_ascii=False, separators=(", ", ": ")))


def readable(value: Any) -> Any:
    """A JSON value for other programs, in which every text can be printed."""
    return throughout(value, printable)


def duration(seconds: float | None) -> str:
    """240 ms, 2.15 s, 3 min 20 s; a dash for None."""
    if seconds is None:
        return "–"
    sign, seconds = ("−", -seconds) if seconds < 0 else ("", seconds)
    if seconds == 0:
        return "0 s"
    if seconds < 0.9995:
        ms = seconds * 1000
        return f"{sign}{ms:.0f} ms" if ms >= 9.95 else f"{sign}{ms:.1f} ms"
    if seconds < 59.995:
        return f"{sign}{seconds:.2f}".rstrip("0").rstrip(".") + " s"
    minutes, rest = divmod(round(seconds), 60)
    hours, minutes = divmod(minutes, 60)
    parts = [(hours, "h"), (minutes, "min"), (rest, "s")]
    return sign + " ".join(f"{n} {unit}" for n, unit in parts if n)


def clock(text: str | None) -> str:
    """A time of run.json as `2026-01-31 09:30:00 UTC`; a dash for None."""
    return "–" if text is None else f"{moment(text).astimezone(UTC):%Y-%m-%d %H:%M:%S} UTC"


def elapsed(start: str | None, end: str | None) -> float | None:
    """Seconds from one time to another; None when either is missing."""
    return None if start is None or end is None else (moment(end) - moment(start)).total_seconds()


def count(n: int, noun: str) -> str:
    """1 control, 2 controls, 3 NetworkPolicies, 4 StorageClasses, 5 Endpoints."""
    return f"{n:,} {noun if n == 1 else _plural(noun)}"


def counts(numbers: Mapping[str, int]) -> str:
    """2 controls and 1 fault, without what there is none of."""
    return " and ".join(count(n, noun) for noun, n in numbers.items() if n)


def _plural(noun: str) -> str:
    if noun.endswith(("ss", "us", "is", "x")):
        return f"{noun}es"
    if noun.endswith("s"):
        return noun
    return f"{noun[:-1]}ies" if noun.endswith("y") and noun[-2:-1] not in "aeiou" else f"{noun}s"


def checked(control: Control) -> str:
    """What the verdict covers: 4 Deployments and 1 StatefulSet, or 12 objects of many kinds. Empty when nobody counted,
    as in runs of earlier versions."""
    kinds = control.checked
    if len(kinds) > 2:
        return count(sum(kinds.values()), "object")
    return counts({kind or ("other object" if len(kinds) > 1 else "object"): n for kind, n in kinds.items()})


def waiver(finding: Finding) -> str:
    """Who answers for a finding, why and until when; empty when nobody does."""
    if (w := finding.waiver) is None:
        return ""
    until = f" until {w.expires}" if w.expires and not w.expires.startswith("9999") else ""
    return f"waived{until} by {w.owner}: {w.justification}" + (f" ({w.ticket})" if w.ticket else "")


def found(finding: Finding) -> str:
    """A finding in one sentence: its object and field, what is wrong, and who accepted it."""
    where = f"{finding.object}, {finding.path}" if finding.path else finding.object
    waived = waiver(finding)
    return f"{where}: {finding.message}" + (f" ({waived})" if waived else "")


def place(finding: Finding) -> str:
    """file:line of a finding; empty when there is none."""
    return f"{finding.file}:{finding.line}" if finding.file and finding.line else finding.file or ""


def listed(findings: Sequence[Finding], most: int) -> list[str]:
    """A line for each finding, with its place; and how many more there are."""
    lines = [": ".join(filter(None, (place(finding), found(finding)))) for finding in findings[:most]]
    return [*lines, f"and {len(findings) - most:,} more"] if len(findings) > most else lines


def counting(control: Control) -> list[Finding]:
    """The findings that make it fail."""
    return [finding for finding in control.findings if not finding.advice]


def wrong(run: Run) -> list[Control]:
    """The controls that failed or could not be judged, worst first."""
    return sorted((c for c in run.controls if c.verdict in (Verdict.FAIL, Verdict.UNKNOWN)), key=worst_first)


def advised(controls: Iterable[Control]) -> list[tuple[Control, list[Finding]]]:
    """The controls that advise something, with what they do."""
    found = [(control, [finding for finding in control.findings if finding.advice]) for control in controls]
    return [(control, findings) for control, findings in found if findings]


def advice(controls: Iterable[Control]) -> str:
    """How much of it there is, in a sentence; empty for none."""
    found = advised(controls)
    if not found:
        return ""
    findings = sum(len(findings) for _, findings in found)
    return f"{count(findings, 'finding')} of {count(len(found), 'control')} that no loss depends on"


def layer(name: str) -> str:
    return LAYERS.get(name, name or "Other")


def layers(controls: Iterable[Control]) -> dict[str, list[Control]]:
    """The controls of each layer, in the order of the layers."""
    found: dict[str, list[Control]] = {name: [] for name in LAYERS}
    for control in sorted(controls, key=lambda control: control.layer):
        found.setdefault(control.layer, []).append(control)
    return {name: those for name, those in found.items() if those}


def worst_first(control: Control) -> tuple[int, int, str]:
    """Sort key: by verdict, then severity, then id."""
    severity = SEVERITIES.index(control.severity) if control.severity in SEVERITIES else len(SEVERITIES)
    return VERDICTS.index(control.verdict), severity, control.id


def headline(run: Run) -> str:
    """The run in one sentence."""
    controls, experiments = run.summary.controls, run.summary.experiments
    judged = counts({"control": controls.fail, "fault": experiments.fail})
    unjudged = counts({"control": controls.unknown, "fault": experiments.unknown})
    if run.state is not State.FINISHED:
        ended = "was interrupted" if run.state is State.INTERRUPTED else "has not ended, or was killed"
        left = sum(control.reason == NOT_REACHED for control in run.controls)
        so_far = [f"{judged} failed so far"] if judged else []
        so_far += [f"{count(left, 'control')} {'was' if left == 1 else 'were'} not judged"] if left else []
        return "; ".join([f"The run {ended}", *so_far]) + "."
    if judged:
        return f"{judged} failed" + (f", {unjudged} could not be judged." if unjudged else ".")
    if unjudged:
        return f"Nothing failed, but {unjudged} could not be judged."
    if not controls.total and not experiments.total:
        return "There was nothing to judge."
    if run.problems:
        return f"Nothing failed, but {count(len(run.problems), 'problem')} prevented something from being read."
    passed = counts({"control": controls.passed, "fault": experiments.passed})
    return f"{passed} passed, nothing failed." if passed else "Nothing failed, but no control applied."


def since(earlier: Earlier) -> str:
    """What changed since an earlier run, in one sentence."""
    losses, when = earlier.losses, clock(earlier.started)[:16]
    worse = counts({"cell": sum(each.worse for each in losses), "control": len(earlier.worse)})
    better = counts({"cell": sum(not each.worse for each in losses), "control": len(earlier.better)})
    changed = [f"{what} {how}" for what, how in ((worse, "worse"), (better, "better")) if what]
    return f"Since {when}: {', '.join(changed) or 'nothing is worse or better'}."


def against_budget(experiment: Experiment) -> str:
    """The judged target that was out longest, one over its budget before one within it."""
    judged = [t for t in experiment.targets if t.budget_s is not None]
    if not judged:
        return "no target with a budget"
    worst = max(judged, key=lambda t: (t.verdict is Verdict.FAIL, t.verdict is Verdict.UNKNOWN, t.affected_s))
    if not worst.longest_outage_s and not worst.holes:
        return "no outage" if len(judged) > 1 else f"{printable(worst.name)}: no outage"
    error_bar = "" if worst.cut_short or worst.partial_outage_s else f" (± {duration(worst.error_bar_s)})"
    return f"{printable(worst.name)} out for {longest_outage(worst)}{error_bar}{allowance(worst)}"


def longest_outage(target: Target) -> str:
    """Return the longest outage of `target`, with "at least" before it if it did not end by a recovery."""
    bound = "at least " if target.cut_short else ""
    share = f" ({target.partial_share:.0%} of requests)" if target.partial_outage_s else ""
    return f"{bound}{duration(target.affected_s)}{share}"


def outcome(experiment: Experiment) -> str:
    """Why it came to its verdict."""
    return experiment.reason or against_budget(experiment)


def decisive(experiment: Experiment) -> str:
    """What the verdict comes from: the longest outage, or the reason where it is something else."""
    if experiment.stopped:
        return experiment.reason
    judged = experiment.verdict in (Verdict.PASS, Verdict.FAIL)
    other = experiment.verdict is Verdict.FAIL and all(t.verdict is not Verdict.FAIL for t in experiment.targets)
    return bare_reason(experiment) if experiment.reason and (other or not judged) else against_budget(experiment)


def allowance(target: Target) -> str:
    """What was allowed, to follow the length of an outage. One that is over it by less than its error bar passes, and
    that is said: the bare numbers would contradict the verdict."""
    if target.budget_s is None:
        return ", not judged"
    if unproven(target):
        return f", not proven to exceed the {duration(target.budget_s)} allowed"
    return f" of {duration(target.budget_s)} allowed"


def unproven(target: Target) -> bool:
    """Whether an outage was measured as longer than allowed, but may have been shorter: within its error bar."""
    return target.verdict is Verdict.PASS and target.budget_s is not None and target.longest_outage_s > target.budget_s


def measured(figure: Figure) -> str:
    """A load test's figure: 12.3 s, 0.1 %, 3 pods."""
    if figure.never:
        return "never"
    return _quantity(figure.value, figure)


def allowed(figure: Figure) -> str:
    """Its budget, and on which side of it is good."""
    sign = "≥ " if figure.at_least else "≤ "
    return "–" if figure.budget is None else sign + _quantity(figure.budget, figure)


def _quantity(value: float | None, figure: Figure) -> str:
    if value is None or figure.unit == "s":
        return duration(value)
    if figure.name.endswith("-ratio"):
        return f"{value * 100:.2g} %"
    return f"{value:,.4g} {figure.unit}".strip()
