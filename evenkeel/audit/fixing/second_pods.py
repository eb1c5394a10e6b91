"""Decides which single-pod workloads may be scaled to two pods.

A second pod can do harm, for example by running scheduled tasks twice, and a manifest does not show that. A workload is
therefore scaled only if there is evidence that it tolerates a second pod.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping

from evenkeel.audit.fixing.model import Audited, FixError, State
from evenkeel.audit.fixing.placement import helm_layer
from evenkeel.audit.registry import references
from evenkeel.base.profile.tiers import selects
from evenkeel.base.wording import did_you_mean
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads
from evenkeel.model.software import singletons


def find_evidence(state: State, named: Collection[str]) -> dict[str, dict[str, str]]:
    """Return the evidence that each single-pod workload may run two pods, by environment and workload reference.

    The evidence is a reason in words, or "" if there is none. `named` are the patterns of `--scale`. Evidence from one
    environment also counts for the same workload in other environments.
    """
    workloads = [
        (name, candidate) for name in state for candidate in state[name].environment.snapshot.derive(all_workloads)
    ]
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


def check_patterns(state: State, patterns: Collection[str]) -> None:
    """Raise `FixError` if one of the patterns of `--scale` selects no workload in any environment."""
    workloads = [workload for name in state for workload in state[name].environment.snapshot.derive(all_workloads)]
    for pattern in patterns:
        if not any(is_named(workload.reference, [pattern]) for workload in workloads):
            suggestion = did_you_mean(pattern, [f"{workload.namespace}/{workload.name}" for workload in workloads])
            raise FixError(f"--scale {pattern}: no such workload{suggestion}; write NAMESPACE/NAME")


def is_named(reference: str, patterns: Collection[str]) -> bool:
    """Return whether one of the patterns of `--scale` selects the workload with this reference."""
    return any(selects(pattern, reference.partition(" ")[2]) for pattern in patterns)


def _evidence(workload: Workload, audited: Audited, known: Mapping[object, str]) -> str:
    if reason := singletons.scaling_evidence(workload):
        return reason
    return next((known[identity] for identity in _identities(workload, audited) if identity in known), "")


def _identities(workload: Workload, audited: Audited) -> Iterator[object]:
    """Yield the keys by which the same workload is recognized in another environment.

    The image or the chart is not enough: one image often serves as both the web server and the scheduler, and one chart
    installs many programs. So both keys include how the containers are started. The first adds the kind and name. The
    second adds the location of the manifest, because an overlay may rename the workload.
    """
    program = tuple(
        (
            _repository(container.image),
            tuple(container.command_words),
            frozenset(variable.name for variable in container.env or ()),
        )
        for container in workload.spec.containers or ()
    )
    yield workload.kind, workload.name, program
    document = audited.environment.documents.get(workload.reference)
    if document and document.layers and not helm_layer(document):
        yield document.location, program


def _repository(image: str) -> str:
    reference = references.parse(image)
    return f"{reference.registry}/{reference.repository}" if reference else image
