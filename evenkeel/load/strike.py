"""Injects a fault during a load test, with the same safety and proof as an experiment."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator

from evenkeel.chaos.application import parse
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.catalogue import fault as find
from evenkeel.chaos.procedure import consent, stop_conditions
from evenkeel.clusters import reopen
from evenkeel.load.stage import Stage, StageError
from evenkeel.safety import undo


def possible(stage: Stage, fault: str) -> bool:
    """Whether this cluster lets itself be broken so."""
    return find(fault).needs <= stage.cluster.capabilities


@contextlib.contextmanager
def struck(stage: Stage, fault: str, target: str, app: str) -> Iterator[None]:
    """Break something of an application in the stage's namespace; where it does not mend by itself, it is mended at the
    end of the block.

    Raises ClusterError when it would break too much, or could not be proven to have happened.
    """
    kind = find(fault)
    context = ExperimentContext(stage.cluster, stage.rest, parse(f"{stage.namespace}/{app}"))
    victim = kind.choose(context, target)
    if stop_conditions.any_given(stage.settings, stage.profile):
        raise StageError(f"{fault}: stop conditions can't be evaluated within a load test; run it without them")
    radius = consent.blast_radius(context, kind, victim)
    refusals = kind.blast(context, victim)
    refusals += consent.refusals(radius, stage.settings, stage.profile, disposable=stage.cluster.disposable)
    if refusals:
        raise StageError(f"{fault}: {'; '.join(map(str, refusals))}")
    before = kind.evidence(context, victim)
    back = kind.rollback(context, victim)
    if back is not None:
        stage.journal(back)
    stage.mark("acted", f"{fault} {kind.title}: {victim.name}")
    kind.inject(context, victim)
    stage.wait(
        f"{fault} on {victim.name} is proven",
        lambda: kind.proven(victim, before, kind.evidence(context, victim)),
        kind.proof_within_s,
    )
    try:
        yield
    finally:
        if back is not None:
            undo.call(back, reopen)
            stage.mark("acted", back.text)
