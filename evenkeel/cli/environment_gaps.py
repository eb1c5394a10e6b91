"""Describes the autoscalers and objectives that a run on kind did not test, or tested only with a caveat."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from evenkeel.base.profile.fields import Objective
from evenkeel.base.result.loads import Load
from evenkeel.base.result.model import Check, Experiment, Verdict
from evenkeel.chaos.clients.traffic.objectives import CHECK_NAME
from evenkeel.chaos.load import scale_down_window
from evenkeel.chaos.load.scenario import PROBES_VARIANT
from evenkeel.chaos.load.scenarios.autoscaling import ONLY_DEPLOYMENTS
from evenkeel.kube.unstructured import text
from evenkeel.report.wording import count
from evenkeel.sources.declared.installation import DEFAULT_NAMESPACE
from evenkeel.sources.model import Document

NOT_REACHED = "it does not run on kind, or the load test did not get to it"


def undriven_autoscalers(declared: Sequence[Document], loads: Sequence[Load]) -> list[str]:
    """Return a line with the reason for each autoscaler whose load test has not run to its end.

    `declared` are the autoscalers in the manifests. They are matched with the load tests by the workload that they
    scale. A load test without `metrics` has not finished.
    """
    by_target = {load.target: load for load in loads if load.variant == PROBES_VARIANT}
    undeclared = dict(by_target)  # such as those that an operator creates
    reasons = {}
    for scaler in declared:
        namespace = scaler.namespace or DEFAULT_NAMESPACE
        kind = text(scaler.content, "spec.scaleTargetRef.kind") or "Deployment"
        target = f"{kind.lower()}/{namespace}/{text(scaler.content, 'spec.scaleTargetRef.name')}"
        undeclared.pop(target, None)
        name, load = f"{scaler.kind} {namespace}/{scaler.name}", by_target.get(target)
        if load is None:
            is_supported = (scaler.kind, kind) == ("HorizontalPodAutoscaler", "Deployment")
            reasons[name] = NOT_REACHED if is_supported else ONLY_DEPLOYMENTS
        elif not load.metrics:
            reasons[name] = load.reason
    reasons |= {f"the autoscaler of {target}": load.reason for target, load in undeclared.items() if not load.metrics}
    return [f"{name}: {reason}" for name, reason in reasons.items()]


def shortened_windows(loads: Sequence[Load]) -> list[str]:
    """Return a sentence for each load test that did not wait for the whole stabilization window."""
    return [
        f"In the load test of {load.target}, {figure.what}."
        for load in loads
        for figure in load.metrics
        if figure.name == scale_down_window.SKIPPED
    ]


def unjudged_objectives(objectives: Sequence[Objective], experiments: Sequence[Experiment]) -> list[str]:
    """Return a line for each objective that some fault could not judge, or that none has."""
    lines = []
    for objective in objectives:
        checks = [check for _, check in _objective_checks(experiments) if check.subject == objective.name]
        if unknown := [check for check in checks if check.verdict is Verdict.UNKNOWN]:
            lines.append(f"objective {unknown[0].message} (in {len(unknown)} of {count(len(checks), 'fault')})")
        elif all(check.verdict is Verdict.NOT_APPLICABLE for check in checks):
            lines.append(f"objective {objective.name}: no fault has judged it")
    return lines


def excused_objectives(experiments: Sequence[Experiment]) -> list[str]:
    """Return a sentence for each objective that a fault missed without failing for it.

    Objectives are not enforced while a dependency that the service needs is disturbed.
    """
    sentences = {
        (experiment.name, check.subject): f"Missed in {experiment.name}, which has no limit: {check.message}."
        for experiment, check in _objective_checks(experiments)
        if check.verdict is Verdict.FAIL and not check.affects_verdict
    }
    return list(sentences.values())


def _objective_checks(experiments: Sequence[Experiment]) -> Iterator[tuple[Experiment, Check]]:
    counted = (experiment for experiment in experiments if experiment.verdict is not Verdict.NOT_APPLICABLE)
    return ((experiment, check) for experiment in counted for check in experiment.checks if check.name == CHECK_NAME)
