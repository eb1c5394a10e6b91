"""Compares each figure of a load test with its limit, and describes it. A figure is one measured value."""

from __future__ import annotations

from collections.abc import Mapping

from evenkeel.base.result.loads import Load, LoadMetric
from evenkeel.base.wording import printable
from evenkeel.chaos.load import autoscaler_states
from evenkeel.chaos.load.recording import END_OF_TIME, ServiceRecording, TimelineMark
from evenkeel.chaos.load.scaling_objectives import Waits, describe_sum, total_s
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN


class Evaluation:
    def __init__(self, control: str, budgets: Mapping[str, Mapping[str, float]]) -> None:
        self.control = control  # the control that the next figures belong to
        self.latency_target_s: float | None = None  # the limit of p95 latency, for the chart
        self.figures: list[LoadMetric] = []
        self.marks: list[TimelineMark] = []
        self._limits = budgets

    def limit(self, name: str, default: float) -> float:
        return float(self._limits.get(self.control, {}).get(name, default))

    def add_figure(
        self,
        name: str,
        description: str,
        value: float | None,
        default_limit: float | None = None,
        *,
        unit: str = "",
        at_least: bool = False,
        never: bool = False,
        detail: str = "",
    ) -> None:
        """Add a measured figure, and compare it with its limit.

        The profile may override `default_limit`; without a limit the figure is informational. A `value` of None was not
        measured and is unknown. With `at_least` the limit is a minimum. With `never` an expected event did not happen,
        and the figure fails.
        """
        limit = None if default_limit is None else self.limit(name, default_limit)
        if never:
            verdict = FAIL
        elif limit is None:
            verdict = PASS
        elif value is None:
            verdict = UNKNOWN
        else:
            is_within_limit = value >= limit if at_least else value <= limit
            verdict = PASS if is_within_limit else FAIL
        self.figures.append(
            LoadMetric(
                control=self.control,
                name=name,
                what=description,
                value=value,
                budget=limit,
                unit=unit,
                at_least=at_least,
                never_happened=never,
                why=detail,
                verdict=verdict,
            )
        )

    def add_errors(
        self,
        name: str,
        track: ServiceRecording,
        start: float = 0.0,
        end: float = END_OF_TIME,
        *,
        prefix: str = "",
        ratio: bool = False,
    ) -> None:
        """Add a figure with the number of failed requests in a period, or with their share if `ratio` is True.

        The default limit is 0. A request belongs to the period in which it ends. Give no `end` for the last period,
        because requests that are still hanging at that time would be left out.
        """
        stats = track.stats_between(start, end)
        divisor = stats.requests if ratio else 1
        value = stats.failed / divisor if stats.requests else None
        detail = ", ".join(f"{count} × {text}" for text, count in list(stats.errors.items())[:3])
        self.add_figure(name, f"{prefix}{stats.failed} of {stats.requests} requests failed", value, 0, detail=detail)

    def add_duration(
        self, name: str, event: str, start: float, at: float | None, objective: float | Waits, kind: str = "recovered"
    ) -> None:
        """Add a figure with the seconds from `start` until an event at the time `at`, and mark it on the timeline.

        If `at` is None, the event never happened and the figure fails. `objective` is the default limit, either in
        seconds or as `Waits` that add up to it. The report lists those waits unless the policy overrides the limit.
        """
        limit = total_s(objective) if isinstance(objective, Mapping) else objective
        detail = describe_sum(objective) if isinstance(objective, Mapping) and self.limit(name, limit) == limit else ""
        if at is None:
            self.add_figure(name, f"never: {event}", None, limit, unit="s", never=True, detail=detail)
            return
        message = f"{event} after {at - start:.1f} s"
        self.marks.append(TimelineMark(at=at, kind=kind, what=message))
        self.add_figure(name, message, round(at - start, 2), limit, unit="s", detail=detail)


def explain(figure: LoadMetric) -> str:
    text = figure.what if figure.value is not None or figure.never_happened else f"not measured: {figure.what}"
    if figure.budget is not None:
        text += f" ({'at least' if figure.at_least else 'at most'} {f'{figure.budget:g} {figure.unit}'.strip()})"
    return text + (f": {figure.why}" if figure.why else "")


def result_text(result: Load) -> str:
    lines = [
        f"{result.verdict.upper():8} {' '.join(result.controls)} {result.name} ({result.variant}): {result.title}",
        f"  {result.reason}",
    ]
    for figure in result.metrics:
        label = figure.verdict if figure.budget is not None else "seen"
        lines.append(f"  {label:8} {figure.control} {explain(figure)}")
    timeline = [(moment.t_s, f"{moment.t_s:+8.2f} s {moment.kind}: {moment.what}") for moment in result.events]
    timeline += [(state.t_s, autoscaler_states.line(state)) for state in autoscaler_states.shortened(result.autoscaler)]
    lines += [f"  {line}" for _, line in sorted(timeline, key=lambda entry: entry[0])]
    for series in result.series:
        if series.traffic is not None:
            usage = series.generator
            lines.append(
                f"  {series.name}: locust {series.traffic.user}, "
                f"{usage.achieved_rps:g} of {usage.intended_rps:g} requests a second; "
                f"locust used up to {usage.cpu:.2f} cores and was late in {usage.saturated_s} of {usage.seconds} s"
            )
    return printable("\n".join(lines))
