"""Joins runs of one cluster: what was too much for one run has one report all the same."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

import msgspec

from evenkeel.report.wording import VERDICTS
from evenkeel.result.matrix import Matrix
from evenkeel.result.model import Control, Run, State


class JoinError(Exception):
    """The runs can't be joined; the text says why."""


def join(parts: Sequence[Run], name: str) -> Run:
    """One run called `name`. Of a control that was judged several times the worst verdict counts.

    Raises `JoinError`.
    """
    parts = sorted(parts, key=lambda run: run.started)
    last = parts[-1]
    for part in parts:
        if (part.cluster.provider, part.cluster.label) != (last.cluster.provider, last.cluster.label):
            raise JoinError(f"{part.id} is of {part.cluster.label}, and {last.id} of {last.cluster.label}")
        if (part.profile, part.timings) != (last.profile, last.timings):
            raise JoinError(f"{part.id} and {last.id} were judged by different profiles")
    ends = [part.finished for part in parts]
    run = msgspec.structs.replace(
        last,
        id=name,
        state=State.FINISHED if all(part.state is State.FINISHED for part in parts) else State.INTERRUPTED,
        started=parts[0].started,
        finished=None if None in ends else max(filter(None, ends)),
        strict=any(part.strict for part in parts),
        controls=_worst(control for part in parts for control in part.controls),
        experiments=[one for part in parts for one in part.experiments],
        loads=[one for part in parts for one in part.loads],
        matrix=_matrix([part.matrix for part in parts if part.matrix is not None]),
        earlier=None,
        problems=list(dict.fromkeys(problem for part in parts for problem in part.problems)),
    )
    run.summarize(_exit_code([part.summary.exit_code for part in parts]))
    return run


def _worst(controls: Iterable[Control]) -> list[Control]:
    found: dict[str, Control] = {}
    for control in controls:
        found[control.id] = _both(found[control.id], control) if control.id in found else control
    return list(found.values())


def _both(one: Control, other: Control) -> Control:
    """The control with the worse verdict, and the findings of both."""
    worse, better = sorted((one, other), key=lambda control: VERDICTS.index(control.verdict))
    return msgspec.structs.replace(
        worse,
        findings=[*worse.findings, *(finding for finding in better.findings if finding not in worse.findings)],
        checked={kind: max(c.checked.get(kind, 0) for c in (one, other)) for kind in one.checked | other.checked},
        duration_s=one.duration_s + other.duration_s,
    )


def _matrix(parts: Sequence[Matrix]) -> Matrix | None:
    """Every service, as it was seen last."""
    if not parts:
        return None
    rows = {row.name: row for part in parts for row in part.rows}
    assumed = dict.fromkeys(figure for part in parts for figure in part.assumed)
    return Matrix(rows=list(rows.values()), assumed=list(assumed), reason="" if rows else parts[-1].reason)


def _exit_code(codes: Sequence[int | None]) -> int | None:
    """The worst: something failed, a run was broken off, all was well, there was nothing to judge. Null if one did not
    end."""
    return None if None in codes else next((code for code in (1, 2, 3, 4, 0, 5) if code in codes), None)
