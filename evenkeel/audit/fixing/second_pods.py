"""Decides which workloads may get a second pod. A manifest does not show that a program runs scheduled tasks."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping

from evenkeel.audit.fixing.model import Audited, State
from evenkeel.audit.fixing.placement import helm_layer
from evenkeel.base.profile.tiers import selects
from evenkeel.kube.registry import references
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads
from evenkeel.model.software import singletons


def find_evidence(state: State, named: Collection[str]) -> dict[str, dict[str, str]]:
    """Return why each workload with one pod may run two, or "" if nothing shows it, by environment and reference.

    `named` are the patterns of `--scale`. What is known about a workload also holds for it in other environments.
    """
    workloads = [(name, each) for name in state for each in state[name].environment.snapshot.derive(all_workloads)]
    known: dict[object, str] = {}
    for name, workload in workloads:
        if is_named(workload.reference, named):
            known |= dict.fromkeys(_identities(workload, state[name]), "you named it with --scale")
        elif workload.replicated and workload.effective_replicas > 1:
            reason = f"{workload.reference} runs several in {state[name].environment.name}"
            known = dict.fromkeys(_identities(workload, state[name]), reason) | known
    evidence: dict[str, dict[str, str]] = {name: {} for name in state}
    for name, workload in workloads:
        if workload.effective_replicas == 1:
            evidence[name][workload.reference] = _evidence(workload, state[name], known)
    return evidence


def is_named(reference: str, patterns: Collection[str]) -> bool:
    """Return whether one of the patterns of `--scale` selects the workload with this reference."""
    return any(selects(pattern, reference.partition(" ")[2]) for pattern in patterns)


def _evidence(workload: Workload, audited: Audited, known: Mapping[object, str]) -> str:
    if reason := singletons.scaling_evidence(workload):
        return reason
    return next((known[each] for each in _identities(workload, audited) if each in known), "")


def _identities(workload: Workload, audited: Audited) -> Iterator[object]:
    """Yield what a workload has in common with itself in another environment.

    One image often serves as both the web server and the scheduler, and one chart installs many programs. So the
    program must be started in the same way, and have the same name or, as overlays rename it, the same manifest.
    """
    program = tuple(
        (_repository(each.image), tuple(each.command_words), frozenset(variable.name for variable in each.env or ()))
        for each in workload.spec.containers or ()
    )
    yield workload.kind, workload.name, program
    document = audited.environment.documents.get(workload.reference)
    if document and document.layers and not helm_layer(document):
        yield document.location, program


def _repository(image: str) -> str:
    reference = references.parse(image)
    return f"{reference.registry}/{reference.repository}" if reference else image
