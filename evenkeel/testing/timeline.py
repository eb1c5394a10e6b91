"""The short timeline below a failure: the steps of the faults, what pods and nodes did, and the clients' errors."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, zip_longest
from typing import NamedTuple

from evenkeel.base.confidentiality import redact
from evenkeel.base.wording import one_line, printable
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.history.calls import Call, by_name
from evenkeel.chaos.history.observer import AppPod, Change
from evenkeel.chaos.history.poll_history import NEVER

TITLE = "Timeline"
MAX_LINES = 15
WIDTH = 80
TOGETHER_S = 2.0  # objects that change in the same way within this time share a line
_VARYING = re.compile(r"0x[0-9a-f]+|[0-9a-f-]{8,}|\d[\d.:]{3,}")  # addresses, ids and durations, but no status code


class Line(NamedTuple):
    at: float
    source: str
    text: str


def describe(runs: Sequence[ExperimentRun], calls: Sequence[Call]) -> str:
    injected = [run for run in runs if run.times.injected < NEVER]
    zero = min([run.times.injected for run in injected] or [call.start for call in calls], default=0.0)
    # The latest fault comes first, because it is the one that failed the test.
    steps = [line for run in reversed(injected) for line in _steps(run)]
    changes = cluster_lines(change for run in injected for change in run.observer.changes)
    return render([steps, client_lines(calls), changes], zero)


def render(sources: Sequence[Sequence[Line]], zero: float) -> str:
    """Return the timeline as at most `MAX_LINES` lines, sorted by time, with times relative to `zero`.

    Each source must list its most important lines first. If there are too many lines, they are taken from the sources
    in turn.
    """
    lines = [line for line in chain.from_iterable(zip_longest(*sources)) if line is not None]
    shown = lines if len(lines) <= MAX_LINES else lines[: MAX_LINES - 1]
    texts = [
        f"{line.at - zero:+7.1f} s  {line.source:6}  {printable(one_line(redact.text(line.text)))}"
        for line in sorted(shown, key=lambda line: line.at)
    ]
    if omitted := len(lines) - len(shown):
        texts.append(f"{'':11}({omitted:,} more lines are not shown)")
    return "\n".join(text if len(text) <= WIDTH else f"{text[: WIDTH - 1]}…" for text in texts)


def client_lines(calls: Iterable[Call]) -> list[Line]:
    """Return a line for each kind of error of each client, and one that says whether that client has recovered.

    The clients' lines are interleaved, the most frequent error first, so that `render` keeps some of each.
    """
    per_client = []
    for name, client_calls in by_name(sorted(calls, key=lambda call: call.start)).items():
        label = name if len(name) <= 24 else f"{name[:11]}…{name[-12:]}"  # the end tells similar clients apart
        calls_by_error = defaultdict(list)
        for call in client_calls:
            if call.error:
                calls_by_error[_VARYING.sub("", call.error)].append(call)
        lines = [
            Line(same[0].start, "client", f"{label}: {len(same):,} × {same[0].error}")
            for same in sorted(calls_by_error.values(), key=len, reverse=True)
        ]
        if lines:
            last_failure = max(index for index, call in enumerate(client_calls) if call.error)
            state = "still fails" if client_calls[-1].error else "succeeds from here on"
            lines.insert(
                1,
                Line(client_calls[min(last_failure + 1, len(client_calls) - 1)].end, "client", f"{label}: {state}"),
            )
            per_client.append(lines)
    return [line for line in chain.from_iterable(zip_longest(*per_client)) if line is not None]


def cluster_lines(changes: Iterable[Change]) -> list[Line]:
    """Return a line for each group of pods or nodes that changed in the same way at about the same time.

    The order is first, last, second, second to last and so on, so that `render` keeps the beginning and the end if it
    has to drop lines.
    """
    groups: list[tuple[Line, list[str]]] = []
    latest: dict[tuple[str, str], tuple[Line, list[str]]] = {}
    for change in sorted(changes, key=lambda change: change.at):
        for kind, name, state in _transitions(change):
            group = latest.get((kind, state))
            if group is None or change.at - group[0].at > TOGETHER_S:
                group = latest[kind, state] = (Line(change.at, kind, state), [])
                groups.append(group)
            if name not in group[1]:  # nested blocks see the same change
                group[1].append(name)
    lines = [
        line._replace(text=f"{line.text}: {first}" + (f" and {len(others):,} more" if others else ""))
        for line, (first, *others) in groups
    ]
    return list(dict.fromkeys(chain.from_iterable(zip(lines, reversed(lines), strict=True))))


def _steps(run: ExperimentRun) -> list[Line]:
    name, times, victim = run.experiment.name, run.times, run.victim
    over = times.effects_ended if times.effects_ended < NEVER else times.healthy
    steps = [
        (times.injected, f"{name} begins: {victim.kind} {victim.name}".rstrip(": ")),
        (NEVER if run.trigger is None else run.trigger.at, f"{name} meets a stop condition"),
        (NEVER if run.injection.journal_entry is None else times.rollback_finished, f"{name} is rolled back"),
        (over, f"{name} is over" + ("" if run.is_nested else ", and the cluster is healthy")),
        (times.proven if run.fault.is_injected else NEVER, f"{name} is proven"),
    ]
    return [Line(at, "fault", text) for at, text in steps if at < NEVER]


def _transitions(change: Change) -> Iterator[tuple[str, str, str]]:
    kind, _, name = change.key.partition("/")
    if kind == "node":
        yield "node", name, str(change.new or "gone")
    elif kind == "static":
        yield "pod", name, "Ready" if change.new and change.new.ready else "not Ready"
    elif kind == "pods":
        old, new = _by_uid(change.old), _by_uid(change.new)
        yield from (("pod", pod.name, "gone") for uid, pod in old.items() if uid not in new)
        for uid, pod in new.items():
            if uid not in old:
                yield "pod", pod.name, "new and Ready" if pod.ready else "new"
                continue
            if pod.restarts > old[uid].restarts:
                yield "pod", pod.name, "restarted"
            if pod.ready != old[uid].ready:
                yield "pod", pod.name, "Ready" if pod.ready else "not Ready"


def _by_uid(pods: Iterable[AppPod] | None) -> dict[str, AppPod]:
    return {pod.uid: pod for pod in sorted(pods or (), key=lambda pod: pod.name)}
