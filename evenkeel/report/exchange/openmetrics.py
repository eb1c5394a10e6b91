"""Gauges for Prometheus: a file for node_exporter's textfile collector, or the body for a Pushgateway.

The text is valid both as OpenMetrics 1.0 and in Prometheus' older format, which those two read. It has no timestamps:
both refuse them.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator
from operator import attrgetter

from evenkeel.report import points, wording
from evenkeel.report.points import Kind, Point
from evenkeel.result.model import Run, Verdict, moment

STATES = {Verdict.UNKNOWN: 1, Verdict.FAIL: 2}
STATE = "0 good, 1 unknown, 2 wrong"

Samples = list[tuple[dict[str, str], float]]


def render(*runs: Run) -> str:
    """The exposition of a run, or of those of several clusters."""
    families: dict[str, dict[str, None]] = {}
    for run in runs:
        for name, told, samples in _families(run):
            lines = families.setdefault(f"# HELP evenkeel_{name} {told}\n# TYPE evenkeel_{name} gauge", {})
            for labels, value in samples:
                named = {"cluster": run.cluster.label, **labels}
                said = ",".join(f'{label}="{_escaped(text)}"' for label, text in named.items())
                lines[f"evenkeel_{name}{{{said}}} {value:.15g}"] = None
    return "\n".join([line for head, lines in families.items() if lines for line in (head, *lines)] + ["# EOF\n"])


def _families(run: Run) -> Iterator[tuple[str, str, Samples]]:
    found = points.of(run)

    def each(kind: Kind, value: Callable[[Point], float | None], *labels: str) -> Samples:
        of_kind = [(point.thing, value(point)) for point in found if point.thing.kind is kind]
        return [(dict(zip(labels, (t.name, t.part), strict=False)), v) for t, v in of_kind if v is not None]

    seconds, budget = attrgetter("seconds"), attrgetter("budget_s")
    about = {"run": run.id, "version": run.tool.version, "profile": run.profile.name, "timings": run.timings}
    ended = moment(run.finished or run.started).timestamp()
    wrong = Counter(p.thing.name for p in found if p.thing.kind is Kind.FINDING and p.verdict is Verdict.FAIL)
    yield "run_info", "The last run.", [(about, 1)]
    yield "run_timestamp_seconds", "When the last run ended, as Unix time.", [({}, ended)]
    yield "run_state", f"What the run came to: {STATE}.", [({}, STATES.get(run.summary.verdict, 0))]
    yield "loss_state", f"What a loss would cost a service: {STATE}.", each(Kind.LOSS, _state, "service", "loss")
    yield "loss_seconds", "How long a loss would cost it, as estimated.", each(Kind.LOSS, seconds, "service", "loss")
    yield "control_state", f"Whether a claim holds: {STATE}.", each(Kind.CONTROL, _state, "control")
    yield (
        "control_findings",
        "Objects that break a claim, without waivers and advice.",
        [({"control": name}, number) for name, number in wrong.items()],
    )
    yield "fault_state", f"How the cluster took a fault: {STATE}.", each(Kind.FAULT, _state, "fault")
    yield "recovery_seconds", "How long an outage or a recovery took.", each(Kind.RECOVERY, seconds, "fault", "what")
    yield "recovery_budget_seconds", "How long it may take.", each(Kind.RECOVERY, budget, "fault", "what")


def _state(point: Point) -> float:
    return STATES.get(point.verdict, 0)


def _escaped(text: str) -> str:
    return wording.one_line(text).replace("\\", "\\\\").replace('"', '\\"')
